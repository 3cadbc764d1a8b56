package agent

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

const (
	// reportInterval is the time between two reports to the cluster, which misses an agent after three.
	reportInterval = 25 * time.Second
	// reportRetry is the pause after a report that has failed, or that was not needed.
	reportRetry = 5 * time.Second
	// reportTimeout leaves time to try another node.
	reportTimeout = 15 * time.Second
	// bypassPause is the shortest time between two reports of a real key.
	bypassPause = time.Minute
)

// reporter has what the agent's next report says. It is safe for concurrent use.
type reporter struct {
	wake chan struct{} // a bypass waits

	mu         sync.Mutex
	active     int // requests and connections of bots; guarded by mu, like the following fields
	lastUse    time.Time
	bypass     string // the host, until a node has got it
	lastBypass time.Time
}

// noteUse notes that a bot's request or connection begins (1) or ends (-1), or only that the bot is there (0).
func (r *reporter) noteUse(change int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.active, r.lastUse = r.active+change, time.Now()
}

// noteBypass reports whether the cluster will get the host, because no other bypass was reported lately.
func (r *reporter) noteBypass(host string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.lastBypass) < bypassPause {
		return false
	}
	r.bypass, r.lastBypass = host, time.Now()
	select {
	case r.wake <- struct{}{}:
	default:
	}
	return true
}

// keepReporting tells the cluster that the agent runs, until ctx ends. The last report has a bypass that is left.
func (a *Agent) keepReporting(ctx context.Context) {
	for ctx.Err() == nil {
		pause := reportRetry
		if a.report(ctx, a.leases.hasAny()) {
			pause = reportInterval
		}
		select {
		case <-ctx.Done():
		case <-a.reporter.wake:
		case <-time.After(pause):
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportRetry)
	defer cancel()
	a.report(last, false)
}

// report sends a report if isDue is set or a bypass waits. It returns false if the next attempt should follow soon.
func (a *Agent) report(ctx context.Context, isDue bool) bool {
	r := &a.reporter
	r.mu.Lock()
	request := &warderv1.ReportAgentRequest{BypassHost: r.bypass, BypassRefused: r.bypass != "" && a.config.RefuseRealKeys}
	if r.active > 0 {
		request.BotIdle = durationpb.New(0)
	} else if !r.lastUse.IsZero() {
		request.BotIdle = durationpb.New(time.Since(r.lastUse))
	}
	r.mu.Unlock()
	if !isDue && request.GetBypassHost() == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	_, err := client.Service(a.config.Client, warderv1connect.NewAlertServiceClient).ReportAgent(ctx, request)
	if err != nil { // checkNodes logs an outage. A node of an earlier release lacks the method.
		return connect.CodeOf(err) == connect.CodeUnimplemented
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bypass == request.GetBypassHost() {
		r.bypass = ""
	}
	return true
}
