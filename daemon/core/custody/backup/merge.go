package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/archive"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/keystore"
	"warder/keystore/kv"
)

// RevocationFinder reports the changes between two states that took a right away or destroyed a key. Each package that stores rights or
// keys has a finder. object names what changed, and change says how, such as "was revoked".
type RevocationFinder func(earlier, later *kv.Tx, report func(object, change string)) error

// RevocationKeeper adds to a restored state the revocations that the state of another backup has. It takes no right from that state,
// because an intruder may have added it.
type RevocationKeeper func(context.Context, Merge) error

// KeyKeeper adds to a restored state the keys that a later state has. An intruder may have made them, so it stores them unconfirmed:
// they may decrypt, but they sign nothing, and nothing trusts them.
type KeyKeeper func(context.Context, Merge) error

// LossFinder returns the keys that a later state has, and a restored one lacks.
type LossFinder func(restored, later *kv.Tx) ([]*warderv1.LostKey, error)

// Merge is the input of a [RevocationKeeper] or a [KeyKeeper].
type Merge struct {
	Restored *kv.DB
	// Other is the state of another backup. If the cluster was restored before, it can be from another history.
	Other *kv.Tx
	// IsLater says whether the other backup is the later one.
	IsLater bool
	// IsDescendant says whether Other has grown from the restored state. Only then does a missing record prove a removal.
	IsDescendant bool
	// Readmitted has the identities whose revocations the operator wants undone.
	Readmitted map[identity.Principal]bool
	Now        time.Time
	// Report tells the operator about a kept revocation, as for a [RevocationFinder].
	Report func(object, change string)
	// ReportUnconfirmed tells the operator about a kept key.
	ReportUnconfirmed func(*warderv1.LostKey)
	// ReportKeyless names an identity whose certificate will not work, with the command that issues another.
	ReportKeyless func(who identity.Principal, next string)
}

// comparison compares the restored state of one plan with other backups.
type comparison struct {
	*Restorer
	request  *warderv1.PlanRestoreRequest
	plan     *warderv1.RestorePlan
	job      *job
	restored *sandbox
	emit     func(*warderv1.PlanRestoreResponse)

	readmission readmission
	versions    knownVersions
	keyless     map[identity.Principal]bool // those that are reported
	fork        fork                        // of this restore
}

// run compares all backups of the request, and completes the plan.
func (c *comparison) run(ctx context.Context, opening keys) (err error) {
	if c.readmission, err = c.parseReadmission(ctx); err != nil {
		return err
	}
	countVersions := func(tx *kv.Tx) error { return c.versions.add(tx, c.plan.GetTime().AsTime(), c.cfg.Clock()) }
	if err := c.restored.db.View(ctx, countVersions); err != nil {
		c.noteUnchecked("cannot read the version numbers of all keys and secrets: %v", err)
	}
	c.plan.ComparedUntil = c.plan.GetTime()
	c.fork = fork{Plan: c.plan.GetId(), From: c.plan.GetTime().AsTime(), ReadmitsDevices: c.request.GetReadmitDevices()}
	for _, id := range append([]string{c.request.GetLaterBackupId()}, c.request.GetOtherBackupIds()...) {
		if id == "" {
			continue
		}
		if err := c.compareBackup(ctx, id, opening); err != nil {
			return err
		}
	}
	if err := c.readmission.checkUsed(); err != nil {
		return err
	}
	c.plan.NextVersion = c.versions.next(c.cfg.Clock())
	return c.restored.db.Update(ctx, func(tx *kv.Tx) error {
		if err := keystore.SetLowestNumber(tx, c.plan.GetNextVersion()); err != nil {
			return err
		}
		return beginHistory(tx, c.fork)
	})
}

func (c *comparison) noteUnchecked(format string, args ...any) {
	c.plan.Unchecked = append(c.plan.Unchecked, fmt.Sprintf(format, args...))
}

// compareBackup only notes a fault in the other state, because that fault may be the reason for the restore.
func (c *comparison) compareBackup(ctx context.Context, id string, opening keys) error {
	other, err := archive.Load(ctx, c.files, id)
	if err != nil {
		return err
	}
	switch err := c.compareState(ctx, source{store: c.files, backup: other, keys: opening}); {
	case err != nil && id < c.backup.ID:
		c.noteUnchecked("cannot search the earlier backup %s for revocations: %v", id, err)
	case err != nil:
		c.noteUnchecked("cannot search the later backup %s for revocations: %v", id, err)
		c.plan.ComparedUntil = c.plan.GetTime()
	case id == c.request.GetLaterBackupId():
		c.plan.ComparedUntil = timestamppb.New(other.Time)
	}
	return nil
}

