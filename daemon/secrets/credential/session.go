package credential

import (
	"context"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const endedSessionPrefix = "trading-ended-session"

// EndedSession records that a broker has refused a login with one revision of a credential.
type EndedSession struct {
	Credential Handle    `json:"credential"`
	Revision   uint64    `json:"revision"`
	At         time.Time `json:"at"` // of the first refusal
}

func endedSessionKey(h Handle) kv.Key {
	return kv.K(endedSessionPrefix, h.Namespace.String(), h.Name.String())
}

// NoteLogin notes a broker's answer to a login with a revision of the credential. It writes only if the answer differs from the last one.
func (s *Store) NoteLogin(ctx context.Context, h Handle, revision uint64, isRefused bool, now time.Time) error {
	isNews := func(tx *kv.Tx) (bool, error) {
		var known EndedSession
		_, err := kvjson.Find(tx, endedSessionKey(h), &known)
		return err == nil && (known.Revision == revision) != isRefused, err
	}
	if d, err := s.Get(ctx, h); err != nil || d.Revision != revision {
		return err
	}
	if mustWrite, err := kvread.View(ctx, s.db, isNews); !mustWrite {
		return err
	}
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		if mustWrite, err := isNews(tx); !mustWrite {
			return err
		}
		if !isRefused {
			tx.Delete(endedSessionKey(h))
			return nil
		}
		return kvjson.Put(tx, endedSessionKey(h), EndedSession{h, revision, now})
	})
}

// EndedSessions returns the credentials whose last login was refused, and that have not changed since.
func (s *Store) EndedSessions(ctx context.Context) (ended []EndedSession, err error) {
	all, err := kvread.List[EndedSession](ctx, s.db, kv.K(endedSessionPrefix))
	for _, e := range all {
		if d, err := s.Get(ctx, e.Credential); err == nil && d.Revision == e.Revision {
			ended = append(ended, e)
		}
	}
	return ended, err
}
