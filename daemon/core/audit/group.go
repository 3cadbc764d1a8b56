package audit

import (
	"encoding/binary"
	"hash/crc32"

	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
)

// group is a set of records that are written with one fsync. On disk, it has a frame for each record, and a footer.
type group struct {
	first   uint64 // index of its first record
	frames  []byte
	leaves  []verify.Hash // the records' hashes in the tree
	offsets []entryOffset // offsets of some entries, relative to the group
	times   timeRange
	waiters int           // how many callers wait until the group is on disk
	taken   chan struct{} // closed when the group accepts no more records
	done    chan struct{} // closed when the group is on disk or has failed
	err     error         // set before done is closed
}

func newGroup(first uint64) *group {
	return &group{first: first, times: emptyTimeRange(), taken: make(chan struct{}), done: make(chan struct{})}
}

// maxSpare limits the size of a buffer that is kept for the next group, in bytes.
const maxSpare = 256 << 10

// reusableBuffers returns a written group's buffers for the next group, unless they are very large.
func (g *group) reusableBuffers() group {
	if cap(g.frames) > maxSpare {
		return group{}
	}
	return group{frames: g.frames[:0], leaves: g.leaves[:0]}
}

// add appends an encoded record (leaf) to the group. hash is the record's Merkle tree hash, and sum is its CRC-32C.
func (g *group) add(index uint64, leaf []byte, hash verify.Hash, sum uint32) {
	if index%indexEvery == 0 {
		g.offsets = append(g.offsets, entryOffset{index, int64(len(g.frames))})
	}
	g.frames = binary.BigEndian.AppendUint32(g.frames, uint32(len(leaf)))
	g.frames = binary.BigEndian.AppendUint32(g.frames, frameChecksum(sum, index))
	g.frames = append(g.frames, leaf...)
	g.leaves = append(g.leaves, hash)
	g.times = g.times.withLeaf(leaf)
}

// frameChecksum adds the entry's index to the checksum of its leaf, so that a frame which was moved or copied has a wrong checksum.
func frameChecksum(leafSum uint32, index uint64) uint32 {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], index)
	return crc32.Update(leafSum, castagnoli, b[:])
}

func (g *group) addFooter(logID [8]byte, head treeHead) {
	g.frames = footer{head, uint32(len(g.frames))}.append(g.frames, logID)
}

// footer is the end of a group. It shows that the group is complete. On disk it is
//
//	0xFFFFFFFF u32 | crc u32 | size u64 | root 32 | bytes u32 | "WEND"
//
// The first field is where a frame has its size. The checksum is CRC-32C(log ID || everything after it). The last byte is not
// zero, so that a missing end of a group can be detected.
type footer struct {
	treeHead        // number of entries and root hash of the whole log after the group
	bytes    uint32 // the size of the group's frames
}

const (
	footerTag  = 0xFFFFFFFF
	footerSize = 8 + 8 + tlog.HashSize + 4 + 4
	footerEnd  = "WEND"
)

func (f footer) append(b []byte, logID [8]byte) []byte {
	start := len(b)
	b = binary.BigEndian.AppendUint32(b, footerTag)
	b = binary.BigEndian.AppendUint32(b, 0)
	b = binary.BigEndian.AppendUint64(b, f.size)
	b = append(b, f.root[:]...)
	b = binary.BigEndian.AppendUint32(b, f.bytes)
	b = append(b, footerEnd...)
	binary.BigEndian.PutUint32(b[start+4:], footerChecksum(logID, b[start+8:]))
	return b
}

func footerChecksum(logID [8]byte, rest []byte) uint32 {
	return crc32.Update(crc32.Checksum(logID[:], castagnoli), castagnoli, rest)
}

// decodeFooter decodes a footer at the start of b. ok is false if there is no valid one.
func decodeFooter(b []byte, logID [8]byte) (f footer, ok bool) {
	if len(b) < footerSize {
		return footer{}, false
	}
	b = b[:footerSize]
	if binary.BigEndian.Uint32(b) != footerTag || string(b[footerSize-len(footerEnd):]) != footerEnd ||
		binary.BigEndian.Uint32(b[4:]) != footerChecksum(logID, b[8:]) {
		return footer{}, false
	}
	f.size = binary.BigEndian.Uint64(b[8:])
	copy(f.root[:], b[16:])
	f.bytes = binary.BigEndian.Uint32(b[16+tlog.HashSize:])
	return f, true
}
