package audit

import (
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
)

// Hashes are some of a tree's hashes, by their tlog.StoredHashIndex.
type Hashes map[int64]verify.Hash

// ProveGrowth returns the proof that the log at the size to continues the log at the size from (RFC 6962, section 2.1.2). It also returns the
// hashes that it has read. With those as kept, a later call with the same from works although the log has deleted entries up to to.
func (l *Log) ProveGrowth(from, to uint64, kept Hashes) (proof []verify.Hash, read Hashes, err error) {
	if from == 0 {
		return nil, nil, nil
	}
	read = Hashes{}
	start := l.Start()
	ofStart := verify.EdgeIndexes(start.Index)
	proof, err = tlog.ProveTree(int64(to), int64(from), tlog.HashReaderFunc(func(indexes []int64) ([]verify.Hash, error) {
		hashes := make([]verify.Hash, len(indexes))
		for i, index := range indexes {
			if hash, isKept := kept[index]; isKept {
				hashes[i] = hash
			} else if at := slices.Index(ofStart, index); at >= 0 {
				hashes[i] = start.Hashes[at]
			} else if err := l.hashes.read(index, hashes[i:i+1]); err != nil {
				return nil, err
			}
			if hashes[i] == (verify.Hash{}) {
				return nil, fmt.Errorf("%w: the log now begins with entry %d", ErrDeleted, l.Start().Index)
			}
			read[index] = hashes[i]
		}
		return hashes, nil
	}))
	return proof, read, err
}
