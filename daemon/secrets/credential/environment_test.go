package credential_test

import (
	"errors"
	"testing"

	"warder/daemon/secrets/credential"
)

// Release 0.1.0 would send a credential's requests to every environment.
func TestEnvironmentIsNotStoredWithoutItsFeature(t *testing.T) {
	f, h := open(t), newHandle("trading", "binance")
	first := credential.Change{Values: values("api_key", apiKey, "secret", secret)}
	if _, err := f.CreateIn(t.Context(), h, "binance", "demo", first, now()); !errors.Is(err, credential.ErrFeatureOff) {
		t.Errorf("a new credential: got %v, want %v", err, credential.ErrFeatureOff)
	}
	f.create(t, h)
	if _, err := f.SetEnvironment(t.Context(), h, "demo"); !errors.Is(err, credential.ErrFeatureOff) {
		t.Errorf("an existing credential: got %v, want %v", err, credential.ErrFeatureOff)
	}
	if stored, err := f.Get(t.Context(), h); err != nil || stored.Environment != "" {
		t.Errorf("got %+v, %v; want no environment", stored, err)
	}
}
