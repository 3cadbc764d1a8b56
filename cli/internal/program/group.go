// Package program is the group of commands that describe warder itself.
package program

import (
	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Program", "show the version, and complete commands in your shell",
		command.Named("version", newVersionCmd, sess).Uses("format"),
		command.Named("flags", newFlagsTopic, sess),
	)
}

func newVersionCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version",
		Example: "  warder version",
		RunE: func(*cobra.Command, []string) error {
			return sess.Show(map[string]string{"version": sess.Env.Version}, func(t *output.Table) { t.Row("warder " + sess.Env.Version) })
		},
	}
}

func newFlagsTopic(*session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "flags", Short: "How commands find a cluster, the flags that they share, and their exit codes",
		Long: `"warder server" runs a node of a cluster. Most other commands are clients of a cluster.

Client commands read a context file. It lists the cluster's nodes and names the files with the CA certificate, your
certificate and your key. "warder operator init" writes the first context file, and "warder identity create --out" writes one
for each further identity.

The context file is the one that --context names, else $WARDER_CONTEXT, else warder/context.yaml in $XDG_CONFIG_HOME or
~/.config. To call other nodes than those in the file, use --endpoint or $WARDER_ENDPOINT.

A CI job or a pod needs no context file. It signs in with the token that its platform provides:

  warder secret get db password --sign-in shop/github \
      --endpoint https://warder.example.org:8443 --ca ca.pem

An empty value often comes from a shell variable that is not set, so commands refuse an empty flag. They also refuse an empty
$WARDER_CONTEXT, $WARDER_SIGN_IN, $WARDER_TOKEN or $WARDER_ENDPOINT if they would use the default context instead; otherwise the variable
counts as not set. "halt" and "close" warn and still run, unless they cannot tell what you mean, as with an empty name or duration.

A command's help lists the global flags that apply to it. A command that has --yes refuses the others, and one that needs your
certificate refuses --token and --sign-in. All other commands ignore them.

SIGINT or SIGTERM ends a command within 6 seconds. A node, an agent and a test order first finish their work, and "exec" passes the signal
to its program.

Exit codes: 0 success; 1 local error (arguments, files, no node reached); 2 a node refused the request.`,
	}
}
