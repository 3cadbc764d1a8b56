//go:build unix

package agent_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSecretsOverrideInheritedVariables(t *testing.T) {
	n := startNode(t)
	n.writeContext(t, 24*time.Hour)
	names := []string{"EMPTY", "OTHER", "PASSWORD", "WARDER_TOKEN", "api_key"}
	for _, name := range names {
		t.Setenv(name, "inherited")
	}
	for flags, want := range map[string]string{
		"--env-from app":                            "EMPTY=,OTHER=inherited,PASSWORD=secret of app,api_key=key",
		"--env-from app --restart":                  "EMPTY=,OTHER=inherited,PASSWORD=secret of app,api_key=key",
		"--env OTHER=db:PASSWORD":                   "EMPTY=inherited,OTHER=secret of db,PASSWORD=inherited,api_key=inherited",
		"--env PASSWORD=db:PASSWORD --env-from app": "EMPTY=,OTHER=inherited,PASSWORD=secret of db,api_key=key",
		"--env WARDER_TOKEN=db:api.key":             "EMPTY=inherited,OTHER=inherited,PASSWORD=inherited,WARDER_TOKEN=key,api_key=inherited",
	} {
		got := n.run(t.Context(), "exec "+flags+" -- env") // a shell would hide a variable that is passed twice
		variables := slices.DeleteFunc(strings.Split(got.stdout, "\n"), func(line string) bool {
			name, _, _ := strings.Cut(line, "=")
			return !slices.Contains(names, name)
		})
		if slices.Sort(variables); got.code != 0 || strings.Join(variables, ",") != want {
			t.Errorf("%s: the program gets %q, want %q; exit code %d: %s", flags, variables, want, got.code, got.stderr)
		}
	}
}

// The test takes a second, because virtual time stands still while a program runs.
func TestProgramIsStoppedAtMaxAge(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.writeContext(t, 24*time.Hour)
	n.answers = 1
	got := n.run(t.Context(), "exec --env-from app --restart --refresh 1s --max-age 1001ms -- sleep 60")
	if got.code != 2 || !strings.Contains(got.stderr, "has not confirmed the secret for too long") {
		t.Errorf("exit code %d: %s", got.code, got.stderr)
	}
}
