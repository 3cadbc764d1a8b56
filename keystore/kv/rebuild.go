package kv

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"sync"
)

// Rebuild copies the store's rows into new files, and deletes the old files, which still have replaced and deleted values. The state stays
// the same, also after an error or a crash. Nothing else may use the store meanwhile.
func (s *Store) Rebuild() error {
	snapshot, err := s.Snapshot()
	if err != nil {
		return err
	}
	previous := snapshot.view.onDisk.gen
	from, to := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() {
		_, err := snapshot.WriteTo(to)
		to.CloseWithError(err)
	})
	err = errors.Join(s.Replace(from), from.Close())
	writer.Wait()
	if err := errors.Join(err, snapshot.Close()); err != nil {
		return err
	}
	if err := <-previous.closed; err != nil {
		return err
	}
	if left, _ := filepath.Glob(filepath.Join(s.dir, "gen-*")); len(left) > 1 {
		return fmt.Errorf("cannot delete the store's earlier files in %s", left[0])
	}
	return s.FlushAndWriteMark() // syncs the directory, so that a power cut cannot bring the old files back
}
