package agent

import (
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/agent/botagent"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

func newAgentRunCmd(sess *session.Session) *cobra.Command {
	var o agentOptions
	var variables []string
	cmd := &cobra.Command{
		Use:   "run COMMAND [ARGUMENT…]",
		Short: "Start the agent and a bot that uses it as its HTTPS proxy",
		Long: `Start the agent, and then the bot. The command passes signals on to the bot, and ends with the bot's exit code. Without --listen, the
agent uses the address that "warder bot add" has printed for this bot. If there is none, or it is in use, the agent chooses a free port.

The bot's environment names the agent as HTTPS proxy, and a file with the CA certificates of the agent and of the system. Some
libraries ignore these variables: docs/reference/libraries.md lists what to configure instead.
WARDER_AGENT contains the agent's address, for use in the bot's configuration. All other variables that begin with WARDER_ are removed.

--env sets further variables. In their texts, {agent} stands for the agent's address. {api_key}, {secret} and the other fields of the
exchange's key stand for a lease that the command creates at each start. So the bot's configuration has no lease that could expire.`,
		Example: `  warder agent run --context bot/context.yaml -- python3 bot.py --symbol BTCUSDT
  warder agent run --context bot/context.yaml --env 'KEY={api_key}' --env 'SECRET={secret}' -- ./bot`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.HasPrefix(o.listen, "unix:") {
				return failure.New("give a loopback address, or use warder agent", "--listen: a bot cannot use a Unix socket as its HTTPS proxy")
			}
			bot := botagent.Bot{Command: args, Variables: variables, Stdin: sess.Stdin, Stdout: sess.Stdout, Stderr: sess.Stderr}
			if err := bot.CheckVariables(); err != nil {
				return err
			}
			return o.runAgent(sess, func(config botagent.Config) (err error) {
				config.PrefersPrinted = !cmd.Flags().Changed("listen")
				sess.ExitCode, err = botagent.RunBot(cmd.Context(), config, bot)
				return err
			})
		},
	}
	o.addFlags(cmd, "127.0.0.1:0", "loopback address for the bot; port 0 chooses a free one")
	cmd.Flags().StringArrayVar(&variables, "env", nil,
		"`NAME=TEXT` of a variable for the bot, with {api_key}, {secret} or {agent} in the text; may be repeated")
	cmd.Flags().SetInterspersed(false) // flags after COMMAND are the bot's
	return cmd
}
