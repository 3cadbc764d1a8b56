package machine_test

import (
	"encoding/json"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/rotation/machine"
)

var (
	start    = time.Date(2027, time.January, 4, 12, 0, 0, 0, time.UTC)
	accepted = machine.Result{IsAccepted: true}
	leaver   = identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("shop"), Name: identity.MustName("bob")}
)

func fields(password string) map[string]string { return map[string]string{"password": password} }

// waiting returns a rotation from the password "old" to "new", which is active.
func waiting() *machine.State {
	var s machine.State
	s.Adopt(machine.Value{Fields: fields("old"), IsManaged: true})
	s.Start(fields("new"), machine.Urgency{}, start)
	s.Apply(machine.Result{}, start)
	s.Apply(accepted, start)
	return &s
}

// runSteps gives each step its normal result, until one has no operation.
func runSteps(s *machine.State) {
	for operation, _ := s.Operation(); operation != ""; operation, _ = s.Operation() {
		s.Apply(machine.Result{IsAccepted: s.Step != machine.VerifyingRevoked}, start)
	}
}

func TestExposureQueuesAnotherRotationOnce(t *testing.T) {
	s := waiting()
	s.Expose(leaver, time.Minute, start)
	runSteps(s)
	if !s.MustStart() {
		t.Fatalf("no rotation follows, although the identity knows both values: %+v", s)
	}
	s.Start(fields("third"), s.Urgency, start)
	runSteps(s)
	s.Expose(leaver, time.Second, start)
	if s.IsQueued || s.Step != machine.Waiting || s.Deadline(time.Hour) != start.Add(time.Second) {
		t.Errorf("a repeated exposure must only move the deadline: %+v", s)
	}
}

func TestCancellationEndsTheUrgency(t *testing.T) {
	s := waiting()
	s.Expose(leaver, time.Minute, start)
	if !s.Cancel(start) || s.IsQueued || !s.Deadline(0).IsZero() {
		t.Errorf("the state is %+v", s)
	}
}

func TestOnlyAnOperatorReleasesARestoredValue(t *testing.T) {
	s := waiting()
	s.Restore(start)
	runSteps(s)
	if s.IsUnconfirmed || !s.HoldsBack(0) || s.HoldsBack(time.Hour) {
		t.Fatalf("after the source's test, the state is %+v", s)
	}
	if !s.Confirm(0, start) || s.HoldsBack(0) || s.Confirm(0, start) {
		t.Errorf("after a confirmation, the state is %+v", s)
	}
}

func TestNobodyConfirmsAValueThatTheSourceRefuses(t *testing.T) {
	s := waiting()
	s.Restore(start)
	s.Apply(machine.Result{}, start)
	if !s.RefusesActive() || s.Confirm(0, start) || !s.IsUnconfirmed {
		t.Fatalf("after the source's refusal, the state is %+v", s)
	}
	s.Apply(machine.Result{Failure: "the source does not answer"}, start)
	if !s.Confirm(0, start) || s.IsUnconfirmed || !s.HoldsBack(0) {
		t.Errorf("after the confirmation of an untested value, the state is %+v", s)
	}
}

func TestOneConfirmationReleasesATestedValue(t *testing.T) {
	s := waiting()
	s.Restore(start)
	s.ConfirmTested(start)
	if s.IsUnconfirmed || s.HoldsBack(0) {
		t.Errorf("the state is %+v", s)
	}
}

func TestEachAttemptIsClaimedOnce(t *testing.T) {
	var s machine.State
	s.Start(fields("new"), machine.Urgency{}, start)
	s.Report(machine.Result{}, start)
	if s.Step != machine.Creating {
		t.Fatal("a result counts without a claim")
	}
	if !s.Claim(start, start) || s.Claim(start, start) || s.Failures != 1 {
		t.Fatalf("a claim that has run out must fail its attempt: %+v", s)
	}
	s.Cancel(start)
	s.SkipUnclaimed(start)
	if !s.IsRunning() {
		t.Error("the rotation ends, although the agent may have created the value")
	}
}

func TestStateOfRelease070Decodes(t *testing.T) {
	const stored = `{"step":"waiting","queued":true,"claimed":3,"held_back":true,"urgency":{"revoke_after":1}}`
	var s machine.State
	if err := json.Unmarshal([]byte(stored), &s); err != nil {
		t.Fatal(err)
	}
	if !s.IsQueued || !s.IsHeldBack || s.Claimed != 3 {
		t.Errorf("the state is %+v", s)
	}
	if s.Deadline(time.Hour).Sub(s.Activated) > time.Second {
		t.Error("the leftovers of a finished rotation would wait")
	}
}

func TestOnlyAnUndeletedValueIsReplacedUnasked(t *testing.T) {
	var undeleted machine.State
	undeleted.Adopt(machine.Value{Fields: fields("old"), IsManaged: true})
	undeleted.Undelete(start)
	undeleted.Apply(machine.Result{IsAccepted: false}, start)
	if !undeleted.MustStart() {
		t.Errorf("the state is %+v", undeleted)
	}

	fromBackup := waiting()
	fromBackup.Restore(start)
	runSteps(fromBackup)
	fromBackup.Finish(start)
	for fromBackup.Step != machine.VerifyingActive {
		fromBackup.Apply(machine.Result{IsAccepted: fromBackup.Step == machine.Retesting}, start)
	}
	fromBackup.Apply(machine.Result{IsAccepted: false}, start)
	if fromBackup.IsQueued || !fromBackup.RefusesActive() {
		t.Errorf("the state is %+v", fromBackup)
	}
}
