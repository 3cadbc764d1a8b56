package migrate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/format0"
	"warder/internal/version"
	"warder/internal/wait"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// retryDelay is the time between two attempts to convert the records.
const retryDelay = 200 * time.Millisecond

// recordsPerBatch keeps a batch below kv.MaxBatchSize: a converted record has at most about 100 KiB.
const recordsPerBatch = 32

var (
	errPending   = errors.New("the data is older than release 0.1.0, and its records are not migrated yet: start this program on a majority of the nodes")
	errConverted = errors.New("another node has finished the migration")
)

// Config configures [Records]. Every field except Reload is required.
type Config struct {
	Dir      string // the node's data directory
	Migrated bool   // [Files] has converted the directory; if false, Records does nothing
	DB       *kv.DB
	Clock    func() time.Time
	Logger   *slog.Logger
	// Reload brings the node's copies of records in memory up to date. Until then, they lack the converted identities and policies.
	Reload func(context.Context) error
}

// Records converts the cluster's records. Every unsealed node does this work, so a sealed leader does not delay it. Each step is safe to
// repeat. The record of the certificate authority is converted last, so its format says whether the cluster has finished.
type Records struct {
	cfg  Config
	done atomic.Bool
}

// NewRecords returns the converter of a node. Nothing runs yet.
func NewRecords(cfg Config) *Records {
	r := &Records{cfg: cfg}
	r.done.Store(!cfg.Migrated)
	return r
}

// Check returns an error while the node must not answer callers, because records may have the old format. It returns nil on a sealed
// node, which reads no records.
func (r *Records) Check() error {
	if r.done.Load() {
		return nil
	}
	switch err := r.cfg.DB.View(context.Background(), checkPending); {
	case errors.Is(err, errConverted):
		if r.cfg.Reload != nil {
			if err := r.cfg.Reload(context.Background()); err != nil {
				return fmt.Errorf("load the migrated records: %w", err)
			}
		}
		r.done.Store(true)
		return nil
	case errors.Is(err, keyring.ErrSealed):
		return nil
	default:
		return errors.Join(errPending, err)
	}
}

// Run converts the records and then deletes the copy of the old files. It retries until it has succeeded or ctx ends.
func (r *Records) Run(ctx context.Context) error {
	kept := filepath.Join(r.cfg.Dir, KeptFolder)
	for logged := ""; r.cfg.Migrated && ctx.Err() == nil; {
		err := r.convert(ctx)
		if err == nil {
			err = r.deleteOldFiles(kept)
		}
		if err == nil {
			break
		}
		if err.Error() != logged && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) {
			logged = err.Error()
			r.cfg.Logger.Warn("migration: not finished yet; will retry", "error", err)
		}
		_ = wait.Sleep(ctx, retryDelay) // the loop's condition notices the end
	}
	return nil
}

// deleteOldFiles deletes the copy, because it would outlast the destruction of a secret.
func (r *Records) deleteOldFiles(kept string) error {
	existed, err := deleteCopy(kept)
	if existed && err == nil {
		r.cfg.Logger.Info("migration: finished; the copy of the old files is deleted", "path", kept)
	}
	return err
}

// convert returns nil when all records are converted, by this node or by another.
func (r *Records) convert(ctx context.Context) error {
	err := r.cfg.DB.View(ctx, checkPending)
	if err == nil {
		// After the barrier, this node has all changes of the old program, which lacks a majority from now on.
		err = r.cfg.DB.Barrier(ctx)
	}
	for _, step := range []func(context.Context) error{
		r.convertIdentities, r.convertCredentials, r.convertSingleUseTokens, r.convertPolicies, r.addLatestAnchors, r.finish,
	} {
		if err == nil {
			err = step(ctx)
		}
	}
	if errors.Is(err, errConverted) {
		return nil
	}
	return err
}

func authorityKey() kv.Key { return kv.K("pki", "authority") }

// checkPending returns errConverted if the migration has finished.
func checkPending(tx *kv.Tx) error {
	value, _, err := tx.Get(authorityKey())
	defer clear(value)
	if err != nil {
		return fmt.Errorf("read the certificate authority: %w", err)
	}
	if !format0.IsAuthority(value) {
		return errConverted
	}
	return nil
}

// update commits a change only while the migration is pending, so that a slow node cannot change what callers have written since.
func (r *Records) update(ctx context.Context, change func(*kv.Tx) error) error {
	return r.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if err := checkPending(tx); err != nil {
			return err
		}
		return change(tx)
	})
}

// scan calls visit for each record below prefix.
func (r *Records) scan(ctx context.Context, prefix kv.Key, visit func(kv.Item) error) error {
	return r.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		if err := checkPending(tx); err != nil {
			return err
		}
		for item, err := range tx.Scan(prefix) {
			if err != nil {
				return err
			}
			if err := visit(item); err != nil {
				return fmt.Errorf("record %s: %w", item.Key, err)
			}
		}
		return nil
	})
}

// rewrite replaces each record below prefix with the result of convert, unless that is nil.
func (r *Records) rewrite(ctx context.Context, prefix kv.Key, convert func(kv.Item) ([]byte, error)) error {
	var old []kv.Key
	err := r.scan(ctx, prefix, func(item kv.Item) error {
		converted, err := convert(item)
		if converted != nil {
			old = append(old, item.Key)
		}
		return err
	})
	if err != nil {
		return err
	}
	done := 0
	for keys := range slices.Chunk(old, recordsPerBatch) {
		if err := r.update(ctx, func(tx *kv.Tx) error { return rewriteKeys(tx, keys, convert) }); err != nil {
			return err
		}
		if done += len(keys); done == len(old) || done%(100*recordsPerBatch) == 0 {
			r.cfg.Logger.Info("migration: converted records", "kind", prefix.String(), "done", done, "total", len(old))
		}
	}
	return nil
}

func rewriteKeys(tx *kv.Tx, keys []kv.Key, convert func(kv.Item) ([]byte, error)) error {
	for _, key := range keys {
		value, _, err := tx.Get(key)
		if err == nil {
			value, err = convert(kv.Item{Key: key, Value: value})
		}
		if err != nil {
			return fmt.Errorf("record %s: %w", key, err)
		}
		if value != nil {
			tx.Put(key, value)
		}
	}
	return nil
}

// finish converts the last records in one batch.
func (r *Records) finish(ctx context.Context) error {
	err := r.update(ctx, func(tx *kv.Tx) error {
		oldKey := kv.K(format0.PendingRotationKey()...)
		if value, _, err := tx.Get(oldKey); err == nil {
			tx.Put(kv.K("seal", "pending-rotation"), value)
			tx.Delete(oldKey)
		} else if !errors.Is(err, kv.ErrNotFound) {
			return err
		}
		if err := excludeFirstRelease(tx); err != nil {
			return err
		}
		return rewriteKeys(tx, []kv.Key{authorityKey()}, func(item kv.Item) ([]byte, error) {
			defer clear(item.Value)
			return format0.Authority(item.Value)
		})
	})
	if err == nil {
		r.cfg.Logger.Info("migration: all records of the cluster are converted")
	}
	return err
}

// excludeFirstRelease switches on a feature that release 0.1.0 lacks. That release cannot read the old entries of the Raft log, so
// it must not join.
func excludeFirstRelease(tx *kv.Tx) error {
	first := version.Current().Features[:1]
	if on, err := upgrade.Enabled(tx, first[0].Name); on || err != nil {
		return err
	}
	return upgrade.InitCluster(tx, version.Build{Features: first})
}
