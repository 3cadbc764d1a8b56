package kv

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"io"
)

const (
	snapshotMagic = "WDRSNAP1"
	maxRowKey     = 1 + MaxParts*blindSize
	maxRowSize    = 8 + maxSealedSize
)

// Snapshot is a consistent view of the whole store. The caller must close it.
type Snapshot struct {
	view  *view
	state storeSummary
}

// Snapshot returns a snapshot of everything that was applied. It does not block later changes. It first writes a mark, so that
// [OpenStore] never again accepts a store without the snapshot's content. The log may therefore delete the entries up to
// [Snapshot.Index].
func (s *Store) Snapshot() (*Snapshot, error) {
	s.write.Lock()
	defer s.write.Unlock()
	if err := s.FlushAndWriteMark(); err != nil {
		return nil, err
	}
	v, err := s.view()
	if err != nil {
		return nil, err
	}
	return &Snapshot{view: v, state: s.state}, nil
}

// Index returns the index of the last log entry that the snapshot includes completely.
func (p *Snapshot) Index() uint64 { return p.state.applied() }

// StateHash returns the state hash at [Snapshot.Index].
func (p *Snapshot) StateHash() [32]byte {
	_, hash := p.state.lastCompleteEntry()
	return hash
}

// Close releases the snapshot. It can be called more than once.
func (p *Snapshot) Close() error {
	if p.view != nil {
		p.view.release()
		p.view = nil
	}
	return nil
}

// WriteTo writes the snapshot to w. It returns [ErrDamaged] if the rows do not match the store's running hash, so that damage
// does not spread to other members. docs/formats.md, "Snapshot", describes the encoding.
func (p *Snapshot) WriteTo(w io.Writer) (int64, error) {
	if p.view == nil {
		return 0, ErrClosed
	}
	out := newHashWriter(w)
	err := recoverAsDamaged(func() error { return p.write(out) })
	return out.written, err
}

func (p *Snapshot) write(out *hashWriter) error {
	out.Write(p.state.appendTo([]byte(snapshotMagic)))
	var rows uint64
	var total runningHash
	err := p.view.each(nil, nil, func(key []byte, r row) error {
		rows++
		total.add(rowDigest(key, r))
		head := binary.BigEndian.AppendUint16(make([]byte, 0, 6), uint16(len(key)))
		out.Write(binary.BigEndian.AppendUint32(head, uint32(len(r))))
		out.Write(key)
		_, err := out.Write(r)
		return err
	})
	if err != nil {
		return fmt.Errorf("write snapshot at log index %d: %w", p.Index(), err)
	}
	if rows != p.state.rows || total != p.state.sum {
		return fmt.Errorf("%w: cannot write a snapshot at log index %d, because the rows in %s do not match the stored hash",
			ErrDamaged, p.Index(), p.view.onDisk.gen.dir)
	}
	return out.finish()
}

// hashWriter buffers, counts and hashes what is written. After an error, all later writes return the same error.
type hashWriter struct {
	buf     *bufio.Writer
	hash    hash.Hash
	written int64
}

func newHashWriter(w io.Writer) *hashWriter {
	out := &hashWriter{hash: sha256.New()}
	out.buf = bufio.NewWriterSize(countingWriter{w, &out.written}, 256<<10)
	return out
}

func (w *hashWriter) Write(b []byte) (int, error) {
	w.hash.Write(b)
	return w.buf.Write(b)
}

// finish writes the end marker and the hash of everything before it.
func (w *hashWriter) finish() error {
	w.Write([]byte{0, 0})
	if _, err := w.buf.Write(w.hash.Sum(nil)); err != nil {
		return err
	}
	return w.buf.Flush()
}

type countingWriter struct {
	w io.Writer
	n *int64
}

func (c countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	*c.n += int64(n)
	return n, err
}
