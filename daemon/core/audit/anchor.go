package audit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"warder/api/verify"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// An anchor is a checkpoint of one node's audit log that the cluster stores. These are the key prefixes of this package's
// records. No other package uses them.
const (
	anchorKind       = "audit-anchor"       // the stored anchors
	latestKind       = "audit-latest"       // watermarks: the latest anchor of each log; the members refuse to lower or delete one
	presentKind      = "audit-present"      // the origin of the log that each node writes now, as text
	deletedKind      = "audit-deleted"      // watermarks: the latest Deletion in each log
	acknowledgedKind = "audit-acknowledged" // the lost logs that an operator has acknowledged
)

// KeptAnchors is how many of the newest anchors of a log are kept. Of the older anchors, only the first one at or above each
// power of two is kept.
const KeptAnchors = 1000

// keptOfPrevious is how many of the newest anchors are kept for a log that its node no longer writes.
const keptOfPrevious = 10

// AnchorStore keeps every node's latest checkpoints in the replicated state, where the node alone cannot change them.
type AnchorStore struct {
	db *kv.DB

	mu    sync.Mutex                 // guards sizes
	sizes map[verify.Origin][]uint64 // for each log, the number of entries in each stored anchor

	lost atomic.Pointer[[]verify.Loss] // the lost logs that Run's last check found

	anchored     chan struct{} // closed when Run has stored its first anchor
	anchoredOnce sync.Once
}

// NewAnchorStore returns a store in the cluster's replicated state.
func NewAnchorStore(db *kv.DB) *AnchorStore {
	return &AnchorStore{db: db, sizes: map[verify.Origin][]uint64{}, anchored: make(chan struct{})}
}

func anchorKey(o verify.Origin, size uint64) kv.Key {
	return kv.K(anchorKind, o.Node, hex.EncodeToString(o.Log[:]), fmt.Sprintf("%020d", size))
}

// logKey returns the key of a log's record of this kind, or the prefix of its records.
func logKey(kind string, o verify.Origin) kv.Key {
	return kv.K(kind, o.Node, hex.EncodeToString(o.Log[:]))
}

// nodePrefix returns the prefix of a node's records of this kind, or that of all nodes if node is empty.
func nodePrefix(kind, node string) kv.Key {
	if node == "" {
		return kv.K(kind)
	}
	return kv.K(kind, node)
}

// Put stores an anchor and deletes old anchors that are no longer needed (see KeptAnchors). It refuses an anchor that
// contradicts a stored one: verify.ErrRewritten if an anchor of the same size has another root, verify.ErrTruncated if the
// anchor is smaller than the latest. Other errors are those of the replicated store.
func (s *AnchorStore) Put(ctx context.Context, a verify.Anchor) error {
	value, err := a.MarshalBinary()
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	sizes, err := s.storedSizes(ctx, a.Origin)
	if err != nil {
		return err
	}
	if !slices.Contains(sizes, a.Size) {
		sizes = append(slices.Clone(sizes), a.Size)
		slices.Sort(sizes)
	}
	keep, drop := selectAnchorsToKeep(sizes, KeptAnchors)
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		latest, err := latestAnchor(tx, a.Origin)
		if err != nil {
			return err
		}
		if latest != nil {
			if err := checkAnchorOrder(*latest, a); err != nil {
				return err
			}
		}
		tx.Put(anchorKey(a.Origin, a.Size), value)
		if latest == nil || latest.Size < a.Size {
			tx.SetWatermark(logKey(latestKind, a.Origin), a.Size, value)
		}
		for _, size := range drop {
			tx.Delete(anchorKey(a.Origin, size))
		}
		present, err := currentLogOrigin(tx, a.Origin.Node)
		if err != nil || present == a.Origin.String() {
			return err
		}
		tx.Put(kv.K(presentKind, a.Origin.Node), []byte(a.Origin.String()))
		return prunePreviousLogAnchors(tx, present)
	})
	if err != nil {
		delete(s.sizes, a.Origin) // the change may have been made or not, so read the sizes again
		return err
	}
	s.sizes[a.Origin] = keep
	return nil
}

// currentLogOrigin returns the origin (name) of the log that a node writes now, or "" if the node has never stored an anchor.
func currentLogOrigin(tx *kv.Tx, node string) (string, error) {
	value, _, err := tx.Get(kv.K(presentKind, node))
	if errors.Is(err, kv.ErrNotFound) {
		return "", nil
	}
	return string(value), err
}

// latestAnchor returns the latest anchor of a log, or nil if there is none.
func latestAnchor(tx *kv.Tx, o verify.Origin) (*verify.Anchor, error) {
	_, err := tx.Watermark(logKey(latestKind, o)) // an update runs again if it changes
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return nil, err
	}
	latest, err := addLatestAnchors(tx, logKey(latestKind, o), nil)
	if len(latest) == 0 {
		return nil, err
	}
	return &latest[0], nil
}

// checkAnchorOrder returns an error if anchor a contradicts the stored anchor: if a is smaller, or has the same size but another root
// hash.
func checkAnchorOrder(stored, a verify.Anchor) error {
	switch {
	case stored.Size > a.Size:
		return &verify.Fault{Kind: verify.ErrTruncated, From: a.Size, To: stored.Size, Detail: "the cluster has a later anchor of this log"}
	case stored.Size == a.Size && stored.Root != a.Root:
		return &verify.Fault{Kind: verify.ErrRewritten, To: a.Size, Detail: "the cluster has an anchor of this size with another root hash"}
	}
	return nil
}

