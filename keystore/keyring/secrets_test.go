package keyring_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
)

const sealerEnv = "WARDER_KEYRING_SEALER"

// TestSealer runs in the processes that TestNoncesAreNotRepeated starts, and does nothing otherwise. It encrypts with a keyring
// that is the same in all these processes and prints the nonces.
func TestSealer(t *testing.T) {
	if os.Getenv(sealerEnv) == "" {
		return
	}
	k := must[*keyring.Keyring](t)(keyring.New(bytes.NewReader(make([]byte, 96))))
	for range 8 {
		fmt.Printf("nonce %x\n", nonceOf(k.Seal(nil, nil)))
	}
}

// nonceOf returns the nonce of a sealed value (docs/develop/formats.md, "Keyring").
func nonceOf(sealed []byte) []byte { return sealed[5:17] }

// TestNoncesAreNotRepeated encrypts with the same data key in several processes, as the members of a cluster do, and as a node
// does before and after a restart. A repeated nonce would reveal AES-GCM's authentication key.
func TestNoncesAreNotRepeated(t *testing.T) {
	seen := map[string]bool{}
	for range 3 {
		sealer := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSealer$")
		sealer.Env = append(os.Environ(), sealerEnv+"=1")
		out, err := sealer.Output()
		if err != nil {
			t.Fatal(err)
		}
		for lines := bufio.NewScanner(bytes.NewReader(out)); lines.Scan(); {
			nonce, found := strings.CutPrefix(lines.Text(), "nonce ")
			if found && seen[nonce] {
				t.Fatalf("nonce %s was used twice", nonce)
			}
			seen[nonce] = seen[nonce] || found
		}
	}
	if len(seen) < 24 {
		t.Errorf("%d nonces, want 24", len(seen))
	}
}

// TestNoncesAreRandom checks that every byte of a nonce varies. The limit of 2^32 values for each data key assumes 96 random
// bits.
func TestNoncesAreRandom(t *testing.T) {
	k := newRing(t)
	var values [12]map[byte]bool
	for range 256 {
		for i, b := range nonceOf(k.Seal(nil, nil)) {
			if values[i] == nil {
				values[i] = map[byte]bool{}
			}
			values[i][b] = true
		}
	}
	for i, different := range values { // 162 on average; fewer than 100 is practically impossible by chance
		if len(different) < 100 {
			t.Errorf("byte %d of 256 nonces has only %d values", i, len(different))
		}
	}
}

// TestNewDataKeysAreSecret adds a data key to each of two equal keyrings. Neither keyring may decrypt what the other one
// encrypts with its new key.
func TestNewDataKeysAreSecret(t *testing.T) {
	var rings [2]*keyring.Keyring
	for i := range rings {
		grown, id, err := must[*keyring.Keyring](t)(keyring.New(bytes.NewReader(make([]byte, 96)))).AddDataKey()
		if err != nil {
			t.Fatal(err)
		}
		rings[i] = must[*keyring.Keyring](t)(grown.Activate(id))
	}
	if _, err := rings[1].Open(nil, rings[0].Seal(nil, nil)); !errors.Is(err, keyring.ErrDamaged) {
		t.Errorf("one keyring decrypted with the other one's new data key: got %v, want %v", err, keyring.ErrDamaged)
	}
}

// TestEachSealingHasNewKeys seals one keyring twice for the same recipient. The two results must not share keys.
// docs/develop/formats.md, "Sealed keyring", names the parts that the test cuts out.
func TestEachSealingHasNewKeys(t *testing.T) {
	k := newRing(t)
	const head = len("WDRKEYR1") + 1 + len("c") + 8 + 32 + 1 + 1 + len("a")
	var secrets, bodyKeys [2][]byte
	for i := range 2 {
		sealed := must[[]byte](t)(k.SealTo("c", 1, recipients("a")))
		wrapped, box := sealed[head+2:head+2+32], sealed[head+2+32:head+2+32+12+32+16]
		secrets[i] = must[[]byte](t)(xor("a").Unwrap(t.Context(), wrapped))
		salt := sha256.Sum256(sealed[:head])
		key := keyring.DeriveFrom(secrets[i], salt[:], "warder keyring entry v1\x00a")
		bodyKeys[i] = must[[]byte](t)(keyring.Decrypt(key[:], sealed[:head], box))
	}
	if bytes.Equal(secrets[0], secrets[1]) || bytes.Equal(bodyKeys[0], bodyKeys[1]) {
		t.Error("two sealings share a key")
	}
}

// recordingRecipient is a recipient that keeps the slices that it wrapped and unwrapped, so that a test can see whether they
// are wiped.
type recordingRecipient struct {
	xor
	kept *[][]byte
}

func (k recordingRecipient) Wrap(secret []byte) ([]byte, error) {
	*k.kept = append(*k.kept, secret)
	return k.xor.Wrap(secret)
}

func (k recordingRecipient) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	secret, err := k.xor.Unwrap(ctx, wrapped)
	*k.kept = append(*k.kept, secret)
	return secret, err
}

// TestWrappedSecretsAreWiped checks that sealing and unsealing wipe their secrets from memory, also after an error.
func TestWrappedSecretsAreWiped(t *testing.T) {
	var kept [][]byte
	one := recordingRecipient{xor("a"), &kept}
	sealed := must[[]byte](t)(newRing(t).SealTo("c", 1, []keyring.Recipient{one}))
	must[*keyring.Keyring](t)(keyring.Unseal(t.Context(), sealed, one))
	sealed[len(sealed)-1] ^= 1
	if _, err := keyring.Unseal(t.Context(), sealed, one); !errors.Is(err, keyring.ErrDamaged) {
		t.Errorf("unsealing a changed keyring: got %v, want ErrDamaged", err)
	}
	failing := []keyring.Recipient{one, broken{id: "b", err: errors.New("no such key")}}
	if _, err := newRing(t).SealTo("c", 1, failing); err == nil {
		t.Error("sealed to a recipient that cannot wrap")
	}
	long := make([]byte, 33)
	_, _ = rand.Read(long)
	if _, err := keyring.Unseal(t.Context(), must[[]byte](t)(newRing(t).SealTo("c", 1, recipients("a"))), broken{id: "a", out: long}); err == nil {
		t.Error("unsealed with a secret that is too long")
	}
	for i, secret := range append(kept, long) {
		if len(secret) == 0 || !bytes.Equal(secret, make([]byte, len(secret))) {
			t.Errorf("secret %d of %d is still in memory: %x", i+1, len(kept)+1, secret)
		}
	}
}

// TestEncodedKeyringsAreWiped searches the memory for the encoded body of a sealed keyring. docs/develop/formats.md describes its
// parts: the lineage secret, the highest ID, the count, and the first data key's ID and state.
func TestEncodedKeyringsAreWiped(t *testing.T) {
	secrets := make([]byte, 96)
	_, _ = rand.Read(secrets)
	k := must[*keyring.Keyring](t)(keyring.New(bytes.NewReader(secrets)))
	body := append(keystoretest.CanaryOf(secrets[64:]), keystoretest.CanaryOf([]byte{0, 0, 0, 1, 1, 0, 0, 0, 1, 2})...)
	sealed := must[[]byte](t)(k.SealTo("c", 1, recipients("a")))
	if left := body.CountInMemory(t); left != 0 {
		t.Errorf("sealing leaves %d copies of the keyring in memory", left)
	}
	must[*keyring.Keyring](t)(keyring.Unseal(t.Context(), sealed, xor("a")))
	if left := body.CountInMemory(t); left != 0 {
		t.Errorf("unsealing leaves %d copies of the keyring in memory", left)
	}
}
