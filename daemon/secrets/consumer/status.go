package consumer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/group"
	"warder/keystore/kv"
)

// State says what the cluster knows about a consumer's version. warder.v1.ConsumerState describes the states.
type State string

// The states of a consumer.
const (
	Current State = "current"
	Old     State = "old"
	Silent  State = "silent"
	Unknown State = "unknown"
	Failed  State = "failed"
	Down    State = "down"
)

// Entry is a consumer's use of one secret. Without an ID, it stands for the unreported reads of an identity.
type Entry struct {
	Key
	Use
	Active        Version
	Good          Version // with which a failed program has last worked; may be zero
	Host, Program string
	State         State
	Detail        string // explains State; may be empty
	IsRunning     bool   // it was heard lately
	IsDependent   bool   // the consumer reports for this program
	IsPersonal    bool   // a person has read it
	Blocks        bool   // a program may still use an old version
	// QuietSince is when a silent consumer was missed, or when an identity has read the version without a consumer.
	// It is zero if the consumer runs, or if it has left the value somewhere: see [record.hasLeft].
	QuietSince time.Time
	IsUntested bool // it is supervised and current, but has no probe
	// IsOnProbation means that the entry blocks only because its program can still fail with the active version.
	IsOnProbation bool
	// Expires is when a silent consumer leaves the list by itself, or zero.
	Expires time.Time

	group groupKey // in which it has trouble; otherwise zero
}

// String describes the entry on one line.
func (e Entry) String() string {
	who := e.Identity.String()
	if e.ID != "" {
		who = fmt.Sprintf("%s on %s (%s, %s)", cmp.Or(e.Program, "a program"), cmp.Or(e.Host, "an unknown host"), who, e.ID)
	}
	return effect.OneLine(fmt.Sprintf("%s: %s, version %d", who, e.State, e.Version.Number))
}

// Status is who uses one secret.
type Status struct {
	Active  Version
	Entries []Entry
	Doubts  []string // why entries may be missing
}

// Status collects the reads of all nodes, and returns who uses a secret.
func (t *Tracker) Status(ctx context.Context, h credential.Handle) (status Status, err error) {
	for {
		before, err := t.Versions.Active(ctx, h)
		if err == nil {
			status.Doubts, err = t.Collect(ctx)
		}
		if err == nil {
			status.Entries, err = t.List(ctx, h)
		}
		if err != nil {
			return Status{}, err
		}
		after, err := t.Versions.Active(ctx, h)
		if err == nil {
			err = ctx.Err()
		}
		switch {
		case err != nil:
			return Status{}, err
		case after.Revision == 0:
			return Status{}, fmt.Errorf("%w: %s", credential.ErrNotFound, h)
		case after.Version == before.Version: // otherwise a node may have returned the replaced version after it was asked
			status.Active = after.Version
			return status, nil
		}
	}
}

// Holding is a secret that a running consumer has.
type Holding struct {
	Identity identity.Principal
	SignIn   identity.SignInSource
	Program  string // with its host; empty before the consumer's first report
	Secret   credential.Handle
	Fields   []string // none means all; it can have the marks of package envfields
	Uses     []Use    // all of the consumer
}

// Running returns who has a secret and is not silent. If only is zero, it returns that for all secrets. Some may be deleted.
func (t *Tracker) Running(ctx context.Context, only credential.Handle) (holdings []Holding, _ error) {
	err := t.each(ctx, func(c *record) {
		if c.isSilent() {
			return
		}
		for _, use := range c.Uses {
			if only == (credential.Handle{}) || use.Secret == only {
				holdings = append(holdings, Holding{c.Identity, c.SignIn, c.describe(), use.Secret, use.Fields, c.Uses})
			}
		}
	})
	return holdings, err
}

func (c *record) describe() string {
	if c.Program == "" || c.Host == "" {
		return c.Program
	}
	return c.Program + " on " + c.Host
}

func (t *Tracker) reportedUses(ctx context.Context, only credential.Handle) ([]Entry, error) {
	var consumers []*record
	if err := t.each(ctx, func(c *record) { consumers = append(consumers, c) }); err != nil {
		return nil, err
	}
	return t.entriesOf(ctx, consumers, only)
}

// List returns the stored uses of a secret. Failures come first, and then the others that block.
// The zero Handle means all secrets, without the identities whose unreported reads are all of an active version.
func (t *Tracker) List(ctx context.Context, only credential.Handle) ([]Entry, error) {
	now := t.cfg.Clock()
	entries, err := t.reportedUses(ctx, only) // before the readers, which inherit from consumers
	if err != nil {
		return nil, err
	}
	add := func(r *Reader, secret credential.Credential) { entries = append(entries, r.entries(secret, now)...) }
	if only == (credential.Handle{}) {
		err = t.eachOldReader(ctx, add)
	} else {
		err = t.cfg.DB.View(ctx, func(tx *kv.Tx) error { return eachReader(tx, readersOf(only), add) })
	}
	entries, groupsErr := t.addMembers(ctx, entries, only)
	slices.SortFunc(entries, func(a, b Entry) int {
		switch {
		case a.Blocks && !b.Blocks:
			return -1
		case b.Blocks && !a.Blocks:
			return 1
		case a.Secret != b.Secret:
			return cmp.Compare(a.Secret.String(), b.Secret.String())
		case a.Identity != b.Identity:
			return cmp.Compare(a.Identity.String(), b.Identity.String())
		}
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Program, b.Program))
	})
	failures, failuresErr := t.Failures(ctx, only) // after the uses: a consumer reports its failure before its end
	entries = slices.DeleteFunc(entries, func(e Entry) bool { return slices.ContainsFunc(failures, e.isSameProgram) })
	return append(failures, entries...), errors.Join(err, groupsErr, failuresErr)
}

