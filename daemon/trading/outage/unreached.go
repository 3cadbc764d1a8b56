package outage

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"warder/cluster"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/slicesx"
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
	return slicesx.Map(missing, func(m cluster.Member) string { return m.ID })
}

// Unmerged returns the other members that may have passed sales of which this node does not know. For a separated node, these are all.
func (s *State) Unmerged(ctx context.Context) (ids []string) {
	others := slices.DeleteFunc(s.Members(ctx), func(m cluster.Member) bool { return m.ID == s.cfg.Node })
	var answers map[string][]byte
	if len(others) > 0 && !s.IsSeparated() {
		asking, cancel := context.WithTimeout(ctx, reachTimeout)
		defer cancel()
		if answers = s.cfg.Cluster.Descriptions(asking); s.LacksLeader(ctx) { // its barrier brings what a member has just merged
			answers = nil
		}
	}
	for _, m := range others {
		var description upgrade.Description
		if json.Unmarshal(answers[m.ID], &description) != nil || description.HasSales {
			ids = append(ids, m.ID)
		}
	}
	return ids
}
