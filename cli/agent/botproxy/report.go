package botproxy

import (
	"context"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/wait"
)

const (
	// reportInterval is after how long without contact the agent reports to the cluster, which misses it after three times as long.
	reportInterval = 25 * time.Second
	// longestReportPause applies while a bot's requests reach the nodes. After ten minutes, the cluster would take the agent for one that sends no reports.
	longestReportPause = 4 * time.Minute
	// reportRetry is how often the agent checks whether a report is due.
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
	reported   time.Time // when a node has last got a report
	answered   time.Time // when an exchange has last answered through a node
}

// noteUse notes that a bot's request or connection begins (1) or ends (-1), or only that the bot is there (0).
func (r *reporter) noteUse(change int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.active, r.lastUse = r.active+change, time.Now()
}

// noteAnswer notes a request that has passed a node. It shows the cluster that the agent runs, and saves the audit record of a report.
func (r *reporter) noteAnswer(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answered = now
}

func (r *reporter) isDue(now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return now.Sub(r.reported) >= longestReportPause || min(now.Sub(r.reported), now.Sub(r.answered)) >= reportInterval
}

// noteBypass reports whether the cluster will get the host, because no other bypass was reported lately.
func (r *reporter) noteBypass(host string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.lastBypass) < bypassPause {
		return false
	}
	r.bypass, r.lastBypass = host, time.Now()
	wait.Wake(r.wake)
	return true
}

// keepReporting tells the cluster that the agent runs, until ctx ends. The last report has a bypass that is left.
func (a *Agent) keepReporting(ctx context.Context) {
	for ctx.Err() == nil {
		a.report(ctx, a.leases.hasAny() && a.reporter.isDue(time.Now()))
		select {
		case <-ctx.Done():
		case <-a.reporter.wake:
		case <-time.After(reportRetry):
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportRetry)
	defer cancel()
	a.report(last, false)
}

// report sends a report if isDue is set or a bypass waits.
func (a *Agent) report(ctx context.Context, isDue bool) {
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
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	_, err := client.Service(a.config.Client, warderv1connect.NewAlertServiceClient).ReportAgent(ctx, request)
	if err != nil { // checkNodes logs an outage
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reported = time.Now(); r.bypass == request.GetBypassHost() {
		r.bypass = ""
	}
}

// WasUsed reports whether a bot has sent the agent a request for an exchange, or opened a WebSocket there.
func (a *Agent) WasUsed() bool {
	a.reporter.mu.Lock()
	defer a.reporter.mu.Unlock()
	return !a.reporter.lastUse.IsZero()
}
