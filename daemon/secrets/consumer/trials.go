package consumer

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file reads the trials that releases 0.7.0 and 0.8.0 have stored. A failure in one still prevents the all-clear, until an
// operator forgets it or its version is replaced.

const trialPrefix = "secret-trial"

// trials has what the programs of one identity have found out about a secret. Version was active at the last change.
type trials struct {
	Secret   credential.Handle  `json:"secret"`
	Identity identity.Principal `json:"identity"`
	Version  Version            `json:"version"`
	Programs map[string]trial   `json:"programs"`
}

func trialsKey(h credential.Handle, who identity.Principal) kv.Key {
	return kv.K(trialPrefix, h.Namespace.String(), h.Name.String(), who.String())
}

// trial is one program's rollout of one version.
type trial struct {
	Version  Version   `json:"version"`
	Good     Version   `json:"good,omitzero"`   // with which the program has last worked
	First    string    `json:"first,omitempty"` // the consumer for whose proof the others wait
	Began    time.Time `json:"began,omitzero"`
	Until    time.Time `json:"until,omitzero"` // when another consumer may become the first
	Proven   time.Time `json:"proven,omitzero"`
	Failures []failure `json:"failures,omitempty"`
}

// failure says that a consumer's program does not work with a version.
type failure struct {
	ID    string    `json:"id"`
	Host  string    `json:"host,omitempty"`
	Cause string    `json:"cause,omitempty"`
	Time  time.Time `json:"time"`
}

// forgetFailure removes the failure that an entry of [Tracker.Failures] stands for.
func forgetFailure(tx *kv.Tx, e Entry) error {
	var all trials
	key := trialsKey(e.Secret, e.Identity)
	if _, err := kvjson.Find(tx, key, &all); err != nil {
		return err
	}
	stored, exists := all.Programs[e.Program]
	if !exists {
		return nil
	}
	stored.Failures = slices.DeleteFunc(stored.Failures, func(f failure) bool { return f.ID == e.ID })
	all.Programs[e.Program] = stored
	return kvjson.Put(tx, key, all)
}

// Failures returns the consumers that have failed with the active version of a secret, or of any for the zero Handle.
func (t *Tracker) Failures(ctx context.Context, only credential.Handle) (entries []Entry, _ error) {
	prefix := kv.K(trialPrefix)
	if only != (credential.Handle{}) {
		prefix = kv.K(trialPrefix, only.Namespace.String(), only.Name.String())
	}
	entries, err := t.failedDependents(ctx, only)
	if err != nil {
		return nil, err
	}
	ofMembers, err := t.failedMembers(ctx, only)
	if err != nil {
		return nil, err
	}
	entries = append(entries, ofMembers...)
	records, err := kvread.List[trials](ctx, t.cfg.DB, prefix)
	for _, r := range records {
		active, err := t.Versions.Active(ctx, r.Secret)
		if err != nil {
			return nil, err
		}
		if !t.cfg.MayRead(ctx, r.Identity, r.Secret) {
			continue
		}
		for program, trial := range r.Programs {
			for _, f := range trial.Failures {
				entries = append(entries, Entry{
					Key: Key{r.Identity, f.ID}, Secret: r.Secret, Version: trial.Version, Since: f.Time, Active: active.Version,
					Host: f.Host, Program: program, State: Failed, Detail: f.Cause, Blocks: true, Good: trial.Good,
				})
			}
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return a.Since.Compare(b.Since) })
	return slices.DeleteFunc(entries, func(e Entry) bool { return e.Version != e.Active }), err
}

// SweepTrials deletes the trials of versions that are no longer active.
func (t *Tracker) SweepTrials(ctx context.Context) error {
	records, err := kvread.List[trials](ctx, t.cfg.DB, kv.K(trialPrefix))
	return errors.Join(err, kvwrite.Each(ctx, t.cfg.DB, records, recordsPerBatch, func(tx *kv.Tx, r trials) error {
		_, findErr := kvjson.Find(tx, trialsKey(r.Secret, r.Identity), &r)
		secret, err := readSecret(tx, r.Secret)
		if activeOf(secret) != r.Version {
			tx.Delete(trialsKey(r.Secret, r.Identity))
		}
		return errors.Join(findErr, err)
	}))
}
