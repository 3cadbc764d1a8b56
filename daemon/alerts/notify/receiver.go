// Package notify tells people about alerts, troubles, halts, loss limits, pending approvals, and changes that raise risk.
//
// The leader compares what is in force with the stored messages of each receiver, so no event is lost between a
// change and its message, and no order waits for one.
package notify

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// The events that a receiver can choose.
const (
	Alert     = "alert"
	Halt      = "halt"
	LossLimit = "loss-limit"
	Approval  = "approval"
	Change    = "change"
)

func allEvents() []string { return []string{Alert, Halt, LossLimit, Approval, Change} }

const (
	// MaxReceivers is how many receivers a namespace can have.
	MaxReceivers = 16

	receiverPrefix = "notify-receiver"
	messagePrefix  = "notify-message"
)

// Errors of this package.
var (
	ErrNotFound = problem.Public(problem.NotFound, "no such receiver", problem.Hint(`see "warder notify list"`))
	ErrInvalid  = problem.Public(problem.InvalidArgument, "invalid receiver", problem.Hint(`see "warder notify add --help"`))
	ErrTooMany  = problem.Public(problem.LimitReached, "the namespace has too many receivers", problem.Hint(`remove one with "warder notify remove"`))
	ErrNotSent  = problem.Public(problem.IllegalState, "the message was not delivered", problem.Hint("check the receiver and the fields of its credential"))
)

// Receiver is a stored receiver. Its key is notify-receiver/<namespace>/<name>.
type Receiver struct {
	Namespace  identity.Name `json:"namespace"`
	Name       identity.Name `json:"name"`
	Type       string        `json:"type"`
	Credential identity.Name `json:"credential"`
	// Server is from [channel.Channel.Server]. Somebody who may only rotate the credential must not get its other fields, or the messages.
	Server string `json:"server"`
	// Bot is from [channel.Channel.Bot], for the same reason.
	Bot    string    `json:"bot,omitempty"`
	Events []string  `json:"events"`
	Since  time.Time `json:"since"` // it gets no earlier events, except troubles that last

	LastSent time.Time `json:"last_sent,omitzero"`
	Failure  string    `json:"failure,omitempty"` // of the last attempt
	History  History   `json:"history,omitzero"`

	Commands Commands `json:"commands,omitzero"`
}

// History is what a receiver remembers beyond its last attempt.
type History struct {
	LastFailure string    `json:"last_failure,omitempty"`
	LastFailed  time.Time `json:"last_failed,omitzero"`
	// Lost counts the messages that were given up since the last successful test.
	Lost uint32 `json:"lost,omitempty"`
	// PausedUntil and IsStopped hold back all messages but tests, because the receiver has asked for that.
	PausedUntil time.Time `json:"paused_until,omitzero"`
	IsStopped   bool      `json:"stopped,omitempty"`
}

// note records the outcome of an attempt.
func (r *Receiver) note(now time.Time, result channel.Result, failure error) {
	r.Failure, r.History.IsStopped, r.History.PausedUntil = result.Problem, result.IsGone, time.Time{}
	if failure != nil {
		r.Failure = failure.Error()
	}
	if r.Failure != "" {
		r.History.LastFailure, r.History.LastFailed = r.Failure, now
	}
	if result.Wait > 0 {
		r.History.PausedUntil = now.Add(result.Wait)
	}
}

func (r Receiver) write(tx *kv.Tx) error { return kvjson.Put(tx, r.key(), r) }

func (r *Receiver) key() kv.Key { return kv.K(receiverPrefix, r.Namespace.String(), r.Name.String()) }

func (r *Receiver) messageKey(id ...string) kv.Key {
	return kv.K(append([]string{messagePrefix, r.Namespace.String(), r.Name.String()}, id...)...)
}

// read replaces the receiver by the stored one of the same name.
func (r *Receiver) read(tx *kv.Tx) error {
	stored, err := kvread.Require[Receiver](tx, r.key(), fmt.Errorf("%w: %s/%s", ErrNotFound, r.Namespace, r.Name))
	if err == nil {
		*r = stored
	}
	return err
}

// Config configures a Notifier. Every field is required.
type Config struct {
	DB *kv.DB
	// Reveal returns the fields of a credential. Operators read its error.
	Reveal func(ctx context.Context, namespace, name identity.Name) (channel.Fields, error)
	Send   func(context.Context, *channel.Channel, channel.Message) (channel.Result, error)
	// Events returns the events that are in force, such as open alerts. With an error, it may return some of them.
	Events func(context.Context) ([]Event, error)
	// Count is called after each attempt, with "sent" or "failed", and with "abandoned" for each message that is given up.
	Count func(result string)
	Clock func() time.Time
}

