package keyring_test

import (
	"bytes"
	"crypto/rand"
	"encoding/gob"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"warder/internal/format"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keyring"
)

func newRing(t testing.TB) *keyring.Keyring {
	t.Helper()
	k, err := keyring.New(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func must[T any](t testing.TB) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func TestOpenReturnsWhatWasSealed(t *testing.T) {
	k := newRing(t)
	seedtest.Check(t, func(t *rapid.T) {
		additionalData := rapid.SliceOfN(rapid.Byte(), 0, 200).Draw(t, "additional")
		plaintext := rapid.SliceOfN(rapid.Byte(), 0, 2000).Draw(t, "plaintext")
		sealed := k.Seal(additionalData, plaintext)
		if len(sealed) != len(plaintext)+keyring.Overhead {
			t.Fatalf("%d bytes have %d after encryption", len(plaintext), len(sealed))
		}
		got, err := k.Open(additionalData, sealed)
		if err != nil || !bytes.Equal(got, plaintext) {
			t.Fatalf("Open returns %x, error %v", got, err)
		}
		if _, err := k.Open(append(additionalData, 0), sealed); !errors.Is(err, keyring.ErrDamaged) {
			t.Fatalf("Open with other additional data: got %v, want %v", err, keyring.ErrDamaged)
		}
		at := rapid.IntRange(0, len(sealed)-1).Draw(t, "at")
		sealed[at] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
		if _, err := k.Open(additionalData, sealed); !refusedToOpen(err) {
			t.Fatalf("Open after a change of byte %d: got %v, want an error that Open may return", at, err)
		}
	})
}

func TestTruncatedValuesAreRefused(t *testing.T) {
	k := newRing(t)
	sealed := k.Seal(nil, []byte("value"))
	for n := range sealed {
		if got, err := k.Open(nil, sealed[:n]); !errors.Is(err, keyring.ErrDamaged) || got != nil {
			t.Errorf("the first %d of %d bytes: got %q, error %v, want %v", n, len(sealed), got, err, keyring.ErrDamaged)
		}
	}
	if _, err := newRing(t).Open(nil, sealed); !errors.Is(err, keyring.ErrDamaged) {
		t.Errorf("Open with another keyring: got %v, want %v", err, keyring.ErrDamaged)
	}
}

func TestDataKeyRotation(t *testing.T) {
	first := newRing(t)
	old := first.Seal(nil, []byte("old"))
	grown, id, err := first.AddDataKey()
	if err != nil || id != 2 {
		t.Fatal(id, err)
	}
	if n := len(first.DataKeys()); n != 1 {
		t.Errorf("AddDataKey has changed the original keyring, which has %d data keys", n)
	}
	if grown.ActiveKeyID() != 1 {
		t.Errorf("data key %d is active, want 1", grown.ActiveKeyID())
	}
	activated := must[*keyring.Keyring](t)(grown.Activate(2))
	want := []keyring.DataKey{{ID: 1, State: keyring.Retired}, {ID: 2, State: keyring.Active}}
	if got := activated.DataKeys(); !slices.Equal(got, want) || activated.ActiveKeyID() != 2 {
		t.Errorf("after Activate, the data keys are %v, want %v", got, want)
	}
	sealed := activated.Seal(nil, []byte("new"))
	if got, err := grown.Open(nil, sealed); err != nil || string(got) != "new" {
		t.Errorf("a keyring in which the key is still pending decrypts %q, error %v", got, err)
	}
	if got, err := activated.Open(nil, old); err != nil || string(got) != "old" {
		t.Errorf("a value of the retired key is decrypted as %q, error %v", got, err)
	}
	if _, err := first.Open(nil, sealed); !errors.Is(err, keyring.ErrNewerKey) {
		t.Errorf("a keyring without the new key: got %v, want %v", err, keyring.ErrNewerKey)
	}
	dropped := must[*keyring.Keyring](t)(activated.DropDataKey(1))
	if _, err := dropped.Open(nil, old); !errors.Is(err, keyring.ErrUnknownKey) {
		t.Errorf("a value of a dropped key: got %v, want %v", err, keyring.ErrUnknownKey)
	}
	if dropped.Commitment() != first.Commitment() || dropped.Derive("x") != first.Derive("x") || dropped.Blind(nil, "x") != first.Blind(nil, "x") {
		t.Error("the rotation has changed the commitment, a derived key or a blinded name")
	}
}

func TestInvalidStateChangesAreRefused(t *testing.T) {
	k := newRing(t)
	grown, _, _ := k.AddDataKey()
	activated := must[*keyring.Keyring](t)(grown.Activate(2))
	both, _, _ := grown.AddDataKey()
	skipped := must[*keyring.Keyring](t)(both.Activate(3))
	for name, do := range map[string]func() (*keyring.Keyring, error){
		"activate a pending key older than the active one": func() (*keyring.Keyring, error) { return skipped.Activate(2) },
		"activate the active key":                          func() (*keyring.Keyring, error) { return k.Activate(1) },
		"activate a retired key":                           func() (*keyring.Keyring, error) { return activated.Activate(1) },
		"activate an unknown key":                          func() (*keyring.Keyring, error) { return k.Activate(9) },
		"drop the active key":                              func() (*keyring.Keyring, error) { return activated.DropDataKey(2) },
		"drop an unknown key":                              func() (*keyring.Keyring, error) { return k.DropDataKey(9) },
	} {
		if got, err := do(); !errors.Is(err, keyring.ErrState) || got != nil {
			t.Errorf("%s: got %v, error %v; want %v", name, got, err, keyring.ErrState)
		}
	}
	for range keyring.MaxDataKeys - 1 {
		k, _, _ = k.AddDataKey()
	}
	if _, _, err := k.AddDataKey(); !errors.Is(err, keyring.ErrState) {
		t.Errorf("adding too many data keys: got %v, want %v", err, keyring.ErrState)
	}
}

// TestRandomChanges makes random changes. IDs must not be used twice, exactly one key must be active, and all values must be
// readable until their key is dropped.
func TestRandomChanges(t *testing.T) {
	seedtest.Check(t, func(rt *rapid.T) {
		k := newRing(t)
		used := map[uint32]bool{1: true}
		values := map[uint32][]byte{}
		rt.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				next, id, err := k.AddDataKey()
				if err != nil { // the keyring is full
					return
				}
				if used[id] {
					t.Fatalf("ID %d was used twice", id)
				}
				k, used[id] = next, true
			},
			"activate": func(t *rapid.T) {
				if next, err := k.Activate(rapid.SampledFrom(k.DataKeys()).Draw(t, "key").ID); err == nil {
					k = next
				}
			},
			"drop": func(t *rapid.T) {
				id := rapid.SampledFrom(k.DataKeys()).Draw(t, "key").ID
				if next, err := k.DropDataKey(id); err == nil {
					k = next
					delete(values, id)
				}
			},
			"seal": func(*rapid.T) { values[k.ActiveKeyID()] = k.Seal(nil, []byte("v")) },
			"unseal": func(t *rapid.T) {
				sealed, err := k.SealTo("c", 1, []keyring.Recipient{xor("a")})
				if err == nil {
					k, err = keyring.Unseal(rt.Context(), sealed, xor("a"))
				}
				if err != nil {
					t.Fatal(err)
				}
			},
			"": func(t *rapid.T) {
				active := 0
				for _, key := range k.DataKeys() {
					if key.State == keyring.Active {
						active++
					}
				}
				if active != 1 {
					t.Fatalf("%d data keys are active: %v", active, k.DataKeys())
				}
				for id, sealed := range values {
					if _, err := k.Open(nil, sealed); err != nil {
						t.Fatalf("a value of data key %d: %v", id, err)
					}
				}
			},
		})
	})
}

