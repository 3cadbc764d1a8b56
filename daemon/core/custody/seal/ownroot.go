package seal

import (
	"context"
	"fmt"
	"slices"

	"warder/hsm"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// OwnRootKeys returns the root keys to which the keyring is sealed for a member. The result is empty if there is no such member.
func OwnRootKeys(tx *kv.Tx, node string) ([]RootKey, error) {
	var member Member
	if found, err := kvjson.Find(tx, memberKey(node), &member); err != nil || !found {
		return nil, err
	}
	return currentAndNextRoots(member), nil
}

// ownRootKeys returns nil if the node cannot read its record, because it has not opened the newest keyring.
func (k *Keeper) ownRootKeys(ctx context.Context) (own []RootKey) {
	_ = k.cfg.DB.View(ctx, func(tx *kv.Tx) (err error) {
		own, err = OwnRootKeys(tx, k.cfg.NodeIdentity.Node)
		return err
	})
	return own
}

// useOwnRootKey makes sure that the node's own root key has opened the keyring. Only the keyring's records say which key that is. So in a
// shared token, a starting node may first use another member's, which proves nothing to a rotation. The caller holds openMu.
func (k *Keeper) useOwnRootKey(ctx context.Context) error {
	token, _ := k.Token() // the keyring can stay open without it
	shared, canShare := token.(hsm.SharedToken)
	if !canShare || k.RootFingerprint() == k.claimedRoot {
		return nil
	}
	own := k.ownRootKeys(ctx)
	if len(own) == 0 {
		return nil
	}
	isOpener := func(key RootKey) bool { return key.Fingerprint().String() == k.RootFingerprint() }
	if !slices.ContainsFunc(own, isOpener) {
		k.forgetRevision()
		if err := k.openNewestKeyring(ctx); err != nil {
			return err
		}
	}
	at := slices.IndexFunc(own, isOpener)
	if at < 0 {
		return fmt.Errorf("%w: the token lacks this node's root key, so rotations wait: replace the node", hsm.ErrKeyNotFound)
	}
	if err := shared.ClaimRootKey(ctx, own[at].Fingerprint()); err != nil {
		return err
	}
	k.claimedRoot = own[at].Fingerprint().String()
	return nil
}

// forgetRevision makes the next call of openNewestKeyring decrypt the keyring, even if it has not changed.
func (k *Keeper) forgetRevision() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.revision = 0
}
