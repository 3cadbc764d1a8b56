package cli_test

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cli"
)

//suite:norace
func TestLargeInputIsRefusedWithinBounds(t *testing.T) {
	if testing.Short() {
		t.Skip("testdata/toolarge.txtar checks the same limits with smaller files")
	}
	runScripts(t, "testdata/large/*.txtar")
}

// interrupt runs a command whose stdin blocks, and ends its context. It returns when the process would have been ended, or zero.
func interrupt(t *testing.T, command string) (exitedAfter time.Duration, stderr string) {
	var out bytes.Buffer
	stdin, blocked := io.Pipe()
	env := helpEnv(io.Discard, strings.Fields(command)...)
	exits := make(chan time.Time, 2)
	env.Stdin, env.Stderr, env.Exit = stdin, &out, func(int) { exits <- time.Now() }
	env.Server = func(context.Context, []string) int {
		_, _ = io.ReadAll(stdin)
		return 0
	}
	ctx, stop := context.WithCancel(t.Context())
	go cli.Run(ctx, env)
	time.Sleep(time.Hour)
	signalled := time.Now()
	stop()
	select {
	case at := <-exits:
		exitedAfter, stderr = at.Sub(signalled), out.String()
	case <-time.After(time.Hour):
	}
	must(t, blocked.Close())
	time.Sleep(time.Minute)
	return exitedAfter, stderr
}

func TestASignalEndsACommandThatIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if after, stderr := interrupt(t, "credential import - --type env"); after != 5*time.Second || !strings.Contains(stderr, "interrupted") {
			t.Errorf("it ended after %s with %q", after, stderr)
		}
		if after, _ := interrupt(t, "server"); after != 0 {
			t.Errorf("a node that was stopping was ended after %s", after)
		}
	})
}
