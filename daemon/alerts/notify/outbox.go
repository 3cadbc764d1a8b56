package notify

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// A message is tried while its event is in force. After that, it is given up once it has had MaxAttempts, and is minPatience old.
	MaxAttempts = 7
	minPatience = 30 * time.Minute
	// The pauses between attempts grow from firstPause by the factor 3.
	firstPause = 5 * time.Second
	maxPause   = time.Minute
	// late is the delay from which a message states the time of its event.
	late = 5 * time.Minute
	// claimTime is how long an attempt without a stored result holds back the next one. It is longer than sending and storing take.
	claimTime = 3 * channel.Timeout
	// maxMessages is how many messages a receiver keeps. Further events wait while they are in force.
	maxMessages = 1500
	// keepEnded is how long a message outlasts its event's beginning, so that a leader that lags does not send it again.
	keepEnded = time.Hour
	// maxNew is how many messages one transaction adds.
	maxNew = 100
	// recheck is how often the leader looks at a receiver without news.
	recheck = time.Minute
)

// Event is something in force that receivers should know.
type Event struct {
	// Message has an ID that is the same on every node and at every time. Make it with [EventID].
	channel.Message
	// Namespaces are those whose receivers get the event, besides "system". If there is none, every receiver gets it.
	Namespaces []identity.Name
	// Except are namespaces whose receivers do not get the event in any case.
	Except []identity.Name
	// IsOld means that the event is not worth a new message. One that waits already is still tried.
	IsOld bool
	// isLasting means that a receiver gets the event also if it was added later.
	isLasting bool
}

// EventID derives an ID from what identifies an event.
func EventID(parts ...any) string {
	digest := sha256.Sum256(fmt.Appendln(nil, parts...))
	return hex.EncodeToString(digest[:16])
}

func (r *Receiver) wants(e *Event) bool {
	return slices.Contains(r.AllEvents(), e.Event) && (e.isLasting || !e.Time.Before(r.Since)) && !slices.Contains(e.Except, r.Namespace) &&
		(len(e.Namespaces) == 0 || r.Namespace.String() == "system" || slices.Contains(e.Namespaces, r.Namespace))
}

// delivery is a message for one receiver. Its key is notify-message/<namespace>/<receiver>/<id>.
type delivery struct {
	Message  channel.Message `json:"message"` // only its ID and time once it has ended
	Attempts int             `json:"attempts,omitempty"`
	Next     time.Time       `json:"next,omitzero"`
	Ended    bool            `json:"ended,omitempty"`
	// Served are the mailboxes that have the message already.
	Served []string `json:"served,omitempty"`
}

func (d *delivery) end() {
	d.Ended, d.Served, d.Message = true, nil, channel.Message{ID: d.Message.ID, Time: d.Message.Time}
}

// workers has one goroutine for each receiver with work, so that a dead receiver delays no other.
type workers struct {
	sync.WaitGroup

	mu     sync.Mutex
	states map[kv.Key]*workerState // guarded by mu
}

type workerState struct {
	isBusy bool
	// While the receiver and its events have this digest, it has no work before idleUntil.
	events    string
	idleUntil time.Time
	err       error
}

// Step starts at most one attempt for each receiver, and does not wait for it. It returns the errors of the store since its last call.
// The leader calls it every second. It is safe if two nodes do so.
func (n *Notifier) Step(ctx context.Context) (failures error) {
	receivers, err := n.List(ctx, identity.Name{})
	if err != nil || len(receivers) == 0 {
		return err
	}
	events, failures := n.cfg.Events(ctx)
	stored, err := n.storedEvents(ctx)
	events, failures = slices.Concat(events, stored), errors.Join(failures, err)
	isComplete := failures == nil
	w, now := &n.workers, n.cfg.Clock()
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.states
	w.states = make(map[kv.Key]*workerState, len(receivers))
	for _, r := range receivers {
		state := before[r.key()]
		if state == nil {
			state = &workerState{}
		}
		w.states[r.key()] = state
		wanted := wantedEvents{byID: map[string]*Event{}, isComplete: isComplete}
		for i := range events {
			if r.wants(&events[i]) {
				wanted.byID[events[i].ID] = &events[i]
			}
		}
		failures, state.err = errors.Join(failures, state.err), nil
		digest := EventID(r.Since, r.Server, r.History.IsStopped, r.History.PausedUntil, slices.Sorted(maps.Keys(wanted.byID)))
		if state.isBusy || state.events == digest && now.Before(state.idleUntil) && state.idleUntil.Sub(now) <= 2*recheck {
			continue
		}
		state.isBusy = true
		w.Go(func() {
			idleUntil, err := n.serve(ctx, r, wanted)
			w.mu.Lock()
			defer w.mu.Unlock()
			if *state = (workerState{err: err}); err == nil {
				state.events, state.idleUntil = digest, idleUntil
			}
		})
	}
	return failures
}

// Wait waits for the attempts that Step has started.
func (n *Notifier) Wait() { n.workers.Wait() }

// wantedEvents are the events in force that a receiver has chosen.
type wantedEvents struct {
	byID       map[string]*Event
	isComplete bool // otherwise, an event that is missing may be in force nevertheless
}

