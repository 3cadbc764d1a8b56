// Package child is "warder exec". It runs a program with secrets in its environment. [Process] is the target that runs it again
// when its variables change, and [Runner] also runs the programs of other agents.
package child

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/localcopy"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/agent/process"
	"warder/cli/agent/tokenfile"
	"warder/cli/internal/input"
)

// Config describes a program and its secrets.
type Config struct {
	Secrets delivery.Config
	// Copy is nil without a local copy.
	Copy *localcopy.File
	// Program names the replicas in the cluster.
	Program string

	// Command is the program and its arguments.
	Command     []string
	Environment Environment
	// Tokens have a path, or the name of the variable that gets their path.
	Tokens tokenfile.Files
	// AllowsRivals starts the program although a variable may take the place of a token.
	AllowsRivals bool
	Masking      Masking

	// Restarts means that the program starts again when its values change.
	Restarts bool
	Probe    delivery.Probe
	// StopTimeout is the time between SIGTERM and SIGKILL.
	StopTimeout time.Duration
	// OnStart is called before each start of the program.
	OnStart func()
}

// agent runs one program.
type agent struct {
	Config
	source  *delivery.Source
	runID   string
	runner  *Runner
	starts  Starts
	output  maskedOutput
	observe func(delivery.State) // keeps the local copy
}

// Run runs the program until it ends, and returns its exit code. The end of ctx stands for a signal, which the program gets too.
func Run(ctx context.Context, config Config) (exitCode int, err error) {
	h := config.Secrets.Host
	dir, err := placeTokens(h, config.Tokens, config.Environment)
	defer func() { _ = os.RemoveAll(dir) }() // RemoveAll of the tokens reports one that stays
	if err != nil {
		return 0, err
	}
	a := &agent{Config: config, runID: process.NewRunID(), output: maskedOutput{host: h, masks: config.Masking}}
	a.source, err = delivery.Open(ctx, config.Secrets, client.SecretStoreConfig{
		Names: config.Environment.Credentials(),
		Consumer: &client.ConsumerConfig{
			Program: config.Program, ID: a.runID, IsGone: process.IsGone, Confirms: config.Restarts, KeepsFirstValues: !config.Restarts,
			// Elsewhere, the program's children would outlive a command that is killed.
			StopsAtMaxAge: runtime.GOOS == "linux" && !input.IsTerminal(h.Stdin),
		},
	})
	if err != nil {
		return 0, err
	}
	defer a.source.Close(ctx)
	a.declareFields(a.source.Latest(config.Environment.Credentials()))
	exitCode, err = a.run(ctx)
	return exitCode, withShellExitCode(err)
}

// declareFields tells the cluster which fields a start with these values uses.
func (a *agent) declareFields(values delivery.Values) {
	a.source.Store.DeclareFields(a.Environment.neededFields(values))
}

func (a *agent) run(ctx context.Context) (exitCode int, err error) {
	source, names := a.source, a.Environment.Credentials()
	variables, err := a.Environment.Variables(source.Latest(names))
	if err != nil && !a.Restarts { // otherwise the group may have a last good version
		return 0, err
	}
	a.warnOfReplacedHost(variables)
	if !a.AllowsRivals {
		if err := a.Tokens.CheckRivals(variables); err != nil {
			return 0, err
		}
	}
	defer a.Tokens.RemoveAll(source)
	if err := a.Tokens.WriteAll(ctx, source); err != nil {
		return 0, err
	}
	userNames := slices.DeleteFunc(names, func(name string) bool { return !client.IsDatabaseUser(name) })
	users := newDatabaseUsers(source, userNames, a.StopTimeout)
	if !a.Restarts {
		defer keepRenewing(ctx, source, users, a.Tokens)()
	}
	defer a.Tokens.Keep(ctx, source)()
	a.runner = NewRunner(source.Host)
	defer a.runner.Close()
	if err := ctx.Err(); err != nil { // a signal has arrived before the runner took over
		return 0, err
	}
	observe, stopCopying := a.Copy.Keep(ctx, source, localcopy.Config{
		Program: a.Program, HasProbe: a.Probe.Target != "", Refresh: a.Secrets.Refresh,
	})
	defer stopCopying()
	a.observe = observe
	defer func() { source.LeavesValues.Store(a.starts.HaveSurvivors(0)) }()
	if a.Masking != MaskNothing {
		defer func() { err = errors.Join(err, a.output.close(ctx)) }()
		if err := a.output.open(); err != nil {
			return 0, err
		}
	}
	if a.Restarts {
		return a.runWithRestarts(ctx)
	}
	return a.runPlain(ctx, variables, users)
}

func (a *agent) warnOfReplacedHost(variables []string) {
	own := "PGHOST=" + a.source.Getenv("PGHOST")
	if own == "PGHOST=" || slices.Contains(variables, own) {
		return
	}
	if slices.ContainsFunc(a.Environment.Whole(), client.IsDatabaseUser) {
		a.source.Notice("PGHOST is replaced; to send programs to a pooler, give its address to: warder database role put --address")
	}
}

// newProgram prepares one start of the program.
func (a *agent) newProgram(variables []string) *exec.Cmd {
	program := exec.Command(a.Command[0], a.Command[1:]...) //nolint:gosec // the user's own command
	program.Stdin, program.Stdout, program.Stderr = a.source.Stdin, a.source.Stdout, a.source.Stderr
	inherited := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "WARDER_TOKEN=") })
	program.Env = slices.Concat(inherited, variables, []string{process.RunVariable(a.runID)}) // the last value of a name counts
	process.StandIn(program)
	a.OnStart()
	if a.Masking != MaskNothing {
		a.output.attach(program, variables)
	}
	return a.starts.Mark(program)
}

// runPlain runs the program once, with its first values.
func (a *agent) runPlain(ctx context.Context, variables []string, users *databaseUsers) (exitCode int, err error) {
	end := func(Exit, error) {}
	if a.Copy != nil {
		end = followPlainRun(ctx, a.source, a.Environment.Credentials(), a.observe)
	}
	exit, err := a.runner.Run(a.newProgram(variables), users.stop, a.StopTimeout)
	end(exit, err)
	if exit.WasStopped {
		return 0, users.why
	}
	return exit.Code, err
}

func (a *agent) runWithRestarts(ctx context.Context) (exitCode int, err error) {
	target := &Process{
		Host: a.source.Host, Runner: a.runner, Environment: a.Environment, NewProgram: a.newProgram, Starts: &a.starts,
		Probe: a.Probe, Patience: a.StopTimeout, IsSignalled: func() bool { return ctx.Err() != nil }, OnValues: a.declareFields,
	}
	running := context.WithoutCancel(ctx) // a signal is for the program, which may go on
	defer a.source.KeepUpToDate(running)()
	defer a.source.AnswerLockTests(running, a.Probe)()
	hasProbe := a.Probe.Target != ""
	err = a.source.Deliver(running, delivery.Options{
		IsMember: true, HasProbe: hasProbe, PassesByRunning: !hasProbe, Spread: a.Secrets.Spread, Observe: a.observe,
		Limit: max(a.StopTimeout, 0) + a.Probe.Limit(rollout.PassTime),
	}, target)
	return target.ExitCode, err
}
