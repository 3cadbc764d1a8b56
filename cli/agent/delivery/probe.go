package delivery

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"warder/cli/agent/host"
	"warder/internal/wait"
)

// probeTimeout bounds one attempt of a probe.
const probeTimeout = 10 * time.Second

// Probe tests whether a program works.
type Probe struct {
	Target  string // a shell's command or a URL; empty if the program has no probe
	Timeout time.Duration
}

// Limit returns how long a test and its report can take. without is the length of a test that has no probe.
func (p Probe) Limit(without time.Duration) time.Duration {
	if p.Target == "" {
		return without + 2*CallTimeout
	}
	return p.Timeout + 2*CallTimeout
}

// NotReady is the cause of a failure for the cluster. It has nothing of the probe, which may contain a secret.
func (p Probe) NotReady() string { return "--ready has not succeeded within " + p.Timeout.String() }

// Await repeats the probe until it succeeds. It begins after a second, because a reload may only have sent a signal.
func (p Probe) Await(ctx context.Context, h *host.Host) error {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	err := context.Canceled
	for err != nil && wait.Sleep(ctx, time.Second) == nil {
		err = p.Try(ctx, h)
	}
	return err
}

// Try runs the probe once.
func (p Probe) Try(ctx context.Context, h *host.Host) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return RunOrRequest(ctx, h, http.MethodGet, p.Target)
}

// IsURL tells a URL from a shell's command.
func IsURL(text string) bool {
	return strings.HasPrefix(text, "http://") || strings.HasPrefix(text, "https://")
}

// RunOrRequest runs a shell's command, or sends a request to a URL.
func RunOrRequest(ctx context.Context, h *host.Host, method, target string) error {
	if !IsURL(target) {
		return h.RunShell(ctx, target)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, target, nil)
	if err != nil {
		return err
	}
	transport := &http.Transport{DialContext: h.Network.DialFunc, DisableKeepAlives: true} // no redirects, and no proxy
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
