package wait_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/wait"
)

func TestSleepEndsAfterItsDurationOrWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		if err := wait.Sleep(ctx, time.Minute); err != nil || time.Since(start) != time.Minute {
			t.Errorf("the first sleep returned %v at %v, want nil at 1m", err, time.Since(start))
		}
		if err := wait.Sleep(ctx, time.Minute); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != 90*time.Second {
			t.Errorf("the second sleep returned %v at %v, want the context's error at 1m30s", err, time.Since(start))
		}
	})
}

func TestRepeatStepsAtOnceOnChangesAndInEachInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()
		changes := make(chan struct{}, 1)
		time.AfterFunc(time.Second, func() { changes <- struct{}{} })
		var steps []time.Duration
		err := wait.Repeat(ctx, time.Minute, changes, func() error {
			steps = append(steps, time.Since(start))
			return nil
		})
		if want := []time.Duration{0, time.Second, time.Minute, 2 * time.Minute}; err != nil || !slices.Equal(steps, want) {
			t.Errorf("Repeat returned %v after steps at %v, want nil after steps at %v", err, steps, want)
		}
	})
}

func TestRepeatReturnsTheErrorOfAStep(t *testing.T) {
	failure := errors.New("the step failed")
	if err := wait.Repeat(t.Context(), time.Hour, nil, func() error { return failure }); !errors.Is(err, failure) {
		t.Errorf("Repeat returned %v, want %v", err, failure)
	}
}

func TestOnEachStepsOnceForEachSignalUntilItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		signals, steps := make(chan int, 2), 0
		signals <- 1
		signals <- 2
		wait.OnEach(ctx, signals, func() { steps++ })
		if steps != 2 || ctx.Err() == nil {
			t.Errorf("OnEach returned after %d steps with the context's error %v, want 2 steps and an ended context", steps, ctx.Err())
		}
	})
}

func TestRestRepeatsAStepUntilItIsDoneAndThenOnlyForNewInputs(t *testing.T) {
	var rest wait.Rest
	for i, call := range []struct {
		inputs          any
		isDone, wantRun bool
	}{
		{0, false, true}, {0, true, true}, {0, true, false}, {1, false, true}, {0, true, true}, {nil, true, true}, {nil, true, true},
	} {
		hasRun := false
		rest.Do(call.inputs, func() bool { hasRun = true; return call.isDone })
		if hasRun != call.wantRun {
			t.Errorf("call %d with the inputs %v ran its step: %t", i, call.inputs, hasRun)
		}
	}
}
