package rotation

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// A stored record has no secret. The active value is in the secret's active version, and the others are in an entry of the keystore
// that lasts as long as the rotation. Release 0.6.0 has stored them in the record.

const prefix = "secret-source"

// Key returns the key of a secret's [Record].
func Key(h credential.Handle) kv.Key { return kv.K(prefix, h.Namespace.String(), h.Name.String()) }

// ValuesRef names the keystore's entry with the values that a running rotation needs besides the active one.
func ValuesRef(h credential.Handle) keystore.Ref {
	return keystore.Ref{Kind: "rotation-values", Namespace: h.Namespace.String(), Name: h.Name.String()}
}

// Manager implements [credential.Manager].
type Manager struct{}

// Fields returns the fields that a secret's source sets.
func (Manager) Fields(tx *kv.Tx, h credential.Handle) ([]string, error) {
	r, _, err := Find(tx, h)
	return r.Fields, err
}

// Delete deletes a secret's source.
func (Manager) Delete(tx *kv.Tx, h credential.Handle) error {
	r, _, _ := Find(tx, h) // a damaged record is deleted too
	return errors.Join(r.leaveLock(tx), r.leaveLogins(tx), deleteRecord(tx, h))
}

// deleteRecord also destroys the values of a rotation. Both may be missing.
func deleteRecord(tx *kv.Tx, h credential.Handle) error {
	tx.Delete(Key(h))
	if err := keystore.Delete(tx, ValuesRef(h)); !errors.Is(err, keystore.ErrNotFound) {
		return err
	}
	return nil
}

// inactiveValues is the material at [ValuesRef], in JSON.
type inactiveValues struct {
	Generated string          `json:"generated,omitempty"`
	Other     machine.Value   `json:"other,omitzero"`
	Leftovers []machine.Value `json:"leftovers,omitempty"`
}

// loadValues adds the values to a stored record.
func (r *Record) loadValues(tx *kv.Tx) error {
	if !r.UsesKeystore {
		return nil
	}
	active, _, err := credential.ActiveValues(tx, r.Secret)
	fields := r.fieldsOf(active)
	r.State = r.WithValues(fields, machine.Value{}, nil)
	if err != nil || !r.IsRunning() {
		return err
	}
	material, _, err := keystore.Material(tx, ValuesRef(r.Secret), 0)
	if err != nil {
		return err
	}
	defer material.Wipe()
	var inactive inactiveValues
	if json.Unmarshal(material.Reveal(), &inactive) != nil { // its error could quote a value
		return fmt.Errorf("%w: %s", keystore.ErrDamaged, ValuesRef(r.Secret))
	}
	r.Password, r.State = inactive.Generated, r.WithValues(fields, inactive.Other, inactive.Leftovers)
	return nil
}

// store writes a record that has its values.
func (r *Record) store(tx *kv.Tx, now time.Time) error {
	r.LockedLogin = ""
	if r.MayBeLocked() {
		r.LockedLogin = r.login(r.Other).Name
	}
	stored := *r
	stored.UsesKeystore = true
	if err := errors.Join(deleteRecord(tx, r.Secret), r.keepLogins(tx)); err != nil {
		return err
	}
	if r.IsRunning() {
		encoded, _ := json.Marshal(inactiveValues{r.Password, r.Other, r.Leftovers}) // Create refuses an empty result
		defer clear(encoded)
		if _, err := keystore.Create(tx, ValuesRef(r.Secret), nil, keystore.NewSecret(encoded), nil, now); err != nil {
			return err
		}
	}
	stored.State = r.WithValues(nil, machine.Value{}, nil)
	stored.Password, stored.FormerPassword = "", ""
	return kvjson.Put(tx, Key(r.Secret), stored)
}

// Keeps reports whether a running rotation has a value besides the active one, of which a field matches.
func (r *Record) Keeps(matches func(field, text string) bool) bool {
	inactive := append([]machine.Value{r.Other}, r.Leftovers...)
	return slices.ContainsFunc(inactive, func(v machine.Value) bool { return fieldTest(matches).matchesAny(v.Fields) })
}
