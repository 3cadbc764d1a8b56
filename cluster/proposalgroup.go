package cluster

import (
	"encoding/binary"
	"errors"

	"warder/internal/format"
)

// The data of a Raft entry is a group of proposals:
//
//	version u8 = 1 | count u32 | count x length u32 | the proposals' bytes
//
// A new leader proposes an empty group, because it can commit older entries only together with one of its own term.
const (
	groupVersion    = 1
	groupHeaderSize = 5
)

var errMalformedGroup = errors.New("malformed data in a Raft entry")

func encodeGroup(entries [][]byte) []byte {
	size := groupHeaderSize + 4*len(entries)
	for _, entry := range entries {
		size += len(entry)
	}
	out := append(make([]byte, 0, size), groupVersion)
	out = binary.BigEndian.AppendUint32(out, uint32(len(entries)))
	for _, entry := range entries {
		out = binary.BigEndian.AppendUint32(out, uint32(len(entry)))
	}
	for _, entry := range entries {
		out = append(out, entry...)
	}
	return out
}

// decodeGroup returns the proposals in data, without copying them.
func decodeGroup(data []byte) ([][]byte, error) {
	if len(data) > 0 && data[0] > groupVersion {
		return nil, format.Unknown("the data of a Raft entry", data[0])
	}
	if len(data) < groupHeaderSize || data[0] != groupVersion {
		return nil, errMalformedGroup
	}
	count := int(binary.BigEndian.Uint32(data[1:]))
	lengths := data[groupHeaderSize:]
	if count > maxGroupEntries || len(lengths) < 4*count {
		return nil, errMalformedGroup
	}
	rest := lengths[4*count:]
	entries := make([][]byte, count)
	for i := range entries {
		length := uint64(binary.BigEndian.Uint32(lengths[4*i:]))
		if length > uint64(len(rest)) {
			return nil, errMalformedGroup
		}
		entries[i], rest = rest[:length:length], rest[length:]
	}
	if len(rest) != 0 {
		return nil, errMalformedGroup
	}
	return entries, nil
}
