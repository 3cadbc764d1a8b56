package policy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
)

// Write stores or deletes one policy.
type Write struct {
	Document
	Deletes bool
	// Expected, if not nil, is the revision that the stored policy must have. 0 means that it must not exist yet.
	Expected *uint64
	// IsStep means that the write is a step of a plan, and so comes from a file.
	IsStep bool
	// Grant is set by [WriteOf]. Without it, the unedited text of a grant still becomes one: see [grant.FromText].
	Grant *grant.Grant
}

// WriteError says which of several writes has failed.
type WriteError struct {
	Err   error
	Index int
}

func (e WriteError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e WriteError) Unwrap() error { return e.Err }

// Put stores one policy with [Store.Write], and returns it.
func (s *Store) Put(ctx context.Context, doc Document, expected *uint64) (Stored, error) {
	if err := s.Write(ctx, Write{Document: doc, Expected: expected}); err != nil {
		return Stored{}, err
	}
	stored, err := s.Get(ctx, doc.Namespace, doc.ID)
	return stored, kv.WrapPostCommitReadError(err)
}

// Delete deletes one policy with [Store.Write].
func (s *Store) Delete(ctx context.Context, namespace, name identity.Name, expected *uint64) error {
	return s.Write(ctx, Write{ID: name, Namespace: namespace, Deletes: true, Expected: expected})
}

// Write validates, stores and deletes policies in one transaction. So no request is decided with only some of the changes. When it
// returns, Current on this node includes them. Errors are [InvalidError], [ErrNotFound], [ErrTooMany], [ErrLastAdministrator],
// [kv.ErrConflict], and those of the replicated store.
func (s *Store) Write(ctx context.Context, writes ...Write) error {
	compiled := make([]*compiledDocument, len(writes)) // nil for a deletion
	guarded := identity.Name{}
	for i, w := range writes {
		var err error
		if w.ID.IsZero() || w.Namespace.IsZero() {
			err = fmt.Errorf("%w: the policy has no name or no namespace", ErrInvalid)
		} else if !w.Deletes {
			compiled[i], err = compileDocument(w.Document)
		}
		if compiled[i] != nil && !w.IsStep { // a folder may keep the file of a permit that has ended
			err = compiled[i].checkNotEnded(s.Clock())
		}
		if err != nil {
			return WriteError{err, i}
		}
		if w.Namespace == systemNamespace {
			guarded = systemNamespace
		}
	}
	err := kvwrite.Update(ctx, s.db, func(tx *kv.Tx) error {
		return s.preventAdminLockout(tx, guarded, func() error { return s.writeAll(tx, writes, compiled, kvwrite.Rehearsal(ctx) != nil) })
	})
	if kvwrite.Rehearsal(ctx) == nil {
		s.reloadAndLog(ctx)
	}
	if errors.Is(err, kv.ErrLimit) {
		return fmt.Errorf("%w: a namespace can hold at most %d policies with a total of %d MiB; delete some first", ErrTooMany, MaxDocuments, MaxBytes>>20)
	}
	return err
}

// writeAll makes the writes in tx. A rehearsal is never applied, so it checks the revisions and the quota itself.
func (s *Store) writeAll(tx *kv.Tx, writes []Write, compiled []*compiledDocument, isRehearsal bool) error {
	if err := writeRecords(tx, writes, compiled, isRehearsal); err != nil {
		return err
	}
	for i, document := range compiled {
		if document == nil {
			continue
		}
		if err := s.checkOlderNodesAccept(tx, document); err != nil {
			return writes[i].failed(err, i)
		}
		if err := s.checkApproversExist(tx, document); err != nil {
			return writes[i].failed(err, i)
		}
	}
	return nil
}

