package upgrade

import (
	"context"
	"errors"

	"warder/internal/version"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// GuardLog returns a log that refuses every change while the store uses a feature that build lacks. Without it, an old
// node could rewrite a record in the moment before it stops, and drop the fields that it does not know.
//
// The cluster lists a feature as used before the first record in its format is written. So a transaction that has read such a record
// cannot commit: either the guard sees the feature, or the record has changed and the transaction conflicts.
func GuardLog(log kv.Log, store *kv.Store, keys kv.Keys, build version.Build) kv.Log {
	return guardedLog{Log: log, reader: kv.New(store, log, keys), supported: build.FeatureNames()}
}

type guardedLog struct {
	kv.Log
	reader    *kv.DB
	supported []string
}

func (g guardedLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if err := g.reader.View(ctx, func(tx *kv.Tx) error { return CheckSupported(tx, g.supported) }); err != nil {
		return nil, err
	}
	return g.Log.Propose(ctx, entry)
}

// CheckCompatible returns an error if the node must not answer callers, because it may misread the cluster's data. It is cheap
// enough for every request: it reads the store only after a change. It returns nil on a sealed node, which reads no records.
func (m *Manager) CheckCompatible() error {
	if m.cfg.CheckConverted != nil {
		if err := m.cfg.CheckConverted(); err != nil {
			return err
		}
	}
	changes := m.watcher.ChangeCount()
	if checked := m.compatibleAt.Load(); checked != nil && *checked == changes {
		return nil
	}
	err := m.cfg.DB.View(context.Background(), func(tx *kv.Tx) error { return CheckSupported(tx, m.cfg.Build.FeatureNames()) })
	if errors.Is(err, keyring.ErrSealed) {
		return nil
	}
	if err == nil {
		m.compatibleAt.Store(new(changes))
	}
	return err
}
