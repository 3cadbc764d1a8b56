package notify

import (
	"context"
	"errors"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// PinBots stores the present Telegram bot of each receiver that a release before 0.4.0 has stored. The leader calls it.
func (n *Notifier) PinBots(ctx context.Context) error {
	all, failures := n.List(ctx, identity.Name{})
	for _, r := range all {
		if r.Type != "telegram" || r.Bot != "" {
			continue
		}
		c, err := n.openSameChannel(ctx, &r)
		if err != nil {
			continue // the status warns of this receiver
		}
		failures = errors.Join(failures, n.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
			if err := r.read(tx); err != nil {
				return err
			}
			if r.Bot != "" || r.Server != c.Server() {
				return nil
			}
			r.Bot = c.Bot()
			return r.write(tx)
		}))
	}
	return failures
}
