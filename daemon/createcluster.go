package daemon

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/secrets/credential"
	"warder/hsm"
	"warder/internal/durable"
	"warder/internal/version"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// clusterCreation holds the keys and certificates of a cluster that this node is creating.
type clusterCreation struct {
	*environment
	request     *warderv1.InitClusterRequest
	operator    identity.Principal
	certificate pki.Certificate // the operator's
	ca          *pki.CA
	keyring     *keyring.Keyring
	custody     *seal.CustodyKEK
	keys        nodeKeys
	identity    seal.NodeIdentity
}

// initCluster creates a cluster that has this node as its only member and the request's operator as its administrator.
//
//  1. The node creates all keys and certificates.
//  2. It starts as a member.
//  3. It writes the cluster's first records in one batch.
//  4. It writes node.json. Only then does the cluster exist.
//
// If the node fails in step 1, the operator can repeat the request. If it fails in step 3 or 4, it stops, and the operator can
// repeat the request after its next start.
func (s *noCluster) initCluster(ctx context.Context, request *warderv1.InitClusterRequest) (*warderv1.InitClusterResponse, error) {
	if err := product.Validate(request.GetProductsOff()...); err != nil {
		return nil, err
	}
	hardware, err := s.beginChangeWithHSM(ctx)
	if err != nil {
		return nil, err
	}
	defer s.changing.Unlock()
	c := &clusterCreation{environment: s.environment, request: request}
	var m *member
	err = c.createKeysAndCertificates(ctx, hardware)
	if err == nil {
		err = c.markUnfinished()
	}
	if err == nil {
		m, err = s.becomeMember(c.identity, hardware, c.keyring)
	}
	if err != nil {
		return nil, errors.Join(err, c.keys.discard(ctx, hardware), hardware.Close())
	}
	ctx, cancel := m.withCancelOnStop(ctx)
	defer cancel()
	if err := c.writeCluster(ctx, m); err != nil {
		if reason := context.Cause(m.stopping); reason != nil {
			err = reason
		}
		if _, missing := seal.LoadNodeIdentity(c.cfg.DataDir); errors.Is(missing, seal.ErrNoNodeIdentity) {
			err = errors.Join(err, c.keys.discard(ctx, hardware))
		}
		err = fmt.Errorf("%w; the node stops: start it again and repeat `warder operator init`", err)
		c.stopNode(err)
		return nil, err
	}
	if err := errors.Join(c.removeUnfinishedMark(), m.awaitReady(ctx)); err != nil { // the cluster exists, so the operator needs the answer
		c.logger.Warn("the new cluster is not ready yet", "error", err)
	}
	return &warderv1.InitClusterResponse{
		ClusterId: c.identity.ClusterID, CaCertificatePem: string(c.identity.Roots), OperatorCertificatePem: string(c.certificate.PEM),
		Commitment: c.identity.Commitment, Endpoint: c.apiURL(),
	}, nil
}

// createKeysAndCertificates creates all keys and certificates. It stores nothing on disk. The HSM's keys come last, because they are the only
// thing that a failure leaves behind.
func (c *clusterCreation) createKeysAndCertificates(ctx context.Context, hardware hsm.Token) (err error) {
	if c.request.GetTrustDomain() != c.cfg.TrustDomain {
		return fmt.Errorf("%w: the cluster's trust domain must be the one in this node's configuration, %s", rpc.ErrField, c.cfg.TrustDomain)
	}
	if c.operator, err = parseFirstOperator(c.request); err != nil {
		return err
	}
	if c.ca, err = pki.NewCA(c.request.GetTrustDomain(), c.request.GetClusterName(), c.program.Clock()); err != nil {
		return err
	}
	if c.certificate, err = c.ca.Issue(c.request.GetOperatorCsr(), c.operator, pki.DefaultTTL, c.program.Clock()); err != nil {
		return err
	}
	if c.keyring, err = keyring.New(rand.Reader); err != nil {
		return err
	}
	if c.keys, err = newNodeKeys(ctx, hardware); err != nil {
		return err
	}
	if c.identity, err = c.newIdentity(ctx); err != nil {
		return err
	}
	c.custody, err = seal.NewCustodyKEK(ctx, hardware)
	return err
}

func parseFirstOperator(request *warderv1.InitClusterRequest) (identity.Principal, error) {
	namespace, err := identity.ParseName(request.GetOperatorNamespace())
	if err != nil {
		return identity.Principal{}, fmt.Errorf("the operator's namespace: %w", err)
	}
	name, err := identity.ParseName(request.GetOperatorName())
	if err != nil {
		return identity.Principal{}, fmt.Errorf("the operator's name: %w", err)
	}
	if namespace.String() != policy.System {
		return identity.Principal{}, fmt.Errorf("%w: the first operator must belong to namespace %s, which has rights in all namespaces", rpc.ErrField, policy.System)
	}
	return identity.Principal{Kind: identity.Operator, Namespace: namespace, Name: name}, nil
}

