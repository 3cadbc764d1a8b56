package credential_test

import (
	"testing"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/keystoretest"
)

// TestSecretsAreWiped searches this process's memory for a secret after each use of it. Only the cache for signatures may keep a copy.
func TestSecretsAreWiped(t *testing.T) {
	f, canary, h := open(t), keystoretest.NewCanary(), newHandle("trading", "binance")
	with := func(use func(credential.Values) error) {
		t.Helper()
		values := credential.Values{"api_key": keystore.NewSecret([]byte("k")), "secret": keystore.NewSecret(canary.Reveal())}
		if copies := canary.CountInMemory(t); copies != 1 {
			t.Fatalf("found %d copies of the secret before it was used, want 1", copies)
		}
		if err := use(values); err != nil {
			t.Fatal(err)
		}
		values.Wipe()
	}
	none := func(after string) {
		t.Helper()
		if copies := canary.CountInMemory(t); copies != 0 {
			t.Errorf("%d copies of the secret are left after it was %s", copies, after)
		}
	}
	with(func(v credential.Values) error {
		_, err := f.Create(t.Context(), h, "binance", v, now())
		return err
	})
	none("created")
	with(func(v credential.Values) error {
		_, err := f.Rotate(t.Context(), h, v, time.Hour, now())
		return err
	})
	none("rotated")
	revealed, _, err := f.Reveal(t.Context(), h, 0, now())
	if err != nil {
		t.Fatal(err)
	}
	revealed.Wipe()
	none("revealed")
	if _, err := f.sign(t, h); err != nil {
		t.Fatal(err)
	}
	if copies := canary.CountInMemory(t); copies != 1 {
		t.Errorf("found %d copies of the secret after a signature, want 1, which is kept for the next one", copies)
	}
}
