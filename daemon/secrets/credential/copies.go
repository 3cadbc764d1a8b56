package credential

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// A copy marks each of its values under both names. The names between which a value was copied form a family. A destruction looks only
// at the value's own family, so nobody learns whether an unrelated secret has the same value.

const copyPrefix = "secret-copy"

// copyMark says that a value was copied to or from a name. It lasts as long as a version under the name has the value.
type copyMark struct {
	Digest []byte `json:"digest"` // the value's SHA-256
	Secret Handle `json:"secret"`
	Family string `json:"family"`
	// Version is the last one under the name that a copy has read or stored. A value that is given later may be a guess.
	Version uint32 `json:"version"`
}

func (m copyMark) key() kv.Key { return kv.K(copyPrefix, string(m.Digest), m.Secret.String()) }

func findMark(tx *kv.Tx, h Handle, digest [sha256.Size]byte) (m copyMark, exists bool, err error) {
	m = copyMark{Digest: digest[:], Secret: h}
	exists, err = kvjson.Find(tx, m.key(), &m)
	return m, exists, err
}

func (m copyMark) family(tx *kv.Tx) ([]copyMark, error) {
	all, err := kvjson.List[copyMark](tx, kv.K(copyPrefix, string(m.Digest)))
	return slices.DeleteFunc(all, func(other copyMark) bool { return other.Family != m.Family }), err
}

// Original is a version that a caller has read in order to copy it.
type Original struct {
	secret Handle
	number uint32
	values []value
}

// ReadOriginal returns a version for [Change].CopiedFrom. The caller must have checked that the writer has read this version.
func (s *Store) ReadOriginal(ctx context.Context, h Handle, number uint32, stored, now time.Time) (*Original, error) {
	fields, version, err := s.Reveal(ctx, h, number, now)
	defer fields.Wipe()
	if err == nil && !version.Created.Equal(stored) { // another secret has got the name
		err = h.wrapError(ErrChanged)
	}
	return &Original{h, number, valuesIn(Version{}, fields)}, err
}

// noteCopy marks the values that an entry's new version has got from another secret.
func noteCopy(tx *kv.Tx, h Handle, entry keystore.Entry, change Change) error {
	if change.CopiedFrom == nil {
		return nil
	}
	active, _ := entry.Active()
	return change.CopiedFrom.markAll(tx, valuesIn(Version{}, change.Values), h, active.Number)
}

// RecordCopy marks values that a caller would have copied from one version, if another did not have them already.
func (s *Store) RecordCopy(ctx context.Context, from, present *Original, fields Values) error {
	copied := slices.DeleteFunc(valuesIn(Version{}, fields), func(v value) bool { return !slices.ContainsFunc(present.values, v.equals) })
	return s.db.Update(ctx, func(tx *kv.Tx) error { return from.markAll(tx, copied, present.secret, present.number) })
}

func (o *Original) markAll(tx *kv.Tx, values []value, to Handle, number uint32) error {
	for _, given := range values {
		if !slices.ContainsFunc(o.values, given.equals) {
			continue
		}
		if err := o.mark(tx, given, to, number); err != nil {
			return err
		}
	}
	return nil
}

func (o *Original) mark(tx *kv.Tx, copied value, to Handle, number uint32) error {
	source, isKnown, err := findMark(tx, o.secret, copied.digest)
	if err != nil {
		return err
	}
	if !isKnown {
		source.Family = rand.Text()
	}
	target, isKnown, err := findMark(tx, to, copied.digest)
	if err != nil {
		return err
	}
	var marks []copyMark
	if isKnown && target.Family != source.Family { // the two families become one
		if marks, err = target.family(tx); err != nil {
			return err
		}
	}
	target.Version = max(target.Version, number)
	marks = append(marks, target)
	if source.Version < o.number { // otherwise two copies of one secret would conflict
		source.Version = o.number
		marks = append(marks, source)
	}
	for _, m := range marks {
		m.Family = source.Family
		if err := kvjson.Put(tx, m.key(), m); err != nil {
			return err
		}
	}
	return nil
}

// Copy is another secret that has an ended value, because one was copied from the other, perhaps by way of further secrets.
type Copy struct {
	Secret   Handle
	Versions []PastVersion // the newest first
}

// findCopies sets e.Copies and e.marks.
func (e *Ending) findCopies(view *kv.Tx, h Handle, now time.Time) error {
	e.Copies, e.marks = nil, nil
	shared := map[Handle]*Ending{}
	for _, ended := range e.ended {
		own, isCopied, err := findMark(view, h, ended.digest)
		if err != nil {
			return err
		}
		mayBeGuess := !e.MayCompare && ended.since > own.Version && e.authors[ended.since] != byOthers
		if !isCopied || mayBeGuess {
			continue
		}
		family, err := own.family(view)
		if err != nil {
			return err
		}
		e.marks = append(e.marks, own)
		for _, m := range family {
			if shared[m.Secret] == nil {
				shared[m.Secret] = &Ending{}
			}
			shared[m.Secret].ended = append(shared[m.Secret].ended, ended)
		}
	}
	delete(shared, h)
	for other, values := range shared {
		history, _ := ReadHistory(view, other, now) // nobody can read a damaged one
		holders := slices.DeleteFunc(history.All(), func(v PastVersion) bool {
			return !values.isInAny(v.values(view, other), value.equals)
		})
		if len(holders) > 0 {
			e.Copies = append(e.Copies, Copy{other, holders})
		}
	}
	slices.SortFunc(e.Copies, func(a, b Copy) int { return a.Secret.compare(b.Secret) })
	return nil
}

// ForgetCopies deletes the marks of the values that their secrets no longer have. One node of the cluster must call it regularly.
func (s *Store) ForgetCopies(ctx context.Context, now time.Time) error {
	marks, err := kvread.List[copyMark](ctx, s.db, kv.K(copyPrefix))
	return errors.Join(err, s.forgetCopies(ctx, marks, now))
}

func (s *Store) forgetCopies(ctx context.Context, marks []copyMark, now time.Time) (failures error) {
	bySecret := map[Handle][]copyMark{}
	for _, m := range marks {
		bySecret[m.Secret] = append(bySecret[m.Secret], m)
	}
	for h, marks := range bySecret {
		digests, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (map[string]bool, error) { return digestsUnder(tx, h, now) })
		if err == nil {
			unused := slices.DeleteFunc(marks, func(m copyMark) bool { return digests[string(m.Digest)] })
			err = kvwrite.Each(ctx, s.db, unused, keptPerTransaction, deleteMark)
		}
		failures = errors.Join(failures, err)
	}
	return failures
}

func digestsUnder(tx *kv.Tx, h Handle, now time.Time) (map[string]bool, error) {
	history, err := ReadHistory(tx, h, now)
	digests := map[string]bool{}
	for _, version := range history.All() {
		for _, v := range version.values(tx, h) {
			digests[string(v.digest[:])] = true
		}
	}
	return digests, err
}

// deleteMark spares a mark that a later copy has changed.
func deleteMark(tx *kv.Tx, unused copyMark) error {
	var stored copyMark
	_, err := kvjson.Find(tx, unused.key(), &stored)
	if stored.Version == unused.Version {
		tx.Delete(unused.key())
	}
	return err
}
