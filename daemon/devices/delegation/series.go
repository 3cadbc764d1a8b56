package delegation

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/internal/slicesx"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	seriesPrefix  = "delegation-series"
	revokedPrefix = "delegation-revoked"
)

// forgottenSeries is how many series of one identity a restore may have forgotten: that of its first token, and those after two
// replacements.
const forgottenSeries = 3

// Series derives and revokes the series of tokens. An identity's series form a sequence that only the cluster can compute. So the public
// list names nobody, and a restored cluster can list a series that no backup has. Releases up to 0.8.0 chose each series at random.
type Series struct{ Derive keyring.DeriveFunc }

func seriesKey(p identity.Principal) kv.Key { return kv.K(seriesPrefix, p.String()) }

func revokedKey(p identity.Principal, series string) kv.Key {
	return kv.K(revokedPrefix, p.Namespace.String(), series)
}

// stored returns the series of the tokens that an identity has got since its last revocation, or "".
func stored(tx *kv.Tx, p identity.Principal) (series string, err error) {
	_, err = kvjson.Find(tx, seriesKey(p), &series)
	return series, err
}

// next returns the first series in an identity's sequence that are not revoked.
func (s Series) next(tx *kv.Tx, p identity.Principal, count int) (found []string, _ error) {
	key, err := s.Derive("delegation series")
	if err != nil {
		return nil, err
	}
	for position := 0; len(found) < count; position++ {
		mac := hmac.New(sha256.New, key[:])
		mac.Write(fmt.Appendf(nil, "%s %d", p, position))
		series := hex.EncodeToString(mac.Sum(nil)[:8])
		isRevoked, err := kvjson.Find(tx, revokedKey(p, series), new(string))
		if err != nil {
			return nil, err
		}
		if !isRevoked {
			found = append(found, series)
		}
	}
	return found, nil
}

// current returns the series for an identity's new token.
func (s Series) current(tx *kv.Tx, p identity.Principal) (string, error) {
	if series, err := stored(tx, p); err != nil || series != "" {
		return series, err
	}
	next, err := s.next(tx, p, 1)
	if err != nil {
		return "", err
	}
	return next[0], kvjson.Put(tx, seriesKey(p), next[0])
}

// inUse returns the series that an identity's valid tokens can have, including those that a restore may have forgotten.
func (s Series) inUse(tx *kv.Tx, p identity.Principal) (all []string, _ error) {
	restored, err := lastRestoreWithKey(tx)
	if err == nil && !restored.IsZero() {
		all, err = s.next(tx, p, forgottenSeries)
	}
	if err != nil {
		return nil, err
	}
	series, err := stored(tx, p)
	if series != "" {
		all = slicesx.AppendNew(all, series)
	}
	return all, err
}

// Revoke revokes all tokens of an identity, for good.
func (s Series) Revoke(tx *kv.Tx, p identity.Principal) error {
	all, err := s.inUse(tx, p)
	if err != nil {
		return err
	}
	for _, series := range all {
		tx.Delete(seriesKey(p))
		if err := kvjson.Put(tx, revokedKey(p, series), series); err != nil {
			return err
		}
	}
	return nil
}

func isSuspendedDevice(i registry.Identity) bool {
	return i.Principal.Kind == identity.Device && i.State == registry.Disabled
}

// FollowIdentity is a [registry.Observer] that revokes an identity's tokens when its epoch ends, unless that suspends a device.
func (s Series) FollowIdentity(tx *kv.Tx, before, after registry.Identity) error {
	if before.Epoch == after.Epoch {
		return nil
	}
	if isSuspendedDevice(after) && !isSuspendedDevice(before) {
		return nil
	}
	return s.Revoke(tx, after.Principal)
}

// KeepTokens runs a change that revokes an identity, and leaves the identity's tokens valid. Its later tokens share their series,
// so its next revocation ends them all.
func (s Series) KeepTokens(tx *kv.Tx, p identity.Principal, change func() error) error {
	kept, err := s.inUse(tx, p)
	if err != nil {
		return err
	}
	current, err := stored(tx, p)
	if err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	for _, series := range kept {
		tx.Delete(revokedKey(p, series))
	}
	if current == "" {
		return nil
	}
	return kvjson.Put(tx, seriesKey(p), current)
}

// MayHaveTokens reports whether an identity has got a token since its last revocation, or whether a restore may have forgotten one.
// created is zero if the identity is not registered.
func MayHaveTokens(tx *kv.Tx, p identity.Principal, created time.Time) (bool, error) {
	if series, err := stored(tx, p); err != nil || series != "" {
		return true, err
	}
	restored, err := lastRestoreWithKey(tx)
	return created.Before(restored), err
}

// Delegators returns the identities that have got a token since their last revocation.
func Delegators(tx *kv.Tx) ([]identity.Principal, error) {
	return kvread.Collect(tx.Scan(kv.K(seriesPrefix)), func(item kv.Item) (identity.Principal, error) {
		return identity.ParsePrincipal(item.Key.Parts()[1])
	})
}
