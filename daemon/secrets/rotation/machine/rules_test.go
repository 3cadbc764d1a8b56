package machine_test

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/testkit/ruletest"
)

func TestWhenARotationHasYetToActivateAValue(t *testing.T) {
	will := func(s machine.State) bool { return s.WillActivate() }
	goesBack := machine.LockTest{Then: machine.Returning}
	ruletest.True(t, map[string]bool{
		"another one is queued":          will(machine.State{Step: machine.Waiting, IsQueued: true}),
		"it unlocks, and then goes back": will(machine.State{Step: machine.Unlocking, LockTest: goesBack}),
	})
	ruletest.False(t, map[string]bool{
		"it only unlocks": will(machine.State{Step: machine.Unlocking}),
		"it waits": will(machine.State{
			Step: machine.Waiting, LockTest: goesBack,
		}),
	})
	ruletest.True(t, map[string]bool{"a queued one starts when idle": (&machine.State{IsQueued: true}).MustStart()})
	ruletest.False(t, map[string]bool{"but not beside another": (&machine.State{IsQueued: true, Step: machine.Waiting}).MustStart()})
}

func TestOnlyATestOfTheNewValueFailsForGood(t *testing.T) {
	outcome := func(step machine.Step, isFinal bool) machine.Outcome {
		s := machine.State{Step: step}
		s.Apply(machine.Result{Failure: "lacks a right", IsFinal: isFinal}, time.Unix(1, 0))
		return s.Outcome
	}
	ruletest.Equal(t, "a final failure of the test", outcome(machine.Testing, true), machine.Failed)
	ruletest.Equal(t, "another failure", outcome(machine.Testing, false), "")
	ruletest.Equal(t, "a final failure of the revocation", outcome(machine.Revoking, true), "")
}

func TestAFailedRevocationRetestsOnlyAManagedValue(t *testing.T) {
	next := func(isManaged bool) machine.Step {
		s := machine.State{Step: machine.Revoking, Active: machine.Value{IsManaged: isManaged}}
		s.Apply(machine.Result{Failure: "timeout"}, time.Unix(1, 0))
		return s.Step
	}
	ruletest.Equal(t, "managed", next(true), machine.Retesting)
	ruletest.Equal(t, "not managed", next(false), machine.Revoking)
}

func TestACreationIsSkippedOnlyIfCancelledAndUnclaimed(t *testing.T) {
	isSkipped := func(outcome machine.Outcome, claimed uint64) bool {
		s := machine.State{Step: machine.Creating, Outcome: outcome, Claimed: claimed}
		s.SkipUnclaimed(time.Unix(1, 0))
		return !s.IsRunning()
	}
	ruletest.True(t, map[string]bool{"cancelled": isSkipped(machine.Cancelled, 0)})
	ruletest.False(t, map[string]bool{
		"an agent may have created a value": isSkipped(machine.Cancelled, 1),
		"not cancelled":                     isSkipped("", 0),
	})
}

func TestALeakQueuesARotationUnlessTheRunningOneLocksTheIdentityOut(t *testing.T) {
	thief := ruletest.Must(identity.ParsePrincipal("workload:shop/thief"))
	queues := func(outcome machine.Outcome, exposedTo ...identity.Principal) bool {
		s := machine.State{Step: machine.Testing, Outcome: outcome, Urgency: machine.Urgency{ExposedTo: exposedTo}}
		s.Expose(thief, time.Minute, time.Unix(1, 0))
		return s.IsQueued
	}
	ruletest.True(t, map[string]bool{"an ordinary rotation": queues(""), "a cancelled one for this leak": queues(machine.Cancelled, thief)})
	ruletest.False(t, map[string]bool{"a running one for this leak": queues("", thief)})
}