// serve makes one attempt if one is due. Otherwise it returns when to look again.
func (n *Notifier) serve(ctx context.Context, r Receiver, wanted wantedEvents) (idleUntil time.Time, err error) {
	limited, cancel := context.WithTimeout(ctx, claimTime)
	defer cancel()
	var claimed *delivery
	var lost uint32
	now := n.cfg.Clock()
	err = n.cfg.DB.Update(limited, func(tx *kv.Tx) (err error) {
		if err := r.read(tx); err != nil {
			return err
		}
		var waiting []delivery
		if waiting, lost, err = r.updateMessages(tx, wanted, now); err != nil {
			return err
		}
		if claimed, idleUntil = r.choose(waiting, now); claimed == nil {
			return nil
		}
		claimed.Attempts, claimed.Next = claimed.Attempts+1, now.Add(claimTime)
		return kvjson.Put(tx, r.messageKey(claimed.Message.ID), claimed)
	})
	if errors.Is(err, ErrNotFound) {
		return time.Time{}, nil
	} else if err != nil {
		return time.Time{}, err
	}
	for range lost {
		n.cfg.Count("abandoned")
	}
	if claimed == nil {
		return idleUntil, nil
	}
	m := claimed.Message
	if m.Served = claimed.Served; now.Sub(m.Time) >= late {
		m.Title += " (delayed since " + m.Time.UTC().Format(time.RFC3339) + ")"
	}
	result, failure := n.send(limited, &r, m)
	n.count(failure)
	return time.Time{}, n.storeResult(ctx, r, claimed, result, failure)
}

func (n *Notifier) count(failure error) {
	if failure != nil {
		n.cfg.Count("failed")
	} else {
		n.cfg.Count("sent")
	}
}

// updateMessages stores the messages of new events, gives up or deletes old ones, and returns those that wait.
func (r *Receiver) updateMessages(tx *kv.Tx, wanted wantedEvents, now time.Time) (waiting []delivery, lost uint32, err error) {
	stored, err := kvjson.List[delivery](tx, r.messageKey())
	if err != nil {
		return nil, 0, err
	}
	missing := maps.Clone(wanted.byID)
	for _, d := range stored {
		event, age := wanted.byID[d.Message.ID], now.Sub(d.Message.Time)
		isOver := event == nil && wanted.isComplete
		delete(missing, d.Message.ID)
		switch {
		case d.Ended && age > keepEnded && (isOver || event != nil && event.IsOld):
			tx.Delete(r.messageKey(d.Message.ID))
		case d.Ended:
		case isOver && age >= minPatience && (d.Attempts >= MaxAttempts || r.History.IsStopped) && !now.Before(d.Next):
			lost++
			d.end()
			err = errors.Join(err, kvjson.Put(tx, r.messageKey(d.Message.ID), d))
		default:
			waiting = append(waiting, d)
		}
	}
	maps.DeleteFunc(missing, func(_ string, e *Event) bool { return e.IsOld })
	oldestFirst := slices.SortedFunc(maps.Values(missing), func(a, b *Event) int { return a.Time.Compare(b.Time) })
	for _, e := range oldestFirst[:max(0, min(len(missing), maxNew, maxMessages-len(stored)))] {
		d := delivery{Message: e.Message}
		if d.Message.Time.Before(r.Since) {
			d.Message.Time = r.Since // it is not late for this receiver
		}
		waiting, err = append(waiting, d), errors.Join(err, kvjson.Put(tx, r.messageKey(e.ID), d))
	}
	if lost > 0 {
		r.History.Lost += lost
		err = errors.Join(err, r.write(tx))
	}
	return waiting, lost, err
}

// choose returns the message that is due, or else when one may be. A new message goes first. The others share one pause, so that a receiver
// that is down gets one attempt in a minute, and take turns, so that a message that it refuses holds back no other.
func (r *Receiver) choose(waiting []delivery, now time.Time) (due *delivery, idleUntil time.Time) {
	idleUntil = now.Add(recheck)
	if len(waiting) == 0 || r.History.IsStopped {
		return nil, idleUntil
	}
	byTurn := func(a, b delivery) int { return cmp.Or(a.Next.Compare(b.Next), a.Message.Time.Compare(b.Message.Time)) }
	first, from := slices.MinFunc(waiting, byTurn), r.History.PausedUntil
	if last := slices.MaxFunc(waiting, byTurn); first.Attempts > 0 && last.Next.After(from) {
		from = last.Next
	}
	if !now.Before(from) {
		return &first, time.Time{}
	}
	return nil, slices.MinFunc([]time.Time{from, idleUntil}, time.Time.Compare)
}

// storeResult keeps trying while the cluster elects a leader. Without the result, the next leader would send the message again.
func (n *Notifier) storeResult(ctx context.Context, r Receiver, d *delivery, result channel.Result, failure error) error {
	now, server := n.cfg.Clock().UTC(), r.Server
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTime-channel.Timeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, cancel) })() // a node that stops gets a moment
	for {
		err := n.cfg.DB.Update(limited, func(tx *kv.Tx) error {
			if err := r.read(tx); err != nil {
				return err
			}
			if err := r.storeAttempt(tx, *d, now, result, failure); err != nil || r.Server != server {
				return err // what a replaced receiver has said does not apply to the new one
			}
			if r.note(now, result, failure); failure == nil {
				r.LastSent = now
			}
			return r.write(tx)
		})
		if err == nil || errors.Is(err, ErrNotFound) {
			return nil
		}
		if wait.Sleep(limited, 200*time.Millisecond) != nil {
			return fmt.Errorf("store the result of a notification: %w", err)
		}
	}
}

// storeAttempt ends a message, or sets the time of its next attempt.
func (r *Receiver) storeAttempt(tx *kv.Tx, d delivery, now time.Time, result channel.Result, failure error) error {
	if stored, err := kvjson.Get[delivery](tx, r.messageKey(d.Message.ID)); err == nil && stored.Ended {
		return nil
	}
	pause := firstPause
	for i := 1; i < d.Attempts && pause < maxPause; i++ {
		pause = min(3*pause, maxPause)
	}
	d.Served, d.Next = result.Served, now.Add(pause)
	if failure == nil {
		d.end()
	}
	return kvjson.Put(tx, r.messageKey(d.Message.ID), d)
}
