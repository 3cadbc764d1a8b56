package vaultorigin_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"warder/internal/vaultorigin"
)

func TestChangedValueKeepsItsTypeOrIsNamed(t *testing.T) {
	for _, c := range []struct {
		kind, text, served string
		isRefused          bool
	}{
		{"boolean", "False", "false", false}, {"boolean", "TRUE\n", "true", false}, {"boolean", "no", `"no"`, true},
		{"number", "5e3", "5e3", false}, {"number", "0x10", `"0x10"`, true}, {"number", "", `""`, true},
		{"array", `["A"]`, `["A"]`, false}, {"object", "[]", `"[]"`, true},
		{"null", "", "null", false}, {"null", "a", `"a"`, false}, {"", "False", `"False"`, false}, {"", `"a"`, `"\"a\""`, false},
	} {
		origin := vaultorigin.Origin{Types: map[string]string{"a": c.kind}}
		data, _ := origin.Data(map[string]string{"a": c.text})
		if err := origin.CheckType("a", c.text); string(data["a"]) != c.served || (err != nil) != c.isRefused {
			t.Errorf("%q for a %s is served as %s: %v", c.text, c.kind, data["a"], err)
		}
	}
}

func TestKeysBeyondTheLimitOfFieldsAreRefused(t *testing.T) {
	data := map[string]json.RawMessage{}
	for i := range rune(499) {
		data[fmt.Sprintf("%c", '密'+i)] = json.RawMessage("1")
	}
	if fields, err := (vaultorigin.Origin{}).Fields(data); len(fields) != 500 || fields["field_499"] != "1" {
		t.Errorf("got %d fields: %v", len(fields), err)
	}
	data["last"] = json.RawMessage("1")
	if _, err := (vaultorigin.Origin{}).Fields(data); err == nil {
		t.Error("500 keys and the origin fit into 500 fields")
	}
}
