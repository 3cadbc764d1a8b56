package session

import (
	"context"
	"slices"

	warderv1 "warder/api/warder/v1"
)

// WarnOfLastCustody warns before the removal of the last member that can hold the key for custody hsm. A caller who cannot list the
// members gets no warning, and can still remove a node.
func (c *Client) WarnOfLastCustody(node string) {
	ctx, cancel := context.WithTimeout(c.Context(), dryRunTimeout)
	defer cancel()
	reply, _ := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	capable := slices.DeleteFunc(reply.GetMembers(), func(m *warderv1.Member) bool { return !m.GetCustodyCapable() })
	if len(capable) == 1 && capable[0].GetId() == node {
		c.LogWarnings([]string{node + " is the last node whose HSM holds the key for custody hsm: without that HSM, " +
			"keys of this custody stop working, and no later node can get them; to keep them, add such a node first"})
	}
}
