package credential

import (
	"context"
	"encoding/json"
	"fmt"

	"warder/daemon/core/problem"
	"warder/daemon/core/upgrade"
	"warder/internal/version"
	"warder/keystore"
	"warder/keystore/kv"
)

// ErrFeatureOff means that not all nodes could read the credential.
var ErrFeatureOff = problem.Public(problem.IllegalState, "the cluster cannot store such a credential yet")

// requireFeature returns [ErrFeatureOff] unless a feature is on. what says what needs it.
func requireFeature(tx *kv.Tx, feature, what string) error {
	isEnabled, err := upgrade.Enabled(tx, feature)
	if err == nil && !isEnabled {
		err = fmt.Errorf("%w: %s needs the feature %s; see \"warder upgrade check\"", ErrFeatureOff, what, feature)
	}
	return err
}

// SetEnvironment changes the environment of a credential. An empty name removes it. The errors include [ErrFeatureOff].
func (s *Store) SetEnvironment(ctx context.Context, h Handle, environment string) (Credential, error) {
	return s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := keystore.Get(tx, h.ref())
		if err != nil {
			return keystore.Entry{}, err
		}
		info, err := infoOf(entry)
		if err != nil {
			return keystore.Entry{}, err
		}
		info.Environment = environment
		encoded, err := s.encodeInfo(tx, info)
		if err != nil {
			return keystore.Entry{}, err
		}
		return keystore.SetInfo(tx, entry, encoded)
	})
}

// encodeInfo checks a credential's metadata, and returns it in its stored form. Release 0.1.0 would ignore an environment.
func (s *Store) encodeInfo(tx *kv.Tx, info entryInfo) ([]byte, error) {
	if _, err := s.formatOf(tx, info); err != nil {
		return nil, err
	}
	if info.Environment != "" {
		if err := requireFeature(tx, version.AccountLimits, "an environment"); err != nil {
			return nil, err
		}
	}
	return json.Marshal(info)
}
