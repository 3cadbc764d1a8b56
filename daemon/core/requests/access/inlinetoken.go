package access

import (
	"context"
	"encoding/hex"
	"slices"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
)

// TokenMethod is the authentication method of a caller that has a certificate and one of the cluster's tokens.
const TokenMethod = "token"

// NoteTokenPermits marks the audit record of a request whose [InlineToken] was permitted. It has the IDs of the policies that decided
// about the token, separated by spaces. A list that is too long ends with "...".
const NoteTokenPermits = "note_token_permits" //nolint:gosec // the name of a note

// InlineToken is a token that a request asks for, and that serves only this request. It is never signed, and never leaves the node.
type InlineToken struct {
	Issue   *Operation // the operation that issues tokens
	Message any        // what the caller would have sent to Issue
}

// authorizeInlineToken decides about a request's inline token as [InlineToken.Issue] would. If the token is permitted, it limits the
// caller from then on. Otherwise the grant becomes that of the token, so that the refusal and its audit record name the missing permit.
func (p *Pipeline) authorizeInlineToken(ctx context.Context, g *Grant) error {
	inline := g.request.InlineToken
	if inline == nil {
		return nil
	}
	g.request.InlineToken = nil // whoever authenticates the caller again must not find a token that is yet to be decided
	operation, request := g.operation, g.request
	forToken := *request
	forToken.Message = inline.Message
	g.operation, g.request = inline.Issue, &forToken
	if err := p.resolveAndAuthorize(ctx, g); err != nil {
		return err
	}
	if err := p.redeem(ctx, g); err != nil {
		return err
	}
	id := token.NewID(token.Access, g.caller.Principal)
	scope := &inlineScope{id: hex.EncodeToString(id[:]), grants: g.target.Wanted(), permits: g.policies}
	if g.target.Approval != nil { // a record names only one approval, and the request itself may need another
		scope.permits = nil
		if err := p.recordDecision(ctx, g, nil); err != nil {
			return err
		}
	}
	g.operation, g.request, g.target, g.policies, g.required = operation, request, Target{}, nil, policy.Requirements{}
	g.caller.Method, g.caller.Scope = TokenMethod, scope
	return nil
}

// inlineScope implements [Scope] for a permitted [InlineToken].
type inlineScope struct {
	id      string
	grants  []Permission
	permits []string // for [NoteTokenPermits]; nil if the token has an audit record of its own
}

func (s *inlineScope) ID() string { return s.id }

func (s *inlineScope) Covers(action policy.Action, resource policy.Resource) bool {
	return slices.ContainsFunc(s.grants, func(grant Permission) bool { return grant.Action == action && grant.Resource == resource })
}

func (s *inlineScope) CountUse(context.Context) error { return nil }
