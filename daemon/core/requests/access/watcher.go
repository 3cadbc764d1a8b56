package access

import (
	"crypto/sha256"
	"errors"
	"net/netip"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// Watcher learns what registered callers ask for. Its methods run during requests, and must not block.
type Watcher interface {
	// Admit can refuse an action although the policies permit it.
	Admit(identity.Principal, policy.Action) error
	// Saw is called for each permission that a request has asked for, after the decision is in the audit log.
	Saw(DecidedRequest)
}

// DecidedRequest is one permission that a request has asked for, with the decision about the whole request.
type DecidedRequest struct {
	ID          string
	Remote      netip.AddrPort
	Principal   identity.Principal
	Certificate [sha256.Size]byte // its hash; zero without one, and for a session of an endpoint
	Action      policy.Action
	Resource    policy.Resource
	Context     map[string]any // as the policies have seen it; it must not be modified
	Refusal     error          // nil if the request is allowed
}

func (p *Pipeline) checkWatcher(g *Grant) error {
	if p.Watcher == nil {
		return nil
	}
	if also := g.target.Also; also != nil {
		if err := p.Watcher.Admit(g.caller.Principal, also.Action); err != nil {
			return err
		}
	}
	return p.Watcher.Admit(g.caller.Principal, g.operation.Action)
}

func (p *Pipeline) tellWatcher(g *Grant, refused error) {
	if p.Watcher == nil || g.caller.kind != Registered {
		return
	}
	certificate := g.caller.CertificateHash
	if g.caller.SignIn.IsThroughEndpoint() { // each replica of the endpoint may use it
		certificate = [sha256.Size]byte{}
	}
	tell := func(asked Permission) {
		p.Watcher.Saw(DecidedRequest{
			ID: g.request.ID, Remote: g.request.Remote, Principal: g.caller.Principal, Certificate: certificate,
			Action: asked.Action, Resource: asked.Resource, Context: asked.Context, Refusal: refused,
		})
	}
	tell(Permission{Action: g.operation.Action, Resource: g.target.Resource, Context: g.target.Context})
	if errors.Is(refused, ErrTokenNeeded) { // the request was refused before it had a target
		tell(Permission{Action: g.operation.Action, Resource: namedCredential(g.operation.Action, g.request.Message)})
	}
	if g.target.Also != nil {
		tell(*g.target.Also)
	}
	if refused != nil && g.target.Wanted != nil {
		for _, wanted := range g.target.Wanted() {
			if !wanted.Resource.Name.IsZero() {
				tell(wanted)
			}
		}
	}
}

// namedCredential returns the credential that an unchecked request asks to reveal or to sign with, or the zero Resource.
func namedCredential(action policy.Action, message any) policy.Resource {
	named, hasName := message.(interface {
		GetNamespace() string
		GetName() string
	})
	if !hasName {
		return policy.Resource{}
	}
	if action != policy.CredentialReveal && action != policy.CredentialSign {
		return policy.Resource{}
	}
	namespace, name, err := identity.ParseFullName(named.GetNamespace() + "/" + named.GetName())
	if err != nil {
		return policy.Resource{}
	}
	return policy.Resource{Type: policy.Credential, Namespace: namespace, Name: name}
}