// compareState restores another backup into a second sandbox, and keeps its revocations and keys. For the request's later backup, it also
// reports those that it cannot keep.
func (c *comparison) compareState(ctx context.Context, from source) (err error) {
	dir := filepath.Join(c.cfg.Dir, "later")
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	other, err := from.restoreInto(ctx, c.job, dir)
	if err != nil {
		return err
	}
	defer other.store.Close()
	c.job.begin("looking for later revocations", 0, recordsUnit)
	return other.db.View(ctx, func(tx *kv.Tx) error {
		m := Merge{
			Restored: c.restored.db, Other: tx, IsLater: from.backup.ID >= c.backup.ID, Now: c.cfg.Clock(),
			Report: c.reportKept, ReportKeyless: c.reportKeyless, ReportUnconfirmed: c.reportUnconfirmed,
		}
		err := errors.Join(c.versions.add(tx, from.backup.Time, c.cfg.Clock()), c.keepRevocations(ctx, m, from.backup.ID))
		if from.backup.ID != c.request.GetLaterBackupId() {
			return errors.Join(err, c.keepKeys(ctx, m))
		}
		compare := func(report func(restored, later *kv.Tx) error) error {
			return c.restored.db.View(ctx, func(restored *kv.Tx) error { return report(restored, tx) })
		}
		// The later state lacks the records of unconfirmed keys, which reportUndone would take for deletions.
		return errors.Join(err, compare(c.reportUndone), c.keepKeys(ctx, m), compare(c.reportLosses))
	})
}

func (c *comparison) keepKeys(ctx context.Context, m Merge) (err error) {
	if !m.IsLater {
		return nil
	}
	for _, keep := range c.cfg.KeepKeys {
		err = errors.Join(err, keep(ctx, m))
	}
	return err
}

func (c *comparison) keepRevocations(ctx context.Context, m Merge, otherID string) error {
	readmitsDevices := c.request.GetReadmitDevices()
	err := m.Restored.View(ctx, func(restored *kv.Tx) (err error) {
		if m.IsDescendant, err = isDescendant(restored, c.plan.GetTime().AsTime(), m.Other, m.IsLater); err != nil {
			return err
		}
		if m.Readmitted, err = c.readmission.resolve(c.cfg.Identities, restored, m.Other); err != nil {
			return err
		}
		c.fork.addComparison(otherID, m.Readmitted)
		earlier, err := readmissionsOver(restored, otherID)
		for _, who := range earlier.Readmitted {
			m.Readmitted[who] = true
		}
		readmitsDevices = readmitsDevices || earlier.ReadmitsDevices
		return err
	})
	if err != nil {
		return err
	}
	keepers := c.cfg.Keep
	if !readmitsDevices {
		keepers = slices.Concat(keepers, c.cfg.KeepForDevices)
	}
	for _, keep := range keepers {
		err = errors.Join(err, keep(ctx, m))
	}
	return err
}

func (c *comparison) reportKept(object, change string) {
	c.emit(&warderv1.PlanRestoreResponse{Kept: &warderv1.UndoneRevocation{Object: object, Change: change}})
}

func (c *comparison) reportKeyless(who identity.Principal, next string) {
	if !c.keyless[who] {
		c.keyless[who] = true
		c.emit(&warderv1.PlanRestoreResponse{Keyless: &warderv1.KeylessIdentity{Identity: who.String(), Next: next}})
	}
}

func (c *comparison) reportUndone(restored, later *kv.Tx) error {
	report := func(object, change string) {
		c.emit(&warderv1.PlanRestoreResponse{Undone: &warderv1.UndoneRevocation{Object: object, Change: change}})
	}
	for _, find := range c.cfg.Finders {
		if err := find(restored, later, report); err != nil {
			return err
		}
	}
	return nil
}

// maxAffected is how many identities one message of a plan names.
const maxAffected = 1000

func (c *comparison) reportLosses(restored, later *kv.Tx) error {
	for _, find := range c.cfg.Losses {
		keys, err := find(restored, later)
		if err != nil {
			return err
		}
		for _, key := range keys {
			c.reportLost(key)
		}
	}
	return nil
}

func (c *comparison) reportLost(key *warderv1.LostKey) {
	for _, part := range splitAffected(key) {
		c.emit(&warderv1.PlanRestoreResponse{Lost: part})
	}
}

func (c *comparison) reportUnconfirmed(key *warderv1.LostKey) {
	for _, part := range splitAffected(key) {
		c.emit(&warderv1.PlanRestoreResponse{Unconfirmed: part})
	}
}

// splitAffected returns the messages about one key.
func splitAffected(key *warderv1.LostKey) []*warderv1.LostKey {
	parts := []*warderv1.LostKey{{Object: key.GetObject(), Effect: key.GetEffect(), Next: key.GetNext()}}
	for some := range slices.Chunk(slices.Sorted(slices.Values(key.GetAffected())), maxAffected) {
		parts = append(parts, &warderv1.LostKey{Object: key.GetObject(), Affected: some})
	}
	return parts
}
