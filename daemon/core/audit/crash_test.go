package audit_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
)

// copyDir copies a log's directory. If the log is open, the copy is what a killed process would leave.
func copyDir(t testing.TB, from, to string) {
	t.Helper()
	must(t, os.CopyFS(to, os.DirFS(from)))
}

const (
	firstSegment = "00000000000000000000.seg"
	headerSize   = 44 // of a segment
	footerSize   = 56 // of a group
)

// endOfRecords returns the offset after the last group in the first segment, where the zeros begin.
func endOfRecords(t testing.TB, dir string) int64 {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, firstSegment))
	must(t, err)
	return int64(len(bytes.TrimRight(content, "\x00")))
}

// wantDamage checks that the log in dir does not open, and that the error names the file and the entry.
func wantDamage(t testing.TB, dir, file string, index uint64) {
	t.Helper()
	l, err := audit.Open(testConfig(dir))
	if err == nil {
		l.Close()
	}
	if damage, ok := errors.AsType[*audit.Damage](err); !ok || damage.File != file || damage.Index != index {
		t.Errorf("Open returns %v, want damage to %s at entry %d", err, file, index)
	}
}

// wantRecords checks that the log in dir is valid and has the records 0 to n-1. It also appends a record.
func wantRecords(t testing.TB, dir string, n int) {
	t.Helper()
	l := open(t, testConfig(dir))
	defer closeLog(t, l)
	if int(l.Size()) != n {
		t.Errorf("the log has %d entries, want %d", l.Size(), n)
	}
	for i, r := range records(t, l) {
		if want := fmt.Sprintf("req-%d", i); r.RequestID != want {
			t.Fatalf("entry %d has request %s, want %s", i, r.RequestID, want)
		}
	}
	_, err := l.Append(t.Context(), testRecord(int(l.Size())))
	must(t, err)
	verifyLog(t, l)
}

// TestCrashBeforeEachDiskOperation copies a log before its disk operations, as a crash would leave it. The copies must have all
// records that were acknowledged until then.
func TestCrashBeforeEachDiskOperation(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir, copies := keystoretest.TempDir(t), keystoretest.TempDir(t)
		cfg := testConfig(dir)
		cfg.SegmentBytes = 1
		cfg.CheckpointEvery, cfg.MarkEvery = time.Hour, time.Hour // so that only this goroutine causes disk operations
		type crash struct {
			step         string
			acknowledged int
		}
		var crashes []crash
		acknowledged := 0
		cfg.SetProbe(func(step string) error {
			everyRecord := step == "write segment" || step == "sync segment" || step == "acknowledged"
			if everyRecord && acknowledged > seedtest.Size(2, 6) && acknowledged < 250 {
				return nil // a crash in the middle of a segment is the same as at its start
			}
			crashes = append(crashes, crash{step, acknowledged})
			return os.CopyFS(filepath.Join(copies, fmt.Sprint(len(crashes)-1)), os.DirFS(dir))
		})
		l := open(t, cfg)
		for i := range 271 {
			_, err := l.Append(t.Context(), testRecord(i))
			must(t, err)
			acknowledged++
		}
		closeLog(t, l)
		steps := map[string]bool{}
		for i, c := range crashes {
			steps[c.step] = true
			dir := filepath.Join(copies, fmt.Sprint(i))
			l := open(t, testConfig(dir))
			size := int(l.Size())
			closeLog(t, l)
			if size < c.acknowledged || size > c.acknowledged+1 {
				t.Errorf("crash %d, before %q: the log has %d entries, but %d were acknowledged", i, c.step, size, c.acknowledged)
			}
			wantRecords(t, dir, size)
		}
		for _, step := range []string{"write segment", "sync segment", "acknowledged", "allocate segment", "sync allocated",
			"trim segment", "write mark", "sync mark", "sync hashes", "create segment", "sync header", "sync directory", "write checkpoint"} {
			if !steps[step] {
				t.Errorf("there was no crash before %q", step)
			}
		}
	})
}

