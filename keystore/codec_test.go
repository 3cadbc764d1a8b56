package keystore_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"warder/internal/format"
	"warder/internal/testkit/seedtest"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// recordKey returns the key of an entry's record. The tests write records directly and read them with Get.
func recordKey(r keystore.Ref) kv.Key { return kv.K("entry", r.Kind, r.Namespace, r.Name) }

// readRecord returns the result of Get for an encoded record.
func readRecord(t testing.TB, db *kv.DB, record []byte) (entry keystore.Entry, err error) {
	t.Helper()
	err = db.View(t.Context(), func(tx *kv.Tx) (err error) {
		tx.Put(recordKey(ref), record)
		entry, err = keystore.Get(tx, ref)
		return err
	})
	return entry, err
}

type vector struct {
	Name, Record string
	Versions     []string // in readable form; empty if the record is invalid
}

func describe(e keystore.Entry) (out []string) {
	for _, v := range e.Versions {
		out = append(out, fmt.Sprintf("%d %v created %s retired %s destroyed %s info %q",
			v.Number, v.State, stamp(v.Created), stamp(v.Retired), stamp(v.Destroyed), v.Info))
	}
	return out
}

func stamp(at time.Time) string {
	if at.IsZero() {
		return "never"
	}
	return at.Format(time.RFC3339Nano)
}

