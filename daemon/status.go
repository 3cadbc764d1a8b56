package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/core/audit"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/keyring"
)

// hsmWait is how long the status waits for the HSM, which can need minutes to generate a key. "warder status" waits 3 seconds.
const hsmWait = 2 * time.Second

// Status implements [lifecycle.Member].
func (m *member) Status(ctx context.Context) (*warderv1.GetStatusResponse, error) {
	self := m.shared.Self
	leader, _ := m.raft.Leader()
	servers, err := m.raft.Members(ctx)
	if err != nil && m.fullDisk.Err() == nil {
		return nil, err
	}
	answer := &warderv1.GetStatusResponse{
		NodeId: self.Node, ClusterId: self.ClusterID, ClusterName: self.ClusterName, TrustDomain: self.TrustDomain,
		Version: m.program.Version, Initialised: true, Sealed: m.keeper.Sealed(), LeaderId: leader, Members: uint32(min(len(servers), 1<<10)),
		AppliedIndex: m.store.Applied(), Staleness: fromStaleness(m.raft.Staleness()),
		AuditMode: warderv1.AuditMode_AUDIT_MODE_ENFORCED, DevMode: m.cfg.Dev, StartedAt: rpc.Timestamp(m.started),
		Now: rpc.Timestamp(m.program.Clock()), Commitment: self.Commitment, Role: warderv1.NodeRole_NODE_ROLE_FOLLOWER,
		Rehearsal: self.IsRehearsal,
	}
	answer.Problems, _ = m.checkHealth()
	if rpc.IsLocalCall(ctx) {
		answer.Local = m.localStatus()
		answer.Local.RecoveringQuorum = m.identity.saved.Load().RecoveringQuorum
	}
	at, hash := m.store.StateHash()
	answer.StateIndex, answer.StateHash = at, hash[:]
	for _, server := range servers {
		switch {
		case server.ID == self.Node && m.raft.IsLeader():
			answer.Role = warderv1.NodeRole_NODE_ROLE_LEADER
		case server.ID == self.Node && !server.Voter:
			answer.Role = warderv1.NodeRole_NODE_ROLE_LEARNER
		}
	}
	if m.WasRemoved() {
		answer.Role = warderv1.NodeRole_NODE_ROLE_REMOVED
	}
	switch {
	case m.audit.Healthy() != nil:
		answer.AuditMode = warderv1.AuditMode_AUDIT_MODE_FAILED
	case m.audit.Mode() == audit.Relaxed:
		answer.AuditMode = warderv1.AuditMode_AUDIT_MODE_RELAXED
	}
	answer.Hsm, answer.Warnings = m.hsmStatus(ctx)
	for _, parts := range m.parts {
		parts.Attention.AddWarnings(ctx, answer)
		if parts.Status != nil {
			parts.Status(ctx, answer)
		}
	}
	answer.Keyring, err = m.keyringStatus(ctx)
	if errors.Is(err, keyring.ErrNewerKey) { // a node that catches up must still answer: a join waits for this
		answer.Problems = append(answer.Problems, "the node has not opened the newest keyring yet")
		return answer, nil
	}
	return answer, err
}

func (m *member) hsmStatus(ctx context.Context) (status *warderv1.HsmStatus, warnings []string) {
	wait, cancel := context.WithTimeout(ctx, hsmWait)
	defer cancel()
	token, err := m.keeper.Token()
	status = lifecycle.HSMStatus(wait, token, errors.Join(err, m.keeper.HSMError()))
	isBusy := status.GetHealthy() && status.GetNodeKeyFingerprint() == ""
	if isBusy {
		status.Detail = fmt.Sprintf("it has not answered within %v, and may be generating a key", hsmWait)
		warnings = []string{"the HSM is busy: " + status.GetDetail()}
	}
	status.RootKeyFingerprint = m.keeper.RootFingerprint()
	if own, found, err := m.keeper.Member(ctx, m.shared.Self.Node); err == nil && found { // a sealed node cannot read it
		status.RootKeyBits = uint32(own.Root.Bits())
		if isBusy {
			status.NodeKeyFingerprint = own.NodeFingerprint().String()
		}
	}
	return status, warnings
}

func (e *environment) localStatus() *warderv1.LocalStatus {
	return &warderv1.LocalStatus{ApiListen: e.cfg.API.Listen[0], NonVoting: e.cfg.Cluster.NonVoting}
}

func (m *member) keyringStatus(ctx context.Context) (*warderv1.KeyringStatus, error) {
	sealed, _, err := m.store.SealedKeyring()
	if err != nil || sealed == nil {
		return nil, err
	}
	header, err := keyring.ParseHeader(sealed)
	if err != nil {
		return nil, err
	}
	status := &warderv1.KeyringStatus{Epoch: header.Epoch, Recipients: uint32(min(len(header.Recipients), keyring.MaxRecipients))}
	ring, err := m.holder.Keyring()
	if errors.Is(err, keyring.ErrSealed) {
		return status, nil // a sealed node cannot read its data keys or the rotation status
	}
	if err != nil {
		return nil, err
	}
	status.ActiveDataKey, status.DataKeys = ring.ActiveKeyID(), uint32(min(len(ring.DataKeys()), 1<<10))
	weakest, err := kvread.View(ctx, m.db, seal.WeakestRootBits)
	if err != nil {
		return nil, err
	}
	status.WeakestRootKeyBits = uint32(weakest)
	rotation, err := m.keeper.RotationStatus(ctx)
	if errors.Is(err, seal.ErrNoRotation) || err == nil && rotation.Running() {
		return status, nil
	}
	if err != nil {
		return nil, err
	}
	if rotation.Kind == seal.RotateRoot {
		status.RootRotatedAt = rpc.Timestamp(rotation.Finished)
	} else {
		status.DataRotatedAt = rpc.Timestamp(rotation.Finished)
	}
	return status, nil
}

// fromStaleness returns nil if the node has never confirmed that it was up to date.
func fromStaleness(stale time.Duration) *durationpb.Duration {
	if stale == cluster.NeverFresh {
		return nil
	}
	return durationpb.New(stale.Round(time.Millisecond))
}

// WasRemoved implements [lifecycle.Member].
func (m *member) WasRemoved() bool { return m.raft.WasRemoved() }

// Members implements [lifecycle.Member].
func (m *member) Members(ctx context.Context) ([]*warderv1.Member, error) {
	return lifecycle.Members(ctx, m.db, m.raft)
}
