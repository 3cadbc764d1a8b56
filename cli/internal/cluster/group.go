// Package cluster is the group of commands that runs, sets up, upgrades and examines the nodes of a cluster.
package cluster

import (
	"warder/cli/internal/clustersetup"
	"warder/cli/internal/command"
	"warder/cli/internal/session"
	"warder/cli/internal/setup"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Cluster", "run, set up, upgrade and examine the nodes",
		clustersetup.AddTo(sess, setup.NewCmd(sess)),
		command.Uses("", newServerCmd(sess)),
		command.Uses(session.ClusterFlags, newStatusCmd(sess)),
		command.Uses(session.ClusterFlags, newOperatorCmd(sess)),
		command.Uses(session.ClusterFlags, newUpgradeCmd(sess)),
		command.Uses(session.ClusterFlags, newDiagnoseCmd(sess)),
		command.Uses(session.ClusterFlags, newDebugCmd(sess)),
		newHSMCmd(sess),
		newBenchCmd(sess),
	)
}
