package seal

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/base/problem"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// RotationKind says which keys a rotation replaces.
type RotationKind string

// The kinds of rotations.
const (
	RotateRoot RotationKind = "root" // the root keys in the members' HSMs
	RotateData RotationKind = "data" // the data keys in the keyring
)

// Phase is a step of a rotation. The next phase starts when every voter has done its part of the present one.
type Phase string

// The phases. A root rotation passes through collect, verify, drop and done; a data rotation through distribute, activate, reseal,
// drop and done.
const (
	PhaseCollect    Phase = "collect"    // each member generates a new root key in its HSM and publishes the public key
	PhaseVerify     Phase = "verify"     // the keyring is sealed to the old and the new root keys; each member opens it with its new key
	PhaseDistribute Phase = "distribute" // the new data key is in the keyring, but encrypts nothing yet
	PhaseActivate   Phase = "activate"   // the new data key encrypts; the old keys still decrypt
	PhaseReseal     Phase = "reseal"     // all records are encrypted again with the new data key
	PhaseDrop       Phase = "drop"       // the old keys were removed from the sealed keyring
	PhaseDone       Phase = "done"
)

// resealBatch is the number of records that the keeper re-encrypts before it continues with its other work.
const resealBatch = 256

// ErrRotating means that a rotation is running. Until it is done, no other can start and no node can join.
var ErrRotating = problem.Public(problem.Conflict, "a key rotation is running: wait until `warder operator status` shows that it is done, then try again")

// ErrNoRotation means that the cluster's keys have never been rotated.
var ErrNoRotation = problem.Public(problem.NotFound, "there has been no rotation yet")

// Rotation is the replicated record of the last rotation.
type Rotation struct {
	ID       uint64       `json:"id"`
	Kind     RotationKind `json:"kind"`
	Phase    Phase        `json:"phase"`
	Epoch    uint64       `json:"epoch"` // epoch of the sealed keyring that the voters must open before the next phase
	OldKeys  []uint32     `json:"old_keys,omitempty"`
	NewKey   uint32       `json:"new_key,omitempty"`
	Resealed int          `json:"resealed,omitempty"` // the number of records that were encrypted again
	Records  int          `json:"records,omitempty"`  // the number of records with old keys when resealing started
	Node     string       `json:"node,omitempty"`     // the only member whose root key is replaced; empty means all members
	Started  time.Time    `json:"started"`
	Finished time.Time    `json:"finished,omitzero"`
	// AcceptsWeakerKey lets a member publish a root key that is smaller than every present one.
	AcceptsWeakerKey bool `json:"accepts_weaker_key,omitempty"`
	// SkipsBackup keeps the changes before the end of a data rotation out of all later backups, see [Erasure].
	SkipsBackup bool `json:"skips_backup,omitempty"`
}

// Running reports whether the rotation is not done yet.
func (r Rotation) Running() bool { return r.ID != 0 && r.Phase != PhaseDone }

// includesNode reports whether a root rotation replaces this member's key.
func (r Rotation) includesNode(node string) bool { return r.Node == "" || r.Node == node }

// createdKey reports whether the root key was generated for this rotation.
func (r Rotation) createdKey(key RootKey) bool { return r.Kind == RotateRoot && key.Rotation == r.ID }

// RotationStatus is the last rotation and its progress.
type RotationStatus struct {
	Rotation
	Waiting     []string // the voters that have not completed the current phase
	Done, Total int      // progress: counts members in a root rotation, and records in a data rotation
}

// RotationStatus returns the last rotation, or [ErrNoRotation].
func (k *Keeper) RotationStatus(ctx context.Context) (RotationStatus, error) {
	rotation, waiting, members, err := k.rotationProgress(ctx)
	if err != nil {
		return RotationStatus{}, err
	}
	if rotation.ID == 0 {
		return RotationStatus{}, ErrNoRotation
	}
	status := RotationStatus{Rotation: rotation, Waiting: waiting, Done: rotation.Resealed, Total: max(rotation.Records, rotation.Resealed)}
	switch {
	case rotation.Kind == RotateRoot:
		status.Done, status.Total = len(members)-len(waiting), len(members)
	case rotation.Phase == PhaseDrop || rotation.Phase == PhaseDone: // records that changed meanwhile needed no resealing
		status.Done = status.Total
	}
	return status, nil
}

// StartRotation starts a rotation, which the leader then carries out. It returns [ErrRotating] if one is running. If node is not
// empty, a root rotation replaces only that member's key.
func (k *Keeper) StartRotation(ctx context.Context, kind RotationKind, node string) (Rotation, error) {
	return k.startRotation(ctx, Rotation{Kind: kind, Node: node})
}

// StartDataRotation is [Keeper.StartRotation] for the data keys, with [Rotation.SkipsBackup]. pinChangedFor names removed
// nodes that do not know the PIN of their shared token any more.
func (k *Keeper) StartDataRotation(ctx context.Context, skipsBackup bool, pinChangedFor ...string) (Rotation, error) {
	return k.startRotation(ctx, Rotation{Kind: RotateData, SkipsBackup: skipsBackup}, pinChangedFor...)
}

// StartRootRotation is [Keeper.StartRotation] for root keys, which may become weaker if that is accepted.
func (k *Keeper) StartRootRotation(ctx context.Context, node string, acceptsWeakerKey bool) (Rotation, error) {
	return k.startRotation(ctx, Rotation{Kind: RotateRoot, Node: node, AcceptsWeakerKey: acceptsWeakerKey})
}

func (k *Keeper) startRotation(ctx context.Context, wanted Rotation, pinChangedFor ...string) (Rotation, error) {
	var started Rotation
	err := k.updateKeyring(ctx, func(tx *kv.Tx) error {
		var member Member
		if wanted.Node != "" {
			if found, err := kvjson.Find(tx, memberKey(wanted.Node), &member); err != nil || !found {
				return errors.Join(err, ErrNoMember)
			}
		}
		var last Rotation
		if _, err := kvjson.Find(tx, rotationKey(), &last); err != nil {
			return err
		}
		if last.Running() {
			return ErrRotating
		}
		for _, node := range pinChangedFor {
			if err := k.confirmNewPIN(tx, node); err != nil {
				return err
			}
		}
		started = wanted
		started.ID, started.Started = last.ID+1, k.cfg.Clock().UTC()
		if started.Kind == RotateRoot {
			started.Phase = PhaseCollect
			return kvjson.Put(tx, rotationKey(), started)
		}
		tx.Delete(pendingRotationKey()) // evicted nodes cannot open the new key
		started.Phase = PhaseDistribute
		return k.resealForRotation(tx, started.addNewKey, currentRoots, &started)
	})
	return started, err
}

// addNewKey adds the rotation's data key to the keyring. The key encrypts nothing yet.
func (r *Rotation) addNewKey(ring *keyring.Keyring) (grown *keyring.Keyring, err error) {
	for _, key := range ring.DataKeys() {
		r.OldKeys = append(r.OldKeys, key.ID)
	}
	grown, r.NewKey, err = ring.AddDataKey()
	return grown, err
}

// dropOldKeys removes the data keys that the rotation has replaced.
func (r *Rotation) dropOldKeys(tx *kv.Tx, ring *keyring.Keyring) (_ *keyring.Keyring, err error) {
	if err := unwrapBackupKey(tx, ring, r.OldKeys); err != nil {
		return nil, err
	}
	for _, old := range r.OldKeys {
		if ring, err = ring.DropDataKey(old); err != nil {
			return nil, err
		}
	}
	return ring, nil
}
