package delegation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/signingkey"
	"warder/internal/slicesx"
	"warder/internal/version"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// maxTTL is the longest lifetime of a token.
const maxTTL = 30 * 24 * time.Hour

var keyRef = keystore.Ref{Kind: signingkey.KindDelegation, Namespace: keyNamespace.String(), Name: keyName.String()}

// keyVersions returns the versions of the key that signs tokens. There are none before its first use.
func keyVersions(tx *kv.Tx) ([]keystore.Version, error) {
	entry, err := keystore.Get(tx, keyRef)
	if errors.Is(err, keystore.ErrNotFound) {
		return nil, nil
	}
	return entry.Versions, err
}

// publishesKeyFrom reports whether verifiers still get a key that existed at a time.
func publishesKeyFrom(tx *kv.Tx, at time.Time) (bool, error) {
	versions, err := keyVersions(tx)
	return slices.ContainsFunc(versions, func(v keystore.Version) bool { return v.State != keystore.Destroyed && v.Created.Before(at) }), err
}

// lastRestoreWithKey returns the time of the last restore, if a token that it has forgotten can still verify. Otherwise it returns zero.
func lastRestoreWithKey(tx *kv.Tx) (time.Time, error) {
	restored, err := backup.LastRestore(tx)
	if err != nil || restored.IsZero() {
		return time.Time{}, err
	}
	if isPublished, err := publishesKeyFrom(tx, restored); err != nil || !isPublished {
		return time.Time{}, err
	}
	return restored, nil
}

func randomSeriesLostKey() kv.Key { return kv.K("delegation-forgotten") }

// randomSeriesLost returns the time of the last restore that may have forgotten a random series, or zero.
func randomSeriesLost(tx *kv.Tx) (at time.Time, err error) {
	if isNoted, err := kvjson.Find(tx, randomSeriesLostKey(), &at); err != nil || isNoted {
		return at, err
	}
	return backup.LastRestore(tx) // by a release that notes nothing
}

// NoteRestore records whether nodes of release 0.8.0 may have chosen random series after the backup. Call it before the migration.
func NoteRestore(tx *kv.Tx, now time.Time) error {
	isUpgraded, err := upgrade.Enabled(tx, version.DerivedSeries)
	if err != nil {
		return err
	}
	at := now.UTC()
	if isUpgraded {
		if at, err = randomSeriesLost(tx); err != nil {
			return err
		}
	}
	return kvjson.Put(tx, randomSeriesLostKey(), at)
}

// UnlistableUntil returns until when a token may be valid that no revocation can list, because a restore has forgotten its random series.
// It returns zero if there is no such token.
func UnlistableUntil(tx *kv.Tx, now time.Time) (time.Time, error) {
	lost, err := randomSeriesLost(tx)
	if err != nil || now.After(lost.Add(maxTTL)) {
		return time.Time{}, err
	}
	if isPublished, err := publishesKeyFrom(tx, lost); err != nil || !isPublished {
		return time.Time{}, err
	}
	return lost.Add(maxTTL), nil
}

// KeepKeys adds to a restored state the versions of the key that a later state has.
func KeepKeys(ctx context.Context, m backup.Merge) error {
	return signingkey.KeepVersions(ctx, m, signingkey.KindDelegation, func(_ *kv.Tx, _ signingkey.Key, version signingkey.KeyVersion) error {
		kept, err := describeVersion(m.Other, version)
		kept.Next = fmt.Sprintf("if you made this key, run warder feed confirm-key %d; otherwise run warder feed token on each signer",
			version.Number)
		m.ReportUnconfirmed(kept)
		return err
	})
}

// describeVersion says what stops working while verifiers do not get a version that a later state has.
func describeVersion(later *kv.Tx, version signingkey.KeyVersion) (*warderv1.LostKey, error) {
	holders, err := Delegators(later) // no token is stored, so any of them may have one from the version
	return &warderv1.LostKey{
		Object: fmt.Sprintf("delegation key version %d (kid %s)", version.Number, keyID(version)),
		Effect: fmt.Sprintf("with a new trust file, verifiers refuse its tokens, issued from %s on, and all their readings",
			version.Created.UTC().Format(time.RFC3339)),
		Next:     "run warder feed token on each signer",
		Affected: slicesx.Map(holders, identity.Principal.String),
	}, err
}

