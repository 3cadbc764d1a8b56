package ca

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// No revocation list is stored, because it can be larger than a record. Each node signs its own from the same records. A list's number is
// the count of changes plus the count of days, so that it always grows, and equal numbers mean equal entries.
const (
	revokedPrefix = "device-revoked"
	changesPrefix = "device-crl" // a counter of changes, and a record with the time of the last one
	day           = 24 * time.Hour
	// keepExpired is how long an expired certificate stays on the list (RFC 5280, section 3.3).
	keepExpired = 2 * day
)

// Reason is a reason code of RFC 5280, section 5.3.1.
type Reason int

// The reasons in revocation lists.
const (
	Unspecified Reason = 0
	Superseded  Reason = 4
	OnHold      Reason = 6
	Released    Reason = 8 // removes the entry
)

// Issued names a certificate of a device CA.
type Issued struct {
	CA       identity.Name `json:"ca"`
	Serial   string        `json:"serial"` // in hexadecimal
	NotAfter time.Time     `json:"not_after"`
}

type revocation struct {
	Issued
	Time   time.Time `json:"time"`
	Reason Reason    `json:"reason,omitempty"`
}

// Revoke puts a certificate on its CA's revocation list, or releases it. Only a hold can be replaced or released.
func Revoke(tx *kv.Tx, namespace identity.Name, certificate Issued, reason Reason, now time.Time) error {
	if isFinal, err := IsRevokedForGood(tx, namespace, certificate); err != nil || isFinal {
		return err
	}
	key, changes := revokedKey(namespace, certificate), changesKey(namespace, certificate.CA)
	tx.Add(changes, 1, kv.NoUpperLimit)
	if err := kvjson.Put(tx, changes, now.UTC()); err != nil || reason == Released {
		tx.Delete(key)
		return err
	}
	return kvjson.Put(tx, key, revocation{certificate, now.UTC(), reason})
}

// IsRevoked reports whether a certificate is on its CA's revocation list.
func IsRevoked(tx *kv.Tx, namespace identity.Name, certificate Issued) (bool, error) {
	return kvjson.Find(tx, revokedKey(namespace, certificate), &revocation{})
}

// IsRevokedForGood is like [IsRevoked], but false for a certificate on hold.
func IsRevokedForGood(tx *kv.Tx, namespace identity.Name, certificate Issued) (bool, error) {
	var entry revocation
	found, err := kvjson.Find(tx, revokedKey(namespace, certificate), &entry)
	return found && entry.Reason != OnHold, err
}

func revokedKey(namespace identity.Name, certificate Issued) kv.Key {
	return kv.K(revokedPrefix, namespace.String(), certificate.CA.String(), certificate.Serial)
}

func changesKey(namespace, name identity.Name) kv.Key {
	return kv.K(changesPrefix, namespace.String(), name.String())
}

type signedList struct {
	issuer []byte // the CA's certificate
	number int64
	der    []byte
}

// CRL returns a CA's current revocation list in DER. Callers must not modify it.
func (s *Store) CRL(ctx context.Context, namespace, name identity.Name) ([]byte, error) {
	s.signing.Lock()
	defer s.signing.Unlock()
	var ca CA
	var list *x509.RevocationList // stays nil if the last one is current
	last := s.lists[caKey(namespace, name)]
	err := s.db.View(ctx, func(tx *kv.Tx) (err error) {
		if ca, err = Get(tx, namespace, name); err != nil {
			return err
		}
		now := s.clock()
		today := now.Truncate(day)
		number, err := tx.Counter(changesKey(namespace, name))
		if number += today.Unix() / int64(day.Seconds()); err == nil && (number != last.number || len(ca.Chain) == 0 || !bytes.Equal(last.issuer, ca.Chain[0])) {
			list, err = readList(tx, ca, number, now)
		}
		return err
	})
	if err != nil || list == nil {
		return last.der, err
	}
	own, signer, err := s.signerOf(ctx, ca)
	if err != nil {
		return nil, err
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, own, signer)
	if err != nil {
		return nil, fmt.Errorf("sign a revocation list: %w", err)
	}
	s.lists[caKey(namespace, name)] = signedList{own.Raw, list.Number.Int64(), der}
	return der, nil
}

// readList dates nothing after now. Verifiers would refuse the list, or ignore an entry, after a revocation while a clock was ahead.
func readList(tx *kv.Tx, ca CA, number int64, now time.Time) (*x509.RevocationList, error) {
	today := now.Truncate(day)
	notAfterNow := func(t time.Time) time.Time { return slices.MinFunc([]time.Time{t, now}, time.Time.Compare) }
	var changed time.Time
	if _, err := kvjson.Find(tx, changesKey(ca.Namespace, ca.Name), &changed); err != nil {
		return nil, err
	}
	issued := slices.MaxFunc([]time.Time{notAfterNow(changed), today}, time.Time.Compare)
	list := &x509.RevocationList{
		Number: big.NewInt(number), SignatureAlgorithm: ca.Key.Scheme().X509, ThisUpdate: issued.Add(-caBackdate), NextUpdate: issued.Add(ca.CRLLifetime),
	}
	all, err := kvjson.List[revocation](tx, kv.K(revokedPrefix, ca.Namespace.String(), ca.Name.String()))
	if err != nil {
		return nil, err
	}
	all, err = expandBatches(tx, ca.Namespace, all)
	for _, one := range all {
		if serial, ok := new(big.Int).SetString(one.Serial, 16); ok && today.Sub(one.NotAfter) < keepExpired {
			entry := x509.RevocationListEntry{SerialNumber: serial, RevocationTime: notAfterNow(one.Time), ReasonCode: int(one.Reason)}
			list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, entry)
		}
	}
	return list, err
}

// DeleteExpired deletes the revocations that no list contains any more.
func (s *Store) DeleteExpired(ctx context.Context, now time.Time) error {
	return kvwrite.DeleteIf(ctx, s.db, kv.K(revokedPrefix), func(one revocation) bool { return now.Sub(one.NotAfter) > keepExpired+2*day })
}