// TestInterruptedWriteIsRemoved removes the end of a group that was not acknowledged, at many offsets. Open must remove the rest
// of that group and keep all others. A missing byte of an acknowledged group is damage.
func TestInterruptedWriteIsRemoved(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir, image := keystoretest.TempDir(t), filepath.Join(keystoretest.TempDir(t), "image")
		cfg := testConfig(dir)
		cfg.CheckpointEvery, cfg.MarkEvery = time.Hour, time.Hour
		appended := 0
		cfg.SetProbe(func(step string) error {
			if step == "sync segment" && appended == 4 {
				return os.CopyFS(image, os.DirFS(dir))
			}
			return nil
		})
		l := open(t, cfg)
		fill(t, l, 4)
		before := endOfRecords(t, dir)
		_, err := l.SignNow() // so that the mark counts four entries
		must(t, err)
		appended = 4
		_, err = l.Append(t.Context(), testRecord(4))
		must(t, err)
		closeLog(t, l)
		complete := endOfRecords(t, image)
		for length := complete + 3; length >= before; length-- {
			if length < complete-seedtest.Size[int64](2, footerSize) && length%16 != 0 {
				continue // inside of the record, some offsets are enough
			}
			for name, truncate := range map[string]func(path string, length int64) error{"truncated": os.Truncate, "overwritten with zeros": zeroFrom} {
				interrupted := filepath.Join(keystoretest.TempDir(t), "interrupted")
				copyDir(t, image, interrupted)
				must(t, truncate(filepath.Join(interrupted, firstSegment), length))
				want := 4
				if length >= complete {
					want = 5 // a complete group is kept, although it was not acknowledged
				}
				if wantRecords(t, interrupted, want); t.Failed() {
					t.Fatalf("this log was %s from byte %d on", name, length)
				}
			}
		}
		must(t, os.Truncate(filepath.Join(image, firstSegment), before-1))
		wantDamage(t, image, firstSegment, 3)
	})
}

// zeroFrom overwrites a file with zeros from an offset on.
func zeroFrom(path string, offset int64) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return errors.Join(os.Truncate(path, offset), os.Truncate(path, info.Size()))
}

// TestEveryChangedByteIsDetected flips a bit in each byte of the segment and the checkpoint. Open must name the file and must
// not change it. The mark has two slots and the hashes can be rebuilt, so a single change to these files must not matter.
//
//suite:norace
func TestEveryChangedByteIsDetected(t *testing.T) {
	dir := keystoretest.TempDir(t)
	l := open(t, testConfig(dir))
	fill(t, l, 4)
	closeLog(t, l)
	for _, file := range []string{firstSegment, "checkpoint"} {
		path := filepath.Join(dir, file)
		original, err := os.ReadFile(path)
		must(t, err)
		for i := 0; i < len(original); i += seedtest.Size(4, 1) {
			changed := bytes.Clone(original)
			changed[i] ^= 0x01
			must(t, os.WriteFile(path, changed, 0o600))
			l, err := audit.Open(testConfig(dir))
			if err == nil {
				l.Close()
			}
			if damage, ok := errors.AsType[*audit.Damage](err); !ok || damage.File != file {
				t.Fatalf("byte %d of %s: Open returns %v, want damage to this file", i, file, err)
			}
			if after, err := os.ReadFile(path); err != nil || !bytes.Equal(after, changed) {
				t.Fatalf("byte %d of %s: Open has changed the damaged file", i, file)
			}
		}
		must(t, os.WriteFile(path, original, 0o600))
	}
	for file, offsets := range map[string][]int64{"mark": {0, 20, 40, 4096, 4120, 4160}, "hashes": {0, 40, 100, 200}} {
		for _, offset := range offsets {
			flipBit(t, filepath.Join(dir, file), offset)
			verifyDir(t, dir, 4)
		}
	}
	flipBit(t, filepath.Join(dir, "mark"), 20)
	flipBit(t, filepath.Join(dir, "mark"), 4160)
	wantDamage(t, dir, "mark", 0)
}

