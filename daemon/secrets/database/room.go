package database

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database/engine"
	"warder/keystore/kv"
)

// Origin is the start of a program that has asked for a user. It is zero if the caller has not said.
type Origin struct {
	Program string `json:"program,omitempty"` // stays the same when the program starts again
	Start   string `json:"start,omitempty"`
}

// admit stores a new user, if its holder has fewer than limit users of the role, or can spare one.
func (s *Store) admit(ctx context.Context, conn engine.Conn, u User, limit int) error {
	err := s.storeNew(ctx, u, int64(limit))
	for attempt := 0; attempt < 3 && errors.Is(err, kv.ErrLimit); attempt++ { // another request may take the room
		ending, hasRoom, failure := s.makeRoom(ctx, conn, u, limit)
		if failure != nil {
			return failure
		} else if !hasRoom {
			break
		}
		err = s.storeNew(ctx, u, int64(limit+ending))
	}
	if errors.Is(err, kv.ErrLimit) {
		return fmt.Errorf("%w: the limit is %d", ErrTooManyUsers, limit)
	}
	return err
}

// makeRoom ends a user that an earlier start of a program has left, if next needs its room. It returns how many of the holder's users are
// Ending. These do not count, because a standby that does not answer keeps them in that state.
func (s *Store) makeRoom(ctx context.Context, conn engine.Conn, next User, limit int) (ending int, hasRoom bool, err error) {
	own, err := kvread.List[User](ctx, s.cfg.DB, next.Database.key(userPrefix))
	own = slices.DeleteFunc(own, func(u User) bool { return u.Role != next.Role || u.Holder != next.Holder })
	slices.SortFunc(own, func(a, b User) int { return a.Created.Compare(b.Created) })
	lastStart := map[string]string{}
	for _, u := range append(own, next) {
		lastStart[u.Program] = u.Start
		if u.State == Ending {
			ending++
		}
	}
	if err != nil || len(own)-ending < limit {
		return ending, err == nil, err
	}
	left := slices.DeleteFunc(own, func(u User) bool { return u.State != Active || u.Program == "" || u.Start == lastStart[u.Program] })
	if len(left) == 0 {
		return 0, false, nil
	}
	connected, err := conn.Connected(ctx) // a program that has read its user from a file may still use it
	if err != nil {
		return 0, false, serverError(ErrUnavailable, err)
	}
	spare := left[max(0, slices.IndexFunc(left, func(u User) bool { return !slices.Contains(connected, u.Name) }))]
	if err := s.cfg.AuditEnd(ctx, spare); err != nil {
		return 0, false, err
	}
	marked, err := s.markEnding(ctx, []User{spare}, always)
	if err != nil {
		return 0, false, err
	}
	unfinished, err := s.finish(ctx, conn, marked)
	return ending + len(unfinished), true, err
}
