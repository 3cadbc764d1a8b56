package acme

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// The states of accounts, orders and authorizations (RFC 8555, section 7.1.6).
const (
	statusReady       = "ready"
	statusValid       = "valid"
	statusInvalid     = "invalid"
	statusDeactivated = "deactivated"
	statusRevoked     = "revoked"
)

// secretSize is the size of a binding's key in bytes. HS512 needs 64 (RFC 7518, section 3.2), and dehydrated 0.7.0 a multiple of 16.
// With a multiple of 3, it does not matter whether a client expects padding in base64url.
const secretSize = 96

// Binding is a key for external account binding (RFC 8555, section 7.3.4). It ends when its workload or its creator is revoked or disabled.
type Binding struct {
	ID       string           `json:"id"`
	Secret   []byte           `json:"secret"`
	Workload identity.Creator `json:"workload"`
	Profile  identity.Name    `json:"profile"`
	Creator  identity.Creator `json:"creator"`
	Expires  time.Time        `json:"expires"`
}

// Account is an ACME client of a workload. An ended account stays, so that its key cannot register again.
type Account struct {
	ID       string             `json:"id"` // that of its binding
	Workload identity.Principal `json:"workload"`
	Profile  identity.Name      `json:"profile"`
	Key      []byte             `json:"key"` // a SubjectPublicKeyInfo
	Contact  []string           `json:"contact,omitempty"`
	Status   string             `json:"status"`
	Created  time.Time          `json:"created"`
}

// accountName is the record that finds an account by its key.
type accountName struct {
	Workload identity.Principal `json:"workload"`
	ID       string             `json:"id"`
}

func (a Account) put(tx *kv.Tx) error {
	err := kvjson.Put(tx, publicKeyKey(a.Workload.Namespace, a.Profile, a.Key), accountName{a.Workload, a.ID})
	if err != nil {
		return err
	}
	return kvjson.Put(tx, keyOf(accountPrefix, a.Workload, a.ID), a)
}

func publicKeyKey(namespace, profile identity.Name, public []byte) kv.Key {
	return kv.K(accountKeyPrefix, namespace.String(), profile.String(), fmt.Sprintf("%x", sha256.Sum256(public)))
}

// getProfile returns a profile that allows ACME.
func getProfile(tx *kv.Tx, namespace, name identity.Name) (ca.Profile, error) {
	profile, err := ca.GetProfile(tx, namespace, name)
	if errors.Is(err, ca.ErrNoProfile) || err == nil && !profile.ACME {
		err = fmt.Errorf("%w: %s/%s", errNoProfile, namespace, name)
	}
	return profile, err
}

// Bind creates a key with which one client can register for a workload and a profile.
func (s *Store) Bind(ctx context.Context, creator identity.Creator, workload identity.Principal, profile identity.Name, ttl time.Duration) (Binding, error) {
	if workload.Kind != identity.Workload {
		return Binding{}, fmt.Errorf("%w: only a workload can have an ACME account", errMalformed)
	}
	b := Binding{ID: rand.Text(), Secret: make([]byte, secretSize), Profile: profile, Creator: creator, Expires: s.clock().Add(ttl).UTC()}
	_, _ = rand.Read(b.Secret)                // never fails
	b.Secret[0] &= 0x7f                       // its base64url then begins with a letter; certbot would take "-" for a flag
	if err := s.db.Barrier(ctx); err != nil { // the profile or the workload may be new
		return Binding{}, err
	}
	err := s.db.Update(ctx, func(tx *kv.Tx) error {
		if _, err := getProfile(tx, workload.Namespace, profile); err != nil {
			return err
		}
		known, err := enabledWorkload(tx, workload)
		b.Workload = identity.Creator{Principal: workload, Epoch: known.Epoch}
		if err != nil {
			return err
		}
		if err := product.Require(tx, product.Devices); err != nil {
			return err
		}
		return kvjson.Put(tx, kv.K(bindingPrefix, b.ID), b)
	})
	if err != nil {
		return Binding{}, err
	}
	return b, nil
}

func enabledWorkload(tx *kv.Tx, workload identity.Principal) (registry.Identity, error) {
	known, err := registry.GetTx(tx, workload)
	if err == nil && known.State == registry.Disabled {
		err = fmt.Errorf("%w: %s", errDisabled, workload)
	}
	return known, err
}

