package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newOperatorRecoverQuorumCmd(sess *session.Session) *cobra.Command {
	var yes, dryRun, noWait, losesChanges bool
	cmd := &cobra.Command{
		Use:   "recover-quorum",
		Short: "Continue with the node on this machine alone, after a majority of the nodes is lost for good",
		Long: `Make the node on this machine the cluster's only member. Use this only if a majority of the nodes is lost for good.

The node keeps every change in its log, removes all other members, and rotates the data keys. Changes that only the other nodes
had received are lost. You cannot undo this. If a voter has survived, choose it: a non-voter may lack many changes.

Run the command on one node only, as root or as the daemon's user. The node must be unsealed. It refuses while it knows a
leader, or while a majority of the voters responds. A voter that has restarted without its HSM does not count.
Once it has begun, the node completes the recovery even after a crash.`,
		Example: "  sudo warder operator recover-quorum --dry-run\n  sudo warder operator recover-quorum",
		RunE: session.Run(sess.DialLocalNodeOnly, func(c *session.Client) error {
			plan, err := c.Quorum.PlanQuorumRecovery(c.Context(), &warderv1.PlanQuorumRecoveryRequest{})
			if err != nil {
				return err
			}
			if err := showQuorumPlan(c, plan, dryRun); err != nil {
				return err
			}
			if err := refuseShorterLog(plan); err != nil && !losesChanges {
				return err
			}
			if dryRun {
				return nil
			}
			node := output.Safe(plan.GetSurvivor().GetNodeId())
			if err := c.Confirm(yes, "remove all nodes except %s for good, and lose the changes that only they have", node); err != nil {
				return err
			}
			return recoverQuorum(c.Context(), c, node, noWait)
		}),
	}
	command.AddYesFlag(cmd, &yes)
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would happen")
	cmd.Flags().BoolVar(&losesChanges, "lose-changes", false, "continue even if another node that responds has changes that this one lacks")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the data keys are rotated")
	return command.WithSocket(cmd)
}

// refuseShorterLog returns an error if another node has log entries that the survivor lacks.
func refuseShorterLog(plan *warderv1.PlanQuorumRecoveryResponse) error {
	longest := plan.GetSurvivor()
	for _, other := range plan.GetRemoved() {
		if other.GetLastIndex() > longest.GetLastIndex() {
			longest = other
		}
	}
	if longest == plan.GetSurvivor() {
		return nil
	}
	node := output.Safe(longest.GetNodeId())
	next := "run the command on node " + node
	if longest.GetUnproven() {
		next = "repair the HSM of node " + node
	}
	return failure.Refusal(next+", or add --lose-changes", "node %s has a longer log: you would lose the entries %d to %d, "+
		"which can be acknowledged changes", node, plan.GetSurvivor().GetLastIndex()+1, longest.GetLastIndex())
}

// showQuorumPlan prints the members, and what the operator must do about the others.
func showQuorumPlan(c *session.Client, plan *warderv1.PlanQuorumRecoveryResponse, dryRun bool) error {
	survivor := plan.GetSurvivor()
	c.LogWarnings(plan.GetWarnings())
	if c.JSON() && !dryRun {
		return nil // the only JSON value is the result
	}
	return c.Show(plan, func(t *output.Table) {
		t.Row("NODE", "RESPONDS", "LAST ENTRY", "PLAN")
		t.Row(survivor.GetNodeId(), output.YesNo(true), survivor.GetLastIndex(), "keep")
		for _, other := range plan.GetRemoved() {
			last := ""
			if other.GetResponds() {
				last = fmt.Sprint(other.GetLastIndex())
			}
			t.Row(other.GetNodeId(), output.YesNo(other.GetResponds()), last, "remove")
		}
	})
}

func recoverQuorum(ctx context.Context, c *session.Client, node string, noWait bool) error {
	if _, err := c.Quorum.RecoverQuorum(ctx, &warderv1.RecoverQuorumRequest{}); err != nil {
		return err
	}
	if err := awaitQuorumRecovery(ctx, c); err != nil {
		return failure.New("the node completes the recovery whenever it runs; check it with: warder operator status --socket PATH",
			"stopped waiting for the recovery: %w", err)
	}
	c.PrintText("node %s is the only member", node)
	reply, err := c.Cluster.GetRotation(ctx, &warderv1.GetRotationRequest{})
	if err != nil {
		return fmt.Errorf("the quorum is recovered, but reading the state of the key rotation failed: %w", err)
	}
	return awaitRotation(ctx, c, reply.GetRotation(), noWait)
}

// awaitQuorumRecovery waits until the node has removed the other members. It returns an error if the daemon has stopped.
func awaitQuorumRecovery(ctx context.Context, c *session.Client) error {
	var reported time.Time
	for {
		if err := session.Sleep(ctx, pollInterval); err != nil {
			return err
		}
		status, err := c.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
		waitingFor := "the node reopens its storage" // it refuses all requests meanwhile
		switch problems := status.GetProblems(); {
		case err != nil && client.Reason(err) == warderv1.Reason_REASON_UNSPECIFIED:
			return err
		case err == nil && !status.GetLocal().GetRecoveringQuorum():
			return nil
		case len(problems) > 0:
			waitingFor = problems[0]
		}
		if time.Since(reported) >= progressInterval {
			c.Logf("recovering: %s", output.Safe(waitingFor))
			reported = time.Now()
		}
	}
}
