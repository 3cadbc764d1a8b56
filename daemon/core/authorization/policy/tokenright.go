package policy

import (
	"iter"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"

	"warder/daemon/core/base/identity"
)

// This file answers whether a workload or a device gets the token that it needs beside a permit.

// usesWithToken are the uses of a secret whose RPCs need a token from everybody but operators.
var usesWithToken = []Action{CredentialReveal, CredentialSign, KeySign, KeyEncrypt, KeyDecrypt, KeyRewrap, "database.connect"}

// NeedsToken reports whether the request is a use of a secret that needs a token.
func (r Request) NeedsToken() bool {
	return r.Principal.Kind != identity.Operator && slices.Contains(usesWithToken, r.Action)
}

// TokenQuestion asks whether the caller of a request may get any token for it.
func TokenQuestion(use Request) Question {
	own := Resource{Type: Token, Namespace: use.Principal.Namespace, Name: use.Principal.Name}
	return Question{
		Principal: use.Principal, Groups: use.Groups, Action: TokenIssue, Resource: own,
		Unknown: []string{"bound", "ttl", SignInAttribute}, tokenFor: &use,
	}
}

// EstimateToken says whether the caller of a request gets the token that Warder's clients ask for. If policies permit only another
// token, the answer is not sure.
func (s *Set) EstimateToken(use Request) Estimate {
	asked := TokenQuestion(use)
	usual := asked
	usual.Context, usual.Unknown = map[string]any{"bound": true, "ttl": int64(OwnTokenTTL)}, []string{SignInAttribute}
	if e := s.Estimate(usual); !e.Denies() {
		return e
	}
	return s.Estimate(asked)
}

// OwnTokenTTL is the lifetime, in seconds, of the tokens that clients get for their own requests.
const OwnTokenTTL = 60

// isForOtherToken reports whether a statement is a permit with @only that does not cover the token in question.
func (s *Set) isForOtherToken(one statement, asked *Question) bool {
	if asked.tokenFor == nil || !one.isOnlyForSecret {
		return false
	}
	permits, use := []string{string(one.id)}, *asked.tokenFor
	if !s.CoversGrant(permits, use.Action, use.Resource) {
		return true
	}
	return s.ServesBeyondParts(permits, use, func() string {
		if path, isGiven := use.Context[VaultPathAttribute].(string); isGiven {
			return path
		}
		return s.VaultPath(use.Resource)
	})
}

// permitsWithoutToken finds the workloads that get tokens only from permits with @only, and have further permits that need a token.
// Before release 0.7.0, "warder secret allow" gave them any token. The result has the first such workload by the permit's ID.
func (s *Set) permitsWithoutToken(among iter.Seq[Subject]) map[cedar.PolicyID]identity.Principal {
	found := map[cedar.PolicyID]identity.Principal{}
	for who := range among {
		use := Request{Principal: who.Principal, Groups: who.Groups}
		if who.Principal.Kind != identity.Workload || !s.getsOnlyTokensForSecrets(use) {
			continue
		}
		for _, use.Action = range usesWithToken {
			for _, permit := range s.permitsOnAnyResource(use) {
				if permit.isOfGrant { // it gives its own token
					continue
				}
				use.Resource = permit.someResource()
				first, isKnown := found[permit.id]
				isFirst := !isKnown || who.Principal.String() < first.String()
				if isFirst && s.EstimateToken(use).Denies() {
					found[permit.id] = who.Principal
				}
			}
		}
	}
	return found
}

func (s *Set) getsOnlyTokensForSecrets(who Request) bool {
	asked := TokenQuestion(who)
	asked.tokenFor = nil
	return s.AreOnlyForSecrets(s.Estimate(asked).Permits)
}

// permitsOnAnyResource returns the permits that can match a request with some resource and context.
func (s *Set) permitsOnAnyResource(use Request) []statement {
	if !use.Action.Exists() {
		return nil
	}
	use.Resource = Resource{}
	asked := Question{Request: use, Unknown: []string{SignInAttribute}}
	for _, attribute := range use.Action.Spec().Context {
		asked.Unknown = append(asked.Unknown, attribute.Name)
	}
	e := s.Estimate(asked)
	return slices.DeleteFunc(e.matching, func(one statement) bool { return !slices.Contains(e.Permits, string(one.id)) })
}

// someResource returns a resource that stands for those of a statement in a question about its token.
func (s statement) someResource() Resource {
	if s.isForNamespacesSecrets() {
		return placeholderResource(Credential, identity.MustName(scopeNamespace(s.tree().Resource)))
	}
	return s.onlyResource()
}

// onlyResource returns the credential that a statement's scope names, or zero. Only a credential can have a token with @only.
func (s statement) onlyResource() Resource {
	entity := scopeEntity(s.tree().Resource)
	namespace, name, _ := strings.Cut(string(entity.ID), "/")
	if ResourceType(entity.Type) != Credential {
		return Resource{}
	}
	only := Resource{Type: Credential}
	only.Namespace, _ = identity.ParseName(namespace) // an invalid name matches no grant
	only.Name, _ = identity.ParseName(name)
	return only
}
