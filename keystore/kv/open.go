package kv

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
)

// OpenStore opens the store in cfg.Dir, or creates an empty one. It reads every row and compares the rows with the stored hash,
// the number of rows and the mark file. It returns [ErrDamaged] if something was lost or changed. Changes after the last mark
// may be missing after a crash; the Raft log still has them (see [Store.Applied]).
func OpenStore(cfg StoreConfig) (*Store, error) {
	s := &Store{dir: cfg.Dir, free: cfg.Free, throttle: cfg.Throttle, convert: cfg.ConvertBatch, wake: make(chan struct{}, 1), observers: map[*observer]struct{}{}}
	s.log = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	s.reserve = cmp.Or(cfg.Reserve, DefaultReserve)
	s.noCompaction = cfg.NoCompaction
	if s.free == nil {
		s.free = freeBytes
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return nil, fmt.Errorf("open store %s: %w", s.dir, err)
	}
	if err := s.lockFile(); err != nil {
		return nil, fmt.Errorf("open store %s: %w", s.dir, err)
	}
	if err := s.open(); err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", s.dir, err), s.releaseFileLock())
	}
	return s, nil
}

// lockFile locks the file "lock", so that no other process can open the store.
func (s *Store) lockFile() error {
	f, err := os.OpenFile(filepath.Join(s.dir, "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return errors.Join(ErrLocked, f.Close())
	}
	s.lock = f
	return nil
}

// releaseFileLock unlocks the file explicitly. Closing it is not enough: a child process that was just forked still has a copy
// of the file descriptor.
func (s *Store) releaseFileLock() error {
	return errors.Join(syscall.Flock(int(s.lock.Fd()), syscall.LOCK_UN), s.lock.Close())
}

func (s *Store) open() error {
	if err := s.checkSpace(); err != nil {
		return err
	}
	m, err := s.readOrCreateMark()
	if err != nil {
		return err
	}
	g, st, err := s.openMarkedGeneration(m)
	if err != nil {
		return err
	}
	if err := g.checkMark(m.state, st); err != nil {
		return errors.Join(err, badgerOf(g).Close())
	}
	s.setGeneration(g, st)
	s.removeOtherGenerations(g.number)
	return s.writeMark()
}

// readOrCreateMark reads the mark file. If the directory has no store yet, it writes the first mark.
func (s *Store) readOrCreateMark() (markFile, error) {
	m, err := readMark(s.dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return m, err
	}
	generations, err := filepath.Glob(filepath.Join(s.dir, "gen-*"))
	if err != nil {
		return markFile{}, err
	}
	if len(generations) != 0 {
		return markFile{}, fmt.Errorf("%w: %s is missing", ErrDamaged, filepath.Join(s.dir, markName))
	}
	m = markFile{generation: 1}
	return m, m.write(s.dir)
}

// openMarkedGeneration opens and scans the generation that the mark names. It first verifies the mark's file checksums, if there are any.
// It then removes the checksums from the mark, because Badger changes the files when it opens them.
func (s *Store) openMarkedGeneration(m markFile) (*generation, storeSummary, error) {
	dir := generationDir(s.dir, m.generation)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) && m.state != (storeSummary{}) {
		return nil, storeSummary{}, fmt.Errorf("%w: %s is missing", ErrDamaged, dir)
	}
	if err := m.checkFiles(dir); err != nil {
		return nil, storeSummary{}, err
	}
	if m.files != nil {
		if err := (markFile{generation: m.generation, state: m.state}).write(s.dir); err != nil {
			return nil, storeSummary{}, err
		}
	}
	g, err := s.openGeneration(m.generation, syncedWrites)
	if err != nil {
		return nil, storeSummary{}, err
	}
	st, err := g.scan(s.throttle)
	if err != nil {
		return nil, storeSummary{}, errors.Join(err, badgerOf(g).Close())
	}
	return g, st, nil
}

// removeOtherGenerations deletes the unused database directories that a crash has left behind.
func (s *Store) removeOtherGenerations(current uint64) {
	generations, _ := filepath.Glob(filepath.Join(s.dir, "gen-*"))
	for _, dir := range generations {
		if dir == generationDir(s.dir, current) {
			continue
		}
		if err := os.RemoveAll(dir); err != nil {
			s.log.Warn("cannot remove an old generation of the store", "dir", dir, "error", err)
		}
	}
}

// checkSpace returns an error if the disk has fewer than [StoreConfig.Reserve] bytes free.
func (s *Store) checkSpace() error {
	free, err := s.free(s.dir)
	if err != nil {
		return err
	}
	if free < s.reserve {
		return fmt.Errorf("%w: %d MiB are free on the disk of %s, but %d MiB must stay free",
			syscall.ENOSPC, free>>20, s.dir, s.reserve>>20)
	}
	return nil
}

func freeBytes(dir string) (uint64, error) {
	var st syscall.Statfs_t
	err := syscall.Statfs(dir, &st)
	return st.Bavail * uint64(st.Bsize), err
}