// FindLostKeys returns the versions of the key that a later state has, and a restored one lacks.
func FindLostKeys(restored, later *kv.Tx) (lost []*warderv1.LostKey, _ error) {
	keys, err := signingkey.FindMissing(signingkey.KindDelegation, restored, later)
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	for _, version := range keys[0].Versions {
		key, err := describeVersion(later, version)
		if err != nil {
			return nil, err
		}
		lost = append(lost, key)
	}
	return lost, nil
}

// FindRevocations reports the identities whose delegated tokens were revoked between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return later.EachChanged(kv.K(revokedPrefix), earlier, func(item kv.Item, _ []byte) error {
		parts := item.Key.Parts()
		report("the delegated tokens of series "+parts[2]+" in "+parts[1], "were revoked")
		return nil
	})
}

// KeepRevocations adds to a restored state the series that another state has revoked, and drops the keys that it has dropped.
func KeepRevocations(ctx context.Context, m backup.Merge) error {
	return errors.Join(keepSeries(ctx, m), m.Restored.Update(ctx, func(tx *kv.Tx) error { return keepDroppedKeys(tx, m) }))
}

// keepSeries also gives an identity that is left without a series the other state's, so that its next revocation ends the tokens from
// after the backup too.
func keepSeries(ctx context.Context, m backup.Merge) error {
	copied, err := kvwrite.CopyMissing(ctx, m.Restored, m.Other, kv.K(revokedPrefix))
	if err != nil {
		return err
	}
	spared, err := spareReadmitted(ctx, m)
	if err != nil {
		return err
	}
	for _, key := range copied {
		if !spared[key] {
			m.Report("the delegated tokens of series "+key.Parts()[2]+" in "+key.Parts()[1], "were revoked")
		}
	}
	if err := dropRevokedSeries(ctx, m.Restored); err != nil {
		return err
	}
	if _, err := kvwrite.CopyMissing(ctx, m.Restored, m.Other, kv.K(seriesPrefix)); err != nil {
		return err
	}
	return dropRevokedSeries(ctx, m.Restored) // the other state may have one that only the restored state has revoked
}

// spareReadmitted takes the series of the readmitted identities off the list again, and returns their keys.
func spareReadmitted(ctx context.Context, m backup.Merge) (map[kv.Key]bool, error) {
	spared := map[kv.Key]bool{}
	return spared, kvwrite.Each(ctx, m.Restored, slices.Collect(maps.Keys(m.Readmitted)), 512, func(tx *kv.Tx, p identity.Principal) error {
		series, err := stored(tx, p)
		if series != "" {
			spared[revokedKey(p, series)] = true
			tx.Delete(revokedKey(p, series))
		}
		return err
	})
}

func dropRevokedSeries(ctx context.Context, db *kv.DB) error {
	list, err := kvread.List[string](ctx, db, kv.K(revokedPrefix))
	if err != nil {
		return err
	}
	slices.Sort(list)
	return kvwrite.DeleteIf(ctx, db, kv.K(seriesPrefix), func(series string) bool {
		_, isRevoked := slices.BinarySearch(list, series)
		return isRevoked
	})
}

func keepDroppedKeys(tx *kv.Tx, m backup.Merge) error {
	own, err := keyVersions(tx)
	if err != nil {
		return err
	}
	others, err := keyVersions(m.Other)
	if err != nil {
		return err
	}
	for _, one := range own {
		isDropped := func(other keystore.Version) bool {
			return other.State == keystore.Destroyed && other.Number == one.Number && other.Created.Equal(one.Created)
		}
		if one.State == keystore.Destroyed || !slices.ContainsFunc(others, isDropped) {
			continue
		}
		m.Report(fmt.Sprintf("delegation key version %d", one.Number), "was dropped")
		if _, err := keystore.Destroy(tx, keyRef, one.Number, m.Now); err != nil {
			return err
		}
	}
	return nil
}
