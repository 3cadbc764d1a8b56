package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/version"
)

func newUpgradeCmd(sess *session.Session) *cobra.Command {
	return command.Parent("upgrade", "Move the cluster to another release of Warder, or back",
		command.Uses(session.AllFlags, newUpgradeCheckCmd(sess)),
		newUpgradeHoldCmd(sess),
		newUpgradeFinishCmd(sess),
		command.Uses("", newUpgradePodsCmd(sess)),
	)
}

func newUpgradeCheckCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "check",
		Short: "Show what will happen if the nodes get this program",
		Long: `Run this command with the program that you want to install, against the running cluster. It changes nothing.

It shows the order in which to restart the nodes, whether the quorum holds, which features switch on, and how to go back.
It also checks that this program supports each node's seal type and can read the cluster's data.

Notices name the stored rules that need attention, and the stored profiles that this program would not store again.
Read the changelog too: no node knows your scripts. Run the check as an administrator, because it leaves out what you may not read.

The exit code is 2 if there is an obstacle.`,
		Example: "  ./new/warder upgrade check\n  ./new/warder upgrade check --format json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if sess.Env.Server == nil {
				return failure.New("run the check with the program that the nodes will get", "this build of warder has no server, so it supports no seal type")
			}
			return sess.WithClient(func(c *session.Client) error {
				status, err := searchedUpgradeStatus(c)
				if err != nil {
					return err
				}
				plan := planUpgrade(version.Current(), status)
				if !plan.needsMigration {
					plan.addNotices(c.Context(), c)
				}
				if err := c.Show(plan, plan.addRows); err != nil || len(plan.Obstacles) == 0 {
					return err
				}
				return failure.Refusal("remove the listed obstacles, then check again", "do not install %s yet", plan.Target)
			})
		},
	}
}

const nameARelease = "name a release, such as " + version.OldestSupported

func newUpgradeHoldCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "hold RELEASE",
		Short: "Keep the cluster's data readable by a release, so that you can go back to it",
		Long: `The features of later releases stay off until "warder upgrade finish".

Run it before you upgrade the last node. A feature that is on cannot be switched off, so the command then fails and changes nothing.`,
		Example: "  warder upgrade hold " + version.OldestSupported,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "" { // an empty release would end the hold
				return failure.New(nameARelease, "the argument RELEASE is empty")
			}
			return sess.WithClient(func(c *session.Client) error {
				if _, err := c.Upgrades.SetUpgradeHold(c.Context(), &warderv1.SetUpgradeHoldRequest{Release: args[0]}); err != nil {
					err = failure.WithHint(err, client.ReasonError(warderv1.Reason_REASON_ILLEGAL_STATE), "to see which release the cluster needs, run: warder upgrade check")
					return failure.WithHint(err, client.ErrInvalidArgument, nameARelease)
				}
				status, err := currentUpgradeStatus(c.Context(), c)
				return c.ShowResponse(status, err, func(t *output.Table) {
					t.Row("Release " + args[0] + " can read the cluster's data. Newer features stay off until: warder upgrade finish")
				})
			})
		},
	}
}

// currentUpgradeStatus reads linearizably, because an outdated list of features could make an unsafe downgrade look safe.
func currentUpgradeStatus(ctx context.Context, c *session.Client) (*warderv1.GetUpgradeStatusResponse, error) {
	return c.Upgrades.GetUpgradeStatus(client.Linearizable(ctx), &warderv1.GetUpgradeStatusRequest{})
}
