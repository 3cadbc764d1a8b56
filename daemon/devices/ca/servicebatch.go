package ca

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// An identity can hold any number of certificates for services, and one small transaction must revoke them all, even while it asks for
// more. The certificates that it has from one CA in one epoch therefore form a batch, and their serial numbers begin alike:
//
//	| batch: 8 bytes | random: 12 bytes |
//
// One entry among a CA's revocations, with the serial number "BATCH*", stands for all certificates of the batch.
const (
	batchPrefix  = "service-batch"
	batchDigits  = 16
	serialDigits = 40
	anyDigits    = "*"
)

// batch is the record by which an identity's batches are found. Its NotAfter is at or after that of each of its certificates.
type batch struct {
	Issued
	Namespace identity.Name      `json:"namespace"`
	Holder    identity.Principal `json:"holder"`
}

func (b batch) key() kv.Key { return kv.K(batchPrefix, b.Holder.String(), b.Serial) }

func (c ServiceCertificate) batch() batch {
	return batch{Issued{CA: c.CA, Serial: c.Serial[:batchDigits] + anyDigits}, c.Namespace, c.Holder}
}

// NewServiceSerial returns the serial number for a holder's next certificate by a profile. Concurrent requests choose the same batch.
func NewServiceSerial(tx *kv.Tx, holder identity.Creator, p Profile) (string, error) {
	for attempt := 0; ; attempt++ { // a restore can take an identity back to an epoch whose batch is revoked
		serial := sha256.Sum256(fmt.Appendln(nil, holder.Principal, holder.Epoch, p.Namespace, p.CA, attempt))
		serial[0] = serial[0]&0x3f | 0x40        // positive, and without a leading zero
		_, _ = rand.Read(serial[batchDigits/2:]) // never fails
		text := hex.EncodeToString(serial[:serialDigits/2])
		isRevoked, err := IsRevoked(tx, p.Namespace, Issued{CA: p.CA, Serial: text[:batchDigits] + anyDigits})
		if err != nil || !isRevoked {
			return text, err
		}
	}
}

// joinBatch makes the certificate's batch last long enough. It adds a day, so that few requests write the batch and conflict.
func (c ServiceCertificate) joinBatch(tx *kv.Tx) error {
	b := c.batch()
	if _, err := kvjson.Find(tx, b.key(), &b); err != nil || !b.NotAfter.Before(c.NotAfter) {
		return err
	}
	b.NotAfter = c.NotAfter.Add(day)
	return kvjson.Put(tx, b.key(), b)
}

// ReasonForHolder returns what a change that a [registry.Observer] sees means for the identity's certificates.
func ReasonForHolder(before, after registry.Identity) Reason {
	switch after.State {
	case before.State:
		return Unspecified
	case registry.Disabled:
		return OnHold
	}
	return Released
}

// FollowIdentity revokes the certificates for services that a revoked identity has asked for. While it is disabled, they are on hold.
func FollowIdentity(tx *kv.Tx, before, after registry.Identity, now time.Time) error {
	batches, err := kvjson.List[batch](tx, kv.K(batchPrefix, after.Principal.String()))
	if err != nil {
		return err
	}
	for _, b := range batches {
		if err := Revoke(tx, b.Namespace, b.Issued, ReasonForHolder(before, after), now); err != nil {
			return err
		}
	}
	return nil
}

// expandBatches replaces the entries for batches by those for their certificates. A certificate's own entry comes first.
func expandBatches(tx *kv.Tx, namespace identity.Name, entries []revocation) (all []revocation, _ error) {
	hasEntry := map[string]bool{}
	for _, entry := range entries {
		hasEntry[entry.Serial] = true
	}
	for _, entry := range entries {
		digits, isBatch := strings.CutSuffix(entry.Serial, anyDigits)
		if !isBatch {
			all = append(all, entry)
			continue
		}
		members, err := kvjson.List[ServiceCertificate](tx, kv.K(servicePrefix, namespace.String(), digits))
		if err != nil {
			return nil, err
		}
		for _, member := range members {
			if !hasEntry[member.Serial] {
				all = append(all, revocation{member.Issued, entry.Time, entry.Reason})
			}
		}
	}
	return all, nil
}

// KeepServiceCertificates adds to a restored state the certificates for services that another state knows, so that a revocation can list
// them. It puts those of disabled identities on hold. The identities and the revocation lists must be up to date.
func KeepServiceCertificates(ctx context.Context, m backup.Merge) error {
	if _, err := kvwrite.CopyMissing(ctx, m.Restored, m.Other, kv.K(servicePrefix)); err != nil {
		return err
	}
	own, err := kvread.List[batch](ctx, m.Restored, kv.K(batchPrefix))
	if err != nil {
		return err
	}
	others, err := kvjson.List[batch](m.Other, kv.K(batchPrefix))
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, m.Restored, slices.Concat(own, others), 256, func(tx *kv.Tx, b batch) error { return b.keep(tx, m.Now) })
}

func (b batch) keep(tx *kv.Tx, now time.Time) error {
	var stored batch
	if _, err := kvjson.Find(tx, b.key(), &stored); err != nil || stored.NotAfter.After(b.NotAfter) {
		return err
	}
	if err := kvjson.Put(tx, b.key(), b); err != nil {
		return err
	}
	holder, err := registry.GetTx(tx, b.Holder)
	if errors.Is(err, registry.ErrNotFound) {
		return nil
	}
	if err != nil || holder.State != registry.Disabled {
		return err
	}
	return Revoke(tx, b.Namespace, b.Issued, OnHold, now)
}
