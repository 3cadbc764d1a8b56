package approval_test

import (
	"strconv"
	"testing"
	"time"

	"warder/daemon/core/base/effect"
	"warder/daemon/core/requests/access"
)

// withConfirmed returns a fixture in which Ann has shown a factor for some changes.
func withConfirmed(t *testing.T, changes ...string) *fixture {
	f := newFixture(t)
	f.confirm(changes...)
	return f
}

func (f *fixture) confirm(changes ...string) {
	f.t.Helper()
	f.must(nil, f.store.Confirm(f.t.Context(), f.ann.Principal, changes))
}

// useConfirmation first only looks for the confirmation, which must not use it up.
func (f *fixture) useConfirmation(caller access.Caller, change string, want bool) {
	f.t.Helper()
	for _, use := range []bool{false, true} {
		if found, err := f.store.FindConfirmation(f.t.Context(), caller, change, use); found != want || err != nil {
			f.t.Errorf("change %s of %s, use %t: got %t, %v; want %t", change, caller.Principal, use, found, err, want)
		}
	}
}

func TestEachConfirmationCoversItsChangeOnce(t *testing.T) {
	f := withConfirmed(t)
	for _, order := range [][]string{{"a", "b", "c"}, {"b", "c", "a"}, {"c", "a", "b"}} {
		f.confirm("a", "b", "b")
		f.confirm("c", "c")
		for _, change := range order {
			f.useConfirmation(f.ann, "another", false)
			f.useConfirmation(f.bob, change, false)
			f.useConfirmation(f.ann, change, true)
			f.useConfirmation(f.ann, change, false)
		}
	}
}

func TestConfirmationLastsFiveMinutes(t *testing.T) {
	f := withConfirmed(t, "in time", "late", "renewed")
	f.now = f.now.Add(5*time.Minute - time.Nanosecond)
	f.confirm("renewed")
	f.useConfirmation(f.ann, "in time", true)
	f.now = f.now.Add(time.Nanosecond)
	f.useConfirmation(f.ann, "late", false)
	f.useConfirmation(f.ann, "renewed", true)
}

func TestOnlyOneOfTwoSimultaneousChangesGetsTheConfirmation(t *testing.T) {
	f := withConfirmed(t, "a", "b")
	f.Log.BeforeNextProposal(func() { f.useConfirmation(f.ann, "a", true) })
	if found, err := f.store.FindConfirmation(t.Context(), f.ann, "a", true); found || err != nil {
		t.Errorf("the slower change gets %t, %v", found, err)
	}
}

func TestOneConfirmationTooManyReplacesTheOldest(t *testing.T) {
	var changes []string
	for i := range 128 {
		changes = append(changes, strconv.Itoa(i))
	}
	f := withConfirmed(t, changes...)
	f.confirm("newest")
	f.useConfirmation(f.ann, "0", false)
	f.useConfirmation(f.ann, "1", true)
	f.useConfirmation(f.ann, "newest", true)
}

func TestConfirmedChangeIsIdentifiedByItsContent(t *testing.T) {
	f := newFixture(t)
	identify := func(operation, secret string) string {
		return f.store.IdentifyChange(access.ApprovalRequest{Caller: f.ann, Operation: &access.Operation{Name: operation}, Message: putSecret(secret)})
	}
	if id := identify("put", "a"); id != identify("put", "a") || id == identify("put", "b") || id == identify("rotate", "a") {
		t.Error("two changes must have the same ID exactly if their operations and secrets are the same")
	}
}

func TestTradingDoesNotMakeAnotherChange(t *testing.T) {
	f := newFixture(t)
	identify := func(effects ...effect.Effect) string {
		return f.store.IdentifyChange(access.ApprovalRequest{Caller: f.ann, Operation: &access.Operation{}, Message: putSecret("a"), Effects: effects})
	}
	if drops := effect.Loosens("drops a position"); identify() != identify(drops.WhileTrading()) || identify() == identify(drops) {
		t.Error("an approval must cover each loosening, except those that depend on trading")
	}
}
