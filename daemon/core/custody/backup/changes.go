package backup

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"warder/api/archive"
	"warder/cluster"
)

// maxChangeSize limits an encoded Raft entry, in bytes. Real entries are much smaller.
const maxChangeSize = 64 << 20

// changeHeader begins each Raft entry in a backup. All numbers are big-endian.
//
//	index u64 | time i64 | size of the rest u32 | for each batch: size u32 | batch
type changeHeader struct {
	Index uint64
	Time  int64 // nanoseconds since 1970
	Size  uint32
}

func writeChange(w io.Writer, change cluster.Change) error {
	var batches []byte
	for _, batch := range change.Batches {
		batches = append(binary.BigEndian.AppendUint32(batches, uint32(len(batch))), batch...)
	}
	if err := binary.Write(w, binary.BigEndian, changeHeader{change.Index, change.Time.UnixNano(), uint32(len(batches))}); err != nil {
		return err
	}
	_, err := w.Write(batches)
	return err
}

var errMalformedChange = fmt.Errorf("%w: a Raft entry is malformed", archive.ErrDamaged)

// readChange returns the next entry, or io.EOF after the last one.
func readChange(r io.Reader) (cluster.Change, error) {
	var header changeHeader
	if err := binary.Read(r, binary.BigEndian, &header); errors.Is(err, io.ErrUnexpectedEOF) || header.Size > maxChangeSize {
		return cluster.Change{}, errMalformedChange
	} else if err != nil {
		return cluster.Change{}, err
	}
	rest, err := io.ReadAll(io.LimitReader(r, int64(header.Size)))
	if err != nil {
		return cluster.Change{}, err
	}
	if len(rest) != int(header.Size) {
		return cluster.Change{}, errMalformedChange
	}
	change := cluster.Change{Index: header.Index, Time: time.Unix(0, header.Time).UTC()}
	for len(rest) > 0 {
		if len(rest) < 4 || int(binary.BigEndian.Uint32(rest)) > len(rest)-4 {
			return cluster.Change{}, errMalformedChange
		}
		end := 4 + int(binary.BigEndian.Uint32(rest))
		change.Batches, rest = append(change.Batches, rest[4:end]), rest[end:]
	}
	return change, nil
}

// allChanges yields the entries in a part of a backup. The sequence ends after an error.
func allChanges(part io.Reader) iter.Seq2[cluster.Change, error] {
	return func(yield func(cluster.Change, error) bool) {
		for r := bufio.NewReader(part); ; {
			change, err := readChange(r)
			if errors.Is(err, io.EOF) {
				return
			}
			if !yield(change, err) || err != nil {
				return
			}
		}
	}
}

// changesUntil is [allChanges], but ends before the first entry after until. made is the time of the backup. An entry that is dated clearly
// after that comes from a wrong clock. It is included only if a following entry is.
func changesUntil(part io.Reader, until, made time.Time) iter.Seq2[cluster.Change, error] {
	const tolerance = 5 * time.Minute
	return func(yield func(cluster.Change, error) bool) {
		var waiting []cluster.Change
		for change, err := range allChanges(part) {
			if err != nil {
				yield(change, err)
				return
			}
			waiting = append(waiting, change)
			if change.Time.Sub(made) > tolerance {
				continue
			}
			if change.Time.After(until) {
				return
			}
			for _, due := range waiting {
				if !yield(due, nil) {
					return
				}
			}
			waiting = nil
		}
	}
}
