package daemon

import (
	"context"
	"errors"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/erasure"
)

// erase removes from the files what a data rotation has replaced. The state is open, and Raft is not. A failed erasure does not prevent
// the start: erase returns an error only if it cannot open the state again.
func (s *storage) erase() error {
	s.eraser = &erasure.Eraser{
		Node: s.cfg.Node, StateDir: s.dataPath(stateFolder), RaftDir: s.dataPath(raftFolder), SpoolDir: s.dataPath(backup.SpoolFolder),
		Free: s.freeBytes, Logger: s.logger,
	}
	err := s.eraser.Erase(stateMachine{s.store})
	if err == nil || errors.Is(err, erasure.ErrNoRoom) {
		return nil
	}
	if err := s.store.Close(); err != nil {
		s.logger.Warn("cannot close the state after a failed erasure", "error", err)
	}
	s.store, err = s.openState()
	return err
}

// erasureParts prepares the erasure of the next start, and reports on it.
func (m *member) erasureParts() feature.Parts {
	return feature.Parts{
		Name:        erasure.Feature,
		Loops:       []func(context.Context) error{func(ctx context.Context) error { return m.eraser.Run(ctx, m.db) }},
		HandleQuery: func(ctx context.Context, _ []byte) ([]byte, error) { return m.eraser.Report(ctx, m.db) },
		Attention: attention.Sources{{
			For: attention.Diagnosis, Check: warderv1.Check_CHECK_DISK,
			Find: func(ctx context.Context) ([]attention.Condition, error) { return m.eraser.Conditions(ctx, m.db) },
		}},
	}
}
