package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// MaxQuery is the maximum size in bytes of the request and of the response of [Node.Query].
	MaxQuery = 2 << 20

	maxRunningQueries = 4           // number of calls of Config.HandleQuery that run at the same time
	queryTimeout      = time.Minute // time limit for one query
)

// queryError is the error message of the member that handled a query.
type queryError string

func (e queryError) Error() string { return string(e) }

// Query returns the response of Config.HandleQuery on a member, which may be this node. It needs no leader, and waits at most a minute.
// If the handler fails, the error contains only the text of its error. Queries have their own connection to each member, so proposals
// and barriers never wait behind a large response.
func (n *Node) Query(ctx context.Context, member string, request []byte) ([]byte, error) {
	response, err := n.query(ctx, member, request)
	if err != nil {
		return nil, fmt.Errorf("query node %s: %w", member, err)
	}
	return response, nil
}

func (n *Node) query(ctx context.Context, member string, request []byte) ([]byte, error) {
	if err := n.stopReason(); err != nil {
		return nil, err
	}
	if member == n.id {
		return n.handleQuery(ctx, request)
	}
	if _, ok := n.findServer(member); !ok {
		return nil, ErrNotMember
	}
	if err := checkQuerySize("request", request); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	response, err := n.queryPeers.call(ctx, member, opQuery, request)
	if errors.Is(err, context.DeadlineExceeded) {
		n.queryPeers.disconnect(member) // the next query must not wait for a dead connection
	}
	return response, err
}

// handleQuery calls Config.HandleQuery. Every error is a queryError.
func (n *Node) handleQuery(ctx context.Context, request []byte) ([]byte, error) {
	if n.cfg.HandleQuery == nil {
		return nil, queryError("the node does not handle queries")
	}
	if err := checkQuerySize("request", request); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	go func() { // a stopping node waits for its handlers
		select {
		case <-n.stopping:
			cancel()
		case <-ctx.Done():
		}
	}()
	if err := n.runningQueries.Acquire(ctx, 1); err != nil {
		return nil, queryError("wait for other queries: " + err.Error())
	}
	defer n.runningQueries.Release(1)
	response, err := n.cfg.HandleQuery(ctx, request)
	if err != nil {
		return nil, queryError(err.Error())
	}
	return response, checkQuerySize("response", response)
}

func checkQuerySize(name string, message []byte) error {
	if len(message) > MaxQuery {
		return queryError(fmt.Sprintf("the %s has %d bytes, and at most %d are allowed", name, len(message), MaxQuery))
	}
	return nil
}
