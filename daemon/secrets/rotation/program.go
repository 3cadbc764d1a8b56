package rotation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

// reportTime is how long a claim lasts after the program's time limit.
const reportTime = 5 * time.Second

func (r *Record) hasOperation() bool {
	operation, _ := r.Operation()
	return operation != ""
}

func (r *Record) hasDueOperation(now time.Time) bool {
	return r.hasOperation() && !r.DueAt.After(now) && !r.isPaused(now)
}

// HasStep reports whether an agent can claim a step.
func (s *Store) HasStep(ctx context.Context, h credential.Handle) (bool, error) {
	r, err := s.Get(ctx, h)
	if err != nil {
		return false, err
	}
	return r.hasDueOperation(s.Clock()), refuseUnless(!r.isDatabase(), "the source is a database, which needs no agent")
}

// Claim is a step that one agent may run.
type Claim struct {
	Attempt string
	Source  *Record
	Active  credential.Values // all fields of the secret
}

// Claim reserves the due step for a program's time limit. It returns nil if there is none.
func (s *Store) Claim(ctx context.Context, h credential.Handle, limit time.Duration) (claim *Claim, _ error) {
	_, err := s.update(ctx, h, func(tx *kv.Tx, r *Record, now time.Time) (err error) {
		claim = nil
		if r.isDatabase() || !r.hasDueOperation(now) {
			return nil
		}
		if r.Claim(now.Add(limit+reportTime), now) {
			claim = &Claim{Attempt: r.attempt(), Source: r}
			claim.Active, _, err = credential.ActiveValues(tx, h)
		}
		return err
	})
	return claim, err
}

// MayRemoveOrphans reports whether the active value is the only working one that programs may use.
func (s *Store) MayRemoveOrphans(ctx context.Context, r *Record) bool {
	if len(r.Leftovers) > 0 || r.Active.Version > 0 { // a rotation has waited for the consumers of all earlier values
		return len(r.Leftovers) == 0
	}
	status, err := s.Consumers.Status(ctx, r.Secret)
	return err == nil && Judge(Facts{Status: status}).IsClear()
}

// Report stores the result of a claimed step. It ignores a result that is late or repeated.
func (s *Store) Report(ctx context.Context, h credential.Handle, attempt string, result machine.Result) error {
	_, err := s.storeResult(ctx, h, attempt, func(r *Record, now time.Time) {
		if r.Step == machine.Creating && result.Failure == "" {
			result.Failure = r.faultOf(result.Created)
		}
		r.Report(result, now)
	})
	if errors.Is(err, errMovedOn) {
		return nil
	}
	return err
}

// faultOf returns what is wrong with a value that a program has created, or "".
func (r *Record) faultOf(created map[string]string) string {
	if created == nil {
		created = r.Other.Fields
	}
	if !slices.Equal(slices.Sorted(maps.Keys(created)), r.Fields) {
		return "the program must return a value with exactly these fields: " + strings.Join(r.Fields, ", ")
	}
	for _, name := range r.Fields {
		if !isText(created[name]) {
			return fmt.Sprintf("the program has returned a field %s that is empty, or longer than 16 KiB", name)
		}
		isSame := func(v machine.Value) bool { return v.Fields[name] == created[name] }
		if isSame(r.Active) || slices.ContainsFunc(r.Leftovers, isSame) {
			return fmt.Sprintf("the program has not changed the field %s, so revoking the old value could end the new one", name)
		}
	}
	return ""
}