// TestChangesWithValidChecksumsAreDetected removes a complete group, and changes a record together with its checksum.
func TestChangesWithValidChecksumsAreDetected(t *testing.T) {
	dir := keystoretest.TempDir(t)
	path := filepath.Join(dir, firstSegment)
	l := open(t, testConfig(dir))
	fill(t, l, 3)
	lastGroup := endOfRecords(t, dir)
	fill(t, l, 1)
	closeLog(t, l)
	content, err := os.ReadFile(path)
	must(t, err)
	must(t, os.Truncate(path, lastGroup))
	wantDamage(t, dir, firstSegment, 3)

	frame := content[lastGroup : len(content)-footerSize]
	leaf := frame[8:]
	leaf[bytes.Index(leaf, []byte("req-0"))+4] = '7'
	withIndex := append(bytes.Clone(leaf), 0, 0, 0, 0, 0, 0, 0, 3)
	binary.BigEndian.PutUint32(frame[4:], crc32.Checksum(withIndex, crc32.MakeTable(crc32.Castagnoli)))
	must(t, os.WriteFile(path, content, 0o600))
	wantDamage(t, dir, firstSegment, 3)
}

func TestMissingFilesAreDetected(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		complete := keystoretest.TempDir(t)
		cfg := testConfig(complete)
		cfg.SegmentBytes = 1
		l := open(t, cfg)
		fillConcurrently(t, l, 1000)
		closeLog(t, l)
		segments, _ := filepath.Glob(filepath.Join(complete, "*.seg"))
		for _, file := range []string{"mark", filepath.Base(segments[0]), filepath.Base(segments[1]), filepath.Base(segments[len(segments)-1])} {
			dir := filepath.Join(keystoretest.TempDir(t), "copy")
			copyDir(t, complete, dir)
			must(t, os.Remove(filepath.Join(dir, file)))
			l, err := audit.Open(testConfig(dir))
			if err == nil {
				l.Close()
			}
			if !errors.Is(err, audit.ErrDamaged) {
				t.Errorf("without %s: Open returns %v, want %v", file, err, audit.ErrDamaged)
			}
		}
	})
}

// crashedLog returns a log that was not closed. It has groups of one entry each, and a mark that counts none of them. ends are
// the offsets after the groups.
func crashedLog(t *testing.T, groups int) (dir string, ends []int64) {
	t.Helper()
	cfg := testConfig(keystoretest.TempDir(t))
	cfg.CheckpointEvery, cfg.MarkEvery, cfg.SegmentBytes = time.Hour, time.Hour, 1
	l := open(t, cfg)
	defer l.Close()
	for i := range groups {
		_, err := l.Append(t.Context(), testRecord(i))
		must(t, err)
		ends = append(ends, endOfRecords(t, cfg.Dir))
	}
	dir = filepath.Join(keystoretest.TempDir(t), "crashed")
	copyDir(t, cfg.Dir, dir)
	return dir, ends
}

// copyWith copies a log and edits the copy's first segment.
func copyWith(t *testing.T, dir string, edit func(content []byte) []byte) (changed string, content []byte) {
	t.Helper()
	changed = filepath.Join(keystoretest.TempDir(t), "changed")
	copyDir(t, dir, changed)
	path := filepath.Join(changed, firstSegment)
	content, err := os.ReadFile(path)
	must(t, err)
	content = edit(content)
	must(t, os.WriteFile(path, content, 0o600))
	return changed, content
}

func TestRecordsAfterTheMarkAreKept(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir, _ := crashedLog(t, 5)
		wantRecords(t, dir, 5)
	})
}

