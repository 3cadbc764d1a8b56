package daemon

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/core/storage/kvread"
	"warder/internal/roca"
)

// Diagnose implements [lifecycle.Examiner].
func (m *member) Diagnose(ctx context.Context) (*warderv1.DiagnoseResponse, error) {
	if full := m.fullDiskProblem(); full.Problem != "" {
		return m.newDiagnosis(diagnose.FromConditions(warderv1.Check_CHECK_SERVICE, full), diagnose.Disk(m.cfg.DataDir)), nil
	}
	if m.WasRemoved() { // the other checks would advise to recover the quorum
		return m.newDiagnosis(diagnose.FromConditions(warderv1.Check_CHECK_QUORUM, lifecycle.Removed)), nil
	}
	members, err := m.raft.ProbeMembers(ctx)
	if err != nil {
		return nil, err
	}
	now := m.program.Clock()
	overdue := slices.DeleteFunc(m.shared.Identities.ExpiringSoon(now), func(i registry.Identity) bool { return !rpc.Sees(ctx, i.Principal.Namespace) })
	token, _ := m.keeper.Token() // HSMError has the cause
	diagnosis := m.newDiagnosis(
		diagnose.Service(diagnose.ServiceState{
			Sealed: m.keeper.Sealed(), WhySealed: m.keeper.WhySealed(), Incompatible: m.upgrades.CheckCompatible(), CacheError: m.shared.Access.CacheError(),
			LostAuditLogs: len(m.shared.Anchors.LostLogs()),
		}),
		diagnose.FromConditions(warderv1.Check_CHECK_SERVICE, m.upgrades.MigrationFaults()...),
		diagnose.FromConditions(warderv1.Check_CHECK_QUORUM, m.proofFaults()...),
		diagnose.Quorum(m.cfg.Node, members, m.raft.Staleness() <= m.cfg.Staleness),
		diagnose.Clock(members, m.raft.CheckClock()),
		diagnose.Disk(m.cfg.DataDir),
		diagnose.HSM(m.keeper.HSMError(), m.cfg.Dev),
		diagnose.Credentials(token),
		diagnose.FromConditions(warderv1.Check_CHECK_HSM, m.factorableKeys(ctx)...),
		diagnose.Certificates(now, diagnose.Expiries{
			Node: m.identity.certificateExpiry(), Authority: m.identity.authorityExpiry(), OverdueCallers: len(overdue),
		}),
		diagnose.FromConditions(warderv1.Check_CHECK_SERVICE, m.dataKeyWarnings()...),
		diagnose.FromConditions(warderv1.Check_CHECK_VERSIONS, m.upgrades.Warnings()...),
	)
	for _, parts := range m.parts {
		diagnosis.Findings = append(diagnosis.Findings, parts.Attention.Findings(ctx)...)
		if parts.Diagnose != nil {
			diagnosis.Findings = append(diagnosis.Findings, parts.Diagnose(ctx)...)
		}
	}
	diagnosis.Members, _ = m.Members(ctx) // a sealed node cannot read them, but must still answer
	return diagnosis, nil
}

// factorableKeys looks at all members, because the key of a stopped one opens the keyring too.
func (m *member) factorableKeys(ctx context.Context) (found []attention.Condition) {
	members, _ := kvread.View(ctx, m.shared.DB, seal.Members) // a sealed node cannot read them
	for _, other := range members {
		if other.HasROCA() {
			found = append(found, attention.Condition{
				Problem: "a key of node " + other.Node + " has " + roca.Flaw, IsFault: true, IsUrgent: true,
				Remedy: "replace the node with one that has updated firmware or another seal: see docs/operate/hsm.md",
			})
		}
	}
	return found
}

// DebugData implements [lifecycle.Examiner].
func (m *member) DebugData() (*warderv1.GetDebugDataResponse, error) {
	return diagnose.DebugData(m.cfg, m.recentLog, m.metrics.registry)
}

// Diagnose implements [lifecycle.Examiner].
func (s *noCluster) Diagnose(ctx context.Context) (*warderv1.DiagnoseResponse, error) {
	token, hsmErr := s.hsm.open(ctx)
	if hsmErr == nil {
		hsmErr = token.Check(ctx)
	}
	return s.newDiagnosis(diagnose.NoCluster(), diagnose.Disk(s.cfg.DataDir), diagnose.HSM(hsmErr, s.cfg.Dev), diagnose.Credentials(token)), nil
}

// DebugData implements [lifecycle.Examiner]. A node without a cluster has no metrics.
func (s *noCluster) DebugData() (*warderv1.GetDebugDataResponse, error) {
	return diagnose.DebugData(s.cfg, s.recentLog, prometheus.NewRegistry())
}

func (e *environment) newDiagnosis(findings ...diagnose.Findings) *warderv1.DiagnoseResponse {
	return &warderv1.DiagnoseResponse{NodeId: e.cfg.Node, Version: e.program.Version, Now: timestamppb.New(e.program.Clock()), Findings: slices.Concat(findings...)}
}
