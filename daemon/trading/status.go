package trading

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
)

// endedSessions returns a warning for each credential whose session the broker has refused, if the caller may read the credential.
func (t *Trading) endedSessions(ctx context.Context) (warnings []string) {
	ended, _ := t.credentials.EndedSessions(ctx) // a node that cannot read its records reports that as a problem of its own
	for _, e := range ended {
		if rpc.Permits(ctx, policy.CredentialRead, e.Credential.Resource()) {
			warnings = append(warnings, fmt.Sprintf("the session in %s has ended: the exchange has refused logins with it since %s; "+
				"log in with a browser, and give the new session to warder credential update %[1]s --field api_key=-", e.Credential, e.At.UTC().Format(time.RFC3339)))
		}
	}
	return warnings
}

// observingLimits returns a warning for each limit that is not enforced, if the caller may read it.
func (t *Trading) observingLimits(ctx context.Context) (warnings []string) {
	for _, l := range t.Risk.Rules.ObservingLimits() {
		if mayReadLimits(ctx)(l.Credential) {
			warnings = append(warnings, l.NotEnforcedWarning())
		}
	}
	return warnings
}

// outdatedLimits returns the step for each limit with which an earlier release guessed at fills.
func (t *Trading) outdatedLimits(ctx context.Context) ([]attention.Condition, error) {
	isShown := func(ctx context.Context, of credential.Handle) bool { return mayReadLimits(ctx)(of) }
	return t.Risk.Limits.Outdated(ctx, t.credentials.ProfileIn, isShown)
}

func mayReadLimits(ctx context.Context) func(credential.Handle) bool {
	return func(of credential.Handle) bool {
		return rpc.Permits(ctx, policy.LimitRead, of.Resource())
	}
}

// brokerStatuses returns the clock offset and remaining rate limit of each broker that the node has contacted. A caller who does not see all
// namespaces gets only the hosts of its own credentials.
func (t *Trading) brokerStatuses(ctx context.Context) (list []*warderv1.BrokerStatus) {
	contacted := t.connections.Status(time.Now())
	if !rpc.SeesAll(ctx) {
		own, _ := t.credentials.ListWithHosts(ctx) // a node that cannot read its records reports that as a problem of its own
		own = slices.DeleteFunc(own, func(c exchangekey.Summary) bool { return !rpc.Sees(ctx, c.Handle.Namespace) })
		contacted = slices.DeleteFunc(contacted, func(known gateway.BrokerStatus) bool {
			return !slices.ContainsFunc(own, func(c exchangekey.Summary) bool { return slices.Contains(c.Profile.Hosts, known.Host) })
		})
	}
	for _, known := range contacted {
		status := &warderv1.BrokerStatus{Host: known.Host, ClockOffset: durationpb.New(known.ClockOffset)}
		if known.Left >= 0 {
			status.RateLimitLeft = &known.Left
		}
		list = append(list, status)
	}
	return list
}

// misuseWarnings returns a warning for each stolen lease of a namespace that the caller sees.
func (t *Trading) misuseWarnings(ctx context.Context) (warnings []string) {
	for _, misuse := range t.Leases.Misuses() {
		if !rpc.Sees(ctx, misuse.Owner.Namespace) {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("the lease %s of %s was used by %s at %s, so it was probably stolen: revoke it with warder lease revoke %[1]s, and examine the machine of its owner",
			misuse.Lease, misuse.Owner, misuse.By, misuse.Time.UTC().Format(time.RFC3339)))
	}
	return warnings
}

// isUnused reports whether the cluster has neither a halt nor a credential that bots can use.
func (t *Trading) isUnused(ctx context.Context) bool {
	usable, err := t.credentials.ListWithHosts(ctx)
	return err == nil && len(usable) == 0 && len(t.Risk.Halts.All()) == 0
}
