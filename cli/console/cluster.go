package console

import (
	"context"
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// nodeTimeout is how long the page waits for one node, so that a dead node does not hide the others.
const nodeTimeout = 4 * time.Second

// scanTimeout is how long one node may take for a page of devices or secrets. It may first have to read all of them.
const scanTimeout = 20 * time.Second

// cluster holds a client that knows all members, so that the console keeps working when the context's node fails.
type cluster struct {
	first   *session.Client // has only the context's endpoints
	current atomic.Pointer[membership]
}

type membership struct {
	client  *session.Client
	scanner *session.Client // like client, but waits for scanTimeout
	members []*warderv1.Member
	nodes   []session.Node
}

func newCluster(c *session.Client) (*cluster, error) {
	config := c.Config
	config.ProveSecondFactor, config.WaitForApproval = nil, nil // the page asks, not the terminal
	first := &membership{}
	if err := first.dial(c, config); err != nil {
		return nil, err
	}
	nodes := &cluster{first: first.client}
	nodes.current.Store(first)
	return nodes, nil
}

func (m *membership) dial(c *session.Client, config client.Config) (err error) {
	if m.client, err = c.NewClient(c.Settings, config); err != nil {
		return err
	}
	config.AttemptTimeout, config.Timeout = scanTimeout, max(config.Timeout, 2*scanTimeout)
	if m.scanner, err = c.NewClient(c.Settings, config); err != nil {
		m.client.Close()
	}
	return err
}

// close closes idle connections. Calls that are running continue.
func (m *membership) close() {
	m.client.Close()
	m.scanner.Close()
}

func (c *cluster) client() *session.Client { return c.current.Load().client }

func (c *cluster) close() {
	c.first.Close()
	c.current.Load().close()
}

// members returns the cluster's members. While the cluster cannot list them, it returns the last ones that it has listed.
func (c *cluster) members(ctx context.Context) (*membership, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*nodeTimeout)
	defer cancel()
	known := c.current.Load()
	listed, err := known.client.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	if err != nil && (known.nodes == nil || audit.IsFinalRefusal(err)) {
		return nil, err
	}
	isSame := func(a, b *warderv1.Member) bool {
		return a.GetId() == b.GetId() && a.GetApiAddress() == b.GetApiAddress()
	}
	if err != nil || slices.EqualFunc(known.members, listed.GetMembers(), isSame) {
		return known, nil
	}
	next, config := &membership{members: listed.GetMembers(), nodes: c.first.FindNodes(ctx, listed.GetMembers())}, c.first.Config
	config.Endpoints = slices.Concat(config.Endpoints, session.NamesOf(next.nodes, func(n session.Node) string { return n.Endpoint }))
	if err := next.dial(c.first, config); err != nil {
		return nil, err
	}
	c.current.Swap(next).close()
	return next, nil
}

// eachNode calls ask for all nodes at once, with a context that addresses the node, and returns their errors.
func (m *membership) eachNode(ctx context.Context, ask func(ctx context.Context, index int) error) []error {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	return session.Concurrently(len(m.nodes), func(i int) error { return ask(client.At(ctx, m.nodes[i].Endpoint), i) })
}

// tradingUse asks any node whether the cluster trades.
func (c *cluster) tradingUse(ctx context.Context, _ struct{}) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	status, err := c.client().System.GetStatus(ctx, &warderv1.GetStatusRequest{})
	return map[string]bool{"isUnused": status.GetTradingUnused()}, err
}

type nodeStatus struct {
	ID      string         `json:"id"`
	Address string         `json:"address"`
	Status  json.Marshaler `json:"status,omitempty"`
	Error   string         `json:"error,omitempty"`
}

func (c *cluster) statuses(ctx context.Context, _ struct{}) (any, error) {
	m, err := c.members(ctx)
	if err != nil {
		return nil, err
	}
	nodes := make([]nodeStatus, len(m.nodes))
	for i, err := range m.eachNode(ctx, func(ctx context.Context, i int) error {
		status, err := m.client.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
		if err == nil {
			nodes[i].Status = output.MessageJSON(status)
		}
		return err
	}) {
		nodes[i].ID, nodes[i].Address = m.nodes[i].ID, m.nodes[i].Address()
		if err != nil {
			nodes[i].Error = failure.Summary(err)
		}
	}
	return map[string]any{"nodes": nodes}, nil
}
