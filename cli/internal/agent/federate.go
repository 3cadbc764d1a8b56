package agent

import (
	"io/fs"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/tokenfile"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

// tokenOptions are the flags for files with federated tokens.
type tokenOptions struct {
	assignments []string
	ttl         time.Duration
}

func (o *tokenOptions) addFlags(cmd *cobra.Command, form string) {
	cmd.Flags().StringArrayVar(&o.assignments, "federate", nil, "file with a token for another system, as `"+form+"`; may be repeated")
	command.DurationVar(cmd.Flags(), &o.ttl, "federate-ttl", 15*time.Minute,
		"lifetime of those tokens, at most 1h; they survive an outage of two thirds of it")
}

func (o tokenOptions) parse(c *session.Client, mode fs.FileMode, owner *certfile.Owner) (files tokenfile.Files, _ error) {
	if len(o.assignments) == 0 && c.Cmd.Flags().Changed("federate-ttl") {
		return nil, failure.New("add --federate, or leave it out", "--federate-ttl requires --federate")
	}
	for _, text := range o.assignments {
		path, source, _ := strings.Cut(text, "=")
		signer, audience, _ := strings.Cut(source, ":")
		if path == "" || signer == "" || audience == "" || signer == "https" || signer == "api" { // the last two begin an audience
			return nil, failure.New("write it as in --federate /run/shop/token=shop/cloud:sts.amazonaws.com",
				"--federate must name a signer and an audience")
		}
		namespace, name := input.SplitName(signer, c.Settings.Namespace)
		request := &warderv1.FederateTokenRequest{Namespace: namespace, Name: name, Audience: audience, Ttl: durationpb.New(o.ttl)}
		files = append(files, &tokenfile.File{Path: path, Request: request, Mode: mode, Owner: owner})
	}
	return files, nil
}
