// Package watch stores alerts, and says how the cluster responds to them.
//
// Package detect finds the reasons for alerts. An [Analyst] brings what all nodes have seen to the leader's detector. [Store.Raise] joins
// findings about the same subject into one alert, so any node may raise it. Package alerts carries out the responses.
package watch

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// MaxAlerts is how many alerts a namespace keeps.
	MaxAlerts = 1000
	// Retention is how long an alert is kept after it was last seen.
	Retention = 90 * 24 * time.Hour
	// MaxSummary is the length of the longest summary, in bytes.
	MaxSummary = 600
	// joinTime is how long after its last finding an open alert takes further ones.
	joinTime = 6 * time.Hour
	// updatePause is the shortest time between two updates of an alert by findings, except by refusals, which the nodes delay themselves.
	updatePause = time.Minute
	maxEvidence = 8

	alertPrefix = "alert"
)

// Errors of this package.
var (
	ErrNotFound = problem.Public(problem.NotFound, "no such alert",
		problem.Hint(`check the ID and the namespace with "warder alert list --all"`))
	ErrInvalid = problem.Public(problem.InvalidArgument, "invalid request about alerts")
	ErrTooMany = problem.Public(problem.LimitReached, "the namespace has too many settings for alerts",
		problem.Hint(`see them with "warder alert settings", and remove some`))
)

// Alert is a stored alert. Its key is alert/<namespace>/<id>.
type Alert struct {
	Namespace  identity.Name      `json:"namespace"`
	ID         string             `json:"id"`
	Subject    string             `json:"subject"` // see [detect.Finding.Subject]
	Kind       detect.Kind        `json:"kind"`
	Identity   identity.Principal `json:"identity,omitzero"`
	Credential string             `json:"credential,omitempty"`
	Symbol     string             `json:"symbol,omitempty"`
	Moved      string             `json:"moved,omitempty"` // see [detect.Finding]
	Summary    string             `json:"summary"`
	HaltAdvice detect.HaltAdvice  `json:"halt_advice,omitzero"`
	Evidence   []detect.Evidence  `json:"evidence,omitempty"`
	Raised     time.Time          `json:"raised"`
	LastSeen   time.Time          `json:"last_seen"`
	Count      uint32             `json:"count"`

	Muted    bool     `json:"muted,omitempty"`
	Response Response `json:"response"`
	// Outcome says what the response has done. It is empty until then.
	Outcome string `json:"outcome,omitempty"`
	// Halted is the scope of the halt that the response has set or found.
	Halted         *risk.Scope        `json:"halted,omitempty"`
	AcknowledgedBy identity.Principal `json:"acknowledged_by,omitzero"`
	Acknowledged   time.Time          `json:"acknowledged,omitzero"`
	Note           string             `json:"note,omitempty"`
}

func alertKey(namespace identity.Name, id string) kv.Key {
	return kv.K(alertPrefix, namespace.String(), id)
}

func (a *Alert) key() kv.Key { return alertKey(a.Namespace, a.ID) }

// IsOpen reports whether the alert needs an operator's attention.
func (a *Alert) IsOpen() bool { return !a.Muted && a.Acknowledged.IsZero() }

// AwaitsResponse reports whether the leader has yet to halt or suspend.
func (a *Alert) AwaitsResponse() bool {
	return a.IsOpen() && a.Outcome == "" && (a.Response == Halt || a.Response == Suspend)
}

// Raise stores a finding as a new alert, or adds it to the alert about the same subject. It returns the alert only if it is new.
func (s *Store) Raise(ctx context.Context, f detect.Finding) (raised *Alert, err error) {
	alert, err := newAlert(&f, s.clock())
	if err != nil {
		return nil, err
	}
	err = s.update(ctx, func(tx *kv.Tx) error {
		raised = nil
		settings, err := ReadSettings(tx, alert.Namespace)
		if err != nil {
			return err
		}
		all, err := kvjson.List[Alert](tx, kv.K(alertPrefix, alert.Namespace.String()))
		if err != nil {
			return err
		}
		a := alert
		isForeign, err := a.isAboutForeigner(tx)
		if err != nil {
			return err
		}
		settings.decide(&a, isForeign)
		slices.SortFunc(all, func(a, b Alert) int { return b.Raised.Compare(a.Raised) })
		if at := slices.IndexFunc(all, func(other Alert) bool { return other.Subject == a.Subject }); at >= 0 {
			if isJoined, err := all[at].join(tx, &a); isJoined || err != nil {
				return err
			}
		}
		if len(all) >= MaxAlerts {
			oldest := slices.MinFunc(all, func(a, b Alert) int {
				return cmp.Or(compareBool(a.IsOpen(), b.IsOpen()), a.LastSeen.Compare(b.LastSeen))
			})
			tx.Delete(oldest.key())
		}
		raised = &a
		return kvjson.Put(tx, a.key(), a)
	})
	if err != nil {
		return nil, err
	}
	return raised, nil
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

func newAlert(f *detect.Finding, now time.Time) (a Alert, err error) {
	var id [6]byte
	_, _ = rand.Read(id[:]) // it never fails
	a = Alert{
		ID: hex.EncodeToString(id[:]), Subject: f.Subject(), Kind: f.Kind, Credential: f.Credential, Symbol: OneLine(f.Symbol),
		Moved: OneLine(f.Moved), Summary: OneLine(f.Summary), HaltAdvice: f.HaltAdvice,
		Evidence: f.Evidence, Raised: now.UTC(), LastSeen: f.Time.UTC(), Count: 1,
	}
	if a.Namespace, err = identity.ParseName(f.Namespace()); err != nil {
		return a, err
	}
	return a, a.Identity.UnmarshalText([]byte(f.Identity))
}

// OneLine removes what could hide or reorder text, and bounds the length.
func OneLine(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, text)
	return strings.ToValidUTF8(text[:min(len(text), MaxSummary)], "")
}

