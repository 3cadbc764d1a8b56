package cluster

import (
	"fmt"

	"github.com/spf13/cobra"

	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

func newServerCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use:                "server",
		Short:              "Run a node of a cluster, or with --dev a node for development",
		Long:               sess.Env.ServerHelp,
		DisableFlagParsing: true, // the daemon parses its own flags
		Args:               cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if sess.Env.Server == nil {
				return failure.NoServer()
			}
			sess.HandleSignals()
			sess.ExitCode = sess.Env.Server(cmd.Context(), args)
			return nil
		},
	}
	cmd.SetHelpFunc(func(*cobra.Command, []string) { _, _ = fmt.Fprint(sess.Stdout, sess.Env.ServerHelp) }) // there is nowhere left to report an error
	return cmd
}
