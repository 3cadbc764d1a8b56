package upgrade

import (
	"context"

	"warder/daemon/core/base/attention"
	"warder/internal/version"
	"warder/keystore/kv"
)

// IsMigrated reports whether the cluster uses all required features, as far as this node knows. It is false on a node that has
// not been unsealed. Once it is true, it stays true, and is cheap enough for every request.
func (m *Manager) IsMigrated() bool {
	if m.isMigrated.Load() {
		return true
	}
	state, err := m.State(context.Background())
	if err != nil || len(state.unused(m.cfg.Build.Required())) > 0 {
		return false
	}
	if m.isMigrated.CompareAndSwap(false, true) {
		close(m.migrated)
	}
	return true
}

// Migrated returns a channel that is closed once [Manager.IsMigrated] is true. [Manager.Run] must run.
func (m *Manager) Migrated() <-chan struct{} { return m.migrated }

// MigrationFaults says what the migration waits for. The result is empty if the cluster is migrated, or if the node cannot read its state.
func (m *Manager) MigrationFaults() []attention.Condition {
	if !m.hasOlderState() {
		return nil
	}
	obstacle := attention.New("wait a moment", "the node is still asking the other nodes")
	if last := m.obstacle.Load(); last != nil {
		obstacle = *last
	}
	return []attention.Condition{m.migrationFault(obstacle)}
}

func (m *Manager) hasOlderState() bool {
	if !m.cfg.HasKeyring() || m.IsMigrated() {
		return false
	}
	_, err := m.State(context.Background()) // CheckCompatible reports an error
	return err == nil
}

func (m *Manager) migrationFault(obstacle attention.Condition) attention.Condition {
	fault := attention.New(obstacle.Remedy, "release %s cannot serve this older cluster until it has migrated the data, and %s",
		m.cfg.Build.Release, obstacle.Problem)
	fault.IsFault = true
	return fault
}

// noteObstacle keeps the reason of the wait for MigrationFaults, and logs it if it is new.
func (m *Manager) noteObstacle(obstacle attention.Condition) {
	if !m.hasOlderState() {
		return // the node is new, or serves while a later feature waits
	}
	last := m.obstacle.Swap(&obstacle)
	if last == nil || last.Problem != obstacle.Problem {
		m.cfg.Logger.Warn(m.migrationFault(obstacle).Problem, "next", obstacle.Remedy)
	}
}

// RequiresProofs reports whether members must prove their HSM's key to each other. Before the migration, an older cluster does not ask
// for that yet: an HSM that cannot sign would leave it without a leader.
func RequiresProofs(tx *kv.Tx) (bool, error) { return Enabled(tx, version.PeerProofs) }
