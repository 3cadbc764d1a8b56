package rotation

import (
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// forgetSearchAfter is how long the index follows the changes for a search that nobody repeats.
const forgetSearchAfter = 24 * time.Hour

// holderIndex finds the secrets whose programs may get a certain field. It reads all secrets once, and then only those that change.
// It keeps no value in memory. The zero value is ready for use.
type holderIndex struct {
	mu      sync.Mutex   // guards the fields below
	changes *kv.Follower // of secrets and of their sources
	// passwords has the generated passwords that each changed record has given its secret, and byPassword is its inverse.
	passwords  map[kv.Target][]passwordDigest
	byPassword map[passwordDigest]map[kv.Target]credential.Handle
	searches   map[string]*search // for anything else, by what they look for
}

type passwordDigest = [sha256.Size]byte

// search has the secrets that have matched, or that have changed since.
type search struct {
	candidates map[credential.Handle]bool
	used       time.Time
}

// holdersOfPasswords returns the secrets that have one of some results of [newPassword].
func (s *Store) holdersOfPasswords(ctx context.Context, passwords []string) ([]credential.Handle, error) {
	x := &s.holders
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.catchUp(ctx, s.DB, s.Clock()); err != nil {
		return nil, err
	}
	candidates := map[credential.Handle]bool{}
	for _, password := range passwords {
		for _, h := range x.byPassword[sha256.Sum256([]byte(password))] {
			candidates[h] = true
		}
	}
	return keepHolders(ctx, s.DB, candidates, func(_, text string) bool {
		return slices.ContainsFunc(passwords, func(password string) bool { return strings.Contains(text, password) })
	})
}

// holdersOf returns the secrets that have a field that passes a test. Calls with the same description must have the same test.
func (s *Store) holdersOf(ctx context.Context, description string, test fieldTest) ([]credential.Handle, error) {
	x := &s.holders
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.catchUp(ctx, s.DB, s.Clock()); err != nil {
		return nil, err
	}
	if x.searches[description] == nil {
		all, err := allSecrets(ctx, s.DB)
		if err != nil {
			return nil, err
		}
		x.searches[description] = &search{candidates: all}
	}
	x.searches[description].used = s.Clock()
	return keepHolders(ctx, s.DB, x.searches[description].candidates, test)
}

func allSecrets(ctx context.Context, db *kv.DB) (map[credential.Handle]bool, error) {
	all := map[credential.Handle]bool{}
	return all, db.View(ctx, func(tx *kv.Tx) error {
		for item, err := range tx.Scan(keystore.Prefix(credential.Kind)) {
			if err != nil {
				return err
			}
			all[secretOf(item.Key)] = true
		}
		return nil
	})
}

// secretOf returns the secret to which an entry or a source's record belongs.
func secretOf(key kv.Key) credential.Handle {
	parts := key.Parts()
	h, _ := credential.ParseHandle(strings.Join(parts[len(parts)-2:], "/")) // an invalid name has no fields
	return h
}

// keepHolders removes the candidates that have no such field, and returns the others, sorted.
func keepHolders(ctx context.Context, db *kv.DB, candidates map[credential.Handle]bool, test fieldTest) ([]credential.Handle, error) {
	err := db.View(ctx, func(tx *kv.Tx) error {
		maps.DeleteFunc(candidates, func(h credential.Handle, _ bool) bool {
			return !test.matchesAny(activeFields(tx, h)) && !test.matchesAny(outgoingFields(tx, h))
		})
		return nil
	})
	byName := func(a, b credential.Handle) int { return strings.Compare(a.String(), b.String()) }
	return slices.SortedFunc(maps.Keys(candidates), byName), err
}

// catchUp needs x.mu.
func (x *holderIndex) catchUp(ctx context.Context, db *kv.DB, now time.Time) error {
	if x.changes == nil {
		x.changes = db.FollowAll(keystore.Prefix(credential.Kind), kv.K(prefix))
	}
	maps.DeleteFunc(x.searches, func(_ string, s *search) bool { return now.Sub(s.used) > forgetSearchAfter })
	reset := func() {
		x.passwords, x.byPassword = map[kv.Target][]passwordDigest{}, map[passwordDigest]map[kv.Target]credential.Handle{}
		x.searches = map[string]*search{}
	}
	return x.changes.CatchUp(ctx, reset, func(tx *kv.Tx, change kv.Change) error {
		x.forget(change.Target)
		if change.Item == nil {
			return nil
		}
		h, read := secretOf(change.Item.Key), activeFields
		if change.Item.Key.Under(kv.K(prefix)) {
			read = outgoingFields
		}
		x.add(change.Target, h, read(tx, h))
		for _, s := range x.searches {
			s.candidates[h] = true
		}
		return nil
	})
}

func (x *holderIndex) add(record kv.Target, h credential.Handle, fields map[string]string) {
	for _, text := range fields {
		for _, password := range randomPassword().FindAllString(text, -1) {
			digest := sha256.Sum256([]byte(password))
			if x.byPassword[digest] == nil {
				x.byPassword[digest] = map[kv.Target]credential.Handle{}
			}
			x.byPassword[digest][record], x.passwords[record] = h, append(x.passwords[record], digest)
		}
	}
}

func (x *holderIndex) forget(record kv.Target) {
	for _, digest := range x.passwords[record] {
		delete(x.byPassword[digest], record)
		if len(x.byPassword[digest]) == 0 {
			delete(x.byPassword, digest)
		}
	}
	delete(x.passwords, record)
}
