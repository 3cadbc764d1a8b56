package lifecycle

import (
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cluster"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/authorization"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/keystore/kv"
)

// Cluster contains the methods of the consensus layer that handlers call.
type Cluster interface {
	Members(ctx context.Context) ([]cluster.Member, error)
	Admit(ctx context.Context, id, address string) error
	Remove(ctx context.Context, id string) error
	ConfirmLostQuorum(ctx context.Context) ([]cluster.MemberReport, error)
	StepDown(ctx context.Context) error
	Query(ctx context.Context, member string, request []byte) ([]byte, error)
}

type clusterService struct {
	cluster    Cluster
	db         *kv.DB
	keeper     *seal.Keeper
	authority  *pki.Authority
	identities *registry.Registry
	self       seal.NodeIdentity
	unreached  authorization.UnreachedFunc
	upgrades   *upgrade.Manager
}

// NewClusterService returns warder.v1.ClusterService.
func NewClusterService(
	cluster Cluster, db *kv.DB, keeper *seal.Keeper, authority *pki.Authority, identities *registry.Registry, self seal.NodeIdentity,
	unreached authorization.UnreachedFunc, upgrades *upgrade.Manager,
) *rpc.Service {
	s := clusterService{cluster, db, keeper, authority, identities, self, unreached, upgrades}
	namesIdentities := access.Asks{access.Shows: {policy.IdentityRead}}
	return rpc.NewService[warderv1connect.ClusterServiceHandler](warderv1connect.RegisterClusterServiceHandler, s, rpc.Rows{
		"ListMembers": {
			Action: policy.ClusterRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.ClusterTarget,
			BeforeMigration: true,
		},
		"CreateJoinToken": {
			Action: policy.ClusterJoinToken, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: judgeJoinToken, JudgedFields: 4,
		},
		"JoinCluster": {
			Callers: access.Admitted, EvidenceInMessage: admission.InMessage(identity.Node), Limit: ratelimit.Unauthenticated,
			Resolve: rpc.ClusterTarget,
		},
		"RemoveMember": {
			Action: policy.ClusterRemove, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: access.Interrupts("removes a node, which serves no further request"), JudgedFields: 1,
			BeforeMigration: true,
		},
		"StepDown": {
			Action: policy.ClusterStepDown, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge:           access.Neutral,
			BeforeMigration: true,
		},
		"RotateRoot": {
			Action: policy.ClusterRotateRoot, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: judgeWeakerKey, JudgedFields: 2,
		},
		"RotateData": {
			Action: policy.ClusterRotateData, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: judgeSkippedBackup, JudgedFields: 2,
		},
		"GetRotation": {
			Action: policy.ClusterRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: rpc.ClusterTarget,
			Asks:            namesIdentities,
			BeforeMigration: true,
		},
		"RotateAuthority": {
			Action: policy.ClusterRotateAuthority, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: judgeRotateAuthority, JudgedFields: 1, Asks: namesIdentities,
		},
		"DropOldAuthority": {
			Action: policy.ClusterRotateAuthority, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: access.Interrupts("refuses all certificates of the old authority"), Asks: namesIdentities,
		},
	})
}

func (s clusterService) ListMembers(ctx context.Context, _ *warderv1.ListMembersRequest) (*warderv1.ListMembersResponse, error) {
	members, err := Members(ctx, s.db, s.cluster)
	if err != nil {
		return nil, err
	}
	response := &warderv1.ListMembersResponse{Members: members}
	return response, s.db.View(ctx, func(tx *kv.Tx) error {
		if id, err := seal.CustodyKEKID(tx); err == nil { // Members has reported any error but that the cluster has none
			response.CustodyKeyId = id.String()
		}
		removed, err := seal.ListRemovedKeys(tx)
		response.RemovedMembers = rpc.ConvertAll(removed, func(r seal.RemovedKeys) *warderv1.RemovedMember {
			return &warderv1.RemovedMember{Id: r.Node, HsmKeys: r.Keys, DroppedByRestore: r.DroppedByRestore}
		})
		return err
	})
}