func vectors(t testing.TB) (out []vector) {
	t.Helper()
	text, err := os.ReadFile("testdata/entry.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func TestEntryVectors(t *testing.T) {
	db, _ := keystoretest.Open(t)
	for _, v := range vectors(t) {
		record, err := hex.DecodeString(v.Record)
		if err != nil {
			t.Fatal(err)
		}
		e, err := readRecord(t, db, record)
		if len(v.Versions) == 0 {
			if !errors.Is(err, keystore.ErrDamaged) {
				t.Errorf("%s: got %v, want %v", v.Name, err, keystore.ErrDamaged)
			}
			continue
		}
		if err != nil || fmt.Sprint(describe(e)) != fmt.Sprint(v.Versions) {
			t.Errorf("%s is decoded as %q, error %v", v.Name, describe(e), err)
		}
	}
}

// FuzzEntry decodes random records. Each must be refused as damaged, or return an entry that can be changed and written again.
func FuzzEntry(f *testing.F) {
	for _, v := range vectors(f) {
		record, err := hex.DecodeString(v.Record)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(record)
	}
	db, _ := keystoretest.Open(f)
	f.Fuzz(func(t *testing.T, record []byte) {
		if len(record) > kv.MaxValueSize {
			return
		}
		e, err := readRecord(t, db, record)
		if err != nil {
			if !errors.Is(err, keystore.ErrDamaged) && !errors.Is(err, format.ErrUnknown) {
				t.Fatal(err)
			}
			return
		}
		encodeAgain(t, db, record, e)
	})
}

// encodeAgain destroys a version, so that the entry is encoded, and compares the result.
func encodeAgain(t *testing.T, db *kv.DB, record []byte, e keystore.Entry) {
	at := slices.IndexFunc(e.Versions, func(v keystore.Version) bool { return v.State != keystore.Destroyed })
	if at < 0 {
		return
	}
	err := db.View(t.Context(), func(tx *kv.Tx) error {
		tx.Put(recordKey(ref), record)
		changed, err := keystore.Destroy(tx, ref, e.Versions[at].Number, time.Unix(1, 0))
		if err != nil {
			return err
		}
		written, _, err := tx.Get(recordKey(ref))
		if err != nil {
			return err
		}
		if len(written) != len(record) {
			t.Errorf("the record had %d bytes, and has %d after it was written again", len(record), len(written))
		}
		if back, err := keystore.Get(tx, ref); err != nil || fmt.Sprint(describe(back)) != fmt.Sprint(describe(changed)) {
			t.Errorf("wrote %v, but read %v, error %v", describe(changed), describe(back), err)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// TestRandomOperations compares an entry with a simple model, which has only the versions' states.
func TestRandomOperations(t *testing.T) {
	db, _ := keystoretest.Open(t)
	seedtest.Check(t, func(rt *rapid.T) {
		mustUpdate(t, db, func(tx *kv.Tx) error {
			if err := keystore.Delete(tx, ref); err != nil && !errors.Is(err, keystore.ErrNotFound) {
				return err
			}
			_, err := keystore.Create(tx, ref, nil, secret("1"), nil, epoch)
			return err
		})
		model := []keystore.State{keystore.Active} // by number, from 1
		number := func(rt *rapid.T) int { return rapid.IntRange(1, len(model)).Draw(rt, "number") }
		rt.Repeat(map[string]func(*rapid.T){
			"add": func(*rapid.T) {
				mustUpdate(t, db, func(tx *kv.Tx) error {
					_, err := addVersion(tx, ref, secret(fmt.Sprint(len(model)+1)), nil, epoch, time.Time{})
					return err
				})
				if last := len(model) - 1; model[last] == keystore.Active {
					model[last] = keystore.Retired
				}
				model = append(model, keystore.Active)
			},
			"destroy": func(rt *rapid.T) {
				n := number(rt)
				err := update(t, db, func(tx *kv.Tx) error { _, err := keystore.Destroy(tx, ref, uint32(n), epoch); return err })
				if (err == nil) != (model[n-1] != keystore.Destroyed) {
					rt.Fatalf("destroying version %d, which was %v: %v", n, model[n-1], err)
				}
				model[n-1] = keystore.Destroyed
			},
			"": func(rt *rapid.T) { checkModel(t, rt, db, model) },
		})
	})
}

func checkModel(t *testing.T, rt *rapid.T, db *kv.DB, model []keystore.State) {
	e, err := entryOf(t, db, ref)
	if err != nil || len(e.Versions) != len(model) {
		rt.Fatalf("the entry has %d versions, want %d; error %v", len(e.Versions), len(model), err)
	}
	for i, want := range model {
		if got := e.Versions[i]; got.State != want || got.Number != uint32(i+1) {
			rt.Fatalf("version %d is %v, want %v", got.Number, got.State, want)
		}
		text, err := material(t, db, ref, uint32(i+1))
		if want == keystore.Destroyed && !errors.Is(err, keystore.ErrDestroyed) || want != keystore.Destroyed && text != fmt.Sprint(i+1) {
			rt.Fatalf("version %d, which is %v, has the material %q, error %v, want %v", i+1, want, text, err, keystore.ErrDestroyed)
		}
	}
}

// TestTimesAreStoredExactly stores the earliest and latest times that are allowed, and tries some others.
func TestTimesAreStoredExactly(t *testing.T) {
	db, _ := keystoretest.Open(t)
	for _, at := range []time.Time{time.Unix(0, 1), time.Unix(1<<33, 999_999_999), time.Date(2262, 1, 1, 0, 0, 0, 0, time.UTC)} {
		mustUpdate(t, db, func(tx *kv.Tx) error {
			_, err := keystore.Create(tx, ref, nil, secret("x"), nil, at)
			return err
		})
		e, err := entryOf(t, db, ref)
		if err != nil || !e.Versions[0].Created.Equal(at) || e.Versions[0].Created.Location() != time.UTC {
			t.Errorf("%v was read as %v, error %v", at, e.Versions, err)
		}
		mustUpdate(t, db, func(tx *kv.Tx) error { return keystore.Delete(tx, ref) })
	}
	for _, at := range []time.Time{{}, time.Unix(0, 0), time.Unix(-1, 0), time.Date(2263, 1, 1, 0, 0, 0, 0, time.UTC)} {
		if err := update(t, db, func(tx *kv.Tx) error { _, err := keystore.Create(tx, ref, nil, secret("x"), nil, at); return err }); err == nil {
			t.Errorf("the time %v was accepted", at)
		}
	}
}

func TestInfoIsCopied(t *testing.T) {
	db, _ := keystoretest.Open(t)
	info := []byte("info")
	mustUpdate(t, db, func(tx *kv.Tx) error { _, err := keystore.Create(tx, ref, info, secret("x"), info, epoch); return err })
	clear(info)
	if e, err := entryOf(t, db, ref); err != nil || !bytes.Equal(e.Info, []byte("info")) || !bytes.Equal(e.Versions[0].Info, []byte("info")) {
		t.Errorf("after the caller has changed its info, the stored one is %q, error %v", e.Info, err)
	}
}
