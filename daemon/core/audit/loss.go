package audit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/api/verify"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Errors of [AnchorStore.AcknowledgeLoss].
var (
	// ErrNotLost means that the cluster has no anchor of the log, that the node still writes it, or that the number of entries
	// is wrong.
	ErrNotLost = problem.Public(problem.IllegalState, "cannot acknowledge the loss of this audit log")
	// ErrAcknowledged means that an operator has already acknowledged the loss.
	ErrAcknowledged = problem.Public(problem.AlreadyExists, "the loss of this audit log is already acknowledged")
)

// acknowledgement is an operator's confirmation that an audit log is lost, in the form that the cluster stores.
type acknowledgement struct {
	Origin  string    `json:"origin"`
	Entries uint64    `json:"entries"`
	Time    time.Time `json:"time"`
	By      string    `json:"by"`
	Reason  string    `json:"reason"`
}

// Circumstances describe a loss that only an auditor's own checkpoint shows.
type Circumstances struct {
	IsUnanchored bool // the operator expects that the cluster has no anchor of the log
	IsNodeGone   bool // the log's node is no member, so it does not write its last log any more
}

// AcknowledgeLoss records that an operator knows about a lost log. a.Entries must be the size of the log's latest anchor, so that
// an operator cannot acknowledge a larger loss than the one they have seen.
func (s *AnchorStore) AcknowledgeLoss(ctx context.Context, a verify.Acknowledgement, c Circumstances) error {
	if err := s.db.Barrier(ctx); err != nil { // this member may not have the first anchor of the node's new log yet
		return err
	}
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		if err := checkLogIsLost(tx, a, c); err != nil {
			return err
		}
		key := logKey(acknowledgedKind, a.Origin)
		switch _, _, err := tx.Get(key); {
		case err == nil:
			return ErrAcknowledged
		case !errors.Is(err, kv.ErrNotFound):
			return err
		}
		return kvjson.Put(tx, key, acknowledgement{a.Origin.String(), a.Entries, a.Time.UTC(), a.By, a.Reason})
	})
}

// checkLogIsLost returns ErrNotLost, with the reason, unless the log is lost and has the given number of entries.
func checkLogIsLost(tx *kv.Tx, a verify.Acknowledgement, c Circumstances) error {
	last, err := latestAnchor(tx, a.Origin)
	if err != nil {
		return err
	}
	if last == nil && c.IsUnanchored {
		return nil
	} else if last == nil {
		return fmt.Errorf("%w: the cluster has stored no checkpoint of the audit log %s", ErrNotLost, a.Origin)
	}
	present, err := currentLogOrigin(tx, a.Origin.Node)
	switch {
	case err != nil:
		return err
	case present == a.Origin.String() && !c.IsNodeGone:
		return fmt.Errorf("%w: %s is still in use: node %s writes it", ErrNotLost, a.Origin, a.Origin.Node)
	case last.Size != a.Entries:
		return fmt.Errorf("%w: %s had %d entries, not %d", ErrNotLost, a.Origin, last.Size, a.Entries)
	}
	return nil
}

// AcknowledgedLosses returns the acknowledged losses of a node's logs, or those of all nodes if node is empty.
func (s *AnchorStore) AcknowledgedLosses(ctx context.Context, node string) (all []verify.Acknowledgement, err error) {
	stored, err := kvread.List[acknowledgement](ctx, s.db, nodePrefix(acknowledgedKind, node))
	for _, one := range stored {
		origin, err := verify.ParseOrigin(one.Origin)
		if err != nil {
			return nil, fmt.Errorf("decode the acknowledgement of the audit log %q: %w", one.Origin, err)
		}
		all = append(all, verify.Acknowledgement{Origin: origin, Entries: one.Entries, Time: one.Time, By: one.By, Reason: one.Reason})
	}
	return all, err
}

// LostLogs returns the lost earlier logs of this node that no operator has acknowledged. It is the result of [AnchorStore.Run]'s
// last check.
func (s *AnchorStore) LostLogs() []verify.Loss {
	if lost := s.lost.Load(); lost != nil {
		return *lost
	}
	return nil
}
