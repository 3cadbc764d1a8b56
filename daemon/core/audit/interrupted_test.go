package audit

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

var testLogID = [8]byte{1, 2, 3}

// randomGroup returns a group with random records, as it is written to disk.
func randomGroup(random *rand.Rand, first uint64, records int) []byte {
	g := newGroup(first)
	for i := range records {
		leaf := make([]byte, 200+random.IntN(400))
		for j := range leaf {
			leaf[j] = byte(1 + random.IntN(250))
		}
		clear(leaf[len(leaf)-random.IntN(3):]) // a record can end with zeros, because its last field is a port
		g.add(first+uint64(i), leaf, [32]byte{}, crc32.Checksum(leaf, castagnoli))
	}
	g.addFooter(testLogID, treeHead{first + uint64(records), [32]byte(bytes.Repeat([]byte{9}, 32))})
	return g.frames
}

// classify reads a group at the given offset of a segment, as findEnd does. It reports whether the group is complete, and if
// not, whether its write was interrupted.
func classify(tail []byte, offset int64, first uint64) (complete, interrupted bool) {
	at := entryOffset{first, offset}
	r := &segmentReader{from: bytes.NewReader(tail), logID: testLogID, at: at, group: at, wholeGroup: true, leaf: make([]byte, 1<<16)}
	for {
		err := r.next(func(frame) error { return nil }, func(footer, entryOffset) error { complete = true; return nil })
		if complete {
			return true, false
		}
		if invalid, ok := errors.AsType[*invalidDataError](err); ok {
			return false, isInterruptedWrite(bytes.TrimRight(tail, "\x00"), offset, invalid.offset-offset, testLogID)
		}
	}
}

// TestInterruptedWriteIsRecognized writes groups without some of their sectors, or without their end.
func TestInterruptedWriteIsRecognized(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		offset := int64(random.IntN(3000))
		group := randomGroup(random, 7, 1+random.IntN(8))
		tail := append(bytes.Clone(group), make([]byte, 4096)...)
		if random.IntN(2) == 0 {
			clear(tail[random.IntN(len(group)):])
		}
		for at := int64(0); at < int64(len(group)); at += sectorSize - (offset+at)%sectorSize {
			if random.IntN(3) == 0 {
				clear(tail[at:min(at+sectorSize-(offset+at)%sectorSize, int64(len(tail)))])
			}
		}
		if complete, interrupted := classify(tail, offset, 7); complete != bytes.Equal(tail[:len(group)], group) || !complete && !interrupted {
			t.Fatalf("a group of %d bytes at offset %d: complete %v, interrupted %v", len(group), offset, complete, interrupted)
		}
	}
}

// TestDamageIsNoInterruptedWrite flips bits in complete groups, and writes another group after an incomplete one. One case
// cannot be distinguished: if a sector has only the first three bytes of a group, and these are zeros, a changed bit there
// looks like a missing sector.
func TestDamageIsNoInterruptedWrite(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 1000 {
		offset := int64(random.IntN(3000))
		group := randomGroup(random, 7, 1+random.IntN(8))
		tail := append(bytes.Clone(group), make([]byte, 4096)...)
		tail[random.IntN(len(group))] ^= 1 << random.IntN(8)
		ambiguous := sectorSize-offset%sectorSize == 3 && binary.BigEndian.Uint32(group) < 256
		if complete, interrupted := classify(tail, offset, 7); complete || interrupted && !ambiguous {
			t.Fatalf("a group of %d bytes at offset %d with a changed bit: complete %v, interrupted %v", len(group), offset, complete, interrupted)
		}
		tail = append(bytes.Clone(group), randomGroup(random, 20, 2)...)
		from := random.IntN(len(group))
		clear(tail[from : from+1+random.IntN(len(group)-from)])
		if bytes.Equal(tail[:len(group)], group) {
			continue // these bytes were zeros before
		}
		if complete, interrupted := classify(tail, offset, 7); complete || interrupted {
			t.Fatalf("an incomplete group before another one at %d: complete %v, interrupted %v", offset+int64(len(group)), complete, interrupted)
		}
	}
}
