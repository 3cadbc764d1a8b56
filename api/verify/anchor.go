package verify

import (
	"encoding/binary"
	"fmt"
	"time"
)

const (
	anchorVersion = 1
	// MaxAnchor is the largest size of an encoded anchor in bytes.
	MaxAnchor = MaxCheckpoint + 128
)

// MarshalBinary encodes the anchor for storage in the cluster's replicated state.
func (a *Anchor) MarshalBinary() ([]byte, error) {
	w := writer{}
	w.writeUint8(anchorVersion)
	w.writeText(&fieldNode, a.Origin.Node)
	w.b = append(w.b, a.Origin.Log[:]...)
	w.writeUint64(a.Size)
	w.b = append(w.b, a.Root[:]...)
	w.writeTime(a.Time)
	if len(a.Note) > MaxCheckpoint {
		w.fail(fieldError("anchor", "the checkpoint is longer than 4 KiB"))
	}
	if w.err != nil {
		return nil, w.err
	}
	w.b = binary.BigEndian.AppendUint16(w.b, uint16(len(a.Note)))
	return append(w.b, a.Note...), nil
}

// UnmarshalBinary decodes the encoding of MarshalBinary. It returns [ErrBadRecord] for anything else.
func (a *Anchor) UnmarshalBinary(data []byte) error {
	d := reader{b: data}
	if version := d.readUint8(); d.err == nil && version != anchorVersion {
		return fieldError("anchor", fmt.Sprintf("unsupported version %d; use a newer warder", version))
	}
	read := Anchor{Origin: Origin{Node: d.readText(&fieldNode)}}
	var n uint16
	d.expect(d.b.CopyBytes(read.Origin.Log[:]) && d.b.ReadUint64(&read.Size) && d.b.CopyBytes(read.Root[:]))
	read.Time = time.Unix(0, int64(d.readUint64())).UTC()
	if d.expect(d.b.ReadUint16(&n)); d.err != nil {
		return d.err
	}
	if n > MaxCheckpoint || int(n) != len(d.b) {
		return fieldError("anchor", "the checkpoint's length is wrong")
	}
	if err := checkTimeRange(read.Time); err != nil {
		return err
	}
	read.Note = append([]byte(nil), d.b...)
	*a = read
	return nil
}
