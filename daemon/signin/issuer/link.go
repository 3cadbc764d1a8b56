package issuer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/internal/lazy"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// maxLinks is the largest number of links of one issuer. One transaction must be able to delete them all.
const maxLinks = 1000

// Link lets one account of an issuer sign in as one operator or workload.
type Link struct {
	// Account is the value of the issuer's account claim, or a workload's subject. It is compared byte by byte.
	Account  string             `json:"account"`
	Identity identity.Principal `json:"operator"`
	// Subject is the claim "sub" of the first sign-in.
	// Somebody who later gets the same e-mail address has a different subject, and is refused.
	Subject string `json:"subject,omitempty"`
	// Registration is random, and only a workload has it. With it, exchanged tokens end with their link.
	Registration string `json:"registration,omitempty"`
	// Audiences, if set, replace the issuer's audience for a workload's logins at an endpoint.
	Audiences []string `json:"audiences,omitempty"`
}

func linksKey(id ID) kv.Key { return kv.K(linkPrefix, id.Namespace.String(), id.Name.String()) }

func linkKey(id ID, account string) kv.Key { return kv.K(append(linksKey(id).Parts(), account)...) }

// Link links an account to a registered identity. It returns [ErrLinked] if either already has a link at this issuer.
// This check ignores the letter case of accounts.
func (s *Store) Link(ctx context.Context, id ID, account string, who identity.Principal, audiences ...string) error {
	if !isSubject(account) || strings.TrimSpace(account) != account {
		return fmt.Errorf("%w: an account has 1 to %d printable ASCII characters, without spaces around them", ErrInvalid, maxSubject)
	}
	return kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) error {
		issuer, err := GetTx(tx, id)
		if err != nil {
			return err
		}
		if err := issuer.checkLink(account, who); err != nil {
			return fmt.Errorf("%w: %w", ErrInvalid, err)
		}
		if err := issuer.checkLinkAudiences(tx, audiences); err != nil {
			return err
		}
		if err := checkEnabled(tx, who); err != nil {
			return err
		}
		if known, _ := registry.GetTx(tx, who); known.IsCreated() { // checkEnabled has read it
			return fmt.Errorf("%w: the issuer %s has created %s; register another operator for the link", ErrInvalid, known.CreatedBy, who)
		}
		links, err := LinksTx(tx, id)
		if err != nil {
			return err
		}
		if len(links) >= maxLinks {
			return fmt.Errorf("%w: an issuer can have %d links", ErrTooMany, maxLinks)
		}
		for _, link := range links {
			if link.Identity == who || strings.EqualFold(link.Account, account) {
				return fmt.Errorf("%w: %s signs in as %s", ErrLinked, link.Account, link.Identity)
			}
		}
		link := Link{Account: account, Identity: who, Audiences: audiences}
		if issuer.isShared() {
			link.Registration = rand.Text()
		}
		if err := s.changeLinked(tx, issuer, []*Link{&link}, (*registry.Identity).RequireProvider); err != nil {
			return err
		}
		if issuer.Preset == OIDC {
			if err := s.replaceByAccount(tx, issuer, link); err != nil {
				return err
			}
		}
		return kvjson.Put(tx, linkKey(id, account), link)
	})
}

var serviceAccount = lazy.Regexp(`^system:serviceaccount:[a-z0-9-]+:[a-z0-9.-]+$`)

// checkLink returns the first mistake in a new link.
func (i *Issuer) checkLink(account string, who identity.Principal) error {
	switch {
	case !i.HasLinks():
		return fmt.Errorf("%s is for one identity; links need an issuer without --identity", i.ID)
	case i.Preset == OIDC && who.Kind != identity.Operator:
		return fmt.Errorf("%s is for people, so a link needs an operator", i.ID)
	case i.Preset == OIDC:
		return nil
	case who.Kind != identity.Workload || who.Namespace != i.ID.Namespace:
		return fmt.Errorf("%s links only workloads of the namespace %s", i.ID, i.ID.Namespace)
	case strings.Contains(account, "*"):
		return errors.New("a link names one subject, without *")
	case i.Preset == Kubernetes && !serviceAccount().MatchString(account):
		return errors.New("write the subject as system:serviceaccount:NAMESPACE:NAME")
	}
	return i.checkTenant(Condition{Claim: "sub", Values: []string{account}})
}

