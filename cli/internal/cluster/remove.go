package cluster

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

func newOperatorRemoveCmd(sess *session.Session) *cobra.Command {
	var noWait, losesCustodyKey bool
	cmd := &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a node from the cluster, and rotate the data keys",
		Long: `Remove a node from the cluster, and rotate the data keys.

If the node shares an HSM token with a member, it knows the PIN, and can open the new keyring too. The command then removes it, but exits
with 2. Change the PIN, and run "warder operator rotate data --pin-changed-for NODE".`,
		Example: "  warder operator remove n3",
		RunE: sess.Call(func(c *session.Client) error {
			if !losesCustodyKey {
				if err := c.RefuseLastWithCustodyKey(c.Args[0]); err != nil {
					return err
				}
			}
			return remove(c, c.Args[0], noWait)
		}),
	}
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the data keys are rotated")
	cmd.Flags().BoolVar(&losesCustodyKey, "lose-custody-key", false, "remove even the last node whose HSM holds the key for custody hsm")
	return sess.WithConfirmation(cmd, "remove node %s from the cluster and rotate the data keys")
}

func remove(c *session.Client, node string, noWait bool) error {
	atMember, reply, err := removeMember(c, node)
	if err != nil {
		return err
	}
	c.PrintText("node %s is removed", node)
	c.Noticef("take its address out of each caller's endpoints, in context files and WARDER_ENDPOINT, and out of load balancers")
	c.Noticef("if somebody else may have its disk or has controlled it, continue with: warder operator exposure %s", node)
	c.LogWarnings(reply.GetWarnings())
	if reply.GetRotation() != nil { // a repeated removal starts none
		if err := awaitRotation(atMember, c, reply.GetRotation(), noWait); err != nil {
			return err
		}
	}
	if reply.GetTokenExposed() {
		return failure.Refusal("stop the node, change the token's PIN, then run: warder operator rotate data --pin-changed-for "+node,
			"the data keys are still exposed: node %s knows the PIN of an HSM token that holds a member's keys", node)
	}
	return nil
}

// removeMember asks another endpoint if the first one is the node itself, which cannot complete its own removal.
// The context that it returns leads further calls to a node that is still a member.
func removeMember(c *session.Client, node string) (context.Context, *warderv1.RemoveMemberResponse, error) {
	request := &warderv1.RemoveMemberRequest{NodeId: node}
	reply, err := c.Cluster.RemoveMember(c.Context(), request)
	refusal, isRefused := errors.AsType[*client.Error](err)
	if !isRefused || refusal.Reason != warderv1.Reason_REASON_ILLEGAL_STATE {
		return c.Context(), reply, err
	}
	for _, endpoint := range c.Endpoints() {
		if endpoint == refusal.Endpoint {
			continue
		}
		atOther := client.At(c.Context(), endpoint)
		reply, err := c.Cluster.RemoveMember(atOther, request)
		if !errors.Is(err, client.ErrUnreachable) {
			return atOther, reply, err
		}
	}
	return c.Context(), nil, err
}