func TestBlindDependsOnKeyParentAndPart(t *testing.T) {
	k, other := newRing(t), newRing(t)
	a := k.Blind(nil, "a")
	if a != k.Blind(nil, "a") || a == k.Blind(nil, "b") || a == k.Blind(a[:], "a") || a == other.Blind(nil, "a") {
		t.Error("the result does not depend on exactly the keyring, the parent and the part")
	}
	var wait sync.WaitGroup
	for i := range 8 {
		wait.Go(func() {
			part := fmt.Sprint("part", i)
			want := k.Blind(a[:], part)
			for range 500 {
				if k.Blind(a[:], part) != want {
					t.Error("the result differs while other goroutines use the keyring")
					return
				}
			}
		})
	}
	wait.Wait()
}

func TestSealAndOpenAllocateOnlyTheirResult(t *testing.T) {
	k := newRing(t)
	additionalData, plaintext := make([]byte, 65), make([]byte, 256)
	sealed := k.Seal(additionalData, plaintext)
	for name, c := range map[string]struct {
		want float64
		do   func()
	}{
		"seal": {1, func() { k.Seal(additionalData, plaintext) }},
		"open": {1, func() { _, _ = k.Open(additionalData, sealed) }},
	} {
		if got := testing.AllocsPerRun(200, c.do); got > c.want {
			t.Errorf("%s allocates %v times, want %v", name, got, c.want)
		}
	}
}

func TestHolder(t *testing.T) {
	var h keyring.Holder
	if _, err := h.Keyring(); !errors.Is(err, keyring.ErrSealed) {
		t.Errorf("an empty Holder returns %v, want %v", err, keyring.ErrSealed)
	}
	k := newRing(t)
	h.Set(k)
	if held, err := h.Keyring(); held != k || err != nil {
		t.Errorf("after Set, the Holder returns %v, error %v", held, err)
	}
	h.Clear()
	if _, err := h.Keyring(); !errors.Is(err, keyring.ErrSealed) {
		t.Errorf("after Clear, the Holder returns %v, want %v", err, keyring.ErrSealed)
	}
}

