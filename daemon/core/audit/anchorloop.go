package audit

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"warder/api/verify"
	"warder/internal/wait"
)

// Run stores an anchor of the log in every interval, and a last one when the context ends. Before the first anchor, it checks
// the log against the anchors that the cluster already has, and looks for lost earlier logs of the node ([AnchorStore.LostLogs]).
// It retries while the node is sealed or the cluster has no leader. Run returns nil when the context ends. If the log
// contradicts an anchor, Run returns verify.ErrRewritten or verify.ErrTruncated, and the log refuses further records.
func (s *AnchorStore) Run(ctx context.Context, log *Log, interval time.Duration, logger *slog.Logger) error {
	a := anchorLoop{store: s, log: log, logger: logger}
	for ctx.Err() == nil {
		pause := interval
		switch err := a.anchorNow(ctx, log.Checkpoint); {
		case ctx.Err() != nil: // ignore err: the cancellation may have caused it
		case errors.Is(err, verify.ErrRewritten), errors.Is(err, verify.ErrTruncated):
			return log.fail(err)
		case errors.Is(err, ErrForged):
			logger.Error("cannot anchor the audit log: run \"warder audit verify\"", "error", err)
		case err != nil:
			pause = min(interval, anchorRetry)
			logger.Debug("cannot anchor the audit log's checkpoint yet; will retry", "error", err)
		}
		_ = wait.Sleep(ctx, pause) // the loop ends with ctx
	}
	a.anchorOnShutdown(ctx)
	return nil
}

// AwaitFirstAnchor waits until Run has stored an anchor, but at most two seconds. Until that anchor, the cluster does not know whether the
// node has started a new log. So [AnchorStore.AcknowledgeLoss] refuses the loss of the previous one.
func (s *AnchorStore) AwaitFirstAnchor(ctx context.Context) {
	select {
	case <-s.anchored:
	case <-ctx.Done():
	case <-time.After(2 * anchorRetry):
	}
}

// anchorLoop is the state of Run for one log.
type anchorLoop struct {
	store    *AnchorStore
	log      *Log
	logger   *slog.Logger
	checked  bool
	anchored *uint64 // the log's size in the last anchor; nil before the first
}

// anchorNow gets a checkpoint from sign and stores it in the cluster if the log has changed. It first runs a.check if it has stored no
// anchor yet, or if a log is lost.
func (a *anchorLoop) anchorNow(ctx context.Context, sign func() (verify.Checkpoint, error)) error {
	lost := a.store.LostLogs()
	if a.anchored == nil || len(lost) > 0 {
		var err error
		if lost, err = a.check(ctx); err != nil {
			return err
		}
	}
	c, err := sign()
	if err != nil {
		return err
	}
	// An empty log is anchored too: without any anchor, nobody would notice if the log disappeared.
	if a.anchored == nil || *a.anchored != c.Size {
		if err := a.store.Put(ctx, verify.Anchor(c)); err != nil {
			return err
		}
		a.anchored = &c.Size
	}
	a.store.lost.Store(&lost) // set after Put, because operators can acknowledge a loss only after the current log has an anchor
	a.store.anchoredOnce.Do(func() { close(a.store.anchored) })
	return nil
}

// check compares the log with its anchors and returns the node's earlier logs that are lost and not acknowledged. It waits at a
// barrier first, because this member's copy of the state may lack the log's latest anchor.
func (a *anchorLoop) check(ctx context.Context) (lost []verify.Loss, err error) {
	if err := a.store.db.Barrier(ctx); err != nil {
		return nil, err
	}
	origin := a.log.Origin()
	anchors, err := a.store.List(ctx, origin.Node)
	if err != nil {
		return nil, err
	}
	acknowledged, err := a.store.AcknowledgedLosses(ctx, origin.Node)
	if err != nil {
		return nil, err
	}
	for _, loss := range verify.Losses(origin, anchors, acknowledged) {
		if loss.Acknowledged != nil {
			continue
		}
		lost = append(lost, loss)
		if !a.checked {
			a.logger.Error("an earlier audit log of this node is lost: run \"warder audit verify\" for the details", "log", loss.Last.Origin, "entries", loss.Last.Size)
		}
	}
	if !a.checked {
		if err := a.log.CheckAnchors(anchors); err != nil {
			return nil, err
		}
		a.checked = true
	}
	return lost, nil
}

const (
	anchorRetry    = time.Second     // the pause after a failed attempt, unless the interval is shorter
	lastAnchorTime = 2 * time.Second // how long a stopping node tries to store its last anchor, for example without a leader
)

// anchorOnShutdown anchors the complete log when the node stops. A truncation while the node is down is then detected.
func (a *anchorLoop) anchorOnShutdown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastAnchorTime)
	defer cancel()
	if err := a.anchorNow(ctx, a.log.SignNow); err != nil {
		a.logger.Warn("cannot anchor the end of the audit log: changes to the log while the node is stopped may go unnoticed", "error", err)
	}
}
