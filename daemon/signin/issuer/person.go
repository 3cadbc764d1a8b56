package issuer

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file has the people whom an issuer creates at their first sign-in.

// MaxPeople is how many people one provider can create. Identities are never deleted, and each node has them all in memory.
const MaxPeople = 20_000

// person ties a subject of a provider to the operator that was created for it. The key has the provider's URL, and not the issuer's name.
// So a disabled person does not come back as a new one when the issuer is removed and added again.
type person struct {
	Identity identity.Principal `json:"operator"`
	// Account is the account claim of the person's last sign-in.
	Account string `json:"account,omitempty"`
	// Successor is the operator to which that account was linked since; usually zero.
	Successor identity.Principal `json:"successor,omitzero"`
}

func (v *Verified) personKey() kv.Key { return kv.K(personPrefix, v.providerID(), v.SignIn.Subject) }

func (v *Verified) peopleCountKey() kv.Key { return kv.K(peopleCountPrefix, v.providerID()) }

func (v *Verified) providerID() string { return v.issuer.providerID() }

func (i *Issuer) providerID() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(i.URL))) }

func (i *Issuer) unlinkedKeys(subject, account string) (ofSubject, ofAccount kv.Key) {
	provider := i.providerID()
	return kv.K(unlinkedPrefix, provider, "subject", subject), kv.K(unlinkedPrefix, provider, "account", strings.ToLower(account))
}

// rememberLinks records the operators of links that are removed, for [Verified.checkFormerLink].
func (i *Issuer) rememberLinks(tx *kv.Tx, links []*Link) error {
	if i.Preset != OIDC {
		return nil
	}
	var err error
	for _, link := range links {
		ofSubject, ofAccount := i.unlinkedKeys(cmp.Or(link.Subject, "-"), link.Account)
		if link.Subject != "" {
			err = errors.Join(err, kvjson.Put(tx, ofSubject, person{Identity: link.Identity}))
		}
		if link.Subject == "" || i.AccountClaim != "email" { // somebody else can get an address later
			err = errors.Join(err, kvjson.Put(tx, ofAccount, person{Identity: link.Identity}))
		}
	}
	return err
}

