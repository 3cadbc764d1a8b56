package notify

import (
	"context"
	"sync"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
)

// directPause is the time between two attempts of [Notifier.SendDirectly] for one message.
const directPause = time.Minute

// Attempts remembers what [Notifier.SendDirectly] has sent.
type Attempts map[string]*directAttempt

type directAttempt struct {
	next   time.Time
	isOver bool
	served []string
}

func (a Attempts) of(parts ...any) *directAttempt {
	key := EventID(parts...)
	if a[key] == nil {
		a[key] = &directAttempt{}
	}
	return a[key]
}

func (a *directAttempt) isDue() bool { return !a.isOver && !time.Now().Before(a.next) }

// SendDirectly sends events without the cluster's outbox, for a node that cannot change it. It tries each receiver's oldest message that is
// due, and waits for the results. Another node may send the same event, with the same ID.
func (n *Notifier) SendDirectly(ctx context.Context, events []Event, attempts Attempts) {
	receivers, _ := n.List(ctx, identity.Name{}) // a sealed node can send nothing
	var sending sync.WaitGroup
	defer sending.Wait()
	for _, r := range receivers {
		all := attempts.of(r.Namespace, r.Name) // what the receiver has asked for
		if r.History.IsStopped || n.cfg.Clock().Before(r.History.PausedUntil) || !all.isDue() {
			continue
		}
		for _, e := range events {
			if !r.wants(&e) {
				continue
			}
			attempt := attempts.of(r.Namespace, r.Name, e.ID)
			if !attempt.isDue() {
				continue
			}
			attempt.next, e.Served = time.Now().Add(directPause), attempt.served
			sending.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, channel.Timeout)
				defer cancel()
				result, failure := n.send(ctx, &r, e.Message)
				attempt.isOver, attempt.served = failure == nil, result.Served
				all.isOver, all.next = result.IsGone, time.Now().Add(result.Wait)
				n.count(failure)
			})
			break
		}
	}
}
