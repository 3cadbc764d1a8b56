package kv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/ristretto/v2/z"
)

const minDiscardSize = 1 << 20 // bytes in a new DISCARD file of Badger; the file grows by doubling

// checkBadgerFiles checks a generation's files before Badger opens them. Badger opens tables on its own goroutines, where a panic ends
// the process. It also ends the process if a table is truncated, and silently ignores a table with a wrong checksum.
func checkBadgerFiles(dir string, opt badger.Options) error {
	name := filepath.Join(dir, badger.ManifestFilename)
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return checkNoOrphanedFiles(dir, name)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	manifest, _, err := badger.ReplayManifestFile(f, 0, opt)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrDamaged, name, err)
	}
	for id := range manifest.Tables {
		if err := checkTable(table.NewFilename(id, dir)); err != nil {
			return err
		}
	}
	return errors.Join(removeInvalidDiscardFile(filepath.Join(dir, "DISCARD")), removeEmptyLogs(dir))
}

// removeEmptyLogs deletes the empty files that a crash leaves while Badger creates or deletes a log. Badger refuses to open them.
// If such a file should have had rows, the comparison with the stored hash and the mark finds that.
func removeEmptyLogs(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		isLog := filepath.Ext(e.Name()) == ".mem" || filepath.Ext(e.Name()) == ".vlog"
		if info, _ := e.Info(); isLog && info != nil && info.Size() == 0 {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// checkNoOrphanedFiles returns [ErrDamaged] if the manifest is missing but other files of Badger exist. Badger would delete them.
func checkNoOrphanedFiles(dir, manifest string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".sst" || filepath.Ext(e.Name()) == ".vlog" {
			return fmt.Errorf("%w: %s is missing", ErrDamaged, manifest)
		}
	}
	return nil
}

// checkTable checks the length fields of one table file, because wrong lengths crash Badger, and lets Badger verify the
// checksums of all blocks.
func checkTable(name string) error {
	err := recoverAsDamaged(func() error {
		if err := checkTableFooter(name); err != nil {
			return err
		}
		m, err := z.OpenMmapFile(name, os.O_RDONLY, 0)
		if err != nil {
			return err
		}
		t, err := table.OpenTable(m, table.Options{ChkMode: options.OnTableRead, Compression: options.None})
		if err != nil {
			return err
		}
		return t.Close(-1)
	})
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrDamaged, name, err)
	}
	return nil
}

// checkTableFooter checks the lengths at the end of a table file. The file ends with the index, the index's length, the checksum
// and the checksum's length.
func checkTableFooter(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	end := info.Size()
	for _, part := range []string{"checksum", "index"} {
		var n [4]byte
		if end < 4 {
			return fmt.Errorf("the file ends before its %s", part)
		}
		if _, err := f.ReadAt(n[:], end-4); err != nil {
			return err
		}
		end -= 4 + int64(binary.BigEndian.Uint32(n[:]))
		if end < 0 {
			return fmt.Errorf("the length of the table's %s is out of range", part)
		}
	}
	return nil
}

// removeInvalidDiscardFile deletes the DISCARD file if its size is invalid. The file has only statistics, and Badger creates a new one.
func removeInvalidDiscardFile(name string) error {
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if n := info.Size(); n >= minDiscardSize && n&(n-1) == 0 {
		return nil
	}
	return os.Remove(name)
}
