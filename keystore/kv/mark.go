package kv

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/crypto/cryptobyte"

	"warder/internal/durable"
	"warder/internal/format"
)

const (
	markName    = "mark"
	markMagic   = "WDRMARK1"
	maxMarkSize = 16 << 20
)

// markFile is the content of the mark file: the current generation, and a state that this generation has reached. While the store
// is closed, the mark also has a checksum of each of the generation's files. docs/develop/formats.md, "Mark", describes the encoding.
type markFile struct {
	generation uint64
	state      storeSummary
	files      []fileSum // nil while the store is open
}

// fileSum is the size and the SHA-256 of one file of a closed generation.
type fileSum struct {
	name string
	size uint64
	hash [sha256.Size]byte
}

func (m markFile) encode() []byte {
	b := append([]byte(nil), markMagic...)
	b = binary.BigEndian.AppendUint64(b, m.generation)
	b = m.state.appendTo(b)
	b = binary.BigEndian.AppendUint32(b, uint32(len(m.files)))
	for _, f := range m.files {
		b = append(append(b, byte(len(f.name))), f.name...)
		b = binary.BigEndian.AppendUint64(b, f.size)
		b = append(b, f.hash[:]...)
	}
	d := sha256.Sum256(b)
	return append(b, d[:]...)
}

func decodeMark(b []byte) (markFile, error) {
	n := len(b) - sha256.Size
	if n < 0 {
		return markFile{}, errTruncated
	}
	if d := sha256.Sum256(b[:n]); !bytes.Equal(d[:], b[n:]) {
		return markFile{}, errors.New("the hash does not match")
	}
	s := cryptobyte.String(b[:n])
	var magic []byte
	if s.ReadBytes(&magic, len(markMagic)) && string(magic) != markMagic {
		return markFile{}, format.Unknown("the mark file", string(magic))
	}
	var m markFile
	if magic == nil || !s.ReadUint64(&m.generation) {
		return markFile{}, errTruncated
	}
	if err := checkStateVersion(s); err != nil {
		return markFile{}, err
	}
	var files uint32
	if !m.state.read(&s) || !s.ReadUint32(&files) || int(files) > len(s)/(1+8+sha256.Size) || !readEach(&s, int(files), &m.files, (*fileSum).read) || !s.Empty() {
		return markFile{}, errTruncated
	}
	return m, nil
}

func (f *fileSum) read(s *cryptobyte.String) bool {
	var name cryptobyte.String
	ok := s.ReadUint8LengthPrefixed(&name) && s.ReadUint64(&f.size) && s.CopyBytes(f.hash[:])
	f.name = string(name)
	return ok
}

// readMark reads the mark file in dir. If there is none, the error wraps fs.ErrNotExist.
func readMark(dir string) (markFile, error) {
	name := filepath.Join(dir, markName)
	info, err := os.Stat(name)
	if err != nil {
		return markFile{}, err
	}
	if info.Size() > maxMarkSize {
		return markFile{}, fmt.Errorf("%w: %s has an invalid size of %d bytes", ErrDamaged, name, info.Size())
	}
	b, err := os.ReadFile(name)
	if err != nil {
		return markFile{}, err
	}
	m, err := decodeMark(b)
	if errors.Is(err, format.ErrUnknown) {
		return markFile{}, err
	}
	if err != nil {
		return markFile{}, fmt.Errorf("%w: %s: %w", ErrDamaged, name, err)
	}
	return m, nil
}

// write replaces the mark file in dir, and returns when the new file is on disk.
func (m markFile) write(dir string) error {
	return durable.WriteFile(filepath.Join(dir, markName), m.encode(), 0o600)
}

// syncFiles flushes the files and the directory of a closed Badger database to disk.
func syncFiles(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := durable.Sync(filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return durable.Sync(dir)
}

// hashFiles returns the checksums of a closed Badger database's files.
func hashFiles(dir string) ([]fileSum, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	sums := make([]fileSum, 0, len(entries))
	for _, e := range entries {
		f, err := hashFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, err
		}
		sums = append(sums, f)
	}
	return sums, nil
}

func hashFile(name string) (fileSum, error) {
	f, err := os.Open(name)
	if err != nil {
		return fileSum{}, err
	}
	defer f.Close()
	h := sha256.New()
	n, err := io.Copy(h, f)
	if err != nil {
		return fileSum{}, err
	}
	s := fileSum{name: filepath.Base(name), size: uint64(n)}
	h.Sum(s.hash[:0])
	return s, nil
}

// checkFiles returns [ErrDamaged] if a file of the generation in dir does not match its checksum in the mark.
func (m markFile) checkFiles(dir string) error {
	for _, want := range m.files {
		name := filepath.Join(dir, want.name)
		got, err := hashFile(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("%w: %s is missing", ErrDamaged, name)
		case err != nil:
			return fmt.Errorf("%w: cannot read %s: %w", ErrDamaged, name, err)
		case got.size != want.size:
			return fmt.Errorf("%w: %s has %d bytes, but had %d when the store was closed", ErrDamaged, name, got.size, want.size)
		case got.hash != want.hash:
			return fmt.Errorf("%w: %s has changed since the store was closed", ErrDamaged, name)
		}
	}
	return nil
}
