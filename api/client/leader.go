package client

import (
	"context"
	"iter"
	"net/http"
	"slices"

	"connectrpc.com/connect"

	"warder/api/gateway"
)

// Only the leader sends requests to exchanges that demand increasing nonces. A follower refuses such a request, and names the leader.
// This file leads the request there if no configured endpoint has taken it, as with a single endpoint or a load balancer.

// waysToLeader returns the endpoints that may reach the leader which a follower has named: the address that the leader advertises, and
// the follower's own address, which may be a load balancer's. Both accept only that node's certificate.
func (c *Client) waysToLeader(follower *endpoint, named string) []*endpoint {
	leader := parseEndpoint(named)
	switch {
	case leader == nil || leader.node == "":
		return nil
	case follower.socket != "" || follower.node != "": // the caller has chosen this one node
		return nil
	case leader.base.Host == follower.base.Host:
		return []*endpoint{leader}
	case slices.ContainsFunc(c.endpoints, func(e *endpoint) bool { return e.base.Host == leader.base.Host }):
		return nil
	}
	return []*endpoint{leader, parseEndpoint(NodeEndpoint(follower.text, leader.node))}
}

// attemptAtLeader sends an RPC to the leader that a follower's refusal names. If no way leads there, it returns that refusal.
func (c *call) attemptAtLeader(ctx context.Context, follower *endpoint, refusal *Error) (connect.AnyResponse, *Error) {
	for _, way := range c.client.waysToLeader(follower, refusal.leader) {
		response, failure := c.attempt(ctx, way)
		if failure == nil || failure.sent {
			return response, failure
		}
	}
	return nil, refusal
}

// brokerRoute is the way of one request to a broker, from node to node until one takes it.
type brokerRoute struct {
	client   *Client
	toLeader []*endpoint
	refusers []string // the nodes that have responded without sending the request
}

// endpoints returns the endpoints to try: the leader that has taken the last request, the configured endpoints, and then the ways to
// the leader that one of them has named.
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
		for _, way := range r.toLeader {
			if slices.Contains(r.refusers, way.node) || !yield(way) {
				return
			}
		}
	}
}

// noteUnsent records the headers of a node's response which says that the broker has got nothing.
func (r *brokerRoute) noteUnsent(at *endpoint, header http.Header) {
	r.refusers = append(r.refusers, header.Get(gateway.NodeHeader))
	if r.toLeader == nil {
		r.toLeader = r.client.waysToLeader(at, header.Get(gateway.LeaderHeader))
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

// CheckLeader is [Client.CheckReady] for a leader that takes the requests to brokers, although the configuration does not list it.
// It returns nil if there is no such leader.
func (c *Client) CheckLeader(ctx context.Context) error {
	leader := c.leader.Load()
	if leader == nil {
		return nil
	}
	return c.checkReady(ctx, leader)
}
