package rotation

import (
	"slices"
	"time"
)

// A program without a probe can ignore its reload, and open a short session for each request. One look would find a gap between them.
// So the leader watches the replaced login from when its consumers have switched, and a new session starts the overlap again.

const (
	// minWatch is how long a login is watched at least, if its consumers have switched late. A shorter overlap replaces it.
	minWatch = time.Minute
	// maxWatched bounds the record of a rotation.
	maxWatched = 100
)

// Watch is what the leader has seen of the sessions of the login that is to be revoked.
type Watch struct {
	Login string    `json:"login"`
	Since time.Time `json:"since"`
	// Sessions are those of the last look that has found a new one, at Seen.
	Sessions []string  `json:"sessions,omitempty"`
	Seen     time.Time `json:"seen,omitzero"`
	// IsReopened means that something has logged in after the first sessions were seen.
	IsReopened bool `json:"reopened,omitempty"`
}

// watch returns the zero value if the stored one is about an earlier wait.
func (r *Record) watch() Watch {
	if !r.IsWaiting() || r.Watch.Since.Before(r.Activated) {
		return Watch{}
	}
	if !r.awaitsSessions() || r.Watch.Login != r.login(r.Other).Name {
		return Watch{}
	}
	return r.Watch
}

// after returns the watch after a look at a login.
func (w Watch) after(login string, sessions []string, now time.Time) Watch {
	if w.Since.IsZero() {
		w = Watch{Login: login, Since: now}
	}
	sessions = sessions[:min(len(sessions), maxWatched)]
	if slices.ContainsFunc(sessions, func(session string) bool { return !slices.Contains(w.Sessions, session) }) {
		w.IsReopened = len(w.Sessions) > 0
		w.Sessions, w.Seen = sessions, now
	}
	return w
}

// end returns when the login has been watched for long enough. It is in the past for the zero Watch.
func (w Watch) end(overlap time.Duration) time.Time {
	if w.IsReopened { // a short overlap would fit into a gap
		return w.Seen.Add(max(overlap, defaultOverlap))
	}
	return later(w.Since.Add(min(overlap, minWatch)), w.Seen.Add(overlap))
}

// isWatchedClosely reports whether the leader looks at a database's sessions each second. The record needs no values.
func (r *Record) isWatchedClosely(now time.Time) bool {
	last := later(r.Watch.Since, r.Watch.Seen)
	return !last.Before(r.Activated) && now.Sub(last) < defaultOverlap
}
