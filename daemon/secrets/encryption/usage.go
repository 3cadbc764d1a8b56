package encryption

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
)

// With random nonces, a key is safe for 2^32 encryptions (NIST SP 800-38D, section 8.3). A version is replaced after a quarter of that.
// If that fails, the nodes stop at half of it. The other half is a reserve for counts that are not reported yet, or that a crash or a
// restore has lost.
const (
	defaultRotateAfter = 1 << 30
	stopFactor         = 2
	unreportedShare    = 16 // a node also stops when it has not reported this fraction of RotateAfter
)

const countersPerBatch = 100

// ErrUsedUp means that a version may encrypt no more.
var ErrUsedUp = problem.Public(problem.LimitReached, "the version is near its safe number of encryptions, or the node cannot store their count",
	problem.Hint("use the active version; if this is the one, see warder diagnose, and run warder key rotate"))

func (r VersionRef) counter() kv.Key {
	return kv.K("key-encryptions", r.Namespace.String(), r.Name.String(), strconv.FormatUint(uint64(r.Number), 10))
}

// count counts one encryption, or refuses it.
func (s *Service) count(version loadedVersion) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	unreported := s.unreported[version.ref]
	if version.reported+unreported >= stopFactor*s.cfg.RotateAfter || unreported >= s.cfg.RotateAfter/unreportedShare {
		s.unreported[version.ref] = unreported // with an entry, the next report tries the rotation again
		return fmt.Errorf("%w: %s", ErrUsedUp, version.ref)
	}
	s.unreported[version.ref]++
	return nil
}

// Reported returns how many encryptions with a version all nodes have reported.
func (s *Service) Reported(ctx context.Context, key signingkey.Key, number uint32) (uint64, error) {
	count, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (int64, error) {
		return tx.Counter(VersionRef{key.Namespace, key.Name, number}.counter())
	})
	return uint64(count), err
}

// Report adds this node's encryptions to the cluster's counters, and rotates the keys among them that are due. Each node must call it
// regularly, and one call at a time. After an error it may add a count twice, which only makes the rotation earlier.
func (s *Service) Report(ctx context.Context) (rotationErr error) {
	s.mu.Lock()
	counts := maps.Clone(s.unreported)
	s.mu.Unlock()
	for batch := range slices.Chunk(slices.Collect(maps.Keys(counts)), countersPerBatch) {
		err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
			for _, ref := range batch {
				if counts[ref] > 0 {
					tx.Add(ref.counter(), counts[ref], kv.NoUpperLimit)
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("store the number of encryptions: %w", err)
		}
		for _, ref := range batch {
			s.mu.Lock()
			if s.unreported[ref] -= counts[ref]; s.unreported[ref] == 0 {
				delete(s.unreported, ref)
			}
			s.mu.Unlock()
			if err := s.rotateIfDue(ctx, ref); err != nil && !errors.Is(err, errNotDue) {
				rotationErr = fmt.Errorf("replace %s: %w", ref, err)
			}
		}
	}
	return rotationErr
}

var errNotDue = errors.New("the version is not active, or has encryptions left")

// rotateIfDue rotates a key only once, also if several nodes call it together.
func (s *Service) rotateIfDue(ctx context.Context, ref VersionRef) error {
	checkActive := func(_ *kv.Tx, key signingkey.Key) error {
		if active, _ := key.Active(); active.Number != ref.Number {
			return errNotDue
		}
		return nil
	}
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		if count, err := tx.Counter(ref.counter()); count < s.cfg.RotateAfter {
			if err == nil {
				err = errNotDue
			}
			return err
		}
		key, err := s.cfg.Keys.Read(tx, ref.Namespace, ref.Name)
		if err != nil {
			return err
		}
		return checkActive(tx, key)
	})
	if err == nil {
		err = s.cfg.AuditRotation(ctx, ref.Namespace, ref.Name)
	}
	if err == nil {
		_, err = s.cfg.Keys.RotateIf(ctx, ref.Namespace, ref.Name, checkActive)
	}
	return err
}
