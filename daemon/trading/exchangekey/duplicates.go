package exchangekey

import (
	"context"
	"crypto/subtle"
	"errors"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profile"
	"warder/daemon/secrets/credential"
	"warder/keystore"
)

// WithSameKey returns the other credentials of the same broker whose active version has this API key, in all namespaces. Limits and halts
// apply to a credential's name, so they do not cover the orders of its duplicates.
func (s *Store) WithSameKey(ctx context.Context, stored credential.Credential, values credential.Values) ([]credential.Handle, error) {
	p, err := s.profiles.Find(ctx, profile.Pin(stored.Pin()))
	if err != nil || !p.SupportsTrading() {
		return nil, err
	}
	all, err := s.withSimilarKey(ctx, values[apiKeyField].Reveal())
	if err != nil {
		return nil, err
	}
	var same []credential.Handle
	for _, other := range all {
		if other.Profile.Name != stored.Profile || other.Handle == stored.Handle {
			continue
		}
		fields, _, err := s.Reveal(ctx, other.Handle, 0, time.Time{}) // an active version has no end
		if errors.Is(err, credential.ErrNotFound) || errors.Is(err, keystore.ErrNoActiveVersion) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if subtle.ConstantTimeCompare(fields[apiKeyField].Reveal(), values[apiKeyField].Reveal()) == 1 {
			same = append(same, other.Handle)
		}
		fields.Wipe()
	}
	return same, nil
}

// Duplicates is [Store.WithSameKey] for the active version of a stored credential.
func (s *Store) Duplicates(ctx context.Context, h credential.Handle) ([]credential.Handle, error) {
	stored, values, err := s.activeValues(ctx, h)
	if errors.Is(err, keystore.ErrNoActiveVersion) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer values.Wipe()
	return s.WithSameKey(ctx, stored, values)
}

// Has reports whether a credential exists with this profile, and whether its active version has exactly these values.
func (s *Store) Has(ctx context.Context, h credential.Handle, p *broker.Profile, values credential.Values) (bool, error) {
	stored, active, err := s.activeValues(ctx, h)
	if errors.Is(err, credential.ErrNotFound) || errors.Is(err, keystore.ErrNoActiveVersion) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	defer active.Wipe()
	equal := 1
	for name, value := range values {
		equal &= subtle.ConstantTimeCompare(active[name].Reveal(), value.Reveal())
	}
	return equal == 1 && len(active) == len(values) && profile.Pin(stored.Pin()) == profile.PinOf(p), nil
}

func (s *Store) activeValues(ctx context.Context, h credential.Handle) (credential.Credential, credential.Values, error) {
	stored, err := s.Get(ctx, h)
	if err != nil {
		return stored, nil, err
	}
	values, _, err := s.Reveal(ctx, h, 0, time.Time{})
	return stored, values, err
}
