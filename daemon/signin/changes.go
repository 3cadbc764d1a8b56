package signin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/issuer"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// This file has the judges of signin's rows.

var (
	invitesFactor  = access.Always(effect.Loosens("lets the invitation's holder add a factor, and sign in as the operator").GiveAccess())
	removesFactors = access.Interrupts("ends the operator's sessions from that factor; after the last one, only an invitation adds another")
)

// samePersonJudges let the requests that end an identity's access reach the other identities of its account.
func samePersonJudges() map[string]access.Judge {
	judge := func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		who := change.Target.Object.(identity.Principal)
		if who.Kind != identity.Operator {
			return nil
		}
		others, _ := issuer.OtherIdentitiesTx(tx, who) // a damaged record must not hold back a revocation
		for _, other := range others {
			if _, err := registry.EnabledTx(tx, other); err == nil {
				change.SamePerson = append(change.SamePerson, other)
				name := "an identity of another namespace"
				if change.Caller.Sees(other.Namespace) {
					name = other.String()
				}
				change.Add(effect.Interrupts("does the same to %s, which has the same account", name))
			}
		}
		return nil
	}
	return map[string]access.Judge{
		warderv1connect.IdentityServiceDisableIdentityProcedure: judge, warderv1connect.IdentityServiceRevokeIdentityProcedure: judge,
	}
}

func judgeAddIssuer(_ context.Context, tx *kv.Tx, change *access.Change) error {
	added := change.Target.Object.(issuer.Issuer)
	noteStoredIssuer(tx, change) // other keys may refuse the identity's proofs
	if added.Preset == issuer.OIDC {
		change.Add(effect.Loosens("lets %s sign in each operator who is linked to it", added.URL).AsTyped().GiveAccess())
		judgePeople(tx, change, added)
		return nil
	} else if added.HasLinks() {
		change.Add(effect.Loosens("lets whoever has the issuer's keys sign in as each workload that is ever linked to it").AsTyped().GiveAccess())
		return nil
	}
	return addWayToSignIn(tx, change, "whoever has a proof of this issuer", added.Identity)
}

// judgePeople adds what the settings for groups and people do beyond those of the stored issuer.
func judgePeople(tx *kv.Tx, change *access.Change, added issuer.Issuer) {
	var was issuer.People
	if stored, err := issuer.GetTx(tx, added.ID); err == nil && !stored.People.IsZero() {
		was = stored.People
		change.Replaces(was)
	}
	is := added.People
	for _, mapping := range is.Mappings {
		if !slices.Contains(was.Mappings, mapping) || was.GroupsClaim != is.GroupsClaim {
			change.Add(effect.Loosens("gives the group %s to whoever the provider lists in %q", mapping.To, mapping.From).AsTyped().GiveAccess())
		}
	}
	if !is.Namespace.IsZero() && is.Namespace != was.Namespace {
		change.Add(effect.Loosens("lets the provider create people in the namespace %s", is.Namespace).AsTyped().GiveAccess())
	}
	switch {
	case is.ProviderOnly && !was.ProviderOnly:
		change.Add(effect.Interrupts("ends the certificates of linked operators, and their sign-ins with a factor or at another issuer"))
	case was.ProviderOnly && !is.ProviderOnly:
		opened := effect.Loosens("lets linked operators sign in with their factors, also if the provider has disabled them")
		change.Add(opened.GiveAccess().ToAccept())
	}
}

// addIfProviderOnly adds an effect if the request's issuer demands that its people sign in only there.
func addIfProviderOnly(tx *kv.Tx, change *access.Change, text string) {
	stored, err := issuer.GetTx(tx, issuer.ID{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name})
	if err == nil && stored.People.ProviderOnly {
		change.Add(effect.Interrupts("%s", text))
	}
}

func (s issuerService) judgeReplacement(_ context.Context, tx *kv.Tx, change *access.Change) error {
	next := change.Target.Object.(issuer.Issuer)
	stored, err := issuer.GetTx(tx, next.ID)
	if err != nil {
		return nil //nolint:nilerr // the issuer is new, or the handler reports the damage
	}
	if change.Message.(*warderv1.AddIssuerRequest).GetReplace() {
		change.Replaces(stored.Preset, stored.Audience, stored.TTL, stored.SingleUse)
		if stored.AtEndpoint != (issuer.AtEndpoint{}) { // an approval from release 0.9.0 has a hash without these settings
			change.Replaces(stored.AtEndpoint)
		}
		for _, dropped := range stored.ConditionsLostIn(next) {
			change.Add(effect.Loosens("no longer requires %s=%s", dropped.Claim, strings.Join(dropped.Values, ",")).GiveAccess())
		}
		if s.issuers.MayEndSessions(*stored, next, "") {
			s.addEndedSessions(tx, change, *stored, next)
		}
	}
	if stored.LosesAllKeysIn(next) { // the sessions go on, but nobody could sign in again
		endAllSignIns(change)
	}
	return nil
}

