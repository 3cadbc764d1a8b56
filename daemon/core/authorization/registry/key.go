package registry

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// Key is a public key that is bound to an identity, with the dates of the key's newest certificate.
type Key struct {
	Hash   KeyHash   `json:"sha256"`
	Issued time.Time `json:"issued"`
	Ends   time.Time `json:"ends"`
	// Estimated means that the dates are unknown, because the key was bound before release 0.1.0. Ends is then the latest possible expiry.
	Estimated bool `json:"estimated,omitempty"`
	// Authority is the generation of the CA that issued the certificate.
	Authority uint64 `json:"authority,omitempty"`
	// DeviceCA means that a device CA issued the certificate, so that a rotation of the cluster's CA does not concern it.
	DeviceCA bool `json:"device_ca,omitempty"`
	// Public is the key's SubjectPublicKeyInfo in base64. It verifies OAuth client assertions, which come without a certificate.
	Public string `json:"public,omitempty"`
}

// expiryPrecision is the accuracy of the expiry time that is stored for a key. A renewal that changes Ends by less is not stored.
// Otherwise a caller that renews in a loop could delay its own revocation, because each write would conflict with it.
const expiryPrecision = time.Minute

// BindKey adds a key, or updates its dates if it is already bound, and reports whether anything changed. It removes keys whose
// certificates have all expired. Otherwise an identity that uses a new key for each renewal would reach MaxKeys.
func (i *Identity) BindKey(key Key, now time.Time) bool {
	at := slices.IndexFunc(i.Keys, func(k Key) bool { return k.Hash == key.Hash })
	if at >= 0 && !i.Keys[at].Estimated && key.Ends.Sub(i.Keys[at].Ends) < expiryPrecision {
		newerAuthority := key.Authority > i.Keys[at].Authority
		if newerAuthority {
			i.Keys[at].Authority = key.Authority
		}
		return newerAuthority
	}
	i.Keys = slices.DeleteFunc(i.Keys, func(k Key) bool { return k.Hash == key.Hash || now.Sub(k.Ends) > expiryPrecision })
	i.Keys = append(i.Keys, key)
	return true
}

// makeRoomForKeys removes expired keys while the identity has more than MaxKeys, the oldest first. BindKey removes them only by the
// steady clock, which can be days behind.
func (i *Identity) makeRoomForKeys(now time.Time) {
	for len(i.Keys) > MaxKeys {
		oldest := slices.MinFunc(i.Keys, func(a, b Key) int { return a.Ends.Compare(b.Ends) })
		if now.Sub(oldest.Ends) <= expiryPrecision {
			return
		}
		i.Keys = slices.DeleteFunc(i.Keys, func(k Key) bool { return k.Hash == oldest.Hash })
	}
}

// NewestKey returns the bound key whose certificate expires last. ok is false if no key is bound.
func (i Identity) NewestKey() (newest Key, ok bool) {
	if len(i.Keys) == 0 {
		return Key{}, false
	}
	return slices.MaxFunc(i.Keys, func(a, b Key) int { return a.Ends.Compare(b.Ends) }), true
}

// maxExpiryNotice is how early a certificate can count as expiring soon.
const maxExpiryNotice = 14 * 24 * time.Hour

// expiresSoon reports whether the certificate has less than a quarter of its lifetime and less than two weeks left. Clients that
// renew automatically do so earlier. An expired certificate counts as expiring soon for the same time after its expiry, so that
// an alert does not disappear at the moment when the caller is locked out.
func (k Key) expiresSoon(now time.Time) bool {
	return now.Sub(k.Ends).Abs() < k.expiryNotice()
}

func (k Key) expiryNotice() time.Duration { return min(maxExpiryNotice, k.Ends.Sub(k.Issued)/4) }

// ExpiringSoon returns the enabled identities whose newest certificate expires soon or has expired recently, sorted by expiry.
func (r *Registry) ExpiringSoon(now time.Time) (found []Identity) {
	for _, one := range r.noticeCandidates(now) {
		if newest, ok := one.NewestKey(); ok && one.State == Enabled && newest.expiresSoon(now) {
			found = append(found, one)
		}
	}
	slices.SortFunc(found, func(a, b Identity) int {
		first, _ := a.NewestKey()
		second, _ := b.NewestKey()
		return cmp.Or(first.Ends.Compare(second.Ends), cmp.Compare(a.Principal.String(), b.Principal.String()))
	})
	return found
}

// Recovery records that a node issued a certificate to an operator over its local socket, without checking a policy.
type Recovery struct {
	At   time.Time `json:"at"`
	Node string    `json:"node"`
}

// RecoverOperator binds a key to an operator, for a certificate that was requested over a node's local socket. If the operator is not
// registered, Recover creates it with the given groups. A registered operator keeps its groups. For a disabled operator,
// Recover returns ErrDisabled.
func (r *Registry) RecoverOperator(ctx context.Context, p identity.Principal, groups []identity.Name, bound Key, node string) (Identity, error) {
	err := r.db.Update(ctx, func(tx *kv.Tx) error {
		found, err := GetTx(tx, p)
		switch {
		case errors.Is(err, ErrNotFound):
			found, err = r.CreateTx(tx, p, groups, bound)
		case err == nil && found.State == Disabled:
			err = ErrDisabled
		}
		if err != nil {
			return err
		}
		found.BindKey(bound, r.SteadyClock())
		found.makeRoomForKeys(r.clock())
		found.Recovered = &Recovery{At: r.clock().UTC(), Node: node}
		return put(tx, found)
	})
	return r.reloadAfterUpdate(ctx, p, err)
}

// recoveryShown is the time for which Recovered returns a recovered identity. It equals the default lifetime of an operator's certificate.
const recoveryShown = 30 * 24 * time.Hour

// RecentlyRecovered returns the identities that got a certificate over a node's local socket in the last 30 days, the latest first. It
// includes identities that were revoked or disabled since.
func (r *Registry) RecentlyRecovered(now time.Time) (found []Identity) {
	for _, one := range r.noticeCandidates(now) {
		if one.Recovered != nil && now.Sub(one.Recovered.At) < recoveryShown {
			found = append(found, one)
		}
	}
	slices.SortFunc(found, func(a, b Identity) int { return b.Recovered.At.Compare(a.Recovered.At) })
	return found
}
