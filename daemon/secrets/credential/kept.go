package credential

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore"
	"warder/keystore/kv"
)

// A kept version is a keystore entry of another kind, so no code that reads credentials can find it. The entry's namespace is the secret's
// full name, its name is the version's ID, and its only version has the original's info and time.
const keptKind = "kept-secret"

// A transaction that stays within these limits fits into one batch.
const (
	maxCopied          = 1 << 20 // bytes after which it copies no further retired version
	keptPerTransaction = 128     // kept versions that it creates, changes or destroys
)

// firstOrder is above each [keptInfo].Order of release 0.9.0, which has counted the kept versions.
const firstOrder = 1 << 32

var errCannotKeep = problem.Public(problem.IllegalState, "its value is damaged, so the deletion could not be undone",
	problem.Hint("delete it with --destroy"))

// ErrOnlyKept means that a version can be read only after it is restored.
var ErrOnlyKept = problem.Public(problem.KeyDestroyed, "the version's grace period has ended, but it is kept",
	problem.Hint("to make its value active again, run warder secret restore NAME --version NUMBER"))

func isRestorable(tx *kv.Tx, h Handle, number uint32, now time.Time) bool {
	history, err := ReadHistory(tx, h, now)
	if err != nil {
		return false
	}
	v, err := history.findRestorable(Selector{Number: number})
	return err == nil && !v.IsDeleted
}

// keptInfo is the metadata of a kept version, which is stored as JSON.
type keptInfo struct {
	Order     int64     `json:"order"` // rises under one name, whatever the clocks say
	Number    uint32    `json:"number"`
	Removed   time.Time `json:"removed"`              // the start of its recovery window
	WasActive bool      `json:"was_active,omitempty"` // when its secret was deleted
	IsExtra   bool      `json:"extra,omitempty"`      // see [planThinning]
	// SpansFullHour is the result of [spansFullHour].
	SpansFullHour bool `json:"full_hour,omitempty"`
	Labels
	Source json.RawMessage `json:"source,omitempty"` // see [Deletion]
}

func (i keptInfo) encode() []byte {
	encoded, _ := json.Marshal(i) // Source is JSON, and the time has passed the keystore's check
	return encoded
}

func (h Handle) keptRef(id string) keystore.Ref {
	return keystore.Ref{Kind: keptKind, Namespace: h.String(), Name: id}
}

func fromKeptEntry(entry keystore.Entry) (v PastVersion, err error) {
	if err := json.Unmarshal(entry.Info, &v.kept); err != nil {
		return v, fmt.Errorf("%w: cannot decode the record of %s: %w", ErrInvalid, entry.Ref, err)
	}
	stored, _ := entry.Active()
	stored.Number = v.kept.Number
	v.Version, err = fromVersion(stored)
	v.ID, v.State, v.IsKept = entry.Ref.Name, keystore.Destroyed, true
	return v, err
}

// versionEnder destroys versions of one credential, and keeps those of a secret for the recovery window. It reads no kept version.
type versionEnder struct {
	name   Handle
	entry  keystore.Entry // as the transaction has it
	info   entryInfo
	window time.Duration
	now    time.Time
}

func newVersionEnder(tx *kv.Tx, h Handle, entry keystore.Entry, now time.Time) (*versionEnder, error) {
	info, err := infoOf(entry)
	if err != nil {
		return nil, err
	}
	window, _, err := RecoveryWindow(tx)
	return &versionEnder{h, entry, info, window, now}, err
}

func (e *versionEnder) keeps() bool { return e.window > 0 && e.info.Profile == Static }

// endRetired ends the retired versions that selects chooses. isDone is false if the transaction cannot take them all.
func (e *versionEnder) endRetired(tx *kv.Tx, selects func(keystore.Version) bool) (count int, isDone bool, err error) {
	copied := 0
	for _, v := range e.entry.Versions {
		if v.State != keystore.Retired || !selects(v) {
			continue
		}
		if copied >= maxCopied || count >= keptPerTransaction {
			return count, false, nil
		}
		if e.keeps() {
			size, err := e.keep(tx, v, nil)
			if err != nil && !errors.Is(err, errCannotKeep) {
				return 0, false, err
			}
			copied += size
		}
		e.entry, err = keystore.Destroy(tx, e.entry.Ref, v.Number, e.now)
		if err != nil {
			return 0, false, err
		}
		count++
	}
	return count, true, nil
}

// keep copies a version that is about to be destroyed, and returns the size of the copy.
func (e *versionEnder) keep(tx *kv.Tx, v keystore.Version, source json.RawMessage) (size int, _ error) {
	material, _, err := keystore.Material(tx, e.entry.Ref, v.Number)
	if errors.Is(err, keystore.ErrDamaged) || errors.Is(err, kv.ErrDamaged) {
		return 0, errCannotKeep
	} else if err != nil {
		return 0, err
	}
	defer material.Wipe()
	version, err := fromVersion(v)
	if err != nil {
		return 0, errCannotKeep
	}
	info := keptInfo{
		Order: firstOrder + int64(v.Number), Number: v.Number, Removed: e.now.UTC(), WasActive: v.State == keystore.Active,
		SpansFullHour: spansFullHour(v.Created, cmp.Or(v.Retired, e.now)), Labels: e.info.Labels, Source: source,
	}
	if gracePeriodEnded(v, e.now) {
		info.Removed = v.Destroyed
	}
	encoded := info.encode()
	_, err = keystore.Create(tx, e.name.keptRef(version.ID), encoded, material, v.Info, v.Created)
	return material.Len() + len(encoded) + len(v.Info), err
}

// destroyKept destroys all versions that are kept under a name, and returns their number.
func destroyKept(tx *kv.Tx, h Handle) (count int, _ error) {
	kept, err := kvread.Collect(keystore.List(tx, keptKind, h.String()), func(e keystore.Entry) (keystore.Ref, error) { return e.Ref, nil })
	if err != nil {
		return 0, err
	}
	return len(kept), deleteKeptIn(tx, kept)
}
