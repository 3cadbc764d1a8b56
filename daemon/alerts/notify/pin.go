package notify

import (
	"context"
	"errors"

	"warder/daemon/core/identity"
	"warder/daemon/core/upgrade"
	"warder/internal/version"
	"warder/keystore/kv"
)

// PinBots stores the present Telegram bot of each receiver that was added before the feature [version.Release040]. The leader calls it.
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
			isEnabled, err := upgrade.Enabled(tx, version.Release040)
			if err = errors.Join(err, r.read(tx)); err != nil || !isEnabled || r.Bot != "" || r.Server != c.Server() {
				return err
			}
			r.Bot = c.Bot()
			return r.write(tx)
		}))
	}
	return failures
}
