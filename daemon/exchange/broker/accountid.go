package broker

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ThisAccount stands for the credential's account in a request. It is also the account_id of a lease.
const ThisAccount = "this_account"

// accountPlaces says where a request names an account. Limits read only the credential's account, so a request must name no other.
type accountPlaces struct {
	// After is the path that the ID follows. Except lists the words after it that are no IDs.
	After  pathPattern `yaml:"after"`
	Except []string    `yaml:"except"`
	// Member is the name of the JSON members, at any depth, that have the ID.
	Member string `yaml:"member"`
	Header string `yaml:"header"`
}

func (a *accountPlaces) compile(p *Profile) error {
	if a == nil {
		return nil
	}
	if p.SecretFields[AccountIDField] != fieldText || len(a.After) == 0 && a.Member+a.Header == "" {
		return errors.New("account_id needs after, member or header, and the secret field account_id of type utf8")
	}
	p.accountHeader = a.Header
	return nil
}

// NamesAccount reports whether a credential for the broker has the field [AccountIDField], and works only for that account.
func (p *Profile) NamesAccount() bool { return p.AccountID != nil }

var plainAccountID = regexp.MustCompile(`^[A-Za-z0-9_-]{1,128}$`)

// checkID refuses an ID that could change the meaning of a path, such as a list of IDs.
func (a *accountPlaces) checkID(f *Fields) error {
	if a != nil && !plainAccountID.Match(f.get(AccountIDField).bytes) {
		return fmt.Errorf("%w: %s must be the ID of one account: letters, digits and dashes", ErrField, AccountIDField)
	}
	return nil
}

// bind replaces ThisAccount by the credential's account, and refuses a request for another account.
func (a *accountPlaces) bind(r *parsedRequest, f *Fields) error {
	if a == nil {
		return nil
	}
	own := string(f.get(AccountIDField).bytes)
	check := func(named string) error {
		if named != own && named != ThisAccount {
			return malformed("the request is for another account than the credential's; name that one, or write %s for it", ThisAccount)
		}
		return nil
	}
	if r.header.Values(a.Header) != nil {
		if err := check(r.header.Get(a.Header)); err != nil {
			return err
		}
		r.header.Set(a.Header, own)
	}
	if at := len(a.After); at > 0 && len(r.segments) > at && a.After.matches(r.segments[:at]) && !slices.Contains(a.Except, r.segments[at]) {
		if err := check(r.segments[at]); err != nil {
			return err
		}
		r.segments = slices.Concat(r.segments[:at], []string{own}, r.segments[at+1:])
		r.path = "/" + strings.Join(r.segments, "/")
	}
	if r.json == nil || a.Member == "" {
		return nil
	}
	for _, node := range r.json.nodes {
		if node.name != a.Member {
			continue
		}
		if err := check(node.value); err != nil {
			return err
		}
		if node.value != own {
			if err := r.put(place{placeJSON, node.pointer}, own); err != nil {
				return err
			}
		}
	}
	return nil
}
