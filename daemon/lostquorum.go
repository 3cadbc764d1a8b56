package daemon

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/daemon/devices/ca"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// A node recovers from a lost quorum in these steps. After a crash it repeats steps 2 to 4.
//
//  1. It sets RecoveringQuorum in node.json. While that is set, it refuses all other nodes.
//  2. It reopens its Raft log as the only voter, which commits all entries.
//  3. It evicts the other members, and starts a rotation of the data keys.
//  4. It clears RecoveringQuorum.

// errQuorumRecovery stops the member so that it starts again as the only voter.
var errQuorumRecovery = errors.New("the node is restarting after `warder operator recover-quorum`: try again in a moment")

// evictionRetryInterval is the time between two attempts to evict the other members.
const evictionRetryInterval = time.Second

// BeginQuorumRecovery stores the operator's decision, and makes the member start again.
func (m *member) BeginQuorumRecovery() error {
	err := m.identity.update(func(saved *seal.NodeIdentity) { saved.RecoveringQuorum, saved.Peers = true, nil })
	if err != nil {
		return err
	}
	wait.Wake(m.quorumRecoveryBegun)
	return nil
}

// recoverQuorum completes the recovery for which the member was opened, if any. Then it waits until an operator begins another one.
func (m *member) recoverQuorum(ctx context.Context) error {
	for m.shared.Self.RecoveringQuorum && ctx.Err() == nil {
		err := m.evictOtherMembers(ctx)
		if err == nil {
			m.logger.Warn("the quorum is recovered: this node is the only member")
			break
		}
		if wait.Sleep(ctx, evictionRetryInterval) == nil {
			m.logger.Warn("cannot complete the recovery of the quorum yet; will retry", "error", err)
		}
	}
	select {
	case <-ctx.Done():
		return nil
	case <-m.quorumRecoveryBegun:
		m.keeper.KeepTokenOpen()
		return errQuorumRecovery
	}
}

// evictOtherMembers does steps 3 and 4.
func (m *member) evictOtherMembers(ctx context.Context) error {
	if err := m.awaitReady(ctx); err != nil {
		return err
	}
	if err := m.keeper.EvictOthers(ctx); err != nil {
		return err
	}
	if err := m.db.Update(ctx, func(tx *kv.Tx) error { return backup.NoteLostPeriod(tx, m.program.Clock()) }); err != nil {
		return err
	}
	if err := m.db.Update(ctx, func(tx *kv.Tx) error { return ca.RaiseListNumbers(tx, m.program.Clock()) }); err != nil {
		m.logger.Warn("the numbers of the devices' revocation lists may have fallen", "error", err) // a damaged CA must not stop the recovery
	}
	evicted, err := m.keeper.Evictions(ctx)
	if err != nil {
		return err
	}
	return m.identity.update(func(saved *seal.NodeIdentity) {
		saved.RecoveringQuorum = false
		saved.PeerKeys = nil // with a pinned key, an evicted node could sign itself a certificate that is newer than its eviction
		saved.AddEvictions(evicted, m.program.Clock())
	})
}
