// Package session holds what the commands share during one run of the program: the global flags, input and output, and the
// connection to the cluster. Most commands begin with [Session.Call], send one request, and print the response with ShowResponse.
package session

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/settings"
	"warder/internal/sockets"
)

// Session is the state of one run of the program.
type Session struct {
	output.Printer
	input.Reader
	Env             Env
	Flags           Flags
	Cmd             *cobra.Command    // the command that runs
	Args            []string          // its arguments
	ExitCode        int               // exit code of the daemon or bot, if the command ran one
	Workload        *workloadSession  // nil without --sign-in
	Relay           sockets.DialFunc  // if set, it opens all connections to the cluster
	renewable       *settings.Context // the context, if the command used its certificate; see renewIfDue
	certificateFile string            // the command's certificate, from the context or a flag

	SharesStderr    bool                                                       // with a program that the command runs, so a start without trouble prints nothing
	askBeforeChange func(context.Context, *client.Client, proto.Message) error // see ConfirmChange
	handlesSignals  atomic.Bool

	// DescribesOwnEffects means that the command's result says which access it gives, so that the node's effects are not printed.
	DescribesOwnEffects bool
	// HidesProgress means that the command searches audit logs for somebody who does not watch its terminal.
	HidesProgress bool
	shownEffects  sync.Map // their texts
}

// New returns a session that reads and writes the streams of env.
func New(env Env) *Session {
	return &Session{
		Stdout: env.Stdout, Stderr: env.Stderr,
		Stdin: env.Stdin, Prompts: env.Stderr, Getenv: env.Getenv,
		Env: env,
	}
}

// Begin applies the global flags, before a command runs.
func (sess *Session) Begin(cmd *cobra.Command, args []string) error {
	sess.Cmd, sess.Args, sess.Interrupted = cmd, args, cmd.Context().Done()
	warnings, err := command.CheckEmpty(cmd, args)
	if err != nil {
		return err
	}
	if err := sess.checkUnusedFlags(); err != nil {
		return err
	}
	aboutVariables, err := sess.checkEmptyVariables()
	if err != nil {
		return err
	}
	sess.LogWarnings(append(warnings, aboutVariables...))
	if sess.Flags.Linearizable {
		cmd.SetContext(client.Linearizable(cmd.Context()))
	}
	if err := sess.prepareWorkloadSession(); err != nil {
		return err
	}
	return input.CheckOneOf("--format", sess.Format, "table", "json")
}

// checkUnusedFlags refuses a global flag that does not apply, if the command would change more than the flag says, or act as another
// identity. Other commands ignore it, because a wrapper may pass it to every command.
func (sess *Session) checkUnusedFlags() error {
	unused := command.UnusedFlags(sess.Cmd)
	if cmp.Or(sess.Flags.SignIn, sess.Getenv("WARDER_SIGN_IN")) != "" { // the namespace can be the issuer's
		unused = slices.DeleteFunc(unused, func(name string) bool { return name == "namespace" })
	}
	asksFirst := sess.Cmd.Flags().Lookup("yes") != nil && !command.StopsTrading(sess.Cmd)
	usesCertificate := !slices.Contains(unused, "certificate")
	for _, name := range unused {
		if !sess.Cmd.Flags().Changed(name) {
			continue
		}
		choosesCaller := name == "token" || name == "sign-in"
		if asksFirst || (choosesCaller && usesCertificate) {
			return failure.New("leave it out; the help lists the global flags that apply", "--%s has no effect on this command", name)
		}
	}
	return nil
}

// Context returns the context of the command that runs.
func (sess *Session) Context() context.Context { return sess.Cmd.Context() }

// TakeStdout returns stdout for the archive of "--out -". All further output of the command goes to stderr.
func (sess *Session) TakeStdout() (io.Writer, error) {
	stdout := sess.Stdout
	if input.IsTerminal(stdout) {
		return nil, failure.New("redirect stdout, and run kubectl exec or ssh without -t", "--out - writes an archive, but stdout is a terminal")
	}
	sess.Stdout = sess.Stderr
	return stdout, nil
}

// End cleans up after a command that has returned err. It prints the error, and returns the program's exit code.
func (sess *Session) End(ctx context.Context, cmd *cobra.Command, err error) int {
	sess.renewIfDue(ctx, err == nil)
	sess.endWorkloadSession(ctx)
	if err != nil {
		return sess.Fail(cmd.CommandPath(), sess.explainExpiry(err))
	}
	return sess.ExitCode
}
