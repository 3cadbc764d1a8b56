package daemon

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"warder/api/verify"
	"warder/daemon/pki"
	"warder/daemon/rpc"
	"warder/daemon/seal"
)

const (
	renewInterval   = time.Hour        // time between checks of the node's certificate
	sweepInterval   = 10 * time.Second // time between deletions of old credential versions
	reclaimInterval = time.Hour        // time between garbage collections of the state store
)

// renewCertificate renews the node's TLS certificate when a third of its lifetime is left. It retries after errors.
func (m *member) renewCertificate(ctx context.Context) error {
	tick := time.NewTicker(renewInterval)
	defer tick.Stop()
	for {
		if err := m.renewCertificateIfDue(ctx); err != nil && ctx.Err() == nil && !m.keeper.Sealed() {
			m.logger.Warn("cannot renew the node's certificate; will retry", "error", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

func (m *member) renewCertificateIfDue(ctx context.Context) error {
	current := m.identity.certificate.Load()
	leaf, err := x509.ParseCertificate(current.Certificate[0])
	if err != nil {
		return fmt.Errorf("the node's certificate: %w", err)
	}
	if time.Until(leaf.NotAfter) > leaf.NotAfter.Sub(leaf.NotBefore)/3 {
		return nil
	}
	if err := m.raft.CheckClock(); err != nil { // with a wrong clock, the new certificate might not be valid yet
		return err
	}
	fingerprint, ok := pki.HSMFingerprint(leaf)
	if !ok {
		return errors.New("the node's certificate contains no HSM key fingerprint")
	}
	self, known, err := m.keeper.Member(ctx, m.cfg.Node)
	if err != nil || !known {
		return errors.Join(err, errNotMember)
	}
	hosts, err := rpc.CertificateHosts(self.Address, self.Endpoint)
	if err != nil {
		return err
	}
	csr, err := newCSR(current.PrivateKey)
	if err != nil {
		return err
	}
	renewed, err := m.authority.IssueNode(ctx, csr, m.cfg.Node, hosts, fingerprint)
	if err != nil {
		return err
	}
	return m.identity.update(func(saved *seal.NodeIdentity) { saved.Certificate = renewed.PEM })
}

// anchorAudit stores anchors (signed checkpoints) of the audit log in the cluster while the member runs. If the log is shorter than an earlier
// anchor says, or its contents have changed, anchorAudit moves the log away and the node continues with a new one. The node
// reports the loss until an operator acknowledges it.
func (m *member) anchorAudit(ctx context.Context) error {
	err := m.anchors.Run(ctx, m.audit, m.cfg.Audit.AnchorInterval, m.logger)
	if !errors.Is(err, verify.ErrTruncated) && !errors.Is(err, verify.ErrRewritten) {
		return err
	}
	if err := m.quarantineFolder(auditFolder, err); err != nil {
		return err
	}
	m.keeper.KeepTokenOpen()
	return fmt.Errorf("%w: %w", errNewAuditLog, err)
}

// deleteOldData cleans up periodically. The leader deletes old order counts and destroys credential versions after their grace period. Every node reclaims
// unused disk space.
func (m *member) deleteOldData(ctx context.Context) error {
	sweep, reclaim := time.NewTicker(sweepInterval), time.NewTicker(reclaimInterval)
	defer sweep.Stop()
	defer reclaim.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return nil
		case <-reclaim.C:
			err = m.store.RunGC()
		case <-sweep.C:
			if m.raft.IsLeader() && !m.keeper.Sealed() {
				_, err = m.credentials.Sweep(ctx, m.program.Clock())
				err = errors.Join(err, m.risk.DeleteExpiredRepeatCounts(ctx))
			}
		}
		if err != nil && ctx.Err() == nil {
			m.logger.Warn("cannot delete old data; will retry", "error", err)
		}
	}
}
