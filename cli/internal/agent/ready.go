package agent

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

const (
	// proofTime is how long a program without --ready must run.
	proofTime = 10 * time.Second
	// maxDelay bounds the wait for the first replica's prompt proof plus a replica's own.
	maxDelay = 13 * time.Second
	// probeTimeout bounds one attempt of --ready.
	probeTimeout = 10 * time.Second
)

// proofOptions say how a program proves new values.
type proofOptions struct {
	ready, program string
	readyTimeout   time.Duration
}

func (o *proofOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.ready, "ready", "", "shell `command` or URL that succeeds when this replica works; if not, it gets its old values back")
	command.DurationVar(f, &o.readyTimeout, "ready-timeout", time.Minute, "how long to repeat --ready, from 2s to 1h")
	f.StringVar(&o.program, "program", "", "`name` that the program's replicas share, if its identity also runs other programs")
}

func isURL(text string) bool {
	return strings.HasPrefix(text, "http://") || strings.HasPrefix(text, "https://")
}

func (o *proofOptions) check(cmd *cobra.Command) error {
	switch parsed, err := url.Parse(o.ready); {
	case o.ready == "" && (cmd.Flags().Changed("ready") || cmd.Flags().Changed("ready-timeout")),
		isURL(o.ready) && (err != nil || parsed.Host == ""):
		return failure.New("write it as in --ready http://127.0.0.1:8080/health", "--ready needs a command or a URL")
	case o.readyTimeout < 2*time.Second || o.readyTimeout > time.Hour:
		return failure.New("choose a time from 2s to 1h", "--ready-timeout %s is out of range", o.readyTimeout)
	}
	return nil
}

// limit returns how long a proof and its report can take.
func (o *proofOptions) limit() time.Duration {
	if o.ready == "" {
		return proofTime + 2*turnTimeout
	}
	return o.readyTimeout + 2*turnTimeout
}

// notReady is the cause of a failure for the cluster. It has nothing of the probe, which may contain a secret.
func (o *proofOptions) notReady() string {
	return "--ready has not succeeded within " + o.readyTimeout.String()
}

// awaitReady repeats the probe until it succeeds. It begins after a second, because a reload may only have sent a signal.
func (o *proofOptions) awaitReady(ctx context.Context, sess *session.Session) error {
	ctx, cancel := context.WithTimeout(ctx, o.readyTimeout)
	defer cancel()
	err := context.Canceled
	for err != nil && session.Sleep(ctx, time.Second) == nil {
		err = o.probe(ctx, sess)
	}
	return err
}

func (o *proofOptions) probe(ctx context.Context, sess *session.Session) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return runOrRequest(ctx, sess, http.MethodGet, o.ready)
}

// runOrRequest runs a shell's command, or sends a request to a URL.
func runOrRequest(ctx context.Context, sess *session.Session, method, target string) error {
	if !isURL(target) {
		return sess.RunShell(ctx, target)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, target, nil)
	if err != nil {
		return err
	}
	transport := &http.Transport{DialContext: sess.Env.Network.DialFunc, DisableKeepAlives: true} // no redirects, and no proxy
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	_ = response.Body.Close() // only the status counts
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("the status is %d", response.StatusCode)
	}
	return nil
}