// getBinding returns a key that can still create an account for a profile.
func (s *Store) getBinding(tx *kv.Tx, profile ca.Profile, id string) (Binding, error) {
	if !isID(id) {
		return Binding{}, errBinding
	}
	b, err := kvread.Require[Binding](tx, kv.K(bindingPrefix, id), errBinding)
	if err == nil {
		err = registry.CheckCreatorTx(tx, b.Creator)
	}
	if err == nil {
		err = registry.CheckCreatorTx(tx, b.Workload)
	}
	isForOther := b.Workload.Principal.Namespace != profile.Namespace || b.Profile != profile.Name
	if errors.Is(err, registry.ErrEpoch) || errors.Is(err, registry.ErrNotFound) || err == nil && (isForOther || s.clock().After(b.Expires)) {
		err = errBinding
	}
	return b, err
}

// isID reports whether text has the form of [rand.Text].
func isID(text string) bool {
	return len(text) == 26 && !slices.ContainsFunc([]byte(text), func(c byte) bool { return (c < 'A' || c > 'Z') && (c < '2' || c > '7') })
}

func getAccount(tx *kv.Tx, name accountName) (Account, error) {
	return kvread.Require[Account](tx, keyOf(accountPrefix, name.Workload, name.ID), errNoAccount)
}

// findAccount returns the account that has a public key, or errNoAccount.
func findAccount(tx *kv.Tx, namespace, profile identity.Name, public []byte) (Account, error) {
	name, err := kvread.Require[accountName](tx, publicKeyKey(namespace, profile, public), errNoAccount)
	if err != nil {
		return Account{}, err
	}
	return getAccount(tx, name)
}

// current reads an account again in a transaction that changes something. It fails if the account could no longer sign the request.
func (a Account) current(tx *kv.Tx) (Account, error) {
	now, err := getAccount(tx, accountName{a.Workload, a.ID})
	if err == nil && (now.Status != statusValid || !slices.Equal(now.Key, a.Key)) {
		err = errEnded
	}
	if err == nil {
		_, err = enabledWorkload(tx, a.Workload)
	}
	return now, err
}

// register uses up a binding, and creates its account.
func (s *Store) register(ctx context.Context, profile ca.Profile, id string, public []byte, contact []string) (a Account, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		b, err := s.getBinding(tx, profile, id)
		if err != nil {
			return err
		}
		a = Account{ID: id, Workload: b.Workload.Principal, Profile: b.Profile, Key: public, Contact: contact, Status: statusValid, Created: s.clock().UTC()}
		tx.MustNotExist(publicKeyKey(profile.Namespace, profile.Name, public))
		tx.Delete(kv.K(bindingPrefix, id))
		if err := product.Require(tx, product.Devices); err != nil {
			return err
		}
		return a.put(tx)
	})
	return a, err
}

// changeAccount stores what change does to an account.
func (s *Store) changeAccount(ctx context.Context, a Account, change func(*kv.Tx, *Account) error) (changed Account, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
		if changed, err = a.current(tx); err == nil {
			err = change(tx, &changed)
		}
		if err != nil {
			return err
		}
		if !slices.Equal(changed.Key, a.Key) {
			tx.Delete(publicKeyKey(a.Workload.Namespace, a.Profile, a.Key))
		}
		return changed.put(tx)
	})
	return changed, err
}

// FindExposedBindings returns the unused bindings that a removed node may have had. A binding lasts at most 30 days.
func FindExposedBindings(ctx context.Context, db *kv.DB, r inventory.Removal) (all []inventory.Key, _ error) {
	err := db.View(ctx, func(tx *kv.Tx) error {
		bindings, err := kvjson.List[Binding](tx, kv.K(bindingPrefix))
		for _, b := range bindings {
			if b.Expires.After(r.Now) && r.Exposes(b.Expires.AddDate(0, 0, -30)) && registry.CheckCreatorTx(tx, b.Workload) == nil {
				all = append(all, inventory.Key{Name: b.Workload.Principal.String(), Part: b.ID})
			}
		}
		return err
	})
	return all, err
}
