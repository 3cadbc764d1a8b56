package kv

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Limits of a [Batch].
const (
	MaxValueSize  = 1 << 20 // bytes of a value before encryption
	MaxBatchSize  = 4 << 20 // bytes of an encoded batch
	MaxOperations = 4096    // operations in one batch, including preconditions

	maxSealedSize    = MaxValueSize + 4<<10 // an encrypted value, with its name
	maxKeyringSize   = 64 << 10
	maxWatermarkSize = 8 << 10
	maxRows          = 12 << 10 // rows that one batch may write; Badger allows 26,214 in a transaction
	maxRowWeight     = 1 << 20  // see Batch.weight
	batchVersion     = 1
	maxBatchVersion  = 15 // versions up to this one are reserved for later releases
)

// ErrTooLarge means that a value or a transaction exceeds a size limit.
var ErrTooLarge = errors.New("too large")

var errMalformed = errors.New("malformed batch")

// Batch is the content of a log entry: preconditions, and changes that are made together or not at all. Names are blinded and
// values encrypted before they are put into a batch. The changes are made in the order Put, Delete, Add. A target may occur
// only once in Put and Delete together, and Add must not name a counter that Delete names. docs/develop/formats.md, "Batch", describes
// the encoding.
type Batch struct {
	If     []Precondition
	Put    []Put
	Delete []Target
	Add    []Add
}

// Precondition is a precondition: the row must have this revision. 0 means that the row must not exist. For a prefix, 0 means that it has
// no records.
type Precondition struct {
	Target   Target
	Revision uint64
}

// Put writes one row: a record, the sealed keyring, the floor or a watermark. For the floor, Sealed is the ID of a data key as
// 4 bytes, big-endian. For a watermark, it is a number as 8 bytes, big-endian, followed by the caller's data. A watermark is
// refused with [StatusLimit] unless its number is larger than the stored one.
type Put struct {
	Target Target
	Sealed []byte
}

// Add adds Delta to a counter, which starts at 0. The batch is refused if a positive Delta would raise the counter above Limit,
// if a negative one would lower it below Limit, or if the counter would overflow.
type Add struct {
	Target Target // its Space is SpaceCounter
	Delta  int64
	Limit  int64
}

// Encode returns the batch's bytes, or an error if the batch breaks a rule or a limit ([ErrTooLarge]). [DecodeBatch] accepts
// everything that Encode returns.
func (b *Batch) Encode() ([]byte, error) {
	if err := b.check(); err != nil {
		return nil, err
	}
	out := append(make([]byte, 0, b.size()), batchVersion)
	for _, n := range b.operationCounts() {
		out = binary.BigEndian.AppendUint16(out, uint16(n))
	}
	for _, c := range b.If {
		out = binary.BigEndian.AppendUint64(c.Target.appendTo(out), c.Revision)
	}
	for _, p := range b.Put {
		out = binary.BigEndian.AppendUint32(p.Target.appendTo(out), uint32(len(p.Sealed)))
		out = append(out, p.Sealed...)
	}
	for _, t := range b.Delete {
		out = t.appendTo(out)
	}
	for _, a := range b.Add {
		out = binary.BigEndian.AppendUint64(a.Target.appendTo(out), uint64(a.Delta))
		out = binary.BigEndian.AppendUint64(out, uint64(a.Limit))
	}
	return out, nil
}

func (b *Batch) operationCounts() [4]int {
	return [4]int{len(b.If), len(b.Put), len(b.Delete), len(b.Add)}
}

// size returns the size of the encoded batch. It is one byte too large for each target without a path.
func (b *Batch) size() int {
	const target = 2 // the space and the number of parts
	n := 1 + 2*len(b.operationCounts())
	for _, c := range b.If {
		n += target + len(c.Target.Path) + 8
	}
	for _, p := range b.Put {
		n += target + len(p.Target.Path) + 4 + len(p.Sealed)
	}
	for _, t := range b.Delete {
		n += target + len(t.Path)
	}
	for _, a := range b.Add {
		n += target + len(a.Target.Path) + 16
	}
	return n
}

