package archive_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/verify"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newKey(t testing.TB) *archive.Key {
	key, err := archive.NewKey([]byte(rand.Text()))
	must(t, err)
	return key
}

func hour(n float64) time.Time {
	return time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(n * float64(time.Hour)))
}

// series writes one backup for each hour. Each has one new audit record of node n1.
type series struct {
	store   storage.Folder
	key     *archive.Key
	backups []*archive.Manifest
	tree    verify.Tree
}

// newSeries writes a backup for each letter: F is full, i is incremental, and G is full after a gap in the changes.
func newSeries(t testing.TB, kinds string) *series {
	s := &series{store: storage.Folder{Path: t.TempDir()}, key: newKey(t)}
	for i, kind := range kinds {
		m := &archive.Manifest{ID: archive.NewID(hour(float64(i))), Time: hour(float64(i)), Cluster: archive.Cluster{ID: "ours"}}
		if i > 0 && kind != 'G' {
			m.Parent, m.Changes = s.backups[i-1].ID, s.writePart(t, archive.ChangesPart(m.ID), []byte("changes"))
		}
		if kind == 'i' {
			m.Depth = s.backups[i-1].Depth + 1
		} else {
			m.State = s.writePart(t, archive.StatePart(m.ID), []byte("state"))
		}
		m.AuditLogs = []archive.AuditLog{s.writeAuditRecord(t, m.ID)}
		s.put(t, s.key, m)
		s.backups = append(s.backups, m)
	}
	return s
}

func (s *series) writePart(t testing.TB, name string, content []byte) archive.Part {
	w := archive.NewPartWriter(t.Context(), s.store, s.key, name)
	_, err := w.Write(content)
	must(t, err)
	return w.Part
}

func (s *series) writeAuditRecord(t testing.TB, id string) archive.AuditLog {
	key, index := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), s.tree.Size()
	record := fmt.Append(nil, index)
	s.tree.Append(verify.LeafHash(record), nil)
	checkpoint := verify.Checkpoint{Origin: verify.Origin{Node: "n1"}, Size: index + 1, Root: s.tree.Root(), Time: hour(0)}
	must(t, verify.SignCheckpoint(&checkpoint, key))
	return archive.AuditLog{
		Node: "n1", Origin: checkpoint.Origin.String(), First: index, End: index + 1, Checkpoint: checkpoint.Note, PublicKey: key.Public().(ed25519.PublicKey),
		Part: s.writePart(t, archive.AuditPart(id, "n1"), archive.AppendRecord(nil, record)),
	}
}

func (s *series) put(t testing.TB, key *archive.Key, m *archive.Manifest) {
	must(t, key.Sign(m))
	must(t, s.store.Put(t.Context(), m.FileName(), m.Bytes()))
}

// numbers returns the positions of backups in the series, as digits.
func (s *series) numbers(ids ...string) (digits string) {
	for i, m := range s.backups {
		if slices.Contains(ids, m.ID) {
			digits += fmt.Sprint(i)
		}
	}
	return digits
}

func (s *series) auditRecords(t testing.TB) (digits string, err error) {
	err = archive.ReadAuditLogs(t.Context(), s.store, s.key, "n1", func(entry verify.Entry) error {
		digits += string(entry.Leaf)
		return nil
	})
	return digits, err
}

func TestDamagedFileIsNamed(t *testing.T) {
	s := newSeries(t, "F")
	m, content := s.backups[0], bytes.Repeat([]byte("a canary"), archive.ChunkSize/3)
	part := s.writePart(t, archive.StatePart(m.ID), content)
	read := func(key *archive.Key) ([]byte, error) { return io.ReadAll(m.OpenPart(t.Context(), s.store, key, part)) }
	if got, err := read(s.key); err != nil || !bytes.Equal(got, content) {
		t.Fatalf("read %d of %d bytes: %v", len(got), len(content), err)
	}
	if _, err := read(newKey(t)); err == nil {
		t.Error("another key has decrypted the part")
	}
	names := archive.FileNames(part)
	first, _ := s.store.Get(t.Context(), names[0])
	second, _ := s.store.Get(t.Context(), names[1])
	if bytes.Contains(first, []byte("canary")) {
		t.Error("the file is not encrypted")
	}
	for damage, file := range map[string][]byte{
		"swapped": first, "truncated": second[:len(second)-1], "empty": {}, "flipped": append([]byte{second[0] ^ 1}, second[1:]...), "missing": nil,
	} {
		must(t, s.store.Delete(t.Context(), names[1]))
		if file != nil {
			must(t, s.store.Put(t.Context(), names[1], file))
		}
		if _, err := m.ReadFile(t.Context(), s.store, names[1]); !errors.Is(err, archive.ErrDamaged) {
			t.Errorf("%s file, without a key: %v", damage, err)
		}
		if _, err := read(s.key); !errors.Is(err, archive.ErrDamaged) || !strings.Contains(err.Error(), names[1]) {
			t.Errorf("%s file: %v", damage, err)
		}
	}
}

func TestEveryByteOfAManifestIsSigned(t *testing.T) {
	signed := newSeries(t, "F").backups[0].Bytes()
	for i := range bytes.Index(signed, []byte(`"signature"`)) {
		changed := bytes.Clone(signed)
		changed[i] ^= 1
		if _, err := archive.ParseManifest(changed); !archive.IsUnusable(err) {
			t.Fatalf("a change of byte %d gives %v", i, err)
		}
	}
}

