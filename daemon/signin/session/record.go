package session

import (
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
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
	Renewal   Renewal            `json:"renewal,omitzero"`
}

func recordKey(prefix string, p identity.Principal, key registry.KeyHash) kv.Key {
	return kv.K(prefix, p.String(), key.String())
}

// RecordKey returns the key to watch for changes of the session that has a public key.
func RecordKey(p identity.Principal, key registry.KeyHash) kv.Key {
	return recordKey(sessionPrefix, p, key)
}

// HasLater reports whether an identity has a session that ends after a time.
func HasLater(tx *kv.Tx, p identity.Principal, than time.Time) (bool, error) {
	all, err := kvjson.List[record](tx, kv.K(sessionPrefix, p.String()))
	return slices.ContainsFunc(all, func(r record) bool { return r.Ends.After(than) }), err
}

func countKey(p identity.Principal) kv.Key { return kv.K(countPrefix, p.String()) }

func (r *record) exists() bool { return r.Epoch != 0 }

func (r *record) isValid(epoch uint64, now time.Time) bool {
	return r.Epoch == epoch && !now.After(r.Ends)
}

// get returns the zero record if there is none.
func get(tx *kv.Tx, key kv.Key) (r record, err error) {
	_, err = kvjson.Find(tx, key, &r)
	return r, err
}
