package seal

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// PendingRotation is a stored request to rotate the data keys, because an evicted node or a replaced recovery key still has access to them.
type PendingRotation struct {
	Evicted string    `json:"evicted"` // empty if the recovery key was replaced
	Since   time.Time `json:"since"`
}

// Evict deletes a member's records and seals the keyring to the remaining members. It returns [ErrNoMember] if there is no such member.
// The same batch requests a rotation of the data keys. A running rotation is not enough, because the evicted node may already have its new keys.
// The leader therefore starts another one afterwards.
func (k *Keeper) Evict(ctx context.Context, node string) error {
	return k.updateKeyring(ctx, func(tx *kv.Tx) error {
		var member Member
		if found, err := kvjson.Find(tx, memberKey(node), &member); err != nil || !found {
			return errors.Join(err, ErrNoMember)
		}
		return k.evict(tx, []Member{member})
	})
}

// EvictOthers evicts all members except this node in one batch, and starts the rotation of the data keys. It returns [ErrRotating] if
// another rotation must end first. It can be repeated.
func (k *Keeper) EvictOthers(ctx context.Context) error {
	err := k.updateKeyring(ctx, func(tx *kv.Tx) error {
		members, err := Members(tx)
		if err != nil {
			return err
		}
		self := k.cfg.NodeIdentity.Node
		if findMember(members, self) == nil {
			return ErrNoMember // no HSM could open the keyring afterwards
		}
		if len(members) == 1 {
			return nil
		}
		return k.evict(tx, slices.DeleteFunc(members, func(m Member) bool { return m.Node == self }))
	})
	if err != nil {
		return err
	}
	if err := k.startPendingRotation(ctx); err != nil {
		return err
	}
	_, pending, err := kvread.Find[PendingRotation](ctx, k.cfg.DB, pendingRotationKey())
	if pending {
		return ErrRotating
	}
	return err
}

// evict deletes the records of one or more members, seals the keyring to the remaining ones, and requests a rotation of the data keys.
func (k *Keeper) evict(tx *kv.Tx, members []Member) error {
	all, err := Members(tx)
	if err != nil {
		return err
	}
	remaining := slices.DeleteFunc(all, func(m Member) bool { return findMember(members, m.Node) != nil })
	for _, member := range members {
		deleteMember(tx, member.Node)
		if err := deleteJoinTokens(tx, member); err != nil {
			return err
		}
		if err := k.recordEviction(tx, member); err != nil {
			return err
		}
		if err := recordRemovedKeys(tx, member, remaining); err != nil {
			return err
		}
	}
	if err := kvjson.Put(tx, pendingRotationKey(), PendingRotation{Evicted: members[0].Node, Since: k.cfg.Clock().UTC()}); err != nil {
		return err
	}
	_, err = k.resealKeyring(tx, sameDataKeys, currentAndNextRoots)
	return err
}

// deleteMember deletes all records of a node, except the time of its eviction.
func deleteMember(tx *kv.Tx, node string) {
	tx.Delete(memberKey(node))
	tx.Delete(confirmationKey(node))
	tx.Delete(custodyShareKey(node))
}

// startPendingRotation starts a rotation of the data keys if a [PendingRotation] requests one.
func (k *Keeper) startPendingRotation(ctx context.Context) error {
	if _, pending, err := kvread.Find[PendingRotation](ctx, k.cfg.DB, pendingRotationKey()); err != nil || !pending {
		return err
	}
	if _, err := k.StartRotation(ctx, RotateData, ""); !errors.Is(err, ErrRotating) {
		return err
	}
	return nil // an operator has just started another rotation; this one starts after it
}

// evictionRetention is how long an eviction is remembered. It must be longer than the validity of a node's certificate.
const evictionRetention = 400 * 24 * time.Hour

// EvictionsPrefix returns the key prefix of the eviction records. Every eviction writes one.
func EvictionsPrefix() kv.Key { return kv.K("seal-evicted") }

// recordEviction writes the time of a node's eviction and deletes records that are older than evictionRetention.
func (k *Keeper) recordEviction(tx *kv.Tx, member Member) error {
	evictions, err := readEvictions(tx)
	if err != nil {
		return err
	}
	now := k.cfg.Clock().UTC()
	for other, at := range evictions {
		if k.cfg.SteadyClock().Sub(at) > evictionRetention {
			tx.Delete(evictedKey(other))
			tx.Delete(removalKey(other))
			tx.Delete(removedKeysKey(other))
		} else if earlier, _ := ReadRemoval(tx, other); bytes.Equal(earlier.NodeKey, member.NodeKey) { // that HSM has got the new keys too
			earlier.Stage = inventory.Removed
			err = errors.Join(err, putRemoval(tx, earlier))
		}
	}
	removal := inventory.Removal{Node: member.Node, Time: now, Stage: inventory.Removed, Reached: now, NodeKey: member.NodeKey}
	return errors.Join(err, kvjson.Put(tx, evictedKey(member.Node), now), putRemoval(tx, removal))
}

func readEvictions(tx *kv.Tx) (map[string]time.Time, error) {
	evictions := map[string]time.Time{}
	for item, err := range tx.Scan(EvictionsPrefix()) {
		if err != nil {
			return nil, err
		}
		at, err := kvjson.Decode[time.Time](item.Value)
		if err != nil {
			return nil, err
		}
		parts := item.Key.Parts()
		evictions[parts[len(parts)-1]] = at
	}
	return evictions, nil
}

// Evictions returns the time of each node's last eviction, by node id.
func (k *Keeper) Evictions(ctx context.Context) (map[string]time.Time, error) {
	return kvread.View(ctx, k.cfg.DB, readEvictions)
}

// AddEvictions adds the times of evictions, by node id, and removes those that are older than evictionRetention.
func (i *NodeIdentity) AddEvictions(more map[string]time.Time, now time.Time) {
	kept := map[string]time.Time{}
	for _, evictions := range []map[string]time.Time{i.Evicted, more} {
		for node, at := range evictions {
			if now.Sub(at) <= evictionRetention && !at.Before(kept[node]) {
				kept[node] = at.UTC()
			}
		}
	}
	i.Evicted = nil
	if len(kept) > 0 {
		i.Evicted = kept
	}
}

// EvictedSince reports whether the node was evicted at or after the given time. A certificate that was issued before the eviction
// is invalid.
func (i NodeIdentity) EvictedSince(node string, issued time.Time) bool {
	at, found := i.Evicted[node]
	return found && !issued.After(at)
}