func (e Entry) isSameProgram(other Entry) bool {
	if e.Key != other.Key || e.Secret != other.Secret {
		return false
	}
	if e.IsDependent || other.IsDependent {
		return e.Program == other.Program
	}
	return true
}

func (t *Tracker) entriesOf(ctx context.Context, consumers []*record, only credential.Handle) (entries []Entry, _ error) {
	now, listsAll := t.cfg.Clock(), only == credential.Handle{}
	for _, c := range consumers {
		for _, use := range c.Uses {
			isSelected := listsAll || use.Secret == only
			if !isSelected || t.hasExpired(c, now) {
				continue
			}
			active, err := t.Versions.Active(ctx, use.Secret)
			if err != nil {
				return nil, err
			}
			if use.hasFailedDependent() && !t.cfg.MayRead(ctx, c.Identity, use.Secret) {
				use.Handover = use.WithoutFailures()
			}
			if active.Revision != 0 {
				entries = append(entries, c.entries(use, active.Version, t.endOfSilence(c, now))...)
			}
		}
	}
	return entries, nil
}

func (c *record) entry(use Use, active Version, now time.Time) Entry {
	e := Entry{Key: c.Key, Use: use, Active: active, Host: c.Host, Program: c.Program, Blocks: use.Version != active || use.IsPending}
	ifBlocks := Unknown
	e.State, e.IsRunning = Current, !c.isSilent()
	if !c.hasLeft(use) {
		e.QuietSince = c.SilentSince
	}
	switch {
	case c.HasEnded:
		e.Detail = "it has ended, and has left the value in files or processes"
	case c.isSilent():
		e.State, e.Detail = Silent, "not heard since "+c.SilentSince.Add(-maxSilence).Format(time.RFC3339)
		if !c.isPastMaxAge(now) {
			ifBlocks = Silent
		}
		if c.Expires {
			e.Expires = c.SilentSince.Add(cmp.Or(c.MaxAge, defaultMaxAge))
		}
	case use.IsPending && use.Doubt != "":
		e.Detail = use.Doubt
	case use.IsPending && use.Version != active:
		ifBlocks, e.Detail = Old, "the program has not proven the new version yet"
	case use.IsPending:
		e.Detail = "the program has not taken this version yet"
	case use.Doubt != "" && e.Blocks:
		ifBlocks, e.Detail = Old, "the program cannot take the active version: "+use.Doubt
	case c.Sequence == 0:
		e.Detail = "it has not reported yet"
	case e.Blocks && active.Number != 0 && use.Version.Number >= active.Number:
		ifBlocks, e.Detail = Old, "its version is from before a deletion or a restore"
	default:
		ifBlocks = Old
	}
	if e.Blocks {
		e.State = ifBlocks
	}
	return e
}

// entries returns one entry if the identity has unreported reads: that of its newest old version, or else that of the active one.
func (r *Reader) entries(secret credential.Credential, now time.Time) (found []Entry) {
	if len(secret.Versions) == 0 {
		return nil
	}
	for _, g := range r.unreported(secret) {
		e := Entry{Identity: r.Identity, Secret: r.Credential, Version: g.Version, Since: g.Time, Active: activeOf(secret)}
		e.IsPersonal = g.IsPersonal
		if !g.IsLeft {
			e.QuietSince = g.Time
		}
		switch {
		case g.isOutdated(secret, now.Add(-keepOldReads)), g.Version == e.Active && found != nil:
			continue
		case g.IsPersonal && (r.lastRead(secret).Number == 0 || found != nil && found[0].Blocks):
			continue
		case g.Version == e.Active:
			e.State = Current
		case g.IsPersonal:
			e.State, e.Detail = Old, "a person's read does not block"
		default:
			e.State, e.Blocks, e.Detail = Unknown, true, "Warder cannot see whether that value is still used"
		}
		found = []Entry{e}
	}
	return found
}

// Forget removes the entries of a secret that match, and returns them. A consumer that is still running reports again.
func (t *Tracker) Forget(ctx context.Context, h credential.Handle, matches func(Entry) bool) ([]Entry, error) {
	now := t.cfg.Clock().UTC()
	status, err := t.Status(ctx, h)
	if err != nil {
		return nil, err
	}
	expired, err := t.Expired(ctx, h)
	if err != nil {
		return nil, err
	}
	entries := slices.DeleteFunc(append(status.Entries, expired...), func(e Entry) bool { return !matches(e) })
	return entries, kvwrite.Each(ctx, t.cfg.DB, entries, consumersPerBatch, func(tx *kv.Tx, e Entry) error {
		if e.group != (groupKey{}) {
			return t.changeGroup(ctx, tx, e.group, func(v group.View) { v.Forget(group.Key(e.Key), h.String()) })
		}
		if e.State == Failed && !e.IsDependent {
			return forgetFailure(tx, e)
		}
		if e.ID != "" {
			return update(tx, e.Key, func(c *record, _ bool) bool { return c.forget(e) })
		}
		return updateReader(tx, h, e.Identity, func(r *Reader, _ credential.Credential) {
			r.Forgotten = given{Version: e.Version, Time: now}
			r.Unreported = slices.DeleteFunc(r.Unreported, func(g given) bool { return g.Version.compare(e.Version) <= 0 })
		})
	})
}
