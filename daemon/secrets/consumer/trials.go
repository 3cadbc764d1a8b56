package consumer

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/daemon/core/kvwrite"
	"warder/daemon/core/upgrade"
	"warder/daemon/secrets/credential"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const trialPrefix = "secret-trial"

// The limits keep a record below [kv.MaxValueSize]. One failure is enough to stop a program's rollout.
const maxPrograms, maxFailures = 32, 8

// trials has what the programs of one identity have found out about one version. A later version replaces it.
type trials struct {
	Secret   credential.Handle  `json:"secret"`
	Identity identity.Principal `json:"identity"`
	Version  Version            `json:"version"`
	Programs map[string]Trial   `json:"programs"`
}

func trialsKey(h credential.Handle, who identity.Principal) kv.Key {
	return kv.K(trialPrefix, h.Namespace.String(), h.Name.String(), who.String())
}

// Trial is one program's rollout of one version. Its methods report whether they have changed it.
type Trial struct {
	First    string    `json:"first,omitempty"` // the consumer for whose proof the others wait
	Began    time.Time `json:"began,omitzero"`
	Until    time.Time `json:"until,omitzero"` // when another consumer may become the first
	Proven   time.Time `json:"proven,omitzero"`
	Failures []Failure `json:"failures,omitempty"`
}

// Failure says that a consumer's program does not work with a version.
type Failure struct {
	ID    string    `json:"id"`
	Host  string    `json:"host,omitempty"`
	Cause string    `json:"cause,omitempty"`
	Time  time.Time `json:"time"`
}

// IsRunning reports whether the first consumer's result is still to come.
func (t *Trial) IsRunning(now time.Time) bool { return t.Proven.IsZero() && t.Until.After(now) }

// Begin makes a consumer the first one, unless there is one, or a result.
func (t *Trial) Begin(id string, limit time.Duration, now time.Time) bool {
	if t.IsRunning(now) || !t.Proven.IsZero() || len(t.Failures) > 0 {
		return false
	}
	t.First, t.Began, t.Until = id, now, now.Add(limit)
	return true
}

// Pass notes a success. It clears the consumer's own failure, and those from before its program has got the version.
func (t *Trial) Pass(id string, began, now time.Time) bool {
	hasCleared := t.clear(func(f Failure) bool { return f.ID == id || f.Time.Before(began) })
	isAwaited := t.First != "" && t.Proven.IsZero()
	if isAwaited {
		t.Proven = now
	}
	return hasCleared || isAwaited
}

// Fail notes a failure. Once it is cleared, the rollout begins again with one replica.
func (t *Trial) Fail(f Failure) bool {
	if slices.ContainsFunc(t.Failures, func(known Failure) bool { return known.ID == f.ID }) {
		return false
	}
	*t = Trial{Failures: append(t.Failures[:min(len(t.Failures), maxFailures-1)], f)}
	return true
}

func (t *Trial) clear(matches func(Failure) bool) bool {
	before := len(t.Failures)
	t.Failures = slices.DeleteFunc(t.Failures, matches)
	return len(t.Failures) < before
}

// UpdateTrial changes a program's trial of a version. It returns nil if that version is not active.
func UpdateTrial(tx *kv.Tx, who identity.Principal, program string, of Use, change func(*Trial) bool) (*Trial, error) {
	var all trials
	_, findErr := kvjson.Find(tx, trialsKey(of.Secret, who), &all)
	secret, err := readSecret(tx, of.Secret)
	if err := errors.Join(findErr, err); err != nil || activeOf(secret) != of.Version {
		return nil, err
	}
	if all.Version != of.Version {
		all = trials{of.Secret, who, of.Version, map[string]Trial{}}
	}
	if _, isKnown := all.Programs[program]; !isKnown && len(all.Programs) >= maxPrograms {
		program = "" // further programs share one trial
	}
	trial := all.Programs[program]
	if !change(&trial) {
		return &trial, nil
	}
	if err := upgrade.Require(tx, version.Release070, "a replica's trial"); err != nil {
		return nil, err
	}
	all.Programs[program] = trial
	return &trial, kvjson.Put(tx, trialsKey(of.Secret, who), all)
}

// Failures returns the consumers that have failed with the active version of a secret, or of any for the zero Handle.
func (t *Tracker) Failures(ctx context.Context, only credential.Handle) (entries []Entry, _ error) {
	prefix := kv.K(trialPrefix)
	if only != (credential.Handle{}) {
		prefix = kv.K(trialPrefix, only.Namespace.String(), only.Name.String())
	}
	records, err := kvread.List[trials](ctx, t.cfg.DB, prefix)
	for _, r := range records {
		active, err := t.Versions.Active(ctx, r.Secret)
		if err != nil {
			return nil, err
		}
		for program, trial := range r.Programs {
			for _, f := range trial.Failures {
				entries = append(entries, Entry{
					Key: Key{r.Identity, f.ID}, Use: Use{Secret: r.Secret, Version: r.Version, Since: f.Time}, Active: active.Version,
					Host: f.Host, Program: program, State: Failed, Detail: f.Cause, Blocks: true,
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
