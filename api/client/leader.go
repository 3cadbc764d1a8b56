package client

import (
	"context"
	"iter"
	"net/http"
	"slices"

	"warder/api/gateway"
)

// Only the leader sends requests to exchanges that demand increasing nonces. A follower refuses such a request, and names the leader.
// This file leads the request there if no configured endpoint has taken it, as with a single endpoint or a load balancer.

// leaderNamedBy returns an endpoint for the leader that a follower has named. It returns nil if the client should not go there.
func (c *Client) leaderNamedBy(follower *endpoint, named string) *endpoint {
	leader := parseEndpoint(named)
	if leader == nil || leader.node == "" || !follower.isForAnyNode() {
		return nil
	}
	for _, e := range c.endpoints {
		if e != follower && e.base.Host == leader.base.Host { // the request goes there anyway
			return nil
		}
		if e.isForAnyNode() {
			leader.balancers = append(leader.balancers, e.address())
		}
	}
	return leader
}

// attemptAtLeader sends an RPC to the leader that a follower's refusal names. If it does not get there, it returns that refusal.
func (c *call) attemptAtLeader(ctx context.Context, follower *endpoint, refusal *Error) *Error {
	leader := c.client.leaderNamedBy(follower, refusal.leader)
	if leader == nil {
		return refusal
	}
	failure := c.attempt(ctx, leader)
	if failure == nil || failure.sent {
		return failure
	}
	refusal.Message += ": " + failure.Message
	return refusal
}

// brokerRoute is the way of one request to a broker, from node to node until one takes it.
type brokerRoute struct {
	client   *Client
	leader   *endpoint // as a follower has named it; may be nil
	refusers []string  // the nodes that have responded without sending the request
}

// endpoints returns the endpoints to try: the leader that has taken the last request, the configured endpoints, and then the leader
// that one of them has named.
func (r *brokerRoute) endpoints() iter.Seq[*endpoint] {
	return func(yield func(*endpoint) bool) {
		if leader := r.client.leader.Load(); leader != nil && !yield(leader) {
			return
		}
		for _, e := range r.client.inOrder() {
			if !yield(e) {
				return
			}
		}
		if r.leader != nil && !slices.Contains(r.refusers, r.leader.node) {
			yield(r.leader)
		}
	}
}

// noteUnsent records the headers of a node's response which says that the broker has got nothing.
func (r *brokerRoute) noteUnsent(at *endpoint, header http.Header) {
	r.refusers = append(r.refusers, header.Get(gateway.NodeHeader))
	if r.leader == nil {
		r.leader = r.client.leaderNamedBy(at, header.Get(gateway.LeaderHeader))
	}
}

// keep makes later requests to brokers begin at the endpoint.
func (c *Client) keep(e *endpoint) {
	at := slices.Index(c.endpoints, e)
	if at < 0 {
		c.leader.Store(e)
		return
	}
	c.leader.Store(nil)
	c.prefer(at)
}

// leave makes later requests to brokers begin after the endpoint.
func (c *Client) leave(e *endpoint) {
	at := slices.Index(c.endpoints, e)
	if at < 0 {
		c.leader.CompareAndSwap(e, nil)
		return
	}
	c.prefer(at + 1)
}
