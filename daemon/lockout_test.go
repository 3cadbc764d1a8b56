package daemon_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/policy"
)

// operatorClient is an operator with the client that it uses.
type operatorClient struct {
	*client.Client
	principal *warderv1.Principal
}

func operatorNamed(namespace, name string) *warderv1.Principal {
	return &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: namespace, Name: name}
}

func (n *testNode) admin() operatorClient {
	return operatorClient{n.client, operatorNamed("system", "admin")}
}

// createOperator registers a new operator on behalf of an existing one.
func (n *testNode) createOperator(t testing.TB, by operatorClient, namespace, name string, groups ...string) operatorClient {
	t.Helper()
	key, request := newRequest(t)
	made, err := by.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: operatorNamed(namespace, name), Groups: groups, Csr: request})
	if err != nil {
		t.Fatal(err)
	}
	own, err := client.Dial(client.Config{
		Endpoints: []string{"https://" + n.cfg.API.Advertise}, CA: n.roots, TrustDomain: trustDomain, Timeout: testTimeout,
		Certificate: client.StaticCertificate(*certificateOf(t, made.GetCertificate().GetChainPem(), key)),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(own.Close)
	return operatorClient{own, made.GetIdentity().GetPrincipal()}
}

func (p operatorClient) put(ctx context.Context, namespace, name, text string) error {
	_, err := p.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: namespace, Name: name, Text: text})
	return err
}

func (p operatorClient) remove(ctx context.Context, namespace, name string) error {
	_, err := p.Policies.DeletePolicy(ctx, &warderv1.DeletePolicyRequest{Namespace: namespace, Name: name})
	return err
}

func (p operatorClient) groups(ctx context.Context, whose *warderv1.Principal, groups ...string) error {
	_, err := p.Identities.SetIdentityGroups(ctx, &warderv1.SetIdentityGroupsRequest{Principal: whose, Groups: groups})
	return err
}

func (p operatorClient) disable(ctx context.Context, whom *warderv1.Principal) error {
	_, err := p.Identities.DisableIdentity(ctx, &warderv1.DisableIdentityRequest{Principal: whom})
	return err
}

func (p operatorClient) revoke(ctx context.Context, whom *warderv1.Principal) error {
	_, err := p.Identities.RevokeIdentity(ctx, &warderv1.RevokeIdentityRequest{Principal: whom})
	return err
}

// administers returns an error if the operator cannot change the cluster's policies and identities.
func (p operatorClient) administers(ctx context.Context) error {
	someone := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "someone"}
	_, err := p.Identities.CreateIdentity(ctx, &warderv1.CreateIdentityRequest{Principal: someone})
	if reasonOf(err) == warderv1.Reason_REASON_ALREADY_EXISTS {
		err = nil
	}
	return errors.Join(err, p.put(ctx, "system", "probe", `permit (principal == Operator::"system/nobody", action, resource);`))
}

func reasonOf(err error) warderv1.Reason {
	var failure *client.Error
	if !errors.As(err, &failure) {
		return warderv1.Reason_REASON_UNSPECIFIED
	}
	return failure.Reason
}

// removals returns all ways in which an operator can take away an operator's rights, including its own.
func removals() map[string]func(ctx context.Context, by operatorClient, whom *warderv1.Principal) error {
	name := func(p *warderv1.Principal) string {
		return fmt.Sprintf(`Operator::"%s/%s"`, p.GetNamespace(), p.GetName())
	}
	return map[string]func(context.Context, operatorClient, *warderv1.Principal) error{
		"disable": func(ctx context.Context, by operatorClient, whom *warderv1.Principal) error {
			return by.disable(ctx, whom)
		},
		"revoke": func(ctx context.Context, by operatorClient, whom *warderv1.Principal) error {
			return by.revoke(ctx, whom)
		},
		"leave groups": func(ctx context.Context, by operatorClient, whom *warderv1.Principal) error {
			return by.groups(ctx, whom)
		},
		"forbid": func(ctx context.Context, by operatorClient, whom *warderv1.Principal) error {
			return by.put(ctx, "system", "stop", `forbid (principal == `+name(whom)+`, action, resource);`)
		},
		"permit others": func(ctx context.Context, by operatorClient, whom *warderv1.Principal) error {
			return by.put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action, resource) when { principal != `+name(whom)+` };`)
		},
	}
}

// TestLastAdministratorCannotBeRemoved tries to remove the only administrator's rights in every way that the API offers. All of them
// must be refused.
func TestLastAdministratorCannotBeRemoved(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	admin, ctx := n.admin(), t.Context()
	n.createOperator(t, admin, "system", "reader") // an operator without rights does not count as an administrator
	attempts := map[string]func() error{
		"delete the only policy": func() error { return admin.remove(ctx, "system", "bootstrap") },
		"forbid everything":      func() error { return admin.put(ctx, "system", "stop", `forbid (principal, action, resource);`) },
		"forbid writing policies": func() error {
			return admin.put(ctx, "system", "stop", `forbid (principal, action == Action::"policy.write", resource in Namespace::"system");`)
		},
		"permit reading only": func() error {
			return admin.put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action == Action::"policy.read", resource);`)
		},
		"permit policies only": func() error {
			return admin.put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action in [Action::"policy.read", Action::"policy.write"], resource);`)
		},
		"permit workloads only": func() error {
			return admin.put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action, resource) when { !(context has kind) || context.kind != "operator" };`)
		},
		"permit other policies only": func() error {
			return admin.put(ctx, "system", "bootstrap", `permit (principal in Group::"system/admins", action, resource) unless { resource == Policy::"system/bootstrap" };`)
		},
		"permit one who has no certificate": func() error {
			return admin.put(ctx, "system", "bootstrap", `permit (principal == Operator::"system/someone", action, resource);`)
		},
		"join another group": func() error { return admin.groups(ctx, admin.principal, "readers") },
	}
	for way, remove := range removals() {
		attempts[way] = func() error { return remove(ctx, admin, admin.principal) }
	}
	for what, attempt := range attempts {
		if err := attempt(); reasonOf(err) != warderv1.Reason_REASON_LAST_ADMINISTRATOR {
			t.Errorf("%s: %v", what, err)
		}
		if err := admin.administers(ctx); err != nil {
			t.Fatalf("%s: the only administrator lost its rights: %v", what, err)
		}
	}
	// With a second administrator, these changes are allowed.
	second := n.createOperator(t, admin, "system", "second", "admins")
	if err := admin.disable(ctx, admin.principal); err != nil {
		t.Errorf("one of two administrators: %v", err)
	}
	if err := second.administers(ctx); err != nil {
		t.Error(err)
	}
}

