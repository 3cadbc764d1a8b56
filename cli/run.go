package cli

import (
	"context"

	"github.com/spf13/cobra"

	"warder/cli/internal/access"
	"warder/cli/internal/agent"
	"warder/cli/internal/alerts"
	"warder/cli/internal/audit"
	"warder/cli/internal/backup"
	"warder/cli/internal/cluster"
	"warder/cli/internal/command"
	"warder/cli/internal/devices"
	"warder/cli/internal/program"
	"warder/cli/internal/secrets"
	"warder/cli/internal/session"
	"warder/cli/internal/trading"
)

// Env contains the inputs and outputs of a command: arguments, streams, environment variables and the entry points of the daemon.
type Env = session.Env

// These types describe the PKCS#11 support in [Env].
type (
	HSMToken  = session.HSMToken
	HSMKey    = session.HSMKey
	HSMReport = session.HSMReport
)

// ErrWrongPIN is for the PKCS#11 support in [Env].
var ErrWrongPIN = session.ErrWrongPIN

// hsmChildCommand is the argument with which the daemon starts the process that loads a PKCS#11 module. It is not a command for
// users, so it is not in the help.
const hsmChildCommand = "hsm-module"

// Run runs the command that env.Args names and returns the process's exit code.
func Run(ctx context.Context, env Env) int {
	if len(env.Args) == 1 && env.Args[0] == hsmChildCommand && env.HSMChild != nil {
		return env.HSMChild(ctx)
	}
	sess := session.New(env)
	root := newRootCmd(sess, env.Args)
	root.SetIn(env.Stdin)
	root.SetErr(env.Stderr)
	defer sess.ExitIfStuck(ctx)()
	cmd, err := command.Execute(ctx, root, env.Args)
	return sess.End(ctx, cmd, err)
}

// Commands returns the root command with all subcommands, hidden ones included, for programs that document or compare them.
func Commands(env Env) *cobra.Command { return newRootCmd(session.New(env), nil) }

// newRootCmd returns the root command with the subcommands that the arguments need.
func newRootCmd(sess *session.Session, args []string) *cobra.Command {
	groups := command.NeededFor(args,
		secrets.Group(sess),
		agent.Group(sess),
		access.Group(sess),
		trading.Group(sess),
		devices.Group(sess),
		alerts.Group(sess),
		audit.Group(sess),
		cluster.Group(sess),
		backup.Group(sess),
		program.Group(sess),
	)
	root := command.Root(sess.Stdout, "Store secrets and signing keys, and let others use them without seeing them", groups...)
	root.Long = "Warder is a zero-trust secrets and key management daemon for services, trading bots and devices."
	root.Example = `  warder server --dev                                 # try Warder; then paste its "export" line
  warder secret put shop/db --generate password       # store a secret
  warder identity create workload:shop/web --out web  # register a program
  warder secret allow shop/db workload:shop/web       # let it read the secret
  warder exec --context web/context.yaml --env-from shop/db -- ./server   # run it with the secret`
	root.Version, root.PersistentPreRunE = sess.Env.Version, sess.Begin
	sess.AddGlobalFlags(root)
	return root
}