func TestKeyringCannotBePrinted(t *testing.T) {
	canary := bytes.Repeat([]byte{0xc5}, 96)
	k := must[*keyring.Keyring](t)(keyring.New(bytes.NewReader(canary)))
	var out bytes.Buffer
	type nested struct {
		P       *keyring.Keyring
		V       keyring.Keyring
		private keyring.Keyring
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%x", "%d", "%q"} {
		fmt.Fprintf(&out, verb+verb+verb, k, *k, nested{k, *k, *k})
	}
	slog.New(slog.NewTextHandler(&out, nil)).Info("x", "k", k, "n", nested{k, *k, *k})
	slog.New(slog.NewJSONHandler(&out, nil)).Info("x", "k", k, "v", *k)
	for _, trace := range []string{"c5c5", "C5C5", "197 197", "197, 197", "0xc5, 0xc5", "xcxcx"} {
		if strings.Contains(out.String(), trace) || bytes.Contains(out.Bytes(), canary[:4]) {
			t.Fatalf("the output contains a part of the keys: %s", trace)
		}
	}
	if _, err := json.Marshal(k); err == nil {
		t.Error("encoding/json has encoded a keyring")
	}
	if err := gob.NewEncoder(&out).Encode(k); err == nil {
		t.Error("encoding/gob has encoded a keyring")
	}
}

func TestNewNeedsEnoughRandomness(t *testing.T) {
	if k, err := keyring.New(strings.NewReader("short")); err == nil || k != nil {
		t.Errorf("New returns %v, error %v", k, err)
	}
}

// TestDerivedValuesNeverChange compares derived values with testdata/derive.json.
func TestDerivedValuesNeverChange(t *testing.T) {
	var v struct {
		Seed, Commitment, DeriveAudit, BlindCredential, BlindCredentialProd string
		Additional, Sealed, Plaintext                                       string
	}
	readVector(t, "derive.json", &v)
	k := must[*keyring.Keyring](t)(keyring.New(bytes.NewReader(unhex(t, v.Seed))))
	commitment, derived := k.Commitment(), k.Derive("audit")
	one := k.Blind(nil, "credential")
	two := k.Blind(one[:], "prod")
	for name, pair := range map[string][2]string{
		"commitment": {hex.EncodeToString(commitment[:]), v.Commitment},
		"derive":     {hex.EncodeToString(derived[:]), v.DeriveAudit},
		"blind 1":    {hex.EncodeToString(one[:]), v.BlindCredential},
		"blind 2":    {hex.EncodeToString(two[:]), v.BlindCredentialProd},
	} {
		if pair[0] != pair[1] {
			t.Errorf("%s: got %s, want %s", name, pair[0], pair[1])
		}
	}
	got, err := k.Open(unhex(t, v.Additional), unhex(t, v.Sealed))
	if err != nil || string(got) != v.Plaintext {
		t.Errorf("the encrypted value is decrypted as %q, error %v", got, err)
	}
}

// refusedToOpen reports whether the error is one that [keyring.Keyring.Open] may return.
func refusedToOpen(err error) bool {
	return errors.Is(err, keyring.ErrDamaged) || errors.Is(err, keyring.ErrNewerKey) || errors.Is(err, keyring.ErrUnknownKey) || errors.Is(err, format.ErrUnknown)
}

func FuzzOpen(f *testing.F) {
	k, err := keyring.New(rand.Reader)
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte{}, []byte{})
	f.Add([]byte("a"), k.Seal([]byte("b"), []byte("value")))
	f.Fuzz(func(t *testing.T, additionalData, sealed []byte) {
		if _, err := k.Open(additionalData, sealed); !refusedToOpen(err) {
			t.Fatalf("Open of a forged value: %v", err)
		}
	})
}

func BenchmarkSeal(b *testing.B) {
	k, additionalData, plaintext := newRing(b), make([]byte, 65), make([]byte, 256)
	b.ReportAllocs()
	for b.Loop() {
		k.Seal(additionalData, plaintext)
	}
}

func BenchmarkOpen(b *testing.B) {
	k, additionalData := newRing(b), make([]byte, 65)
	sealed := k.Seal(additionalData, make([]byte, 256))
	b.ReportAllocs()
	for b.Loop() {
		if _, err := k.Open(additionalData, sealed); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkBlind(b *testing.B) {
	k, parent := newRing(b), make([]byte, 32)
	b.ReportAllocs()
	for b.Loop() {
		k.Blind(parent, "binance-main")
	}
}
