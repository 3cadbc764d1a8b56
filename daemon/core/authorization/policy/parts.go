// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"maps"
	"slices"

	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/authorization/grant"
)

// This file keeps a role for a path or a prefix within that part, where the role's own text cannot.

// partOfPermit is the part of the role that a permit belongs to.
type partOfPermit struct {
	grant.Part
	namespace string
}

// EntersOtherPart reports whether a caller who may store only within parts would put a new secret into somebody else's.
// Nested parts share their secrets, so a grant inside or around a team's part takes nothing from the team.
func (s *Set) EntersOtherPart(write Request) bool {
	path, _ := write.Context[VaultPathAttribute].(string)
	if path == "" || len(s.parts) == 0 {
		return false
	}
	write.Loosens, write.Destroys = new(false), new(false)
	moving := write
	moving.Context = maps.Clone(write.Context)
	moving.Context[MovesAttribute] = true
	if !s.Decide(moving).Denied() {
		return false
	}
	permits := s.Decide(write).Policies
	for _, other := range s.parts {
		hasSecret := other.namespace == write.Resource.Namespace.String() && other.HasSecret(write.Resource.Name.String(), path)
		isShared := func(id string) bool { return !s.isOfNoPart(id) && s.parts[types.PolicyID(id)].IsNestedWith(other.Part) }
		if hasSecret && !slices.ContainsFunc(permits, isShared) {
			return true
		}
	}
	return false
}

// ServesBeyondParts reports whether a token that only roles for parts cover would let another permit give a secret outside these parts.
// permits are those that allow the token. It calls vaultPath only if there is such another permit.
func (s *Set) ServesBeyondParts(permits []string, use Request, vaultPath func() string) bool {
	if len(s.parts) == 0 || !use.NeedsToken() {
		return false
	}
	covering := slices.DeleteFunc(slices.Clone(permits), func(id string) bool {
		return !s.CoversGrant([]string{id}, use.Action, use.Resource)
	})
	if len(covering) == 0 || slices.ContainsFunc(covering, s.isOfNoPart) {
		return false
	}
	if !slices.ContainsFunc(s.Estimate(Question{Request: use, OnlyScope: true}).Permits, s.isOfNoPart) {
		return false
	}
	path := vaultPath()
	return !slices.ContainsFunc(covering, func(id string) bool {
		return s.parts[types.PolicyID(id)].HasSecret(use.Resource.Name.String(), path)
	})
}

func (s *Set) isOfNoPart(permit string) bool { return !s.parts[types.PolicyID(permit)].IsPattern() }
