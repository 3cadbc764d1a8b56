package rotation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// NoteRestore makes the values of a restored state unconfirmed. Later rotations may have revoked them.
func NoteRestore(ctx context.Context, db *kv.DB, now time.Time) error {
	const perBatch = 4 // a secret's entry can be large
	all, err := kvread.List[Record](ctx, db, kv.K(prefix))
	return errors.Join(err, kvwrite.Each(ctx, db, all, perBatch, func(tx *kv.Tx, r Record) error {
		if err := r.loadValues(tx); err != nil {
			return err
		}
		if err := r.leaveLock(tx); err != nil {
			return err
		}
		var unknown []machine.Value
		for _, name := range r.spareLogins() {
			unknown = append(unknown, machine.Value{Fields: map[string]string{usernameField: name, passwordField: rand.Text()}, IsManaged: true})
		}
		return r.storeUnconfirmed(tx, now, unknown...)
	}))
}

// ServeUntested replaces [NoteRestore] in a rehearsal, which can reach no source to test a value.
func ServeUntested(ctx context.Context, db *kv.DB) error {
	all, err := kvread.List[Record](ctx, db, kv.K(prefix))
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(r Record) bool { return !r.IsUnconfirmed }) // an earlier restore has marked the others
	return kvwrite.Each(ctx, db, all, 1, func(tx *kv.Tx, r Record) error { return credential.SetUnconfirmed(tx, r.Secret, false) })
}

func (r *Record) storeUnconfirmed(tx *kv.Tx, now time.Time, unknown ...machine.Value) error {
	r.ID, r.WaitsFor = rand.Text(), nil
	r.Restore(now, unknown...)
	return errors.Join(credential.SetUnconfirmed(tx, r.Secret, true), r.store(tx, now))
}

// RestoreWarnings returns what an operator must know about a restored state.
func RestoreWarnings(ctx context.Context, db *kv.DB) ([]string, error) {
	all, err := kvread.List[Record](ctx, db, kv.K(prefix))
	if len(all) == 0 {
		return nil, err
	}
	return []string{fmt.Sprintf("secrets with a source (%d) may have been rotated since the backup: reads of each fail until its source "+
		"accepts the value, and running programs keep theirs; see warder rotation status", len(all))}, err
}

// FindRevocations reports the sources and schedules that a restore would bring back, change or lose.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	before, beforeErr := kvjson.List[*Record](earlier, kv.K(prefix))
	after, err := kvjson.List[*Record](later, kv.K(prefix))
	for _, r := range before {
		if since, _, _ := Find(later, r.Secret); since.Secret != r.Secret || !reflect.DeepEqual(since.Settings, r.Settings) {
			report(fmt.Sprint(r), "was changed or removed")
		}
	}
	for _, r := range after {
		if _, found, _ := Find(earlier, r.Secret); !found && r.ID != "" { // the lists have the errors
			report(fmt.Sprint(r), "was set, and may have revoked the value in the backup")
		}
	}
	return errors.Join(beforeErr, err)
}
