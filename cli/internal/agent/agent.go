// Package agent has the commands that start the agents of cli/agent. They parse the flags, and keep the caller signed in.
package agent

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"warder/cli/agent/botagent"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Agent", "hand secrets to programs, and pass on a bot's requests",
		command.Named("agent", newAgentCmd, sess).Uses(session.CertificateFlags+" sign-in proof"),
		command.Named("exec", newExecCmd, sess).Uses(secretFlags),
	)
}

// secretFlags are the global flags of the commands that read secrets.
const secretFlags = session.CertificateFlags + " sign-in proof token namespace"

// agentOptions are the flags of "warder agent" and "warder agent run".
type agentOptions struct {
	listen, dir   string
	leaseTTL      time.Duration
	anyUser       bool
	requireToken  bool
	allowRealKeys bool
	leases        map[string]string
	fix           []string
	out           string
	once          bool
	hasLeaseTTL   func() bool // reports whether the user has set leaseTTL
}

func (o *agentOptions) addFlags(cmd *cobra.Command, address, addressHelp string) {
	f := cmd.Flags()
	f.StringVar(&o.listen, "listen", address, addressHelp)
	f.StringVar(&o.dir, "dir", "", "directory for the agent's CA and for renewed leases (default $STATE_DIRECTORY, else one for your identity in ~/.local/state/warder/agent)")
	command.DurationVar(f, &o.leaseTTL, "lease-ttl", 3*output.Day, "how long a lease stays valid after its last use, 10m to 30d")
	o.hasLeaseTTL = func() bool { return f.Changed("lease-ttl") }
	f.BoolVar(&o.requireToken, "require-token", false, "let only bots with the agent's random token in; automatic on macOS and Windows")
	f.BoolVar(&o.allowRealKeys, "allow-real-keys", false, "pass on requests that a bot signs with a real key, without any limit; they still raise an alert")
	f.StringToStringVar(&o.leases, "lease", nil, "`EXCHANGE=API_KEY` of the lease for an exchange whose requests have no API key")
	command.CheckFlag(f, "lease", func(text string) error {
		if !strings.Contains(text, "=") {
			return errors.New("write EXCHANGE=API_KEY, with the api_key of the lease")
		}
		return nil
	})
	f.StringArrayVar(&o.fix, "fix", nil,
		"`LISTEN=HOST:PORT` takes FIX sessions for an exchange's address on a loopback address; tls://LISTEN offers TLS (repeatable)")
	_ = cmd.MarkFlagDirname("dir") // the flag exists
}

func newAgentCmd(sess *session.Session) *cobra.Command {
	var o agentOptions
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Let bots on this machine trade through Warder, without the real API key",
		Long: `Run the agent beside a bot. The bot signs its requests with a lease (see "warder lease create"). The agent passes them to a node.
The node checks them, signs them with the real API key, and sends them to the exchange.

Point the bot to the agent in one of four ways:

  1. https://HOST/PATH becomes http://127.0.0.1:8450/https://HOST/PATH (proxyUrl of ccxt, freqtrade)
  2. https://HOST/PATH becomes http://127.0.0.1:8450/x/HOST/PATH (libraries with a base URL)
  3. HTTPS_PROXY=http://127.0.0.1:8450 (the bot must trust the agent's CA certificate)
  4. HOST:443 is redirected to 127.0.0.1:8450 (without settings; see docs/reference/libraries.md)

A FIX engine connects to the address that --fix names, with the lease in its Logon. See docs/guides/websockets.md#fix.

"warder agent run" starts the agent together with a bot, and sets the variables of the third way.

Requests without a lease, for example for candles, go to the exchange directly. The agent renews the leases that bots use, and your
certificate. http://127.0.0.1:8450/ shows which nodes are ready and how long the leases are valid, and http://127.0.0.1:8450/limits what
the bot may still do. Only your own programs may use the agent. On macOS and Windows they prove that with a token: write
http://127.0.0.1:8450/TOKEN/ in the first two ways, and http://bot:TOKEN@127.0.0.1:8450 in the third.

With --sign-in, the agent needs no certificate. It exchanges its platform's token or SVID for one, and does so again before that
expires. The key stays in memory, unless --out asks for a context that other programs can use. See docs/guides/sign-in.md.`,
		Example: `  warder agent --context bot/context.yaml
  warder agent --context bot/context.yaml --fix 127.0.0.1:9001=fix.example.com:9000
  warder agent --sign-in trading/kubernetes --proof @/run/token/token \
      --endpoint https://warder.example.org:8443 --ca ca.pem`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkSignInFlags(sess, o); err != nil {
				return err
			}
			if o.once {
				return signInOnce(sess, o.out)
			}
			defer ignoreHangups(sess)()
			return o.runAgent(sess, func(config botagent.Config) error { return botagent.Run(cmd.Context(), config) })
		},
	}
	o.addFlags(cmd, "127.0.0.1:8450", "address for bots: a loopback address, or unix:///path")
	cmd.Flags().BoolVar(&o.anyUser, "any-user", false, "let all users of this machine use the agent, for example a bot in a container with another user ID")
	cmd.Flags().StringVar(&o.out, "out", "", "with --sign-in: directory in which the agent keeps a context for other programs")
	cmd.Flags().BoolVar(&o.once, "once", false, "with --out: write the context and exit, for example in an init container")
	cmd.AddCommand(newAgentRunCmd(sess), command.Uses(secretFlags, newAgentSecretsCmd(sess)), command.Uses(secretFlags, newAgentKubernetesCmd(sess)),
		command.Uses(session.AnonymousFlags+" namespace", newAgentCRLCmd(sess)), command.Uses(secretFlags+" wait-for-approval", newAgentSignCmd(sess)))
	cmd.AddCommand(command.Uses(secretFlags, newAgentRotateCmd(sess)))
	cmd.AddCommand(command.Uses(session.CertificateFlags+" sign-in proof namespace", newAgentVaultCmd(sess)))
	return cmd
}