// checkFormerLink refuses an account that was linked to an operator who is now disabled.
func (v *Verified) checkFormerLink(tx *kv.Tx) error {
	ofSubject, ofAccount := v.issuer.unlinkedKeys(v.SignIn.Subject, v.claims.text(v.issuer.AccountClaim))
	for _, key := range []kv.Key{ofSubject, ofAccount} {
		var former person
		if wasLinked, err := kvjson.Find(tx, key, &former); err != nil {
			return err
		} else if !wasLinked {
			continue
		}
		if _, err := registry.EnabledTx(tx, former.Identity); errors.Is(err, registry.ErrNotFound) || errors.Is(err, registry.ErrEpoch) {
			return refusef("the account was linked to %s, which is disabled; enable it, or link another operator", former.Identity)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// linksAtProvider returns the links of all issuers for people that have this issuer's URL.
func (v *Verified) linksAtProvider(tx *kv.Tx) (all []*Link, err error) {
	issuers, err := kvjson.List[*Issuer](tx, kv.K(issuerPrefix, v.issuer.ID.Namespace.String()))
	for _, other := range issuers {
		if other.Preset == OIDC && other.URL == v.issuer.URL {
			links, failure := LinksTx(tx, other.ID)
			all, err = append(all, links...), errors.Join(err, failure)
		}
	}
	return all, err
}

// findPerson sets the identity of an account without a link. For a new person, it chooses a name that [Verified.Redeem] registers.
func (v *Verified) findPerson(tx *kv.Tx) error {
	v.SignIn.IsCreated = true
	if err := v.checkFormerLink(tx); err != nil {
		return err
	}
	var known person
	exists, err := kvjson.Find(tx, v.personKey(), &known)
	if err == nil && !exists {
		known, exists, err = v.findByObjectID(tx)
	}
	if err != nil {
		return err
	}
	if exists {
		return v.findEnabled(tx, known.Identity)
	}
	if err := v.checkNewPerson(tx); err != nil {
		return err
	}
	principal, err := v.chooseName(tx)
	v.Identity = registry.Identity{Principal: principal, Epoch: 1, State: registry.Enabled, CreatedBy: v.SignIn.Issuer}
	return err
}

// findByObjectID returns the person who has signed in with the same claim oid and another subject. Entra ID gives each client ID its
// own subjects, and never gives an oid to a second person. If an account has several people, a disabled one comes first.
func (v *Verified) findByObjectID(tx *kv.Tx) (found person, exists bool, _ error) {
	if v.issuer.AccountClaim != "oid" {
		return person{}, false, nil
	}
	for item, err := range tx.Scan(kv.K(personPrefix, v.providerID())) {
		if err != nil {
			return person{}, false, err
		}
		known, _ := kvjson.Decode[person](item.Value) // a damaged record lets nobody sign in
		if known.Account != v.claims.text("oid") {
			continue
		}
		found, exists = known, true
		if _, err := registry.EnabledTx(tx, known.Identity); err != nil {
			break
		}
	}
	return found, exists, nil
}

// checkNewPerson refuses a subject for which no person may be created.
func (v *Verified) checkNewPerson(tx *kv.Tx) error {
	account := v.claims.text(v.issuer.AccountClaim)
	links, err := v.linksAtProvider(tx)
	if err != nil {
		return err
	}
	// Otherwise a disabled operator could come back by changing the address at the provider.
	isSame := func(link *Link) bool {
		return link.Subject == v.SignIn.Subject || strings.EqualFold(link.Account, account)
	}
	if at := slices.IndexFunc(links, isSame); at >= 0 {
		return refusef("the account %q is linked to %s as %q; link it at this issuer, as the provider writes it now",
			account, links[at].Identity, links[at].Account)
	}
	if len(v.SignIn.Groups) == 0 {
		return refuseOpenly("the account %q is not linked to an operator, and %s", account, v.issuer.People.explainNoGroup(v.claims))
	}
	count, err := tx.Counter(v.peopleCountKey())
	if err == nil && count >= MaxPeople {
		return refuseOpenly("the provider has created %d people, which is the limit", MaxPeople)
	}
	return err
}

// chooseName returns a name that no operator of the namespace has. Only a verified address gives a plain name, such as alice. People can
// often choose their other claims, so a name from those always ends with a hash of the subject, and cannot be one that a policy expects.
func (v *Verified) chooseName(tx *kv.Tx) (identity.Principal, error) {
	hash := sha256.Sum256([]byte(v.providerID() + v.SignIn.Subject))
	base := nameFrom(cmp.Or(v.claims.text("preferred_username"), v.claims.text("email")))
	var candidates []string
	if v.issuer.AccountClaim == "email" {
		base = nameFrom(v.claims.text("email"))
		isFree, err := v.isFreeOfPolicies(tx, base)
		if err != nil {
			return identity.Principal{}, err
		}
		if isFree {
			candidates = append(candidates, base)
		}
	}
	candidates = append(candidates, fmt.Sprintf("%s-%x", base, hash[:3]), fmt.Sprintf("%s-%x", base, hash[:10]))
	for _, name := range candidates {
		principal := identity.Principal{Kind: identity.Operator, Namespace: v.issuer.People.Namespace, Name: identity.MustName(name)}
		if _, err := registry.GetTx(tx, principal); errors.Is(err, registry.ErrNotFound) {
			return principal, nil
		} else if err != nil {
			return identity.Principal{}, err
		}
	}
	return identity.Principal{}, refusef("the names %q are all taken", candidates)
}

// isFreeOfPolicies reports whether a new person may get a plain name. Many addresses give the same name, so one from which a policy's
// rights could follow goes to nobody. It refuses the sign-in if another name would let the person escape a forbid.
func (v *Verified) isFreeOfPolicies(tx *kv.Tx, name string) (bool, error) {
	principal := identity.Principal{Kind: identity.Operator, Namespace: v.issuer.People.Namespace, Name: identity.MustName(name)}
	if _, err := registry.GetTx(tx, principal); !errors.Is(err, registry.ErrNotFound) {
		return false, err
	}
	mentions, err := policy.MentionsTx(tx, principal)
	if err != nil {
		return false, err
	}
	if mentions.MayGrant && mentions.Forbids {
		return false, refuseOpenly("policies expect %s, and Warder cannot tell whether that is you; "+
			"an administrator must register that operator, and link its account", principal)
	}
	return !mentions.MayGrant, nil
}

// nameFrom turns what is before the @ of an address into a valid name, with room for a hash.
func nameFrom(address string) string {
	const maxLength = 40
	local, _, _ := strings.Cut(strings.ToLower(address), "@")
	isAllowed := func(c rune) bool { return strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789", c) }
	name := strings.Join(strings.FieldsFunc(local, func(c rune) bool { return !isAllowed(c) }), "-")
	return cmp.Or(strings.TrimSuffix(name[:min(len(name), maxLength)], "-"), "person")
}

// redeemPerson registers a new person. It returns errChanged if another sign-in has taken the name meanwhile.
func (v *Verified) redeemPerson(tx *kv.Tx) error {
	var known person
	account := v.claims.text(v.issuer.AccountClaim)
	exists, err := kvjson.Find(tx, v.personKey(), &known)
	switch {
	case err != nil:
		return err
	case exists && known.Identity != v.Identity.Principal:
		return errChanged
	case exists && known.Account == account:
		return nil
	case exists:
		known.Account = account
		return kvjson.Put(tx, v.personKey(), known)
	}
	earlier, hasReturned, err := v.findByObjectID(tx)
	switch {
	case err != nil:
		return err
	case hasReturned && earlier.Identity != v.Identity.Principal:
		return errChanged
	case hasReturned:
		return kvjson.Put(tx, v.personKey(), earlier)
	}
	if err := v.identities.CreatePersonTx(tx, v.Identity.Principal, v.SignIn.Issuer); errors.Is(err, registry.ErrExists) {
		return errChanged
	} else if err != nil {
		return err
	}
	tx.Add(v.peopleCountKey(), 1, MaxPeople)
	return kvjson.Put(tx, v.personKey(), person{Identity: v.Identity.Principal, Account: account})
}
