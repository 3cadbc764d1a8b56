package session

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Renewal says how far the session of an endpoint's client can be extended. A session from release 0.9.0 has the zero value.
type Renewal struct {
	// Limit is the latest end.
	Limit time.Time `json:"limit"`
	// SecretID is the hash of the secret ID with which the session began, if it did.
	SecretID string `json:"secret_id,omitempty"`
}

// FirstEnd returns when a session with this TTL ends unless it is renewed.
func (r Renewal) FirstEnd(signIn identity.SignIn, ttl time.Duration) time.Time {
	return r.within(signIn.Time.Add(ttl))
}

func (r Renewal) within(end time.Time) time.Time {
	if end.After(r.Limit) {
		return r.Limit
	}
	return end
}

// Renew gives a session the end that choose returns, but none after its limit, and returns that end. A session without a limit keeps
// its end. choose runs in the transaction. The error is [ErrEnded] if the session has ended.
func (s *Store) Renew(
	ctx context.Context, p identity.Principal, key registry.KeyHash, choose func(*kv.Tx, Renewal) (time.Time, error),
) (end time.Time, err error) {
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		r, err := getLive(tx, p, key, s.cfg.Clock())
		if err != nil {
			return err
		}
		end = r.Ends
		if r.Renewal.Limit.IsZero() {
			return nil
		}
		chosen, err := choose(tx, r.Renewal)
		if err != nil {
			return err
		}
		end = r.Renewal.within(chosen)
		if end.Equal(r.Ends) {
			return nil
		}
		r.Ends = end
		return kvjson.Put(tx, recordKey(sessionPrefix, p, key), r)
	})
	return end, err
}

// HasEnded reports whether a session that an endpoint holds has expired or was ended, alone or with its workload or its endpoint.
func HasEnded(tx *kv.Tx, p identity.Principal, key registry.KeyHash, now time.Time) (bool, error) {
	_, err := getLive(tx, p, key, now)
	if errors.Is(err, ErrEnded) {
		return true, nil
	}
	return false, err
}

// getLive returns the record of a session that an endpoint holds, or [ErrEnded].
func getLive(tx *kv.Tx, p identity.Principal, key registry.KeyHash, now time.Time) (record, error) {
	r, err := get(tx, recordKey(sessionPrefix, p, key))
	if err != nil {
		return r, err
	}
	if !r.SignIn.IsThroughEndpoint() || now.After(r.Ends) {
		return r, ErrEnded
	}
	if err := checkEpoch(tx, p, r.Epoch); err != nil {
		return r, err
	}
	return r, checkEpoch(tx, r.SignIn.Endpoint, r.SignIn.EndpointEpoch)
}

// checkEpoch returns [ErrEnded] if an identity was revoked or disabled since it had an epoch.
func checkEpoch(tx *kv.Tx, p identity.Principal, epoch uint64) error {
	known, err := registry.EnabledTx(tx, p)
	switch {
	case errors.Is(err, registry.ErrNotFound), errors.Is(err, registry.ErrEpoch):
		return ErrEnded
	case err != nil:
		return err
	case known.Epoch != epoch:
		return ErrEnded
	}
	return nil
}
