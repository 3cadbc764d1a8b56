package source

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/effect"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

const (
	maxReasons = 10
	// minCopied is the length from which a value within another field is no coincidence.
	minCopied = 8
)

// finishIfClear ends the wait if nothing may use the other value. Otherwise it stores the reasons.
func (s *Store) finishIfClear(ctx context.Context, r *Record, collect func() ([]string, error)) (*Record, error) {
	reasons, err := s.reasonsToWait(ctx, r, collect)
	if err != nil {
		reasons = []string{"a check that has failed: " + s.Explain(err)}
	}
	if len(reasons) > maxReasons {
		reasons = append(reasons[:maxReasons], fmt.Sprintf("%d more", len(reasons)-maxReasons))
	}
	change := func(r *Record, _ time.Time) { r.WaitsFor = reasons }
	if len(reasons) == 0 {
		change = func(r *Record, now time.Time) { r.Finish(now) }
		if err := s.Audit(ctx, "FinishRotation", r.Secret); err != nil {
			return nil, err
		}
	} else if slices.Equal(reasons, r.WaitsFor) {
		return r, nil
	}
	return s.updateAttempt(ctx, r.Secret, r.attempt(), change)
}

// deadline returns when the wait ends in any case, or zero.
func (r *Record) deadline() time.Time {
	if limit := cmp.Or(r.Urgency.RevokeAfter, r.Settings.RevokeAfter); limit > 0 {
		return r.Activated.Add(limit)
	}
	return time.Time{}
}

func (s *Store) reasonsToWait(ctx context.Context, r *Record, collect func() ([]string, error)) (reasons []string, _ error) {
	now := s.Clock()
	if deadline := r.deadline(); !deadline.IsZero() && !deadline.After(now) {
		return nil, nil
	}
	doubts, collectErr := collect()
	entries, listErr := s.Consumers.List(ctx, r.Secret)
	copies, err := s.copiesOfOther(ctx, r)
	if err := cmp.Or(collectErr, listErr, err); err != nil {
		return nil, err
	}
	for _, doubt := range doubts {
		reasons = append(reasons, "missing reads ("+doubt+")")
	}
	reasons = append(reasons, copies...)
	for _, e := range entries {
		isEarlier := e.Version.Number < r.Other.Version && e.Version.Stored < r.Other.Stored.UnixNano()
		if e.Blocks && !isEarlier && !slices.Contains(r.Urgency.ExposedTo, e.Identity) {
			reasons = append(reasons, describe(e))
		}
	}
	overlap := cmp.Or(r.Settings.Overlap, defaultOverlap)
	end := r.Activated.Add(min(overlap, cmp.Or(r.Urgency.RevokeAfter, r.Settings.RevokeAfter, overlap)))
	if end.After(now) && len(r.Other.Fields) > 0 {
		reasons = append(reasons, "the end of the overlap at "+end.Format(time.RFC3339))
	}
	if len(reasons) > 0 || !r.isDatabase() || !r.Other.IsManaged || len(r.Urgency.ExposedTo) > 0 {
		return reasons, nil
	}
	hasSessions, err := s.Databases.HasSessions(ctx, r.login(r.Other))
	if hasSessions {
		reasons = []string{"open sessions of the login " + r.login(r.Other).Name}
	}
	return reasons, err
}

func describe(e consumer.Entry) string {
	who := e.Identity.String()
	if e.ID != "" {
		who = fmt.Sprintf("%s on %s (%s, %s)", cmp.Or(e.Program, "a program"), cmp.Or(e.Host, "an unknown host"), who, e.ID)
	}
	return effect.OneLine(fmt.Sprintf("%s: %s, version %d", who, e.State, e.Version.Number))
}

// copiesOfOther finds the fields, such as a URL, through which even a current consumer would use the value that is to be revoked.
// A field that must not be compared counts as a copy if it was stored while that value was active.
func (s *Store) copiesOfOther(ctx context.Context, r *Record) (reasons []string, _ error) {
	err := s.DB.View(ctx, func(tx *kv.Tx) error {
		values, active, err := credential.ActiveValues(tx, r.Secret)
		if err != nil {
			return err
		}
		defer values.Wipe()
		isGuess, guessed, err := credential.Guessed(active)
		mayBeCopy := guessed.Before(r.Activated) && (r.Other.Version == 0 || !guessed.Before(r.Other.Stored))
		for replaced, old := range r.Other.Fields {
			isSecret := replaced != usernameField && old != r.Active.Fields[replaced]
			for name, value := range values {
				switch {
				case !isSecret, slices.Contains(r.Fields, name):
				case isGuess(name) && mayBeCopy:
					reasons = append(reasons, fmt.Sprintf("an update of the field %s, which may contain the replaced %s", name, replaced))
				case !isGuess(name) && contains(string(value.Reveal()), old):
					reasons = append(reasons, fmt.Sprintf("an update of the field %s, which contains the replaced %s", name, replaced))
				}
			}
		}
		return err
	})
	slices.Sort(reasons)
	return reasons, err
}

// contains finds a short password only in a URL.
func contains(field, password string) bool {
	if len(password) < minCopied {
		password = ":" + password + "@"
	}
	decoded, _ := url.PathUnescape(field) // it may be no URL
	return strings.Contains(field, password) || strings.Contains(decoded, password)
}
