package cluster

import (
	"context"
	"slices"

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

Notices name the stored limits and halts that this program treats differently, and the stored profiles that it would not store again.
They also name the changelog's upgrade steps that the cluster's state calls for. Read the changelog too: no node knows your scripts.
Run the check as an administrator, because it leaves out the secrets that you may not read.
Release 0.1.0 cannot list its namespaces, so there the command checks those in which the audit logs show a limit, and that of --namespace.

The exit code is 2 if there is an obstacle.`,
		Example: "  ./new/warder upgrade check\n  ./new/warder upgrade check --format json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if sess.Env.Server == nil || sess.Env.OldRules == nil {
				return failure.New("run the check with the program that the nodes will get", "this build of warder has no server, so it supports no seal type")
			}
			return sess.WithClient(func(c *session.Client) error {
				status, err := currentUpgradeStatus(c.Context(), c)
				if err != nil {
					return err
				}
				plan := planUpgrade(version.Current(), status)
				if plan.isOn(version.OwnProfiles) && sess.Env.CheckProfile != nil {
					plan.addStoredProfiles(c.Context(), c)
				}
				if plan.isOn(version.AccountLimits) {
					plan.addDiagnosedRules(c.Context(), c)
				} else {
					addOldRules(c.Context(), c, &plan, c.Settings.Namespace)
				}
				plan.addSteps(c.Context(), c)
				if err := c.Show(plan, plan.addRows); err != nil || len(plan.Obstacles) == 0 {
					return err
				}
				return failure.Refusal("remove the listed obstacles, then check again", "do not install %s yet", plan.Target)
			})
		},
	}
}

func newUpgradeHoldCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "hold RELEASE",
		Short: "Keep the cluster's data readable by a release, so that you can go back to it",
		Long: `The features of later releases stay off until "warder upgrade finish".

If such features are already on, the cluster converts their records back and switches them off. The command waits for that.
It changes nothing if one of them is not reversible.`,
		Example: "  warder upgrade hold 0.4.0",
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "" { // an empty release would end the hold
				return failure.New("name a release, such as 0.1.0", "the argument RELEASE is empty")
			}
			return sess.WithClient(func(c *session.Client) error {
				if _, err := c.Upgrades.SetUpgradeHold(c.Context(), &warderv1.SetUpgradeHoldRequest{Release: args[0]}); err != nil {
					err = failure.WithHint(err, client.ReasonError(warderv1.Reason_REASON_ILLEGAL_STATE), "to see which release the cluster needs, run: warder upgrade check")
					return failure.WithHint(err, client.ErrInvalidArgument, "name a release, such as 0.1.0")
				}
				status, err := awaitHold(c.Context(), c, args[0])
				return c.ShowResponse(status, err, func(t *output.Table) {
					t.Row("Release " + args[0] + " can read the cluster's data. Newer features stay off until: warder upgrade finish")
				})
			})
		},
	}
}

// awaitHold waits until the cluster has switched off the features of releases after release. It prints the progress on stderr.
func awaitHold(ctx context.Context, c *session.Client, release string) (*warderv1.GetUpgradeStatusResponse, error) {
	for reported := ""; ; {
		status, err := currentUpgradeStatus(ctx, c)
		if err != nil {
			return nil, err
		}
		if status.GetHold() != release {
			return nil, failure.Refusal("see the present hold with: warder upgrade check", "somebody else has changed the hold")
		}
		at := slices.IndexFunc(status.GetFeatures(), (*warderv1.ClusterFeature).GetSwitchingOff)
		if at < 0 {
			return status, nil
		}
		if name := status.GetFeatures()[at].GetName(); name != reported {
			c.Logf("converting the records of the feature %s back", output.Safe(name))
			reported = name
		}
		if err := session.Sleep(ctx, pollInterval); err != nil {
			return nil, failure.New("the cluster continues to convert its records; repeat the command to wait for it", "stopped waiting: %w", err)
		}
	}
}

func newUpgradeFinishCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use:   "finish",
		Short: "End the hold, so that the features of the new release switch on",
		Long: `Each feature switches on as soon as every node supports it and is ready. Older programs cannot run afterwards.
"warder upgrade check" shows whether the features can be switched off again.`,
		Example: "  warder upgrade finish --yes",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Upgrades.SetUpgradeHold(c.Context(), &warderv1.SetUpgradeHoldRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("The hold has ended. New features switch on when every node supports them. See: warder upgrade check")
			})
		}),
	}, "let the features of the new release switch on")
}

// currentUpgradeStatus reads linearizably, because an outdated list of features could make an unsafe downgrade look safe.
func currentUpgradeStatus(ctx context.Context, c *session.Client) (*warderv1.GetUpgradeStatusResponse, error) {
	return c.Upgrades.GetUpgradeStatus(client.Linearizable(ctx), &warderv1.GetUpgradeStatusRequest{})
}
