package access

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/api/verify"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// This file has what the pipeline knows about callers from an identity provider. Package policy has the rules for their rights.

// SessionEnd returns the time beyond which nothing that is issued to the caller may last, or zero if there is no such time.
// The provider decides about the caller only at a sign-in, so that is the end of the session's certificate.
func (c *Caller) SessionEnd() time.Time {
	if c.IsProviderOnly() || len(c.SignIn.Groups) > 0 {
		return c.NotAfter()
	}
	return time.Time{}
}

// IsOf reports whether the caller counts as one of a namespace: it is registered there, or its session has a mapped group of it.
func (c *Caller) IsOf(namespace identity.Name) bool {
	return c.Principal.Namespace == namespace || c.SignIn.Groups.HasNamespace(namespace)
}

func (c *Caller) isFromProvider() bool { return c.SignIn.IsCreated || len(c.SignIn.Groups) > 0 }

// explainForeign returns the refusal of a request for a namespace that the caller does not reach.
func (c *Caller) explainForeign(action policy.Action, namespace identity.Name) error {
	switch {
	case !c.isFromProvider():
		return ErrForeign
	case c.IsOf(namespace): // its groups would count for any action that is not reserved
		return c.explainReserved(ErrDenied, action)
	}
	return fmt.Errorf("%w: your session has no group of %s; after a move at the identity provider, run warder login", ErrForeign, namespace)
}

// explainReserved adds to a refusal that no policy can give the action to a provider's groups and people.
func (c *Caller) explainReserved(refusal error, action policy.Action) error {
	if !c.isFromProvider() || !action.IsReserved() {
		return refusal
	}
	return fmt.Errorf("%w: groups and people from an identity provider never get %s; ask a registered operator", refusal, action)
}

// groupNotes returns the session's mapped groups for the audit record. If they do not all fit, those of the resource's namespace come
// first, and the text ends with the number of the others.
func (g *Grant) groupNotes() map[string]string {
	var own, others []string
	for _, group := range g.caller.SignIn.Groups {
		if group.Namespace == g.target.Resource.Namespace {
			own = append(own, group.String())
		} else {
			others = append(others, group.String())
		}
	}
	all := slices.Concat(own, others)
	notes, fits := verify.EncodeFreeText(verify.NoteSignInGroups, strings.Join(all, " "))
	for shown := len(all) - 1; !fits; shown-- {
		text := fmt.Sprintf("%s and-%d-more", strings.Join(all[:shown], " "), len(all)-shown)
		notes, fits = verify.EncodeFreeText(verify.NoteSignInGroups, text)
	}
	return notes
}
