package backup

import (
	"context"
	"slices"

	"warder/api/archive"
	"warder/daemon/core/base/attention"
)

// OldSharesWarnings warns if a release before 0.8.0 has replaced the recovery key. Only backups show that there was an earlier key.
func (s *Service) OldSharesWarnings(ctx context.Context, status Status) []attention.Condition {
	recovery, err := s.cfg.Keeper.Recovery(ctx)
	if err != nil || recovery.IsGuarded {
		return nil
	}
	known := slices.Concat(status.Uploaded, status.Exported)
	if s.cfg.Destination != nil {
		oldest, err := archive.LoadOldest(ctx, s.cfg.Destination, s.cfg.NodeIdentity.ClusterID)
		if err == nil { // another finding reports a destination that is down
			known = append(known, referenceTo(oldest))
		}
	}
	hasEarlierKey := func(r Reference) bool { return r.RecoveryKeyID != "" && r.RecoveryKeyID != recovery.KeyID }
	if !slices.ContainsFunc(known, hasEarlierKey) {
		return nil
	}
	return []attention.Condition{attention.New("run warder recovery setup again",
		"the old recovery shares may reach the key of new backups, because a release before 0.8.0 has stored it")}
}
