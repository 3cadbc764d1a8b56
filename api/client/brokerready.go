package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
)

// CheckReady returns nil if the node at the endpoint can answer requests, and else an error that says why. It also keeps a connection
// for [Client.SendToBroker] open, so that the next request need not wait for a new one. If the node does not answer, later requests
// begin at the next node: an order that is written to a frozen node has an unknown outcome. If the node is not ready, but a load
// balancer at the endpoint has one that is, later requests connect again.
func (c *Client) CheckReady(ctx context.Context, endpoint string) error {
	at, err := c.requestedEndpoint(At(ctx, endpoint))
	if err != nil {
		return err
	}
	return c.checkReady(ctx, c.endpoints[at])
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

func (c *Client) checkReady(ctx context.Context, e *endpoint) error {
	var network http.RoundTripper = c.transport.brokersAt(e)
	if e.socket != "" {
		network = c.transport.ownAt(e)
	}
	err := c.askIfReady(ctx, e, network)
	_, isSilent := errors.AsType[*Error](err)
	switch {
	case err == nil:
	case isSilent && c.isFirstForBrokers(e):
		c.leave(e)
	case !isSilent && e.isForAnyNode():
		c.reconnectIfReady(ctx, e)
	}
	return err
}

func (c *Client) isFirstForBrokers(e *endpoint) bool {
	return e == c.leader.Load() || e == c.endpoints[c.firstEndpoint(anyEndpoint)]
}

// reconnectIfReady replaces the connections to an endpoint if a new one reaches a ready node. Otherwise they must stay open: a node
// without quorum still passes exits, but a load balancer sends no new connection there.
func (c *Client) reconnectIfReady(ctx context.Context, e *endpoint) {
	fresh := newHTTP1Transport(c.config, e)
	defer fresh.CloseIdleConnections()
	if c.askIfReady(ctx, e, fresh) == nil {
		c.transport.brokersAt(e).CloseIdleConnections()
	}
}

// askIfReady returns an [Error] if no node answers, and another error if the node is not ready.
func (c *Client) askIfReady(ctx context.Context, e *endpoint, network http.RoundTripper) error {
	ctx, cancel := context.WithTimeout(ctx, c.config.AttemptTimeout)
	defer cancel()
	ctx, a := withAttempt(WithoutToken(ctx), e)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://endpoint.invalid/readyz", nil)
	if err != nil {
		return err
	}
	response, err := c.transport.send(request, a, network)
	if err != nil {
		if e.socket == "" { // requests to a Unix socket use net/http, which updates the attempt itself
			a.recordFailure(err)
		}
		return newError(err, "/readyz", a)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxReadiness))
	if response.StatusCode == http.StatusOK {
		return err
	}
	return errors.New(strings.TrimSpace(string(text)))
}
