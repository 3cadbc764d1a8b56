package exchangekey

import (
	"fmt"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// Key is a credential's active version.
type Key struct {
	Destination
	// ID differs for each version, and for a later credential of the same name. Unlike the revision, nothing else changes it.
	ID     string
	Fields *secretfield.Fields // shared; do not wipe them
}

// ActiveKey returns a credential's active version as a transaction sees it. Its errors include [credential.ErrNotFound]
// and keystore.ErrNoActiveVersion.
func (s *Store) ActiveKey(tx *kv.Tx, h credential.Handle) (Key, error) {
	entry, err := keystore.Get(tx, h.Ref())
	if err != nil {
		return Key{}, h.WrapError(err)
	}
	active, isCached := s.cached(h, entry.Revision)
	if !isCached {
		active, err = s.newSigner(tx, entry)
	}
	version, _ := entry.Active() // newSigner fails without one
	return Key{active.Destination, fmt.Sprintf("%d@%d", version.Number, version.Created.UnixNano()), active.fields}, h.WrapError(err)
}
