package credential

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/version"
	"warder/keystore"
	"warder/keystore/kv"
)

// Labels tell people what a secret is for, and whom to ask about it.
type Labels struct {
	Description string `json:"description,omitempty"`
	Owner       string `json:"owner,omitempty"`
	// NotSecret has the names of the fields that need no new value after a leak, separated by commas.
	NotSecret string `json:"not_secret,omitempty"`
}

// IsSecret reports whether a field needs a new value after a leak.
func (l Labels) IsSecret(field string) bool {
	return l.NotSecret == "" || !slices.Contains(strings.Split(l.NotSecret, ","), field)
}

// Metadata is a change of a secret's labels, and of its active version's expiry date. Nil fields change nothing.
type Metadata struct {
	Description, Owner, NotSecret *string
	Expires                       *time.Time // the zero time means never
}

// apply changes an entry's info and that of a version in memory.
func (m Metadata) apply(entry *keystore.Entry, v *versionInfo) error {
	if m == (Metadata{}) {
		return nil
	}
	info, err := infoOf(*entry)
	if err != nil {
		return err
	}
	if info.Profile != Static {
		return fmt.Errorf("%w: only the profile %s can have a description, an owner or an expiry date", ErrInvalid, Static)
	}
	if m.Expires != nil && (m.Expires.Year() < 1 || m.Expires.Year() > 9999) {
		return fmt.Errorf("%w: the expiry date must be in the years 1 to 9999", ErrInvalid)
	}
	if err := m.checkNotSecret(v.Fields); err != nil {
		return err
	}
	info.Labels = Labels{*cmp.Or(m.Description, &info.Description), *cmp.Or(m.Owner, &info.Owner), *cmp.Or(m.NotSecret, &info.NotSecret)}
	if text := info.Description + info.Owner; text != effect.OneLine(text) { // reminders quote the owner
		return fmt.Errorf("%w: the description and the owner must each be one line, without control characters", ErrInvalid)
	}
	entry.Info, v.Expires = info.encode(), cmp.Or(m.Expires, v.Expires)
	return nil
}

// checkNotSecret refuses a mistyped name, which could otherwise cover a later field.
func (m Metadata) checkNotSecret(fields []string) error {
	if m.NotSecret == nil || *m.NotSecret == "" {
		return nil
	}
	for name := range strings.SplitSeq(*m.NotSecret, ",") {
		if !slices.Contains(fields, name) {
			return fmt.Errorf("%w: the secret has no field %q", ErrInvalid, name)
		}
	}
	return nil
}

// describeVersion returns the stored info of a new version, and sets the entry's labels. inherited is what it takes from another version.
func describeVersion(tx *kv.Tx, entry *keystore.Entry, change Change, values Values, inherited versionInfo) ([]byte, error) {
	v := versionInfo{Fields: slices.Sorted(maps.Keys(values)), RestoredFrom: inherited.RestoredFrom, IsFirst: inherited.IsFirst}
	if len(entry.Versions) > 0 && v.RestoredFrom == "" {
		v.lineage = newLineage(tx, *entry, change.From, v.Fields, values)
	}
	if info, _ := infoOf(*entry); info.Profile == Static { // the caller has decoded it
		v.ID, v.CertificateExpires = "v"+strings.ToLower(rand.Text()[:9]), values.CertificateExpiry()
		v.Original, v.Guesses, v.HasDefaultGrace = inherited.Original, inherited.Guesses, change.IsDefaultGrace
		if change.By != (identity.Principal{}) {
			v.By = change.By.String()
		}
		v.inheritExpiry(inherited)
		if err := checkPathIsFree(tx, *entry, values.Origin()); err != nil {
			return nil, err
		}
	}
	if err := change.Metadata.apply(entry, &v); err != nil {
		return nil, err
	}
	v.Since = append([]uint32{}, inherited.Since...)
	if encoded, err := json.Marshal(v); err != nil || len(encoded) <= keystore.MaxInfo {
		return encoded, err
	}
	v.Since = []uint32{} // the names of the fields have taken its room
	return json.Marshal(v)
}

// Annotate changes a secret's metadata, and keeps its values. For ifRevision, see [Change].
func (s *Store) Annotate(ctx context.Context, h Handle, m Metadata, ifRevision *uint64) (Credential, error) {
	return s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := getUnchanged(tx, h, ifRevision)
		if err == nil && m.NotSecret != nil {
			err = upgrade.Require(tx, version.Release0100, "a field that is not secret")
		}
		if err == nil {
			err = editActive(entry, func(v *versionInfo) error { return m.apply(&entry, v) })
		}
		if err != nil {
			return entry, err
		}
		return keystore.SetInfo(tx, entry, entry.Info)
	})
}

// editActive changes the info of an entry's active version in memory.
func editActive(entry keystore.Entry, edit func(*versionInfo) error) error {
	at := slices.IndexFunc(entry.Versions, func(v keystore.Version) bool { return v.State == keystore.Active })
	if at < 0 {
		return keystore.ErrNoActiveVersion
	}
	info, err := versionInfoOf(entry.Versions[at])
	if err == nil {
		err = edit(&info)
	}
	if err == nil {
		entry.Versions[at].Info, err = json.Marshal(info)
	}
	return err
}
