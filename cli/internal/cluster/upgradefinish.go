package cluster

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/version"
	"warder/internal/wait"
)

const (
	// searchPatience is how long a command waits for nodes that search their audit logs.
	searchPatience = 10 * time.Second
	// recheckPatience is how long "finish" waits for a refusal to go, because an operator may have changed a policy a moment ago.
	recheckPatience = 3 * time.Second
	statusInterval  = 200 * time.Millisecond

	keepAccessHint = "warder upgrade check names the changes that keep their access; if you mean to refuse them, add --stop-programs"
)

func newUpgradeFinishCmd(sess *session.Session) *cobra.Command {
	var stopsPrograms bool
	cmd := &cobra.Command{
		Use:   "finish",
		Short: "End the hold, so that the features of the new release switch on",
		Long: `Each feature switches on as soon as every node supports it and is ready. Older programs cannot run afterwards,
so going back then needs a backup from before the upgrade.

The feature of 0.10.0 narrows stored policies. If it would refuse a request of the last 30 days, it waits for --stop-programs.`,
		Example: "  warder upgrade finish --yes",
		RunE: sess.Call(func(c *session.Client) error {
			if !stopsPrograms {
				if err := checkNothingIsRefused(c, "nothing was changed"); err != nil {
					return err
				}
			}
			reply, err := c.Upgrades.SetUpgradeHold(c.Context(), &warderv1.SetUpgradeHoldRequest{StopPrograms: stopsPrograms})
			if err == nil { // the nodes now search once more
				err = checkNothingIsRefused(c, "the hold has ended, but the feature waits")
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("The hold has ended. New features switch on when every node supports them. See: warder upgrade check")
			})
		}),
	}
	cmd.Flags().BoolVar(&stopsPrograms, "stop-programs", false, "switch the feature on even if it would refuse a recent request")
	return sess.WithConfirmation(cmd, "let the features of the new release switch on")
}

// checkNothingIsRefused returns an error if the feature would refuse recent requests. outcome says what the command has done so far.
func checkNothingIsRefused(c *session.Client, outcome string) error {
	status, err := searchedUpgradeStatus(c)
	if err != nil {
		return err
	}
	if refused := status.GetRefusedRequests(); len(refused) > 0 {
		return failure.Refusal(keepAccessHint, "%s: %s would refuse %s",
			outcome, version.Release0100, output.Safe(strings.Join(refused, "; ")))
	}
	if nodes := status.GetSearchingNodes(); len(nodes) > 0 {
		return failure.Refusal("run warder upgrade check later", "%s: %s must first search the audit log for requests that %s would refuse",
			outcome, output.Safe(strings.Join(nodes, ", ")), version.Release0100)
	}
	return nil
}

// searchedUpgradeStatus is [currentUpgradeStatus], but gives the nodes some time to search their audit logs.
func searchedUpgradeStatus(c *session.Client) (*warderv1.GetUpgradeStatusResponse, error) {
	for began := time.Now(); ; {
		status, err := currentUpgradeStatus(c.Context(), c)
		var patience time.Duration
		if len(status.GetSearchingNodes()) > 0 {
			patience = searchPatience
		} else if len(status.GetRefusedRequests()) > 0 {
			patience = recheckPatience
		}
		if time.Since(began) >= patience {
			return status, err
		}
		if err := wait.Sleep(c.Context(), statusInterval); err != nil {
			return nil, err
		}
	}
}
