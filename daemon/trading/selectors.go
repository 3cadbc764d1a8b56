package trading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/kvwrite"
	"warder/daemon/core/policy"
	"warder/daemon/core/problem"
	"warder/daemon/core/rpc"
	"warder/daemon/core/spelling"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
)

var (
	// errNoMatch means that the selectors of a halt or limit fit nothing that exists.
	errNoMatch = problem.Public(problem.NotFound, "nothing matches")
	// errOnlyServices means that they fit only credentials of services such as GitHub. A halt still refuses their requests that change something.
	errOnlyServices = fmt.Errorf("%w that can trade", errNoMatch)
)

// tradingCredential is a credential with which orders can be placed.
type tradingCredential struct {
	credential.Handle
	profile *broker.Profile
}

// resolveScope returns the credentials of a scope that can place orders, sorted by name. It returns an error with the nearest name if the
// scope's namespace, credential, broker or identity does not exist, or if they match no such credential together.
func (s riskService) resolveScope(ctx context.Context, scope risk.Scope) (found []tradingCredential, err error) {
	if err := s.checkIdentity(ctx, scope.Identity, scope.Namespace); err != nil {
		return nil, err
	}
	if names := s.profiles.AllNames(); scope.Broker != "" && !slices.Contains(names, scope.Broker) {
		_, err := s.profiles.Get(scope.Broker)
		if nearest := spelling.Nearest(scope.Broker, names); nearest != "" {
			err = fmt.Errorf("%w %q%s", broker.ErrUnknownProfile, scope.Broker, spelling.Hint(nearest))
		}
		return nil, err
	}
	if !scope.Credential.IsZero() {
		return s.resolveCredential(ctx, credential.Handle{Namespace: scope.Namespace, Name: scope.Credential}, scope.Broker)
	}
	all, err := s.credentials.ListWithHosts(ctx)
	if err != nil {
		return nil, err
	}
	var namespaces []string
	noMatch := errNoMatch
	for _, c := range all {
		if maySuggest(rpc.CallerOf(ctx), c.Handle.Namespace) {
			namespaces = append(namespaces, c.Handle.Namespace.String())
		}
		inNamespace := scope.Namespace.IsZero() || scope.Namespace == c.Handle.Namespace
		switch {
		case !inNamespace || scope.Broker != "" && scope.Broker != c.Profile.Name || !canReach(scope.Identity, c.Handle.Namespace):
		case !c.Profile.IsService():
			found = append(found, tradingCredential{c.Handle, c.Profile})
		default:
			noMatch = errOnlyServices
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
func (s riskService) resolveCredential(ctx context.Context, of credential.Handle, brokerName string) ([]tradingCredential, error) {
	profile, err := profileOf(ctx, s.credentials, of)
	switch {
	case err != nil:
		return nil, err
	case brokerName != "" && brokerName != profile.Name:
		return nil, fmt.Errorf("%w: credential %s is for the exchange %s, not %s", errNoMatch, of, profile.Name, brokerName)
	case len(profile.Hosts) == 0:
		return nil, fmt.Errorf("%w: credential %s cannot trade, because Warder sends no requests with it", errNoMatch, of)
	case profile.IsService():
		return nil, fmt.Errorf("%w: credential %s is for %s", errOnlyServices, of, profile.Title)
	}
	return []tradingCredential{{of, profile}}, nil
}

// profileOf returns the profile of a credential's broker. If there is no such credential, the error has the nearest name.
func profileOf(ctx context.Context, credentials *credential.Store, of credential.Handle) (*broker.Profile, error) {
	profile, err := credentials.Profile(ctx, of)
	if errors.Is(err, credential.ErrNotFound) {
		all, _ := credentials.ListAll(ctx) // only for the hint
		var known []string
		for _, c := range all {
			if maySuggest(rpc.CallerOf(ctx), c.Handle.Namespace) {
				known = append(known, c.Handle.String())
			}
		}
		return nil, fmt.Errorf("%w%s", err, spelling.Hint(nearestName(of.String(), known)))
	}
	return profile, err
}

// checkIdentity returns an error unless an identity exists and can use the credentials of a namespace. Both can be zero, which means any.
func (s riskService) checkIdentity(ctx context.Context, who identity.Principal, namespace identity.Name) error {
	if !namespace.IsZero() && !canReach(who, namespace) {
		return fmt.Errorf("%w: %s cannot use the credentials of namespace %s%s", errNoMatch, who, namespace, s.identityHint(ctx, who, namespace))
	}
	_, exists := s.identities.Lookup(who)
	exists = exists || who == identity.Principal{}
	if tx := kvwrite.Rehearsal(ctx); tx != nil && !exists { // an earlier step may create it
		_, missing := registry.GetTx(tx, who)
		exists = missing == nil
	}
	if !exists {
		return fmt.Errorf("%w: %s%s", registry.ErrNotFound, who, s.identityHint(ctx, who, namespace))
	}
	return nil
}

func (s riskService) identityHint(ctx context.Context, who identity.Principal, namespace identity.Name) string {
	var known []string
	for other := range s.identities.All() {
		if p := other.Principal; maySuggest(rpc.CallerOf(ctx), p.Namespace) && (namespace.IsZero() || canReach(p, namespace)) {
			known = append(known, p.String())
		}
	}
	slices.Sort(known)
	return spelling.Hint(nearestName(who.String(), known))
}

// nearestName returns the known name that is most like a name of the form PREFIX/NAME. It prefers one that differs only in its prefix.
func nearestName(wanted string, known []string) string {
	_, name, _ := strings.Cut(wanted, "/")
	var sameName []string
	for _, other := range known {
		if strings.HasSuffix(other, "/"+name) {
			sameName = append(sameName, other)
		}
	}
	if len(sameName) > 0 {
		return cmp.Or(spelling.Nearest(wanted, sameName), sameName[0])
	}
	return spelling.Nearest(wanted, known)
}

// maySuggest reports whether an error may name similar objects of a namespace. Programs need no hints, so they learn no names this way.
func maySuggest(caller access.Caller, namespace identity.Name) bool {
	return caller.Sees(namespace) && (caller.Local() || caller.Principal.Kind == identity.Operator)
}

// canReach reports whether policies can permit an identity to use the credentials of a namespace. The zero identity stands for any.
func canReach(who identity.Principal, namespace identity.Name) bool {
	return who.Namespace.IsZero() || who.Namespace == namespace || who.Namespace == policy.SystemNamespace() || namespace == policy.SystemNamespace()
}
