package kv

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"golang.org/x/crypto/cryptobyte"

	"warder/internal/format"
)

const (
	stateVersion  = 1
	stateSize     = 1 + 8 + 4 + 8 + 8 + 16 + 32 // plus 32 if an entry is partially applied
	partialOffset = 1 + 8                       // offset of the field partial in the encoded state
	stateDomain   = "warder kv state 1\x00"
)

// storeSummary is the store's state: its log position, row count and hash. It is a row of the store, written in the same transaction as every change. The mark
// file and each snapshot contain it too. docs/develop/formats.md, "State", describes the encoding.
type storeSummary struct {
	index    uint64      // index of the last log entry that was applied, completely or partially
	partial  uint32      // how many batches of that entry were applied; 0 means all
	revision uint64      // the last revision, which is also the number of accepted batches
	rows     uint64      // the number of rows, without the state's own row
	lineage  [16]byte    // the start of the first accepted batch's hash; identifies the cluster
	sum      runningHash // the running hash of the rows
	before   [32]byte    // the state hash before the partially applied entry; unused if partial is 0
}

// addRow includes a row in the row count and the running hash.
func (s *storeSummary) addRow(key []byte, r row) {
	s.rows++
	s.sum.add(rowDigest(key, r))
}

// applied returns the index of the last log entry that was applied completely.
func (s storeSummary) applied() uint64 {
	if s.partial != 0 {
		return s.index - 1
	}
	return s.index
}

// setPartiallyApplied records that n batches of the entry were applied so far. written is the state before this change.
func (s *storeSummary) setPartiallyApplied(written storeSummary, n int) {
	s.partial = uint32(n)
	_, s.before = written.lastCompleteEntry()
}

// hasApplied reports whether the entry at index was applied completely.
func (s storeSummary) hasApplied(index uint64) bool { return index <= s.applied() }

// appliedBatches returns how many of the n batches in the entry at index were applied.
func (s storeSummary) appliedBatches(index uint64, n int) int {
	switch {
	case s.hasApplied(index):
		return n
	case index == s.index:
		return min(n, int(s.partial))
	default:
		return 0
	}
}

// checkNextEntry returns an error if the entry at index, with n batches, cannot be applied next. After a partially applied entry,
// only the same entry can follow.
func (s storeSummary) checkNextEntry(index uint64, n int) error {
	switch {
	case s.partial == 0:
		return nil
	case index != s.index:
		return fmt.Errorf("cannot apply log entry %d yet: only %d batches of entry %d were applied", index, s.partial, s.index)
	case n <= int(s.partial):
		return fmt.Errorf("entry %d has %d batches in the log, but had more when it was partially applied", index, n)
	}
	return nil
}

// olderThan reports whether s is at an earlier log position than other.
func (s storeSummary) olderThan(other storeSummary) bool {
	if s.index != other.index {
		return s.index < other.index
	}
	return s.partial != 0 && (other.partial == 0 || s.partial < other.partial)
}

func (s storeSummary) appendTo(b []byte) []byte {
	b = append(b, stateVersion)
	b = binary.BigEndian.AppendUint64(b, s.index)
	b = binary.BigEndian.AppendUint32(b, s.partial)
	b = binary.BigEndian.AppendUint64(b, s.revision)
	b = binary.BigEndian.AppendUint64(b, s.rows)
	b = append(b, s.lineage[:]...)
	b = s.sum.appendTo(b)
	if s.partial != 0 {
		b = append(b, s.before[:]...)
	}
	return b
}

// checkStateVersion returns format.ErrUnknown if encoded begins with a state of another version. Verify its checksum first.
func checkStateVersion(encoded []byte) error {
	if len(encoded) > 0 && encoded[0] != stateVersion {
		return format.Unknown("the store's state", encoded[0])
	}
	return nil
}

func (s *storeSummary) read(in *cryptobyte.String) bool {
	var version uint8
	var sum []byte
	if !in.ReadUint8(&version) || version != stateVersion || !in.ReadUint64(&s.index) || !in.ReadUint32(&s.partial) ||
		!in.ReadUint64(&s.revision) || !in.ReadUint64(&s.rows) || !in.CopyBytes(s.lineage[:]) || !in.ReadBytes(&sum, 32) {
		return false
	}
	s.sum = decodeRunningHash(sum)
	return s.partial == 0 || in.CopyBytes(s.before[:])
}

// encodeRow returns the content of the state's row: the encoded state and its SHA-256.
func (s storeSummary) encodeRow() []byte {
	b := s.appendTo(make([]byte, 0, stateSize+2*sha256.Size))
	d := sha256.Sum256(b)
	return append(b, d[:]...)
}

func parseStateRow(b []byte) (storeSummary, error) {
	n := len(b) - sha256.Size
	if n < stateSize {
		return storeSummary{}, fmt.Errorf("%w: the state row has an invalid size of %d bytes", ErrDamaged, len(b))
	}
	if d := sha256.Sum256(b[:n]); !bytes.Equal(d[:], b[n:]) {
		return storeSummary{}, fmt.Errorf("%w: the state row does not match its hash", ErrDamaged)
	}
	if err := checkStateVersion(b); err != nil {
		return storeSummary{}, err
	}
	var s storeSummary
	if in := cryptobyte.String(b[:n]); !s.read(&in) || !in.Empty() {
		return storeSummary{}, fmt.Errorf("%w: the state row is malformed", ErrDamaged)
	}
	return s, nil
}

// lastCompleteEntry returns the index of the last entry that was applied completely, and the state hash after it. The rows of a
// partially applied entry do not count, because other members may split the same entry differently.
func (s storeSummary) lastCompleteEntry() (index uint64, hash [32]byte) {
	if s.partial != 0 {
		return s.applied(), s.before
	}
	return s.applied(), s.hash()
}

// hash returns the state hash. Members with the same rows have the same state hash, no matter how batches were grouped into
// entries.
func (s storeSummary) hash() [32]byte {
	b := append(make([]byte, 0, 96), stateDomain...)
	b = append(b, s.lineage[:]...)
	b = binary.BigEndian.AppendUint64(b, s.revision)
	b = binary.BigEndian.AppendUint64(b, s.rows)
	return sha256.Sum256(s.sum.appendTo(b))
}
