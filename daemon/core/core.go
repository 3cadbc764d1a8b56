// Package core serves what every product needs: the cluster, identities, tokens, policies, approvals, recovery, backups and the audit log.
// The packages below it have the logic. Start at [New].
package core

import (
	"context"

	archivestorage "warder/api/archive/storage"
	"warder/daemon/core/authorization/approval"
	"warder/daemon/core/authorization/identity/registry"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/pki"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/attention"
	"warder/daemon/core/lifecycle/product"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/socket"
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
	Member           Member
	Upgrades         *upgrade.Manager
	EndSession       EndSessionFunc
	WarnOfUnreached  UnreachedFunc
	InspectEnrolment admission.InspectFunc
	PolicyReviewer   ReviewerFunc
	ProductUses      ProductUses
	// Features returns the features of all products, once the node runs.
	Features func() []feature.Parts
	// Inventory returns their kinds of keys, in a new slice.
	Inventory func() []inventory.Kind
	// WrapDestination wraps the destination of backups. It may be nil.
	WrapDestination func(archivestorage.Store) archivestorage.Store
}

// New returns the features of core.
func New(n *Node, cfg Config) ([]feature.Parts, error) {
	backups, err := openBackups(n, cfg.WrapDestination)
	if err != nil {
		return nil, err
	}
	auditLog, err := auditParts(n, backups)
	if err != nil {
		return nil, err
	}
	auditLog.Services = append(auditLog.Services, newReviewService(n.Node, cfg.Features))
	reviewer := func(ctx context.Context) (*policy.Reviewer, error) {
		r, err := cfg.PolicyReviewer(ctx)
		r.Others = n.Resources(ctx)
		return r, err
	}
	held := heldSecretsOf(cfg.Features)
	return []feature.Parts{
		{
			Name: "cluster",
			Services: []*rpc.Service{
				NewSystemService(cfg.Member, n.Keeper, n.Authority, n.Identities, n.Self),
				NewClusterService(n.Cluster, n.DB, n.Keeper, n.Authority, n.Identities, n.Self, cfg.WarnOfUnreached, cfg.Upgrades),
				NewQuorumService(n.Cluster, n.Keeper, n.Self, cfg.Member.BeginQuorumRecovery, cfg.WarnOfUnreached),
				NewDiagnosisService(cfg.Member),
				NewUpgradeService(cfg.Upgrades),
				newInventoryService(n.Node, cfg.Inventory),
			},
			Authenticators: []access.Authenticator{socket.NewAuthenticator(), admission.New(cfg.InspectEnrolment, n.Keeper, n.DB)},
		},
		identityParts(n, cfg.EndSession, cfg.WarnOfUnreached),
		{
			Name:     "tokens",
			Services: []*rpc.Service{NewTokenService(n.Tokens, n.Identities)},
			Loops:    []func(context.Context) error{n.Tokens.Run},
			Jobs: []feature.Job{
				{Every: token.SweepInterval, When: n.Current, Run: func(ctx context.Context) error { n.Tokens.Sweep(ctx); return nil }},
			},
			Attention: attention.Sources{clockJumpSource(n.Node)},
		},
		{
			Name: "policies",
			Services: []*rpc.Service{
				NewPolicyService(n.Policies, n.Identities, reviewer, held), NewChangeService(),
				NewPlanService(n.Policies, n.Identities, reviewer, held),
			},
			Resources: feature.Resources{policy.Policy: policy.IDs},
			Judges:    policyService{n.Policies, n.Identities, reviewer, held}.lossJudges(),
			Loops:     []func(context.Context) error{n.Policies.Run},
		},
		recoveryParts(n), backupParts(n, backups), approvalParts(n), auditLog, productParts(n, cfg.ProductUses),
	}, nil
}

// UnreachedFunc returns a warning for each node that may go on serving bots, because it lacks the changes that this node has. It asks the
// members, unless the caller names the nodes.
type UnreachedFunc func(ctx context.Context, nodes ...string) []string
