package broker_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
)

func TestInvalidFIXProfilesDoNotLoad(t *testing.T) {
	text, err := os.ReadFile("../profiles/fix/profile.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range [][3]string{ // replaces a text
		{"FIX.4.2, FIX.4.4,", "FIX.4.3,", "unknown version"},
		{"rpc_methods: [K]", "rpc_methods: ['5']", "the node writes"},
		{"rpc_methods: [K], class: cancel", "rpc_methods: [K], class: token", "keys or tokens"},
		{", params: +header 66 60 58", "", "needs rpc_methods and params"},
		{"+header 66 60 58", "66 *", "must list each tag"},
		{"+header 66 60 58", "066", "is no tag"},
		{"+header 66 60 58", "354 355", "length of a data field"},
		{"{73: 11, ", "{", "each entry of 73 begins"},
		{"      - name: password\n", "      - name: password\n        match: {rpc_methods: [D]}\n", "must sign the Logon"},
		{"    rules:", "    addresses: {'fix.example.com:0': fix.invalid}\n    rules:", "addresses must map"},
		{"    rules:", "    refusals: [{once: '58={message}'}]\n    rules:", "must begin with its type"},
		{"  host: #", "  secret: #", "addresses is required"},
	} {
		_, err := broker.Load([]byte(strings.Replace(string(text), row[0], row[1], 1)))
		if !errors.Is(err, broker.ErrProfile) || !strings.Contains(err.Error(), row[2]) {
			t.Errorf("%q for %q: got %v, want %q", row[1], row[0], err, row[2])
		}
	}
}
