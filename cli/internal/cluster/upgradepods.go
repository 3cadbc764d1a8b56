package cluster

import (
	"net"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/kubernetes"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
	"warder/internal/wait"
)

func newUpgradePodsCmd(sess *session.Session) *cobra.Command {
	var prepares bool
	var deadline time.Duration
	cmd := &cobra.Command{
		Use: "pods NAMESPACE/STATEFULSET", Short: "Replace the nodes' outdated pods one by one; the Helm chart's hooks run this",
		Long:    "Evict each outdated pod within the disruption budget, and wait until its successor is ready. This works only in a pod.",
		Example: "  warder upgrade pods warder/warder --deadline 10m",
		RunE: func(_ *cobra.Command, args []string) error {
			name, err := kubernetes.ParseName(args[0], "")
			if err != nil {
				return failure.New("write it as in warder/warder", "the argument is not NAMESPACE/STATEFULSET")
			}
			host, port := sess.Getenv("KUBERNETES_SERVICE_HOST"), sess.Getenv("KUBERNETES_SERVICE_PORT")
			api, err := kubernetes.NewClient(sess.Env.Network, "https://"+net.JoinHostPort(host, port), kubernetes.AccountDir, "")
			if err != nil || host == "" {
				return failure.New("run helm upgrade with upgradeHooks.enabled=true", "this command works only in a pod")
			}
			step := api.ReplaceNextPod
			if prepares {
				step = api.StopRollingUpdate
			}
			for end, logged := time.Now().Add(deadline), ""; ; {
				result, err := step(sess.Context(), name)
				if err == nil {
					sess.Logf("%s", result)
					return nil
				} else if err.Error() != logged {
					logged = err.Error()
					sess.Logf("waiting: %s", logged)
				}
				if wait.Sleep(sess.Context(), time.Second) != nil || time.Now().After(end) {
					return failure.Refusal("correct that, or raise the deadline, and upgrade again", "the upgrade has not finished: %w", err)
				}
			}
		},
	}
	cmd.Flags().BoolVar(&prepares, "prepare", false, "only change the update strategy to OnDelete, so that Kubernetes replaces no pod itself")
	command.DurationVar(cmd.Flags(), &deadline, "deadline", 10*time.Minute, "fail after this time")
	return cmd
}
