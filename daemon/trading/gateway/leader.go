package gateway

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/broker"
)

var errNotLeader = problem.Public(problem.NoLeader, "this node is not the leader",
	problem.Hint("use the leader's endpoint, and check that this machine can reach it, directly or through your load balancer"))

// NotLeaderError refuses a request that only the leader sends to an exchange. It names the leader, so that a client finds it even if its
// endpoints do not list it.
type NotLeaderError struct {
	Exchange string // its title
	Leader   string // as https://HOST:PORT#NODE; empty if the node knows no leader
}

func (e *NotLeaderError) Error() string {
	text := "only the cluster's leader sends requests to " + e.Exchange
	if e.Leader == "" {
		return fmt.Sprintf("%s: %v", text, cluster.ErrNoLeader)
	}
	return fmt.Sprintf("%s, and this request has not reached it at %s", text, e.Leader)
}

// Unwrap returns [cluster.ErrNoLeader]. If the leader is known, it also returns an error that shows the text to the caller.
func (e *NotLeaderError) Unwrap() []error {
	if e.Leader == "" {
		return []error{cluster.ErrNoLeader}
	}
	return []error{errNotLeader, cluster.ErrNoLeader}
}

// AddDetails implements [problem.Detailer].
func (e *NotLeaderError) AddDetails(info *warderv1.ErrorInfo) { info.Leader = e.Leader }

// isForLeader reports whether the request needs an increasing nonce, and this node is not the leader.
func (p *Path) isForLeader(call broker.LeasedCall) bool {
	_, hasNonce := call.Nonce()
	return (hasNonce || call.OpensSocketWithNonces()) && !p.cfg.IsLeader()
}

func (o *order) notLeaderError(ctx context.Context) error {
	return &NotLeaderError{Exchange: o.profile.Title, Leader: o.cfg.LeaderEndpoint(ctx)}
}
