package broker

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// ThisAccount stands for the credential's account in a request. It is also the account_id of a lease.
const ThisAccount = "this_account"

// accountPlaces says where a request names an account. Limits read only the credential's account, so a request must name no other.
type accountPlaces struct {
	// After is the path that the ID follows. Except lists the words after it that are no IDs.
	After  wire.PathPattern `yaml:"after"`
	Except []string         `yaml:"except"`
	// Member is the name of the JSON members, at any depth, that have the ID.
	Member string `yaml:"member"`
	Header string `yaml:"header"`
}

func (a *accountPlaces) compile(p *Profile) error {
	if a == nil {
		return nil
	}
	if p.SecretFields[secretfield.AccountID] != secretfield.Text || len(a.After) == 0 && a.Member+a.Header == "" {
		return errors.New("account_id needs after, member or header, and the secret field account_id of type utf8")
	}
	p.AccountHeader = a.Header
	return nil
}

// NamesAccount reports whether a credential for the broker has the field [secretfield.AccountID], and works only for that account.
func (p *Profile) NamesAccount() bool { return p.AccountID != nil }

var plainAccountID = lazy.Regexp(`^[A-Za-z0-9_-]{1,128}$`)

// checkID refuses an ID that could change the meaning of a path, such as a list of IDs.
func (a *accountPlaces) checkID(f *secretfield.Fields) error {
	if a != nil && !plainAccountID().Match(f.Get(secretfield.AccountID).Bytes) {
		return fmt.Errorf("%w: %s must be the ID of one account: letters, digits and dashes", secretfield.ErrInvalid, secretfield.AccountID)
	}
	return nil
}

// bind replaces ThisAccount by the credential's account, and refuses a request for another account.
func (a *accountPlaces) bind(r *wire.Parsed, f *secretfield.Fields) error {
	if a == nil {
		return nil
	}
	own := string(f.Get(secretfield.AccountID).Bytes)
	check := func(named string) error {
		if named != own && named != ThisAccount {
			return wire.Malformedf("the request is for another account than the credential's; name that one, or write %s for it", ThisAccount)
		}
		return nil
	}
	if r.Header.Values(a.Header) != nil {
		if err := check(r.Header.Get(a.Header)); err != nil {
			return err
		}
		r.Header.Set(a.Header, own)
	}
	if at := len(a.After); at > 0 && len(r.Segments) > at && a.After.Matches(r.Segments[:at]) && !slices.Contains(a.Except, r.Segments[at]) {
		if err := check(r.Segments[at]); err != nil {
			return err
		}
		r.Segments = slices.Concat(r.Segments[:at], []string{own}, r.Segments[at+1:])
		r.Path = "/" + strings.Join(r.Segments, "/")
	}
	if r.JSON == nil || a.Member == "" {
		return nil
	}
	for _, node := range r.JSON.Nodes {
		if node.Name != a.Member {
			continue
		}
		if err := check(node.Value); err != nil {
			return err
		}
		if node.Value != own {
			if err := r.Put(wire.Place{Kind: wire.InJSON, Name: node.Pointer}, own); err != nil {
				return err
			}
		}
	}
	return nil
}
