package notify

import (
	"context"
	"sync"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/identity"
)

// directPause is the time between two attempts of [Notifier.SendDirectly] for one message.
const directPause = time.Minute

// Attempts remembers what [Notifier.SendDirectly] has sent.
type Attempts map[string]*directAttempt

type directAttempt struct {
	next   time.Time
	isSent bool
}

// SendDirectly sends events without the cluster's outbox, for a node that cannot change it. It tries each receiver's oldest message that is
// due, and waits for the results. Another node may send the same event, with the same ID.
func (n *Notifier) SendDirectly(ctx context.Context, events []Event, attempts Attempts) {
	receivers, _ := n.List(ctx, identity.Name{}) // a sealed node can send nothing
	var sending sync.WaitGroup
	defer sending.Wait()
	for _, r := range receivers {
		for _, e := range events {
			key := EventID(r.Namespace, r.Name, e.ID)
			if last := attempts[key]; !r.wants(&e) || last != nil && (last.isSent || time.Now().Before(last.next)) {
				continue
			}
			attempt := &directAttempt{next: time.Now().Add(directPause)}
			attempts[key] = attempt
			sending.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, channel.Timeout)
				defer cancel()
				attempt.isSent = n.send(ctx, &r, e.Message) == nil
				n.cfg.Count(map[bool]string{true: "sent", false: "failed"}[attempt.isSent])
			})
			break
		}
	}
}