// Notifier stores receivers, and sends their messages. It is safe for concurrent use.
type Notifier struct {
	cfg     Config
	workers workers
}

// New returns the notifier of the receivers in cfg.DB. The leader must call [Notifier.Step].
func New(cfg Config) *Notifier { return &Notifier{cfg: cfg} }

func (n *Notifier) openChannel(ctx context.Context, r *Receiver) (*channel.Channel, error) {
	fields, err := n.cfg.Reveal(ctx, r.Namespace, r.Credential)
	if err != nil {
		return nil, err
	}
	c, err := channel.New(r.Type, fields)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return c, nil
}

// Put adds or replaces a receiver. The caller must have checked that its user may reveal the credential, and name that user
// in r.Commands.As. checkAddress returns an error if the node would send nothing to a channel.
func (n *Notifier) Put(ctx context.Context, r Receiver, checkAddress func(*channel.Channel) error) (Receiver, error) {
	r.chooseCommands(n.cfg.Clock().UTC())
	events := allEvents()
	if r.Type == channel.Heartbeat {
		if events = nil; len(r.Events) > 0 {
			return r, fmt.Errorf("%w: a heartbeat gets no events; leave them out", ErrInvalid)
		}
	}
	if at := slices.IndexFunc(r.Events, func(e string) bool { return !slices.Contains(events, e) }); at >= 0 {
		return r, fmt.Errorf("%w: there is no event %q; choose from %s", ErrInvalid, r.Events[at], strings.Join(events, ", "))
	}
	r.Events = slices.DeleteFunc(events, func(e string) bool { return len(r.Events) > 0 && !slices.Contains(r.Events, e) })
	c, err := n.openChannel(ctx, &r)
	if err != nil {
		return r, err
	}
	if r.TakesCommands() && !c.HasCommandUsers() {
		return r, fmt.Errorf("%w: commands need the type telegram, and the field command_users in the credential", ErrInvalid)
	}
	if err := checkAddress(c); err != nil {
		return r, fmt.Errorf("%w: it would get nothing: %w", ErrInvalid, err)
	}
	r.Server, r.Bot = c.Server(), c.Bot()
	err = n.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		all, err := kvjson.List[Receiver](tx, kv.K(receiverPrefix, r.Namespace.String()))
		if err != nil {
			return err
		}
		r.Since = n.cfg.Clock().UTC().Truncate(time.Second) // halts have whole seconds
		if at := slices.IndexFunc(all, func(other Receiver) bool { return other.Name == r.Name }); at >= 0 {
			if (r.Type == channel.Heartbeat) != (all[at].Type == channel.Heartbeat) { // its waiting messages would become pings
				return fmt.Errorf("%w: %s/%s has the type %s; choose another name, or remove it first", ErrInvalid, r.Namespace, r.Name, all[at].Type)
			}
			old := all[at].History
			r.Since, r.History = all[at].Since, History{LastFailure: old.LastFailure, LastFailed: old.LastFailed, Lost: old.Lost}
		} else if len(all) >= MaxReceivers {
			return ErrTooMany
		}
		return r.write(tx)
	})
	return r, err
}

// Delete deletes a receiver and its messages.
func (n *Notifier) Delete(ctx context.Context, namespace, name identity.Name) error {
	r := Receiver{Namespace: namespace, Name: name}
	return n.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if err := r.read(tx); err != nil {
			return err
		}
		tx.Delete(r.key())
		for item, err := range tx.Scan(r.messageKey()) {
			if err != nil {
				return err
			}
			tx.Delete(item.Key)
		}
		return nil
	})
}

// List returns the receivers of a namespace, or all receivers if it is zero, sorted by name.
func (n *Notifier) List(ctx context.Context, namespace identity.Name) ([]Receiver, error) {
	prefix := kv.K(receiverPrefix)
	if !namespace.IsZero() {
		prefix = kv.K(receiverPrefix, namespace.String())
	}
	all, err := kvread.List[Receiver](ctx, n.cfg.DB, prefix)
	slices.SortFunc(all, func(a, b Receiver) int { return strings.Compare(a.Name.String(), b.Name.String()) })
	return all, err
}

// AwaitReceiver waits until there is a receiver.
func (n *Notifier) AwaitReceiver(ctx context.Context) {
	kvread.AwaitAny(ctx, n.cfg.DB, kv.K(receiverPrefix))
}

// HasReceiver reports whether some receiver gets the alerts of a namespace.
func HasReceiver(ctx context.Context, db *kv.DB, namespace identity.Name) (bool, error) {
	all, err := kvread.List[Receiver](ctx, db, kv.K(receiverPrefix))
	alert := Event{Event: Alert, Namespaces: []identity.Name{namespace}, isLasting: true}
	return slices.ContainsFunc(all, func(r Receiver) bool { return r.wants(&alert) }), err
}

