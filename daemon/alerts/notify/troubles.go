package notify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	eventPrefix = "notify-event"
	// maxTroubles is how many troubles of one source are stored. Further ones wait until these end.
	maxTroubles = 200
	// announcementTime is how long an announcement is in force.
	announcementTime = 24 * time.Hour
	// maxInSeries is how many announcements of one series are made in an hour.
	maxInSeries = 5
)

// storedEvent is an event that has no record elsewhere.
// Its key is notify-event/<source>/<subject>.
type storedEvent struct {
	Subject    string          `json:"subject"`
	Message    channel.Message `json:"message"`
	Namespaces []identity.Name `json:"namespaces,omitempty"`
	// Until is the end of an announcement. A trouble has none.
	Until time.Time `json:"until,omitzero"`
}

func eventKey(source string, subject ...string) kv.Key {
	return kv.K(append([]string{eventPrefix, EventID(source)}, subject...)...)
}

func (n *Notifier) storedEvents(ctx context.Context) (events []Event, err error) {
	stored, err := kvread.List[storedEvent](ctx, n.cfg.DB, kv.K(eventPrefix))
	for _, e := range stored {
		isWaiting := e.Message.Event == Change && e.Message.Details == nil && n.cfg.Clock().Before(e.Message.Time) // see storeChange and ExpectChange
		if !isWaiting && (e.Until.IsZero() || n.cfg.Clock().Before(e.Until)) {
			events = append(events, Event{Message: e.Message, Namespaces: e.Namespaces, isLasting: e.Until.IsZero()})
		}
	}
	return events, err
}

// Trouble is a condition that has no time of its beginning. Its ID identifies the subject, and its Time is ignored.
type Trouble struct {
	Event
	// Patience is how long a leader must see the trouble before it becomes an event.
	Patience time.Duration
}

// Sightings has the times since which one leader has seen the troubles of a source without interruption.
type Sightings map[string]time.Time

// NoteTroubles stores the troubles that have lasted long enough as events, and ends the source's other events. So a trouble has one message
// each time that it begins, whichever node leads. It returns the sightings for the next call, also with an error.
func (n *Notifier) NoteTroubles(ctx context.Context, source string, troubles []Trouble, before Sightings) (Sightings, error) {
	now, seen := n.cfg.Clock().UTC(), Sightings{}
	for _, t := range troubles {
		if seen[t.ID] = before[t.ID]; seen[t.ID].IsZero() || seen[t.ID].After(now) {
			seen[t.ID] = now
		}
	}
	return seen, n.updateEvents(ctx, source, func(tx *kv.Tx, stored []storedEvent) (err error) {
		kept := map[string]bool{}
		for _, e := range stored {
			if seen[e.Subject].IsZero() {
				tx.Delete(eventKey(source, e.Subject))
			} else {
				kept[e.Subject] = true
			}
		}
		for _, t := range troubles {
			if kept[t.ID] || now.Sub(seen[t.ID]) < t.Patience || len(kept) >= maxTroubles {
				continue
			}
			e := storedEvent{Subject: t.ID, Message: t.Message, Namespaces: t.Namespaces}
			e.Message.ID, e.Message.Time, kept[t.ID] = EventID(t.ID, now.UnixNano()), now, true
			err = errors.Join(err, kvjson.Put(tx, eventKey(source, e.Subject), e))
		}
		return err
	})
}

// Announce stores an event about something that is over. Any node may call it, also repeatedly with one ID. A series is bounded, so that a
// node that crashes again and again does not use up a receiver's quota.
func (n *Notifier) Announce(ctx context.Context, series string, event Event) error {
	return n.updateEvents(ctx, series, func(tx *kv.Tx, stored []storedEvent) error {
		recent := 0
		for _, e := range stored {
			switch age := event.Time.Sub(e.Message.Time).Abs(); {
			case e.Subject == event.ID:
				return nil
			case age > announcementTime:
				tx.Delete(eventKey(series, e.Subject))
			case age < time.Hour:
				recent++
			}
		}
		if recent >= maxInSeries {
			return nil
		}
		e := storedEvent{Subject: event.ID, Message: event.Message, Namespaces: event.Namespaces, Until: event.Time.Add(announcementTime)}
		if recent == maxInSeries-1 {
			e.Message.Text += fmt.Sprintf("\nThis has happened %d times within an hour. More often than that, it causes no message.", maxInSeries)
		}
		return kvjson.Put(tx, eventKey(series, e.Subject), e)
	})
}

// updateEvents calls change with the events of a source.
func (n *Notifier) updateEvents(ctx context.Context, source string, change func(*kv.Tx, []storedEvent) error) error {
	return n.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		stored, err := kvjson.List[storedEvent](tx, eventKey(source))
		if err != nil {
			return err
		}
		return change(tx, stored)
	})
}
