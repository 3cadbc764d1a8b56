package alerts

import (
	"context"
	"fmt"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
)

func (s alertService) ReportAgent(ctx context.Context, request *warderv1.ReportAgentRequest) (*warderv1.ReportAgentResponse, error) {
	w, caller := s.observer, rpc.CallerOf(ctx).Principal
	seen := detect.Evidence{Node: w.nodeName, Request: rpc.GrantOf(ctx).RequestID(), Time: w.clock()}
	if caller.Kind == identity.Workload {
		var botSeen time.Time
		if idle := request.GetBotIdle(); idle != nil {
			botSeen = seen.Time.Add(-idle.AsDuration())
		}
		w.collector.AddAgent(caller.String(), seen.Request, seen.Time, botSeen)
	}
	if host := request.GetBypassHost(); host != "" && caller.Kind != identity.Device { // a fleet could displace the other alerts
		outcome := "passed it on, so no limit or halt applies"
		if request.GetBypassRefused() {
			outcome = "refused it"
		}
		w.queue(detect.Finding{Kind: detect.Bypass, Identity: caller.String(), Time: seen.Time, Evidence: []detect.Evidence{seen}, Summary: fmt.Sprintf(
			`%s has signed a request to %s with a real key instead of a lease. Its agent has %s. Give the bot the lines of "warder bot connect", and replace the real key.`,
			caller, host, outcome)})
	}
	return &warderv1.ReportAgentResponse{}, nil
}