// newIdentity returns the first member's node.json.
func (c *clusterCreation) newIdentity(ctx context.Context) (seal.NodeIdentity, error) {
	hosts, err := lifecycle.CertificateHosts(c.cfg.Cluster.Advertise, c.apiURL())
	if err != nil {
		return seal.NodeIdentity{}, err
	}
	certificate, err := c.ca.IssueNode(c.keys.csr, c.cfg.Node, hosts, c.keys.hsmKey.Fingerprint(), c.program.Clock())
	if err != nil {
		return seal.NodeIdentity{}, err
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	commitment := c.keyring.Commitment()
	created := seal.NodeIdentity{
		ClusterID: hex.EncodeToString(id[:]), ClusterName: c.request.GetClusterName(), TrustDomain: c.request.GetTrustDomain(), Node: c.cfg.Node,
		Commitment: commitment[:], Roots: c.ca.PEM(), Certificate: certificate.PEM, ProofsRequired: true,
	}
	return created, c.keys.addToIdentity(ctx, &created)
}

// writeCluster writes the cluster's first records and then node.json.
func (c *clusterCreation) writeCluster(ctx context.Context, m *member) error {
	if err := m.pollUntil(ctx, "wait until the node leads the new cluster", m.raft.IsLeader); err != nil {
		return err
	}
	if err := m.db.Update(ctx, func(tx *kv.Tx) error { return c.writeFirstRecords(tx, m) }); err != nil {
		return fmt.Errorf("write the cluster's first records: %w", err)
	}
	if err := ctx.Err(); err != nil { // the operator is gone, and would never get the certificate
		return err
	}
	return c.identity.Save(c.cfg.DataDir)
}

func (c *clusterCreation) writeFirstRecords(tx *kv.Tx, m *member) error {
	if err := seal.InitCluster(tx, c.keyring, c.identity.ClusterID, c.newMemberRecord(c.keys), c.custody); err != nil {
		return err
	}
	if err := upgrade.InitCluster(tx, version.Current()); err != nil {
		return err
	}
	if err := c.ca.Store(tx); err != nil {
		return err
	}
	if err := token.CreateKeys(tx, c.program.Clock()); err != nil {
		return err
	}
	if err := policy.StoreBootstrapPolicy(tx, c.program.Clock()); err != nil {
		return err
	}
	for _, name := range c.request.GetProductsOff() {
		if err := product.Set(tx, name, false); err != nil {
			return err
		}
	}
	if err := credential.InitCluster(tx); err != nil {
		return err
	}
	_, err := m.shared.Identities.CreateTx(tx, c.operator, []identity.Name{identity.MustName(policy.AdminGroup)}, c.certificate.RegistryKey())
	return err
}

// unfinishedMark is the name of a file that exists while the node creates or restores a cluster. It distinguishes the data of an interrupted
// `warder operator init`, which can be deleted, from a member's data, which may be the only copy.
const unfinishedMark = "init-unfinished"

func (e *environment) markUnfinished() error {
	if err := durable.WriteFile(e.dataPath(unfinishedMark), nil, 0o600); err != nil {
		return fmt.Errorf("create the file that marks an unfinished init or restore: %w", err)
	}
	return nil
}

// removeUnfinishedMark deletes the file unfinishedMark after the cluster was created.
func (e *environment) removeUnfinishedMark() error {
	if err := os.Remove(e.dataPath(unfinishedMark)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("delete the file that marks an unfinished init: %w", err)
	}
	return nil
}

var errIdentityLost = errors.New("the data directory has a member's data but no node.json: restore node.json from a backup, or move the folders state, raft and audit away")

// removeUnfinishedCluster deletes the data of an interrupted `warder operator init`. Nobody has used that cluster, because init
// answers only after node.json is written.
func (e *environment) removeUnfinishedCluster() error {
	_, err := os.Stat(e.dataPath(unfinishedMark))
	unfinished := err == nil
	for _, folder := range []string{stateFolder, raftFolder, auditFolder} {
		if _, err := os.Stat(e.dataPath(folder)); !errors.Is(err, os.ErrNotExist) && !unfinished {
			return errors.Join(errIdentityLost, err)
		}
		if err := os.RemoveAll(e.dataPath(folder)); err != nil {
			return fmt.Errorf("remove the data of an interrupted operator init: %w", err)
		}
	}
	return nil
}
