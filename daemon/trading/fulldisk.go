package trading

import (
	"context"
	"time"

	"warder/daemon/core/feature"
)

// keepSpaceAside returns the job that reserves disk space for the bots whose limits grant time without quorum.
func (t *Trading) keepSpaceAside(n *feature.Node) feature.Job {
	return feature.Job{Every: time.Second, Run: func(context.Context) error {
		bots, longest, isKnown := t.Risk.BotsWithoutQuorum()
		if isKnown {
			n.Audit.SetReserve(bots, longest)
		}
		if bots == 0 || n.Audit.UsesReserve() || n.Cluster.Err() != nil {
			return nil //nolint:nilerr // a full disk has no space to set aside, and the node reports that elsewhere
		}
		return t.Risk.Outage().SetSpaceAside()
	}}
}
