package kv

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
)

// SetWatermark stores a number that may only increase, together with data of the caller. Neither is encrypted. Every member
// refuses a change that would lower, repeat or delete a watermark, even if a faulty member proposes it. Update then returns
// [ErrLimit].
func (tx *Tx) SetWatermark(k Key, number uint64, data []byte) {
	t, err := tx.target(SpaceWatermark, k)
	if err == nil && 8+len(data) > maxWatermarkSize {
		err = fmt.Errorf("%w: the watermark's data has %d bytes; at most %d are allowed", ErrTooLarge, len(data), maxWatermarkSize-8)
	}
	if err != nil {
		tx.fail(err)
		return
	}
	tx.write(t, &pendingWrite{sealed: append(binary.BigEndian.AppendUint64(nil, number), data...)})
}

// Watermark returns the data that was stored with a watermark before this Tx, or [ErrNotFound].
func (tx *Tx) Watermark(k Key) (data []byte, err error) {
	t, err := tx.target(SpaceWatermark, k)
	if err != nil {
		return nil, err
	}
	r, err := tx.read(t)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, ErrNotFound
	}
	return bytes.Clone(r[16:]), nil
}

// Watermarks yields the data of all watermarks at or below a key, as it was before this Tx. Unlike after other reads, Update
// does not run the transaction again if one of these watermarks changes meanwhile. The sequence ends after an error.
func (tx *Tx) Watermarks(prefix Key) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		t, err := tx.target(SpaceWatermark, prefix)
		if err == nil {
			err = tx.view.each(t.rowKey(), t.rowKey(), func(_ []byte, r row) error {
				if !yield(bytes.Clone(r[16:]), nil) {
					return errStop
				}
				return nil
			})
		}
		if err != nil && !errors.Is(err, errStop) {
			yield(nil, err)
		}
	}
}

// ErrForgedWatermark means that a watermark has the data of another key or number.
var ErrForgedWatermark = errors.New("a faulty member has stored a watermark whose data belongs to another key or number")

// ReadWatermarks is like [Tx.Watermarks], but also checks the data, which the members do not protect. decode returns the key and the number
// to which the data belongs. If these are not the watermark's, ReadWatermarks returns [ErrForgedWatermark].
func (tx *Tx) ReadWatermarks(prefix Key, decode func(data []byte) (Key, uint64, error)) error {
	t, err := tx.target(SpaceWatermark, prefix)
	if err != nil {
		return err
	}
	return tx.view.each(t.rowKey(), t.rowKey(), func(rowKey []byte, r row) error {
		key, number, err := decode(bytes.Clone(r[16:]))
		if err != nil {
			return err
		}
		claimed, err := tx.target(SpaceWatermark, key)
		if err != nil {
			return err
		}
		if stored := binary.BigEndian.Uint64(r[8:]); stored != number || !bytes.Equal(claimed.rowKey(), rowKey) {
			return fmt.Errorf("%w: it has the number %d, and the data of %q at %d", ErrForgedWatermark, stored, key.Parts(), number)
		}
		return nil
	})
}