// TestChangedByteAfterTheMarkIsDetected flips a bit in each byte of two groups that the mark does not count. Nothing is
// missing, so no change can be the result of an interrupted write.
//
//suite:norace
func TestChangedByteAfterTheMarkIsDetected(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir, ends := crashedLog(t, 2)
		for i := int64(headerSize); i < ends[1]; i += seedtest.Size[int64](4, 1) {
			changed, content := copyWith(t, dir, func(b []byte) []byte { b[i] ^= 0x01; return b })
			l, err := audit.Open(testConfig(changed))
			if err == nil {
				l.Close()
			}
			damage, ok := errors.AsType[*audit.Damage](err)
			if !ok || damage.File != firstSegment {
				t.Fatalf("byte %d: Open returns %v, want damage to the segment", i, err)
			}
			inFirst, inFirstFooter := i < ends[0], i >= ends[0]-footerSize && i < ends[0]
			if damage.Index != 0 && inFirst && !inFirstFooter || damage.Index == 0 && !inFirst {
				t.Fatalf("byte %d: the error names entry %d", i, damage.Index)
			}
			if after, err := os.ReadFile(filepath.Join(changed, firstSegment)); err != nil || !bytes.Equal(after, content) {
				t.Fatalf("byte %d: Open has changed the damaged file", i)
			}
		}
	})
}

// TestLostGroupBeforeAnotherIsDetected damages a group that is followed by another one. It was on disk when the other one was
// written.
func TestLostGroupBeforeAnotherIsDetected(t *testing.T) {
	dir, ends := crashedLog(t, 3)
	for name, edit := range map[string]func(b []byte) []byte{
		"overwritten with zeros":            func(b []byte) []byte { clear(b[ends[0]:ends[1]]); return b },
		"without its footer":                func(b []byte) []byte { clear(b[ends[1]-footerSize : ends[1]]); return b },
		"replaced with the group before it": func(b []byte) []byte { copy(b[ends[0]:ends[1]], b[headerSize:ends[0]]); return b },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				changed, _ := copyWith(t, dir, edit)
				wantDamage(t, changed, firstSegment, 1)
			})
		})
	}
}

// TestAnchorRevealsLostEnd removes the last complete group, which the mark does not count. The files alone cannot reveal that.
func TestAnchorRevealsLostEnd(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir, ends := crashedLog(t, 3)
		changed, _ := copyWith(t, dir, func(b []byte) []byte { return b[:ends[1]] })
		l := open(t, testConfig(dir))
		c, err := l.SignNow()
		must(t, err)
		closeLog(t, l)
		l = open(t, testConfig(changed))
		defer l.Close()
		if l.Size() != 2 {
			t.Fatalf("the log has %d entries, want 2", l.Size())
		}
		if err := l.CheckAnchors([]verify.Anchor{{Origin: c.Origin, Size: c.Size, Root: c.Root, Time: c.Time}}); !errors.Is(err, verify.ErrTruncated) {
			t.Errorf("Check returns %v, want %v", err, verify.ErrTruncated)
		}
	})
}

// TestBytesAfterTheLastGroupDoNotMatter changes the zeros after the last group.
func TestBytesAfterTheLastGroupDoNotMatter(t *testing.T) {
	dir, ends := crashedLog(t, 2)
	for name, edit := range map[string]func(b []byte) []byte{
		"no zeros":             func(b []byte) []byte { return b[:ends[1]] },
		"fewer zeros":          func(b []byte) []byte { return b[:ends[1]+1000] },
		"more zeros":           func(b []byte) []byte { return append(b, make([]byte, 5000)...) },
		"a bit is set":         func(b []byte) []byte { b[ends[1]+100] = 1; return b },
		"a distant bit is set": func(b []byte) []byte { b[ends[1]+10000] = 1; return b },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				changed, _ := copyWith(t, dir, edit)
				wantRecords(t, changed, 2)
			})
		})
	}
}

func TestCloseRemovesZeros(t *testing.T) {
	dir := keystoretest.TempDir(t)
	l := open(t, testConfig(dir))
	fill(t, l, 3)
	closeLog(t, l)
	info, err := os.Stat(filepath.Join(dir, firstSegment))
	if end := endOfRecords(t, dir); err != nil || info.Size() != end {
		t.Errorf("the segment has %d bytes, but its records end at %d; %v", info.Size(), end, err)
	}
}