// TestAdministratorsCannotBothRemoveEachOther lets two administrators remove each other's rights at the same time, with every
// combination of methods. One administrator must remain.
func TestAdministratorsCannotBothRemoveEachOther(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	ctx, stays, round := t.Context(), n.admin(), 0
	for way, remove := range removals() {
		for otherWay, removeOther := range removals() {
			round++
			other := n.createOperator(t, stays, "system", fmt.Sprintf("admin-%d", round), "admins")
			var both sync.WaitGroup
			both.Go(func() { _ = remove(ctx, stays, other.principal) })
			both.Go(func() { _ = removeOther(ctx, other, stays.principal) })
			both.Wait()
			if stays.administers(ctx) != nil {
				stays, other = other, stays
			}
			if err := stays.administers(ctx); err != nil {
				t.Fatalf("%s against %s: no administrator is left: %v", way, otherWay, err)
			}
			if err := stays.put(ctx, "system", "bootstrap", policy.BootstrapText); err != nil {
				t.Fatal(err)
			}
			if err := stays.remove(ctx, "system", "stop"); err != nil && reasonOf(err) != warderv1.Reason_REASON_NOT_FOUND {
				t.Fatal(err)
			}
			if err := stays.disable(ctx, other.principal); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestNamespacePolicyCannotLockOutSystemOperators lets an operator with all rights in one namespace store a policy there that forbids
// everything. The operators of system must still be able to work in that namespace.
func TestNamespacePolicyCannotLockOutSystemOperators(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	admin, ctx := n.admin(), t.Context()
	if err := admin.put(ctx, "trading", "all", `permit (principal in Group::"trading/admins", action, resource);`); err != nil {
		t.Fatal(err)
	}
	eve := n.createOperator(t, admin, "trading", "eve", "admins")
	if err := eve.put(ctx, "trading", "mine", `forbid (principal, action, resource) unless { principal == Operator::"trading/eve" };`); err != nil {
		t.Fatal(err)
	}
	if err := admin.revoke(ctx, eve.principal); err != nil {
		t.Errorf("revoke its author: %v", err)
	}
	if err := admin.remove(ctx, "trading", "mine"); err != nil {
		t.Errorf("delete the policy: %v", err)
	}
}

// TestReservedOperatorNameIsRefused tries to register the operator name that the audit log uses for root on a node's machine.
func TestReservedOperatorNameIsRefused(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	_, err := n.client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: operatorNamed("system", "local-socket")})
	if reasonOf(err) != warderv1.Reason_REASON_INVALID_ARGUMENT {
		t.Errorf("create: %v", err)
	}
	_, request := newRequest(t)
	_, err = n.socketClient(t).System.IssueOperatorCertificate(t.Context(), &warderv1.IssueOperatorCertificateRequest{Name: "local-socket", Csr: request})
	if reasonOf(err) != warderv1.Reason_REASON_INVALID_ARGUMENT {
		t.Errorf("certificate over the socket: %v", err)
	}
}

// TestPoliciesCanBeRepairedOverLocalSocket changes policies over the local socket, where policies do not apply. The last
// administrator's rights are protected there too.
func TestPoliciesCanBeRepairedOverLocalSocket(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	root, ctx := operatorClient{Client: n.socketClient(t)}, t.Context()
	if err := root.put(ctx, "system", "repair", `permit (principal == Operator::"system/second", action, resource);`); err != nil {
		t.Error(err)
	}
	list, err := root.Policies.ListPolicies(ctx, &warderv1.ListPoliciesRequest{Namespace: "system"})
	if err != nil || len(list.GetPolicies()) != 2 {
		t.Errorf("list: %v, %v", list, err)
	}
	if err := root.remove(ctx, "system", "repair"); err != nil {
		t.Error(err)
	}
	if err := root.remove(ctx, "system", "bootstrap"); reasonOf(err) != warderv1.Reason_REASON_LAST_ADMINISTRATOR {
		t.Errorf("delete the only policy: %v", err)
	}
}