// check returns an error if the batch breaks a rule that does not depend on the store's content.
func (b *Batch) check() error {
	ops := 0
	for _, n := range b.operationCounts() {
		ops += n
	}
	if ops > MaxOperations {
		return fmt.Errorf("%w: the batch has %d operations; at most %d are allowed", ErrTooLarge, ops, MaxOperations)
	}
	if n := b.size(); n > MaxBatchSize {
		return fmt.Errorf("%w: the batch has %d bytes; at most %d are allowed", ErrTooLarge, n, MaxBatchSize)
	}
	if err := b.checkTargets(); err != nil {
		return err
	}
	rows, w := b.weight()
	if rows > maxRows {
		return fmt.Errorf("%w: the batch writes %d rows; at most %d are allowed", ErrTooLarge, rows, maxRows)
	}
	if w > maxRowWeight {
		return fmt.Errorf("%w: the rows of the batch have a weight (estimated size in bytes) of %d; at most %d is allowed", ErrTooLarge, w, maxRowWeight)
	}
	return nil
}

func (b *Batch) checkTargets() error {
	for i, c := range b.If {
		if !c.Target.valid() {
			return fmt.Errorf("%w: If[%d] has an invalid target", errMalformed, i)
		}
	}
	seen := make(map[Target]struct{}, len(b.Put)+len(b.Delete))
	once := func(t Target) bool {
		_, dup := seen[t]
		seen[t] = struct{}{}
		return t.valid() && !dup
	}
	for i, p := range b.Put {
		if !once(p.Target) || !p.Target.isValidValue(p.Sealed) {
			return fmt.Errorf("%w: Put[%d] has an invalid target or value", errMalformed, i)
		}
	}
	for i, t := range b.Delete {
		if !once(t) || (t.Space != SpaceRecord && t.Space != SpaceCounter) {
			return fmt.Errorf("%w: Delete[%d] has an invalid target", errMalformed, i)
		}
	}
	for i, a := range b.Add {
		_, changed := seen[a.Target]
		if !a.Target.valid() || a.Target.Space != SpaceCounter || changed {
			return fmt.Errorf("%w: Add[%d] has an invalid target", errMalformed, i)
		}
	}
	return nil
}

// isValidValue reports whether a batch may put the value at the target.
func (t Target) isValidValue(v []byte) bool {
	switch t.Space {
	case SpaceRecord:
		return hasValidCiphertextSize(v)
	case SpaceKeyring:
		return len(v) <= maxKeyringSize
	case SpaceFloor:
		return len(v) == 4
	case SpaceWatermark:
		return len(v) >= 8 && len(v) <= maxWatermarkSize
	default:
		return false
	}
}

// weight returns the maximum number of rows that the batch writes, and their total weight. A row weighs its key, its inline value and 32 bytes.
// Both results have limits, because a whole batch must fit into one Badger transaction.
func (b *Batch) weight() (n, weight int) {
	rows := make(map[Target]int, len(b.Put)+len(b.Delete))
	write := func(t Target, value int) {
		rows[t] = rowWeight(len(t.Path), value)
		if t.Space == SpaceRecord {
			t.ancestors(func(p Target) bool { rows[p] = rowWeight(len(p.Path), 16); return true })
		}
	}
	for _, p := range b.Put {
		write(p.Target, len(p.Sealed))
	}
	for _, t := range b.Delete {
		write(t, 0)
	}
	for _, a := range b.Add {
		write(a.Target, 16)
	}
	for _, w := range rows {
		weight += w
	}
	return len(rows), weight
}

// hasValidCiphertextSize reports whether v has the size of an encrypted value.
func hasValidCiphertextSize(v []byte) bool { return len(v) >= sealOverhead && len(v) <= maxSealedSize }

func rowWeight(path, value int) int {
	return 32 + path + min(value, inlineValue)
}
