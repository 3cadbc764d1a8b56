package agent

import (
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/delivery"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
)

// proofOptions say how a program tests new values.
type proofOptions struct {
	probe   delivery.Probe
	program string
}

func (o *proofOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.probe.Target, "ready", "",
		"shell `command` or URL that succeeds when this replica works; if not, it gets its old values back")
	command.DurationVar(f, &o.probe.Timeout, "ready-timeout", time.Minute, "how long to repeat --ready, from 2s to 1h")
	f.StringVar(&o.program, "program", "", "`name` of the replicas, if another program has their name and secrets")
}

func (o *proofOptions) check(cmd *cobra.Command) error {
	switch parsed, err := url.Parse(o.probe.Target); {
	case o.probe.Target == "" && (cmd.Flags().Changed("ready") || cmd.Flags().Changed("ready-timeout")),
		delivery.IsURL(o.probe.Target) && (err != nil || parsed.Host == ""):
		return failure.New("write it as in --ready http://127.0.0.1:8080/health", "--ready needs a command or a URL")
	case o.probe.Timeout < 2*time.Second || o.probe.Timeout > time.Hour:
		return failure.New("choose a time from 2s to 1h", "--ready-timeout %s is out of range", o.probe.Timeout)
	}
	return nil
}
