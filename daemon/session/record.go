package session

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"warder/daemon/identity"
	"warder/daemon/identity/registry"
	"warder/keystore/kv"
)

// The first parts of this package's keys.
const (
	sessionPrefix = "session"
	factorPrefix  = "session-factor" // second factors of registered keys
	countPrefix   = "session-count"  // one counter for each identity
)

// record is a stored session, or the second factor of a registered key. The zero value stands for a missing record. It matches no
// identity, because epochs begin at 1.
type record struct {
	ID        string             `json:"id,omitempty"` // as in the session's certificates
	Principal identity.Principal `json:"principal"`
	Epoch     uint64             `json:"epoch"`
	Ends      time.Time          `json:"ends"`
	SignIn    identity.SignIn    `json:"sign_in"`
}

func recordKey(prefix string, p identity.Principal, key registry.KeyHash) kv.Key {
	return kv.K(prefix, p.String(), key.String())
}

func countKey(p identity.Principal) kv.Key { return kv.K(countPrefix, p.String()) }

func (r *record) exists() bool { return r.Epoch != 0 }

func (r *record) isValid(epoch uint64, now time.Time) bool {
	return r.Epoch == epoch && !now.After(r.Ends)
}

// get returns the zero record if there is none.
func get(tx *kv.Tx, key kv.Key) (record, error) {
	value, _, err := tx.Get(key)
	if errors.Is(err, kv.ErrNotFound) {
		return record{}, nil
	}
	if err != nil {
		return record{}, err
	}
	return decode(value)
}

func decode(value []byte) (record, error) {
	var r record
	if err := json.Unmarshal(value, &r); err != nil {
		return record{}, fmt.Errorf("decode a session: %w", err)
	}
	return r, nil
}

func put(tx *kv.Tx, key kv.Key, r record) error {
	value, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode a session: %w", err)
	}
	tx.Put(key, value)
	return nil
}
