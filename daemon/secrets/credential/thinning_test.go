package credential_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// thin returns the numbers that the audit log would get.
func (f *secretFixture) thin(inUse ...uint32) (audited []uint32) {
	f.check(nil, f.Thin(f.t.Context(), credential.Thinning{
		InUse: func(context.Context, credential.Handle) ([]uint32, error) { return inUse, nil },
		Audit: func(_ context.Context, _ credential.Handle, numbers []uint32) error {
			audited = append(audited, numbers...)
			return nil
		},
	}))
	return audited
}

// flood stores versions whose value is their number, and which keep the other fields.
func (f *secretFixture) flood(count int, inUse ...uint32) {
	first := int(f.get().ActiveVersion()) + 1
	for i := range count {
		change := credential.Change{Values: values("a", strconv.Itoa(first+i)), Keep: true, Grace: time.Hour, InUse: inUse}
		f.check(f.AddVersion(f.t.Context(), f.name, change, f.now))
	}
}

func (f *secretFixture) history() *credential.History {
	history, err := f.History(f.t.Context(), f.name, f.now)
	f.check(nil, err)
	return history
}

// wantRestorable takes pairs of a first and a last number.
func (f *secretFixture) wantRestorable(ranges ...uint32) {
	f.t.Helper()
	var got []uint32
	for _, v := range slices.Backward(f.history().All()) {
		switch {
		case v.Until.IsZero():
		case len(got) > 0 && got[len(got)-1] == v.Number-1:
			got[len(got)-1] = v.Number
		default:
			got = append(got, v.Number, v.Number)
		}
	}
	if !slices.Equal(got, ranges) {
		f.t.Errorf("the restorable ranges are %v, want %v", got, ranges)
	}
}

func TestWhatOutlastsAFlood(t *testing.T) {
	f := openSecret(t)
	f.now = f.now.Truncate(time.Hour)
	f.put("1")
	f.flood(104)
	f.now = f.now.Add(time.Hour - time.Second) // 105 was current for less than an hour
	f.flood(2)
	f.now = f.now.Add(time.Second) // 107 was current at the full hour
	f.flood(110, 110)
	reads := map[uint32]error{1: nil, 105: credential.ErrOnlyKept, 107: nil, 110: nil, 116: credential.ErrOnlyKept, 117: nil}
	for number, want := range reads {
		if _, _, err := f.Reveal(t.Context(), f.name, number, f.now.Add(-time.Second)); !errors.Is(err, want) {
			t.Errorf("reading version %d in its grace period: got %v, want %v", number, err, want)
		}
	}
	f.pass(2 * time.Hour)
	refusal := errors.New("the audit log is full")
	err := f.Thin(t.Context(), credential.Thinning{
		InUse: func(context.Context, credential.Handle) ([]uint32, error) { return nil, nil },
		Audit: func(context.Context, credential.Handle, []uint32) error { return refusal },
	})
	if !errors.Is(err, refusal) {
		t.Errorf("without an audit record: %v", err)
	}
	if audited := f.thin(110); len(audited) != 14 || audited[0] != 101 || audited[13] != 116 {
		t.Errorf("audited: %v", audited)
	}
	f.wantRestorable(1, 100, 107, 107, 110, 110, 117, 216)
	f.thin() // the program has ended
	f.wantRestorable(1, 100, 107, 107, 117, 216)
	f.wantStored(202)
	if slices.ContainsFunc(f.history().All(), func(v credential.PastVersion) bool { return v.IsDeleted }) {
		t.Error("a version that has left the list counts as deleted")
	}
	f.wantRestored(107, "107")
}

func TestPlacesThatBecomeFreeServeTheNextFlood(t *testing.T) {
	f := openSecret(t)
	f.put("1")
	f.flood(100)
	f.pass(15 * day)
	f.flood(5)
	f.pass(day)
	f.thin()
	f.pass(15 * day) // the first 100 are past the window
	f.flood(205)
	f.pass(day)
	f.thin()
	f.wantRestorable(101, 101, 106, 205, 211, 310)
}

func TestAFloodOfDeletions(t *testing.T) {
	f := openSecret(t)
	for i := range 225 {
		f.put(strconv.Itoa(i + 1))
		f.remove(credential.Deletion{MustBeUndoable: true})
	}
	f.thin()
	f.wantRestorable(1, 120, 126, 225)
	f.wantRestored(0, "225")
}

// A write stores its secret's whole entry, so the entry's size is what a write costs.
func TestTheListOfVersionsIsBounded(t *testing.T) {
	f := openSecret(t)
	f.put("1")
	f.check(f.AddVersion(t.Context(), f.name, credential.Change{Values: values("b", "stays"), Keep: true, Grace: day}, f.now))
	stored := f.now
	f.now = f.now.Add(time.Second)
	f.flood(110)
	if first := f.history().FirstStored()["b"]; len(f.get().Versions) != 103 || !first.Equal(stored) {
		t.Errorf("%d versions are listed, and b is from %v", len(f.get().Versions), first)
	}
	for range 205 { // each has a reason to stay
		f.now = f.now.Add(time.Hour)
		f.rotate("hourly", credential.MaxGrace)
	}
	if listed := len(f.get().Versions); listed != 200 {
		t.Errorf("%d versions are listed", listed)
	}
}

func TestLongFieldNamesRefuseNoWrite(t *testing.T) {
	f := openSecret(t)
	fields := credential.Values{}
	for i := range credential.MaxFields - 1 {
		fields[strconv.Itoa(1000+i)+strings.Repeat("x", 24)] = keystore.NewSecret([]byte("v"))
	}
	f.check(nil, f.db.Update(t.Context(), func(tx *kv.Tx) error {
		if err := keystore.SetLowestNumber(tx, 1_000_000); err != nil {
			return err
		}
		return f.CreateSecretTx(tx, f.name, fields, f.now)
	}))
	f.flood(40)
	if listed := len(f.get().Versions); listed > 35 {
		t.Errorf("%d versions are listed", listed)
	}
	f.wantRestorable(1_000_000, 1_000_039)
}
