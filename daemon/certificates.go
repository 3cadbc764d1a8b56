package daemon

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/seal"
	"warder/internal/wait"
)

// maintainCertificates keeps the node's certificate and trusted roots up to date. On the leader, it also rotates the CA.
func (m *member) maintainCertificates(ctx context.Context) error {
	changes := m.db.Watch(pki.Prefix(), seal.MemberRecordsPrefix())
	defer changes.Close()
	var rest wait.Rest
	logged := ""
	return wait.Repeat(ctx, max(clockPollInterval, m.program.MaintenanceInterval), changes.C(), func() error {
		rest.Do(m.maintenanceInputs(), func() bool {
			err := m.updateCertificates(ctx)
			if err == nil {
				logged = ""
			} else if err.Error() != logged && ctx.Err() == nil {
				logged = err.Error()
				m.logger.Warn("cannot update the certificates; will retry", "error", err)
			}
			return err == nil
		})
		return nil
	})
}

func (m *member) updateCertificates(ctx context.Context) error {
	// A node that replays the log reads old records. It must not trust a dropped CA again.
	if m.keeper.Epoch() == 0 || m.raft.Staleness() > m.cfg.Staleness || m.upgrades.CheckCompatible() != nil {
		return nil //nolint:nilerr // the node's status names the problem
	}
	trust, err := m.shared.Authority.Trust(ctx)
	if err != nil {
		return err
	}
	if !bytes.Equal(trust.RootsPEM, m.identity.saved.Load().Roots) {
		if err := m.identity.update(func(saved *seal.NodeIdentity) { saved.Roots = trust.RootsPEM }); err != nil {
			return err
		}
		m.logger.Info("the trusted authorities changed", "rotation", trust.Generation, "trusts_old", trust.IncludesOld)
	}
	// Without a valid certificate, nobody could reach the node to end a hold that delays the migration.
	if m.shared.Access.CheckNodeCanAuthenticate() != nil || m.shared.Access.CacheError() != nil {
		return nil //nolint:nilerr // the node's status names the problem
	}
	if m.shared.Leads() {
		err = m.shared.Authority.AdvanceRotation(ctx, m.shared.Identities, m.steady.Now(), m.auditAuthorityPhase)
	}
	return errors.Join(err, m.updateOwnCertificate(ctx, trust))
}

// updateOwnCertificate renews the node's certificate if that is due, or if the configured hosts have changed. Then it reports to the cluster
// the node's addresses, and which TLS key and certificates it has saved in node.json.
func (m *member) updateOwnCertificate(ctx context.Context, trust pki.Trust) error {
	leaf := m.identity.certificate.Load().Leaf
	if renewalDue(leaf, trust.Issuer, m.program.Clock()) || !slices.Equal(hostsOf(leaf), m.certificateHosts()) {
		if err := m.renewCertificate(ctx); err != nil {
			return fmt.Errorf("renew the node's certificate: %w", err)
		}
		m.logger.Info("the node's certificate was renewed", "until", m.identity.certificateExpiry(), "hosts", strings.Join(m.certificateHosts(), " "))
	}
	if err := m.keeper.ReportAddresses(ctx, m.cfg.Cluster.Advertise, m.apiURL()); err != nil {
		return err
	}
	return m.keeper.ReportTLS(ctx, seal.TLSReport{
		Key: publicKeyHash(leaf), Authority: trust.Generation, TrustsOld: trust.IncludesOld, Hosts: strings.Join(m.certificateHosts(), " "),
	})
}

// certificateHosts returns the sorted names and addresses of the configuration that the node's certificate must contain.
func (e *environment) certificateHosts() []string {
	addresses := []string{e.cfg.Cluster.Advertise, e.cfg.API.Advertise}
	for _, name := range e.cfg.API.Names {
		addresses = append(addresses, net.JoinHostPort(name, "0"))
	}
	return pki.NodeHosts(append(addresses, e.cfg.API.Listen...))
}

// hostsOf returns a certificate's names and addresses, sorted.
func hostsOf(certificate *x509.Certificate) []string {
	hosts := slices.Clone(certificate.DNSNames)
	for _, ip := range certificate.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	slices.Sort(hosts)
	return hosts
}

// renewalDue reports whether a certificate is from an earlier CA, is not valid yet, or has less than a third of its lifetime left.
func renewalDue(leaf, issuer *x509.Certificate, now time.Time) bool {
	return !bytes.Equal(leaf.AuthorityKeyId, issuer.SubjectKeyId) || now.Before(leaf.NotBefore) || leaf.NotAfter.Sub(now) < pki.Lifetime(leaf)/3
}

// renewCertificate issues a new certificate for the node's TLS key, and saves it. The key stays, because the other members have pinned it.
func (m *member) renewCertificate(ctx context.Context) error {
	current := m.identity.certificate.Load()
	fingerprint, ok := pki.HSMFingerprint(current.Leaf)
	if !ok {
		return errors.New("the node's certificate contains no HSM key fingerprint")
	}
	if _, known, err := m.keeper.Member(ctx, m.cfg.Node); err != nil || !known {
		return errors.Join(err, errNotMember)
	}
	csr, err := newCSR(current.PrivateKey)
	if err != nil {
		return err
	}
	renewed, err := m.shared.Authority.IssueNode(ctx, csr, m.cfg.Node, m.certificateHosts(), fingerprint)
	if err != nil {
		return err
	}
	return m.identity.update(func(saved *seal.NodeIdentity) { saved.Certificate = renewed.PEM })
}

// renewalWarnings names the certificates and keys that the cluster should have replaced by itself some time ago.
func (m *member) renewalWarnings() []attention.Condition {
	found, now := m.overdueCertificates(), m.program.Clock()
	if rotation, err := m.shared.Authority.RotationStatus(context.Background(), m.shared.Identities); err == nil && len(rotation.Nodes) > 0 && now.Sub(rotation.Updated) > time.Hour {
		found = append(found, attention.New("start, unseal or remove them", "the rotation of the authority waits for the nodes %s", strings.Join(rotation.Nodes, ", ")))
	}
	return slices.Concat(found, m.dataKeyWarnings(), m.factorableKeys(context.Background()))
}

func (m *member) dataKeyWarnings() (found []attention.Condition) {
	if count := m.dataKeyEncryptions(); count > seal.DefaultEncryptionLimit*5/4 {
		found = append(found, attention.New("warder operator status shows whom its rotation waits for", "the data key has encrypted %d values and must be replaced before 2^32", count))
	}
	return found
}

// dataKeyEncryptions returns how many values the active data key has encrypted, or 0 if the node cannot read the count.
func (m *member) dataKeyEncryptions() int64 {
	count, _ := m.keeper.Encryptions(context.Background())
	return count
}
