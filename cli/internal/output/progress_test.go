package output_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cli/internal/output"
)

func TestOnlyALongSearchAtATerminalShowsItsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for isTerminal, want := range map[bool]string{true: "searching the audit logs: 70 of 300 records\n", false: ""} {
			var stderr strings.Builder
			progress := (&output.Printer{Stderr: &stderr}).NewSearchProgress(isTerminal)
			progress.Note("n1", 10, 100)
			progress.Note("n2", 20, 200)
			time.Sleep(2 * time.Second)
			progress.Note("n1", 50, 100)
			progress.Note("n2", 60, 200)
			if stderr.String() != want {
				t.Errorf("got %q, want %q", stderr.String(), want)
			}
		}
	})
}
