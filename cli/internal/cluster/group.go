// Package cluster is the group of commands that runs, sets up, upgrades and examines the nodes of a cluster.
package cluster

import (
	"github.com/spf13/cobra"

	"warder/cli/internal/clustersetup"
	"warder/cli/internal/command"
	"warder/cli/internal/session"
	"warder/cli/internal/setup"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Cluster", "run, set up, upgrade and examine the nodes",
		command.Named("setup", newSetupCmd, sess),
		command.Named("server", newServerCmd, sess).Uses(""),
		command.Named("status", newStatusCmd, sess).Uses(session.ClusterFlags),
		command.Named("operator", newOperatorCmd, sess).Uses(session.ClusterFlags),
		command.Named("upgrade", newUpgradeCmd, sess).Uses(session.ClusterFlags),
		command.Named("diagnose", newDiagnoseCmd, sess).Uses(session.ClusterFlags),
		command.Named("debug", newDebugCmd, sess).Uses(session.ClusterFlags),
		command.Named("hsm", newHSMCmd, sess),
		command.Named("bench", newBenchCmd, sess),
	)
}

func newSetupCmd(sess *session.Session) *cobra.Command {
	return clustersetup.AddTo(sess, setup.NewCmd(sess))
}
