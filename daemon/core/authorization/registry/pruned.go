package registry

import (
	"context"
	"fmt"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
)

// This file tells a workload whose file went missing from one that somebody has locked out. Only the former returns with its file.

// ErrNotPruned refuses a plan that would enable an identity that somebody has disabled or revoked.
var ErrNotPruned = problem.Public(problem.IllegalState, "a plan enables only a workload that a plan has pruned",
	problem.Hint("run warder identity enable"))

// IsPruned reports whether only [Registry.Prune] has disabled the identity. To disable or revoke it again starts another epoch.
func (i Identity) IsPruned() bool { return i.State == Disabled && i.Epoch == i.PrunedEpoch }

// Prune disables an identity. If that is an active workload, [Registry.UndoPruning] can enable it again.
func (r *Registry) Prune(ctx context.Context, p identity.Principal) (Identity, error) {
	return r.change(ctx, p, func(i *Identity) {
		wasActive := i.State == Enabled
		i.SetState(Disabled)
		if wasActive && p.Kind == identity.Workload {
			i.PrunedEpoch = i.Epoch
		}
	})
}

// UndoPruning enables a pruned workload, or returns [ErrNotPruned].
func (r *Registry) UndoPruning(ctx context.Context, p identity.Principal) (Identity, error) {
	return r.reloadAfterUpdate(ctx, p, kvwrite.Update(ctx, r.db, func(tx *kv.Tx) error {
		found, err := GetTx(tx, p)
		if err != nil {
			return err
		}
		if !found.IsPruned() {
			return fmt.Errorf("%w: %s", ErrNotPruned, p)
		}
		return r.SetStateTx(tx, p, Enabled)
	}))
}
