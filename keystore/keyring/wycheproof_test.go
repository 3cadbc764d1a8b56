package keyring_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"warder/hsm/wycheproof"
	"warder/keystore/keyring"
)

// ringWith returns a keyring with the given data key and blinding key.
func ringWith(t *testing.T, data, blinding []byte) *keyring.Keyring {
	t.Helper()
	ring, err := keyring.New(bytes.NewReader(slices.Concat(data, blinding, make([]byte, 32))))
	if err != nil {
		t.Fatal(err)
	}
	return ring
}

// TestWycheproofOpen runs Wycheproof's AES-GCM vectors (256-bit keys, 96-bit nonces) through Keyring.Open, in the form in which
// Seal would have written them with data key 1.
//
//suite:norace
func TestWycheproofOpen(t *testing.T) {
	wycheproof.Run(t, "aes_gcm", wycheproof.ExpectedResults{Valid: 39, Invalid: 27}, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		if g.KeySize != 256 || g.IVSize != 96 {
			return wycheproof.NotApplicable
		}
		ring := ringWith(t, v.Key, make([]byte, 32))
		sealed := slices.Concat([]byte{1, 0, 0, 0, 1}, v.IV, v.Cipher, v.Tag)
		got, err := ring.Open(v.AAD, sealed)
		if err != nil && !errors.Is(err, keyring.ErrDamaged) {
			t.Errorf("test %d: got %v, want nil or %v", v.ID, err, keyring.ErrDamaged)
		}
		return wycheproof.DecryptionVerdict(got, err, v.Message)
	})
}

// TestWycheproofDecrypt runs the same vectors through the function that decrypts the parts of a sealed keyring.
//
//suite:norace
func TestWycheproofDecrypt(t *testing.T) {
	wycheproof.Run(t, "aes_gcm", wycheproof.ExpectedResults{Valid: 39, Invalid: 27}, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		if g.KeySize != 256 || g.IVSize != 96 {
			return wycheproof.NotApplicable
		}
		got, err := keyring.Decrypt(v.Key, v.AAD, slices.Concat(v.IV, v.Cipher, v.Tag))
		return wycheproof.DecryptionVerdict(got, err, v.Message)
	})
}

// TestWycheproofBlind runs Wycheproof's HMAC-SHA-256 vectors with 128-bit tags through Keyring.Blind. It splits each message
// into parent and part at every place.
//
//suite:norace
func TestWycheproofBlind(t *testing.T) {
	wycheproof.Run(t, "hmac_sha256", wycheproof.ExpectedResults{Valid: 27, Invalid: 54}, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		if len(v.Key) != 32 || g.TagSize != 8*keyring.BlindSize {
			return wycheproof.NotApplicable
		}
		ring := ringWith(t, make([]byte, 32), v.Key)
		whole := ring.Blind(nil, string(v.Message))
		for cut := range len(v.Message) {
			if ring.Blind(v.Message[:cut], string(v.Message[cut:])) != whole {
				t.Errorf("test %d: the result differs if the message is split at byte %d", v.ID, cut)
			}
		}
		return wycheproof.AcceptedIf(bytes.Equal(v.Tag, whole[:]))
	})
}

// TestWycheproofDerive runs Wycheproof's HKDF-SHA-256 vectors through the function that derives keys. That function always
// returns 32 bytes. A shorter output of HKDF is the start of a longer one, so the test compares the common part. The invalid
// vectors request more bytes than HKDF can return, which does not apply here.
//
//suite:norace
func TestWycheproofDerive(t *testing.T) {
	wycheproof.Run(t, "hkdf_sha256", wycheproof.ExpectedResults{Valid: 83}, func(_ wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		if v.Result == "invalid" {
			return wycheproof.NotApplicable
		}
		key := keyring.DeriveFrom(v.IKM, v.Salt, string(v.Info))
		both := min(len(key), v.Size)
		return wycheproof.AcceptedIf(bytes.Equal(key[:both], v.OKM[:both]))
	})
}