// ignoreHangups keeps the program running after SIGHUP, which log rotation sends, until stop is called.
func ignoreHangups(sess *session.Session) (stop func()) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	var logging sync.WaitGroup
	logging.Go(func() {
		for range hangups {
			sess.Notice("SIGHUP changes nothing: new connections use the current certificate files, and other changes need a restart")
		}
	})
	return func() { signal.Stop(hangups); close(hangups); logging.Wait() }
}

// runAgent checks the flags and the context, and calls run with a client that lasts as long as the agent.
func (o *agentOptions) runAgent(sess *session.Session, run func(botagent.Config) error) error {
	lockStderr(sess)
	if o.leaseTTL < 10*time.Minute || o.leaseTTL > 30*output.Day {
		return failure.New("choose 10m to 30d", "--lease-ttl: %s is out of range", o.leaseTTL)
	}
	routes, err := botagent.ParseFIXRoutes(o.fix)
	if err != nil {
		return err
	}
	s, err := sess.ReadSettings()
	if err != nil {
		return err
	}
	if s.Certificate == "" && sess.Workload == nil {
		return failure.New("choose the context file of the bot's identity: --context FILE", "the context names no certificate")
	}
	own, err := sess.OwnCertificate(s)
	if err != nil {
		return err
	}
	if len(own.URIs) != 1 {
		return failure.New("choose the context file of the bot's identity: --context FILE",
			"certificate %s does not have exactly one SPIFFE ID", s.Certificate)
	}
	contextPath, _ := sess.ContextPath()
	bot, err := settings.ReadBotFile(filepath.Dir(contextPath))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	config, err := sess.ConfigWithoutToken(s)
	if err != nil {
		return err
	}
	config.CAFile = s.CA // renewals update the file while the agent runs
	c, err := sess.NewClient(s, config)
	if err != nil {
		return err
	}
	defer c.Close()
	id := own.URIs[0]
	return run(botagent.Config{
		Host: sess.Host(), Client: c.Client, Identity: id.String(), BotFile: bot,
		KeepCertificate: func(ctx context.Context) error { return keepCertificate(ctx, sess, s, o.out) },
		Address:         o.listen, FIX: routes, Dir: cmp.Or(o.dir, sess.Getenv("STATE_DIRECTORY"), agentDirectory(sess, id.Host+id.Path)),
		LeaseTTL: o.leaseTTL, HasLeaseTTL: o.hasLeaseTTL(), Leases: o.leases,
		AnyUser: o.anyUser, RequireToken: o.requireToken, AllowRealKeys: o.allowRealKeys,
	})
}

// keepCertificate keeps the caller's certificate valid until ctx ends. After a sign-in, it also keeps the context in dir up to date.
func keepCertificate(ctx context.Context, sess *session.Session, s settings.Context, dir string) error {
	if sess.Workload != nil {
		group, ctx := errgroup.WithContext(ctx)
		group.Go(func() error { return keepSigningIn(ctx, sess, s, dir) })
		group.Go(func() error { return watchSession(ctx, sess, s, dir) })
		return group.Wait()
	}
	return sess.KeepRenewing(ctx, s, "")
}

// agentDirectory returns the default directory of an identity's agent.
func agentDirectory(sess *session.Session, identity string) string {
	state := cmp.Or(sess.Getenv("XDG_STATE_HOME"), filepath.Join(sess.Home(), ".local", "state"))
	return filepath.Join(state, "warder", "agent", identity)
}

// lockStderr makes the session's stderr safe for concurrent use. A file is safe already, and must stay a file for prompts and child processes.
func lockStderr(sess *session.Session) {
	if _, isFile := sess.Stderr.(*os.File); !isFile {
		sess.Stderr = &lockedWriter{to: sess.Stderr}
	}
}

// lockedWriter serializes writes, so that lines of concurrent goroutines do not interleave.
type lockedWriter struct {
	mu sync.Mutex
	to io.Writer // guarded by mu
}

func (w *lockedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(p)
}
