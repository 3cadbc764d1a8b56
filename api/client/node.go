package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"warder/internal/sockets"
	"warder/internal/wait"
)

// maxBalancedDials is how many connections the client opens to reach one node through a load balancer. A balancer that picks one of
// five nodes at random misses it once in a million times.
const maxBalancedDials = 64

// errOtherNode means that only other nodes answered at an endpoint that names a node.
var errOtherNode = errors.New("the node does not answer at this address")

const otherNodeHint = "check that the node is running; if a load balancer does not send connections to it, add the node's own address to the endpoints"

// NodeEndpoint returns an endpoint for [Config] that reaches only the named node. If another node answers at the address, as behind a load
// balancer, the client connects again. A local socket has only one node, and is returned unchanged.
func NodeEndpoint(endpoint, node string) string {
	if !strings.HasPrefix(endpoint, "https://") {
		return endpoint
	}
	address, _, _ := strings.Cut(endpoint, "#")
	return address + "#" + node
}

// NodeAt opens a new connection to one https endpoint, and returns the name in the certificate of the node that answers. Choose the endpoint
// with [At]. It sends no request.
func (c *Client) NodeAt(ctx context.Context) (string, error) {
	requested, err := c.requestedEndpoint(ctx)
	if err != nil {
		return "", err
	}
	e := c.endpoints[c.firstEndpoint(requested)]
	if e.socket != "" {
		return "", fmt.Errorf("endpoint %q is a local socket, where a node shows no certificate", e.text)
	}
	conn, err := dialNode(ctx, c.config.dialer(net.Dialer{}), c.config, e.address())
	if err != nil {
		return "", err
	}
	defer conn.Close()
	return nodeOf(conn), nil
}

// nodeOf returns the node's name in the verified certificate of a connection that dialNode has opened.
func nodeOf(conn net.Conn) string {
	for _, id := range conn.(*tls.Conn).ConnectionState().PeerCertificates[0].URIs {
		if isNodeSPIFFEID(id, id.Host) {
			return strings.TrimPrefix(id.Path, "/node/")
		}
	}
	return ""
}

// dialEndpoint opens a connection to a node that an https endpoint accepts.
func dialEndpoint(ctx context.Context, dialer sockets.Dialer, config Config, e *endpoint, protocols ...string) (net.Conn, error) {
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return dialNode(ctx, dialer, config, address, protocols...)
	}
	switch {
	case len(e.balancers) > 0:
		return dialLeader(ctx, e, config.DialTimeout, dial)
	case e.node != "":
		return dialNamedNode(ctx, e, dial)
	}
	return dial(ctx, e.address())
}

// dialNamedNode connects to an address until the named node answers. A balancer may also accept a connection for a node that is down, and then close it.
func dialNamedNode(ctx context.Context, e *endpoint, dial dialFunc) (net.Conn, error) {
	// A request that ends early does not wait for this function's error. So its attempt records who has answered.
	a, ok := ctx.Value(attemptKey{}).(*attempt)
	if !ok { // a request to a broker waits for the error
		a = &attempt{}
	}
	other := ""
	for dials := range maxBalancedDials {
		conn, err := dial(ctx, e.address())
		if err == nil {
			if other = nodeOf(conn); other == e.node {
				a.otherNode.Store(nil)
				return conn, nil
			}
			a.otherNode.Store(new(other))
			_ = conn.Close()
		} else if other == "" {
			return nil, err
		}
		if err := wait.Sleep(ctx, time.Duration(dials)*time.Millisecond/2); err != nil { // callers must not stay in step with a round robin
			return nil, err
		}
	}
	return nil, fmt.Errorf("%w: %d connections reached only other nodes, such as %s", errOtherNode, maxBalancedDials, other)
}
