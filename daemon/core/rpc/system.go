package rpc

import (
	"cmp"
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/pki"
	"warder/daemon/core/policy"
	"warder/daemon/core/problem"
	"warder/daemon/core/seal"
	"warder/hsm"
)

// Node is the member that SystemService describes and seals.
type Node interface {
	Status(ctx context.Context) (*warderv1.GetStatusResponse, error)
	Members(ctx context.Context) ([]*warderv1.Member, error)
	// Seal removes the keyring and all cached secrets from memory.
	Seal()
}

type systemService struct {
	node       Node
	keeper     *seal.Keeper
	authority  *pki.Authority
	identities *registry.Registry
	self       seal.NodeIdentity
}

// NewSystemService returns warder.v1.SystemService.
func NewSystemService(node Node, keeper *seal.Keeper, authority *pki.Authority, identities *registry.Registry, self seal.NodeIdentity) *Service {
	s := systemService{node, keeper, authority, identities, self}
	return NewService[warderv1connect.SystemServiceHandler](warderv1connect.NewSystemServiceHandler, s, Rows{
		"InitCluster":              {Callers: local, Limit: admin, WhileSealed: true, Resolve: ClusterTarget},
		"JoinCluster":              {Callers: local, Limit: admin, WhileSealed: true, Resolve: ClusterTarget},
		"Unseal":                   {Callers: local, Limit: admin, WhileSealed: true, Resolve: ClusterTarget},
		"IssueOperatorCertificate": {Callers: local, Limit: admin, Resolve: operatorRecoveryTarget},
		"Seal":                     {Action: policy.SystemSeal, Callers: registered | local, Limit: admin, WhileSealed: true, Resolve: ClusterTarget},
		"GetStatus":                {Action: policy.SystemStatus, Callers: registered | local, Limit: read, WhileSealed: true, Resolve: ClusterTarget},
	})
}

// ErrMember is returned when a node that already belongs to a cluster is asked to create or join one.
var ErrMember = problem.Public(problem.AlreadyInitialised, "the node belongs to a cluster already")

func (s systemService) InitCluster(context.Context, *warderv1.InitClusterRequest) (*warderv1.InitClusterResponse, error) {
	return nil, ErrMember
}

func (s systemService) JoinCluster(context.Context, *warderv1.SystemServiceJoinClusterRequest) (*warderv1.SystemServiceJoinClusterResponse, error) {
	return nil, ErrMember
}

func (s systemService) Unseal(ctx context.Context, _ *warderv1.UnsealRequest) (*warderv1.UnsealResponse, error) {
	if err := s.keeper.Unseal(ctx); err != nil {
		return nil, &sealedError{err}
	}
	if err := pipelineOf(ctx).Reload(ctx); err != nil {
		return nil, err
	}
	return &warderv1.UnsealResponse{Sealed: s.keeper.Sealed()}, nil
}

func (s systemService) Seal(context.Context, *warderv1.SealRequest) (*warderv1.SealResponse, error) {
	s.node.Seal()
	return &warderv1.SealResponse{Sealed: s.keeper.Sealed()}, nil
}

// sealedError is the reason why a node could not be unsealed. Only callers on the local socket get it. Its text names the HSM module and token.
type sealedError struct{ cause error }

func (e *sealedError) Error() string { return "the node is still sealed: " + e.cause.Error() }
func (e *sealedError) Unwrap() error { return e.cause }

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
	status.CustodyCapable, status.OaepHash = info.CustodyCapable, toWire(oaepHashPairs, info.OAEP)
	status.Detail = cmp.Or(status.Detail, info.Detail)
	if key, err := token.NodeKey(ctx); err == nil {
		status.NodeKeyFingerprint = key.Fingerprint().String()
	}
	return status
}
