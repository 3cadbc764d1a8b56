package session

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// Node is a member of the cluster, with an endpoint that reaches only this member.
type Node struct{ ID, Endpoint string }

// Address returns the node's endpoint as the context or the member list has it.
func (n Node) Address() string {
	address, _, _ := strings.Cut(n.Endpoint, "#")
	return address
}

// DialNodes returns all members of the cluster, and a client that also has their endpoints, for [client.At].
func (c *Client) DialNodes(ctx context.Context) (*Client, []Node, error) {
	reply, err := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	if err != nil {
		return nil, nil, err
	}
	nodes, config := c.FindNodes(ctx, reply.GetMembers()), c.Config
	config.Endpoints = slices.Concat(config.Endpoints, NamesOf(nodes, func(n Node) string { return n.Endpoint }))
	all, err := c.NewClient(c.Settings, config)
	return all, nodes, err
}

// FindNodes chooses an endpoint for each member: the context's endpoint of that member, else the context's load balancer, else the
// address that the member advertises.
func (c *Client) FindNodes(ctx context.Context, members []*warderv1.Member) (nodes []Node) {
	own, balancers := c.classifyEndpoints(ctx, members)
	for _, m := range members {
		endpoint := cmp.Or(own[m.GetId()], cmp.Or(balancers...), m.GetApiAddress(), c.Endpoints()[0])
		nodes = append(nodes, Node{m.GetId(), client.NodeEndpoint(endpoint, m.GetId())})
	}
	return nodes
}

// SplitBalancers returns the client's endpoints, with its load balancers replaced by an endpoint for each member that has no other.
func (c *Client) SplitBalancers(ctx context.Context, members []*warderv1.Member) []string {
	own, balancers := c.classifyEndpoints(ctx, members)
	endpoints := slices.DeleteFunc(c.Endpoints(), func(endpoint string) bool { return slices.Contains(balancers, endpoint) })
	for _, m := range members {
		switch endpoint := own[m.GetId()]; {
		case len(balancers) > 0 && endpoint == "":
			endpoints = append(endpoints, client.NodeEndpoint(balancers[0], m.GetId()))
		case endpoint != "" && !slices.Contains(endpoints, endpoint):
			endpoints = append(endpoints, client.NodeEndpoint(endpoint, m.GetId()))
		}
	}
	return endpoints
}

// DialBehindBalancers returns a client with the endpoints of [Client.SplitBalancers]. If it cannot list the members, it keeps the endpoints.
func (c *Client) DialBehindBalancers(ctx context.Context) (*Client, error) {
	config := c.Config
	if reply, err := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{}); err == nil {
		config.Endpoints = c.SplitBalancers(ctx, reply.GetMembers())
	}
	return c.NewClient(c.Settings, config)
}

// balancerProbes is the number of connections after which an endpoint that always reached the same node counts as that node's own.
const balancerProbes = 12

// classifyEndpoints finds out which of the client's endpoints belong to one member, and which are load balancers. A balancer is an endpoint that
// several members advertise, or at which several answer. own has the first kind by the member's ID.
func (c *Client) classifyEndpoints(ctx context.Context, members []*warderv1.Member) (own map[string]string, balancers []string) {
	own = map[string]string{}
	var unknown []string
	for _, endpoint := range c.Endpoints() {
		advertisers := slices.DeleteFunc(slices.Clone(members), func(m *warderv1.Member) bool { return m.GetApiAddress() != endpoint })
		switch len(advertisers) {
		case 0:
			unknown = append(unknown, endpoint)
		case 1:
			own[advertisers[0].GetId()] = endpoint
		default:
			balancers = append(balancers, endpoint)
		}
	}
	for probe := 0; probe < balancerProbes && len(unknown) > 0 && len(own) < len(members); probe++ {
		var undecided []string
		for i, node := range c.nodesAt(ctx, unknown) {
			endpoint := unknown[i]
			earlier := slices.IndexFunc(members, func(m *warderv1.Member) bool { return own[m.GetId()] == endpoint })
			switch {
			case earlier >= 0 && members[earlier].GetId() != node: // another node, or none
				delete(own, members[earlier].GetId())
				balancers = append(balancers, endpoint)
			case node != "":
				own[node] = cmp.Or(own[node], endpoint)
				undecided = append(undecided, endpoint)
			}
		}
		unknown = undecided
	}
	return own, balancers
}

// nodesAt connects to the endpoints at the same time, and returns the name of the node at each, or "" if none answers.
func (c *Client) nodesAt(ctx context.Context, endpoints []string) []string {
	return Concurrently(len(endpoints), func(i int) string {
		node, _ := c.NodeAt(client.At(ctx, endpoints[i])) // the command's own request reports the error
		return node
	})
}

// Concurrently calls do for each index below count at the same time, and returns the results by index.
func Concurrently[Result any](count int, do func(index int) Result) []Result {
	results := make([]Result, count)
	var calls sync.WaitGroup
	for i := range results {
		calls.Go(func() { results[i] = do(i) })
	}
	calls.Wait()
	return results
}
