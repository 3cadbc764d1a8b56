package kv

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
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
// does not spread to other members. docs/develop/formats.md, "Snapshot", describes the encoding.
func (p *Snapshot) WriteTo(w io.Writer) (int64, error) {
	if p.view == nil {
		return 0, ErrClosed
	}
	out := &countingWriter{Writer: w}
	err := recoverAsDamaged(func() error { return p.write(out) })
	return out.written, err
}

func (p *Snapshot) write(w io.Writer) error {
	out, hash := bufio.NewWriterSize(w, 256<<10), sha256.New()
	hashed := io.MultiWriter(hash, out)
	if _, err := hashed.Write(p.state.appendTo([]byte(snapshotMagic))); err != nil {
		return err
	}
	var found storeSummary
	var encoded []byte
	err := p.view.each(nil, nil, func(key []byte, r row) error {
		found.addRow(key, r)
		encoded = binary.BigEndian.AppendUint16(encoded[:0], uint16(len(key)))
		encoded = binary.BigEndian.AppendUint32(encoded, uint32(len(r)))
		encoded = append(append(encoded, key...), r...)
		_, err := hashed.Write(encoded)
		return err
	})
	if err != nil {
		return fmt.Errorf("write snapshot at log index %d: %w", p.Index(), err)
	}
	if found.rows != p.state.rows || found.sum != p.state.sum {
		return fmt.Errorf("%w: cannot write a snapshot at log index %d, because the rows in %s do not match the stored hash",
			ErrDamaged, p.Index(), p.view.onDisk.gen.dir)
	}
	end := []byte{0, 0} // an empty key ends the rows
	hash.Write(end)
	out.Write(hash.Sum(end))
	return out.Flush()
}

type countingWriter struct {
	io.Writer
	written int64
}

func (c *countingWriter) Write(b []byte) (int, error) {
	n, err := c.Writer.Write(b)
	c.written += int64(n)
	return n, err
}
