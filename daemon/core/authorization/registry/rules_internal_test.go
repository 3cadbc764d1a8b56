package registry

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

func TestWhetherOneCallerAloneHasEndedAnIdentity(t *testing.T) {
	ann, bob := ruletest.Must(identity.ParsePrincipal("operator:a/ann")), ruletest.Must(identity.ParsePrincipal("operator:a/bob"))
	ended := Identity{Epoch: 5, EndedBy: Ending{Caller: ann, From: 3, To: 5}}
	endedAgain := Identity{Epoch: 6, EndedBy: ended.EndedBy}
	ruletest.True(t, map[string]bool{
		"since her first revocation": ended.wasEndedOnlyBy(ann, 3),
		"since her second":           ended.wasEndedOnlyBy(ann, 4),
	})
	ruletest.False(t, map[string]bool{
		"another caller":            ended.wasEndedOnlyBy(bob, 3),
		"somebody else was earlier": ended.wasEndedOnlyBy(ann, 2),
		"somebody else was later":   endedAgain.wasEndedOnlyBy(ann, 3),
		"nothing has ended since":   ended.wasEndedOnlyBy(ann, 5),
	})
}

func TestWhenARenewalChangesABoundKey(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	changes := func(old, renewed Key) bool { return (&Identity{Keys: []Key{old}}).BindKey(renewed, now) }
	ruletest.True(t, map[string]bool{
		"it ends a minute later":       changes(Key{Ends: now}, Key{Ends: now.Add(time.Minute)}),
		"the old date was an estimate": changes(Key{Ends: now.Add(time.Hour), Estimated: true}, Key{Ends: now}),
		"a newer CA has issued it":     changes(Key{Ends: now, Authority: 1}, Key{Ends: now, Authority: 2}),
	})
	ruletest.False(t, map[string]bool{
		"it ends 59 seconds later":  changes(Key{Ends: now}, Key{Ends: now.Add(59 * time.Second)}),
		"it ends earlier":           changes(Key{Ends: now.Add(time.Hour)}, Key{Ends: now}),
		"an older CA has issued it": changes(Key{Ends: now, Authority: 2}, Key{Ends: now, Authority: 1}),
	})
}

func TestOnlyDisablingAnEnabledIdentityEndsItsTokens(t *testing.T) {
	epochAfter := func(from, to State) uint64 {
		i := Identity{State: from}
		i.SetState(to)
		return i.Epoch
	}
	ruletest.Equal(t, "disabled", epochAfter(Enabled, Disabled), 1)
	ruletest.Equal(t, "disabled again", epochAfter(Disabled, Disabled), 0)
	ruletest.Equal(t, "enabled", epochAfter(Disabled, Enabled), 0)
	ruletest.Equal(t, "enabled again", epochAfter(Enabled, Enabled), 0)
}

func TestAReleaseFromOneProviderKeepsTheDemandOfAnother(t *testing.T) {
	i := Identity{OnlyAt: []string{"system/okta", "system/entra"}}
	i.ReleaseFromProvider("system/okta")
	ruletest.Equal(t, "providers", i.OnlyAt, []string{"system/entra"})
}
