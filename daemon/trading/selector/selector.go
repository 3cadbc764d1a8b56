// Package selector finds the credentials, identities and symbols that a halt or limit names, and suggests corrections. Start at [Resolver].
package selector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/spelling"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
)

var (
	// ErrNoMatch means that the selectors of a halt or limit fit nothing that exists.
	ErrNoMatch = problem.Public(problem.NotFound, "nothing matches")
	// ErrOnlyServices means that they fit only credentials of services such as GitHub. A halt still refuses their requests that change something.
	ErrOnlyServices = problem.Public(problem.NotFound, "nothing matches that can trade")
)

// Credential is a credential with which orders can be placed.
type Credential struct {
	credential.Handle
	Profile *broker.Profile
}

// Resolver compares selectors with what exists.
type Resolver struct {
	Controls    *risk.Controls
	Credentials *exchangekey.Store
	Profiles    *catalog.Registry
	Identities  *registry.Registry
	// CallerOf returns the caller of a handler. Errors suggest only names that it may see.
	CallerOf func(context.Context) access.Caller
}

// Resolve returns the credentials of a scope that can place orders, sorted by name. It returns an error with the nearest name if the
// scope's namespace, credential, broker or identity does not exist, or if they match no such credential together.
func (r Resolver) Resolve(ctx context.Context, scope risk.Scope) (found []Credential, err error) {
	if err := r.CheckIdentity(ctx, scope.Identity, scope.Namespace); err != nil {
		return nil, err
	}
	if names := r.Profiles.AllNames(); scope.Broker != "" && !slices.Contains(names, scope.Broker) {
		_, err := r.Profiles.Get(scope.Broker)
		if nearest := spelling.Nearest(scope.Broker, names); nearest != "" {
			err = fmt.Errorf("%w %q%s", broker.ErrUnknownProfile, scope.Broker, spelling.Hint(nearest))
		}
		return nil, err
	}
	if !scope.Credential.IsZero() {
		return r.resolveCredential(ctx, credential.Handle{Namespace: scope.Namespace, Name: scope.Credential}, scope.Broker)
	}
	all, err := r.Credentials.ListWithHosts(ctx)
	if err != nil {
		return nil, err
	}
	var namespaces []string
	noMatch := ErrNoMatch
	for _, c := range all {
		if maySuggest(r.CallerOf(ctx), c.Handle.Namespace) {
			namespaces = append(namespaces, c.Handle.Namespace.String())
		}
		inNamespace := scope.Namespace.IsZero() || scope.Namespace == c.Handle.Namespace
		switch {
		case !inNamespace || (scope.Broker != "" && scope.Broker != c.Profile.Name):
		case !r.canReach(scope.Identity, c.Handle.Namespace):
		case !c.Profile.IsService():
			found = append(found, Credential{c.Handle, c.Profile})
		default:
			noMatch = ErrOnlyServices
		}
	}
	if len(found) > 0 || scope.Namespace.IsZero() && scope.Broker == "" {
		return found, nil
	}
	var nearest string
	if !scope.Namespace.IsZero() && !slices.Contains(namespaces, scope.Namespace.String()) {
		nearest = spelling.Nearest(scope.Namespace.String(), namespaces)
	}
	return nil, fmt.Errorf("%w: there is no credential of an exchange for: %s%s", noMatch, scope, spelling.Hint(nearest))
}

// resolveCredential returns one credential, if it can place orders. If brokerName is not empty, it must be the credential's broker.
func (r Resolver) resolveCredential(ctx context.Context, of credential.Handle, brokerName string) ([]Credential, error) {
	profile, err := r.ProfileOf(ctx, of)
	switch {
	case err != nil:
		return nil, err
	case brokerName != "" && brokerName != profile.Name:
		return nil, fmt.Errorf("%w: credential %s is for the exchange %s, not %s", ErrNoMatch, of, profile.Name, brokerName)
	case len(profile.Hosts) == 0:
		return nil, fmt.Errorf("%w: credential %s cannot trade, because Warder sends no requests with it", ErrNoMatch, of)
	case profile.IsService():
		return nil, fmt.Errorf("%w: credential %s is for %s", ErrOnlyServices, of, profile.Title)
	}
	return []Credential{{of, profile}}, nil
}