// Waiting returns how many of a receiver's messages wait for an attempt.
func (n *Notifier) Waiting(ctx context.Context, r *Receiver) (int, error) {
	all, err := kvread.List[delivery](ctx, n.cfg.DB, r.messageKey())
	return len(slices.DeleteFunc(all, func(d delivery) bool { return d.Ended })), err
}

// Test sends one message at once, without a retry. Its success ends the receiver's pause or stop, and the warning about lost messages.
func (n *Notifier) Test(ctx context.Context, namespace, name identity.Name, by identity.Principal) error {
	r := Receiver{Namespace: namespace, Name: name}
	if err := n.cfg.DB.View(ctx, r.read); err != nil {
		return err
	}
	result, failure := n.send(ctx, &r, channel.Message{
		ID: strings.ToLower(rand.Text()), Event: "test", Time: n.cfg.Clock().UTC(), Title: "Warder: test", Text: fmt.Sprintf("%s has tested the receiver %s/%s.", by, namespace, name),
	})
	before := r
	note := func() {
		if r.note(n.cfg.Clock().UTC(), result, failure); r.Failure == "" {
			r.History.Lost = 0
		} else if before.History.IsStopped && failure != nil {
			r.History.IsStopped = true
		}
	}
	var err error
	if note(); r.Failure != "" {
		err = fmt.Errorf("%w: %s", ErrNotSent, r.Failure)
	}
	if r.Failure == before.Failure && r.History == before.History {
		return err
	}
	storeErr := n.cfg.DB.Update(ctx, func(tx *kv.Tx) error { // so that the status begins or stops to warn
		if err := r.read(tx); err != nil {
			return err
		}
		note()
		return r.write(tx)
	})
	if err != nil {
		return err
	}
	return storeErr
}

// Problem says why a receiver misses messages, or is empty. It notices a deleted or changed credential before the next message does.
func (n *Notifier) Problem(ctx context.Context, r *Receiver) string {
	if _, err := n.openSameChannel(ctx, r); err != nil {
		return err.Error()
	}
	switch h := r.History; {
	case h.IsStopped:
		return r.Failure + "; it gets no further message until a test succeeds"
	case r.Failure != "" && n.cfg.Clock().Before(h.PausedUntil):
		return r.Failure + "; messages wait until " + h.PausedUntil.UTC().Format(time.RFC3339)
	case h.Lost > 0:
		return fmt.Sprintf("messages were given up (%d); the last failure was at %s: %s", h.Lost, h.LastFailed.UTC().Format(time.RFC3339), h.LastFailure)
	}
	return r.Failure
}

// IsUnusable reports whether a receiver's secret is gone, or no longer has the confirmed address. No retry mends that.
func (n *Notifier) IsUnusable(ctx context.Context, r *Receiver) bool {
	_, err := n.openSameChannel(ctx, r)
	return err != nil
}

// isAt reports whether a channel leads to the address that an operator has confirmed for the receiver.
func (r *Receiver) isAt(c *channel.Channel) bool {
	return c.Server() == r.Server && (r.Bot == "" || c.Bot() == r.Bot)
}

// WorksWith reports whether the receiver gets messages while its credential has these fields.
func (r *Receiver) WorksWith(fields channel.Fields) bool {
	c, err := channel.New(r.Type, fields)
	return err == nil && r.isAt(c)
}

func (n *Notifier) openSameChannel(ctx context.Context, r *Receiver) (*channel.Channel, error) {
	c, err := n.openChannel(ctx, r)
	if err == nil && !r.isAt(c) {
		return nil, errors.New(`the credential names another server, recipient, bot or authority than before; confirm that with "warder notify add"`)
	}
	return c, err
}

func (n *Notifier) send(ctx context.Context, r *Receiver, m channel.Message) (channel.Result, error) {
	c, err := n.openSameChannel(ctx, r)
	if err != nil {
		return channel.Result{Served: m.Served}, err
	}
	return n.cfg.Send(ctx, c, m)
}

// FindRevocations reports the receivers that a restore of the earlier state would bring back.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(receiverPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Receiver](item.Value)
		after, _ := kvjson.Decode[Receiver](laterValue) // a deleted receiver has no server
		isElsewhere := after.Server != before.Server || after.Credential != before.Credential || before.Bot != "" && after.Bot != before.Bot
		if err == nil && (isElsewhere || before.TakesCommands() && after.Commands.As != before.Commands.As) {
			report(fmt.Sprintf("receiver %s/%s", before.Namespace, before.Name), "was removed or replaced")
		}
		return err
	})
}
