package agent

import (
	"time"

	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/cli/internal/failure"
)

// podOptions are the flags with which "warder agent kubernetes" follows the readers of its Secrets.
type podOptions struct {
	watches, restarts bool
	margin            time.Duration
}

func (o *podOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&o.watches, "watch-pods", false, "report the workloads that refer to the Secrets, so that a rotation waits for their pods")
	f.BoolVar(&o.restarts, "restart", false, "restart Deployments, StatefulSets and DaemonSets that have old values; implies --watch-pods")
	command.DurationVar(f, &o.margin, "margin", 2*time.Minute, "how long a kubelet may hand out a Secret's old values, from 1s to 1h")
}

func (o kubernetesOptions) checkPodFlags(cmd *cobra.Command) error {
	switch {
	case !o.pods.watches && cmd.Flags().Changed("margin"):
		return failure.New("add --watch-pods or --restart", "--margin applies only to pods")
	case o.pods.margin < time.Second || o.pods.margin > time.Hour:
		return failure.New("choose a time from 1s to 1h", "--margin %s is out of range", o.pods.margin)
	case o.pods.watches && o.once:
		return failure.New("leave out --once", "an agent that watches pods must keep running")
	case o.pods.watches && o.recreate:
		return failure.New("leave out --recreate", "the agent cannot see when pods switch, because kubelets do not reread an immutable Secret")
	}
	return nil
}
