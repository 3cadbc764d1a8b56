package daemon_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/internal/testkit/testnode"
)

// removals returns all ways in which an operator can take away an operator's rights, including its own.
func removals() map[string]func(ctx context.Context, by testnode.Operator, whom *warderv1.Principal) error {
	name := func(p *warderv1.Principal) string {
		return fmt.Sprintf(`Operator::"%s/%s"`, p.GetNamespace(), p.GetName())
	}
	return map[string]func(context.Context, testnode.Operator, *warderv1.Principal) error{
		"disable": func(ctx context.Context, by testnode.Operator, whom *warderv1.Principal) error {
			return by.Disable(ctx, whom)
		},
		"revoke": func(ctx context.Context, by testnode.Operator, whom *warderv1.Principal) error {
			return by.Revoke(ctx, whom)
		},
		"leave groups": func(ctx context.Context, by testnode.Operator, whom *warderv1.Principal) error {
			return by.Groups(ctx, whom)
		},
		"forbid": func(ctx context.Context, by testnode.Operator, whom *warderv1.Principal) error {
			return by.Put(ctx, "system", "stop", `forbid (principal == `+name(whom)+`, action, resource);`)
		},
		"permit others": func(ctx context.Context, by testnode.Operator, whom *warderv1.Principal) error {
			return by.Put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action, resource) when { principal != `+name(whom)+` };`)
		},
	}
}

// TestLastAdministratorCannotBeRemoved tries to remove the only administrator's rights in every way that the API offers. All of them
// must be refused.
func TestLastAdministratorCannotBeRemoved(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		admin, ctx := n.Admin(), t.Context()
		n.CreateOperator(t, admin, "system", "reader") // an operator without rights does not count as an administrator
		attempts := map[string]func() error{
			"delete the only policy": func() error { return admin.Remove(ctx, "system", "bootstrap") },
			"forbid everything":      func() error { return admin.Put(ctx, "system", "stop", `forbid (principal, action, resource);`) },
			"forbid writing policies": func() error {
				return admin.Put(ctx, "system", "stop", `forbid (principal, action == Action::"policy.write", resource in Namespace::"system");`)
			},
			"permit reading only": func() error {
				return admin.Put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action == Action::"policy.read", resource);`)
			},
			"permit policies only": func() error {
				return admin.Put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action in [Action::"policy.read", Action::"policy.write"], resource);`)
			},
			"permit workloads only": func() error {
				return admin.Put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action, resource) when { !(context has kind) || context.kind != "operator" };`)
			},
			"permit other policies only": func() error {
				return admin.Put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action, resource) unless { resource == Policy::"system/bootstrap" };`)
			},
			"permit one who has no certificate": func() error {
				return admin.Put(ctx, "system", "bootstrap", `permit (principal == Operator::"system/someone", action, resource);`)
			},
			"join another group": func() error { return admin.Groups(ctx, admin.Principal, "readers") },
		}
		for way, remove := range removals() {
			attempts[way] = func() error { return remove(ctx, admin, admin.Principal) }
		}
		for what, attempt := range attempts {
			if err := attempt(); testnode.ReasonOf(err) != warderv1.Reason_REASON_LAST_ADMINISTRATOR {
				t.Errorf("%s: %v", what, err)
			}
			if err := admin.Administers(ctx); err != nil {
				t.Fatalf("%s: the only administrator lost its rights: %v", what, err)
			}
		}
		// With a second administrator, these changes are allowed.
		second := n.CreateOperator(t, admin, "system", "second", "admins")
		if err := admin.Disable(ctx, admin.Principal); err != nil {
			t.Errorf("one of two administrators: %v", err)
		}
		if err := second.Administers(ctx); err != nil {
			t.Error(err)
		}
	})
}

// TestAdministratorsCannotBothRemoveEachOther lets two administrators remove each other's rights at the same time, with every
// combination of methods. One administrator must remain.
//
//suite:slow
func TestAdministratorsCannotBothRemoveEachOther(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		ctx, stays, round := t.Context(), n.Admin(), 0
		for way, remove := range removals() {
			for otherWay, removeOther := range removals() {
				round++
				other := n.CreateOperator(t, stays, "system", fmt.Sprintf("admin-%d", round), "admins")
				var both sync.WaitGroup
				both.Go(func() { _ = remove(ctx, stays, other.Principal) })
				both.Go(func() { _ = removeOther(ctx, other, stays.Principal) })
				both.Wait()
				if stays.Administers(ctx) != nil {
					stays, other = other, stays
				}
				if err := stays.Administers(ctx); err != nil {
					t.Fatalf("%s against %s: no administrator is left: %v", way, otherWay, err)
				}
				if err := stays.Put(ctx, "system", "bootstrap", policy.BootstrapText); err != nil {
					t.Fatal(err)
				}
				if err := stays.Remove(ctx, "system", "stop"); err != nil && testnode.ReasonOf(err) != warderv1.Reason_REASON_NOT_FOUND {
					t.Fatal(err)
				}
				if err := stays.Disable(ctx, other.Principal); err != nil {
					t.Fatal(err)
				}
			}
		}
	})
}

func TestOperatorsOfSystemKeepControl(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		checkReservedOperatorNameIsRefused(t, n)
		checkPoliciesCanBeRepairedOverLocalSocket(t, n)
		checkNamespacePolicyCannotLockOutSystemOperators(t, n)
	})
}

// checkNamespacePolicyCannotLockOutSystemOperators lets an operator with all rights in one namespace store a policy there that forbids
// everything. The operators of system must still be able to work in that namespace.
func checkNamespacePolicyCannotLockOutSystemOperators(t *testing.T, n *testnode.Node) {
	admin, ctx := n.Admin(), t.Context()
	if err := admin.Put(ctx, "trading", "all", `permit (principal in Group::"trading/admins", action, resource);`); err != nil {
		t.Fatal(err)
	}
	eve := n.CreateOperator(t, admin, "trading", "eve", "admins")
	const onlyEve = `forbid (principal, action, resource) unless { principal == Operator::"trading/eve" };`
	if err := eve.Put(ctx, "trading", "mine", onlyEve); err != nil {
		t.Fatal(err)
	}
	if err := admin.Revoke(ctx, eve.Principal); err != nil {
		t.Errorf("revoke its author: %v", err)
	}
	if err := admin.Remove(ctx, "trading", "mine"); err != nil {
		t.Errorf("delete the policy: %v", err)
	}
}

// checkReservedOperatorNameIsRefused tries to register the operator name that the audit log uses for root on a node's machine.
func checkReservedOperatorNameIsRefused(t *testing.T, n *testnode.Node) {
	_, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
		Principal: testnode.OperatorNamed("system", "local-socket"),
	})
	if testnode.ReasonOf(err) != warderv1.Reason_REASON_INVALID_ARGUMENT {
		t.Errorf("create: %v", err)
	}
	_, request := testnode.NewCSR(t)
	_, err = n.SocketClient(t).System.IssueOperatorCertificate(t.Context(), &warderv1.IssueOperatorCertificateRequest{
		Name: "local-socket", Csr: request,
	})
	if testnode.ReasonOf(err) != warderv1.Reason_REASON_INVALID_ARGUMENT {
		t.Errorf("certificate over the socket: %v", err)
	}
}

// checkPoliciesCanBeRepairedOverLocalSocket changes policies over the local socket, where policies do not apply. The last
// administrator's rights are protected there too.
func checkPoliciesCanBeRepairedOverLocalSocket(t *testing.T, n *testnode.Node) {
	root, ctx := testnode.Operator{Client: n.SocketClient(t)}, t.Context()
	if err := root.Put(ctx, "system", "repair", `permit (principal == Operator::"system/second", action, resource);`); err != nil {
		t.Error(err)
	}
	list, err := root.Policies.ListPolicies(ctx, &warderv1.ListPoliciesRequest{Namespace: "system"})
	if err != nil || len(list.GetPolicies()) != 2 {
		t.Errorf("list: %v, %v", list, err)
	}
	if err := root.Remove(ctx, "system", "repair"); err != nil {
		t.Error(err)
	}
	if err := root.Remove(ctx, "system", "bootstrap"); testnode.ReasonOf(err) != warderv1.Reason_REASON_LAST_ADMINISTRATOR {
		t.Errorf("delete the only policy: %v", err)
	}
}
