package signingkey

import (
	"context"
	"time"

	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// QuietPeriod is how long a version must have decrypted nothing before it counts as unused.
const QuietPeriod = 30 * 24 * time.Hour

// Evidence is what the cluster knows about the use of one version.
type Evidence struct {
	Version                 uint32
	LastUse, LastDecryption Use // LastUse is a signature or an encryption
	// UnrecordedUntil ends the last period in which the version could be used without a record: before its import, before the upgrade
	// that began the records, or before a restore. It is zero if the records are complete.
	UnrecordedUntil time.Time
}

// HasDecrypted reports whether a record shows a decryption within the [QuietPeriod].
func (e Evidence) HasDecrypted(now time.Time) bool { return e.LastDecryption.isRecent(now) }

func (u Use) isRecent(now time.Time) bool { return now.Sub(u.Time) < QuietPeriod+useResolution }

// RecentSignature returns the last signature of the version [Key.Chosen] within the [QuietPeriod]. It returns the zero value if there is
// none, or if that version can no longer sign.
func (k *Keys) RecentSignature(tx *kv.Tx, key Key) (Use, error) {
	if _, err := key.Signing(); err != nil {
		return Use{}, nil //nolint:nilerr // no signer needs such a version
	}
	last, err := k.LastUse(tx, UseRef{key.Namespace, key.Name, key.Chosen, SignedOrEncrypted})
	if !last.isRecent(k.clock()) {
		return Use{}, err
	}
	return last, err
}

// LacksRecords reports whether the records do not cover the whole [QuietPeriod].
func (e Evidence) LacksRecords(now time.Time) bool { return now.Sub(e.UnrecordedUntil) < QuietPeriod }

// unrecordedUntil returns [Evidence.UnrecordedUntil] in a cluster whose records are complete since recordsBegin.
func (v KeyVersion) unrecordedUntil(recordsBegin time.Time) time.Time {
	switch {
	case v.Created.Before(recordsBegin):
		return recordsBegin
	case v.Imported:
		return v.Created
	}
	return time.Time{}
}

// recordsBegin returns since when the cluster has all uses. That is now, if it records none yet.
func (k *Keys) recordsBegin(tx *kv.Tx) (time.Time, error) {
	begin := k.clock()
	if _, err := kvjson.Find(tx, recordingKey(), &begin); err != nil {
		return begin, err
	}
	restored, err := backup.LastRestore(tx)
	if restored.After(begin) {
		begin = restored
	}
	return begin, err
}

// Evidence returns the evidence for each version of a key, in the order of [Key.Versions].
func (k *Keys) Evidence(ctx context.Context, key Key) ([]Evidence, error) {
	return kvread.View(ctx, k.db, func(tx *kv.Tx) ([]Evidence, error) { return k.readEvidence(tx, key, key.Versions) })
}

func (k *Keys) readEvidence(tx *kv.Tx, key Key, versions []KeyVersion) (all []Evidence, _ error) {
	begin, err := k.recordsBegin(tx)
	if err != nil {
		return nil, err
	}
	for _, v := range versions {
		evidence := Evidence{Version: v.Number, UnrecordedUntil: v.unrecordedUntil(begin)}
		if evidence.LastUse, err = k.LastUse(tx, UseRef{key.Namespace, key.Name, v.Number, SignedOrEncrypted}); err != nil {
			return nil, err
		}
		if evidence.LastDecryption, err = k.LastUse(tx, UseRef{key.Namespace, key.Name, v.Number, Decrypted}); err != nil {
			return nil, err
		}
		all = append(all, evidence)
	}
	return all, nil
}

// EvidenceBelow returns the evidence for the versions that decrypt now, and would not with this minimum.
func (k *Keys) EvidenceBelow(tx *kv.Tx, key Key, minimum uint32) ([]Evidence, error) {
	var passed []KeyVersion
	for _, v := range key.Versions {
		decrypts := v.State != keystore.Destroyed && v.Number >= key.Spec.MinVersion
		if decrypts && v.Number < minimum {
			passed = append(passed, v)
		}
	}
	return k.readEvidence(tx, key, passed)
}
