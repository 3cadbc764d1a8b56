package localcopy

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"warder/api/client"
	"warder/cli/agent/delivery/rollout"
)

var (
	testKey    = []byte("0123456789abcdef0123456789abcdef")
	testHeader = header{consumer: consumerID{1, 2, 3}, sequence: 7}
	testTime   = time.Date(2027, 1, 2, 3, 4, 5, 6, time.UTC)
	testValues = rollout.Values{"shop/db": {
		Secret: client.Secret{Version: 3, Fields: map[string]string{"password": "correct-horse", "binary": "\xff\x00"}},
		Tag:    []byte("tag"), StoredAt: testTime,
	}}
	testContents = contents{
		Owner:   Owner{TrustDomain: "example.org", Authorities: []string{"ab"}, Identity: "workload:shop/web"},
		Secrets: toSecrets(testValues), MaxAge: time.Hour, WrittenAt: testTime, Age: time.Second,
	}
)

func readVector(t testing.TB) []byte {
	file, err := os.ReadFile("testdata/format1.copy")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestNewAndRecordedFilesOpen(t *testing.T) {
	written, err := encode(testKey, testHeader, testContents)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range [][]byte{written, readVector(t)} {
		h, c, err := decode(testKey, file)
		if err != nil || h != testHeader || !reflect.DeepEqual(c, testContents) {
			t.Errorf("got %v, %v, %v", h, c, err)
		}
		if !reflect.DeepEqual(c.values(), testValues) || bytes.Contains(file, []byte("shop/")) {
			t.Errorf("the values have changed, or are not encrypted: %q", file)
		}
		if h, _, err := decode([]byte("another key"), file); !errors.Is(err, errWrongKey) || h != testHeader {
			t.Errorf("with another key: %v, %v", h, err)
		}
	}
}

func withChecksum(body []byte) []byte {
	checksum := sha256.Sum256(body)
	return slices.Concat(body, checksum[:])
}

func TestEachChangeIsNoticed(t *testing.T) {
	file := readVector(t)
	for i := range file {
		if _, _, err := decode(testKey, file[:i]); !errors.Is(err, errDamaged) {
			t.Errorf("cut to %d bytes: %v", i, err)
		}
		changed, want := bytes.Clone(file), errDamaged
		changed[i] ^= 2
		if i < len(magic) {
			want = errForeign
		}
		if _, _, err := decode(testKey, changed); !errors.Is(err, want) {
			t.Errorf("byte %d changed: %v", i, err)
		}
		end := len(file) - sha256.Size
		if _, _, err := decode(testKey, withChecksum(changed[:end])); err == nil && i < end {
			t.Errorf("byte %d can be changed together with the checksum", i)
		}
	}
}

// FuzzDecode takes its input as a file, as a file with a valid checksum, and as a file's plaintext.
func FuzzDecode(f *testing.F) {
	vector := readVector(f)
	f.Add(vector[:len(vector)-sha256.Size])
	f.Add(vector[:headerSize])
	f.Add([]byte(`{"secrets":{"a":{"tag":"YQ==","fields":{"b":null}},"c":null},"age":-1}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, file := range [][]byte{data, withChecksum(data)} {
			if _, _, err := decode(testKey, file); err == nil && !bytes.Equal(file, vector) {
				t.Errorf("a file opens that nobody has encrypted: %x", file)
			}
		}
		file, err := seal(testKey, testHeader, data)
		if err != nil {
			t.Fatal(err)
		}
		h, c, err := decode(testKey, file)
		if h != testHeader || len(c.values()) != len(c.Secrets) {
			t.Errorf("got %v, %v, %v", h, c, err)
		}
	})
}

// No test in virtual time can set the clock back, so this one moves the file's time forward.
func TestSettingTheClockBackGainsNothing(t *testing.T) {
	for back, want := range map[time.Duration]bool{30 * time.Second: true, 10 * time.Minute: false, 24 * time.Hour: false} {
		c := contents{MaxAge: 2 * time.Hour, Age: time.Hour, WrittenAt: time.Now().Add(back).Round(0)}
		if err := c.checkAge(c.MaxAge); (err == nil) != want || c.ageNow() < c.Age {
			t.Errorf("%s back: age %s, %v", back, c.ageNow(), err)
		}
	}
}

func TestOwnersMustMatch(t *testing.T) {
	own := Owner{TrustDomain: "a", Authorities: []string{"old", "new"}, Identity: "web", Proof: "aws"}
	for i, change := range []func(*Owner){
		func(o *Owner) { o.Authorities = []string{"new", "next"} }, // only this one is the same
		func(o *Owner) { o.Authorities = []string{"other"} },
		func(o *Owner) { o.TrustDomain = "b" },
		func(o *Owner) { o.Identity = "job" },
		func(o *Owner) { o.Proof = "google" },
	} {
		caller := own
		change(&caller)
		if err := own.checkSame(caller); (err == nil) != (i == 0) {
			t.Errorf("%v: %v", caller, err)
		}
	}
}
