package session

import (
	"context"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
)

// RefuseLastWithCustodyKey returns an error if a node is the last member that can hold the key for custody hsm. A caller who cannot
// list the members gets none, and can still remove a node.
func (c *Client) RefuseLastWithCustodyKey(node string) error {
	ctx, cancel := context.WithTimeout(c.Context(), dryRunTimeout)
	defer cancel()
	reply, _ := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	capable := slices.DeleteFunc(reply.GetMembers(), func(m *warderv1.Member) bool { return !m.GetCustodyCapable() })
	if len(capable) != 1 || capable[0].GetId() != node {
		return nil
	}
	return failure.Refusal("first add a node whose HSM can hold that key; or run: warder operator remove "+node+" --lose-custody-key",
		"%s is the last node whose HSM holds the key for custody hsm: without it, keys of this custody stop working, "+
			"and no later node can get them", node)
}
