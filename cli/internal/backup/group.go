// Package backup is the group of commands that creates and restores backups, and manages the recovery key.
package backup

import (
	"warder/cli/internal/command"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Backup", "back up the cluster, and bring it back",
		command.Named("backup", newBackupCmd, sess).Uses(session.ClusterFlags),
		command.Named("recovery", newRecoveryCmd, sess).Uses(session.ClusterFlags),
	)
}
