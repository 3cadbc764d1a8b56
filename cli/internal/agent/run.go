package agent

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/child"
	"warder/cli/internal/failure"
	"warder/cli/internal/nodejs"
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
libraries ignore these variables: docs/reference/libraries.md lists what to configure instead. The command warns if no request
arrives within a minute. WARDER_AGENT contains the agent's address, for use in
the bot's configuration. All other variables that begin with WARDER_ are removed.

--env sets further variables. In their texts, {agent} stands for the agent's address. {api_key}, {secret} and the other fields of the
exchange's key stand for a lease that the command creates at each start. So the bot's configuration has no lease that could expire.`,
		Example: `  warder agent run --context bot/context.yaml -- python3 bot.py --symbol BTCUSDT
  warder agent run --context bot/context.yaml --env 'KEY={api_key}' --env 'SECRET={secret}' -- ./bot`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if strings.HasPrefix(o.listen, "unix:") {
				return failure.New("give a loopback address, or use warder agent", "--listen: a bot cannot use a Unix socket as its HTTPS proxy")
			}
			if o.needsNewLease, err = checkTemplates(variables); err != nil {
				return err
			}
			// The bot may need the agent until it ends, for example to cancel its orders.
			ctx, stop := context.WithCancel(context.WithoutCancel(cmd.Context()))
			defer stop()
			stdin, stdout, stderr := sess.Stdin, sess.Stdout, sess.Stderr
			o.prefersPrinted = !cmd.Flags().Changed("listen")
			running, err := startAgent(ctx, sess, o)
			if err != nil {
				return err
			}
			failed := make(chan struct{})
			go func() {
				defer close(failed)
				if err := running.wait(); err != nil {
					sess.Noticef("the agent has stopped, so the bot can no longer trade: %s", failure.Summary(err))
				}
			}()
			defer func() { stop(); <-failed }()
			bot := exec.Command(args[0], args[1:]...) //nolint:gosec // the user's own command
			bot.Stdin, bot.Stdout, bot.Stderr = stdin, stdout, stderr
			bot.Env = botEnvironment(os.Environ(), running.address, running.agent.Token(), running.agent.CAFile(), running.agent.BundleFile())
			further, err := fillTemplates(variables, agentPrefix(running.address, running.agent.Token()), running.lease)
			if err != nil {
				return err
			}
			bot.Env = append(bot.Env, further...) // of two values for a name, the program gets the last
			if running.bot.ForModel {
				if warning := nodejs.ProxyWarning(ctx, sess.Getenv("PATH")); warning != "" {
					sess.Notice(warning)
				}
			}
			runner := child.NewRunner(sess.Host())
			defer runner.Close()
			if err := sess.CheckInterrupted(); err != nil {
				return err
			}
			mayBeSilent := len(o.fix) > 0 || running.bot.ForModel // an MCP server waits for its model
			end := warnIfUnused(func() bool { return running.agent.WasUsed() || mayBeSilent }, sess.Notice)
			exit, err := runner.Run(bot, nil, 0)
			sess.ExitCode = exit.Code
			end(err == nil)
			return err
		},
	}
	o.addFlags(cmd, "127.0.0.1:0", "loopback address for the bot; port 0 chooses a free one")
	cmd.Flags().StringArrayVar(&variables, "env", nil, "`NAME=TEXT` of a variable for the bot, with {api_key}, {secret} or {agent} in the text; may be repeated")
	cmd.Flags().SetInterspersed(false) // flags after COMMAND are the bot's
	return cmd
}

// unusedTime is how long a bot may take to send its first request.
const unusedTime = time.Minute

// warnIfUnused warns once if no request has arrived after unusedTime, or when the caller says that the bot has run and ended.
func warnIfUnused(wasUsed func() bool, warn func(string)) (end func(hasRun bool)) {
	check := sync.OnceFunc(func() {
		if !wasUsed() {
			warn("the bot has sent the agent no request for an exchange. If it ignores HTTPS_PROXY, as passivbot and Node 20 do, " +
				"it calls the exchange directly, where no limit applies; docs/reference/libraries.md has its settings")
		}
	})
	timer := time.AfterFunc(unusedTime, check)
	return func(hasRun bool) {
		if timer.Stop(); hasRun {
			check()
		}
	}
}

// agentPrefix returns the URL of the agent, without a final slash.
func agentPrefix(address, token string) string {
	return strings.TrimSuffix("http://"+address+"/"+token, "/")
}

// botEnvironment returns the parent's environment with the agent as HTTPS proxy, and without the parent's own WARDER_ variables.
func botEnvironment(parent []string, address, token, ca, bundle string) []string {
	proxy := "http://" + address
	if token != "" {
		proxy = "http://bot:" + token + "@" + address
	}
	set := []string{
		"WARDER_AGENT=" + agentPrefix(address, token),
		"NODE_USE_ENV_PROXY=1", "NODE_EXTRA_CA_CERTS=" + ca, // adds to the roots; the others replace them
		"SSL_CERT_FILE=" + bundle, "REQUESTS_CA_BUNDLE=" + bundle, "CURL_CA_BUNDLE=" + bundle,
	}
	for _, variable := range []string{"HTTPS_PROXY=" + proxy, "WSS_PROXY=" + proxy, "NO_PROXY=localhost,127.0.0.1,::1"} {
		name, value, _ := strings.Cut(variable, "=")
		set = append(set, variable, strings.ToLower(name)+"="+value)
	}
	kept := slices.DeleteFunc(slices.Clone(parent), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return strings.HasPrefix(name, "WARDER_") || name == "NOTIFY_SOCKET" ||
			slices.ContainsFunc(set, func(own string) bool { return strings.HasPrefix(own, name+"=") })
	})
	return append(kept, set...)
}
