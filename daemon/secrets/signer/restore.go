package signer

import (
	"context"
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// A backup cannot know that a key was stolen and dropped later. So a restore makes all keys unconfirmed, with one write however many
// there are: it raises a count that each key must match.
type restoreCount struct {
	Count uint64 `json:"count"`
}

func restoresKey() kv.Key { return kv.K("signer-restores") }

func countRestores(tx *kv.Tx) (uint64, error) {
	var stored restoreCount
	_, err := kvjson.Find(tx, restoresKey(), &stored)
	return stored.Count, err
}

// NoteRestore makes all keys of a restored state unconfirmed. It writes nothing to a state without signers.
func NoteRestore(tx *kv.Tx) error {
	all, err := list(tx, identity.Name{})
	if err != nil || len(all) == 0 {
		return err
	}
	return kvjson.Put(tx, restoresKey(), restoreCount{all[0].restores + 1})
}

// IsUnconfirmed reports whether one of the signer's keys comes from a backup, and no operator has confirmed it since.
func (s *Signer) IsUnconfirmed(k Key) bool { return k.Restores != s.restores }

// NeedsConfirmation reports whether a key is unconfirmed. The signer then signs and exports nothing.
func (s *Signer) NeedsConfirmation() bool { return slices.ContainsFunc(s.Keys, s.IsUnconfirmed) }

// Confirm lets all keys be used again.
func (s *Signer) Confirm() {
	s.Keys = s.Keys[:min(len(s.Keys), maxKeys)] // a further one was meant to replace these, and was never exported
	for i := range s.Keys {
		s.Keys[i].Restores = s.restores
	}
}

func (s *Signer) checkConfirmed() error {
	if s.NeedsConfirmation() {
		return fmt.Errorf("%w: %s", errUnusable, s.restoreTrouble().Warning())
	}
	return nil
}

func (s *Signer) restoreTrouble() attention.Condition {
	return attention.New(fmt.Sprintf("if none of its keys was stolen, run warder signer confirm %[1]s, and otherwise warder signer rotate %[1]s", s.ID),
		"signer %s signs and exports nothing after the restore", s.ID)
}

// RestoreWarnings says which signers a restore of db stops.
func RestoreWarnings(ctx context.Context, db *kv.DB) (warnings []string, _ error) {
	const most = 10
	all, err := Store{DB: db}.List(ctx, identity.Name{})
	for _, s := range all[:min(len(all), most)] {
		warnings = append(warnings, s.restoreTrouble().Warning())
	}
	if len(all) > most {
		warnings = append(warnings, fmt.Sprintf("%d more signers need the same: see warder status afterwards", len(all)-most))
	}
	return warnings, err
}

// FindRevocations reports the signers, keys and URLs that the earlier state has and the later one lacks.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(signerPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Signer](item.Value)
		if err != nil {
			return err
		}
		object := "signer " + before.String()
		if laterValue == nil {
			report(object, "was deleted")
			return nil
		}
		after, err := kvjson.Decode[Signer](laterValue)
		for _, k := range before.Keys {
			if !after.hasKey(k) {
				report("key "+k.ID+" of "+object, "was dropped")
			}
		}
		if after.Settings != before.Settings {
			report(object, "was changed")
		}
		return err
	})
}

// KeepKeys adds to a restored state the signers and keys that a later state has. Like all keys, they are unconfirmed after the restore.
func KeepKeys(ctx context.Context, m backup.Merge) error {
	all, err := list(m.Other, identity.Name{})
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, m.Restored, all, 16, func(tx *kv.Tx, later *Signer) error {
		s, exists, err := find(tx, later.ID)
		if err != nil {
			return err
		}
		if !exists {
			s.Settings = later.Settings
		}
		if s.IsSSH != later.IsSSH { // the name means another signer here
			return nil
		}
		for _, k := range later.Keys {
			wasDropped, err := kvjson.Find(tx, droppedKey(k), new(bool))
			if err != nil {
				return err
			}
			if !wasDropped && s.adopt(k) {
				m.ReportUnconfirmed(&warderv1.LostKey{
					Object: "key " + k.ID + " of signer " + s.String(), Effect: "it signs nothing, and is not exported",
					Next: fmt.Sprintf("unless you made this key, run warder signer drop %s %s before you confirm the signer", s.ID, k.ID),
				})
			}
		}
		if !exists && len(s.Keys) == 0 {
			return nil
		}
		return kvjson.Put(tx, s.key(), s)
	})
}

// adopt adds a key of a later state, and reports whether the signer lacked it and had room. The restored active key stays active.
func (s *Signer) adopt(k Key) bool {
	if s.hasKey(k) || len(s.Keys) >= maxKeys {
		return false
	}
	if k.State == active && s.Active().ID != "" {
		k.State = next
	}
	k.Restores = s.restores // see [NoteRestore]
	s.Keys = append(s.Keys, k)
	return true
}

// FindLostKeys returns the keys of signers that a later state has, and a restored one lacks.
func FindLostKeys(restored, later *kv.Tx) (lost []*warderv1.LostKey, _ error) {
	err := later.EachChanged(kv.K(signerPrefix), restored, func(item kv.Item, restoredValue []byte) error {
		before, _ := kvjson.Decode[Signer](restoredValue) // zero if the signer is new
		after, err := kvjson.Decode[Signer](item.Value)
		for _, k := range after.Keys {
			if !before.hasKey(k) {
				lost = append(lost, &warderv1.LostKey{
					Object: "key " + k.ID + " of signer " + after.String(),
					Effect: "a cloud or SSH server that trusts only this key refuses all new tokens and certificates",
					Next:   "after the restore, give them the output of warder signer export " + after.String(),
				})
			}
		}
		return err
	})
	return lost, err
}

func (s *Signer) hasKey(k Key) bool {
	return slices.ContainsFunc(s.Keys, func(own Key) bool { return own.ID == k.ID })
}

// droppedKey marks a key that a restore must not bring back.
func droppedKey(k Key) kv.Key { return kv.K("signer-dropped", k.ID) }

// noteDropped remembers keys that must not return. Their absence would prove nothing, because a restore also loses newer keys.
func noteDropped(tx *kv.Tx, keys []Key) error {
	for _, key := range keys {
		if err := kvjson.Put(tx, droppedKey(key), true); err != nil {
			return err
		}
	}
	return nil
}

// KeepRevocations removes from a restored state the keys that another state has dropped, also with their signer.
func KeepRevocations(ctx context.Context, m backup.Merge) error {
	all, err := Store{DB: m.Restored}.List(ctx, identity.Name{})
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, m.Restored, all, 16, func(tx *kv.Tx, s *Signer) error {
		theirs, exists, err := find(m.Other, s.ID)
		isSuccessor := m.IsLater && exists && theirs.restores == s.restores // release 0.5.0 noted nothing, but no restore came between
		var dropped []Key
		for _, k := range slices.Clone(s.Keys) {
			isNoted, readErr := kvjson.Find(m.Other, droppedKey(k), new(bool))
			if err == nil {
				err = readErr
			}
			wasDropped := !theirs.hasKey(k) && (isNoted || isSuccessor)
			if err == nil && wasDropped {
				m.Report("key "+k.ID+" of signer "+s.String(), "was dropped")
				dropped, err = append(dropped, k), s.Drop(k.ID)
			}
		}
		switch {
		case err != nil || len(dropped) == 0:
			return err
		case !exists && len(s.Keys) == 0:
			tx.Delete(s.key())
			return noteDropped(tx, dropped)
		}
		if err := noteDropped(tx, dropped); err != nil {
			return err
		}
		return kvjson.Put(tx, s.key(), s)
	})
}
