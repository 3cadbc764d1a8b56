// SPDX-License-Identifier: Apache-2.0

package credential

import (
	"errors"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file tells a secret from a later one of the same name. A grant for one secret stays stored while that is deleted, so that it
// returns with a restore. It ends when the secret is destroyed, or another takes the name. What a client of Vault writes to the deleted
// one's path is no other secret, because such clients expect a write to continue a path.

// endPredecessorsGrants ends the grants from before the last deletion of a name that a new secret takes. Later grants were made for
// the new one.
func endPredecessorsGrants(tx *kv.Tx, h Handle, first Change) error {
	var deleted deletedSecret
	if wasDeleted, err := kvjson.Find(tx, deletedKey(h), &deleted); err != nil || !wasDeleted {
		return err
	}
	if origin := first.Values.Origin(); first.ContinuesPath && origin.Mount == deleted.Mount && origin.Path == deleted.Path {
		return nil
	}
	ended, err := policy.EndGrantsTx(tx, h.Resource(), deleted.At)
	if first.EndedGrants != nil {
		*first.EndedGrants = ended
	}
	return err
}

// endAllGrants ends the grants of a secret that is destroyed.
func endAllGrants(tx *kv.Tx, h Handle) error {
	_, err := policy.EndGrantsTx(tx, h.Resource(), time.Time{})
	return err
}

// vaultPath returns the version's path with its mount. A damaged version has none.
func (v PastVersion) vaultPath(tx *kv.Tx, h Handle) string {
	material, _, err := v.material(tx, h)
	if err != nil {
		return ""
	}
	defer material.Wipe()
	values, _ := decode(material)
	return values.Origin().FullPath()
}

// RestoredPath returns the path in Vault of the version that a selector chooses, or "" if it chooses none.
func (h *History) RestoredPath(tx *kv.Tx, which Selector) string {
	v, err := h.Find(which)
	if err != nil {
		return ""
	}
	return v.vaultPath(tx, h.Handle)
}

// HasKeptVersions reports whether a restore could bring anything back under a name.
func HasKeptVersions(tx *kv.Tx, h Handle) bool {
	for range keystore.List(tx, keptKind, h.String()) { //nolint:errcheck // in doubt, something is kept
		return true
	}
	return false
}

// ReadablePaths returns the paths in Vault of a secret's versions that can be read. A version without a path has "".
func ReadablePaths(tx *kv.Tx, secret policy.Resource) (paths []string, _ error) {
	found := Find(tx, Handle{Namespace: secret.Namespace, Name: secret.Name})
	for _, v := range found.entry.Versions {
		material, _, err := found.usableMaterial(tx, v.Number, time.Now())
		if errors.Is(err, keystore.ErrDestroyed) {
			continue
		}
		if err != nil {
			return nil, err
		}
		values, err := decode(material)
		paths = append(paths, values.Origin().FullPath())
		material.Wipe()
		values.Wipe()
		if err != nil {
			return nil, err
		}
	}
	return paths, found.err
}
