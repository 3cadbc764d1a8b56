package issuer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/daemon/core/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// maxLinks is the largest number of links of one issuer. One transaction must be able to delete them all.
const maxLinks = 1000

// Link lets one account of an issuer sign in as one operator.
type Link struct {
	// Account is the value of the issuer's account claim. It is compared byte by byte.
	Account  string             `json:"account"`
	Operator identity.Principal `json:"operator"`
	// Subject is the claim "sub" of the first sign-in.
	// Somebody who later gets the same e-mail address has a different subject, and is refused.
	Subject string `json:"subject,omitempty"`
}

func linksKey(id ID) kv.Key { return kv.K(linkPrefix, id.Namespace.String(), id.Name.String()) }

func linkKey(id ID, account string) kv.Key { return kv.K(append(linksKey(id).Parts(), account)...) }

// Link links an account to a registered operator. It returns [ErrLinked] if the account or the operator already has a link at this issuer.
// This check ignores the letter case of accounts.
func (s *Store) Link(ctx context.Context, id ID, account string, operator identity.Principal) error {
	if !isSubject(account) || strings.TrimSpace(account) != account {
		return fmt.Errorf("%w: an account has 1 to %d printable ASCII characters, without spaces around them", ErrInvalid, maxSubject)
	}
	return kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) error {
		issuer, err := GetTx(tx, id)
		if err != nil {
			return err
		}
		if issuer.Preset != OIDC || operator.Kind != identity.Operator {
			return fmt.Errorf("%w: a link needs an operator, and an issuer with the preset oidc", ErrInvalid)
		}
		if err := checkEnabled(tx, operator); err != nil {
			return err
		}
		links, err := kvjson.List[*Link](tx, linksKey(id))
		if err != nil {
			return err
		}
		if len(links) >= maxLinks {
			return fmt.Errorf("%w: an issuer can have %d links", ErrTooMany, maxLinks)
		}
		for _, link := range links {
			if link.Operator == operator || strings.EqualFold(link.Account, account) {
				return fmt.Errorf("%w: %s signs in as %s", ErrLinked, link.Account, link.Operator)
			}
		}
		return kvjson.Put(tx, linkKey(id, account), Link{Account: account, Operator: operator})
	})
}

// Unlink removes an operator's link, and ends the operator's sessions from this issuer.
// If the link is already gone, Unlink still ends the sessions, and returns [ErrNoLink]. So an interrupted call can be repeated.
func (s *Store) Unlink(ctx context.Context, id ID, operator identity.Principal) error {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	err := kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) error {
		links, err := kvjson.List[*Link](tx, linksKey(id))
		if err != nil {
			return err
		}
		at := slices.IndexFunc(links, func(link *Link) bool { return link.Operator == operator })
		if at < 0 {
			return ErrNoLink
		}
		tx.Delete(linkKey(id, links[at].Account))
		return nil
	})
	if err != nil && !errors.Is(err, ErrNoLink) {
		return err
	}
	return cmp.Or(kv.WrapPostCommitReadError(s.cfg.Sessions.EndByIssuer(ctx, operator, id.String())), err)
}

// Links returns an issuer's links, sorted by account.
func (s *Store) Links(ctx context.Context, id ID) ([]*Link, error) {
	links, err := kvread.List[*Link](ctx, s.cfg.DB, linksKey(id))
	slices.SortFunc(links, func(a, b *Link) int { return strings.Compare(a.Account, b.Account) })
	return links, err
}

// findLink returns the link of the account in an ID token.
func (v *Verified) findLink(tx *kv.Tx) (*Link, error) {
	account := v.claims.text(v.issuer.AccountClaim)
	if !isSubject(account) {
		return nil, refusef("the ID token of %q has no usable claim %s", v.SignIn.Subject, v.issuer.AccountClaim)
	}
	if err := v.claims.checkEmailVerified(v.issuer.AccountClaim); err != nil {
		return nil, err
	}
	return kvread.Require[*Link](tx, linkKey(v.issuer.ID, account), refusef("the account %q is not linked to an operator", account))
}

// redeemLink checks the link again, and stores the subject of its first sign-in.
func (v *Verified) redeemLink(tx *kv.Tx) error {
	link, err := v.findLink(tx)
	switch {
	case err != nil:
		return err
	case link.Operator != v.Identity.Principal:
		return refusef("the link of %q has changed", link.Account)
	case link.Subject == "":
		link.Subject = v.SignIn.Subject
		return kvjson.Put(tx, linkKey(v.issuer.ID, link.Account), link)
	case link.Subject != v.SignIn.Subject:
		return refusef("the account %q now has another subject; if it is the same person, unlink it and link it again", link.Account)
	}
	return nil
}
