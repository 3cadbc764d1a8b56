package outage

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"warder/cluster"
	"warder/daemon/core/upgrade"
	"warder/internal/wait"
)

const (
	// reachTimeout is how long Unreached waits for the other members.
	reachTimeout = time.Second
	reachPause   = 50 * time.Millisecond
)

// Unreached returns the other members that have not confirmed all changes that this node has applied. For a separated node, these are all.
func (s *State) Unreached(ctx context.Context) (ids []string) {
	index, missing := s.cfg.Applied(), slices.DeleteFunc(s.Members(ctx), func(m cluster.Member) bool { return m.ID == s.cfg.Node })
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	for isLagging := len(missing) > 0 && !s.IsSeparated(); isLagging; isLagging = isLagging && wait.Sleep(ctx, reachPause) == nil {
		answers := s.cfg.Cluster.Descriptions(ctx)
		missing = slices.DeleteFunc(missing, func(m cluster.Member) bool {
			var description upgrade.Description
			return json.Unmarshal(answers[m.ID], &description) == nil && description.Applied >= index
		})
		isLagging = slices.ContainsFunc(missing, func(m cluster.Member) bool { return answers[m.ID] != nil })
	}
	for _, m := range missing {
		ids = append(ids, m.ID)
	}
	return ids
}
