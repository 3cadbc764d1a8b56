package cli_test

import (
	"io"
	"runtime"
	"strings"
	"testing"
	"weak"

	"warder/cli"
)

func runWithoutSettings(t *testing.T, args string) (stdout *strings.Builder) {
	t.Helper()
	stdout = &strings.Builder{}
	env := cli.Env{Args: strings.Split(args, " "), Stdout: stdout, Stderr: io.Discard, Getenv: func(string) string { return "" }}
	if code := cli.Run(t.Context(), env); code != 0 {
		t.Fatalf("warder %s: exit code %d", args, code)
	}
	return stdout
}

func TestShellCompletesTheValuesOfFlags(t *testing.T) {
	const noFiles = ":4\n"
	for args, want := range map[string]string{
		"__complete status --format ":            "table\njson\n",
		"__complete database put --engine ":      "postgresql\nmysql\nmariadb\n",
		"__completeNoDesc key create --custody=": "hsm\nsealed\n",
	} {
		if got := runWithoutSettings(t, args).String(); got != want+noFiles {
			t.Errorf("warder %s: got %q, want %q", args, got, want+noFiles)
		}
	}
}

// Tests run thousands of commands in one process.
func TestRunKeepsNothingInMemory(t *testing.T) {
	stdout := weak.Make(runWithoutSettings(t, "--help"))
	runtime.GC()
	if stdout.Value() != nil {
		t.Error("the command's output is still reachable")
	}
}
