package cli_test

import (
	"bytes"
	"strings"
	"testing"

	"warder/cli"
)

// wantRefusal runs a command without a context, so only a check before the first request can print the text.
func wantRefusal(t *testing.T, command, want string) {
	t.Helper()
	var out bytes.Buffer
	env := helpEnv(&out, strings.Fields(command)...)
	env.Stdin = strings.NewReader("")
	if code := cli.Run(t.Context(), env); code != 1 || !strings.Contains(out.String(), want) {
		t.Errorf("warder %s: exit code %d, want 1 and %q\n%s", command, code, want, &out)
	}
}

func TestRepeatedFlagsRefuseLists(t *testing.T) {
	for _, command := range []string{
		"agent secrets --vault-key transit/a=x,transit/b=y",
		"agent secrets --vault-database db/creds/a=x,db/creds/b=y",
		"agent secrets --vault-mount a=kv-v1,b=kv-v2",
	} {
		wantRefusal(t, command, "repeat the flag")
	}
}
