package authorization

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/feature"
	"warder/daemon/core/storage/kvread"
)

// clockJumpSource warns that a wrong clock may have deleted revocations. Before release 0.8.0, that took only seconds. The trace is a
// token key that is dated in the future: a clock that is far ahead replaces that key at the same time.
func clockJumpSource(n *feature.Node) attention.Source {
	const remedy = "if a device was revoked before that, replace its CA with warder device ca rotate, and delete the old one; " +
		"then end this warning with warder operator rotate tokens --drop-old"
	find := func(ctx context.Context) ([]attention.Condition, error) {
		keys, _ := kvread.View(ctx, n.DB, token.Keys) // other findings report a node that cannot read its records
		for _, key := range keys {
			if key.From.Sub(n.Clock()) > 24*time.Hour {
				return []attention.Condition{attention.New(remedy,
					"the cluster's clock once showed %s, so revocations of devices, kept secrets and backups may have been deleted too early",
					key.From.Format(time.DateOnly))}, nil
			}
		}
		return nil, nil
	}
	return attention.Source{For: attention.Diagnosis, Check: warderv1.Check_CHECK_CLOCK, Find: find}
}
