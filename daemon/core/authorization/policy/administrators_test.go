package policy_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// twoAdministrators registers the two administrators of the test's cluster.
func twoAdministrators(t *testing.T, db *kv.DB, guard registry.ChangeGuard) (people *registry.Registry, one, two identity.Principal) {
	t.Helper()
	people = registry.New(db, time.Now, guard)
	one, two = principal(t, identity.Operator, "system/one"), principal(t, identity.Operator, "system/two")
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { return policy.StoreBootstrapPolicy(tx, time.Now()) }); err != nil {
		t.Fatal(err)
	}
	for i, p := range []identity.Principal{one, two} {
		if _, err := people.Create(t.Context(), p, []identity.Name{name(t, "admins")}, registry.Key{Hash: registry.KeyHash{byte(i)}, Ends: time.Now().Add(time.Hour)}); err != nil {
			t.Fatal(err)
		}
	}
	return people, one, two
}

// TestAdministratorsCannotBothBeRemovedAtOnce removes one of two administrators while the removal of the other is in
// progress: after the guard has counted two, but before that change is applied. The second removal must be refused.
func TestAdministratorsCannotBothBeRemovedAtOnce(t *testing.T) {
	db, _ := keystoretest.Open(t)
	s := policy.New(db, nil)
	var people *registry.Registry
	var one, two identity.Principal
	var meanwhile sync.Once
	people, one, two = twoAdministrators(t, db, func(tx *kv.Tx, p identity.Principal, change func() error) error {
		err := s.PreventAdminLockout(tx, p, change)
		if p == one {
			meanwhile.Do(func() {
				if _, err := people.SetState(t.Context(), two, registry.Disabled); err != nil {
					t.Error(err)
				}
			})
		}
		return err
	})
	if _, err := people.SetState(t.Context(), one, registry.Disabled); !errors.Is(err, policy.ErrLastAdministrator) {
		t.Errorf("disabling the last administrator: got %v, want %v", err, policy.ErrLastAdministrator)
	}
}

// TestLastOperatorManagerCannotBeDisabled checks that the last operator who can issue certificates to operators cannot be disabled. Another
// operator may write policies and register operators, but that is not enough.
func TestLastOperatorManagerCannotBeDisabled(t *testing.T) {
	db, _ := keystoretest.Open(t)
	s := policy.New(db, nil)
	people, one, two := twoAdministrators(t, db, s.PreventAdminLockout)
	authors := `permit (principal in Group::"system/authors", action in [Action::"policy.write", Action::"identity.create"], resource);`
	if _, err := s.Put(t.Context(), doc(t, "system/authors", authors), nil); err != nil {
		t.Fatal(err)
	}
	key := registry.Key{Hash: registry.KeyHash{9}, Ends: time.Now().Add(time.Hour)}
	if _, err := people.Create(t.Context(), principal(t, identity.Operator, "system/author"), []identity.Name{name(t, "authors")}, key); err != nil {
		t.Fatal(err)
	}
	if _, err := people.SetState(t.Context(), one, registry.Disabled); err != nil {
		t.Fatal(err)
	}
	if _, err := people.SetState(t.Context(), two, registry.Disabled); !errors.Is(err, policy.ErrLastAdministrator) {
		t.Errorf("disabling the last operator who can issue operators' certificates: got %v, want %v", err, policy.ErrLastAdministrator)
	}
}

// TestLastPolicyWriterCannotBeDisabled checks that the last operator who can write the policies of system cannot be disabled. Another
// operator may manage operators, but that is not enough.
func TestLastPolicyWriterCannotBeDisabled(t *testing.T) {
	db, _ := keystoretest.Open(t)
	s := policy.New(db, nil)
	people, one, two := twoAdministrators(t, db, s.PreventAdminLockout)
	helpdesk := `permit (principal in Group::"system/helpdesk", action in [Action::"identity.create", Action::"identity.update",
		Action::"identity.set-groups", Action::"identity.issue-certificate"], resource);`
	if _, err := s.Put(t.Context(), doc(t, "system/helpdesk", helpdesk), nil); err != nil {
		t.Fatal(err)
	}
	key := registry.Key{Hash: registry.KeyHash{9}, Ends: time.Now().Add(time.Hour)}
	if _, err := people.Create(t.Context(), principal(t, identity.Operator, "system/helper"), []identity.Name{name(t, "helpdesk")}, key); err != nil {
		t.Fatal(err)
	}
	if _, err := people.SetState(t.Context(), one, registry.Disabled); err != nil {
		t.Fatal(err)
	}
	if _, err := people.SetState(t.Context(), two, registry.Disabled); !errors.Is(err, policy.ErrLastAdministrator) {
		t.Errorf("disabling the last operator who can write the policies of system: got %v, want %v", err, policy.ErrLastAdministrator)
	}
}

// TestDamagedPoliciesCanBeDeleted damages two policies of system, so that nobody can administer the cluster. Deleting the first
// one must be allowed, although there is still no administrator afterwards.
func TestDamagedPoliciesCanBeDeleted(t *testing.T) {
	db, _ := keystoretest.Open(t)
	ctx, s := t.Context(), policy.New(db, nil)
	_, one, _ := twoAdministrators(t, db, s.PreventAdminLockout)
	write := func(tx *kv.Tx) error {
		tx.Put(kv.K("policy", "system", "bad"), []byte("x"))
		tx.Put(kv.K("policy", "system", "worse"), []byte(`{"text":"permit"}`))
		return nil
	}
	if err := db.Update(ctx, write); err != nil {
		t.Fatal(err)
	}
	for _, damaged := range []string{"bad", "worse"} {
		if err := s.Delete(ctx, name(t, "system"), name(t, damaged), nil); err != nil {
			t.Errorf("the damaged policy %s cannot be deleted: %v", damaged, err)
		}
	}
	r := policy.Request{Principal: one, Groups: []identity.Name{name(t, "admins")}, Action: policy.PolicyWrite, Resource: resource(t, policy.Policy, "system/bootstrap")}
	if d := s.Decide(r); !d.Allow {
		t.Errorf("the administrator is denied after both damaged policies were deleted: %+v", d)
	}
}

// TestExpiredAdministratorDoesNotCount checks that the only administrator with a valid certificate cannot be disabled, although there is
// another administrator, whose certificate has expired.
func TestExpiredAdministratorDoesNotCount(t *testing.T) {
	db, _ := keystoretest.Open(t)
	people, one, _ := twoAdministrators(t, db, policy.New(db, nil).PreventAdminLockout)
	ended := registry.Key{Hash: registry.KeyHash{9}, Issued: time.Now().Add(-2 * time.Hour), Ends: time.Now().Add(-time.Hour)}
	if _, err := people.Create(t.Context(), principal(t, identity.Operator, "system/three"), []identity.Name{name(t, "admins")}, ended); err != nil {
		t.Fatal(err)
	}
	if _, err := people.SetState(t.Context(), principal(t, identity.Operator, "system/two"), registry.Disabled); err != nil {
		t.Fatal(err)
	}
	if _, err := people.SetState(t.Context(), one, registry.Disabled); !errors.Is(err, policy.ErrLastAdministrator) {
		t.Errorf("disabling the last administrator with a valid certificate: got %v, want %v", err, policy.ErrLastAdministrator)
	}
}
