package acme

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	orderLifetime = time.Hour // until it is finalized
	// maxOrders bounds a workload's open orders and valid certificates, so that one transaction can revoke them all.
	maxOrders = 500
	// maxRepeats bounds an account's orders for the same names within an eighth of the profile's lifetime. A client that renews in a loop
	// then stays below maxOrders, and can always renew in time.
	maxRepeats = 20
)

// Order is an order, and later its certificate. It is deleted when that is revoked for good.
type Order struct {
	ID        string             `json:"id"`
	Workload  identity.Principal `json:"workload"`
	Account   string             `json:"account"`
	Names     []string           `json:"names"` // DNS names, wildcards and IP addresses
	Created   time.Time          `json:"created"`
	Expires   time.Time          `json:"expires"`             // with its certificate, if it has one
	Abandoned bool               `json:"abandoned,omitempty"` // the client has deactivated one of its authorizations
	Issued    ca.Issued          `json:"issued,omitzero"`
	Chain     [][]byte           `json:"chain,omitempty"` // in DER
}

// certificate is the record that finds an order by its certificate.
type certificate struct {
	Workload identity.Principal `json:"workload"`
	Order    string             `json:"order"`
	Expires  time.Time          `json:"expires"`
}

func certificateKey(namespace identity.Name, der []byte) kv.Key {
	return kv.K(certificatePrefix, namespace.String(), fmt.Sprintf("%x", sha256.Sum256(der)))
}

// IsValid reports whether the order has a certificate that has not expired.
func (o Order) IsValid(now time.Time) bool { return len(o.Chain) > 0 && !now.After(o.Expires) }

func (o Order) status(now time.Time) string {
	switch {
	case len(o.Chain) > 0:
		return statusValid
	case o.Abandoned || now.After(o.Expires):
		return statusInvalid
	}
	return statusReady
}

func (o Order) put(tx *kv.Tx) (err error) {
	if len(o.Chain) > 0 {
		err = kvjson.Put(tx, certificateKey(o.Workload.Namespace, o.Chain[0]), certificate{o.Workload, o.ID, o.Expires})
	}
	if err != nil {
		return err
	}
	return kvjson.Put(tx, keyOf(orderPrefix, o.Workload, o.ID), o)
}

// revoke changes the certificate's entry in its CA's revocation list.
func (o Order) revoke(tx *kv.Tx, reason ca.Reason, now time.Time) error {
	if reason != ca.OnHold && reason != ca.Released {
		tx.Delete(keyOf(orderPrefix, o.Workload, o.ID))
	}
	return ca.Revoke(tx, o.Workload.Namespace, o.Issued, reason, now)
}

// getOrder returns one of an account's orders.
func getOrder(tx *kv.Tx, a Account, id string) (Order, error) {
	o, err := kvread.Require[Order](tx, keyOf(orderPrefix, a.Workload, id), errNoOrder)
	if err == nil && o.Account != a.ID {
		return Order{}, errNoOrder
	}
	return o, err
}

// createOrder stores an order for names that the policies permit.
func (s *Store) createOrder(ctx context.Context, a Account, profile ca.Profile, names []string) (Order, error) {
	s.ordering.Lock()
	defer s.ordering.Unlock()
	// If the change itself counted the orders, it would conflict with every request of a client that finalizes another.
	_, others, err := s.List(ctx, a.Workload)
	if err != nil {
		return Order{}, err
	}
	now, window := s.clock(), profile.Lifetime/8
	others = slices.DeleteFunc(others, func(o Order) bool { return now.After(o.Expires) })
	if len(others) >= maxOrders {
		return Order{}, fmt.Errorf("%w: a workload can have at most %d open orders and valid certificates; revoke some, or use more workloads",
			errTooMany, maxOrders)
	}
	repeats := slices.DeleteFunc(others, func(o Order) bool {
		return o.Account != a.ID || now.Sub(o.Created) > window || !haveSameNames(o.Names, names)
	})
	if len(repeats) >= maxRepeats {
		return Order{}, fmt.Errorf("%w: the account has ordered these names %d times; revoke one of the certificates, or wait until %s",
			errTooMany, maxRepeats, repeats[0].Created.Add(window).Format(time.RFC3339))
	}
	o := Order{ID: rand.Text(), Workload: a.Workload, Account: a.ID, Names: names, Created: now.UTC(), Expires: now.Add(orderLifetime).UTC()}
	return o, s.db.Update(ctx, o.put)
}

func haveSameNames(a, b []string) bool {
	return slices.Equal(slices.Compact(slices.Sorted(slices.Values(a))), slices.Compact(slices.Sorted(slices.Values(b))))
}

// changeOrder stores what change does to an order.
func (s *Store) changeOrder(ctx context.Context, a Account, id string, change func(*kv.Tx, *Order) error) (o Order, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
		if _, err := a.current(tx); err != nil {
			return err
		}
		if o, err = getOrder(tx, a, id); err != nil {
			return err
		}
		if err := change(tx, &o); err != nil {
			return err
		}
		return o.put(tx)
	})
	return o, err
}

// complete gives an order its certificate. Of two concurrent requests, both get the first one's.
func (s *Store) complete(ctx context.Context, a Account, id string, issuer identity.Name, issued pki.Certificate) (Order, error) {
	return s.changeOrder(ctx, a, id, func(tx *kv.Tx, o *Order) error {
		if o.status(s.clock()) != statusReady {
			return nil
		}
		o.Issued, o.Chain, o.Expires = ca.Issued{CA: issuer, Serial: issued.Serial, NotAfter: issued.NotAfter}, issued.Chain, issued.NotAfter
		signer, err := ca.Get(tx, o.Workload.Namespace, issuer) // also so that it cannot be deleted meanwhile
		if len(o.Chain) == 1 {
			o.Chain = slices.Concat(o.Chain, signer.Chain) // certbot refuses a certificate without its issuer, even if that is the root
		}
		return err
	})
}

// revoke revokes a certificate for good, and returns its order.
func (s *Store) revoke(ctx context.Context, c certificate, reason ca.Reason) (o Order, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
		o, err = kvread.Require[Order](tx, keyOf(orderPrefix, c.Workload, c.Order), errAlreadyRevoked)
		if err != nil {
			return err
		}
		backup.Request(tx)
		return o.revoke(tx, reason, s.clock())
	})
	return o, err
}
