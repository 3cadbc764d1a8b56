package daemon

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/lifecycle"
	"warder/internal/version"
)

// admissionTimeout bounds the request to the cluster that admits the node.
const admissionTimeout = 30 * time.Second

var errCannotRun = errors.New("the cluster has admitted this node, but the node then failed to start; restart it after fixing this error")

// joinCluster makes this node a member of the cluster that the request's endpoints belong to.
//
//  1. The node creates its keys, and asks a member to admit it.
//  2. It writes node.json. From now on it is a member, even after a restart.
//  3. It starts as a member.
func (s *noCluster) joinCluster(ctx context.Context, request *warderv1.SystemServiceJoinClusterRequest) (*warderv1.SystemServiceJoinClusterResponse, error) {
	hardware, err := s.beginChangeWithHSM(ctx)
	if err != nil {
		return nil, err
	}
	defer s.changing.Unlock()
	keys, err := newNodeKeys(ctx, hardware)
	if err != nil {
		return nil, errors.Join(err, hardware.Close())
	}
	admitted, err := s.requestAdmission(ctx, keys, request)
	if err != nil {
		return nil, errors.Join(err, keys.discard(ctx, hardware), hardware.Close())
	}
	if err := admitted.Save(s.cfg.DataDir); err != nil {
		return nil, errors.Join(err, hardware.Close())
	}
	m, err := s.becomeMember(admitted, hardware, nil)
	if err != nil {
		err = fmt.Errorf("%w: %w", errCannotRun, errors.Join(err, hardware.Close()))
		s.stopNode(err)
		return nil, err
	}
	ctx, cancel := m.withCancelOnStop(ctx)
	defer cancel()
	err = m.awaitReady(ctx)
	if reason := context.Cause(m.stopping); reason != nil {
		return nil, fmt.Errorf("%w: %w", errCannotRun, reason)
	}
	if err != nil { // not a failure: receiving a large state takes longer, and GetStatus says what the node still waits for
		s.logger.Info("the node has joined the cluster but is not ready yet", "error", err)
	}
	return &warderv1.SystemServiceJoinClusterResponse{ClusterId: admitted.ClusterID, Commitment: admitted.Commitment}, nil
}

// requestAdmission asks a member to admit this node, and returns the content of the node's new node.json.
func (e *environment) requestAdmission(ctx context.Context, keys nodeKeys, request *warderv1.SystemServiceJoinClusterRequest) (seal.NodeIdentity, error) {
	admission := seal.JoinRequest{
		Token: request.GetToken(), Node: e.cfg.Node, Address: e.cfg.Cluster.Advertise, Endpoint: e.apiURL(), CSR: keys.csr,
		Root: keys.root, NodeKey: keys.hsmPublic, TransportKey: keys.transport, AuditKey: keys.auditPublicKey(),
	}
	var err error
	if admission.Signature, err = keys.hsmKey.Sign(ctx, admission.SigningDigest()); err != nil {
		return seal.NodeIdentity{}, fmt.Errorf("sign the request to join with the node's HSM key: %w", err)
	}
	certificate, err := selfSignedCertificate(keys.tls)
	if err != nil {
		return seal.NodeIdentity{}, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(request.GetCaCertificatePem())) {
		return seal.NodeIdentity{}, fmt.Errorf("%w: invalid CA certificate", rpc.ErrField)
	}
	cluster, err := client.Dial(client.Config{
		Dial:      e.program.Network.DialFunc,
		Endpoints: request.GetEndpoints(), CA: roots, Certificate: client.StaticCertificate(certificate), TrustDomain: e.cfg.TrustDomain,
	})
	if err != nil {
		return seal.NodeIdentity{}, err
	}
	defer cluster.Close()
	message := lifecycle.FromJoinRequest(admission)
	message.Features = version.Current().FeatureNames()
	admitting, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	answer, err := cluster.Cluster.JoinCluster(admitting, message)
	if err != nil {
		return seal.NodeIdentity{}, err
	}
	admitted := seal.NodeIdentity{
		ClusterID: answer.GetClusterId(), ClusterName: answer.GetClusterName(), TrustDomain: answer.GetTrustDomain(), Node: e.cfg.Node,
		Commitment: answer.GetCommitment(), Roots: []byte(answer.GetCaCertificatePem()), Certificate: []byte(answer.GetNodeCertificatePem()),
		ProofsRequired: answer.GetProofsRequired(), IsRehearsal: answer.GetRehearsal(),
	}
	for _, member := range answer.GetMembers() {
		if member.GetId() != e.cfg.Node {
			admitted.Peers = append(admitted.Peers, member.GetId())
		}
	}
	if err := keys.addToIdentity(ctx, &admitted); err != nil {
		return seal.NodeIdentity{}, err
	}
	return admitted, e.validateIssuedIdentity(admitted)
}

// selfSignedCertificate returns a certificate for a key that no authority has certified yet. With it, the TLS handshake proves that the
// caller has the key.
func selfSignedCertificate(key *ecdsa.PrivateKey) (tls.Certificate, error) {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "a node that asks to join"},
		NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("create a self-signed certificate for the request to join: %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}

var errAdmission = errors.New("the cluster's response to the join request is invalid")

// validateIssuedIdentity checks that the node can start with the identity that the cluster has issued to it.
func (e *environment) validateIssuedIdentity(admitted seal.NodeIdentity) error {
	pair, err := tls.X509KeyPair(admitted.Certificate, admitted.PrivateKey)
	if err != nil {
		return fmt.Errorf("%w: %w", errAdmission, err)
	}
	uris := pair.Leaf.URIs
	if len(uris) != 1 || uris[0].String() != pki.NodeURI(e.cfg.TrustDomain, e.cfg.Node).String() || admitted.TrustDomain != e.cfg.TrustDomain {
		return fmt.Errorf("%w: the certificate is not for node %s of trust domain %s", errAdmission, e.cfg.Node, e.cfg.TrustDomain)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(admitted.Roots) || len(admitted.Commitment) != sha256.Size || admitted.ClusterID == "" {
		return fmt.Errorf("%w: the CA certificate, the cluster's id or the keyring's commitment is missing", errAdmission)
	}
	return nil
}
