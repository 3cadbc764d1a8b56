package token

import (
	"context"
	"fmt"
	"slices"
)

// maxAncestors is how often a token can be exchanged in a row.
const maxAncestors = 4

// Derive limits a request to what an existing token permits (RFC 8693), and returns the request to pass to Issue. The new token expires no
// later than its parent, shares its uses, and is revoked with it. A request without grants gets those of the parent.
//
// The request must have the parent's subject and binding, so that a thief cannot exchange a token.
func (s *Service) Derive(ctx context.Context, parentToken string, request Request) (Request, error) {
	parent, err := s.Parse(ctx, parentToken)
	if err != nil {
		return Request{}, err
	}
	if parent.Subject != request.Subject.Principal || parent.Binding != request.binding() {
		return Request{}, ErrNotBound
	}
	if err := s.CheckActive(ctx, parent); err != nil {
		return Request{}, err
	}
	if len(parent.Ancestors) >= maxAncestors {
		return Request{}, fmt.Errorf("%w: a token can be exchanged at most %d times in a row; exchange the first token again", ErrBadRequest, maxAncestors)
	}
	for _, grant := range request.Grants {
		if slices.ContainsFunc(grant.Actions, func(action string) bool { return !parent.Allows(action, grant.Resource) }) {
			return Request{}, ErrWider
		}
	}
	if len(request.Grants) == 0 {
		request.Grants = parent.Grants
	}
	if request.NotAfter.After(parent.ExpiresAt()) {
		request.NotAfter = parent.ExpiresAt()
	}
	request.MaxUses, request.Origin, request.lastDeletion = parent.MaxUses, parent.Origin, parent.LastDeletion
	request.ancestors = append(slices.Clone(parent.Ancestors), parent.ID)
	return request, nil
}
