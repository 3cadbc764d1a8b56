// Package alerts is the group of commands that shows alerts, sets their responses, and manages the receivers of notifications.
package alerts

import (
	"warder/cli/console"
	"warder/cli/internal/command"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Watching", "see what the cluster has noticed, and get told about it",
		command.Named("alert", newAlertCmd, sess),
		command.Named("notify", newNotifyCmd, sess),
		command.Named("console", console.NewCmd, sess),
	)
}
