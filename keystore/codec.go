package keystore

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"warder/internal/format"
)

// recordVersion is the first byte of an entry's record.
const recordVersion = 2

// Sizes, in bytes.
const (
	entryHead   = 1 + 2 + 2 // version, length of info, count of versions
	versionHead = 4 + 1 + 3*8 + 2
)

// size returns the size of the entry's record.
func (e Entry) size() int {
	n := entryHead + len(e.Info)
	for i := range e.Versions {
		n += versionHead + len(e.Versions[i].Info)
	}
	return n
}

// encode returns the entry's record:
//
//	version u8 | info u16+bytes | count u16 | count × version
//	version    number u32 | state u8 | created i64 | retired i64 | destroyed i64 | info u16+bytes
//
// Times are in nanoseconds since 1970 UTC; 0 means not set.
func (e Entry) encode() ([]byte, error) {
	out := append(make([]byte, 0, e.size()), recordVersion)
	out = appendInfo(out, e.Info)
	out = binary.BigEndian.AppendUint16(out, uint16(len(e.Versions)))
	for _, v := range e.Versions {
		if !v.valid() {
			return nil, fmt.Errorf("cannot store version %d of %s: a time is not between 1970 and 2262; check the node's clock", v.Number, e.Ref)
		}
		out = append(binary.BigEndian.AppendUint32(out, v.Number), byte(v.State))
		for _, at := range []time.Time{v.Created, v.Retired, v.Destroyed} {
			out = binary.BigEndian.AppendUint64(out, uint64(nanoseconds(at)))
		}
		out = appendInfo(out, v.Info)
	}
	return out, nil
}

func appendInfo(out, info []byte) []byte {
	return append(binary.BigEndian.AppendUint16(out, uint16(len(info))), info...)
}

// valid reports whether the version's times can be stored and match its state.
func (v Version) valid() bool {
	ended := v.State == Retired || v.State == Destroyed
	return v.Number != 0 && v.State >= Active && v.State <= Destroyed && fitsUnixNano(v.Created) &&
		ended == !v.Retired.IsZero() && (!ended || fitsUnixNano(v.Retired)) &&
		(v.State != Destroyed || !v.Destroyed.IsZero()) && (v.Destroyed.IsZero() || ended && fitsUnixNano(v.Destroyed))
}

// fitsUnixNano reports whether the time can be stored as nanoseconds without loss.
func fitsUnixNano(at time.Time) bool {
	const last = 1<<63/1_000_000_000 - 1 // the last second that can be stored
	return at.Unix() >= 0 && at.Unix() <= last && at.UnixNano() != 0
}

func nanoseconds(at time.Time) int64 {
	if at.IsZero() {
		return 0
	}
	return at.UnixNano()
}

func decodeTime(ns uint64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(ns)).UTC()
}

// decode decodes an entry's record. It accepts only what encode returns. The entry shares memory with the record.
func decode(ref Ref, record []byte, revision uint64) (Entry, error) {
	if len(record) > 0 && record[0] > recordVersion {
		return Entry{}, format.Unknown(fmt.Sprintf("the record of %s", ref), record[0])
	}
	r := &reader{rest: record}
	r.bad = r.uint(1) != recordVersion
	e := Entry{Ref: ref, Info: r.info(), Revision: revision}
	count := int(r.uint(2))
	if r.bad || count > MaxVersions || count*versionHead > len(r.rest) {
		return Entry{}, fmt.Errorf("%w: the record of %s is malformed", ErrDamaged, ref)
	}
	e.Versions = make([]Version, 0, count)
	for range count {
		e.Versions = append(e.Versions, r.version())
	}
	if r.bad || len(r.rest) != 0 || !e.valid() {
		return Entry{}, fmt.Errorf("%w: the record of %s has invalid versions", ErrDamaged, ref)
	}
	e.retired = e.hasRetired()
	return e, nil
}

// valid reports whether the versions are valid, sorted by number, and at most one is active.
func (e Entry) valid() bool {
	active := 0
	for i, v := range e.Versions {
		if !v.valid() || i > 0 && v.Number <= e.Versions[i-1].Number {
			return false
		}
		if v.State == Active {
			active++
		}
	}
	return active <= 1
}

// reader reads fields from the front of rest. If a field is missing or invalid, reader sets bad, and all later fields are zero.
type reader struct {
	rest []byte
	bad  bool
}

func (r *reader) take(n int) []byte {
	if r.bad || n > len(r.rest) {
		r.bad = true
		return nil
	}
	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) uint(size int) (v uint64) {
	for _, b := range r.take(size) {
		v = v<<8 | uint64(b)
	}
	return v
}

func (r *reader) info() []byte {
	n := int(r.uint(2))
	r.bad = r.bad || n > MaxInfo
	return slices.Clip(r.take(n))
}

func (r *reader) version() Version {
	return Version{
		Number: uint32(r.uint(4)), State: State(r.uint(1)),
		Created: decodeTime(r.uint(8)), Retired: decodeTime(r.uint(8)), Destroyed: decodeTime(r.uint(8)),
		Info: r.info(),
	}
}
