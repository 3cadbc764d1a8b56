package access

import (
	"context"
	"slices"

	"warder/daemon/core/authorization/policy"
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
