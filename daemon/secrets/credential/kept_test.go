package credential_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

const day = 24 * time.Hour

// secretFixture is one secret of a store, with a clock.
type secretFixture struct {
	*fixture
	t    *testing.T
	name credential.Handle
	now  time.Time
}

// openWithoutWindow returns a fixture in a cluster without a recovery window.
func openWithoutWindow(t *testing.T) *secretFixture {
	name, _ := credential.ParseHandle("shop/db")
	return &secretFixture{open(t), t, name, now().Truncate(time.Second)}
}

func openSecret(t *testing.T) *secretFixture {
	f := openWithoutWindow(t)
	f.setWindow(30 * day)
	return f
}

func (f *secretFixture) check(_ any, err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *secretFixture) setWindow(window time.Duration) {
	f.check(nil, f.SetRecoveryWindow(f.t.Context(), window, f.now))
}

func (f *secretFixture) put(value string) {
	f.check(f.Create(f.t.Context(), f.name, credential.Static, values("a", value), f.now))
}

func (f *secretFixture) rotate(value string, grace time.Duration) {
	f.check(f.Rotate(f.t.Context(), f.name, values("a", value), grace, f.now))
}

func (f *secretFixture) remove(how credential.Deletion) (isKept bool) {
	f.t.Helper()
	until, err := f.Delete(f.t.Context(), f.name, how, f.now)
	f.check(nil, err)
	return !until.IsZero()
}

func (f *secretFixture) pass(d time.Duration) {
	f.now = f.now.Add(d)
	f.check(f.Sweep(f.t.Context(), f.now))
}

func (f *secretFixture) get() credential.Credential {
	stored, err := f.Get(f.t.Context(), f.name)
	f.check(nil, err)
	return stored
}

// wantRestored restores a version, and compares its value. "" means that the restore must fail.
func (f *secretFixture) wantRestored(number uint32, want string) {
	f.t.Helper()
	got := credential.Values{}
	_, _, err := f.Restore(f.t.Context(), f.name, credential.Selector{Number: number}, credential.Change{}, f.now)
	if err == nil {
		got, _, err = f.Reveal(f.t.Context(), f.name, 0, f.now)
	}
	if string(got["a"].Reveal()) != want {
		f.t.Errorf("restore version %d: got %.20q, %v; want %.20q", number, got["a"].Reveal(), err, want)
	}
}

// wantStored counts the encrypted values in the store.
func (f *secretFixture) wantStored(want int) {
	f.t.Helper()
	got := 0
	f.check(nil, f.db.View(f.t.Context(), func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K("entry-key")) {
			f.check(item, err)
			got++
		}
		return nil
	}))
	if got != want {
		f.t.Errorf("the store has %d values, want %d", got, want)
	}
}

func TestKeptValuesEndWithTheWindow(t *testing.T) {
	f := openSecret(t)
	f.put("one")
	f.rotate("two", time.Hour)
	f.pass(10 * day)
	f.remove(credential.Deletion{})
	f.pass(20*day + time.Hour - time.Second)
	f.wantStored(2)
	f.now = f.now.Add(time.Second) // no sweep has run
	f.wantRestored(1, "")
	f.setWindow(90 * day)
	f.wantRestored(1, "")
	f.wantRestored(0, "two")
	f.setWindow(20 * day)
	f.wantStored(1)
	f.remove(credential.Deletion{})
	f.pass(20 * day)
	f.wantStored(0)
}

func TestDestructionIsFinalAndSparesOthers(t *testing.T) {
	f := openSecret(t)
	bystander := *f
	bystander.name, _ = credential.ParseHandle("shop/db-2")
	bystander.put("other")
	bystander.remove(credential.Deletion{})
	f.put("deleted")
	f.remove(credential.Deletion{})
	f.put("one")
	f.rotate("two", time.Hour)
	f.rotate("three", 0)
	f.pass(day)
	f.wantStored(4)
	f.wantRestored(3, "")
	f.check(f.Destroy(t.Context(), f.name, credential.Selector{Number: 2}, nil, f.now))
	if _, err := f.Destroy(t.Context(), f.name, credential.Selector{Number: 2}, nil, f.now); !errors.Is(err, keystore.ErrDestroyed) {
		t.Errorf("a repeated destruction must not reach the deleted secret's version 1: %v", err)
	}
	f.wantRestored(2, "")
	f.wantRestored(0, "") // a new secret has the name
	f.wantRestored(1, "deleted")
	f.remove(credential.Deletion{})
	f.remove(credential.Deletion{IsFinal: true})
	f.wantStored(1)
	bystander.wantRestored(0, "other")
}

func TestADeletionKeepsMoreThanFitsOneBatch(t *testing.T) {
	f := openSecret(t)
	large := func(i int) string { return strings.Repeat(fmt.Sprint(i), credential.MaxValues) }
	f.put(large(1))
	for i := 2; i <= 5; i++ {
		f.rotate(large(i), day)
	}
	f.remove(credential.Deletion{IfRevision: new(f.get().Revision)})
	f.wantStored(5)
	f.wantRestored(0, large(5))
	f.wantRestored(3, large(3))
}

func TestOnlyCallersOutdateARevision(t *testing.T) {
	f := openSecret(t)
	f.put("one")
	f.rotate("two", time.Hour)
	change := credential.Change{Values: values("a", "x"), IfRevision: new(f.get().Revision)}
	f.pass(day)
	f.check(f.AddVersion(t.Context(), f.name, change, f.now))
	_, afterWrite := f.AddVersion(t.Context(), f.name, change, f.now)
	change.IfRevision = new(f.get().Revision)
	f.remove(credential.Deletion{})
	f.put("again")
	_, afterDeletion := f.AddVersion(t.Context(), f.name, change, f.now)
	if !errors.Is(afterWrite, credential.ErrChanged) || !errors.Is(afterDeletion, credential.ErrChanged) {
		t.Errorf("after a write: %v; after a deletion: %v", afterWrite, afterDeletion)
	}
}

