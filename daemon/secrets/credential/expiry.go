package credential

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"warder/internal/certexpiry"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// expiryNotice is how long before its expiry date a secret needs a replacement.
const expiryNotice = 14 * 24 * time.Hour

// IsExpiring reports whether the active version expires soon, or has expired.
func (s *Summary) IsExpiring(now time.Time) bool {
	return !s.Expires.IsZero() && s.Expires.Sub(now) < expiryNotice
}

// Expiring returns the secrets that expire soon or have expired, the earliest first.
func (s *Store) Expiring(ctx context.Context, now time.Time) (found []*Summary, _ error) {
	_, dated, err := s.catalog.read(ctx)
	for _, c := range dated {
		if c.IsExpiring(now) {
			found = append(found, c)
		}
	}
	slices.SortStableFunc(found, func(a, b *Summary) int { return a.Expires.Compare(b.Expires) })
	return found, err
}

// CertificateExpiry returns the earliest expiry date of the PEM certificates in the values, or zero.
func (v Values) CertificateExpiry() (earliest time.Time) {
	for _, value := range v {
		date, _ := certexpiry.Earliest(value.Reveal()) // the command line warns of an unreadable one
		if earliest.IsZero() || !date.IsZero() && date.Before(earliest) {
			earliest = date
		}
	}
	return earliest
}

// inheritedExpiry returns the dates of the version from which a change keeps a field, because that may be the field that expires.
func inheritedExpiry(entry keystore.Entry, change Change, kept Values) versionInfo {
	source, _ := entry.Active()
	if change.From != 0 {
		source, _ = entry.Version(change.From) // its fields were read
	}
	for name := range kept {
		if _, isReplaced := change.Values[name]; !isReplaced && name != vaultorigin.Field {
			info, _ := versionInfoOf(source) // a damaged record has no dates
			return versionInfo{Expires: info.Expires, CertificateExpires: info.CertificateExpires}
		}
	}
	return versionInfo{}
}

// DelaysExpiry reports whether a date is later than another. The zero time means never.
func DelaysExpiry(before, after time.Time) bool {
	return !before.IsZero() && (after.IsZero() || after.After(before))
}

// DelaysKeptExpiry reports whether a change keeps a field that may be the one that expires, and gives it a later date or none.
// It is false for a change that would fail.
func DelaysKeptExpiry(tx *kv.Tx, h Handle, change Change, now time.Time) bool {
	entry, err := getUnchanged(tx, h, nil)
	if err != nil {
		return false
	}
	kept, err := keptFields(tx, h, change, now)
	if err != nil {
		return false
	}
	defer kept.Wipe()
	inherited := inheritedExpiry(entry, change, kept)
	all := maps.Clone(kept)
	maps.Copy(all, change.Values)
	next := versionInfo{CertificateExpires: all.CertificateExpiry()}
	if DelaysExpiry(inherited.CertificateExpires, next.CertificateExpires) { // the certificate that expires is gone
		return false
	}
	next.inheritExpiry(inherited)
	next.Expires = cmp.Or(change.Metadata.Expires, next.Expires)
	return DelaysExpiry(inherited.expiry(), next.expiry())
}

// inheritExpiry takes the date that a caller has set for another version. A new certificate brings its own date.
func (v *versionInfo) inheritExpiry(from versionInfo) {
	if v.CertificateExpires.Equal(from.CertificateExpires) {
		v.Expires = from.Expires
	}
}

func (v *versionInfo) expiry() time.Time { return *cmp.Or(v.Expires, &v.CertificateExpires) }

// DateOldCertificates gives an expiry date to the certificates that releases before 0.6.0 have stored.
func (s *Store) DateOldCertificates(ctx context.Context) error {
	var old []keystore.Ref
	err := s.db.View(ctx, func(tx *kv.Tx) error {
		for entry, err := range keystore.ListAll(tx, Kind) {
			if err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			if !missingDate(tx, entry).IsZero() {
				old = append(old, entry.Ref)
			}
		}
		return nil
	})
	for _, ref := range old {
		err = errors.Join(err, s.db.Update(ctx, func(tx *kv.Tx) error {
			entry, err := keystore.Get(tx, ref)
			date := missingDate(tx, entry)
			if date.IsZero() {
				return err
			}
			err = editActive(entry, func(v *versionInfo) error {
				v.CertificateExpires = date
				return nil
			})
			if err != nil {
				return err
			}
			return noteOwnChange(tx, entry)
		}))
	}
	return err
}

// missingDate returns the expiry date that an entry's active version lacks. It is zero if there is none, or if the entry is damaged.
func missingDate(tx *kv.Tx, entry keystore.Entry) time.Time {
	active, _ := entry.Active()
	info, _ := infoOf(entry)
	v, err := versionInfoOf(active)
	if err != nil || info.Profile != Static || v.ID != "" || !v.CertificateExpires.IsZero() {
		return time.Time{}
	}
	material, _, _ := keystore.Material(tx, entry.Ref, 0)
	defer material.Wipe()
	values, _ := decode(material)
	return values.CertificateExpiry()
}
