package notify

import (
	"context"
	"errors"
	"sync"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// PingInterval is the time between two pings of a heartbeat address. healthchecks.io ignores more than five in a minute.
const PingInterval = 30 * time.Second

// Ping pings each heartbeat address once, and stores the results. The leader calls it while it can pass orders. No ping is repeated or sent
// late, because it would say something that may no longer be true.
func (n *Notifier) Ping(ctx context.Context) error {
	receivers, err := n.List(ctx, identity.Name{})
	failures := make([]error, len(receivers))
	var pinging sync.WaitGroup
	for i, r := range receivers {
		if r.Type == channel.Heartbeat && !r.History.IsStopped && !n.cfg.Clock().Before(r.History.PausedUntil) {
			pinging.Go(func() { failures[i] = n.ping(ctx, r) })
		}
	}
	pinging.Wait()
	return errors.Join(err, errors.Join(failures...))
}

func (n *Notifier) ping(ctx context.Context, r Receiver) error {
	ctx, cancel := context.WithTimeout(ctx, 2*channel.Timeout)
	defer cancel()
	result, failure := n.send(ctx, &r, channel.Message{})
	now, server := n.cfg.Clock().UTC(), r.Server
	err := n.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if err := r.read(tx); err != nil || r.Server != server {
			return err
		}
		if r.note(now, result, failure); failure == nil {
			r.LastSent = now
		}
		return r.write(tx)
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}
