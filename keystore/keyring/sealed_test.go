package keyring_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/internal/format"
	"warder/keystore/keyring"
)

// xor is a recipient that wraps a secret by XOR with its ID.
type xor string

func (x xor) ID() string { return string(x) }

func (x xor) Wrap(secret []byte) ([]byte, error) {
	if len(secret) != 32 {
		return nil, fmt.Errorf("cannot wrap %d bytes", len(secret))
	}
	out := make([]byte, len(secret))
	for i := range secret {
		out[i] = secret[i] ^ x[i%len(x)] ^ 0x5a
	}
	return out, nil
}

func (x xor) Unwrap(_ context.Context, wrapped []byte) ([]byte, error) {
	if len(wrapped) != 32 {
		return nil, keyring.ErrDamaged
	}
	return x.Wrap(wrapped)
}

// broken is a recipient that always returns the same result.
type broken struct {
	id  string
	out []byte
	err error
}

func (r broken) ID() string                                         { return r.id }
func (r broken) Wrap([]byte) ([]byte, error)                        { return r.out, r.err }
func (r broken) Unwrap(_ context.Context, _ []byte) ([]byte, error) { return r.out, r.err }

func recipients(ids ...string) (out []keyring.Recipient) {
	for _, id := range ids {
		out = append(out, xor(id))
	}
	return out
}

func TestEachRecipientUnseals(t *testing.T) {
	k := newRing(t)
	value := k.Seal(nil, []byte("v"))
	sealed := must[[]byte](t)(k.SealTo("cluster-1", 7, recipients("a", "b", "recovery")))
	for _, id := range []string{"a", "b", "recovery"} {
		got := must[*keyring.Keyring](t)(keyring.Unseal(t.Context(), sealed, xor(id)))
		if opened, err := got.Open(nil, value); err != nil || string(opened) != "v" {
			t.Errorf("recipient %s decrypts %q, error %v; want %q", id, opened, err, "v")
		}
		if got.Commitment() != k.Commitment() || got.Blind(nil, "x") != k.Blind(nil, "x") || got.Derive("x") != k.Derive("x") {
			t.Errorf("%s has opened another keyring", id)
		}
	}
	if _, err := keyring.Unseal(t.Context(), sealed, xor("c")); !errors.Is(err, keyring.ErrNotRecipient) {
		t.Errorf("opened by another recipient: got %v, want %v", err, keyring.ErrNotRecipient)
	}
	h := must[keyring.Header](t)(keyring.ParseHeader(sealed))
	if h.ClusterID != "cluster-1" || h.Epoch != 7 || h.Commitment != k.Commitment() || !slices.Equal(h.Recipients, []string{"a", "b", "recovery"}) {
		t.Errorf("Inspect returns %+v", h)
	}
}

// TestChangedSealedKeyringIsRefused changes each byte of a sealed keyring, truncates it at each length, and appends a byte.
func TestChangedSealedKeyringIsRefused(t *testing.T) {
	grown, _, err := newRing(t).AddDataKey()
	if err != nil {
		t.Fatal(err)
	}
	sealed := must[[]byte](t)(grown.SealTo("c", 1, recipients("a", "b")))
	refused := func(damage string, at int, damaged []byte) {
		t.Helper()
		for _, id := range []string{"a", "b"} {
			k, err := keyring.Unseal(t.Context(), damaged, xor(id))
			if k != nil || !errors.Is(err, keyring.ErrDamaged) && !errors.Is(err, format.ErrUnknown) && !errors.Is(err, keyring.ErrNotRecipient) {
				t.Fatalf("%s at byte %d: recipient %s gets keyring %v, error %v; want an error", damage, at, id, k, err)
			}
		}
	}
	for at := range sealed {
		for _, mask := range []byte{0x01, 0x80, 0xff} {
			damaged := bytes.Clone(sealed)
			damaged[at] ^= mask
			refused("changed", at, damaged)
		}
		refused("truncated", at, sealed[:at])
	}
	refused("another byte", len(sealed), append(bytes.Clone(sealed), 0))
}

// TestMixedSealedKeyringsAreRefused joins the start of one sealed keyring with the end of another one.
func TestMixedSealedKeyringsAreRefused(t *testing.T) {
	k := newRing(t)
	one := must[[]byte](t)(k.SealTo("c", 1, recipients("a", "b")))
	two := must[[]byte](t)(k.SealTo("c", 1, recipients("a", "b")))
	if bytes.Equal(one, two) || len(one) != len(two) {
		t.Fatal("sealing a keyring twice gives the same result")
	}
	for at := 1; at < len(one); at++ {
		mixed := append(bytes.Clone(one[:at]), two[at:]...)
		if bytes.Equal(mixed, one) || bytes.Equal(mixed, two) {
			continue
		}
		for _, id := range []string{"a", "b"} {
			if _, err := keyring.Unseal(t.Context(), mixed, xor(id)); !errors.Is(err, keyring.ErrDamaged) {
				t.Fatalf("joined at byte %d, opened by %s: got %v, want %v", at, id, err, keyring.ErrDamaged)
			}
		}
	}
}

