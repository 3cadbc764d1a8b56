package rules

import (
	"context"
	"errors"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
	"warder/internal/protection"
	"warder/keystore/keyring"
)

func reviewerOf(registered *registry.Registry, profiles *catalog.Registry, credentials credential.Catalog) *policy.Reviewer {
	identities := func(yield func(policy.Subject) bool) {
		for known := range registered.All() {
			if !yield(policy.Subject{Principal: known.Principal, Groups: known.Groups}) {
				return
			}
		}
	}
	reviewer := PolicyReviewer(profiles, credentials, identities)
	reviewer.FindIdentity = func(who identity.Principal) (policy.Subject, bool) {
		known, exists := registered.Lookup(who)
		return policy.Subject{Principal: who, Groups: known.Groups}, exists
	}
	return reviewer
}

// StoredReviewer returns the function with which PolicyService learns of the credentials and exchanges.
func StoredReviewer(identities *registry.Registry, store *exchangekey.Store) func(context.Context) (*policy.Reviewer, error) {
	return func(ctx context.Context) (*policy.Reviewer, error) {
		credentials, err := store.Catalog(ctx)
		return reviewerOf(identities, store.Profiles().Registry(), credentials), err
	}
}

// Diagnose names the stored policies, limits and halts that do not do what their authors meant. It only counts those that the
// caller may not read, and leaves out the namespaces that it does not see. halts are those that it sees.
func Diagnose(ctx context.Context, pipeline *access.Pipeline, caller access.Caller, store *exchangekey.Store, profiles *catalog.Registry,
	controls *risk.Controls, halts []*warderv1.Halt, toMessage func(risk.Limit) *warderv1.TradingLimit, others policy.ResourceLister,
) diagnose.Findings {
	credentials, err := store.Catalog(ctx)
	if errors.Is(err, keyring.ErrSealed) {
		return nil
	}
	if err != nil {
		return Rules(nil, 0, err)
	}
	var findings diagnose.Findings
	hidden, policies := 0, pipeline.Policies.Current()
	add := func(action policy.Action, namespace identity.Name, found diagnose.Findings) {
		if !caller.Sees(namespace) {
			return
		}
		if caller.Local() || policies.Decide(caller.PolicyRequest(action, policy.Resource{Type: policy.Namespace, Namespace: namespace}, nil)).Allow {
			findings = append(findings, found...)
		} else {
			hidden += len(found)
		}
	}
	reviewer := reviewerOf(pipeline.Registry, profiles, credentials)
	reviewer.Others = others
	for document, review := range reviewer.Reviews(policies) {
		add(policy.PolicyRead, document.Namespace, Policy(document, review))
		add(policy.PolicyRead, document.Namespace, olderProtection(document))
	}
	for _, halt := range halts {
		add(policy.LimitRead, caller.Principal.Namespace, OldRules{}.CheckHalt(halt))
	}
	limits, err := controls.Limits.Old(ctx)
	for _, l := range limits {
		_, exists := pipeline.Registry.Lookup(l.Identity)
		profile := profileOf(credentials, l.Credential).Name
		add(policy.LimitRead, l.Credential.Namespace, OldRules{}.CheckLimit(toMessage(l), profile, !exists && l.Identity != identity.Principal{}))
	}
	all, readErr := controls.Limits.All(ctx)
	for i := range all {
		l := &all[i]
		to, err := store.Destination(ctx, l.Credential)
		if err != nil || !l.KnowsEffects { // a limit of release 0.1.0 must be stored again first
			continue
		}
		flags := l.MissingSettings(to.Profile)
		if l.BoundsSlippage(to.Profile) {
			flags = append(flags, "--allow-slippage")
		}
		add(policy.LimitRead, l.Credential.Namespace, Settings(l, flags))
	}
	return Rules(findings, hidden, errors.Join(err, readErr))
}

// olderProtection offers an update of the policy that "warder policy protect" stored before release 0.6.0.
func olderProtection(doc policy.Document) diagnose.Findings {
	r := diagnose.Report{Check: warderv1.Check_CHECK_RULES}
	isProtection := doc.Namespace.String() == protection.Namespace && doc.ID.String() == protection.Name
	if isProtection && !protection.Parse(doc.Text).CoversDestruction() {
		r.Warn("run warder policy protect --update", "policy system/confirm-changes lets one stolen key destroy keys and secrets for good")
	}
	return r.Findings
}
