package recovery_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"warder/api/recovery"
	"warder/internal/testkit/seedtest"
)

// vectors is testdata/vectors.json. An independent implementation computed the backup key and the shares.
type vectors struct {
	Key          []byte   `json:"key"`
	KeyID        string   `json:"key_id"`
	BackupKey    []byte   `json:"backup_key"`
	KeyringEntry []byte   `json:"keyring_entry"` // contains "secret"
	Shares       []string `json:"shares"`        // 3 of 5
	ChangedShare string   `json:"changed_share"` // share 5 with another value and a valid checksum
	IndexZero    string   `json:"index_zero"`
	VersionTwo   string   `json:"version_two"`
}

func must(t interface{ Fatal(...any) }, err error) {
	if err != nil {
		t.Fatal(err)
	}
}

func readVectors(t testing.TB) (v vectors) {
	text, err := os.ReadFile("testdata/vectors.json")
	must(t, err)
	must(t, json.Unmarshal(text, &v))
	return v
}

func combine(texts ...string) (recovery.Key, error) {
	shares, err := recovery.ParseShares(strings.Join(texts, "\n"))
	if err != nil {
		return recovery.Key{}, err
	}
	return recovery.Combine(shares)
}

func textOf(share recovery.Share) string { return strings.Join(share.Words(), " ") }

// If this test fails, existing shares no longer recover their clusters.
func TestVectors(t *testing.T) {
	v := readVectors(t)
	key, err := combine(v.Shares[4], v.Shares[1], v.Shares[2])
	must(t, err)
	if !bytes.Equal(key.Bytes(), v.Key) || key.ID() != v.KeyID || !bytes.Equal(key.BackupKey(), v.BackupKey) {
		t.Errorf("got key %x, ID %s, backup key %x", key.Bytes(), key.ID(), key.BackupKey())
	}
	if got, err := key.Decrypt(recovery.KeyringEntry, v.KeyringEntry); string(got) != "secret" {
		t.Errorf("decrypted %q, %v", got, err)
	}
	list, err := os.ReadFile("bip39-english.txt")
	must(t, err)
	if fmt.Sprintf("%x", sha256.Sum256(list)) != "2f5eed53a4727b4bf8880d8f3f199efc90e58503646d9ff8eff3a2ed3b24dbda" {
		t.Error("the word list has changed")
	}
}

func TestAnyThresholdOfSharesYieldsTheKey(t *testing.T) {
	seedtest.Check(t, func(t *rapid.T) {
		count := rapid.IntRange(1, recovery.MaxShares).Draw(t, "count")
		threshold := rapid.IntRange(1, count).Draw(t, "threshold")
		key := recovery.NewKey()
		shares, err := recovery.Split(key, threshold, count)
		must(t, err)
		var texts []string
		for _, share := range rapid.Permutation(shares).Draw(t, "order")[:rapid.IntRange(threshold, count).Draw(t, "given")] {
			texts = append(texts, textOf(share))
		}
		if got, err := combine(texts...); err != nil || !bytes.Equal(got.Bytes(), key.Bytes()) {
			t.Fatalf("the shares do not yield the key: %v", err)
		}
		if guess := recovery.Interpolate(shares[:threshold-1]); bytes.Equal(guess[:], key.Bytes()) {
			t.Fatal("too few shares yield the key")
		}
	})
}

func TestEachMistakeHasItsOwnError(t *testing.T) {
	v := readVectors(t)
	other, err := recovery.Split(recovery.NewKey(), 3, 3)
	must(t, err)
	words := strings.Fields(v.Shares[2])
	withWord7 := func(replacement ...string) string {
		return strings.Join(slices.Concat(words[:6], replacement, words[7:]), " ")
	}
	for _, c := range []struct {
		third string
		want  error
		text  string
	}{
		{"", recovery.ErrTooFewShares, "got 2, but recovery key " + v.KeyID + " needs 3"},
		{v.Shares[0], recovery.ErrDuplicateShare, "share 1 twice"},
		{textOf(other[2]), recovery.ErrOtherSetup, other[2].KeyID()},
		{withWord7("zzz"), recovery.ErrUnknownWord, "word 7"},
		{withWord7("zoo"), recovery.ErrInvalidShare, "checksum"},
		{withWord7(), recovery.ErrTooFewWords, "got 31"},
		{v.ChangedShare, recovery.ErrInvalidShare, "was changed"},
		{v.Shares[2] + " " + v.ChangedShare, recovery.ErrInvalidShare, "was changed"},
		{v.IndexZero, recovery.ErrInvalidShare, "index is 0"},
		{v.VersionTwo, recovery.ErrInvalidShare, "newer version"},
	} {
		_, err := combine(v.Shares[0], v.Shares[1], c.third)
		if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.text) || strings.Contains(err.Error(), "zzz") {
			t.Errorf("got %v; want %v with %q", err, c.want, c.text)
		}
	}
}

func TestKeysAndSharesCannotBePrinted(t *testing.T) {
	key, err := recovery.ParseKey(bytes.Repeat([]byte("A"), recovery.KeySize))
	must(t, err)
	shares, err := recovery.Split(key, 1, 1) // the share's value equals the key
	must(t, err)
	var out bytes.Buffer
	for _, value := range []any{key, &key, struct{ hidden recovery.Key }{key}, shares} {
		fmt.Fprintf(&out, "%v %+[1]v %#[1]v %[1]s %[1]x %[1]d\n", value)
		slog.New(slog.NewJSONHandler(&out, nil)).Info("", "value", value)
	}
	for _, form := range []string{"AAAA", "4141414141", "65 65 65", "65,65,65", "0x41, 0x41", "QUFB"} {
		if strings.Contains(out.String(), form) {
			t.Errorf("the output contains the key as %q:\n%s", form, &out)
		}
	}
}

func FuzzParseShare(f *testing.F) {
	f.Add("# comment\n1. " + readVectors(f).Shares[0])
	f.Fuzz(func(t *testing.T, text string) {
		share, err := recovery.ParseShare(text)
		if errors.Is(err, recovery.ErrInvalidShare) {
			return
		}
		must(t, err)
		_, err = recovery.ParseShare(textOf(share))
		must(t, err)
	})
}
