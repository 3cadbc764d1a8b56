package seal

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// rotationProgress returns the last rotation, the voters that have not completed its current phase, and all members. waiting is empty if
// no rotation is running.
func (k *Keeper) rotationProgress(ctx context.Context) (rotation Rotation, waiting []string, members []Member, err error) {
	confirmations := map[string]KeyringConfirmation{}
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) (err error) {
		if _, err := kvjson.Find(tx, rotationKey(), &rotation); err != nil {
			return err
		}
		if members, err = Members(tx); err != nil {
			return err
		}
		for _, member := range members {
			var confirmation KeyringConfirmation
			if _, err := kvjson.Find(tx, confirmationKey(member.Node), &confirmation); err != nil {
				return err
			}
			confirmations[member.Node] = confirmation
		}
		return nil
	})
	if err != nil || !rotation.Running() {
		return rotation, nil, members, err
	}
	voters, err := k.cfg.Cluster.Voters(ctx)
	if err != nil {
		return rotation, nil, members, err
	}
	if rotation.Kind == RotateRoot && findMember(members, rotation.Node) != nil && !slices.Contains(voters, rotation.Node) {
		voters = append(voters, rotation.Node) // a rotation for one non-voter would otherwise end without it
	}
	for _, voter := range voters {
		member := findMember(members, voter)
		if member == nil || !hasCompletedPhase(rotation, *member, confirmations[voter]) {
			waiting = append(waiting, voter)
		}
	}
	slices.Sort(waiting)
	return rotation, waiting, members, nil
}

// hasCompletedPhase reports whether a member has done its part of the current phase. In PhaseCollect, each affected member must publish
// a new root key. In the other phases, each member must confirm the new keyring.
func hasCompletedPhase(rotation Rotation, member Member, confirmation KeyringConfirmation) bool {
	switch rotation.Phase {
	case PhaseCollect:
		if !rotation.includesNode(member.Node) {
			return true
		}
		// The key that an earlier rotation replaced must be destroyed first: the record has room for only one previous key.
		return member.Previous == nil && member.Next != nil && member.Next.Rotation == rotation.ID
	case PhaseVerify:
		return confirmation.Epoch >= rotation.Epoch && (member.Next == nil || confirmation.Root == member.Next.Fingerprint().String())
	default:
		return confirmation.Epoch >= rotation.Epoch
	}
}

// publishNewRoot generates this node's new root key and publishes the public part. It acts only in PhaseCollect of a root rotation.
func (k *Keeper) publishNewRoot(ctx context.Context) error {
	rotation, _, members, err := k.rotationProgress(ctx)
	if err != nil || rotation.Kind != RotateRoot || rotation.Phase != PhaseCollect || !rotation.includesNode(k.cfg.NodeIdentity.Node) {
		return err
	}
	self := findMember(members, k.cfg.NodeIdentity.Node)
	if self == nil || self.Next != nil && self.Next.Rotation == rotation.ID {
		return nil
	}
	next, err := k.rootKeyForRotation(ctx, rotation)
	if err != nil {
		return fmt.Errorf("generate a new root key: %w", err)
	}
	return k.updateRotation(ctx, rotation, func(tx *kv.Tx, _ *Rotation) error {
		return k.updateOwnMemberRecord(tx, func(m *Member) { m.Next = &next })
	})
}

// rootKeyForRotation generates one root key for each rotation. If publishing it fails, the next call returns the same key: more keys would
// fill the HSM.
func (k *Keeper) rootKeyForRotation(ctx context.Context, rotation Rotation) (RootKey, error) {
	token, err := k.Token()
	if err != nil {
		return RootKey{}, err
	}
	if k.newRoot != nil && k.newRoot.Rotation == rotation.ID {
		return *k.newRoot, nil
	}
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		return CheckStrength(tx, k.cfg.NodeIdentity.Node, token.Info().RootKeyBits(), rotation.AcceptsWeakerKey)
	})
	if errors.Is(err, ErrWeakerKey) {
		err = fmt.Errorf("%w; the rotation waits until you remove hsm.root_key_bits and restart the node", err)
	}
	if err != nil {
		return RootKey{}, err
	}
	if k.generatesROCA {
		return RootKey{}, fmt.Errorf("%w; the rotation waits until you update its firmware and restart the node, or remove the node", ErrROCA)
	}
	next, err := NewRootKey(ctx, token, rotation.ID)
	k.generatesROCA = errors.Is(err, ErrROCA)
	if err != nil {
		return RootKey{}, err
	}
	k.newRoot = &next
	return next, nil
}

