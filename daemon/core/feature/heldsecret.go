package feature

import (
	"fmt"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// HeldSecret is a secret or a database user that a running program holds.
type HeldSecret struct {
	Holder identity.Principal
	SignIn identity.SignInSource // of the program
	// Endpoint is the workload of the endpoint through which the program reads, or zero. It needs no permit, but must be signed in.
	Endpoint       identity.Principal
	EndpointSignIn identity.SignInSource
	// Program describes it for people, such as "web on host-1". It may be empty.
	Program string
	Secret  policy.Resource
	Action  policy.Action // that the program needs to keep the secret
	// Facts reads what policies see of the secret. It is nil if they see only the name.
	Facts func() access.Facts
}

// SignInsOf returns the sign-ins of an identity on which the program depends.
func (h HeldSecret) SignInsOf(who identity.Principal) (all []identity.SignInSource) {
	if who == h.Holder {
		all = append(all, h.SignIn)
	}
	if who == h.Endpoint {
		all = append(all, h.EndpointSignIn)
	}
	return all
}

// Request returns what the program would send if its holder were like known.
func (h HeldSecret) Request(known registry.Identity) access.ProgramRequest {
	request := access.ProgramRequest{Identity: known, SignIn: h.SignIn, Action: h.Action, Resource: h.Secret}
	if h.Facts != nil {
		request.Facts = h.Facts()
	}
	return request
}

// Loss describes what the program loses, such as "shop/db from shop/web (web on host-1)". part is empty for the whole secret.
func (h HeldSecret) Loss(caller access.Caller, part string) string {
	if !caller.Sees(h.Holder.Namespace) {
		return "a secret from workloads of other namespaces"
	}
	text := fmt.Sprintf("%s/%s from %s/%s", h.Secret.Namespace, h.Secret.Name, h.Holder.Namespace, h.Holder.Name)
	if h.Secret.Type == policy.DatabaseRole {
		text = "database/" + text
	}
	if part != "" {
		text = part + " of " + text
	}
	if h.Program != "" {
		text += " (" + h.Program + ")"
	}
	return text
}

// StopsPrograms returns the effect of a change with some results of [HeldSecret.Loss].
func StopsPrograms(losses []string) effect.Effect {
	return effect.Interrupts("stops programs that run now, because it takes %s", effect.NameSome(losses)).StopPrograms()
}
