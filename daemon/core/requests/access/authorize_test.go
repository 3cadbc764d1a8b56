package access_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/internal/testkit/memnet"
)

// TestControlNeedsMoreThanItsAction checks requests that would let their caller act as another identity. A token for the action alone
// must not let its holder choose that identity's groups, and only operators may manage operators.
func TestControlNeedsMoreThanItsAction(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		p.PutPolicy(t, "default", permitAll)
		bot, operator := accesstest.CallerNamed(identity.Workload, "default", "bot"), accesstest.CallerNamed(identity.Operator, "default", "op")
		limited := accesstest.CallerNamed(identity.Operator, "default", "op")
		limited.Scope = accesstest.Scope(policy.CredentialReveal)
		traders := []identity.Name{identity.MustName("traders")}
		for name, test := range map[string]struct {
			caller  *accesstest.FakeEvidence
			control access.IdentityControl
			want    error
		}{
			"groups, with a token for the action":    {limited, access.IdentityControl{Identity: bot.Principal, Groups: traders, SetsGroups: true}, access.ErrTokenScope},
			"no groups, with a token for the action": {limited, access.IdentityControl{Identity: bot.Principal, SetsGroups: true}, nil},
			"an operator, by a workload":             {bot, access.IdentityControl{Identity: operator.Principal}, access.ErrOverOperators},
			"an operator, by an operator":            {operator, access.IdentityControl{Identity: operator.Principal}, nil},
			"an identity of system":                  {operator, access.IdentityControl{Identity: accesstest.CallerNamed(identity.Workload, "system", "bot").Principal}, access.ErrOverOperators},
		} {
			operation := reveal()
			operation.NeedsToken = false
			operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
				return access.Target{Resource: credential, Control: &test.control}, nil
			}
			_, err := p.Authorize(t.Context(), operation, &access.Request{ID: "one", Evidence: test.caller})
			expect(t, name, err, test.want)
			if refusal, ok := errors.AsType[*access.Refusal](err); ok && len(refusal.Policies) > 0 {
				t.Errorf("%s: the refusal names the policies %v, which permit the request", name, refusal.Policies)
			}
		}
	})
}

// TestRightsFromOtherNodesCount gives a bot more rights on another node, while an operator without these rights wants to act as the bot.
// The operator's node must learn about the change before it decides.
func TestRightsFromOtherNodesCount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		p.PutPolicy(t, "default", `permit (principal == Operator::"default/op", action == Action::"credential.reveal", resource);
		permit (principal in Group::"default/traders", action == Action::"credential.sign", resource);`)
		bot := accesstest.CallerNamed(identity.Workload, "default", "bot").Principal
		if _, err := p.Registry.Create(t.Context(), bot, nil); err != nil {
			t.Fatal(err)
		}
		operation := reveal()
		operation.NeedsToken = false
		operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
			return access.Target{Resource: credential, Control: &access.IdentityControl{Identity: bot}}, nil
		}
		request := &access.Request{ID: "one", Evidence: accesstest.CallerNamed(identity.Operator, "default", "op")}
		_, err := p.Authorize(t.Context(), operation, request)
		expect(t, "before the change", err, nil)
		p.Node.Waiting = func() {
			if _, err := registry.New(p.DB, time.Now, nil).SetGroups(t.Context(), bot, []identity.Name{identity.MustName("traders")}); err != nil {
				t.Error(err)
			}
		}
		_, err = p.Authorize(t.Context(), operation, request)
		expect(t, "after the change", err, access.ErrRights)
	})
}

// TestTokensHideOtherResources asks for missing resources with a token for one of them. The caller may read all of them, but the token must
// not show which others exist.
func TestTokensHideOtherResources(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		p.PutPolicy(t, "default", permitAll)
		missing := errors.New("missing")
		operation := reveal()
		operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
			return access.Target{Resource: credential}, missing
		}
		for action, want := range map[policy.Action]error{policy.CredentialReveal: missing, policy.CredentialSign: access.ErrTokenScope} {
			bot := accesstest.CallerNamed(identity.Workload, "default", "bot")
			bot.Scope = accesstest.Scope(action)
			_, err := p.Authorize(t.Context(), operation, &access.Request{ID: "one", Evidence: bot})
			expect(t, "with a token for "+string(action), err, want)
		}
	})
}

// TestOnlyOperatorsLearnWhichPoliciesRefused checks the policies in a refusal.
func TestOnlyOperatorsLearnWhichPoliciesRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		p.PutPolicy(t, "default", `@id("secret-plan") forbid (principal, action, resource);`)
		operation := reveal()
		operation.NeedsToken = false
		for kind, want := range map[identity.Kind][]string{identity.Operator: {"default/test/secret-plan"}, identity.Workload: nil} {
			_, err := p.Authorize(t.Context(), operation, &access.Request{ID: "one", Evidence: accesstest.CallerNamed(kind, "default", "one")})
			if refusal, ok := errors.AsType[*access.Refusal](err); !ok || !slices.Equal(refusal.Policies, want) {
				t.Errorf("a %s gets %+v; want the policies %v", kind, refusal, want)
			}
		}
	})
}

// TestEvidenceMustFitTheOperation presents evidence that proves who a new device is to an operation for registered callers. No policy decides
// about new devices, so they must not get in.
func TestEvidenceMustFitTheOperation(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal, func(*registry.Registry, *token.Service) []access.Authenticator {
			return []access.Authenticator{invitations{}}
		})
		operation := reveal()
		operation.NeedsToken = false
		_, err := p.Authorize(t.Context(), operation, &access.Request{ID: "one", Evidence: invitation{}})
		expect(t, "an invitation", err, access.ErrUnauthenticated)
	})
}

// invitation is evidence of a new device.
type invitation struct{}

func (invitation) Method() string { return "invitation" }
func (invitation) Verified() bool { return true }

type invitations struct{}

func (invitations) Method() string            { return "invitation" }
func (invitations) Proves() access.CallerKind { return access.Admitted }
func (invitations) Authenticate(context.Context, access.Evidence) (access.Caller, error) {
	caller := accesstest.CallerNamed(identity.Device, "default", "new").Caller
	caller.Method = "invitation"
	return caller, nil
}
