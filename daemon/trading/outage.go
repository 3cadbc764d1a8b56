package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
)

func newOutage(n *feature.Node) *outage.State {
	return outage.New(outage.Config{
		Cluster: n.Cluster, Node: n.Self.Node, Applied: n.DB.Store().Applied, IsRoot: rpc.IsLocalCall, Dir: n.Config.DataDir, Clock: n.Clock,
		CannotWrite: func() bool { return n.Cluster.Err() != nil || !n.Cluster.HasConfirmedTime() },
		Patience:    min(n.Config.Staleness, max(time.Second, 5*n.Config.Cluster.RoundTrip)), // a follower's contact takes two round trips
	})
}

// isRoot is the [access.Operation.WithoutQuorum] of the requests with which root on a node halts, resumes and closes.
func isRoot(_ context.Context, caller access.Caller) bool { return caller.Local() }

// TimeIsOver is in the sentence of DescribeOutage about a credential whose exits no longer pass.
const TimeIsOver = "the time without quorum is over"

// DescribeOutage says in sentences what this node passes without quorum, for the credentials that isShown selects.
func (t *Trading) DescribeOutage(now time.Time, isShown func(credential.Handle) bool) (lines []string) {
	last := t.Risk.Rules.Outage().LastContact()
	for of, limit := range t.Risk.Rules.TimesWithoutQuorum() {
		switch end := last.Add(limit).UTC(); {
		case !isShown(of):
		case now.Before(end):
			lines = append(lines, fmt.Sprintf("without quorum, this node passes the reads, cancellations and exits of %s until %s, and refuses entries", of, end.Format(time.RFC3339)))
		default:
			lines = append(lines, fmt.Sprintf("%s: %s, so this node refuses its exits too: restore the quorum, or close its positions", of, TimeIsOver))
		}
	}
	slices.Sort(lines)
	return lines
}

// outageWarnings says what a node without quorum still passes.
func (t *Trading) outageWarnings(ctx context.Context, n *feature.Node) []string {
	if !errors.Is(n.Access.CheckNodeCurrent(), access.ErrStale) {
		return nil
	}
	lines := t.DescribeOutage(n.Clock(), mayReadLimits(ctx))
	return lines[:min(len(lines), rpc.MaxNotices)]
}

// keepSpaceAside returns the job that reserves disk space for the bots whose limits grant time without quorum.
func (t *Trading) keepSpaceAside(n *feature.Node) feature.Job {
	return feature.Job{Every: time.Second, Run: func(context.Context) error {
		bots, longest, isKnown := t.Risk.Reports.BotsWithoutQuorum()
		if isKnown {
			n.Audit.SetReserve(bots, longest)
		}
		if bots == 0 || n.Audit.UsesReserve() || n.Cluster.Err() != nil {
			return nil //nolint:nilerr // a full disk has no space to set aside, and the node reports that elsewhere
		}
		return t.Risk.Rules.Outage().SetSpaceAside()
	}}
}
