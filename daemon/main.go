package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/pflag"

	"warder/daemon/core/base/config"
)

const usage = `Run a node of a Warder cluster until it is told to stop.
After SIGHUP, it reloads its configuration.

Usage:
  warder server --config FILE     run the node that FILE describes
  warder server --dev             run a single node for experiments; its keys are in plain files,
                                  so never use it in production
  warder server --example-config  print a configuration file with every key and its default

Examples:
  warder server --dev --data-dir ./dev
  warder server --config /etc/warder/warder.yaml --check

Flags:
`

// serverFlags holds the flags of "warder server".
type serverFlags struct {
	config, dir, listen string
	dev, example, check bool
}

func (f *serverFlags) flags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("warder server", pflag.ContinueOnError)
	flags.StringVar(&f.config, "config", "", "configuration file")
	flags.BoolVar(&f.check, "check", false, "with --config: check the file and exit")
	flags.BoolVar(&f.dev, "dev", false, "run a single development node")
	flags.StringVar(&f.dir, "data-dir", "", "with --dev: keep the node's data in this directory (default: a temporary one that is removed at the end)")
	flags.StringVar(&f.listen, "listen", "", "with --dev: host:port of the API; the next two ports are for other nodes and for metrics (default "+devListen+")")
	flags.BoolVar(&f.example, "example-config", false, "print an example configuration and exit")
	flags.SortFlags = false
	return flags
}

// Help returns the help text of "warder server".
func Help() string { return usage + new(serverFlags).flags().FlagUsagesWrapped(100) }

// Main runs "warder server" and returns the exit code.
func Main(ctx context.Context, args []string, program Program) int {
	if err := runCommand(ctx, args, program); err != nil && !errors.Is(err, pflag.ErrHelp) {
		fmt.Fprintf(program.Stderr, "warder server: %v\n", err)
		return 1
	}
	return 0
}

func runCommand(ctx context.Context, args []string, program Program) error {
	var f serverFlags
	flags := f.flags()
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	program.Hangups = hangups
	flags.Usage = func() { fmt.Fprint(program.Stdout, Help()) }
	switch err := flags.Parse(args); {
	case err != nil:
		return fmt.Errorf("%w\n  next: see warder server --help", err)
	case f.example:
		fmt.Fprint(program.Stdout, config.Example())
		return nil
	case f.dev == (f.config != "") || flags.NArg() > 0 || f.dev && f.check || !f.dev && f.dir+f.listen != "":
		return errors.New("use either --config FILE [--check] or --dev [--data-dir DIR] [--listen HOST:PORT]")
	case f.dev:
		return runDev(ctx, f.dir, f.listen, program)
	}
	cfg, err := config.Load(f.config)
	if err != nil || f.check {
		return err
	}
	program.ConfigFile = f.config
	return Run(ctx, cfg, program)
}
