package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"warder/api/archive/storage"
)

// PartWriter stores a part. Each Write creates at least one file, so put a bufio.Writer of [ChunkSize] bytes in front of small writes.
type PartWriter struct {
	Part Part // the files that are stored so far
	put  func(name string, chunk []byte) (size int, err error)
}

// NewPartWriter returns a writer of the part with the given name.
func NewPartWriter(ctx context.Context, store storage.Store, key *Key, name string) *PartWriter {
	return &PartWriter{Part: Part{Name: name}, put: func(name string, chunk []byte) (int, error) {
		file := key.sealFile(name, chunk)
		return len(file), store.Put(ctx, name, file)
	}}
}

// Write implements [io.Writer].
func (w *PartWriter) Write(data []byte) (written int, err error) {
	for written < len(data) {
		chunk := data[written:min(written+ChunkSize, len(data))]
		size, err := w.put(w.Part.fileName(w.Part.Files), chunk)
		if err != nil {
			return written, err
		}
		w.Part.Files++
		w.Part.Size += int64(size)
		written += len(chunk)
	}
	return written, nil
}

// OpenPart returns the content of one of the backup's parts. Reading fails with [ErrDamaged] if a file is missing or was changed.
func (m *Manifest) OpenPart(ctx context.Context, store storage.Store, key *Key, part Part) io.Reader {
	return &partReader{names: FileNames(part), readChunk: func(name string) ([]byte, error) {
		file, err := m.ReadFile(ctx, store, name)
		if err != nil {
			return nil, err
		}
		return key.openFile(name, file)
	}}
}

type partReader struct {
	names     []string // the files that were not read yet
	chunk     []byte   // the rest of the current file
	readChunk func(name string) ([]byte, error)
}

func (r *partReader) Read(to []byte) (n int, err error) {
	for len(r.chunk) == 0 {
		if len(r.names) == 0 {
			return 0, io.EOF
		}
		if r.chunk, err = r.readChunk(r.names[0]); err != nil {
			return 0, err
		}
		r.names = r.names[1:]
	}
	n = copy(to, r.chunk)
	r.chunk = r.chunk[n:]
	return n, nil
}

// ReadFile returns one of the backup's files as it is stored. The error is [ErrDamaged] if the file is missing or was changed.
func (m *Manifest) ReadFile(ctx context.Context, store storage.Store, name string) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	file, err := store.Get(ctx, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: the file %s is missing", ErrDamaged, name)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF): // not wrapped: a reader would take it for the end of the part
		return nil, fmt.Errorf("the connection to %s broke while the file %s was being read", store, name)
	case err != nil:
		return nil, err
	}
	if err := m.CheckFile(name, file); err != nil {
		return nil, err
	}
	return file, nil
}