// ProfileOf returns the profile of a credential's broker. If there is no such credential, the error has the nearest name.
func (r Resolver) ProfileOf(ctx context.Context, of credential.Handle) (*broker.Profile, error) {
	profile, err := r.Credentials.Profile(ctx, of)
	if errors.Is(err, credential.ErrNotFound) {
		all, _ := r.Credentials.ListAll(ctx) // only for the hint
		var known []string
		for _, c := range all {
			if maySuggest(r.CallerOf(ctx), c.Handle.Namespace) {
				known = append(known, c.Handle.String())
			}
		}
		return nil, fmt.Errorf("%w%s", err, spelling.Hint(nearestName(of.String(), known)))
	}
	return profile, err
}

// CheckIdentity returns an error unless an identity exists and can use the credentials of a namespace. Both can be zero, which means any.
func (r Resolver) CheckIdentity(ctx context.Context, who identity.Principal, namespace identity.Name) error {
	if !namespace.IsZero() && !r.canReach(who, namespace) {
		return fmt.Errorf("%w: %s cannot use the credentials of namespace %s%s", ErrNoMatch, who, namespace, r.identityHint(ctx, who, namespace))
	}
	_, exists := r.Identities.Lookup(who)
	exists = exists || who == identity.Principal{}
	if tx := kvwrite.Rehearsal(ctx); tx != nil && !exists { // an earlier step may create it
		_, missing := registry.GetTx(tx, who)
		exists = missing == nil
	}
	if !exists {
		return fmt.Errorf("%w: %s%s", registry.ErrNotFound, who, r.identityHint(ctx, who, namespace))
	}
	return nil
}

func (r Resolver) identityHint(ctx context.Context, who identity.Principal, namespace identity.Name) string {
	var known []string
	for other := range r.Identities.All() {
		if p := other.Principal; maySuggest(r.CallerOf(ctx), p.Namespace) && (namespace.IsZero() || r.canReach(p, namespace)) {
			known = append(known, p.String())
		}
	}
	slices.Sort(known)
	return spelling.Hint(nearestName(who.String(), known))
}

// nearestName returns the known name that is most like a name of the form PREFIX/NAME. It prefers one that differs only in its prefix.
func nearestName(wanted string, known []string) string {
	_, name, _ := strings.Cut(wanted, "/")
	sameName := slices.DeleteFunc(slices.Clone(known), func(other string) bool { return !strings.HasSuffix(other, "/"+name) })
	if len(sameName) > 0 {
		return cmp.Or(spelling.Nearest(wanted, sameName), sameName[0])
	}
	return spelling.Nearest(wanted, known)
}

// maySuggest reports whether an error may name similar objects of a namespace. Programs need no hints, so they learn no names this way.
func maySuggest(caller access.Caller, namespace identity.Name) bool {
	return caller.Sees(namespace) && (caller.Local() || caller.Principal.Kind == identity.Operator)
}

// CanReach reports whether policies can permit an identity to use the credentials of a namespace. The zero identity stands for any.
func CanReach(who identity.Principal, namespace identity.Name) bool {
	return who.Namespace.IsZero() || who.Namespace == namespace || who.Namespace == policy.SystemNamespace() || namespace == policy.SystemNamespace()
}

// canReach is [CanReach] with the mapped groups that were last seen.
func (r Resolver) canReach(who identity.Principal, namespace identity.Name) bool {
	if CanReach(who, namespace) {
		return true
	}
	known, _ := r.Identities.Lookup(who)
	return known.SeenGroups.HasNamespace(namespace)
}

// WithBroker returns a scope with the broker of its credential, if it has one.
func (r Resolver) WithBroker(ctx context.Context, scope risk.Scope) risk.Scope {
	if scope.Broker == "" && !scope.Credential.IsZero() {
		if profile, err := r.Credentials.Profile(ctx, credential.Handle{Namespace: scope.Namespace, Name: scope.Credential}); err == nil { // it may have been deleted
			scope.Broker = profile.Name
		}
	}
	return scope
}

// ExplainMissingLimit adds the credential's other limits, or the nearest credential, to a [risk.ErrNotFound].
func (r Resolver) ExplainMissingLimit(ctx context.Context, of credential.Handle, err error) error {
	if !errors.Is(err, risk.ErrNotFound) {
		return err
	}
	var owners []string
	for _, limit := range r.Controls.Rules.LimitsOf(of) {
		if limit.Identity == (identity.Principal{}) {
			owners = append(owners, "all identities together")
		} else {
			owners = append(owners, limit.Identity.String())
		}
	}
	if len(owners) > 0 {
		return fmt.Errorf("%w; the credential has limits for: %s", err, strings.Join(owners, ", "))
	}
	if _, missing := r.ProfileOf(ctx, of); errors.Is(missing, credential.ErrNotFound) {
		return missing
	}
	return err
}