// Members returns the cluster's members: their roles from the consensus layer, and the rest from their records.
func Members(ctx context.Context, db *kv.DB, consensus Cluster) ([]*warderv1.Member, error) {
	records, err := kvread.View(ctx, db, seal.Members)
	if err != nil {
		return nil, err
	}
	servers, err := consensus.Members(ctx)
	if err != nil {
		return nil, err
	}
	_, noCustody := kvread.View(ctx, db, seal.CustodyKEKID)
	if noCustody != nil && !errors.Is(noCustody, seal.ErrNoCustody) {
		return nil, noCustody
	}
	members := []*warderv1.Member{}
	for _, server := range servers {
		member := &warderv1.Member{Id: server.ID, ClusterAddress: server.Addr, Voter: server.Voter, Role: warderv1.NodeRole_NODE_ROLE_FOLLOWER}
		switch {
		case server.Leader:
			member.Role = warderv1.NodeRole_NODE_ROLE_LEADER
		case !server.Voter:
			member.Role = warderv1.NodeRole_NODE_ROLE_LEARNER
		}
		for _, record := range records {
			if record.Node == server.ID {
				member.RootKeyFingerprint, member.AuditPublicKey = record.RootFingerprint(), record.AuditKey
				member.RootKeyBits, member.HsmKeys = uint32(record.Root.Bits()), record.HSMKeys() //nolint:gosec // a few thousand bits
				member.JoinedAt, member.ApiAddress = rpc.Timestamp(record.Admitted), record.Endpoint
				member.CustodyCapable = noCustody == nil && len(record.TransportKey) > 0
			}
		}
		members = append(members, member)
	}
	return members, nil
}

func (s clusterService) CreateJoinToken(ctx context.Context, request *warderv1.CreateJoinTokenRequest) (*warderv1.CreateJoinTokenResponse, error) {
	fingerprint, err := hsm.ParseFingerprint(request.GetHsmFingerprint())
	if err != nil {
		return nil, err
	}
	text, expires, err := s.keeper.CreateJoinToken(ctx, rpc.CallerAsTokenCreator(ctx), request.GetNodeId(), fingerprint,
		request.GetTtl().AsDuration(), request.GetAcceptWeakerKey())
	return &warderv1.CreateJoinTokenResponse{Token: text, ExpiresAt: rpc.Timestamp(expires)}, err
}

var oaepHashes = rpc.Enum[warderv1.OaepHash, hsm.Hash]{
	warderv1.OaepHash_OAEP_HASH_SHA1: hsm.SHA1, warderv1.OaepHash_OAEP_HASH_SHA256: hsm.SHA256,
}

// JoinCluster admits a new node. It issues the node's TLS certificate, uses up the join token, encrypts the keyring for the node's HSM
// too, and adds the node to the consensus group. The node's HSM must have signed the request.
func (s clusterService) JoinCluster(ctx context.Context, request *warderv1.JoinClusterRequest) (*warderv1.JoinClusterResponse, error) {
	asked, err := toJoinRequest(request)
	if err != nil {
		return nil, err
	}
	hosts, err := CertificateHosts(asked.Address, asked.Endpoint)
	if err != nil {
		return nil, err
	}
	if err := s.db.View(ctx, func(tx *kv.Tx) error { return upgrade.CheckSupported(tx, request.GetFeatures()) }); err != nil {
		return nil, err
	}
	certificate, err := s.authority.IssueNode(ctx, asked.CSR, asked.Node, hosts, asked.Fingerprint())
	if err != nil {
		return nil, err
	}
	if _, err := s.keeper.Admit(ctx, asked); err != nil {
		return nil, err
	}
	if err := s.cluster.Admit(ctx, asked.Node, asked.Address); err != nil {
		return nil, err
	}
	members, err := Members(ctx, s.db, s.cluster)
	if err != nil {
		return nil, err
	}
	roots, err := s.authority.RootsPEM(ctx)
	if err != nil {
		return nil, err
	}
	return &warderv1.JoinClusterResponse{
		ClusterId: s.self.ClusterID, ClusterName: s.self.ClusterName, TrustDomain: s.self.TrustDomain,
		CaCertificatePem: string(roots), NodeCertificatePem: string(certificate.PEM), Members: members,
		Commitment: s.self.Commitment, ProofsRequired: true, Rehearsal: s.self.IsRehearsal,
	}, nil
}

