// Package acme issues the certificates of servers over ACME (RFC 8555 and RFC 8738), for the profiles of device CAs that allow it.
//
//	binding key ──► account ──► order ──► certificate
//	used once       of one workload       policies decide each name, so no client answers a challenge
//	                and one profile
//
// All records are in the replicated state, so each request of a client may reach another node.
package acme

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	bindingPrefix     = "acme-binding"
	accountPrefix     = "acme-account"
	accountKeyPrefix  = "acme-account-key" // finds an account by its public key
	orderPrefix       = "acme-order"
	certificatePrefix = "acme-certificate" // finds an order by the hash of its certificate
	noncePrefix       = "acme-nonce"       // the nonces that were used
)

// Store keeps the accounts and orders of all namespaces. It is safe for concurrent use.
type Store struct {
	db    *kv.DB
	cas   *ca.Store
	clock func() time.Time

	ordering sync.Mutex // lets one new order at a time count the others
}

// NewStore returns the store of the records in db.
func NewStore(db *kv.DB, cas *ca.Store, clock func() time.Time) *Store {
	return &Store{db: db, cas: cas, clock: clock}
}

// keyOf returns the key of a workload's record. Without an ID, it returns the prefix of all of them.
func keyOf(prefix string, workload identity.Principal, id ...string) kv.Key {
	return kv.K(append([]string{prefix, workload.Namespace.String(), workload.Name.String()}, id...)...)
}

// List returns the accounts and orders of a workload. A zero name or namespace stands for all.
func (s *Store) List(ctx context.Context, workload identity.Principal) (accounts []Account, orders []Order, err error) {
	err = s.db.View(ctx, func(tx *kv.Tx) (err error) {
		accounts, orders, err = list(tx, workload)
		return err
	})
	return accounts, orders, err
}

func list(tx *kv.Tx, workload identity.Principal) ([]Account, []Order, error) {
	below := func(prefix string) kv.Key {
		if workload.Namespace.IsZero() {
			return kv.K(prefix)
		}
		if workload.Name.IsZero() {
			return kv.K(prefix, workload.Namespace.String())
		}
		return keyOf(prefix, workload)
	}
	accounts, accountsErr := kvjson.List[Account](tx, below(accountPrefix))
	orders, err := kvjson.List[Order](tx, below(orderPrefix))
	slices.SortFunc(accounts, func(a, b Account) int { return a.Created.Compare(b.Created) })
	slices.SortFunc(orders, func(a, b Order) int { return a.Created.Compare(b.Created) })
	return accounts, orders, errors.Join(accountsErr, err)
}

// FollowIdentity ends the accounts and certificates of a workload that is revoked. While one is disabled, its certificates are on hold.
// See [registry.Observer].
func FollowIdentity(tx *kv.Tx, before, after registry.Identity, now time.Time) error {
	if after.Principal.Kind != identity.Workload {
		return nil
	}
	accounts, orders, err := list(tx, after.Principal)
	if err != nil {
		return err
	}
	reason := ca.ReasonForHolder(before, after)
	for _, o := range orders {
		if len(o.Chain) > 0 { // also if it seems expired, because the clock may be wrong
			err = errors.Join(err, o.revoke(tx, reason, now))
		}
	}
	for _, a := range accounts {
		if reason == ca.Unspecified && a.Status == statusValid {
			a.Status = statusRevoked
			err = errors.Join(err, a.put(tx))
		}
	}
	return err
}

// CheckCAUnused returns [ca.ErrUnexpired] while a server has a valid certificate from a CA. With onlyLatest, a certificate does not
// count if its workload has a later one for the same names.
func CheckCAUnused(tx *kv.Tx, namespace, name identity.Name, now time.Time, onlyLatest bool) error {
	_, orders, err := list(tx, identity.Principal{Namespace: namespace})
	valid := slices.DeleteFunc(orders, func(o Order) bool { return !o.IsValid(now) })
	orders = slices.DeleteFunc(slices.Clone(valid), func(o Order) bool {
		return o.Issued.CA != name || onlyLatest && slices.ContainsFunc(valid, func(next Order) bool {
			return next.Workload == o.Workload && next.Created.After(o.Created) && slices.Equal(next.Names, o.Names)
		})
	})
	if err != nil || len(orders) == 0 {
		return err
	}
	last := slices.MaxFunc(orders, func(a, b Order) int { return a.Issued.NotAfter.Compare(b.Issued.NotAfter) })
	return fmt.Errorf("%w: the certificate of %s for %s is valid until %s",
		ca.ErrUnexpired, last.Workload, last.Names[0], last.Issued.NotAfter.UTC().Format(time.RFC3339))
}

// CheckProfileUnused returns [ca.ErrInUse] while a profile has a valid account.
func CheckProfileUnused(tx *kv.Tx, namespace, name identity.Name) error {
	users, err := UsersOfProfile(tx, namespace, name)
	if len(users) > 0 {
		return fmt.Errorf("%w by an ACME account of %s", ca.ErrInUse, users[0])
	}
	return err
}

// UsersOfProfile returns the workload of each valid account with a profile.
func UsersOfProfile(tx *kv.Tx, namespace, name identity.Name) (users []identity.Principal, _ error) {
	accounts, err := kvjson.List[Account](tx, kv.K(accountPrefix, namespace.String()))
	for _, a := range accounts {
		if a.Profile == name && a.Status == statusValid {
			users = append(users, a.Workload)
		}
	}
	return users, err
}

// expiry is the field that all records share, except accounts.
type expiry struct {
	Expires time.Time `json:"expires"`
}

// DeleteExpired deletes the keys, orders, certificates and nonces that have ended.
func (s *Store) DeleteExpired(ctx context.Context, now time.Time) (err error) {
	const margin = 10 * time.Minute // for the nodes whose clocks are behind
	for _, prefix := range []string{bindingPrefix, orderPrefix, certificatePrefix, noncePrefix} {
		err = errors.Join(err, kvwrite.DeleteIf(ctx, s.db, kv.K(prefix), func(r expiry) bool { return now.Sub(r.Expires) > margin }))
	}
	return err
}

// AccountHolders names the workload of each valid account.
func AccountHolders(tx *kv.Tx) (names []string, _ error) {
	accounts, err := kvjson.List[Account](tx, kv.K(accountPrefix))
	for _, a := range accounts {
		if a.Status == statusValid {
			names = append(names, a.Workload.String())
		}
	}
	return names, err
}
