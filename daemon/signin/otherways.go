package signin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/factor"
	"warder/daemon/signin/issuer"
)

// otherWays finds the operators who keep their access when an identity provider disables their accounts.
type otherWays struct {
	identities *registry.Registry
	issuers    *issuer.Store
	factors    *factor.Store
	clock      func() time.Time
}

// around returns the operators who can sign in without an issuer, sorted by name. It leaves out those whom the caller may not see.
func (o otherWays) around(ctx context.Context, provider *issuer.Issuer) (found []*warderv1.OtherSignIn, _ error) {
	linkedAt, err := o.issuersByOperator(ctx)
	if err != nil {
		return nil, err
	}
	for known := range o.identities.All() {
		who := known.Principal
		if who.Kind != identity.Operator || known.State != registry.Enabled || !rpc.Sees(ctx, who.Namespace) {
			continue
		}
		ways, err := o.ownWays(ctx, known)
		if err != nil {
			return nil, err
		}
		for _, other := range linkedAt[who] {
			if other != provider.ID && known.Admits(identity.SignIn{Method: identity.MethodOIDC, Issuer: other.String()}) {
				ways = append(ways, "issuer "+other.String())
			}
		}
		if len(ways) > 0 {
			if !rpc.Permits(ctx, policy.IdentityRead, policy.Resource{Type: policy.Identity, Namespace: who.Namespace, Name: who.Name}) {
				ways = []string{"another way"}
			}
			isLinked := slices.Contains(linkedAt[who], provider.ID)
			found = append(found, &warderv1.OtherSignIn{Principal: rpc.FromPrincipal(who), Ways: ways, Linked: isLinked})
		}
	}
	slices.SortFunc(found, func(a, b *warderv1.OtherSignIn) int { return strings.Compare(describeWays(a), describeWays(b)) })
	return found, nil
}

func (o otherWays) issuersByOperator(ctx context.Context) (map[identity.Principal][]issuer.ID, error) {
	providers, err := o.issuers.ListForPeople(ctx)
	if err != nil {
		return nil, err
	}
	linkedAt := map[identity.Principal][]issuer.ID{}
	for _, provider := range providers {
		links, err := o.issuers.Links(ctx, provider.ID)
		if err != nil {
			return nil, err
		}
		for _, link := range links {
			linkedAt[link.Identity] = append(linkedAt[link.Identity], provider.ID)
		}
	}
	return linkedAt, nil
}

// ownWays returns how an operator can sign in without any issuer.
func (o otherWays) ownWays(ctx context.Context, known registry.Identity) (ways []string, _ error) {
	if known.IsProviderOnly() {
		return nil, nil
	}
	if newest, hasKey := known.NewestKey(); hasKey && newest.Ends.After(o.clock()) {
		ways = append(ways, identity.MethodCertificate)
	}
	factors, err := o.factors.List(ctx, known.Principal)
	for _, one := range factors {
		if !slices.Contains(ways, string(one.Kind)) {
			ways = append(ways, string(one.Kind))
		}
	}
	return ways, err
}

func describeWays(other *warderv1.OtherSignIn) string {
	who := other.GetPrincipal()
	return fmt.Sprintf("operator:%s/%s (%s)", who.GetNamespace(), who.GetName(), strings.Join(other.GetWays(), ", "))
}

// diagnose names these operators for each provider. It warns only if one of them is linked: the others are meant to be independent.
func (o otherWays) diagnose(ctx context.Context) diagnose.Findings {
	const mostNamed = 10
	report := diagnose.Report{Check: warderv1.Check_CHECK_RULES}
	providers, _ := o.issuers.ListForPeople(ctx) // a node that cannot read its records reports that as a problem of its own
	for _, provider := range providers {
		if !rpc.Permits(ctx, policy.IssuerRead, policy.Resource{Type: policy.Issuer, Namespace: provider.ID.Namespace, Name: provider.ID.Name}) {
			continue
		}
		others, err := o.around(ctx, provider)
		if err != nil || len(others) == 0 {
			continue
		}
		names := strings.Join(rpc.ConvertAll(others[:min(len(others), mostNamed)], describeWays), ", ")
		if len(others) > mostNamed {
			names += fmt.Sprintf(" and %d more, whom warder issuer show names", len(others)-mostNamed)
		}
		const message = "these operators can sign in without the provider %s: %s"
		if slices.ContainsFunc(others, (*warderv1.OtherSignIn).GetLinked) && !provider.People.ProviderOnly {
			report.Warn("to let the provider decide about its linked people, repeat warder issuer add with --provider-only --replace",
				message, provider.ID, names)
		} else {
			report.OK(message, provider.ID, names)
		}
	}
	return report.Findings
}
