package session

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"
)

func TestKilledProgramGetsTheLimitThatHasEnded(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	err := New(Env{Stdout: io.Discard, Stderr: io.Discard}).RunShell(ctx, "sleep 60")
	if err == nil || strings.Contains(err.Error(), shellTimeout.String()) {
		t.Errorf("after the caller's deadline: %v", err)
	}
}
