package acme

import (
	"context"
	"errors"
	"slices"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/devices/ca"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// merge brings a restored state up to date with the state of another backup. It gets the ends of accounts, and the certificates, so that a
// revocation can list them. It gets a new account only for one of its own unused keys.
type merge struct{ backup.Merge }

// KeepRevocations adds to a restored state what another state knows about accounts and certificates. The revocation lists must be up to date.
func KeepRevocations(ctx context.Context, from backup.Merge) error {
	m := merge{from}
	allOrders := func(tx *kv.Tx) ([]Order, error) { return kvjson.List[Order](tx, kv.K(orderPrefix)) }
	accounts, err := kvjson.List[Account](m.Other, kv.K(accountPrefix))
	if err != nil {
		return err
	}
	others, err := allOrders(m.Other)
	if err != nil {
		return err
	}
	own, err := kvread.View(ctx, m.Restored, allOrders)
	if err != nil {
		return err
	}
	bindings, err := kvread.View(ctx, m.Restored, func(tx *kv.Tx) ([]Binding, error) { return kvjson.List[Binding](tx, kv.K(bindingPrefix)) })
	if err != nil {
		return err
	}
	return errors.Join(
		kvwrite.Each(ctx, m.Restored, accounts, 64, m.keepAccount), kvwrite.Each(ctx, m.Restored, bindings, 512, m.keepBinding),
		kvwrite.Each(ctx, m.Restored, slices.Concat(own, others), 64, m.keepOrder),
	)
}

// keepBinding deletes an unused key whose workload or creator was revoked or disabled.
func (m merge) keepBinding(tx *kv.Tx, b Binding) error {
	err := errors.Join(registry.CheckCreatorTx(m.Other, b.Workload), registry.CheckCreatorTx(m.Other, b.Creator))
	if m.IsLater && errors.Is(err, registry.ErrEpoch) {
		m.Report("ACME key of "+b.Workload.Principal.String(), "was revoked")
		tx.Delete(kv.K(bindingPrefix, b.ID))
	}
	return nil
}

func (m merge) keepAccount(tx *kv.Tx, other Account) error {
	a, err := getAccount(tx, accountName{other.Workload, other.ID})
	switch {
	case errors.Is(err, errNoAccount):
		if isUnused, err := kvjson.Find(tx, kv.K(bindingPrefix, other.ID), &Binding{}); err != nil || !isUnused {
			return err
		}
		m.Report("ACME key of "+other.Workload.String(), "was used")
		tx.Delete(kv.K(bindingPrefix, other.ID))
		return other.put(tx)
	case err != nil || a.Status != statusValid:
		return err
	case other.Status != statusValid:
		m.Report("ACME account of "+a.Workload.String(), "was "+other.Status)
	case m.IsLater && !slices.Equal(a.Key, other.Key):
		m.Report("ACME account of "+a.Workload.String(), "has got another key")
	default:
		return nil
	}
	tx.Delete(publicKeyKey(a.Workload.Namespace, a.Profile, a.Key))
	return other.put(tx)
}

// keepOrder stores a valid certificate, and deletes one that is revoked.
func (m merge) keepOrder(tx *kv.Tx, o Order) error {
	if !o.IsValid(m.Now) {
		return nil
	}
	if isFinal, err := ca.IsRevokedForGood(tx, o.Workload.Namespace, o.Issued); err != nil || isFinal {
		tx.Delete(keyOf(orderPrefix, o.Workload, o.ID))
		return err
	}
	if _, err := enabledWorkload(tx, o.Workload); errors.Is(err, errDisabled) {
		if err := o.put(tx); err != nil {
			return err
		}
		return o.revoke(tx, ca.OnHold, m.Now)
	} else if err != nil && !errors.Is(err, registry.ErrNotFound) {
		return err
	}
	return o.put(tx)
}

// FindRevocations reports the binding keys that were used, and the accounts that were ended or got another key, between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	err := earlier.EachChanged(kv.K(bindingPrefix), later, func(item kv.Item, _ []byte) error {
		b, err := kvjson.Decode[Binding](item.Value)
		report("ACME key of "+b.Workload.Principal.String(), "was used or has expired")
		return err
	})
	if err != nil {
		return err
	}
	return earlier.EachChanged(kv.K(accountPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Account](item.Value)
		after, _ := kvjson.Decode[Account](laterValue) // zero if it is missing
		if before.Status == statusValid && (after.Status != statusValid || !slices.Equal(after.Key, before.Key)) {
			report("ACME account of "+before.Workload.String(), "was ended or has got another key")
		}
		return err
	})
}

// FindHolders returns the workloads that have a certificate from a CA.
func FindHolders(tx *kv.Tx, namespace, issuer identity.Name) (holders []string, _ error) {
	orders, err := kvjson.List[Order](tx, kv.K(orderPrefix, namespace.String()))
	for _, order := range orders {
		if order.Issued.CA == issuer {
			holders = slicesx.AppendNew(holders, order.Workload.String())
		}
	}
	return holders, err
}
