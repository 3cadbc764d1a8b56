package archive

import (
	"context"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/archive/storage"
	warderv1 "warder/api/warder/v1"
)

// ParallelTransfers is the number of files that are read or written at the same time. It hides the latency of a distant S3 server.
const ParallelTransfers = 8

// Summary returns the facts from the manifest that are shown to operators.
func (m *Manifest) Summary() *warderv1.Backup {
	return &warderv1.Backup{
		Id: m.ID, Time: timestamppb.New(m.Time), Full: m.IsFull(), SizeBytes: uint64(m.Size()), StateIndex: m.Index, StateHash: m.StateHash,
		ClusterId: m.Cluster.ID, ClusterName: m.Cluster.Name, Version: m.Version, RecoveryKeyId: m.RecoveryKeyID, Problems: m.Warnings,
	}
}

// List summarizes the newest backups in a store, oldest first. It reads only their manifests.
func List(ctx context.Context, store storage.Store, limit int) (*warderv1.ListBackupsResponse, error) {
	ids, err := IDs(ctx, store)
	if err != nil {
		return nil, err
	}
	older := max(0, len(ids)-limit)
	backups := make([]*warderv1.Backup, len(ids)-older)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(ParallelTransfers)
	for i, id := range ids[older:] {
		group.Go(func() error {
			switch m, err := Load(ctx, store, id); {
			case err == nil:
				backups[i] = m.Summary()
			case IsUnusable(err):
				backups[i] = &warderv1.Backup{Id: id, Problems: []string{err.Error()}}
			default:
				return err
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return &warderv1.ListBackupsResponse{Backups: backups, Older: uint32(older)}, nil
}
