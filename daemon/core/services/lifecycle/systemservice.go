package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/authorization"
	"warder/hsm"
	"warder/internal/version"
)

// Member is the node that the services describe and seal.
type Member interface {
	Examiner
	membership
	Status(ctx context.Context) (*warderv1.GetStatusResponse, error)
	Members(ctx context.Context) ([]*warderv1.Member, error)
	// Seal removes the keyring and all cached secrets from memory.
	Seal()
	// BeginQuorumRecovery makes the node continue without the other members.
	BeginQuorumRecovery() error
}

type systemService struct {
	node       Member
	keeper     *seal.Keeper
	authority  *pki.Authority
	identities *registry.Registry
	self       seal.NodeIdentity
}

// statusReads are the actions that decide which conditions of the products a caller sees in the status and the diagnosis.
var statusReads = []policy.Action{
	policy.CredentialRead, policy.KeyRead, policy.LimitRead, policy.IdentityRead, policy.ClusterRead, policy.IssuerRead,
	"database.read", "alert.read", "notify.read", "signer.read",
}

// NewSystemService returns warder.v1.SystemService.
func NewSystemService(node Member, keeper *seal.Keeper, authority *pki.Authority, identities *registry.Registry, self seal.NodeIdentity) *rpc.Service {
	s := systemService{node, keeper, authority, identities, self}
	return rpc.NewService[warderv1connect.SystemServiceHandler](warderv1connect.RegisterSystemServiceHandler, s, rpc.Rows{
		"InitCluster": {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
		"JoinCluster": {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
		"Unseal":      {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
		"IssueOperatorCertificate": {
			Callers: access.Local, Limit: ratelimit.Admin, Resolve: operatorRecoveryTarget,
			BeforeMigration: true,
		},
		"Seal": {
			Action: policy.SystemSeal, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, WhileSealed: true,
			Resolve: rpc.ClusterTarget, Judge: access.Interrupts("seals the node, which then passes no order and no exit"),
		},
		"GetStatus": {
			Action: policy.SystemStatus, Callers: access.Registered | access.Local, Limit: ratelimit.Read, WhileSealed: true,
			Resolve: rpc.ClusterTarget, Asks: access.Asks{access.Shows: statusReads},
		},
	})
}

func (s systemService) InitCluster(context.Context, *warderv1.InitClusterRequest) (*warderv1.InitClusterResponse, error) {
	return nil, refuseOtherCluster(s.node)
}

func (s systemService) JoinCluster(context.Context, *warderv1.SystemServiceJoinClusterRequest) (*warderv1.SystemServiceJoinClusterResponse, error) {
	return nil, refuseOtherCluster(s.node)
}

func (s systemService) Unseal(ctx context.Context, _ *warderv1.UnsealRequest) (*warderv1.UnsealResponse, error) {
	wasSealed := s.keeper.Sealed()
	if err := s.keeper.Unseal(ctx); err != nil {
		return nil, rpc.Disclose(fmt.Errorf("the node is still sealed: %w", err)) // it names the HSM, but the caller is on the local socket
	}
	if err := rpc.PipelineOf(ctx).Reload(ctx); err != nil {
		return nil, err
	}
	if !wasSealed || s.keeper.HSMError() != nil { // otherwise the HSM has just opened the keyring, and may be generating a key by now
		s.keeper.CheckHSM(ctx)
	}
	if err := s.keeper.HSMError(); err != nil {
		return nil, rpc.Disclose(fmt.Errorf("the node is unsealed, but its HSM does not work: %w", err))
	}
	return &warderv1.UnsealResponse{Sealed: s.keeper.Sealed()}, nil
}

func (s systemService) Seal(context.Context, *warderv1.SealRequest) (*warderv1.SealResponse, error) {
	s.node.Seal()
	return &warderv1.SealResponse{Sealed: s.keeper.Sealed()}, nil
}

func (s systemService) GetStatus(ctx context.Context, _ *warderv1.GetStatusRequest) (*warderv1.GetStatusResponse, error) {
	return s.node.Status(ctx)
}

// HSMStatus describes the state of an HSM token. token may be nil if it could not be opened; fault says why.
func HSMStatus(ctx context.Context, token hsm.Token, fault error) *warderv1.HsmStatus {
	status := &warderv1.HsmStatus{Healthy: fault == nil}
	if fault != nil {
		status.Detail = fault.Error()
	}
	if token == nil {
		return status
	}
	info := token.Info()
	status.Module, status.TokenLabel, status.Serial, status.Software = info.Module, info.Label, info.Serial, info.Software
	status.CustodyCapable, status.OaepHash = info.CustodyCapable, oaepHashes.Wire(info.OAEP)
	status.SealType, status.RootKeyBits, status.Credentials = SealType(info), uint32(info.RootKeyBits()), info.Credentials
	status.Detail = cmp.Or(status.Detail, info.Detail)
	if key, err := token.NodeKey(ctx); err == nil {
		status.NodeKeyFingerprint = key.Fingerprint().String()
	} else if fault == nil && ctx.Err() == nil {
		status.Healthy, status.Detail, status.AwaitsKey = false, err.Error(), errors.Is(err, hsm.ErrNotReady)
	}
	return status
}

// SealType returns the name of the way in which a token decrypts the keyring, or "" if it has none.
func SealType(token hsm.Info) string {
	switch {
	case token.Software:
		return version.SealSoftware
	case token.Module == version.SealAWSKMS:
		return version.SealAWSKMS
	case token.OAEP == hsm.SHA1:
		return version.SealPKCS11SHA1
	case token.OAEP == hsm.SHA256:
		return version.SealPKCS11SHA256
	}
	return ""
}

func operatorRecoveryTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	name, err := identity.ParseName(message.(*warderv1.IssueOperatorCertificateRequest).GetName())
	return access.Target{Resource: policy.Resource{Type: policy.Identity, Namespace: policy.SystemNamespace(), Name: name}}, err
}

// IssueOperatorCertificate restores access to a cluster in which no operator has a valid certificate any more.
func (s systemService) IssueOperatorCertificate(ctx context.Context, request *warderv1.IssueOperatorCertificateRequest) (*warderv1.IssueOperatorCertificateResponse, error) {
	members, err := s.node.Members(ctx)
	if err != nil {
		return nil, err
	}
	operator := identity.Principal{Kind: identity.Operator, Namespace: policy.SystemNamespace(), Name: rpc.AuthorizedResource(ctx).Name}
	message, key, err := authorization.IssueCertificate(ctx, s.authority, request.GetCsr(), operator, pki.DefaultTTL)
	if err != nil {
		return nil, err
	}
	admins := []identity.Name{identity.MustName(policy.AdminGroup)}
	recovered, err := s.identities.RecoverOperator(ctx, operator, admins, key, s.self.Node)
	if err != nil {
		return nil, err
	}
	rpc.PipelineOf(ctx).Logger.Warn("a certificate was issued to an operator over the local socket", "operator", operator.String(), "until", key.Ends)
	return &warderv1.IssueOperatorCertificateResponse{
		Identity: authorization.FromIdentity(s.self.TrustDomain, recovered), Certificate: message,
		Endpoints: rpc.ConvertAll(members, (*warderv1.Member).GetApiAddress),
	}, nil
}
