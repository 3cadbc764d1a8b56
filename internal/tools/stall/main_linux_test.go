//go:build e2e

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestMain lets the test binary act as the program.
func TestMain(m *testing.M) {
	if os.Getenv("RUN_STALL") != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

//suite:short-full
func TestStall(t *testing.T) {
	// The orphan has a session of its own, and ends when it is continued.
	const orphan = `setsid --fork sh -c 'trap "echo continued; exit" CONT; for i in $(seq 100); do sleep 0.1; done' | grep continued`
	for name, test := range map[string]struct {
		script, want string
		passes       bool
	}{
		"an orphan is stopped":       {orphan, "stops of 10ms: 1; runs: 1;", true},
		"a stopped process stays so": {`sleep 60 & kill -STOP $!; trap "kill -KILL $!" EXIT; ` + orphan + `; grep State /proc/$!/status`, "(stopped)", true},
		"a short command runs again": {"sleep 0.1", "passed; stops of 10ms: 1;", true},
		"a failure counts":           {"exit 3", "the command has failed; stops of 10ms: 0; runs: 1;", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			command := exec.CommandContext(t.Context(), os.Args[0], "-stops=1", "-for=10ms", "-within=4s", "-seed=1", "sh", "-ec", test.script)
			command.Env = append(os.Environ(), "RUN_STALL=1")
			if out, err := command.CombinedOutput(); (err == nil) != test.passes || !strings.Contains(string(out), test.want) {
				t.Errorf("want %q; got %v:\n%s", test.want, err, out)
			}
		})
	}
}