// storedSizes returns the sizes of a log's stored anchors. Put remembers them, so that not every call reads all anchors. The
// caller holds mu.
func (s *AnchorStore) storedSizes(ctx context.Context, o verify.Origin) ([]uint64, error) {
	if sizes, ok := s.sizes[o]; ok {
		return sizes, nil
	}
	return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]uint64, error) { return anchoredLogSizes(tx, o) })
}

// prunePreviousLogAnchors deletes most anchors of the log that a node wrote before its current one. The rest are enough to check a copy of
// that log.
func prunePreviousLogAnchors(tx *kv.Tx, former string) error {
	if former == "" {
		return nil
	}
	origin, err := verify.ParseOrigin(former)
	if err != nil {
		return err
	}
	sizes, err := anchoredLogSizes(tx, origin)
	if err != nil {
		return err
	}
	_, drop := selectAnchorsToKeep(sizes, keptOfPrevious)
	for _, size := range drop {
		tx.Delete(anchorKey(origin, size))
	}
	return nil
}

// anchoredLogSizes returns the number of entries that the log had at each of its anchors (checkpoints stored in the cluster), in ascending order.
func anchoredLogSizes(tx *kv.Tx, o verify.Origin) (sizes []uint64, err error) {
	anchors, err := anchorsOf(tx, logKey(anchorKind, o))
	for _, a := range anchors {
		sizes = append(sizes, a.Size)
	}
	return sizes, err
}

// selectAnchorsToKeep splits the ascending sizes into those to keep and those to delete. It keeps the given number of the newest, and the
// first one at or above each power of two.
func selectAnchorsToKeep(sizes []uint64, kept int) (keep, drop []uint64) {
	newest := max(0, len(sizes)-kept)
	for i, size := range sizes {
		first := i == 0 || bits.Len64(size) > bits.Len64(sizes[i-1])
		if i >= newest || first {
			keep = append(keep, size)
		} else {
			drop = append(drop, size)
		}
	}
	return keep, drop
}

// List returns the anchors of a node's logs, or those of all nodes if node is empty, sorted by node, log and size. Call the
// database's Barrier first if the newest anchors must be included.
func (s *AnchorStore) List(ctx context.Context, node string) (anchors []verify.Anchor, err error) {
	err = s.db.View(ctx, func(tx *kv.Tx) (err error) {
		if anchors, err = anchorsOf(tx, nodePrefix(anchorKind, node)); err == nil {
			anchors, err = addLatestAnchors(tx, nodePrefix(latestKind, node), anchors)
		}
		return err
	})
	sortAnchors(anchors)
	return anchors, err
}

// addLatestAnchors adds each log's latest anchor to anchors if it is missing. It reads that anchor from a watermark, a record that can only advance.
// An attacker who controls a node can delete stored anchors, but cannot delete a watermark.
func addLatestAnchors(tx *kv.Tx, prefix kv.Key, anchors []verify.Anchor) ([]verify.Anchor, error) {
	err := readWatermarks(tx, prefix, func(value []byte) (kv.Key, uint64, error) {
		var latest verify.Anchor
		if err := latest.UnmarshalBinary(value); err != nil {
			return kv.Key{}, 0, err
		}
		isLatest := func(a verify.Anchor) bool {
			return a.Origin == latest.Origin && a.Size == latest.Size && a.Root == latest.Root
		}
		if !slices.ContainsFunc(anchors, isLatest) {
			anchors = append(anchors, latest)
		}
		return logKey(latestKind, latest.Origin), latest.Size, nil
	})
	if err != nil {
		return nil, fmt.Errorf("read the latest audit log anchors: %w", err)
	}
	return anchors, nil
}

// ErrForged means that a member has raised a watermark, but stored the data of a shorter or another log in it.
var ErrForged = problem.Public(problem.IllegalState, "the cluster's record of an audit log is forged",
	problem.Hint("treat this as a break-in at a node, and restore a backup from before it"))

func readWatermarks(tx *kv.Tx, prefix kv.Key, decode func([]byte) (kv.Key, uint64, error)) error {
	err := tx.ReadWatermarks(prefix, decode)
	if errors.Is(err, kv.ErrForgedWatermark) {
		return fmt.Errorf("%w: %w", ErrForged, err)
	}
	return err
}

// anchorsOf returns the anchors below a key prefix, sorted as in List.
func anchorsOf(tx *kv.Tx, prefix kv.Key) (anchors []verify.Anchor, err error) {
	anchors, err = kvread.Collect(tx.Scan(prefix), func(item kv.Item) (a verify.Anchor, _ error) {
		if err := a.UnmarshalBinary(item.Value); err != nil {
			return a, fmt.Errorf("decode the audit log anchor %v: %w", item.Key, err)
		}
		return a, nil
	})
	sortAnchors(anchors)
	return anchors, err
}

func sortAnchors(anchors []verify.Anchor) {
	slices.SortFunc(anchors, func(a, b verify.Anchor) int {
		return cmp.Or(cmp.Compare(a.Origin.Node, b.Origin.Node), bytes.Compare(a.Origin.Log[:], b.Origin.Log[:]), cmp.Compare(a.Size, b.Size))
	})
}
