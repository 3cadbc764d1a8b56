package access

import (
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/ratelimit"
)

// ErrThrottled means that the node's disk is almost full, and that the caller is among those who write most audit records.
var ErrThrottled = problem.Public(problem.RateLimited, "the node's disk is almost full, so it serves each caller only once a second", problem.Overriding,
	problem.Hint("ask an operator to free disk space, or to set audit.retention"))

// throttledRates are each caller's rates while the disk is almost full. Each class has its own, so that polling cannot delay a renewal.
func throttledRates() ratelimit.Rates {
	rate := ratelimit.Rate{PerSecond: 1, Burst: 120}
	return ratelimit.Rates{ratelimit.Read: rate, ratelimit.Write: rate, ratelimit.Admin: rate, ratelimit.Unauthenticated: rate}
}

// throttle returns ErrThrottled if a decision may not have an audit record of its own. It never refuses a permitted request that is
// [Urgent], nor a request on the local socket, nor one that has used up its approvals.
func (p *Pipeline) throttle(g *Grant, refused error) error {
	if !p.Audit.IsDiskAlmostFull() || g.caller.kind != Registered || p.isLocal(g.request.Evidence) {
		return nil
	}
	if refused == nil && (g.target.Priority == Urgent || g.usesUpApproval()) {
		return nil
	}
	class := g.operation.Limit
	if class == 0 { // the request is malformed
		class = ratelimit.Unauthenticated
	}
	limited := p.throttled.Allow(g.caller.Principal, class)
	if limited == nil {
		return nil
	}
	if minute := p.Clock().Truncate(time.Minute).Unix(); p.throttleLogged.Swap(minute) != minute {
		p.Logger.Warn("the disk is almost full, so callers are throttled", "such_as", g.caller.Principal.String())
	}
	return fmt.Errorf("%w: %w", ErrThrottled, limited)
}
