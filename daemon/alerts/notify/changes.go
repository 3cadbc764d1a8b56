package notify

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// maxChangesPerHour is how many messages about changes a namespace gets one by one. Further changes share one in each gatherTime, so
	// that a flood of changes neither hides one nor crowds out alerts.
	maxChangesPerHour = 30
	gatherTime        = 10 * time.Minute
	maxGatheredText   = 1800 // bytes
	moreChanges       = "\n... and more, which the audit log has"
	changeSeries      = "changes in " // a namespace follows
	// storeTimeout is how long a request waits for the cluster to store its message.
	storeTimeout = 2 * time.Second
	// outcomeWait is how long the message about an expected change waits for the outcome. It is twice the default time limit of a request.
	outcomeWait = time.Minute
)

// AllEvents returns the events that the receiver gets. One that release 0.3.0 has stored with all its events gets changes too,
// except a webhook, whose program may not know them.
func (r *Receiver) AllEvents() []string {
	if r.Type != "webhook" && slices.Equal(r.Events, []string{Alert, Halt, LossLimit, Approval}) {
		return allEvents()
	}
	return r.Events
}

// ListIn returns the receivers of a namespace as a transaction sees them, sorted by name.
func ListIn(tx *kv.Tx, namespace identity.Name) ([]Receiver, error) {
	all, err := kvjson.List[Receiver](tx, kv.K(receiverPrefix, namespace.String()))
	slices.SortFunc(all, func(a, b Receiver) int { return strings.Compare(a.Name.String(), b.Name.String()) })
	return all, err
}

// OldAddress is where a receiver's messages went before a change. It exists only in memory, because it has the credential's secrets.
type OldAddress struct {
	Receiver
	notifier *Notifier
	channel  *channel.Channel
}

// OpenOldAddresses returns the present addresses of some receivers. It leaves out those that get no messages anyway.
func (n *Notifier) OpenOldAddresses(ctx context.Context, namespace identity.Name, names []identity.Name) (found []*OldAddress) {
	for _, name := range names {
		r := Receiver{Namespace: namespace, Name: name}
		if n.cfg.DB.View(ctx, r.read) != nil || r.Type == channel.Heartbeat || r.History.IsStopped {
			continue
		}
		if c, err := n.openSameChannel(ctx, &r); err == nil {
			found = append(found, &OldAddress{r, n, c})
		}
	}
	return found
}

// Send makes one attempt. It returns an error if another one is worth it.
func (a *OldAddress) Send(ctx context.Context, m channel.Message) error {
	ctx, cancel := context.WithTimeout(ctx, channel.Timeout)
	defer cancel()
	result, failure := a.notifier.cfg.Send(ctx, a.channel, m)
	a.notifier.count(failure)
	if result.IsGone || len(result.Served) > 0 {
		return nil
	}
	return failure
}

// ExpectChange stores the messages about a change that is about to be made. They are sent after outcomeWait, unless
// [Notifier.AnnounceChange] replaces them or [Notifier.WithdrawChange] deletes them.
func (n *Notifier) ExpectChange(ctx context.Context, messages map[identity.Name]channel.Message) error {
	return n.replaceChange(ctx, messages, nil, func(tx *kv.Tx, namespace identity.Name, m channel.Message) (channel.Message, error) {
		m.Time, m.Details = m.Time.Add(outcomeWait), nil // a message without details waits for its time
		return m, putChange(tx, namespace, m)
	})
}

// WithdrawChange deletes the messages about an expected change that was not made.
func (n *Notifier) WithdrawChange(ctx context.Context, messages map[identity.Name]channel.Message) error {
	return n.replaceChange(ctx, messages, nil, nil)
}

// AnnounceChange stores the messages about one change, by the namespace whose receivers get each. Unlike with other events, the receivers
// of system get only their own. Those in told get none, because the caller sends it to them. A repeated call adds nothing.
func (n *Notifier) AnnounceChange(ctx context.Context, messages map[identity.Name]channel.Message, told []*OldAddress) error {
	return n.replaceChange(ctx, messages, told, storeChange)
}

// replaceChange deletes the earlier messages about a change, and calls store, unless it is nil, for each namespace with receivers.
func (n *Notifier) replaceChange(ctx context.Context, messages map[identity.Name]channel.Message, told []*OldAddress,
	store func(*kv.Tx, identity.Name, channel.Message) (channel.Message, error),
) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return n.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		receivers, err := kvjson.List[Receiver](tx, kv.K(receiverPrefix))
		if err != nil {
			return err
		}
		for namespace, m := range messages {
			earlier := eventKey(changeSeries+namespace.String(), m.ID)
			if _, err := kvjson.Get[storedEvent](tx, earlier); !errors.Is(err, kv.ErrNotFound) {
				tx.Delete(earlier)
			}
			if store == nil || !slices.ContainsFunc(receivers, func(r Receiver) bool { return r.Namespace == namespace }) {
				continue
			}
			stored, err := store(tx, namespace, m)
			if err != nil {
				return err
			}
			for _, r := range receivers {
				isTold := stored.ID == m.ID && slices.ContainsFunc(told, func(a *OldAddress) bool { return a.key() == r.key() })
				if isTold || r.Namespace != namespace && r.Namespace.String() == "system" {
					skipped := delivery{Message: stored}
					skipped.end()
					err = errors.Join(err, kvjson.Put(tx, r.messageKey(stored.ID), skipped))
				}
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// storeChange stores a message as an event, or adds its text to that of a later one. It returns the event's message.
func storeChange(tx *kv.Tx, namespace identity.Name, m channel.Message) (channel.Message, error) {
	series := changeSeries + namespace.String()
	stored, err := kvjson.List[storedEvent](tx, eventKey(series))
	if err != nil {
		return m, err
	}
	recent := 0
	for _, e := range stored {
		if age := m.Time.Sub(e.Message.Time); age > announcementTime {
			tx.Delete(eventKey(series, e.Subject))
		} else if age < time.Hour && e.Subject != m.ID {
			recent++
		}
	}
	if recent >= maxChangesPerHour {
		m.Time = m.Time.Add(time.Minute).Truncate(gatherTime).Add(gatherTime) // the minute allows for the leader's clock
		m.ID, m.Title, m.Details = EventID(series, m.Time.Unix()), "Warder: further changes raise risk", nil
		if at := slices.IndexFunc(stored, func(e storedEvent) bool { return e.Subject == m.ID }); at >= 0 {
			m.Text = gather(stored[at].Message.Text, m.Text)
		}
	}
	return m, putChange(tx, namespace, m)
}

func putChange(tx *kv.Tx, namespace identity.Name, m channel.Message) error {
	e := storedEvent{Subject: m.ID, Message: m, Namespaces: []identity.Name{namespace}, Until: m.Time.Add(announcementTime)}
	return kvjson.Put(tx, eventKey(changeSeries+namespace.String(), e.Subject), e)
}

func gather(earlier, text string) string {
	switch {
	case strings.Contains(earlier, text) || strings.HasSuffix(earlier, moreChanges):
		return earlier
	case len(earlier)+len(text) > maxGatheredText:
		return earlier + moreChanges
	}
	return earlier + "\n" + text
}