func TestDuplicateRecipientIsRefused(t *testing.T) {
	sealed := must[[]byte](t)(newRing(t).SealTo("c", 1, recipients("first", "other")))
	twice := bytes.Replace(sealed, []byte("other"), []byte("first"), 1)
	if h, err := keyring.ParseHeader(twice); !errors.Is(err, keyring.ErrDamaged) || len(h.Recipients) != 0 {
		t.Errorf("Inspect returns %+v, error %v; want %v", h, err, keyring.ErrDamaged)
	}
}

func TestSealToRefusesInvalidRecipients(t *testing.T) {
	k := newRing(t)
	many := make([]string, keyring.MaxRecipients+1)
	for i := range many {
		many[i] = fmt.Sprint("r", i)
	}
	long := strings.Repeat("x", keyring.MaxID+1)
	withLargeSecrets := func(n, size int) (out []keyring.Recipient) {
		for i := range n {
			out = append(out, broken{id: fmt.Sprint(i), out: make([]byte, size)})
		}
		return out
	}
	for name, c := range map[string]struct {
		cluster string
		to      []keyring.Recipient
	}{
		"no recipients":            {"c", nil},
		"too many recipients":      {"c", recipients(many...)},
		"the same recipient twice": {"c", recipients("a", "b", "a")},
		"no cluster ID":            {"", recipients("a")},
		"cluster ID too long":      {long, recipients("a")},
		"recipient without an ID":  {"c", []keyring.Recipient{broken{}}},
		"recipient ID too long":    {"c", recipients(long)},
		"recipient that fails":     {"c", []keyring.Recipient{broken{id: "a", err: errors.New("no")}}},
		"wrapped secret too large": {"c", withLargeSecrets(1, keyring.MaxWrapped+1)},
		"result too large":         {"c", withLargeSecrets(40, keyring.MaxWrapped)},
	} {
		if sealed, err := k.SealTo(c.cluster, 1, c.to); err == nil || sealed != nil {
			t.Errorf("%s: %d bytes, %v", name, len(sealed), err)
		}
	}
	most := must[[]byte](t)(k.SealTo(long[:keyring.MaxID], 1<<63, recipients(many[:keyring.MaxRecipients]...)))
	if _, err := keyring.Unseal(t.Context(), most, xor("r63")); err != nil {
		t.Errorf("a keyring with the maximum number of recipients: %v", err)
	}
}

func TestUnsealWithFaultyToken(t *testing.T) {
	sealed := must[[]byte](t)(newRing(t).SealTo("c", 1, recipients("a")))
	errToken := errors.New("token not found")
	for name, c := range map[string]struct {
		token broken
		want  error
	}{
		"error of the token": {broken{id: "a", err: errToken}, errToken},
		"wrong secret":       {broken{id: "a", out: make([]byte, 32)}, keyring.ErrDamaged},
		"secret too short":   {broken{id: "a", out: make([]byte, 31)}, keyring.ErrDamaged},
		"no secret":          {broken{id: "a"}, keyring.ErrDamaged},
	} {
		if k, err := keyring.Unseal(t.Context(), sealed, c.token); !errors.Is(err, c.want) || k != nil {
			t.Errorf("%s: got keyring %v, error %v; want no keyring and %v", name, k, err, c.want)
		}
	}
}

// TestOldSealedKeyringOpens opens the sealed keyring in testdata/sealed.json.
func TestOldSealedKeyringOpens(t *testing.T) {
	var v struct {
		Recipient, ClusterID, Sealed, Commitment string
		Epoch                                    uint64
		DataKeys                                 []keyring.DataKey
	}
	readVector(t, "sealed.json", &v)
	k := must[*keyring.Keyring](t)(keyring.Unseal(t.Context(), unhex(t, v.Sealed), xor(v.Recipient)))
	commitment := k.Commitment()
	if hex.EncodeToString(commitment[:]) != v.Commitment || !slices.Equal(k.DataKeys(), v.DataKeys) {
		t.Errorf("the commitment is %x, and the data keys are %v", commitment, k.DataKeys())
	}
	h := must[keyring.Header](t)(keyring.ParseHeader(unhex(t, v.Sealed)))
	if h.ClusterID != v.ClusterID || h.Epoch != v.Epoch {
		t.Errorf("Inspect returns %+v", h)
	}
}

func FuzzUnseal(f *testing.F) {
	var v struct{ Recipient, Sealed string }
	readVector(f, "sealed.json", &v)
	sealed := unhex(f, v.Sealed)
	f.Add(sealed)
	f.Add(sealed[:40])
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := keyring.ParseHeader(data)
		if err != nil && !errors.Is(err, keyring.ErrDamaged) && !errors.Is(err, format.ErrUnknown) || err == nil && len(h.Recipients) == 0 {
			t.Fatalf("Inspect returns header %+v, error %v; want a recipient, or %v", h, err, keyring.ErrDamaged)
		}
		if got, err := keyring.Unseal(t.Context(), data, xor(v.Recipient)); err == nil && !bytes.Equal(data, sealed) {
			t.Fatalf("Unseal has opened a forged keyring: %v", got)
		}
	})
}

func readVector(t testing.TB, name string, into any) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, into); err != nil {
		t.Fatal(err)
	}
}

func unhex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
