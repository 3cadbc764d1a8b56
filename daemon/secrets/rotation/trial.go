package rotation

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

var errTrial = problem.Public(problem.IllegalState, "nothing was stored, because no rotation could start",
	problem.Hint("correct that, and repeat the command; to store the source anyway, add --no-check"))

// trySource tries the rotation of a database's source with a temporary user, before anything is stored. It returns the findings that
// stop no rotation. It skips a request that changes a stored source, so that settings can change while the server is down.
func (s *Store) trySource(ctx context.Context, wanted Record) (notes []string, _ error) {
	var isNew bool
	r, err := kvread.View(ctx, s.DB, func(tx *kv.Tx) (r *Record, err error) { // a view discards what the adoption writes
		r, isNew, err = storedOrAdopted(tx, wanted)
		return r, err
	})
	if err != nil {
		return nil, err
	}
	if !isNew && !reflect.DeepEqual(r.Settings, wanted.Settings) {
		return nil, nil
	}
	var present []database.Login
	if !r.Active.IsManaged {
		present = r.logins(r.Active.Fields)
	}
	limit := stepTimeout
	if deadline, ok := ctx.Deadline(); ok { // the caller must learn what has failed
		limit = time.Until(deadline) * 3 / 4
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	found, err := s.Databases.TrySwitch(limited, r.role(), present)
	faults := found.Texts()
	if len(found.Losses) > 0 {
		faults = append(faults, "give the role what it lacks, or rotate with "+r.startCommand()+" --accept-losses")
	}
	if err != nil {
		faults = append(faults, "a trial of the rotation has failed: "+s.Explain(err))
	}
	if err != nil || len(found.Losses) > 0 {
		return nil, fmt.Errorf("%w: %s", errTrial, strings.Join(faults, "; "))
	}
	return found.Notes, nil
}

// FieldNotes returns what a person who sets a source should know about the secret's fields. It asks no server.
func (s *Store) FieldNotes(ctx context.Context, r *Record) (notes []string) {
	if !r.isDatabase() {
		return nil
	}
	for _, p := range slices.Concat(s.unrotatedLogins(ctx, r), s.CheckFields(ctx, r)) {
		notes = slicesx.AppendNew(notes, p.String())
	}
	return notes
}
