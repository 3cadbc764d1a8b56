package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/cluster"
	"warder/daemon/core/custody/seal"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// minChainLength is the least number of backups from one full backup to the next.
const minChainLength = 24

// isFullDue reports whether the backup after previous must be full. That happens at most once a day, because each revocation
// causes a backup, and a busy cluster would otherwise fill its destination with copies of its state.
func isFullDue(previous *archive.Manifest, now time.Time) bool {
	const day = 24 * time.Hour
	isNewDay := !previous.Time.Truncate(day).Equal(now.Truncate(day))
	return isNewDay && previous.Depth+1 >= minChainLength
}

// draft is a backup that the node is writing to a spool.
type draft struct {
	*archive.Manifest
	key     *archive.Key
	keyring *keyring.Keyring // decrypts the records in the backup
	spool   *spool
	job     *job
}

// writeToSpool replaces the spool's content with a new backup. The backup includes every change that was acknowledged before the
// call. previous is the newest backup that the receiver has, or nil.
func (s *Service) writeToSpool(ctx context.Context, j *job, to *spool, previous *archive.Manifest, full bool) (*draft, error) {
	if err := errors.Join(to.clear(), s.cfg.DB.Barrier(ctx)); err != nil {
		return nil, err
	}
	d := &draft{spool: to, job: j}
	snapshot, err := s.takeSnapshot(ctx, d)
	if err != nil {
		return nil, err
	}
	defer snapshot.Close()
	if previous == nil || d.key.CheckAuthor(previous) != nil {
		previous = &archive.Manifest{}
	}
	if err := s.writeChanges(ctx, d, previous); err != nil {
		return nil, err
	}
	if full || d.Parent == "" || isFullDue(previous, d.Time) {
		j.begin("saving the state", 0, bytesUnit)
		d.State, err = d.writePart(ctx, archive.StatePart(d.ID), func(w io.Writer) error {
			_, err := snapshot.WriteTo(w)
			return err
		})
		if err != nil {
			return nil, err
		}
	} else {
		d.Depth = previous.Depth + 1
	}
	if err := s.writeAuditLogs(ctx, d, previous); err != nil {
		return nil, err
	}
	if err := d.key.Sign(d.Manifest); err != nil {
		return nil, err
	}
	withoutReserve := storage.Folder{Path: to.Path} // the audit logs may have used all other space
	return d, withoutReserve.Put(ctx, d.FileName(), d.Bytes())
}

// takeSnapshot returns a snapshot of the state, and sets the draft's manifest and keys to match it. During a key rotation, it
// may have to wait until the node has opened the newest keyring.
func (s *Service) takeSnapshot(ctx context.Context, d *draft) (*kv.Snapshot, error) {
	const attempts, pause = 100, 100 * time.Millisecond
	for attempt := 1; ; attempt++ {
		epoch := s.cfg.Keeper.Epoch()
		snapshot, err := s.cfg.DB.Store().Snapshot()
		if err != nil {
			return nil, err
		}
		if err = s.describeSnapshot(ctx, d, snapshot, epoch); err == nil {
			return snapshot, nil
		}
		if err := errors.Join(err, snapshot.Close()); !errors.Is(err, seal.ErrKeyringOutdated) || attempt == attempts {
			return nil, err
		}
		time.Sleep(pause)
	}
}

// describeSnapshot sets the draft's manifest and keys. epoch is the version of the keyring that the node had open before the snapshot. If
// the stored keyring still has this epoch, the keys cannot have changed in between.
func (s *Service) describeSnapshot(ctx context.Context, d *draft, snapshot *kv.Snapshot, epoch uint64) (err error) {
	now := s.cfg.Clock().UTC()
	if d.keyring, err = s.cfg.Holder.Keyring(); err != nil {
		return err
	}
	recovery, err := s.cfg.Keeper.Recovery(ctx)
	if err != nil {
		return err
	}
	sealed, _, err := s.cfg.DB.Store().SealedKeyring()
	if err != nil {
		return err
	}
	if header, err := keyring.ParseHeader(sealed); err != nil {
		return err
	} else if header.Epoch != epoch {
		return seal.ErrKeyringOutdated
	}
	node, hash := s.cfg.NodeIdentity, snapshot.StateHash()
	d.Manifest = &archive.Manifest{
		ID: archive.NewID(now), Time: now, Node: node.Node, Version: s.cfg.Version,
		Cluster: archive.Cluster{ID: node.ClusterID, Name: node.ClusterName, TrustDomain: node.TrustDomain},
		Index:   snapshot.Index(), StateHash: hash[:],
		RecoveryKeyID: recovery.KeyID, SealedKeyring: sealed, WrappedKey: recovery.WrapBackupKey(d.keyring),
		KeyringBindings: map[string][]byte{},
	}
	secret, err := recovery.OpenBackupKey(d.keyring)
	if err != nil {
		return err
	}
	d.key, err = archive.NewKey(secret)
	return err
}

// writeChanges saves the Raft entries since the previous backup and makes that backup the parent, if the node has all these entries
// and may save them. It also registers the draft as a possible parent of the next backup.
func (s *Service) writeChanges(ctx context.Context, d *draft, previous *archive.Manifest) error {
	status, err := s.Status(ctx)
	if err != nil {
		return err
	}
	isSkipped, err := s.precedesSkipped(ctx, previous)
	if err != nil {
		return err
	}
	if !isSkipped && status.canContinue(previous) && previous.Index <= d.Index && previous.ID < d.ID {
		d.job.begin("saving the changes", 0, bytesUnit)
		part, err := d.writePart(ctx, archive.ChangesPart(d.ID), func(w io.Writer) error {
			return s.cfg.Cluster.Changes(previous.Index, d.Index, func(change cluster.Change) error { return writeChange(w, change) })
		})
		if err == nil {
			d.Parent, d.Changes = previous.ID, part
		} else if !errors.Is(err, cluster.ErrCompacted) {
			return err
		}
	}
	return s.updateStatus(ctx, func(status *Status) {
		if d.spool == s.exports {
			status.Exported = appendReference(status.Exported, d.Manifest)
		} else {
			status.Uploaded = appendReference(status.Uploaded, d.Manifest)
		}
	})
}

func (d *draft) writePart(ctx context.Context, name string, write func(io.Writer) error) (archive.Part, error) {
	files := archive.NewPartWriter(ctx, d.spool, d.key, name)
	chunks := bufio.NewWriterSize(files, archive.ChunkSize)
	err := write(d.job.meterWrites(ctx, chunks))
	if err == nil {
		err = chunks.Flush()
	}
	if err != nil {
		return archive.Part{}, fmt.Errorf("write %s: %w", name, err)
	}
	return files.Part, nil
}
