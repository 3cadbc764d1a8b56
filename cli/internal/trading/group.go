// Package trading is the group of commands that adds trading bots, limits and halts their orders, and shows what they did.
package trading

import (
	"warder/cli/internal/command"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Trading", "let bots trade at exchanges within limits, watch their orders, and stop them",
		command.Named("bot", newBotCmd, sess),
		command.Named("exchange", newExchangeCmd, sess).Uses(session.ClusterFlags),
		command.Named("limit", newLimitCmd, sess),
		command.Named("orders", newOrdersCmd, sess),
		command.Named("halt", newHaltCmd, sess),
		command.Named("close", newCloseCmd, sess),
		command.Named("resume", newResumeCmd, sess),
	)
}
