package signingkey

import (
	"cmp"
	"context"
	"crypto/rand"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const historyPrefix = "key-signature"

// Level says how much the cluster knows about what it signs.
type Level string

// The levels. The last two appear only in a key's history.
const (
	LevelDigest      Level = "digest" // only the digest
	LevelGrant       Level = "grant"  // also what the signer has said about its input and its command
	LevelExact       Level = "exact"  // the bytes of the image
	LevelCertificate Level = "certificate"
	LevelReset       Level = "reset"
)

// Signed is an entry in the history of a firmware key. No retention deletes it.
type Signed struct {
	Time            time.Time          `json:"time"`
	Signer          identity.Principal `json:"signer"`
	Level           Level              `json:"level"`
	Version         uint32             `json:"version,omitempty"` // of the key
	Digest          string             `json:"digest,omitempty"`
	Approval        string             `json:"approval,omitempty"`
	ImageVersion    string             `json:"image_version,omitempty"`
	SecurityCounter uint32             `json:"security_counter,omitempty"`
	Input           string             `json:"input,omitempty"`
	Command         string             `json:"command,omitempty"`
}

// SignAndRecord is like [Keys.Sign], and notes the use by record's signer. Only the cluster's own keys sign without a record.
// For a firmware key, it completes record and stores it before it returns the signature.
// admit, if set, runs in the same transaction, and can still refuse.
func (k *Keys) SignAndRecord(
	ctx context.Context, key Key, algorithm hsm.SigningAlgorithm, input []byte, record *Signed, admit func(*kv.Tx) error,
) (Signature, error) {
	signature, err := k.Sign(ctx, key, algorithm, input)
	if err != nil || record == nil {
		return signature, err
	}
	if key.Spec.Purpose == PurposeFirmware {
		record.Version, record.Digest = signature.Version, cmp.Or(record.Digest, key.Digest(input))
		if err := k.Record(ctx, key, record, admit); err != nil {
			return Signature{}, err
		}
	}
	k.NoteUse(UseRef{key.Namespace, key.Name, signature.Version, SignedOrEncrypted}, record.Signer)
	return signature, nil
}

// Record adds an entry to a key's history, and runs also in the same transaction unless it is nil.
func (k *Keys) Record(ctx context.Context, key Key, record *Signed, also func(*kv.Tx) error) error {
	record.Time = k.clock().UTC()
	id := record.Time.Format("20060102T150405.000000000-") + rand.Text()[:8]
	return k.db.Update(ctx, func(tx *kv.Tx) error {
		if also != nil {
			if err := also(tx); err != nil {
				return err
			}
		}
		return kvjson.Put(tx, kv.K(historyPrefix, key.Namespace.String(), key.Name.String(), id), record)
	})
}

// HistoryIDs returns the IDs of the entries in a key's history. They sort by time.
func (k *Keys) HistoryIDs(ctx context.Context, key Key) ([]string, error) {
	return kvread.View(ctx, k.db, func(tx *kv.Tx) ([]string, error) {
		history := tx.Scan(kv.K(historyPrefix, key.Namespace.String(), key.Name.String()))
		return kvread.Collect(history, func(item kv.Item) (string, error) { return item.Key.Parts()[3], nil })
	})
}

// HistoryEntry returns one entry of a key's history.
func (k *Keys) HistoryEntry(ctx context.Context, key Key, id string) (Signed, error) {
	return kvread.View(ctx, k.db, func(tx *kv.Tx) (Signed, error) {
		return kvjson.Get[Signed](tx, kv.K(historyPrefix, key.Namespace.String(), key.Name.String(), id))
	})
}
