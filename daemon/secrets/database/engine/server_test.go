package engine_test

import (
	"net"
	"strconv"
	"strings"
	"testing"

	"warder/daemon/secrets/database/engine"
)

func FuzzParseAddress(f *testing.F) {
	for text, want := range map[string]string{
		"DB.example.com": "db.example.com:5432", "db:6432": "db:6432", "::1": "[::1]:5432", "[::1]": "[::1]:5432", "[::1]:1": "[::1]:1",
		"": "", "/run/postgresql": "", "db:0": "", "db:65536": "",
		"a,b": "", "postgres://u:secret@db/shop": "", "u:secret@db": "", "fe80::1%eth0": "",
	} {
		host, port, err := engine.ParseAddress(text, "5432")
		got := net.JoinHostPort(host, strconv.Itoa(int(port)))
		if err == nil && got != want || err != nil && (want != "" || strings.Contains(err.Error(), "secret")) {
			f.Errorf("%q: got %s, %v, want %q", text, got, err, want)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		host, port, err := engine.ParseAddress(text, "5432")
		if err != nil {
			return
		}
		again, samePort, err := engine.ParseAddress(net.JoinHostPort(host, strconv.Itoa(int(port))), "5432")
		if err != nil || again != host || samePort != port || strings.ContainsAny(host, `/\ `) { // pgx takes a path for a Unix socket
			t.Errorf("%q is %q and %d, and then %q and %d: %v", text, host, port, again, samePort, err)
		}
	})
}
