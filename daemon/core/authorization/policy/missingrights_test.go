package policy_test

import (
	"slices"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func subject(t *testing.T, kind identity.Kind, path string, groups ...string) policy.Subject {
	s := policy.Subject{Principal: principal(t, kind, path)}
	for _, group := range groups {
		s.Groups = append(s.Groups, name(t, group))
	}
	return s
}

// RightsBeyondCaller must return the policies that give one principal rights that another does not have.
func TestMissingRights(t *testing.T) {
	set := compile(t,
		doc(t, "trading/admins", `permit (principal in Group::"trading/admins", action, resource);`),
		doc(t, "trading/interns", `forbid (principal in Group::"trading/interns", action == Action::"credential.reveal", resource);`),
		doc(t, "trading/senior", `permit (principal, action == Action::"credential.reveal", resource) when { principal in Group::"trading/seniors" };`),
		doc(t, "trading/bots", `permit (principal is Workload, action == Action::"credential.sign", resource);`))
	clerk, bot := subject(t, identity.Operator, "trading/clerk"), "trading/bot"
	for what, c := range map[string]struct {
		caller, target policy.Subject
		want           []string
	}{
		"a bot without groups":      {clerk, subject(t, identity.Workload, bot), nil},
		"an administrator":          {clerk, subject(t, identity.Workload, bot, "admins"), []string{"trading/admins"}},
		"by an administrator":       {subject(t, identity.Operator, "trading/chief", "admins"), subject(t, identity.Workload, bot, "admins"), nil},
		"a group in a condition":    {clerk, subject(t, identity.Workload, bot, "seniors"), []string{"trading/senior"}},
		"a group without policies":  {clerk, subject(t, identity.Workload, bot, "future"), []string{"trading/new-policy"}},
		"one who is not forbidden":  {subject(t, identity.Operator, "trading/intern", "interns"), subject(t, identity.Workload, bot), []string{"trading/interns"}},
		"one of another namespace":  {subject(t, identity.Operator, "system/helper"), subject(t, identity.Workload, bot), []string{"trading/bots", "trading/senior"}},
		"another kind of principal": {subject(t, identity.Operator, "system/helper"), subject(t, identity.Device, "trading/meter"), []string{"trading/senior"}},
	} {
		if got, _ := set.RightsBeyondCaller(c.caller, c.target); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", what, got, c.want)
		}
	}
}

// A damaged policy could give its namespace's principals any right. So only callers who may write policies can manage these principals.
func TestDamagedPolicyCouldGiveEveryRight(t *testing.T) {
	db, _ := keystoretest.Open(t)
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("policy", "trading", "bad"), []byte("x")); return nil }); err != nil {
		t.Fatal(err)
	}
	s := policy.New(db, nil)
	if err := s.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, _ := s.Current().RightsBeyondCaller(subject(t, identity.Operator, "system/helper"), subject(t, identity.Workload, "trading/bot")); len(got) == 0 {
		t.Error("an operator without rights may manage a bot whose policies are damaged")
	}
}
