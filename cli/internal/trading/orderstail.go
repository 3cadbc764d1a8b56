package trading

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const (
	followInterval   = 500 * time.Millisecond // between two requests for a node's new records
	membersInterval  = 5 * time.Second        // between two requests for the cluster's members
	reminderInterval = time.Minute            // between two messages that a node still does not answer
	// rereadMargin is how much older than a node's newest record a later one can be. Concurrent requests are not recorded in the order of their times.
	rereadMargin = 10 * time.Second
)

// orderTail follows the audit logs of all nodes. Each node has its own goroutine, so that a dead node does not delay the orders of the others.
type orderTail struct {
	client  *session.Client
	query   *warderv1.SearchAuditRequest
	stop    context.CancelCauseFunc
	running sync.WaitGroup
	nodes   map[string]context.CancelFunc // ends the goroutine of a node, by ID; only followMembers uses it

	mu       sync.Mutex // guards the fields below, and the output
	orders   *orderPrinter
	answered time.Time // when any node has last answered
}

// followOrders prints orders until ctx ends. It returns an error if the cluster refuses the caller, or if no node answers for --timeout.
func followOrders(ctx context.Context, c *session.Client, query *warderv1.SearchAuditRequest, orders *orderPrinter) error {
	reply, err := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	if err != nil {
		return err
	}
	halts.Warn(ctx, c)
	following, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	tail := &orderTail{client: c, query: query, stop: stop, orders: orders, nodes: map[string]context.CancelFunc{}, answered: time.Now()}
	tail.running.Go(func() { tail.followMembers(following, reply.GetMembers()) })
	for session.Sleep(following, followInterval) == nil {
		if err := tail.printOverdue(); err != nil {
			stop(err)
		}
	}
	tail.running.Wait()
	if err := orders.printAll(); err != nil || ctx.Err() != nil {
		return err // Ctrl-C is the normal way to end a tail
	}
	return context.Cause(following)
}

func (t *orderTail) printOverdue() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.orders.printCompleted(time.Now().Add(-maxBrokerTime))
}

// followMembers starts to follow the nodes that join, and stops following those that are removed.
func (t *orderTail) followMembers(ctx context.Context, members []*warderv1.Member) {
	for {
		var nodes []session.Node
		if slices.ContainsFunc(members, func(m *warderv1.Member) bool { return t.nodes[m.GetId()] == nil }) {
			nodes = t.client.FindNodes(ctx, members)
		}
		t.mu.Lock()
		for _, node := range nodes {
			if t.nodes[node.ID] == nil {
				t.start(ctx, node)
			}
		}
		for node, cancel := range t.nodes {
			if !slices.ContainsFunc(members, func(m *warderv1.Member) bool { return m.GetId() == node }) {
				cancel()
				delete(t.nodes, node)
				t.client.Logf("node %s was removed from the cluster; orders that it has not reported yet are missing", output.Safe(node))
			}
		}
		t.mu.Unlock()
		if session.Sleep(ctx, membersInterval) != nil {
			return
		}
		if reply, err := t.client.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{}); err == nil { // followNode reports the nodes' errors
			members = reply.GetMembers()
		}
	}
}

// start starts the goroutine of a node. The caller holds mu.
func (t *orderTail) start(ctx context.Context, node session.Node) {
	config := t.client.Config
	config.Endpoints, config.Retry.Attempts = []string{node.Endpoint}, 1 // followNode reports each failed attempt
	c, err := t.client.NewClient(t.client.Settings, config)
	if err != nil {
		t.stop(err)
		return
	}
	ctx, t.nodes[node.ID] = context.WithCancel(ctx)
	t.running.Go(func() {
		defer c.Close()
		if err := t.followNode(ctx, c, node); err != nil && ctx.Err() == nil {
			t.stop(err)
		}
	})
}

// followNode prints the orders of one node until ctx ends.
func (t *orderTail) followNode(ctx context.Context, c *session.Client, node session.Node) error {
	log := followedLog{Node: node, Query: proto.CloneOf(t.query), seen: map[recordKey]time.Time{}}
	var reported time.Time // when the node's failure was last reported; zero while it answers
	for {
		entries, err := log.readNew(ctx, c)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := t.add(entries, err); err != nil {
			return err
		}
		t.mu.Lock()
		switch {
		case err != nil && time.Since(reported) > reminderInterval:
			t.client.Logf("node %s does not answer; its orders follow when it is back: %s", output.Safe(node.ID), output.Safe(failure.Summary(err)))
			reported = time.Now()
		case err == nil && !reported.IsZero():
			t.client.Logf("node %s answers again", output.Safe(node.ID))
			reported = time.Time{}
		}
		t.mu.Unlock()
		if err := session.Sleep(ctx, followInterval); err != nil {
			return err
		}
	}
}

// add prints what a node has answered. It returns an error if the node's failure ends the tail.
func (t *orderTail) add(entries []*warderv1.TailAuditResponse, searchErr error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, entry := range entries {
		if err := t.orders.add(entry); err != nil {
			return err
		}
	}
	switch {
	case searchErr == nil:
		t.answered = time.Now()
	case audit.IsFinalRefusal(searchErr):
		return searchErr
	case time.Since(t.answered) > t.client.Flags.Timeout:
		return failure.New("when a node is back, find the missed orders with: warder orders search --since "+t.answered.Add(-maxBrokerTime).UTC().Format(time.RFC3339),
			"no node has answered for %s: %s", t.client.Flags.Timeout, failure.Summary(searchErr))
	}
	return nil
}

// followedLog reads each new record of a node's audit log once.
type followedLog struct {
	audit.NodeSearch
	seen   map[recordKey]time.Time // the records of the last rereadMargin, with their times
	newest time.Time
}

type recordKey struct{ request, method string }

// readNew returns the records that the node has written since the last call. After an error, the next call searches by time, because a
// node that has lost a part of its log gives new records the indexes of old ones.
func (l *followedLog) readNew(ctx context.Context, c *session.Client) (entries []*warderv1.TailAuditResponse, err error) {
	for l.More, l.Err = true, nil; l.More && l.Err == nil; l.Entries = nil {
		l.FetchEntries(ctx, c)
		for _, entry := range l.Entries {
			r := entry.GetRecord()
			key, at := recordKey{r.GetRequestId(), r.GetMethod()}, r.GetTime().AsTime()
			if _, isSeen := l.seen[key]; !isSeen {
				entries, l.seen[key] = append(entries, entry), at
			}
			if at.After(l.newest) {
				l.newest = at
			}
		}
	}
	oldest := l.newest.Add(-rereadMargin)
	maps.DeleteFunc(l.seen, func(_ recordKey, at time.Time) bool { return at.Before(oldest) })
	if l.Err != nil {
		l.Query.FromIndex = 0
		if oldest.After(l.Query.GetSince().AsTime()) {
			l.Query.Since = timestamppb.New(oldest)
		}
	}
	return entries, l.Err
}
