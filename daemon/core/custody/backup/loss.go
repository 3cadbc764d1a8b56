package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"warder/api/archive"
	"warder/daemon/core/base/attention"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Loss names a verified backup that a node has missed in its destination, as below a folder that is not mounted. Backups go on there,
// because they are better than none. The loss ends when the backup is back, or when an operator makes one. The zero value means none.
type Loss struct {
	Node   string `json:"node"`
	Backup string `json:"backup"`
}

const lossRemedy = "mount the destination that all nodes share, or begin anew with warder backup create"

// LossError means that the node's destination lacks the last verified backup.
type LossError struct{ attention.Condition }

func (e *LossError) Error() string { return e.Warning() }

// lossKey has a record of its own, beside the stored status.
func lossKey() kv.Key { return kv.K("backup", "loss") }

// expectedBackup returns the ID of the backup that the right destination has, or "".
func (s Status) expectedBackup() string { return cmp.Or(s.Loss.Backup, s.Verified.ID) }

// CheckDestination returns an error if the node's destination lacks the last backup that was verified before any [Loss].
func (s *Service) CheckDestination(ctx context.Context) error {
	status, err := s.Status(ctx)
	if err != nil || status.expectedBackup() == "" || s.cfg.Destination == nil {
		return err
	}
	ids, err := archive.IDs(ctx, s.cfg.Destination)
	if err == nil && !slices.Contains(ids, status.expectedBackup()) {
		return &LossError{attention.New(lossRemedy, "the last verified backup is not in %s", s.cfg.Destination)}
	}
	return err
}

// recordLoss begins or ends a [Loss]. Call it before a backup is uploaded, which would hide the loss.
func (s *Service) recordLoss(ctx context.Context, j *job, key *archive.Key) error {
	status, err := s.Status(ctx)
	if err != nil {
		return err
	}
	var loss Loss
	if !j.mayBeginAnew {
		loss, err = s.findLoss(ctx, status, key)
	}
	if err != nil || loss == status.Loss {
		return err
	}
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, lossKey(), loss) })
}

func (s *Service) findLoss(ctx context.Context, status Status, key *archive.Key) (Loss, error) {
	err := s.CheckDestination(ctx)
	if _, isLost := errors.AsType[*LossError](err); !isLost {
		return Loss{}, err
	}
	if status.Loss.Backup == "" { // after a restore, the status names an old backup, which may have expired
		if newest, err := s.newestOwnBackup(ctx, key); err != nil || newest != nil && newest.ID > status.Verified.ID {
			return Loss{}, err
		}
	}
	return Loss{Node: s.cfg.NodeIdentity.Node, Backup: status.expectedBackup()}, nil
}
