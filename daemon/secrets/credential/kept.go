package credential

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/requests/problem"
	"warder/keystore"
	"warder/keystore/kv"
)

// A kept version is a keystore entry of another kind, so no code that reads credentials can find it. The entry's namespace is the secret's
// full name, its name is the version's ID, and its only version has the original's info and time.
const keptKind = "kept-secret"

// maxCopied is the number of bytes after which a transaction copies no further retired version. It then still fits into one batch.
const maxCopied = 1 << 20

var errCannotKeep = problem.Public(problem.IllegalState, "its value is damaged, so the deletion could not be undone",
	problem.Hint("delete it with --destroy"))

// ErrOnlyKept means that a version can be read only after it is restored.
var ErrOnlyKept = problem.Public(problem.KeyDestroyed, "the version's grace period has ended, but it is kept",
	problem.Hint("to make its value active again, run warder secret restore NAME --version NUMBER"))

func isRestorable(tx *kv.Tx, h Handle, number uint32, now time.Time) bool {
	history, err := ReadHistory(tx, h, now)
	if err == nil {
		_, err = history.findRestorable(Selector{Number: number})
	}
	return err == nil
}

// keptInfo is the metadata of a kept version, which is stored as JSON.
type keptInfo struct {
	Order     int       `json:"order"` // rises under one name, whatever the clocks say
	Number    uint32    `json:"number"`
	Removed   time.Time `json:"removed"`              // the start of its recovery window
	WasActive bool      `json:"was_active,omitempty"` // when its secret was deleted
	IsExtra   bool      `json:"extra,omitempty"`      // see [MaxExtras]
	Labels
	Source json.RawMessage `json:"source,omitempty"` // see [Deletion]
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

// endVersions destroys the retired versions that selects chooses, and keeps those for which there is room. isDone is false if the
// transaction cannot take them all.
func (h *History) endVersions(tx *kv.Tx, selects func(keystore.Version) bool) (count int, isDone bool, err error) {
	if err := noteOwnChange(tx, h.entry); err != nil {
		return 0, false, err
	}
	copied := 0
	for _, v := range h.entry.Versions {
		if !selects(v) {
			continue
		}
		if copied >= maxCopied {
			return count, false, nil
		}
		if h.willKeep(v.Number) {
			size, err := h.keep(tx, v, nil)
			if err != nil && !errors.Is(err, errCannotKeep) {
				return 0, false, err
			}
			copied += size
		}
		h.entry, err = keystore.Destroy(tx, h.entry.Ref, v.Number, h.now)
		if err != nil {
			return 0, false, err
		}
		count++
	}
	return count, true, nil
}

// keep copies a version that is about to be destroyed, and returns the size of the copy.
func (h *History) keep(tx *kv.Tx, v keystore.Version, source json.RawMessage) (size int, _ error) {
	material, _, err := keystore.Material(tx, h.entry.Ref, v.Number)
	if errors.Is(err, keystore.ErrDamaged) || errors.Is(err, kv.ErrDamaged) {
		return 0, errCannotKeep
	} else if err != nil {
		return 0, err
	}
	defer material.Wipe()
	info := keptInfo{Number: v.Number, Removed: h.now.UTC(), WasActive: v.State == keystore.Active, Labels: h.Labels, Source: source}
	info.IsExtra = h.isExtra(v)
	if gracePeriodEnded(v, h.now) {
		info.Removed = v.Destroyed
	}
	if len(h.kept) > 0 {
		info.Order = h.kept[len(h.kept)-1].kept.Order + 1
	}
	encoded, err := json.Marshal(info)
	if err != nil {
		return 0, err
	}
	version, _ := fromVersion(v) // ReadHistory has decoded it
	h.kept = append(h.kept, PastVersion{Version: version, kept: info})
	if _, err := keystore.Create(tx, h.Handle.keptRef(version.ID), encoded, material, v.Info, v.Created); err != nil {
		return 0, err
	}
	return material.Len() + len(encoded) + len(v.Info), h.dropOldExtras(tx)
}

// destroyKept destroys all versions that are kept under a name, and returns their number.
func destroyKept(tx *kv.Tx, h Handle) (count int, _ error) {
	for entry, err := range keystore.List(tx, keptKind, h.String()) {
		if err == nil {
			err = keystore.Delete(tx, entry.Ref)
		}
		if err != nil {
			return 0, err
		}
		count++
	}
	return count, nil
}
