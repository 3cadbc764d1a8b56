package agent

import (
	"cmp"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/child"
	"warder/cli/agent/delivery"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// execOptions are the flags of "warder exec".
type execOptions struct {
	watchOptions
	tokens       tokenOptions
	proof        proofOptions
	envFrom, env []string
	envDefaults  []string
	keepEnv      []string
	restart      bool
	mask         bool
	noCheck      bool
	stopTimeout  time.Duration
}

func newExecCmd(sess *session.Session) *cobra.Command {
	var o execOptions
	cmd := &cobra.Command{
		Use:   "exec COMMAND [ARGUMENT…]",
		Short: "Run a program with secrets in its environment",
		Long: `Run a program with secrets as environment variables. The command forwards signals to the program, and returns its exit code. If it
cannot start the program, the code is 127 for a missing one, and otherwise 126. While the program runs, the command renews the context's
certificate when that is due.

With --env-from, each field becomes a variable of the same name; dots and hyphens become underscores. The command rejects fields whose names
collide, and a few dangerous names, such as PATH and LD_PRELOAD. --env names any variable, and wins over --env-from. --keep-env lets
your own value of a variable win instead. WARDER_TOKEN is not passed on.

--env-defaults is like --env-from for a secret that several services share. Its fields yield to those of --env-from and --env.

Without --restart, the program keeps its values until it ends. With --restart, the command stops it with its children, and starts it again
after a rotation or a failover. Replicas do a rolling restart within --spread. The command stops the program at once, and for good, if the
cluster refuses a secret. An outage stops it only after any --max-age. If a new version lacks one of its fields, or collides
with another secret, the program keeps its old values, and a start gets them while they are valid. "warder status" names the cause.

Each replica tests a new value itself: it must pass --ready, or else run for ten seconds. With --ready, replicas switch one at a
time. One that fails returns to its old values, and the others keep theirs, also when they start again. A destroyed or revoked value
never comes back. See docs/guides/rotation.md.

The name database/NAMESPACE/ROLE stands for a new user in a database, with the fields PGUSER, PGPASSWORD, PGHOST, PGPORT, PGDATABASE and
DATABASE_URL (MySQL: MYSQL_USER, MYSQL_PWD and so on). The command renews the user, and revokes it when the program exits.
With --env for the user or the password, the program also gets the role's TLS variables, unless they are set.
When the user reaches its role's --max-ttl, --restart gives the program the next one. Without it, the command stops the program, and fails.

With --mask, the program writes to pipes, and the command replaces the variables' values with *** in each line. That guards against
mistakes, and not against a program that wants to leak. The command then also waits for children that keep the pipes open.
In GitHub Actions and GitLab, the default is to mask only stderr, and not to wait for children; --mask=false turns that off.

With --federate, the command keeps a token in a private file, and the variable NAME has its path. A NAME with a slash is used as the path.
A new token replaces the file, and never restarts the program. The file is deleted if the cluster refuses you, and when the program ends.` +
			copyHelp,
		Example: `  warder exec --env-from shop/app -- ./server --port 8080
  warder exec --env-defaults shop/shared --env-from shop/app -- ./server
  warder exec --env PGPASSWORD=shop/db:password -- psql
  warder exec --env-from shop/deploy --mask -- ./migrate
  warder exec --env-from database/shop/app -- psql
  warder exec --federate AWS_WEB_IDENTITY_TOKEN_FILE=shop/cloud:sts.amazonaws.com -- aws s3 ls
  warder exec --env-from shop/app --restart -- ./server
  warder exec --env-from shop/app --copy app.copy --copy-key credential:copy-key -- ./server`,
		RunE: func(_ *cobra.Command, args []string) error {
			lockStderr(sess)
			return o.withClient(sess, o.restart, func(c *session.Client) error { return execWithSecrets(c, &o, args) })
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.envFrom, "env-from", nil, "`credential` whose fields become variables; may be repeated")
	f.StringArrayVar(&o.envDefaults, "env-defaults", nil, "shared `credential` whose fields yield to all others; may be repeated")
	f.StringArrayVar(&o.env, "env", nil, "one variable, as `NAME=CREDENTIAL:FIELD`; may be repeated")
	f.StringSliceVar(&o.keepEnv, "keep-env", nil, "`variables` that --env-from and --env-defaults leave as they are, if they are set")
	f.BoolVar(&o.mask, "mask", false,
		"hide the variables' values in the program's output (default: only in stderr, in GitHub Actions and GitLab)")
	f.BoolVar(&o.restart, "restart", false, "start the program again when its values change")
	command.DurationVar(f, &o.stopTimeout, "stop-timeout", 10*time.Second, "with --restart: time between SIGTERM and SIGKILL")
	o.addFlags(cmd)
	o.copy.addFlags(cmd)
	o.proof.addFlags(cmd)
	o.tokens.addFlags(cmd, "NAME=SIGNER:AUDIENCE")
	f.BoolVar(&o.noCheck, "no-check", false, "with --federate: start the program even if a variable such as AWS_ACCESS_KEY_ID is set")
	f.SetInterspersed(false) // flags after COMMAND are the program's
	return cmd
}

func execWithSecrets(c *session.Client, o *execOptions, args []string) error {
	c.SharesStderr = true
	if len(o.envDefaults)+len(o.envFrom)+len(o.env)+len(o.tokens.assignments) == 0 {
		return failure.New("add --env-from CREDENTIAL or --env NAME=CREDENTIAL:FIELD before the command", "no secret given")
	}
	wanted, err := child.ParseEnvironment(o.envDefaults, o.envFrom, o.env, o.keepEnv, c.Settings.Namespace)
	if err != nil {
		return err
	}
	needsRestart := []string{"spread", "stop-timeout", "ready"}
	if o.copy.path == "" {
		needsRestart = append([]string{"refresh", "max-age"}, needsRestart...)
	}
	for _, flag := range needsRestart {
		if c.Cmd.Flags().Changed(flag) && !o.restart {
			return failure.New("add --restart, or leave it out", "--%s requires --restart", flag)
		}
	}
	if err := o.proof.check(c.Cmd); err != nil {
		return err
	}
	tokens, err := o.tokens.parse(c, 0o600, nil)
	if err != nil {
		return err
	}
	return o.runAgent(c, func(secrets delivery.Config) (err error) {
		c.ExitCode, err = child.Run(c.Context(), child.Config{
			Secrets: secrets, Copy: o.copy.file, Program: cmp.Or(o.proof.program, filepath.Base(args[0])),
			Command: args, Environment: wanted, Tokens: tokens, AllowsRivals: o.noCheck, Masking: chooseMasking(c, o.mask),
			Restarts: o.restart, Probe: o.proof.probe, StopTimeout: o.stopTimeout,
			OnStart: func() { o.waits = false }, // a later failure must not start the program again
		})
		return err
	})
}

// chooseMasking masks stderr by default in the CI systems whose logs many people can read.
func chooseMasking(c *session.Client, flag bool) child.Masking {
	switch {
	case flag:
		return child.MaskBoth
	case c.Cmd.Flags().Changed("mask"):
		return child.MaskNothing
	case c.Getenv("GITHUB_ACTIONS") == "true", c.Getenv("GITLAB_CI") == "true":
		return child.MaskStderr
	}
	return child.MaskNothing
}