func (i *Issuer) checkLinkAudiences(tx *kv.Tx, audiences []string) error {
	if len(audiences) == 0 {
		return nil
	}
	if !i.Preset.worksAtEndpoint() {
		return fmt.Errorf("%w: a link has audiences only for warder agent vault, which does not serve the preset %s", ErrInvalid, i.Preset)
	}
	return upgrade.Require(tx, version.Release0100, "a link with audiences")
}

// Unlink removes an identity's link, and ends its sessions from this issuer.
// If the link is already gone, Unlink still ends the sessions, and returns [ErrNoLink]. So an interrupted call can be repeated.
func (s *Store) Unlink(ctx context.Context, id ID, who identity.Principal) error {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	err := kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) error {
		links, err := LinksTx(tx, id)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(links, func(link *Link) bool { return link.Identity == who })
		if at < 0 {
			return ErrNoLink
		}
		issuer, err := GetTx(tx, id)
		if err != nil {
			return err
		}
		backup.Request(tx)
		return s.removeLink(tx, issuer, links[at])
	})
	if err != nil && !errors.Is(err, ErrNoLink) {
		return err
	}
	if endErr := kv.WrapPostCommitReadError(s.cfg.Sessions.EndByIssuer(ctx, who, id.String())); endErr != nil {
		return endErr
	}
	return err
}

func (s *Store) removeLink(tx *kv.Tx, issuer *Issuer, link *Link) error {
	tx.Delete(linkKey(issuer.ID, link.Account))
	if err := issuer.rememberLinks(tx, []*Link{link}); err != nil {
		return err
	}
	return s.changeLinked(tx, issuer, []*Link{link}, (*registry.Identity).LoseProvider)
}

// Links returns an issuer's links, sorted by account.
func (s *Store) Links(ctx context.Context, id ID) ([]*Link, error) {
	links, err := kvread.List[*Link](ctx, s.cfg.DB, linksKey(id))
	slices.SortFunc(links, func(a, b *Link) int { return strings.Compare(a.Account, b.Account) })
	return links, err
}

// LinksTx returns an issuer's links in any order, as part of a transaction.
func LinksTx(tx *kv.Tx, id ID) ([]*Link, error) { return kvjson.List[*Link](tx, linksKey(id)) }

// findLink returns the link of a workload's subject, or of the account in an ID token. It returns nil for an account without a link at an
// issuer that creates people.
func (v *Verified) findLink(tx *kv.Tx) (*Link, error) {
	if v.issuer.isShared() {
		subject := v.SignIn.Subject
		return kvread.Require[*Link](tx, linkKey(v.issuer.ID, subject), refusef("the subject %q is not linked to a workload", subject))
	}
	account := v.claims.text(v.issuer.AccountClaim)
	if !isSubject(account) {
		return nil, refusef("the ID token of %q has no usable claim %s", v.SignIn.Subject, v.issuer.AccountClaim)
	}
	if err := v.claims.checkEmailVerified(v.issuer.AccountClaim); err != nil {
		return nil, err
	}
	var link *Link
	isLinked, err := kvjson.Find(tx, linkKey(v.issuer.ID, account), &link)
	if err == nil && !isLinked && v.issuer.People.Namespace.IsZero() {
		return nil, refusef("the account %q is not linked to an operator", account)
	}
	return link, err
}

// redeemLink checks the link again, and stores the subject of its first sign-in.
func (v *Verified) redeemLink(tx *kv.Tx) error {
	link, err := v.findLink(tx)
	switch {
	case err != nil:
		return err
	case link == nil && v.SignIn.IsCreated:
		return v.redeemPerson(tx)
	case link == nil:
		return refusef("the link of %q was removed", v.link.Account)
	case link.Identity != v.Identity.Principal, link.Registration != v.link.Registration:
		return refusef("the link of %q has changed", link.Account)
	case v.issuer.isShared(): // the account is the subject
		return nil
	case link.Subject == "":
		link.Subject = v.SignIn.Subject
		if err := kvjson.Put(tx, linkKey(v.issuer.ID, link.Account), link); err != nil {
			return err
		}
	case link.Subject != v.SignIn.Subject:
		return refusef("the account %q now has another subject; if it is the same person, unlink it and link it again", link.Account)
	}
	return replacePerson(tx, v.identities, v.personKey(), link.Identity) // it may have had another address when the link was made
}
