package feature

import (
	"context"
	"log/slog"
	"time"

	"warder/cluster"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/config"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
	"warder/internal/sockets"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// Node is the state that all features of a member share: its storage, and what it needs to authorize a request. It has only what belongs to
// core: a product gets other products as parameters of its constructor. Only core gets the keyring, the seal and the node's own keys.
type Node struct {
	Config config.Config
	// Settings returns Config with the changes that SIGHUP has applied, see [config.Reloadable].
	Settings func() config.Config
	Self     Self
	Version  string
	URL      string           // where callers reach this node
	Clock    func() time.Time // see [cluster.Node.Now]
	Logger   *slog.Logger
	Network  sockets.Network // for each connection that a feature opens
	// Withhold is nil, except in a rehearsal. A feature returns it in place of anything that outside systems would trust without asking
	// the original cluster, such as a signature.
	Withhold error
	// SteadyClock is the time by which things are deleted because of their age: see package steadyclock, and [Node.CleanUp].
	SteadyClock func() time.Time
	// Observe counts a finished request in the metrics. reason is "unspecified" if the request succeeded.
	Observe func(method, reason string, took time.Duration)

	// LeaderEndpoint returns where callers reach the leader, as https://HOST:PORT#NODE. It returns "" if the node knows no leader.
	LeaderEndpoint func(context.Context) string

	Cluster *cluster.Node
	DB      *kv.DB
	Derive  keyring.DeriveFunc // returns the same key on every unsealed node
	Audit   *audit.Log
	Anchors *audit.AnchorStore

	Access     *access.Pipeline
	Authority  *pki.Authority
	Identities *registry.Registry
	Tokens     *token.Service
	Policies   *policy.Store
	Approvals  *approval.Store
	// Resources returns what finds the [Parts.Resources] of all features.
	Resources func(context.Context) policy.ResourceLister
}

// Self names a node.
type Self struct{ Node, TrustDomain string }

// Current reports whether the node may act on expiry times: it is unsealed, migrated and up to date, and a majority has confirmed its
// clock.
func (n *Node) Current() bool {
	return n.Access.CheckNodeHealthy() == nil && n.Access.CacheError() == nil
}

// Leads reports whether the node is current and the leader. Use it for work that one node does for the cluster.
func (n *Node) Leads() bool { return n.Cluster.IsLeader() && n.Current() }

// CleanUp returns a job in which the leader deletes what is too old. now is the time of [Node.SteadyClock].
func (n *Node) CleanUp(every time.Duration, deleteOld func(ctx context.Context, now time.Time) error) Job {
	return Job{Every: every, When: n.Leads, Run: func(ctx context.Context) error { return deleteOld(ctx, n.SteadyClock()) }}
}

// Query returns the response of a feature's [Parts].HandleQuery at a member, which may be this node.
func (n *Node) Query(ctx context.Context, member, feature string, request []byte) ([]byte, error) {
	return n.Cluster.Query(ctx, member, append([]byte(feature+"\n"), request...))
}
