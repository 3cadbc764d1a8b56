package policy_test

import (
	"errors"
	"fmt"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
)

const (
	permitEverything = ` permit (principal, action, resource);`
	forbidEverything = ` forbid (principal, action, resource);`
)

// TestRequirementsNeverAllow checks that requirements add up, and that only a permitted request has any.
func TestRequirementsNeverAllow(t *testing.T) {
	const (
		two   = `@approvals("2") @second_factor("1m")` + forbidEverything
		three = `@approvals("3") @second_factor("5m")` + forbidEverything
		fails = `@approvals("3") forbid (principal, action, resource) when { 9223372036854775807 + 1 > 0 };`
		none  = "{0s false []}"
	)
	for text, want := range map[string]string{
		permitEverything + two:         "{1m0s false [{system p 2}]}",
		permitEverything + two + three: "{1m0s false [{system p 3}]}",
		permitEverything + three + two: "{1m0s false [{system p 3}]}",
		two:                            none,
		permitEverything + two + forbidEverything: none,
		permitEverything + two + fails:            none,
	} {
		set, request := compile(t, doc(t, "system/p", text)), sign(t, "trading/bot", "trading/binance", nil)
		if got := set.Decide(request); got.Allow || fmt.Sprint(got.Requirements) != want || got.Denied() != (want == none) {
			t.Errorf("%s: %+v; want the requirements %s", text, got, want)
		}
		if set.PermitsEveryClass(request, []string{"trade"}) {
			t.Errorf("%s permits every trade", text)
		}
	}
}

func TestWrongAnnotationsAreRefused(t *testing.T) {
	texts := []string{`@approvals("2")` + permitEverything, `@aprovals("2")` + permitEverything, `@second_factor("5m")` + permitEverything}
	for _, annotation := range []string{
		`@approval("2")`, `@Approvals("2")`, `@approvals("0")`, `@approvals("-1")`, `@approvals("17")`, `@approvals("two")`, `@approvals("")`, `@approvals`,
		`@approvals("2") @approvals("1")`, `@second_factor("5m") @aprovals("2")`, `@second_factor("5")`, `@second_factor("0s")`, `@second_factor("25h")`,
	} {
		texts = append(texts, annotation+forbidEverything)
	}
	for _, text := range texts {
		if _, err := policy.CompileAll(doc(t, "system/p", text)); !errors.Is(err, policy.ErrInvalid) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestDemandsMustBePossibleToMeet(t *testing.T) {
	db, _ := keystoretest.Open(t)
	s := policy.New(db, nil)
	people, one, _ := twoAdministrators(t, db, s.PreventAdminLockout)
	for _, c := range []struct {
		count  int
		action policy.Action
		want   error
	}{
		{3, policy.CredentialReveal, policy.ErrInvalid},
		{2, policy.PolicyWrite, policy.ErrLastAdministrator}, // the requester does not count
		{2, policy.IdentityCreate, policy.ErrLastAdministrator},
		{1, policy.PolicyWrite, nil},
	} {
		text := fmt.Sprintf(`@approvals("%d") forbid (principal, action == Action::%q, resource);`, c.count, c.action)
		if _, err := s.Put(t.Context(), doc(t, "system/p", text), nil); !errors.Is(err, c.want) {
			t.Errorf("%s: %v; want %v", text, err, c.want)
		}
	}
	if _, err := people.SetState(t.Context(), one, registry.Disabled); !errors.Is(err, policy.ErrLastAdministrator) {
		t.Errorf("disabling the last approver: %v", err)
	}
}

func TestNamespaceCannotBindOperatorsOfSystem(t *testing.T) {
	set := compile(t, doc(t, "trading/p", permitEverything+`@approvals("2")`+forbidEverything))
	for caller, want := range map[string]int{"trading/ann": 1, "system/root": 0} {
		got := set.RequirementsToControl(subject(t, identity.Operator, caller), subject(t, identity.Operator, "trading/bob"))
		if len(got.Approvals) != want {
			t.Errorf("%s needs %v to control an approver", caller, got)
		}
	}
}
