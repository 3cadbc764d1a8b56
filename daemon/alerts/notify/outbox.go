package notify

import (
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
	"warder/daemon/core/identity"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// MaxAttempts is how often a message is tried. The pauses grow from firstPause by the factor 3, to half an hour in all.
	MaxAttempts = 7
	firstPause  = 5 * time.Second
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
}

// EventID derives an ID from what identifies an event.
func EventID(parts ...any) string {
	digest := sha256.Sum256(fmt.Appendln(nil, parts...))
	return hex.EncodeToString(digest[:16])
}

func (r *Receiver) wants(e *Event) bool {
	return slices.Contains(r.Events, e.Event) && !e.Time.Before(r.Since) &&
		(len(e.Namespaces) == 0 || r.Namespace.String() == "system" || slices.Contains(e.Namespaces, r.Namespace))
}

// delivery is a message for one receiver. Its key is notify-message/<namespace>/<receiver>/<id>.
type delivery struct {
	Message  channel.Message `json:"message"` // only its ID and time once it has ended
	Attempts int             `json:"attempts,omitempty"`
	Next     time.Time       `json:"next,omitzero"`
	Ended    bool            `json:"ended,omitempty"`
}

func (d *delivery) end() {
	d.Ended, d.Message = true, channel.Message{ID: d.Message.ID, Time: d.Message.Time}
}

// workers has one goroutine for each receiver with work, so that a dead receiver delays no other.
type workers struct {
	sync.WaitGroup

	mu     sync.Mutex
	states map[kv.Key]*workerState // guarded by mu
}

type workerState struct {
	isBusy bool
	// While the receiver's events have this digest, it has no work before idleUntil.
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
	events, err := n.cfg.Events(ctx)
	if err != nil {
		return err
	}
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
		wanted := map[string]channel.Message{}
		for i := range events {
			if r.wants(&events[i]) {
				wanted[events[i].ID] = events[i].Message
			}
		}
		failures, state.err = errors.Join(failures, state.err), nil
		digest := EventID(r.Since, slices.Sorted(maps.Keys(wanted)))
		if state.isBusy || state.events == digest && now.Before(state.idleUntil) && state.idleUntil.Sub(now) <= recheck {
			continue
		}
		state.isBusy = true
		w.Go(func() {
			isIdle, err := n.serve(ctx, r, wanted)
			w.mu.Lock()
			defer w.mu.Unlock()
			if *state = (workerState{err: err}); isIdle && err == nil {
				state.events, state.idleUntil = digest, now.Add(recheck)
			}
		})
	}
	return failures
}

// Wait waits for the attempts that Step has started.
func (n *Notifier) Wait() { n.workers.Wait() }

// serve makes one attempt if one is due. isIdle means that no message waits.
func (n *Notifier) serve(ctx context.Context, r Receiver, wanted map[string]channel.Message) (isIdle bool, err error) {
	limited, cancel := context.WithTimeout(ctx, claimTime)
	defer cancel()
	var claimed *delivery
	err = n.cfg.DB.Update(limited, func(tx *kv.Tx) (err error) {
		if err := r.read(tx); err != nil {
			return err
		}
		claimed, isIdle, err = n.claim(tx, &r, wanted)
		return err
	})
	if errors.Is(err, ErrNotFound) {
		return true, nil
	} else if err != nil || claimed == nil {
		return isIdle, err
	}
	failure := errUnknownOutcome
	if claimed.Attempts <= MaxAttempts {
		failure = n.send(limited, &r, claimed.Message)
	}
	return false, n.storeResult(ctx, r, *claimed, failure)
}

var errUnknownOutcome = errors.New("the node that made the last attempt has not stored its result")

// claim stores the messages of new events, deletes old ones, and counts an attempt for the oldest message that is due.
func (n *Notifier) claim(tx *kv.Tx, r *Receiver, wanted map[string]channel.Message) (claimed *delivery, isIdle bool, err error) {
	stored, err := kvjson.List[delivery](tx, r.messageKey())
	if err != nil {
		return nil, false, err
	}
	now, missing := n.cfg.Clock(), maps.Clone(wanted)
	var waiting []delivery
	for _, d := range stored {
		_, isInForce := wanted[d.Message.ID]
		delete(missing, d.Message.ID)
		if !d.Ended {
			waiting = append(waiting, d)
		} else if !isInForce && now.Sub(d.Message.Time) > keepEnded {
			tx.Delete(r.messageKey(d.Message.ID))
		}
	}
	byTime := func(a, b channel.Message) int { return a.Time.Compare(b.Time) }
	for _, m := range slices.SortedFunc(maps.Values(missing), byTime)[:max(0, min(len(missing), maxNew, maxMessages-len(stored)))] {
		waiting = append(waiting, delivery{Message: m})
		if err := kvjson.Put(tx, r.messageKey(m.ID), delivery{Message: m}); err != nil {
			return nil, false, err
		}
	}
	due := slices.DeleteFunc(slices.Clone(waiting), func(d delivery) bool { return now.Before(d.Next) })
	if len(due) == 0 {
		return nil, len(waiting) == 0, nil
	}
	d := slices.MinFunc(due, func(a, b delivery) int { return byTime(a.Message, b.Message) })
	d.Attempts, d.Next = d.Attempts+1, now.Add(claimTime)
	return &d, false, kvjson.Put(tx, r.messageKey(d.Message.ID), d)
}

// storeResult keeps trying while the cluster elects a leader. Without the result, the next leader would send the message again.
func (n *Notifier) storeResult(ctx context.Context, r Receiver, d delivery, failure error) error {
	pause := firstPause
	for range d.Attempts - 1 {
		pause *= 3
	}
	now, result, text := n.cfg.Clock().UTC(), "sent", ""
	if d.Next = now.Add(pause); failure != nil {
		result, text = "failed", failure.Error()
	}
	if failure != nil && d.Attempts >= MaxAttempts {
		result, text = "abandoned", text+"; a message was given up"
	}
	if n.cfg.Count(result); result != "failed" {
		d.end()
	}
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTime-channel.Timeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, cancel) })() // a node that stops gets a moment
	for {
		err := n.cfg.DB.Update(limited, func(tx *kv.Tx) error {
			if err := r.read(tx); err != nil {
				return err
			}
			if stored, err := kvjson.Get[delivery](tx, r.messageKey(d.Message.ID)); err == nil && stored.Ended {
				return nil
			}
			if r.Failure = text; failure == nil {
				r.LastSent = now
			}
			return errors.Join(kvjson.Put(tx, r.key(), r), kvjson.Put(tx, r.messageKey(d.Message.ID), d))
		})
		if err == nil || errors.Is(err, ErrNotFound) {
			return nil
		}
		if wait.Sleep(limited, 200*time.Millisecond) != nil {
			return fmt.Errorf("store the result of a notification: %w", err)
		}
	}
}