func toJoinRequest(request *warderv1.JoinClusterRequest) (seal.JoinRequest, error) {
	hash, err := oaepHashes.Parse(request.GetRootKeyHash())
	return seal.JoinRequest{
		Token: request.GetToken(), Node: request.GetNodeId(), Address: request.GetClusterAddress(), Endpoint: request.GetApiAddress(),
		CSR: request.GetCsr(), Root: seal.RootKey{Public: request.GetRootKey(), Hash: string(hash)}, NodeKey: request.GetNodeKey(),
		TransportKey: request.GetTransportKey(), AuditKey: request.GetAuditPublicKey(), Signature: request.GetSignature(),
	}, err
}

var errAddress = problem.Public(problem.InvalidArgument, "invalid node address: the cluster address must be host:port, and the API address https://host:port")

// CertificateHosts returns the host names and IP addresses for a node's certificate. clusterAddress is a host:port, and endpoint an https URL.
func CertificateHosts(clusterAddress, endpoint string) ([]string, error) {
	host, port, err := net.SplitHostPort(clusterAddress)
	if err != nil || !validPort(port) || !validHost(host) {
		return nil, errAddress
	}
	parsed, err := url.Parse(endpoint)
	if err != nil || parsed.Scheme != "https" || parsed.Host == "" || parsed.Path != "" || parsed.RawQuery != "" || parsed.User != nil {
		return nil, errAddress
	}
	if !validHost(parsed.Hostname()) || parsed.Port() != "" && !validPort(parsed.Port()) {
		return nil, errAddress
	}
	return slices.Compact([]string{host, parsed.Hostname()}), nil
}

func validPort(text string) bool {
	port, err := strconv.ParseUint(text, 10, 16)
	return err == nil && port > 0
}

// validHost reports whether host is an IP address, or a name of lower-case letters, digits, dots and dashes (RFC 1123, section 2.1).
func validHost(host string) bool {
	if net.ParseIP(host) != nil {
		return true
	}
	const allowed = "abcdefghijklmnopqrstuvwxyz0123456789.-"
	return host != "" && len(host) <= 253 && strings.Trim(host, allowed) == "" && host[0] != '-' && host[0] != '.'
}

// errRemoveSelf is returned because a node that has left the consensus group cannot complete its own removal.
var errRemoveSelf = problem.Public(problem.IllegalState, "a node cannot remove itself: send the request to another member")

// RemoveMember removes a node from the consensus group, so that it can no longer vote. Then it removes the node's access to the keyring
// and rotates the data keys that the node knew. If an earlier removal was interrupted, RemoveMember completes it.
func (s clusterService) RemoveMember(ctx context.Context, request *warderv1.RemoveMemberRequest) (*warderv1.RemoveMemberResponse, error) {
	if request.GetNodeId() == s.self.Node {
		return nil, errRemoveSelf
	}
	if err := s.cluster.Remove(ctx, request.GetNodeId()); err != nil && !errors.Is(err, cluster.ErrNotMember) {
		return nil, err
	}
	evictErr := s.keeper.Evict(ctx, request.GetNodeId())
	removal, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (inventory.Removal, error) { return seal.ReadRemoval(tx, request.GetNodeId()) })
	if errors.Is(evictErr, seal.ErrNoMember) && removal.Token.IsExposed() { // a repeated command says what is left to do
		return &warderv1.RemoveMemberResponse{TokenExposed: true}, nil
	}
	if evictErr != nil {
		return nil, evictErr
	}
	if err != nil {
		return nil, err
	}
	_, err = s.keeper.StartRotation(ctx, seal.RotateData, "")
	if err != nil && !errors.Is(err, seal.ErrRotating) {
		return nil, err
	}
	status, err := s.rotationWithErasure(ctx)
	return &warderv1.RemoveMemberResponse{
		Rotation: status, Warnings: s.unreached(ctx, request.GetNodeId()), TokenExposed: removal.Token.IsExposed(),
	}, err
}

