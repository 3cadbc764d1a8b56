package client

import (
	"context"
	"fmt"
	"net"
	"time"
)

const (
	// maxLeaderDials is lower than maxBalancedDials, because an order waits for the search, and the leader may just have failed.
	maxLeaderDials = 16
	// leaderDialStagger is how long a dial has before the next one begins beside it. A balancer may have chosen a node that hangs.
	leaderDialStagger = 100 * time.Millisecond
)

type dialFunc = func(ctx context.Context, address string) (net.Conn, error)

type dialResult struct {
	conn net.Conn
	err  error
}

// dialLeader returns the first connection that reaches the leader. It tries the leader's own address, and then those that may be load
// balancers, in turn. The error is that of the first dial that has failed.
func dialLeader(ctx context.Context, leader *endpoint, timeout time.Duration, dial dialFunc) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	results := make(chan dialResult)
	address := leader.address()
	var firstErr error
	for begun, failed := 0, 0; failed < maxLeaderDials; {
		if begun < maxLeaderDials {
			go dialAndReport(ctx, dial, address, leader.node, results)
			address = leader.balancers[begun%len(leader.balancers)]
			begun++
		}
		select {
		case result := <-results:
			if result.err == nil {
				return result.conn, nil
			}
			if failed++; firstErr == nil {
				firstErr = result.err
			}
		case <-time.After(leaderDialStagger):
		case <-ctx.Done():
			return nil, fmt.Errorf("node %s has not answered in time", leader.node)
		}
	}
	return nil, firstErr
}

// dialAndReport sends a connection to the node, or an error. If ctx ends first, it closes the connection.
func dialAndReport(ctx context.Context, dial dialFunc, address, node string, results chan<- dialResult) {
	conn, err := dial(ctx, address)
	if err == nil && nodeOf(conn) != node {
		_ = conn.Close()
		conn, err = nil, fmt.Errorf("node %s answers at %s", nodeOf(conn), address)
	}
	select {
	case results <- dialResult{conn, err}:
	case <-ctx.Done():
		if conn != nil {
			_ = conn.Close()
		}
	}
}
