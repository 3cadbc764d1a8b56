package audit_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/daemon/core/audit"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

// breakSync replaces this process's descriptors of a file with /dev/null, which accepts writes but cannot be synced. suffix is
// the end of the file's name.
func breakSync(dir, suffix string) error {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer null.Close()
	descriptors, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return err
	}
	replaced := 0
	for _, d := range descriptors {
		name, err := os.Readlink(filepath.Join("/proc/self/fd", d.Name()))
		if err != nil || filepath.Dir(name) != dir || !strings.HasSuffix(name, suffix) {
			continue // closed meanwhile, or another file
		}
		number, err := strconv.Atoi(d.Name())
		if err != nil {
			return err
		}
		if err := unix.Dup3(int(null.Fd()), number, unix.O_CLOEXEC); err != nil {
			return err
		}
		replaced++
	}
	if replaced == 0 {
		return errors.New("the file is not open")
	}
	return nil
}

// TestEveryFailedSyncIsReported makes each sync fail in the kernel, one at a time, while all writes succeed. The caller that relies on
// the sync must get an error.
func TestEveryFailedSyncIsReported(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		appendOne := func(l *audit.Log) error {
			_, err := l.Append(t.Context(), testRecord(0))
			return err
		}
		sign := func(l *audit.Log) error {
			if err := appendOne(l); err != nil {
				return err
			}
			_, err := l.SignNow() // updates the mark before it signs
			return err
		}
		for step, test := range map[string]struct {
			file string
			call func(*audit.Log) error
		}{
			"sync segment": {".seg", appendOne}, "sync allocated": {".seg", appendOne}, "sync header": {".seg", appendOne}, "sync hashes": {"hashes", appendOne}, "sync mark": {"mark", sign},
		} {
			dir := keystoretest.TempDir(t)
			cfg := testConfig(dir)
			cfg.CheckpointEvery, cfg.MarkEvery = time.Hour, time.Hour // so that only this goroutine causes disk operations
			broken, breakErr := false, error(nil)
			cfg.SetProbe(func(at string) error {
				if at == step && !broken {
					broken, breakErr = true, breakSync(dir, test.file)
				}
				return nil
			})
			l := open(t, cfg)
			if err := test.call(l); !errors.Is(err, audit.ErrUnavailable) || !errors.Is(err, unix.EINVAL) || !broken || breakErr != nil {
				t.Errorf("%s: reached %v, %v; the caller got %v, want %v", step, broken, breakErr, err, audit.ErrUnavailable)
			}
			if err := l.Close(); !errors.Is(err, audit.ErrUnavailable) {
				t.Errorf("%s: Close returns %v, want %v", step, err, audit.ErrUnavailable)
			}
		}
	})
}