// join adds a later finding to the alert, unless the finding needs an alert of its own.
func (a *Alert) join(tx *kv.Tx, later *Alert) (isJoined bool, err error) {
	pause := later.LastSeen.Sub(a.LastSeen)
	switch {
	case !a.Acknowledged.IsZero():
		return !later.LastSeen.After(a.Acknowledged), nil // another node's report of what was acknowledged
	case pause > joinTime || a.Muted != later.Muted || a.Response != later.Response:
		return false, nil
	}
	if a.Halted != nil { // after a resume, the response must apply again
		if isHalted, err := risk.IsHalted(tx, *a.Halted); !isHalted || err != nil {
			return false, err
		}
	}
	if pause <= 0 || pause < updatePause && !a.Kind.IsRefusal() {
		return true, nil
	}
	a.Count, a.LastSeen, a.Evidence = a.Count+1, later.LastSeen, append(a.Evidence, later.Evidence...)
	if a.Kind.NamesRemedy() { // the cause, and the command that helps, can have changed
		a.Summary, a.HaltAdvice, a.Credential = later.Summary, later.HaltAdvice, later.Credential
	}
	if extra := len(a.Evidence) - maxEvidence; extra > 0 { // keep the first and the last
		a.Evidence = slices.Delete(a.Evidence, maxEvidence/2, maxEvidence/2+extra)
	}
	return true, kvjson.Put(tx, a.key(), a)
}

// List returns the alerts of a namespace, or all alerts if it is zero, in no order.
func (s *Store) List(ctx context.Context, namespace identity.Name) ([]Alert, error) {
	prefix := kv.K(alertPrefix)
	if !namespace.IsZero() {
		prefix = kv.K(alertPrefix, namespace.String())
	}
	return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]Alert, error) { return kvjson.List[Alert](tx, prefix) })
}

// Get returns an alert, or an error that wraps [ErrNotFound].
func (s *Store) Get(ctx context.Context, namespace identity.Name, id string) (Alert, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (Alert, error) { return ReadAlert(tx, namespace, id) })
}

// ReadAlert returns an alert as a transaction sees it, or [ErrNotFound].
func ReadAlert(tx *kv.Tx, namespace identity.Name, id string) (Alert, error) {
	return kvread.Require[Alert](tx, alertKey(namespace, id), fmt.Errorf("%w: %s/%s", ErrNotFound, namespace, id))
}

func (s *Store) change(ctx context.Context, namespace identity.Name, id string, change func(*Alert)) (a Alert, err error) {
	err = s.update(ctx, func(tx *kv.Tx) (err error) {
		if a, err = ReadAlert(tx, namespace, id); err != nil {
			return err
		}
		change(&a)
		return kvjson.Put(tx, a.key(), a)
	})
	return a, err
}

// Acknowledge closes an alert. A second acknowledgement changes nothing.
func (s *Store) Acknowledge(ctx context.Context, namespace identity.Name, id string, by identity.Principal, note string) (Alert, error) {
	if strings.ContainsFunc(note, unicode.IsControl) {
		return Alert{}, fmt.Errorf("%w: the note must be one line", ErrInvalid)
	}
	return s.change(ctx, namespace, id, func(a *Alert) {
		if a.Acknowledged.IsZero() {
			a.Acknowledged, a.AcknowledgedBy, a.Note = s.clock().UTC(), by, note
		}
	})
}

// SetOutcome records what the response to an alert has done. It also stores of.Halted.
func (s *Store) SetOutcome(ctx context.Context, of *Alert, outcome string) error {
	_, err := s.change(ctx, of.Namespace, of.ID, func(a *Alert) { a.Outcome, a.Halted = cmp.Or(a.Outcome, outcome), cmp.Or(a.Halted, of.Halted) })
	return err
}

// DeleteOld deletes the alerts that were last seen longer ago than [Retention].
func (s *Store) DeleteOld(ctx context.Context, now time.Time) error {
	return s.db.DeleteIf(ctx, kv.K(alertPrefix), func(value []byte) bool {
		a, err := kvjson.Decode[Alert](value)
		return err == nil && now.Sub(a.LastSeen) > Retention
	})
}