func (s clusterService) StepDown(ctx context.Context, _ *warderv1.StepDownRequest) (*warderv1.StepDownResponse, error) {
	return &warderv1.StepDownResponse{}, s.cluster.StepDown(ctx)
}

func (s clusterService) GetRotation(ctx context.Context, request *warderv1.GetRotationRequest) (*warderv1.GetRotationResponse, error) {
	read := s.rotationStatus
	if request.GetKind() == warderv1.RotationKind_ROTATION_KIND_AUTHORITY {
		read = s.authorityRotationStatus
	} else if request.GetRotationId() != "" {
		read = s.rotationWithErasure
	}
	status, err := read(ctx)
	return &warderv1.GetRotationResponse{Rotation: status}, err
}

func (s clusterService) rotationStatus(ctx context.Context) (*warderv1.RotationStatus, error) {
	rotation, err := s.keeper.RotationStatus(ctx)
	if err != nil {
		return nil, err
	}
	status := &warderv1.RotationStatus{
		Id: strconv.FormatUint(rotation.ID, 10), Kind: warderv1.RotationKind_ROTATION_KIND_ROOT, Phase: rotationPhases[rotation.Phase],
		StartedAt: rpc.Timestamp(rotation.Started), UpdatedAt: rpc.Timestamp(rotation.Finished), WaitingFor: rotation.Waiting,
		Done: uint64(max(rotation.Done, 0)), Total: uint64(max(rotation.Total, 0)), Detail: string(rotation.Phase),
	}
	if rotation.Kind == seal.RotateData {
		status.Kind = warderv1.RotationKind_ROTATION_KIND_DATA
	}
	return status, nil
}

var rotationPhases = map[seal.Phase]warderv1.RotationPhase{
	seal.PhaseCollect:    warderv1.RotationPhase_ROTATION_PHASE_PREPARED,
	seal.PhaseDistribute: warderv1.RotationPhase_ROTATION_PHASE_PREPARED,
	seal.PhaseVerify:     warderv1.RotationPhase_ROTATION_PHASE_CONFIRMING,
	seal.PhaseActivate:   warderv1.RotationPhase_ROTATION_PHASE_CONFIRMING,
	seal.PhaseDrop:       warderv1.RotationPhase_ROTATION_PHASE_CONFIRMING,
	seal.PhaseReseal:     warderv1.RotationPhase_ROTATION_PHASE_REWRITING,
	seal.PhaseDone:       warderv1.RotationPhase_ROTATION_PHASE_DONE,
}

// FromJoinRequest converts a join request to its protobuf message.
func FromJoinRequest(asked seal.JoinRequest) *warderv1.JoinClusterRequest {
	return &warderv1.JoinClusterRequest{
		Token: asked.Token, NodeId: asked.Node, ClusterAddress: asked.Address, ApiAddress: asked.Endpoint, Csr: asked.CSR,
		RootKey: asked.Root.Public, RootKeyHash: oaepHashes.Wire(hsm.Hash(asked.Root.Hash)), NodeKey: asked.NodeKey,
		TransportKey: asked.TransportKey, AuditPublicKey: asked.AuditKey, Signature: asked.Signature,
	}
}

var invitesNode = access.Always(effect.Loosens("lets a new node join, which gets every secret").GiveAccess())

// judgeJoinToken notes the node's membership and its last removal, so that an approval does not undo its later removal.
func judgeJoinToken(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	node := change.Message.(*warderv1.CreateJoinTokenRequest).GetNodeId()
	removed, err := seal.LastEviction(tx, node)
	if err != nil {
		return err
	}
	if !removed.IsZero() {
		change.Replaces(removed)
	}
	members, err := seal.Members(tx)
	for _, m := range members {
		if m.Node == node {
			change.Replaces(m.Admitted)
		}
	}
	return errors.Join(err, invitesNode(ctx, tx, change), judgeWeakerKey(ctx, tx, change))
}
