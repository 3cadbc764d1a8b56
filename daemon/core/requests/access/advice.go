package access

import (
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// This file tells a caller which permit its request lacks. The advice follows from the request, the caller and the policies, and from no
// stored object. So it is the same whether or not the resource exists.

// missingPermitError is [ErrDenied] with the permit that the request needs.
type missingPermitError struct {
	needed Permission
	remedy string
}

func (e missingPermitError) Error() string {
	return fmt.Sprintf("%s: it needs %s on %s", ErrDenied, e.needed.Action, DescribeResource(e.needed.Resource))
}

func (missingPermitError) Unwrap() error { return ErrDenied }

// AddDetails implements [problem.Detailer].
func (e missingPermitError) AddDetails(info *warderv1.ErrorInfo) {
	info.Hint = "an operator can ask why with warder policy explain --incident ID, or " + e.remedy
}

// denial returns the error for a request that the policies deny. It says so if they deny it only because it cannot be undone.
func (g *Grant) denial(policies *policy.Set, asked policy.Request) error {
	undoable := asked
	undoable.Destroys = new(false)
	for _, e := range g.Effects() {
		if e.Destroys && !policies.Decide(undoable).Denied() {
			return fmt.Errorf("%w: you may make no change that cannot be undone, and this one %s", ErrDenied, e.Text)
		}
	}
	if rule := policies.DenyingRule(asked); rule != "" {
		return narrowingDenial(rule, asked)
	}
	return workloadDenial(policies, asked)
}

// narrowingDenial is [ErrDenied] for a request that a permit covers, and that a built-in rule denies. Only a caller with such a permit
// learns from it that a credential is an exchange's key.
func narrowingDenial(rule policy.Narrowing, asked policy.Request) error {
	return fmt.Errorf("%w: %s; to allow it, %s", ErrDenied, rule, rule.Remedy(asked))
}

// explainDenial adds the missing permit to a refusal that names no cause.
func (g *Grant) explainDenial(refused error) error {
	if refused != ErrDenied { //nolint:errorlint // an error that wraps it names its own cause
		return refused
	}
	needed := Permission{Action: g.operation.Action, Resource: g.target.Resource}
	if g.operation.Open || !g.isNamedByRequest(needed.Resource) {
		return refused
	}
	if !g.caller.canGetPermit(needed) || g.policySet().CouldPermit(g.policyRequest(needed)) { // then a condition or a forbid is the cause
		return refused
	}
	remedy := "permit it: " + permitCommand(g.caller.Principal, needed)
	if secret, isRead := g.wantedSecret(); isRead {
		reader := readerName(g.caller.Principal)
		remedy = fmt.Sprintf("give access to the secret: warder secret allow %s/%s %s", secret.Namespace, secret.Name, reader)
	}
	return missingPermitError{needed, remedy}
}

// isNamedByRequest reports whether the caller knows a resource's name. A request with an ID must not learn the name behind it.
func (g *Grant) isNamedByRequest(resource policy.Resource) bool {
	if resource.Type == policy.Cluster || resource.Type == policy.Audit || resource == g.caller.OwnResource(policy.Token) {
		return true
	}
	message := g.request.Message
	if aboutIdentity, ok := message.(interface{ GetPrincipal() *warderv1.Principal }); ok && resource.Type == policy.Identity {
		message = aboutIdentity.GetPrincipal()
	}
	inNamespace, ok := message.(interface{ GetNamespace() string })
	if !ok || resource.Type == "" || inNamespace.GetNamespace() != resource.Namespace.String() {
		return false
	}
	named, ok := message.(interface{ GetName() string })
	return resource.Type == policy.Namespace || (ok && named.GetName() == resource.Name.String())
}

// canGetPermit reports whether a permit that names the caller would take effect. Other callers get their own explanations.
func (c *Caller) canGetPermit(needed Permission) bool {
	if c.isFromProvider() || needed.Action.NeedsWorkloadPermit(c.Principal.Kind) {
		return false
	}
	return c.Sees(needed.Resource.Namespace) && slices.Contains(needed.Action.Spec().Principals, c.Principal.Kind)
}

// wantedSecret returns the credential that an operator or a workload wants to reveal, at once or with the token that it requests.
func (g *Grant) wantedSecret() (secret policy.Resource, isRead bool) {
	wanted := []Permission{{Action: g.operation.Action, Resource: g.target.Resource}}
	if g.target.Wanted != nil {
		wanted = g.target.Wanted()
	}
	at := slices.IndexFunc(wanted, func(p Permission) bool {
		return p.Action == policy.CredentialReveal && p.Resource.Type == policy.Credential
	})
	if at < 0 || g.caller.Principal.Kind == identity.Device {
		return policy.Resource{}, false
	}
	return wanted[at].Resource, true
}

func readerName(p identity.Principal) string {
	return fmt.Sprintf("%s:%s/%s", p.Kind, p.Namespace, p.Name)
}

// maxPolicyName is the longest name of a policy.
const maxPolicyName = 63

// permitCommand returns a command that stores the narrowest permit. With --revision 0, it replaces no policy.
func permitCommand(who identity.Principal, needed Permission) string {
	permit := fmt.Sprintf(`permit (principal == %s, action == Action::"%s", resource == %s);`,
		policy.PrincipalText(who), needed.Action, needed.Resource)
	words := strings.Fields(strings.NewReplacer(".", " ", "-", " ", "_", " ").Replace(
		fmt.Sprintln(who.Name, needed.Action, needed.Resource.Namespace, needed.Resource.Name)))
	name := strings.Join(words, "-")
	name = strings.TrimSuffix(name[:min(len(name), maxPolicyName)], "-")
	return fmt.Sprintf("echo '%s' | warder policy put %s/%s - --revision 0", permit, who.Namespace, name)
}
