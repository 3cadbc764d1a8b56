package token

import (
	"context"
	"fmt"
	"sync"

	"warder/keystore/kv"
)

// marks has the stored revocations and deletions in memory. Successive views share it, so that a change costs the same however many
// marks there are. Only one load changes it at a time, but requests read its sync.Maps meanwhile.
type marks struct {
	revoked sync.Map // revocation -> struct{}
	deleted sync.Map // Resource -> uint64, the number of its last deletion

	keys         map[kv.Target]any // for each record, its key in one of the two maps
	lastDeletion uint64
}

// loadMarks brings s.marks up to date.
func (s *Service) loadMarks(ctx context.Context) error {
	reset := func() { s.marks = &marks{keys: map[kv.Target]any{}} }
	return s.records.CatchUp(ctx, reset, func(_ *kv.Tx, change kv.Change) error { return s.marks.apply(change) })
}

func (m *marks) apply(change kv.Change) error {
	switch item := change.Item; {
	case item == nil:
		m.revoked.Delete(m.keys[change.Target])
		m.deleted.Delete(m.keys[change.Target])
		delete(m.keys, change.Target)
	case item.Key.Under(revokedPrefix()):
		parts := item.Key.Parts()
		if len(parts) != 3 {
			return fmt.Errorf("the key of a stored revocation has %d parts, want 3", len(parts))
		}
		m.keys[change.Target] = revocation{parts[1], parts[2]}
		m.revoked.Store(m.keys[change.Target], struct{}{})
	case item.Key.Under(deletedPrefix()):
		resource, number, err := parseDeletion(*item)
		if err != nil {
			return err
		}
		m.keys[change.Target] = resource
		m.deleted.Store(m.keys[change.Target], number)
		m.lastDeletion = max(m.lastDeletion, number)
	}
	return nil
}
