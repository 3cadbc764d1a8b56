package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/internal/version"
	"warder/keystore/kv"
)

// describe checks the restored state, and adds its facts to the plan.
func (c *comparison) describe(ctx context.Context) error {
	if err := c.restored.db.View(ctx, c.cfg.CheckReadable); err != nil {
		return err
	}
	expired, err := c.cfg.FindExpired(ctx, c.restored.db)
	if err != nil {
		return err
	}
	if expired != nil {
		c.reportLost(expired)
	}
	index, hash := c.restored.store.StateHash()
	c.plan.StateIndex, c.plan.StateHash = index, hash[:]
	if c.plan.Records, err = c.restored.decryptAll(ctx, c.job); errors.Is(err, kv.ErrDamaged) {
		c.reportLost(&warderv1.LostKey{
			Object: "a record", Effect: fmt.Sprintf("it was already unreadable when the backup was made (%v)", err),
			Next: "if you need it, choose an earlier backup",
		})
	} else if err != nil {
		return err
	}
	members, err := kvread.View(ctx, c.restored.db, seal.Members)
	for _, member := range members {
		c.plan.FormerMembers = append(c.plan.FormerMembers, member.Node)
	}
	slices.Sort(c.plan.FormerMembers)
	return err
}

// migrate brings the restored state to this program's formats, and reports an upgrade hold that this ends.
func (c *comparison) migrate(ctx context.Context) error {
	hold, err := c.cfg.Migrate(ctx, c.restored.db)
	if hold != "" {
		c.emit(&warderv1.PlanRestoreResponse{Undone: &warderv1.UndoneRevocation{
			Object: "the backup's upgrade hold",
			Change: fmt.Sprintf("ends, so the cluster will need release %s; to stay at %s, restore with that release", version.Release, hold),
		}})
	}
	return err
}

// reportKeysInHSM reports the keys of custody "hsm" if this node's HSM will not be able to use them.
func (c *comparison) reportKeysInHSM(ctx context.Context, restored *kv.Tx, token hsm.Token) error {
	why, err := seal.WhyCustodyKeyIsLost(ctx, restored, token, len(c.request.GetRecoveryKey()) > 0)
	if err != nil || why == "" {
		return err
	}
	names, err := c.cfg.KeysInHSM(restored)
	if len(names) > 0 {
		c.reportLost(&warderv1.LostKey{
			Object: "the keys of custody hsm", Effect: "they will not work, because " + why,
			Next: "to keep them, restore with the HSM of a former member", Affected: names,
		})
	}
	return err
}