func TestForgedManifest(t *testing.T) {
	s := newSeries(t, "Fi")
	for name, forge := range map[string]func(*archive.Manifest){
		"path":                   func(m *archive.Manifest) { m.State.Name = "data/" + m.ID + "/../../../node.json" },
		"file of another backup": func(m *archive.Manifest) { m.State.Name = s.backups[1].Changes.Name },
		"endless part":           func(m *archive.Manifest) { m.State.Files = 1 << 40 },
		"parent":                 func(m *archive.Manifest) { m.Parent = "../x" },
		"other author":           func(*archive.Manifest) {},
	} {
		forged := *s.backups[0]
		forge(&forged)
		s.put(t, newKey(t), &forged)
		if _, err := archive.ParseManifest(forged.Bytes()); (err == nil) != (name == "other author") {
			t.Errorf("%s: ParseManifest returns %v", name, err)
		}
		if _, err := archive.LoadChain(t.Context(), s.store, s.backups[1], time.Time{}); !errors.Is(err, archive.ErrDamaged) {
			t.Errorf("%s: LoadChain returns %v", name, err)
		}
		if err := s.key.CheckAuthor(&forged); !errors.Is(err, archive.ErrWrongKey) {
			t.Errorf("%s: CheckAuthor returns %v", name, err)
		}
	}
}

func TestOldManifestCannotPoseAsTheNewest(t *testing.T) {
	s := newSeries(t, "FF")
	must(t, s.store.Put(t.Context(), s.backups[1].FileName(), s.backups[0].Bytes()))
	if _, err := archive.Load(t.Context(), s.store, ""); !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("Load returns %v", err)
	}
}

func TestPointInTime(t *testing.T) {
	s := newSeries(t, "FiFiGi")
	for at, want := range map[float64]string{-1: "before the oldest", 0.5: "01", 1.5: "012", 2.5: "23", 3.5: "were not saved", 4.5: "45", 6: "after the newest"} {
		m, err := archive.LoadAt(t.Context(), s.store, hour(at))
		if err != nil {
			if !errors.Is(err, archive.ErrNotFound) || !strings.Contains(err.Error(), " "+want) {
				t.Errorf("hour %v: %v; want %s", at, err, want)
			}
			continue
		}
		chain, err := archive.LoadChain(t.Context(), s.store, m, hour(at))
		must(t, err)
		got := ""
		for _, m := range chain {
			got += s.numbers(m.ID)
		}
		if got != want {
			t.Errorf("hour %v needs the backups %s; want %s", at, got, want)
		}
	}
}

func TestExpire(t *testing.T) {
	for _, test := range []struct {
		name, cluster string
		before        float64
		want          string
	}{
		{"keeps what later backups need", "ours", 3.5, "2345678"},
		{"keeps two full backups whatever the clock says", "ours", 1e5, "5678"},
		{"keeps the backups of other clusters", "theirs", 1e5, "012345678"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newSeries(t, "FiFiiFiFi")
			for range 2 { // forged backups must not take the place of the real ones
				s.put(t, newKey(t), &archive.Manifest{ID: archive.NewID(hour(100)), Time: hour(100), Cluster: archive.Cluster{ID: "ours"}})
			}
			must(t, archive.Expire(t.Context(), s.store, s.key, test.cluster, hour(test.before)))
			ids, err := archive.IDs(t.Context(), s.store)
			if got := s.numbers(ids...); got != test.want || err != nil {
				t.Errorf("backups %s are left (%v); want %s", got, err, test.want)
			}
			for i, m := range s.backups {
				if missing, _ := m.MissingFiles(t.Context(), s.store); (len(missing) == 0) != slices.Contains(ids, m.ID) {
					t.Errorf("backup %d lacks the files %v", i, missing)
				}
			}
			if got, err := s.auditRecords(t); got != "012345678" || err != nil {
				t.Errorf("audit records %s are left: %v", got, err)
			}
		})
	}
}

func TestExpireKeepsNamedBackups(t *testing.T) {
	s := newSeries(t, "FiFiiFFF")
	verified, unfinished := s.backups[3], s.backups[7]
	must(t, s.store.Delete(t.Context(), unfinished.FileName()))
	s.store.Reserve = 1 << 62 // the store stays full, so no manifest can move
	if err := archive.Expire(t.Context(), s.store, s.key, "ours", hour(100), verified.ID, unfinished.ID); !storage.IsFull(err) {
		t.Errorf("got %v; want a full store", err)
	}
	complete := ""
	for _, m := range s.backups {
		if missing, err := m.MissingFiles(t.Context(), s.store); err == nil && len(missing) == 0 {
			complete += s.numbers(m.ID)
		}
	}
	if records, err := s.auditRecords(t); complete != "23567" || records != "0123456" || err != nil {
		t.Errorf("the backups %s and the audit records %s are left: %v", complete, records, err)
	}
}

func TestAuditLogWithFaults(t *testing.T) {
	s := newSeries(t, "Fii")
	s.writePart(t, s.backups[1].AuditLogs[0].Part.Name, archive.AppendRecord(nil, []byte("x")))
	if got, err := s.auditRecords(t); got != "0x2" || !strings.Contains(fmt.Sprint(err), "do not match the node's signed checkpoint") {
		t.Errorf("with a changed record: %s, %v", got, err)
	}
	must(t, s.store.Delete(t.Context(), s.backups[1].FileName()))
	if got, err := s.auditRecords(t); got != "02" || !strings.Contains(fmt.Sprint(err), "records 1 to 1") {
		t.Errorf("with a missing backup: %s, %v", got, err)
	}
}

func FuzzParseManifest(f *testing.F) {
	f.Add(newSeries(f, "Fi").backups[1].Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		archive.CountRecords(data)
		if _, err := archive.ParseManifest(data); err != nil && !archive.IsUnusable(err) {
			t.Fatal(err)
		}
	})
}
