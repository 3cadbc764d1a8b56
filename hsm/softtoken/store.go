package softtoken

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"warder/hsm"
	"warder/internal/durable"
)

// store stores keys by name. get returns a copy that the caller must wipe. get and remove return [hsm.ErrKeyNotFound] for an
// unknown name.
type store interface {
	get(name string) ([]byte, error)
	put(name string, value []byte) error
	remove(name string) error
	check() error
}

func openStore(dir string) (store, error) {
	if dir == "" {
		return &memoryStore{keys: map[string][]byte{}}, nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("%w: create the software token's folder: %w", hsm.ErrTokenMissing, err)
	}
	f := folderStore(dir)
	return f, f.check()
}

// memoryStore is a store without files.
type memoryStore struct {
	mu   sync.Mutex
	keys map[string][]byte
}

func (m *memoryStore) get(name string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	v, ok := m.keys[name]
	if !ok {
		return nil, keyNotFound(name)
	}
	return bytes.Clone(v), nil
}

func (m *memoryStore) put(name string, value []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.keys[name] = bytes.Clone(value)
	return nil
}

func (m *memoryStore) remove(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	v, ok := m.keys[name]
	if !ok {
		return keyNotFound(name)
	}
	clear(v)
	delete(m.keys, name)
	return nil
}

func (m *memoryStore) check() error { return nil }

// folderStore is a store with one file for each key.
type folderStore string

func (f folderStore) path(name string) string { return filepath.Join(string(f), name+".key") }

func (f folderStore) get(name string) ([]byte, error) {
	v, err := os.ReadFile(f.path(name))
	return v, fileError(name, err)
}

// put replaces the key's file durably, so that a crash leaves no partial key.
func (f folderStore) put(name string, value []byte) error {
	if err := durable.WriteFile(f.path(name), value, 0o600); err != nil {
		return fmt.Errorf("%w: access the software token's files: %w", hsm.ErrUnavailable, err)
	}
	return nil
}

func (f folderStore) remove(name string) error { return fileError(name, os.Remove(f.path(name))) }

// fileError converts the error of reading or removing a key's file, which may be nil.
func fileError(name string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return keyNotFound(name)
	}
	return fmt.Errorf("%w: access the software token's files: %w", hsm.ErrUnavailable, err)
}

func (f folderStore) check() error {
	st, err := os.Stat(string(f))
	switch {
	case err != nil:
		return fmt.Errorf("%w: access the software token's files: %w", hsm.ErrUnavailable, err)
	case !st.IsDir() || st.Mode().Perm()&0o077 != 0:
		return fmt.Errorf("%w: %s must be a folder with mode 0700: run chmod 0700 %s", hsm.ErrUnavailable, f, f)
	}
	return nil
}

func keyNotFound(name string) error {
	return fmt.Errorf("%w: the software token has no key %s", hsm.ErrKeyNotFound, name)
}
