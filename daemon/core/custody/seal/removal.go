package seal

import (
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/inventory"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var errNotRemoved = problem.Public(problem.NotFound, "no node of this name was removed in the last 400 days",
	problem.Hint("first run warder operator remove NODE; after a restore, name any node that the backup had"))

func removalKey(node string) kv.Key { return kv.K("seal-removal", node) }

// ReadRemoval returns what has happened since a node's last eviction.
func ReadRemoval(tx *kv.Tx, node string) (removal inventory.Removal, _ error) {
	evicted, err := LastEviction(tx, node)
	if err != nil {
		return removal, err
	}
	if evicted.IsZero() {
		return removal, fmt.Errorf("%w: %q", errNotRemoved, node)
	}
	keys, err := readRemovedKeys(tx, node)
	if err != nil {
		return removal, err
	}
	_, err = kvjson.Find(tx, removalKey(node), &removal)
	if !removal.Time.Equal(evicted) {
		removal = inventory.Removal{Node: node, Time: evicted, Stage: inventory.Removed, Reached: evicted}
	}
	if _, err := ReadRecovery(tx); errors.Is(err, ErrNoRecovery) { // there is no key to replace
		removal.Stage = max(removal.Stage, inventory.RecoveryReplaced)
	}
	if removal.Token = keys.Token; removal.Token == inventory.TokenShared { // no replacement counts while the node can open the keyring
		removal.Stage = inventory.Removed
	}
	return removal, err
}

func putRemoval(tx *kv.Tx, removal inventory.Removal) error {
	return kvjson.Put(tx, removalKey(removal.Node), removal)
}

// AdvanceRemovals moves the removals that are just before a stage to that stage. Call it in the transaction that replaces the key.
func AdvanceRemovals(tx *kv.Tx, to inventory.Stage, now time.Time) error {
	evictions, err := readEvictions(tx)
	if err != nil {
		return err
	}
	for node := range evictions {
		removal, err := ReadRemoval(tx, node)
		if err == nil && removal.Stage == to-1 {
			removal.Stage, removal.Reached = to, now.UTC()
			err = putRemoval(tx, removal)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// advanceRemovalsAfter runs when a rotation ends. It does not count if an eviction or a new recovery key has requested another one.
func advanceRemovalsAfter(tx *kv.Tx, rotation Rotation) error {
	isRequested, err := kvjson.Find(tx, pendingRotationKey(), &PendingRotation{})
	if err != nil || isRequested || rotation.Kind != RotateData {
		return err
	}
	return errors.Join(secureTokens(tx), AdvanceRemovals(tx, inventory.DataRotated, rotation.Finished))
}
