package lease

import (
	"context"
	"slices"

	"warder/daemon/core/problem"
	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/broker"
	"warder/internal/version"
	"warder/keystore/kv"
)

// ErrOldCluster means that some node would refuse every request of a lease with another key than the default one.
var ErrOldCluster = problem.Public(problem.IllegalState,
	"a lease with this key type needs the feature "+version.LeaseKeyTypes+", which the cluster does not use yet; `warder upgrade check` says what it waits for")

// ChooseKeyType returns the value for [Request.KeyType]. That is "" for the profile's default key, which nodes of every release can verify.
func (s *Service) ChooseKeyType(ctx context.Context, profile *broker.Profile, wanted string) (string, error) {
	if wanted == "" || slices.Index(profile.LeaseKeyTypes(), wanted) == 0 {
		return "", nil
	}
	return wanted, s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		isEnabled, err := upgrade.Enabled(tx, version.LeaseKeyTypes)
		if err == nil && !isEnabled {
			return ErrOldCluster
		}
		return err
	})
}

// fields returns a lease's API key and secrets, in the form that the broker's clients expect.
func (k *keys) fields(text string, claims *Claims, profile *broker.Profile) (map[string][]byte, error) {
	fields, err := profile.LeaseFields(text, k.deriveSecret(text))
	if err == nil && claims.KeyType != "" {
		err = profile.ReplaceLeaseKey(fields, claims.KeyType, k.deriveSecret(text))
	}
	return fields, err
}