func certificateUntil(t testing.TB, end time.Time) string {
	key, template := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &x509.Certificate{NotAfter: end}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func TestTheExpiryDateFollowsTheValue(t *testing.T) {
	f := openSecret(t)
	soon, later, never := f.now.Add(day), f.now.Add(90*day), time.Time{}
	f.put("one")
	for i, step := range []struct {
		change credential.Change
		want   time.Time
	}{
		{credential.Change{Values: values("a", "x"), Metadata: credential.Metadata{Expires: &soon}}, soon},
		{credential.Change{Values: values("b", "x"), Keep: true}, soon},
		{credential.Change{Values: values("a", "y")}, never},
		{credential.Change{Keep: true, From: 2}, soon},
		{credential.Change{Values: values("crt", certificateUntil(t, later)), Keep: true}, later},
		{credential.Change{Values: values("a", ed25519Key+certificateUntil(t, later)+certificateUntil(t, soon))}, soon},
		{credential.Change{Keep: true, Metadata: credential.Metadata{Expires: &never}}, never},
	} {
		step.change.Grace = time.Hour
		f.check(f.AddVersion(t.Context(), f.name, step.change, f.now))
		expiring, err := f.Expiring(t.Context(), f.now)
		if got := f.get().Active().Expires; !got.Equal(step.want) || (len(expiring) == 1) != got.Equal(soon) {
			t.Errorf("step %d: expires at %v, want %v; expiring: %v, %v", i, got, step.want, expiring, err)
		}
	}
}

func TestAnUpgradedCluster(t *testing.T) {
	f := openWithoutWindow(t)
	certificate := certificateUntil(t, f.now.Add(day))
	f.put(certificate)
	f.check(nil, f.db.Update(t.Context(), func(tx *kv.Tx) error {
		entry, err := keystore.Get(tx, keystore.Ref{Kind: credential.Kind, Namespace: "shop", Name: "db"})
		if err != nil {
			return err
		}
		entry.Versions[0].Info = []byte(`{"fields":["a"]}`) // as release 0.5.0 has stored it
		_, err = keystore.SetInfo(tx, entry, entry.Info)
		return err
	}))
	if !f.get().Active().Expires.IsZero() {
		t.Errorf("before the conversion: %+v", f.get())
	}
	other := *f
	other.name, _ = credential.ParseHandle("shop/other")
	other.put("one")
	if err := f.DateOldCertificates(t.Context()); err != nil || !f.get().Summary().IsExpiring(f.now) {
		t.Errorf("after the conversion: %v, %+v", err, f.get())
	}
	other.remove(credential.Deletion{})
	f.wantStored(1)
	f.setWindow(day)
	f.remove(credential.Deletion{})
	f.wantRestored(0, certificate)
}

func FuzzCertificateExpiry(f *testing.F) {
	f.Add(ed25519Key + certificateUntil(f, now()))
	f.Fuzz(func(t *testing.T, text string) {
		v := values("a", text)
		date := v.CertificateExpiry()
		if string(v["a"].Reveal()) != text || !date.IsZero() && !strings.Contains(text, "-----BEGIN") {
			t.Errorf("the date is %v, and the value has become %q", date, v["a"].Reveal())
		}
	})
}

func TestDestructionReachesTheCopiesOfAValue(t *testing.T) {
	for _, destroy := range []func(*secretFixture){
		func(f *secretFixture) { f.rotate("new", 0) },
		func(f *secretFixture) {
			f.rotate("new", time.Hour)
			f.check(f.Destroy(t.Context(), f.name, credential.Selector{Number: 5}, nil, f.now))
		},
		func(f *secretFixture) { // the active copy stays
			f.pass(day)
			f.check(f.Destroy(t.Context(), f.name, credential.Selector{Number: 3}, nil, f.now))
		},
	} {
		f := openSecret(t)
		f.put("leaked")
		for range 2 {
			f.remove(credential.Deletion{})
			f.wantRestored(0, "leaked")
		}
		f.rotate("bystander", time.Hour)
		f.check(f.AddVersion(t.Context(), f.name, credential.Change{Keep: true, From: 3, Grace: time.Hour}, f.now))
		destroy(f)
		f.wantStored(2)
		f.wantRestored(4, "bystander")
	}
}

// Release 0.9.0 has listed up to 1,024 versions, and has then refused each write.
func TestAFullSecretTakesWrites(t *testing.T) {
	f := openSecret(t)
	f.put("first")
	f.rotate("second", time.Hour)
	f.check(nil, f.db.Update(t.Context(), func(tx *kv.Tx) error { // one transaction is much faster than a thousand
		entry, err := keystore.Get(tx, keystore.Ref{Kind: credential.Kind, Namespace: "shop", Name: "db"})
		if err != nil {
			return err
		}
		material, _, err := keystore.Material(tx, entry.Ref, 2)
		for err == nil && len(entry.Versions) < keystore.MaxVersions {
			entry, err = keystore.AddVersion(tx, entry, material, []byte(`{"fields":["a"]}`), f.now, f.now.Add(time.Hour))
		}
		return err
	}))
	for range 8 {
		f.rotate("next", time.Hour)
	}
	if listed := len(f.get().Versions); listed != credential.NewestKept+2 {
		t.Errorf("%d versions are listed", listed)
	}
	f.wantStored(keystore.MaxVersions + 8)
	f.wantRestored(2, "second")
	f.wantRestored(1, "first")
	f.remove(credential.Deletion{IsFinal: true})
	f.wantStored(0)
}