func (s issuerService) addEndedSessions(tx *kv.Tx, change *access.Change, stored, next issuer.Issuer) {
	change.Add(effect.Interrupts("ends the issuer's sessions that the new settings may not admit").ToAccept())
	change.EndsSignIn = func(source identity.SignInSource) bool {
		return source.Issuer == stored.ID.String() && s.issuers.MayEndSessions(stored, next, source.Subject)
	}
	if s.issuers.HasValidSecretIDTx(tx, stored.ID) { // they count without a recent login, because nothing brings them back
		const text = "deletes the secret IDs of %s for good, because they are for the role ID %q and for %s"
		change.Add(effect.Interrupts(text, stored.ID, stored.ClientRoleID(), stored.Identity).StopPrograms())
	}
}

// endAllSignIns notes that a request ends each session that the identities of CutsOff have from its issuer.
func endAllSignIns(change *access.Change) {
	id := issuer.ID{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name}
	change.EndsSignIn = func(source identity.SignInSource) bool { return source.Issuer == id.String() }
}

func judgeRemoveIssuer(_ context.Context, tx *kv.Tx, change *access.Change) error {
	change.Add(effect.Interrupts("ends the issuer's sessions"))
	addIfProviderOnly(tx, change, "revokes the linked operators, so that their factors do not become a way to sign in")
	noteStoredIssuer(tx, change)
	endAllSignIns(change)
	return nil
}

// noteStoredIssuer notes the issuer that a request changes, if there is one, and its workloads or its device.
func noteStoredIssuer(tx *kv.Tx, change *access.Change) {
	if stored, err := issuer.GetTx(tx, issuer.ID{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name}); err == nil {
		if !stored.HasLinks() {
			change.CutsOff = []identity.Principal{stored.Identity}
		} else if stored.Preset != issuer.OIDC {
			links, _ := issuer.LinksTx(tx, stored.ID) // a damaged link must not prevent new keys
			change.CutsOff = slicesx.Map(links, func(link *issuer.Link) identity.Principal { return link.Identity })
		}
		change.Replaces(stored.URL, stored.Identity, stored.Conditions, stored.Keys, stored.KeysURL, stored.CA)
	}
}

func judgeLink(_ context.Context, tx *kv.Tx, change *access.Change) error {
	request := change.Message.(*warderv1.LinkAccountRequest)
	holder := fmt.Sprintf("the account %q", request.GetAccount())
	if audiences := request.GetAudiences(); len(audiences) > 0 {
		holder += fmt.Sprintf(", and whoever gets its tokens for %q,", audiences)
	}
	addIfProviderOnly(tx, change, "ends the operator's certificates, chat commands, and sign-ins with a factor or at another issuer")
	return addWayToSignIn(tx, change, holder, change.Target.Object.(identity.Principal))
}

func judgeUnlink(_ context.Context, tx *kv.Tx, change *access.Change) error {
	who := change.Target.Object.(identity.Principal)
	change.AddQuoting("", effect.Interrupts("ends the %s's sessions from this issuer", who.Kind))
	addIfProviderOnly(tx, change, "revokes the operator, so that its factors do not become a way to sign in")
	change.CutsOff = []identity.Principal{who}
	endAllSignIns(change)
	stored, err := issuer.GetTx(tx, issuer.ID{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name})
	createsPeople := err == nil && !stored.People.Namespace.IsZero()
	if _, err := registry.EnabledTx(tx, who); err == nil && createsPeople {
		change.Add(effect.Loosens("lets the account sign in as a created person, until the operator is disabled"))
	}
	return nil
}

func addWayToSignIn(tx *kv.Tx, change *access.Change, holder string, as identity.Principal) error {
	known, err := registry.GetTx(tx, as)
	if err != nil && !errors.Is(err, registry.ErrNotFound) {
		return err
	}
	change.Replaces(max(known.Epoch, 1)) // an identity that is yet to be created counts as in its first epoch
	added := effect.Loosens("lets %s sign in as %s", holder, as).AsTyped()
	if known.Epoch > 1 && known.Epoch != known.PrunedEpoch {
		added = effect.Loosens("lets somebody sign in as %s %s/%s, which was once revoked or disabled", as.Kind, as.Namespace, as.Name).ToAccept()
	}
	change.AddQuoting(policy.IdentityRead, added.GiveAccess())
	return nil
}
