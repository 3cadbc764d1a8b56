// Package core serves what every product needs: the cluster, identities, tokens, policies, approvals, recovery, backups and the audit log.
// Each folder below it is a layer, and the folder services is the top one. Start at [New], which puts the services together.
package core

import (
	"context"

	archivestorage "warder/api/archive/storage"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/requests/approval"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/socket"
	"warder/daemon/core/services/authorization"
	"warder/daemon/core/services/custody"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/core/services/requests"
	"warder/keystore/keyring"
)

// Restores is the part of core in a restore.
var Restores = feature.Restores{
	"cluster":    {pki.FindRevocations},
	"identities": {registry.FindRevocations},
	"tokens":     {token.FindRevocations},
	"policies":   {policy.FindRevocations},
	"products":   {product.FindRevocations},
	"recovery":   {feature.NothingToList},
	"backups":    {backup.FindRevocations},
	"approvals":  {approval.FindRevocations},
	"audit log":  {feature.NothingToList}, // a restored node starts a new log
}

// Node adds what only core may use to the node's shared state.
type Node struct {
	*feature.Node
	Self   seal.NodeIdentity // with the node's TLS and audit keys
	Holder *keyring.Holder   // holds the open keyring while the node is unsealed
	Keeper *seal.Keeper
}

// Config has what core uses besides the node's shared state.
type Config struct {
	Member           lifecycle.Member
	Upgrades         *upgrade.Manager
	EndSession       authorization.EndSessionFunc
	WarnOfUnreached  authorization.UnreachedFunc
	WarnOfGaps       authorization.GapsFunc
	InspectEnrolment admission.InspectFunc
	PolicyReviewer   authorization.ReviewerFunc
	ProductUses      lifecycle.ProductUses
	// Features returns the features of all products, once the node runs.
	Features func() []feature.Parts
	// Inventory returns their kinds of keys, in a new slice.
	Inventory func() []inventory.Kind
	// WrapDestination wraps the destination of backups. It may be nil.
	WrapDestination func(archivestorage.Store) archivestorage.Store
}

// New returns the features of core.
func New(n *Node, cfg Config) ([]feature.Parts, error) {
	backups, err := custody.OpenBackups(n.Node, n.Self, n.Holder, n.Keeper, cfg.WrapDestination)
	if err != nil {
		return nil, err
	}
	auditLog, err := requests.AuditParts(n.Node, n.Self, backups)
	if err != nil {
		return nil, err
	}
	members := func(ctx context.Context) ([]*warderv1.Member, error) { return lifecycle.Members(ctx, n.DB, n.Cluster) }
	auditLog.Services = append(auditLog.Services, authorization.NewReviewService(n.Node, cfg.Features, members))
	backupParts := custody.BackupParts(n.Node, n.Keeper, backups)
	backupParts.Services = append(backupParts.Services, lifecycle.NewRestoreService(n.Cluster))
	return []feature.Parts{
		{
			Name: "cluster",
			Services: []*rpc.Service{
				lifecycle.NewSystemService(cfg.Member, n.Keeper, n.Authority, n.Identities, n.Self),
				lifecycle.NewClusterService(n.Cluster, n.DB, n.Keeper, n.Authority, n.Identities, n.Self, cfg.WarnOfUnreached, cfg.Upgrades),
				lifecycle.NewQuorumService(n.Cluster, n.Keeper, n.Self, cfg.Member.BeginQuorumRecovery, cfg.WarnOfUnreached),
				lifecycle.NewDiagnosisService(cfg.Member),
				lifecycle.NewUpgradeService(cfg.Upgrades),
				custody.NewInventoryService(n.Node, cfg.Inventory),
			},
			Authenticators: []access.Authenticator{socket.NewAuthenticator(), admission.New(cfg.InspectEnrolment, n.Keeper, n.DB)},
		},
		authorization.IdentityParts(n.Node, cfg.EndSession, cfg.WarnOfGaps),
		authorization.TokenParts(n.Node, cfg.WarnOfUnreached),
		authorization.PolicyParts(n.Node, cfg.PolicyReviewer, cfg.Features),
		custody.RecoveryParts(n.Node, n.Keeper),
		backupParts,
		authorization.ApprovalParts(n.Node, n.Keeper.Sealed),
		auditLog,
		lifecycle.ProductParts(n.Node, cfg.ProductUses),
	}, nil
}
