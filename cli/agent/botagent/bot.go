package botagent

import (
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/cli/agent/child"
	"warder/cli/internal/failure"
	"warder/cli/internal/nodejs"
)

// Bot is a program that runs together with its agent.
type Bot struct {
	// Command is the program and its arguments.
	Command []string
	// Variables are NAME=TEXT. The text may have placeholders for the agent's address, and for the fields of a new lease.
	Variables      []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
}

// RunBot starts the agent and then the bot, and returns the bot's exit code.
func RunBot(ctx context.Context, config Config, bot Bot) (exitCode int, err error) {
	// The bot may need the agent until it ends, for example to cancel its orders.
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	h := config.Host
	running, err := start(ctx, config, bot.needsLease())
	if err != nil {
		return 0, err
	}
	failed := make(chan struct{})
	go func() {
		defer close(failed)
		if err := running.wait(); err != nil {
			h.Noticef("the agent has stopped, so the bot can no longer trade: %s", failure.Summary(err))
		}
	}()
	defer func() { stop(); <-failed }()
	proxy := running.proxy
	program := exec.Command(bot.Command[0], bot.Command[1:]...) //nolint:gosec // the user's own command
	program.Stdin, program.Stdout, program.Stderr = bot.Stdin, bot.Stdout, bot.Stderr
	program.Env = botEnvironment(os.Environ(), running.address, proxy.Token(), proxy.CAFile(), proxy.BundleFile())
	further, err := fillTemplates(bot.Variables, agentPrefix(running.address, proxy.Token()), running.lease)
	if err != nil {
		return 0, err
	}
	program.Env = append(program.Env, further...) // of two values for a name, the program gets the last
	if config.BotFile.ForModel {
		if warning := nodejs.ProxyWarning(ctx, h.Getenv("PATH")); warning != "" {
			h.Notice(warning)
		}
	}
	runner := child.NewRunner(h)
	defer runner.Close()
	if err := h.CheckInterrupted(); err != nil {
		return 0, err
	}
	mayBeSilent := len(config.FIX) > 0 || config.BotFile.ForModel // an MCP server waits for its model
	end := warnIfUnused(func() bool { return proxy.WasUsed() || mayBeSilent }, h.Notice)
	exit, err := runner.Run(program, nil, 0)
	end(err == nil)
	return exit.Code, err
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
