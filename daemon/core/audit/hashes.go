package audit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
	"warder/internal/durable"
)

// hashFiles has the tree's hashes, 32 bytes each, in the order of tlog.StoredHashIndex. The log does not wait until they are on
// disk, because they can be computed from the segments. A log that deletes segments splits them into two files, so that it can delete the older.
type hashFiles struct {
	dir   string
	isNew bool         // open has created the first file
	mu    sync.RWMutex // guards parts
	parts []hashPart   // ascending; never empty after open
}

// hashPart is a file with the hashes from the index base up to the next part.
type hashPart struct {
	base int64
	file *os.File
}

func hashPartName(base int64) string {
	if base == 0 {
		return "hashes"
	}
	return fmt.Sprintf("hashes.%020d", base)
}

// open opens the files. It creates one if none has room for the hash with the index first.
func (h *hashFiles) open(dir string, first int64) error {
	h.dir = dir
	entries, err := os.ReadDir(dir) // sorted by name, and so by base
	if err != nil {
		return err
	}
	var bases []int64
	for _, entry := range entries {
		if base, _ := strconv.ParseInt(strings.TrimPrefix(entry.Name(), "hashes."), 10, 64); base >= 0 && entry.Name() == hashPartName(base) {
			bases = append(bases, base)
		}
	}
	if h.isNew = len(bases) == 0 || bases[0] > first; h.isNew {
		bases = slices.Insert(bases, 0, first)
	}
	for _, base := range bases {
		if err := h.addPart(base); err != nil {
			return err
		}
	}
	return nil
}

func (h *hashFiles) addPart(base int64) error {
	file, err := os.OpenFile(filepath.Join(h.dir, hashPartName(base)), os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil {
		h.parts = append(h.parts, hashPart{base, file})
	}
	return err
}

// forEachPart calls do for each piece of b that belongs to one file. b has the hashes from index on.
func (h *hashFiles) forEachPart(index int64, b []byte, do func(file *os.File, piece []byte, offset int64) error) error {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for _, part := range slices.Backward(h.parts) {
		from := max(part.base-index, 0) * tlog.HashSize
		if from >= int64(len(b)) {
			continue
		}
		if err := do(part.file, b[from:], max(index-part.base, 0)*tlog.HashSize); err != nil {
			return err
		}
		b = b[:from]
	}
	return nil
}

// read fills hashes, beginning with the given index. Hashes that no file has stay zero.
func (h *hashFiles) read(index int64, hashes []verify.Hash) error {
	b := make([]byte, len(hashes)*tlog.HashSize)
	err := h.forEachPart(index, b, func(file *os.File, piece []byte, offset int64) error {
		n, err := file.ReadAt(piece, offset)
		if isEOF(err) {
			clear(piece[n-n%tlog.HashSize:])
			return nil
		}
		return err
	})
	for i := range hashes {
		copy(hashes[i][:], b[i*tlog.HashSize:])
	}
	return err
}

func (h *hashFiles) write(index int64, hashes []verify.Hash) error {
	b := make([]byte, 0, len(hashes)*tlog.HashSize)
	for i := range hashes {
		b = append(b, hashes[i][:]...)
	}
	return h.forEachPart(index, b, func(file *os.File, piece []byte, offset int64) error {
		_, err := file.WriteAt(piece, offset)
		return err
	})
}

// truncate removes the hashes from the index count on.
func (h *hashFiles) truncate(count int64) error {
	last := h.parts[len(h.parts)-1]
	return last.file.Truncate(max(count-last.base, 0) * tlog.HashSize)
}

// end returns the last file, and the offset in it of the hash with an index.
func (h *hashFiles) end(index int64) (*os.File, int64) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	last := h.parts[len(h.parts)-1]
	return last.file, max(index-last.base, 0) * tlog.HashSize
}

func (h *hashFiles) sync() (err error) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for _, part := range h.parts {
		err = errors.Join(err, syncData(part.file))
	}
	return err
}

// dropBefore deletes the files that have only hashes before first. If the last file has such hashes, a new one begins at count, the number
// of all hashes. No write may run meanwhile.
func (h *hashFiles) dropBefore(first, count int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.parts[len(h.parts)-1].base < first {
		if err := errors.Join(h.addPart(count), durable.Sync(h.dir)); err != nil {
			return err
		}
	}
	for len(h.parts) > 1 && h.parts[1].base <= first {
		dropped := h.parts[0].file
		h.parts = h.parts[1:]
		if err := errors.Join(dropped.Close(), os.Remove(dropped.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (h *hashFiles) close() (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, part := range h.parts {
		err = errors.Join(err, part.file.Close())
	}
	return err
}
