package profile

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/broker"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Errors of this package. It also returns [broker.ErrUnknownProfile].
var (
	ErrInvalid = problem.Public(problem.InvalidArgument, "invalid profile", problem.Hint("test the file with warder exchange check"))
	ErrTooMany = problem.Public(problem.LimitReached, "a cluster can store 256 versions of profiles, and use 1024 names",
		problem.Hint("delete unused versions; warder exchange versions lists them"))
	ErrInUse = problem.Public(problem.IllegalState, "the profile is in use",
		problem.Hint("move the credentials with warder credential set-profile, or delete them; warder exchange versions lists them"))
	ErrNameUsed = problem.Public(problem.IllegalState, "the name belongs to a deleted profile", problem.Hint("choose another name"))
)

// maxNames also counts deleted profiles.
const maxNames = 1024

// Digest returns the SHA-256 of a file, in hexadecimal.
func Digest(file string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(file))) }

// Put checks a file, and stores it as the next version of its profile. If the newest version has the same file, isNew is false.
func (s *Store) Put(ctx context.Context, file, by string, now time.Time) (pin Pin, isNew bool, err error) {
	p, err := s.builtin.CheckFile([]byte(file))
	if err != nil {
		return pin, false, fmt.Errorf("%w: %s", ErrInvalid, err.Error())
	}
	digest := Digest(file)
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		if p.UsesKeysOf0100() && !p.ExtendsBuiltin() { // each node applies an addition to its own built-in profile
			if err := upgrade.Require(tx, version.Release0100, "a profile with keys that are new in release 0.10.0"); err != nil {
				return err
			}
		}
		all, err := readHistories(tx)
		if err != nil {
			return err
		}
		h := History{Name: p.Name}
		if i := slices.IndexFunc(all, func(h History) bool { return h.Name == p.Name }); i >= 0 {
			h = all[i]
		}
		switch last := len(h.Versions) - 1; {
		case last >= 0 && h.Versions[last].Digest == digest:
			pin, isNew = Pin{p.Name, h.newest()}, false
			return nil
		case last < 0 && h.Last > 0 && !p.ExtendsBuiltin() && h.LastDigest != digest: // scripts and policies may still have the name
			return fmt.Errorf("%w: only the last file of %s can be stored under it again", ErrNameUsed, p.Name)
		case len(cacheKeys(all)) >= MaxVersions, h.Last == 0 && len(all) >= maxNames:
			return ErrTooMany
		}
		h.Last, h.LastDigest = h.Last+1, digest
		h.Versions = append(h.Versions, Version{Number: h.Last, Digest: digest, IsAddition: p.ExtendsBuiltin(), Stored: now, By: by})
		pin, isNew = Pin{p.Name, h.Last}, true
		if err := kvjson.Put(tx, fileKey(pin), fileRecord{file}); err != nil {
			return err
		}
		return kvjson.Put(tx, historyKey(p.Name), h)
	})
	return pin, isNew, err
}

// Delete deletes one version of a name, or all if number is 0, and returns their numbers. countUsers returns how many credentials are
// pinned to each version; its reads make the deletion fail if a credential is pinned meanwhile.
func (s *Store) Delete(ctx context.Context, name string, number uint32, countUsers func(*kv.Tx) (map[Pin]int, error)) (deleted []uint32, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		h, err := readHistory(tx, name)
		if err != nil {
			return err
		}
		if _, err := h.find(number); err != nil && (number != 0 || len(h.Versions) == 0) {
			return err
		}
		users, err := countUsers(tx)
		if err != nil {
			return err
		}
		deleted = nil
		for _, v := range h.Versions {
			if pin := (Pin{name, v.Number}); number == 0 || number == v.Number {
				if users[pin] > 0 {
					return fmt.Errorf("%w: the number of credentials that are pinned to %s is %d", ErrInUse, pin, users[pin])
				}
				tx.Delete(fileKey(pin))
				deleted = append(deleted, v.Number)
			}
		}
		h.Versions = slices.DeleteFunc(h.Versions, func(v Version) bool { return slices.Contains(deleted, v.Number) })
		return kvjson.Put(tx, historyKey(name), h)
	})
	return deleted, err
}

// List returns the history of each name, sorted.
func (s *Store) List(ctx context.Context) ([]History, error) {
	return kvread.View(ctx, s.db, readHistories)
}

// File returns the YAML of the version or built-in profile that a user means, see [Store.Choose]. It works also for a version that this
// release cannot compile.
func (s *Store) File(ctx context.Context, text string) (pin Pin, v Version, file string, err error) {
	err = s.db.View(ctx, func(tx *kv.Tx) error {
		if pin, err = s.parsePin(tx, text); err != nil {
			return err
		}
		if pin.Version == 0 {
			var p *broker.Profile
			if p, err = s.builtin.Get(pin.Name); err == nil {
				file = p.Source()
			}
			return err
		}
		h, err := readHistory(tx, pin.Name)
		if err != nil {
			return err
		}
		if v, err = h.find(pin.Version); err != nil {
			return err
		}
		record, err := kvjson.Get[fileRecord](tx, fileKey(pin))
		file = record.Text
		return err
	})
	return pin, v, file, err
}

// FindRevocations reports the versions that a restore would bring back.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	all, err := readHistories(earlier)
	for _, key := range cacheKeys(all) {
		now, err := readHistory(later, key.Name)
		if err != nil {
			return err
		}
		if _, missing := now.find(key.Version); missing != nil {
			report("exchange profile "+key.String(), "was deleted")
		}
	}
	return err
}
