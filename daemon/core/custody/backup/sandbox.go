package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/cluster"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// sandbox is a copy of a cluster's state without Raft and without a network.
type sandbox struct {
	store  *kv.Store
	holder keyring.Holder
	db     *kv.DB
}

// openSandbox opens the state in dir, or creates an empty one. The sandbox is sealed. The caller must close its store.
func openSandbox(dir string, throttle func()) (*sandbox, error) {
	store, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Reserve: DiskReserve, Throttle: throttle})
	if err != nil {
		return nil, err
	}
	b := &sandbox{store: store}
	b.db = kv.New(store, localLog{store}, &b.holder)
	return b, nil
}

// localLog applies each change directly to a store. It is not safe for concurrent use.
type localLog struct{ store *kv.Store }

func (l localLog) Propose(_ context.Context, batch []byte) ([]byte, error) {
	results, err := l.store.Apply(l.store.Applied()+1, [][]byte{batch})
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

func (localLog) Barrier(context.Context) error { return nil }

// source identifies the state to restore from backups.
type source struct {
	store  storage.Store
	backup *archive.Manifest
	until  time.Time // if it is not zero, the backup's later changes are left out
	keys   keys
}

// restoreInto replaces dir with an unsealed sandbox that has the source's state. The caller must close the sandbox's store.
func (s source) restoreInto(ctx context.Context, j *job, dir string) (*sandbox, error) {
	if err := s.keys.backup.CheckAuthor(s.backup); err != nil {
		return nil, err
	}
	chain, err := archive.LoadChain(ctx, s.store, s.backup, s.until)
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	b, err := openSandbox(dir, j.throttle(ctx))
	if err != nil {
		return nil, err
	}
	if err = s.applyChain(ctx, j, b.store, chain); err == nil {
		err = b.unseal(ctx, s.keys)
	}
	if err != nil {
		return nil, errors.Join(err, b.store.Close())
	}
	return b, nil
}

// applyChain restores each backup of a chain, and compares the result with the backup's manifest.
func (s source) applyChain(ctx context.Context, j *job, store *kv.Store, chain archive.Chain) (err error) {
	for i, m := range chain {
		j.begin("restoring backup "+m.ID+" into a sandbox", int(chain.Part(i).Size), bytesUnit)
		part := j.meterReads(ctx, m.OpenPart(ctx, s.store, s.keys.backup, chain.Part(i)))
		switch {
		case i == 0:
			err = store.Replace(part)
		case m == chain.Last() && !s.until.IsZero():
			return applyChanges(ctx, store, changesUntil(part, s.until, m.Time))
		default:
			err = applyChanges(ctx, store, allChanges(part))
		}
		if errors.Is(err, kv.ErrDamaged) {
			return fmt.Errorf("%w %s: %w", archive.ErrDamaged, m.ID, err)
		}
		if err != nil {
			return err
		}
		if index, hash := store.StateHash(); index != m.Index || !bytes.Equal(hash[:], m.StateHash) {
			return fmt.Errorf("%w: the restored state of backup %s does not match the hash in its manifest", archive.ErrDamaged, m.ID)
		}
	}
	return nil
}

// applyChanges applies Raft entries to a store.
func applyChanges(ctx context.Context, store *kv.Store, changes iter.Seq2[cluster.Change, error]) (err error) {
	ctx, stopWriter := context.WithCancel(ctx)
	written := make(chan error, 1)
	go func() { written <- store.Run(ctx) }() // without it, each entry would wait for the disk
	defer func() {
		stopWriter()
		err = errors.Join(err, <-written)
	}()
	for change, err := range changes {
		if err != nil {
			return err
		}
		if _, err := store.Apply(change.Index, change.Batches); err != nil {
			return err
		}
	}
	return nil
}

func (b *sandbox) unseal(ctx context.Context, keys keys) error {
	sealed, _, err := b.store.SealedKeyring()
	if err != nil {
		return err
	}
	ring, err := keys.openKeyring(ctx, sealed)
	if err != nil {
		return err
	}
	b.holder.Set(ring)
	return nil
}

// decryptAll proves that every record can be read, and returns their number.
func (b *sandbox) decryptAll(ctx context.Context, j *job) (records uint64, err error) {
	j.begin("decrypting all records", 0, recordsUnit)
	err = b.db.CheckRecords(ctx, func() error {
		records++
		return j.advance(ctx, 1)
	})
	return records, err
}
