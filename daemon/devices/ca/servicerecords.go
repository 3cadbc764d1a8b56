package ca

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const servicePrefix = "service-certificate"

// ErrNoCertificate means that a namespace has no record of a certificate.
var ErrNoCertificate = problem.Public(problem.NotFound, "no such certificate for a service",
	problem.Hint("list those that have not expired with: warder cert list"))

// ServiceCertificate is the record of a service's certificate. It stays until the certificate has expired.
type ServiceCertificate struct {
	Issued
	Namespace identity.Name      `json:"namespace"`
	Profile   identity.Name      `json:"profile"`
	Holder    identity.Principal `json:"holder"`
	Names     []string           `json:"names"`
	Time      time.Time          `json:"time"`

	// The functions that return a record take these from the CA's revocations.
	Revoked time.Time `json:"-"` // zero unless the CA's list has the certificate
	OnHold  bool      `json:"-"`
}

// IsEnded reports whether a certificate has expired, or is revoked for good.
func (c ServiceCertificate) IsEnded(now time.Time) bool {
	return now.After(c.NotAfter) || (!c.Revoked.IsZero() && !c.OnHold)
}

func serviceKey(namespace identity.Name, serial string) kv.Key {
	return kv.K(servicePrefix, namespace.String(), serial[:batchDigits], serial)
}

func (c ServiceCertificate) withRevocation(tx *kv.Tx) (ServiceCertificate, error) {
	for _, listed := range []Issued{c.Issued, c.batch().Issued} {
		var entry revocation
		if found, err := kvjson.Find(tx, revokedKey(c.Namespace, listed), &entry); err != nil || found {
			c.Revoked, c.OnHold = entry.Time, entry.Reason == OnHold
			return c, err
		}
	}
	return c, nil
}

// GetServiceCertificate returns a record, or [ErrNoCertificate].
func GetServiceCertificate(tx *kv.Tx, namespace identity.Name, serial string) (ServiceCertificate, error) {
	missing := fmt.Errorf("%w: %s has none with the serial number %s", ErrNoCertificate, namespace, serial)
	if len(serial) != serialDigits {
		return ServiceCertificate{}, missing
	}
	c, err := kvread.Require[ServiceCertificate](tx, serviceKey(namespace, serial), missing)
	if err != nil {
		return c, err
	}
	return c.withRevocation(tx)
}

// ListServiceCertificates returns the records of a namespace, or of all if it is zero. Some may have expired.
func ListServiceCertificates(tx *kv.Tx, namespace identity.Name) ([]ServiceCertificate, error) {
	return kvread.Collect(tx.Scan(below(servicePrefix, namespace)), func(item kv.Item) (ServiceCertificate, error) {
		c, err := kvjson.Decode[ServiceCertificate](item.Value)
		if err != nil {
			return c, err
		}
		return c.withRevocation(tx)
	})
}

// RevokeServiceCertificate revokes a certificate for good, unless it is already.
func (s *Store) RevokeServiceCertificate(ctx context.Context, namespace identity.Name, serial string) (c ServiceCertificate, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
		if c, err = GetServiceCertificate(tx, namespace, serial); err != nil {
			return err
		}
		if !c.Revoked.IsZero() && !c.OnHold {
			return nil
		}
		c.Revoked, c.OnHold = s.clock().UTC(), false
		backup.Request(tx)
		return Revoke(tx, namespace, c.Issued, Unspecified, c.Revoked)
	})
	return c, err
}

// CheckServicesLeft returns [ErrUnexpired] while a service has a valid certificate from a CA. With onlyLatest, a certificate does not
// count if its holder has a later one for the same names.
func CheckServicesLeft(tx *kv.Tx, namespace, issuer identity.Name, now time.Time, onlyLatest bool) error {
	all, err := kvjson.List[ServiceCertificate](tx, below(servicePrefix, namespace))
	if err != nil {
		return err
	}
	slices.SortFunc(all, func(a, b ServiceCertificate) int { return b.Time.Compare(a.Time) })
	hasLater := map[string]bool{}
	for _, c := range all {
		service := fmt.Sprint(c.Holder, c.Names)
		isReplaced := onlyLatest && hasLater[service]
		hasLater[service] = true
		if c.CA != issuer || isReplaced || now.After(c.NotAfter) {
			continue
		}
		if c, err = c.withRevocation(tx); err != nil {
			return err
		}
		if !c.IsEnded(now) {
			return fmt.Errorf("%w: the certificate of %s for %s is valid until %s",
				ErrUnexpired, c.Holder, c.Names[0], c.NotAfter.Format(time.RFC3339))
		}
	}
	return nil
}

// FindServiceHolders returns the identities that may have a service's certificate from a CA.
func FindServiceHolders(tx *kv.Tx, namespace, issuer identity.Name) (holders []string, _ error) {
	batches, err := kvjson.List[batch](tx, kv.K(batchPrefix))
	for _, b := range batches {
		if b.Namespace == namespace && b.CA == issuer {
			holders = append(holders, b.Holder.String())
		}
	}
	slices.Sort(holders)
	return slices.Compact(holders), err
}

// IsOfServiceCA reports whether a verified path leads through one of the cluster's CAs for services.
func IsOfServiceCA(tx *kv.Tx, path []*x509.Certificate) (bool, error) {
	all, err := List(tx, identity.Name{})
	return slices.ContainsFunc(all, func(one CA) bool {
		if !one.ForServices {
			return false
		}
		own, err := one.Certificate()
		return err == nil && slices.ContainsFunc(path, func(link *x509.Certificate) bool {
			return bytes.Equal(link.RawSubjectPublicKeyInfo, own.RawSubjectPublicKeyInfo)
		})
	}), err
}

// DeleteExpiredOfServices deletes the records of the certificates and batches that have expired.
func (s *Store) DeleteExpiredOfServices(ctx context.Context, now time.Time) error {
	const margin = 10 * time.Minute // for the nodes whose clocks are behind
	hasExpired := func(record Issued) bool { return now.Sub(record.NotAfter) > margin }
	if err := kvwrite.DeleteIf(ctx, s.db, kv.K(servicePrefix), hasExpired); err != nil {
		return err
	}
	return kvwrite.DeleteIf(ctx, s.db, kv.K(batchPrefix), hasExpired)
}