// scheduleNewRootKeyRetry makes the next call of open try the new root key again. It acts only in PhaseVerify, while this node still uses its old key.
// That happens if the HSM did not find the new key at the last attempt.
func (k *Keeper) scheduleNewRootKeyRetry(ctx context.Context) error {
	rotation, _, members, err := k.rotationProgress(ctx)
	if err != nil || rotation.Phase != PhaseVerify {
		return err
	}
	self := findMember(members, k.cfg.NodeIdentity.Node)
	if self == nil || self.Next == nil || k.RootFingerprint() == self.Next.Fingerprint().String() {
		return nil
	}
	k.forgetRevision()
	return nil
}

// destroyUnpublishedRoot destroys a root key that this node generated for a rotation but did not publish in time.
func (k *Keeper) destroyUnpublishedRoot(ctx context.Context) error {
	generated := k.newRoot
	if generated == nil {
		return nil
	}
	rotation, _, members, err := k.rotationProgress(ctx)
	if err != nil || rotation.ID == generated.Rotation && rotation.Phase == PhaseCollect {
		return err // publishNewRoot can still publish the key
	}
	self := findMember(members, k.cfg.NodeIdentity.Node)
	if self == nil || !self.hasRootKey(generated.Fingerprint().String()) {
		if err := k.destroyRoot(ctx, *generated); err != nil {
			return err
		}
	}
	k.newRoot = nil
	return nil
}

// destroyRoot destroys a root key in the HSM. It succeeds if the HSM does not have the key.
func (k *Keeper) destroyRoot(ctx context.Context, root RootKey) error {
	token, err := k.Token()
	if err != nil {
		return err
	}
	if err := token.DestroyKey(ctx, root.Fingerprint()); err != nil && !errors.Is(err, hsm.ErrKeyNotFound) {
		return fmt.Errorf("destroy the root key %s: %w", root.Fingerprint(), err)
	}
	return nil
}

// NewRootKey generates a root key in the HSM and returns its public part. rotation is the ID of the rotation that needs the key, or
// 0 for a new node.
func NewRootKey(ctx context.Context, token hsm.Token, rotation uint64) (RootKey, error) {
	key, err := token.CreateRootKey(ctx, fmt.Sprintf("warder-root-%d-%s", rotation, rand.Text()[:8]))
	if err != nil {
		return RootKey{}, err
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return RootKey{}, fmt.Errorf("encode the public root key: %w", err)
	}
	if hasROCA(public) {
		return RootKey{}, errors.Join(ErrROCA, token.DestroyKey(ctx, key.Fingerprint()))
	}
	return RootKey{Public: public, Hash: string(key.Hash()), Rotation: rotation}, nil
}

// destroyPreviousRoot destroys this node's replaced root key. It does nothing until the rotation that replaced the key is done, because some
// nodes may not have opened the new keyring yet. Later rotations do not delay the destruction.
func (k *Keeper) destroyPreviousRoot(ctx context.Context) error {
	rotation, _, members, err := k.rotationProgress(ctx)
	if err != nil {
		return err
	}
	self := findMember(members, k.cfg.NodeIdentity.Node)
	if self == nil || self.Previous == nil || rotation.Running() && rotation.createdKey(self.Root) {
		return nil
	}
	if err := k.retireRoot(ctx, *self.Previous); err != nil {
		return err
	}
	destroyed := self.Previous.Fingerprint()
	return k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		return k.updateOwnMemberRecord(tx, func(m *Member) {
			if m.Previous != nil && m.Previous.Fingerprint() == destroyed {
				m.Previous = nil
			}
		})
	})
}

// retireRoot destroys a replaced root key, unless a restore has taken it over from a former member. The original cluster may still need it.
func (k *Keeper) retireRoot(ctx context.Context, root RootKey) error {
	removed, err := kvread.View(ctx, k.cfg.DB, ListRemovedKeys)
	if err != nil {
		return err
	}
	fingerprint := root.Fingerprint().String()
	if slices.ContainsFunc(removed, func(node RemovedKeys) bool { return slices.Contains(node.Keys, fingerprint) }) {
		return nil
	}
	if err := k.destroyRoot(ctx, root); err != nil {
		return err
	}
	k.cfg.Logger.Info("replaced root key destroyed", "root_key", fingerprint)
	return nil
}

// ownMemberRecord returns this node's member record. found is false if the node was evicted, even if another node has joined with the same
// name since: that node's record has other root keys.
func (k *Keeper) ownMemberRecord(tx *kv.Tx) (member Member, found bool, err error) {
	found, err = kvjson.Find(tx, memberKey(k.cfg.NodeIdentity.Node), &member)
	return member, found && member.hasRootKey(k.RootFingerprint()), err
}

// updateOwnMemberRecord changes this node's member record. It writes nothing if the record stays the same, or if the node was evicted.
func (k *Keeper) updateOwnMemberRecord(tx *kv.Tx, change func(*Member)) error {
	member, found, err := k.ownMemberRecord(tx)
	if err != nil || !found {
		return err
	}
	before := member
	if change(&member); reflect.DeepEqual(member, before) {
		return nil
	}
	return kvjson.Put(tx, memberKey(member.Node), member)
}