// writeRecords stores and deletes the records of policies, and counts them for the quota. Deletions need nothing in compiled.
func writeRecords(tx *kv.Tx, writes []Write, compiled []*compiledDocument, isRehearsal bool) error {
	growth := map[identity.Name]usage{}
	for i, w := range writes {
		if w.Expected != nil {
			tx.ExpectRevision(w.key(), *w.Expected)
		}
		old, revision, err := tx.Get(w.key())
		exists := err == nil
		switch {
		case errors.Is(err, kv.ErrNotFound) && w.Deletes:
			return WriteError{fmt.Errorf("%w: %s", ErrNotFound, w.fullName()), i}
		case err != nil && !errors.Is(err, kv.ErrNotFound):
			return w.failed(err, i)
		case isRehearsal && w.Expected != nil && *w.Expected != revision:
			return w.failed(kv.ErrConflict, i)
		}
		if err := w.followDisallowed(tx, old); err != nil {
			return WriteError{err, i}
		}
		grown := growth[w.Namespace]
		if exists {
			grown = usage{grown.documents - 1, grown.bytes - len(old)}
		}
		if w.Deletes {
			tx.Delete(w.key())
		} else {
			marks := record{IsForWorkloads: compiled[i].permitsWorkloadActions(), HasSecretChanges: compiled[i].dependsOnSecretChanges()}
			if marks.Grant = w.Grant; w.Grant == nil {
				marks.Grant = grant.FromText(w.Namespace, w.ID, w.Text)
			}
			size := w.put(tx, time.Now(), marks)
			grown = usage{grown.documents + 1, grown.bytes + size}
		}
		growth[w.Namespace] = grown
	}
	for namespace, grown := range growth {
		if err := grown.addToQuota(tx, namespace, isRehearsal); err != nil {
			return err
		}
	}
	return nil
}

func (w Write) failed(err error, index int) error {
	return WriteError{fmt.Errorf("policy %s: %w", w.fullName(), err), index}
}

// put stores the policy with the marks of a record as part of tx, and returns the record's size.
func (d Document) put(tx *kv.Tx, now time.Time, marked record) int {
	marked.Text, marked.Updated = d.Text, now.UTC().Truncate(time.Millisecond)
	value, _ := json.Marshal(marked) // plain fields
	tx.Put(d.key(), value)
	return len(value)
}

// usage is a part of a namespace's quota. As a change, it can be negative.
type usage struct{ documents, bytes int }

// addToQuota adds u to a namespace's counters. Their limits are checked when the change is applied, so that concurrent writers cannot exceed
// them together. checksNow checks them at once too. A change that lowers a counter is always allowed, even above the limit.
func (u usage) addToQuota(tx *kv.Tx, namespace identity.Name, checksNow bool) error {
	add := func(name string, change, limit int64) error {
		counter := kv.K(quotaPrefix, namespace.String(), name)
		switch {
		case change < 0:
			tx.Add(counter, change, kv.NoLowerLimit)
		case change > 0 && checksNow:
			used, err := tx.Counter(counter)
			if err == nil && used+change > limit {
				err = kv.ErrLimit
			}
			return err
		case change > 0:
			tx.Add(counter, change, limit)
		}
		return nil
	}
	return errors.Join(add("documents", int64(u.documents), MaxDocuments), add("bytes", int64(u.bytes), MaxBytes))
}

// IsInvalid reports whether a write has a text that no store accepts.
func (w Write) IsInvalid() bool {
	if w.Deletes {
		return false
	}
	_, err := compileDocument(w.Document)
	return err != nil
}

// After returns the set as it would be after some writes.
func (s *Set) After(writes ...Write) *Set {
	stored := slices.Clone(s.stored)
	for _, w := range writes {
		stored = slices.DeleteFunc(stored, func(one Stored) bool { return one.Namespace == w.Namespace && one.ID == w.ID })
		if !w.Deletes {
			stored = append(stored, Stored{Document: w.Document, IsForWorkloads: true, HasSecretChanges: true})
		}
	}
	if s.clock == nil {
		return Compile(s, stored)
	}
	return compileAt(s, stored, s.clock()) // s can be from long ago, and a written permit can have ended since
}
