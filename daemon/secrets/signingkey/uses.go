package signingkey

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// useResolution is how old the stored time of an identity's use may get while that identity goes on. It bounds the writes for a
	// fleet in which each device signs with a key of its own.
	useResolution = 10 * time.Minute
	usesPerBatch  = 100

	longPause       = time.Hour   // see [Keys.NoteDecryption]
	firstUseTimeout = time.Second // the most that a decryption waits for the leader
)

// UseKind says what a caller has done with a version. A rewrap is no use.
type UseKind string

// The kinds of use.
const (
	SignedOrEncrypted UseKind = "sign-or-encrypt"
	Decrypted         UseKind = "decrypt"
)

// Use says who used a version, and when. The zero value means that no use is recorded.
type Use struct {
	Identity identity.Principal `json:"identity"`
	Time     time.Time          `json:"time"`
}

// replaces reports whether a use is worth storing in place of the stored one.
func (u Use) replaces(stored Use) bool {
	if u.Identity != stored.Identity {
		return u.Time.After(stored.Time)
	}
	return u.Time.Sub(stored.Time) >= useResolution
}

// UseRef names one kind of use of one version.
type UseRef struct {
	Namespace, Name identity.Name
	Version         uint32
	Kind            UseKind
}

func (r UseRef) key() kv.Key {
	return kv.K("key-use", r.Namespace.String(), r.Name.String(), strconv.FormatUint(uint64(r.Version), 10), string(r.Kind))
}

// pendingUses has the last uses at this node that it has not stored yet.
type pendingUses struct {
	mu   sync.Mutex
	uses map[UseRef]Use
}

// NoteUse remembers a use until [Keys.StoreUses] stores it.
func (k *Keys) NoteUse(ref UseRef, caller identity.Principal) {
	k.note(ref, Use{Identity: caller, Time: k.clock().UTC()})
}

// NoteDecryption is [Keys.NoteUse] for a decryption. It stores the first one after a pause at once, because a restart would otherwise
// lose the only evidence of a rare reader. If that fails, the decryption goes on, and StoreUses tries again.
func (k *Keys) NoteDecryption(ctx context.Context, ref UseRef, caller identity.Principal) {
	use := Use{Identity: caller, Time: k.clock().UTC()}
	if wasPending := k.note(ref, use); wasPending {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, firstUseTimeout)
	defer cancel()
	stored, err := kvread.View(ctx, k.db, func(tx *kv.Tx) (Use, error) { return kvjson.Get[Use](tx, ref.key()) })
	if err == nil && use.Time.Sub(stored.Time) < longPause {
		return
	}
	if isRecording, _ := k.ensureRecording(ctx); isRecording {
		_ = k.db.Update(ctx, func(tx *kv.Tx) error { return storeUse(tx, ref, use) })
	}
}

func (k *Keys) note(ref UseRef, use Use) (wasPending bool) {
	k.pending.mu.Lock()
	defer k.pending.mu.Unlock()
	if k.pending.uses == nil {
		k.pending.uses = map[UseRef]Use{}
	}
	_, wasPending = k.pending.uses[ref]
	k.pending.uses[ref] = use
	return wasPending
}

// StoreUses stores the uses at this node. Each node must call it regularly.
// It drops them while the cluster may have nodes that record none.
func (k *Keys) StoreUses(ctx context.Context) error {
	k.pending.mu.Lock()
	uses := maps.Clone(k.pending.uses)
	k.pending.mu.Unlock()
	isRecording, err := k.ensureRecording(ctx)
	if err == nil && isRecording {
		err = kvwrite.Each(ctx, k.db, slices.Collect(maps.Keys(uses)), usesPerBatch, func(tx *kv.Tx, ref UseRef) error {
			return storeUse(tx, ref, uses[ref])
		})
	}
	if err != nil {
		return err
	}
	k.pending.mu.Lock()
	defer k.pending.mu.Unlock()
	maps.DeleteFunc(k.pending.uses, func(ref UseRef, use Use) bool { return use == uses[ref] })
	return nil
}

func storeUse(tx *kv.Tx, ref UseRef, use Use) error {
	var stored Use
	if _, err := kvjson.Find(tx, ref.key(), &stored); err != nil || !use.replaces(stored) {
		return err
	}
	return kvjson.Put(tx, ref.key(), use)
}

// LastUse returns the last use that the cluster has stored, or that this node has seen since.
func (k *Keys) LastUse(tx *kv.Tx, ref UseRef) (last Use, err error) {
	k.pending.mu.Lock()
	pending := k.pending.uses[ref]
	k.pending.mu.Unlock()
	_, err = kvjson.Find(tx, ref.key(), &last)
	if pending.Time.After(last.Time) {
		last = pending
	}
	return last, err
}

// recordingKey has the time since which all nodes record uses.
func recordingKey() kv.Key { return kv.K("key-use-recording") }

// ensureRecording reports whether all nodes record uses. The first call that finds them able to stores the time.
func (k *Keys) ensureRecording(ctx context.Context) (bool, error) {
	isRecording, err := kvread.View(ctx, k.db, func(tx *kv.Tx) (bool, error) {
		return kvjson.Find(tx, recordingKey(), new(time.Time))
	})
	if err != nil || isRecording {
		return isRecording, err
	}
	err = k.db.Update(ctx, func(tx *kv.Tx) (err error) {
		isRecording, err = k.beginRecording(tx)
		return err
	})
	return isRecording, err
}

// beginRecording stores the time from which all nodes record uses, unless it is stored, and reports whether they do.
func (k *Keys) beginRecording(tx *kv.Tx) (bool, error) {
	if exists, err := kvjson.Find(tx, recordingKey(), new(time.Time)); err != nil || exists {
		return exists, err
	}
	if isOn, err := upgrade.Enabled(tx, version.Release0100); err != nil || !isOn {
		return false, err
	}
	return true, kvjson.Put(tx, recordingKey(), k.clock().UTC())
}
