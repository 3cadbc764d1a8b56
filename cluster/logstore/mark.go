package logstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"

	"warder/internal/durable"
	"warder/internal/format"
)

const markName = "mark"

// A mark file has two slots of 4096 bytes. Writes alternate between them, so an incomplete write damages only one:
//
//	"WRDM" | version u8 = 1 | zero u24 | sequence u64 | index u64 | term u64 | SHA-256 of all before
//
// The valid slot with the higher sequence is the current one.
const (
	markMagic = "WRDM\x01\x00\x00\x00"
	markSlot  = 4096
	markSize  = 32 + sha256.Size
)

// lastIndexMark is a file that records the newest entry known to be on disk. If the log later ends before this entry, the log is damaged.
type lastIndexMark struct {
	path string
	file *os.File

	mu       sync.Mutex // guards all below, and the file
	sequence uint64
	index    uint64
	term     uint64
}

func openMark(dir string, create bool) (*lastIndexMark, error) {
	m := &lastIndexMark{path: filepath.Join(dir, markName)}
	flags := os.O_RDWR
	if create {
		flags |= os.O_CREATE
	}
	file, err := os.OpenFile(m.path, flags, 0o600)
	if errors.Is(err, os.ErrNotExist) {
		return nil, damagedError(m.path, "the file is missing, but there is a log")
	}
	if err != nil {
		return nil, err
	}
	m.file = file
	if err := m.load(create); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return m, nil
}

func (m *lastIndexMark) load(create bool) error {
	data, err := io.ReadAll(io.LimitReader(m.file, 2*markSlot))
	if err != nil {
		return err
	}
	found := false
	for at := 0; at+markSize <= len(data); at += markSlot {
		slot := data[at : at+markSize]
		sum := sha256.Sum256(slot[:32])
		if !bytes.Equal(sum[:], slot[32:]) {
			continue
		}
		if string(slot[:8]) != markMagic {
			return format.Unknown(m.path, slot[4])
		}
		if sequence := binary.BigEndian.Uint64(slot[8:]); !found || sequence > m.sequence {
			found = true
			m.sequence, m.index, m.term = sequence, binary.BigEndian.Uint64(slot[16:]), binary.BigEndian.Uint64(slot[24:])
		}
	}
	switch {
	case found:
		return nil
	case create:
		if err := m.write(0, 0); err != nil {
			return err
		}
		return durable.Sync(filepath.Dir(m.path))
	}
	return damagedError(m.path, "the file has no valid content")
}

// raise calls last to find the newest entry and moves the mark up to it. It never moves the mark down. It must call last under the lock.
// Otherwise DeleteRange could delete that entry in the meantime, and the mark would be beyond the end of the log.
func (m *lastIndexMark) raise(last func() (index, term uint64)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	index, term := last()
	if index <= m.index {
		return nil
	}
	return m.write(index, term)
}

// lower moves the mark down to the given entry; it never moves the mark up.
func (m *lastIndexMark) lower(index, term uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.index <= index {
		return nil
	}
	return m.write(index, term)
}

func (m *lastIndexMark) write(index, term uint64) error {
	slot := append([]byte(markMagic), make([]byte, 24)...)
	binary.BigEndian.PutUint64(slot[8:], m.sequence+1)
	binary.BigEndian.PutUint64(slot[16:], index)
	binary.BigEndian.PutUint64(slot[24:], term)
	sum := sha256.Sum256(slot)
	at := int64((m.sequence + 1) % 2 * markSlot)
	if _, err := m.file.WriteAt(append(slot, sum[:]...), at); err != nil {
		return err
	}
	if err := m.file.Sync(); err != nil {
		return err
	}
	m.sequence, m.index, m.term = m.sequence+1, index, term
	return nil
}

func (m *lastIndexMark) close() error { return m.file.Close() }
