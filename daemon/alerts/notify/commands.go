package notify

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// Command stands among the events of a request for a receiver that also takes commands. It is never a default.
const Command = "command"

const (
	// conflictTime is how soon a second conflict must follow the first to end the polling. A change of leader can cause a single one.
	conflictTime = 10 * time.Minute
	conflictText = "another program gets the messages of this Telegram bot, and each poll would take its commands away; " +
		"if that is freqtrade or another receiver, create a second bot for this receiver"
)

// Commands says that a receiver takes commands.
type Commands struct {
	// As is the operator who has added the receiver, and whose rights the commands use.
	As    identity.Creator `json:"as"`
	Since time.Time        `json:"since"`
	// Failure is that of the last poll. IsStopped ends the polling until the receiver is added again.
	Failure   string `json:"failure,omitempty"`
	IsStopped bool   `json:"stopped,omitempty"`
}

// TakesCommands reports whether an operator has switched the receiver's commands on.
func (r *Receiver) TakesCommands() bool { return !r.Commands.Since.IsZero() }

// CommandsTrouble says why the receiver gets no commands, or returns the zero value.
func (r *Receiver) CommandsTrouble() attention.Condition {
	if r.Commands.Failure == "" {
		return attention.Condition{}
	}
	remedy := "the leader tries again; check the token and the network"
	if r.Commands.IsStopped {
		remedy = "repair that, and run warder notify add again with --commands"
	}
	return attention.New(remedy, "the receiver %s/%s gets no commands (%s)", r.Namespace, r.Name, r.Commands.Failure)
}

// chooseCommands takes [Command] out of the events, and keeps r.Commands only if it was among them.
func (r *Receiver) chooseCommands(now time.Time) {
	as := r.Commands.As
	if r.Commands = (Commands{}); slices.Contains(r.Events, Command) {
		r.Commands = Commands{As: as, Since: now}
		r.Events = slices.DeleteFunc(slices.Clone(r.Events), func(e string) bool { return e == Command })
	}
}

// Listener gets the commands of all receivers while its node leads. Every field is required.
type Listener struct {
	Notifier *Notifier
	Leads    func() bool
	Poll     func(ctx context.Context, c *channel.Channel, offset int64) (channel.Updates, error)
	// Execute authorizes and carries out a command, and returns the reply, if any. After a change of leader, it can get a command again.
	Execute func(context.Context, *Receiver, channel.Command) string
}

// Run polls until ctx ends.
func (l *Listener) Run(ctx context.Context) error {
	var polling sync.WaitGroup
	defer polling.Wait()
	running := map[string]context.CancelFunc{}
	return wait.Repeat(ctx, time.Second, nil, func() error {
		if len(running) == 0 {
			l.Notifier.AwaitReceiver(ctx)
		}
		var receivers []Receiver
		if l.Leads() {
			receivers, _ = l.Notifier.List(ctx, identity.Name{}) // Notifier.Step reports the error
		}
		before := running
		running = map[string]context.CancelFunc{}
		for _, r := range receivers {
			if !r.TakesCommands() || r.Commands.IsStopped {
				continue
			}
			id := EventID(r.Namespace, r.Name, r.Commands.Since.UnixNano(), r.Bot)
			if running[id] = before[id]; running[id] == nil {
				own, cancel := context.WithCancel(ctx)
				running[id] = cancel
				polling.Go(func() {
					for state := new(PollState); wait.Sleep(own, l.Step(own, r, state)) == nil && own.Err() == nil; {
					}
				})
			}
			delete(before, id)
		}
		for _, cancel := range before {
			cancel()
		}
		return nil
	})
}

// PollState is what a leader remembers between two polls for a receiver.
type PollState struct {
	offset     int64
	conflictAt time.Time
}

// Step polls once, and carries out the commands. It returns the pause before the next call.
func (l *Listener) Step(ctx context.Context, r Receiver, state *PollState) time.Duration {
	n := l.Notifier
	var updates channel.Updates
	c, failure := n.openSameChannel(ctx, &r)
	if failure == nil {
		updates, failure = l.Poll(ctx, c, state.offset)
	}
	now, next := n.cfg.Clock(), Commands{As: r.Commands.As, Since: r.Commands.Since}
	if failure != nil {
		next.Failure = failure.Error()
	}
	if updates.IsConflict {
		next.Failure, next.IsStopped = conflictText, now.Sub(state.conflictAt).Abs() < conflictTime
		state.conflictAt = now
	}
	if !n.storePoll(ctx, r, next) || failure != nil {
		return max(firstPause, updates.Wait)
	}
	state.offset = updates.Offset
	for _, command := range updates.Commands {
		if reply := l.Execute(ctx, &r, command); reply != "" {
			_, failure := n.cfg.Send(ctx, c, channel.Message{Title: "Warder", Text: reply})
			n.count(failure)
		}
	}
	if updates.Offset == 0 {
		return time.Second // in case a server does not wait
	}
	return 0
}

// storePoll stores the result of a poll if it is news. It reports whether the receiver still takes commands as before the poll.
func (n *Notifier) storePoll(ctx context.Context, r Receiver, next Commands) (isSame bool) {
	ctx, cancel := context.WithTimeout(ctx, channel.Timeout)
	defer cancel()
	err := n.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		err := r.read(tx)
		isSame = err == nil && r.Commands.Since.Equal(next.Since) && !r.Commands.IsStopped
		if !isSame || r.Commands.Failure == next.Failure && !next.IsStopped {
			return err
		}
		r.Commands = next
		return r.write(tx)
	})
	return isSame && !errors.Is(err, context.Canceled) // after another error, the next poll stores its result
}
