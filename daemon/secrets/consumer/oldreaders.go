package consumer

import (
	"context"
	"slices"
	"sync"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// oldReaderIndex finds the readers that were given another version than the active one, without reading all others.
type oldReaderIndex struct {
	mu      sync.Mutex   // guards the fields below
	changes *kv.Follower // of secrets and of readers, in that order
	// candidates has each old reader. It keeps those that are no longer old until the next search.
	candidates map[readerName]bool
}

type readerName struct {
	secret credential.Handle
	who    identity.Principal
}

func followReadersAndSecrets(db *kv.DB) *kv.Follower {
	return db.FollowAll(keystore.Prefix(credential.Kind), kv.K(readerPrefix))
}

// isOld reports whether one of the unreported reads is not of the active version.
func (r *Reader) isOld(secret credential.Credential) bool {
	if len(secret.Versions) == 0 { // it is deleted
		return false
	}
	active := activeOf(secret)
	return slices.ContainsFunc(r.unreported(secret), func(g given) bool { return g.Version != active })
}

// eachOldReader is eachReader for the old readers of all secrets.
func (t *Tracker) eachOldReader(ctx context.Context, visit func(*Reader, credential.Credential)) error {
	x := &t.oldReaders
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.catchUp(ctx); err != nil {
		return err
	}
	return t.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		for name := range x.candidates {
			r := Reader{Credential: name.secret, Identity: name.who}
			if _, err := kvjson.Find(tx, r.key(), &r); err != nil {
				return err
			}
			secret, err := readSecret(tx, name.secret)
			if err != nil {
				return err
			}
			if r.isOld(secret) {
				visit(&r, secret)
			} else {
				delete(x.candidates, name)
			}
		}
		return nil
	})
}

// catchUp adds the readers that a change of their own record, or of their secret, may have made old.
func (x *oldReaderIndex) catchUp(ctx context.Context) error {
	var active map[keystore.Ref]Version // of all secrets, but only while all records are read
	reset := func() { x.candidates, active = map[readerName]bool{}, map[keystore.Ref]Version{} }
	return x.changes.CatchUp(ctx, reset, func(tx *kv.Tx, change kv.Change) error {
		if change.Item == nil { // a deletion makes no reader old
			return nil
		}
		if change.Item.Key.Under(kv.K(readerPrefix)) {
			r, err := kvjson.Decode[Reader](change.Item.Value)
			if r.mayDifferFrom(active[r.Credential.Ref()]) {
				x.candidates[readerName{r.Credential, r.Identity}] = true
			}
			return err
		}
		entry, err := keystore.EntryOf(*change.Item)
		if err != nil {
			return err
		}
		if version, _ := entry.Active(); active != nil {
			active[entry.Ref] = NewVersion(version.Number, version.Created)
			return nil
		}
		readers, err := kvjson.List[Reader](tx, kv.K(readerPrefix, entry.Ref.Namespace, entry.Ref.Name))
		for _, r := range readers {
			x.candidates[readerName{r.Credential, r.Identity}] = true
		}
		return err
	})
}

// mayDifferFrom is false only if each unreported read is of one version. The zero Version stands for an unknown one.
func (r *Reader) mayDifferFrom(version Version) bool {
	isOldFormat := r.Unreported == nil
	return isOldFormat || slices.ContainsFunc(r.Unreported, func(g given) bool { return g.Version != version })
}
