package credential

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/internal/slicesx"
	"warder/keystore"
	"warder/keystore/kv"
)

// Kind is the entry type under which the keystore stores credentials.
const Kind = "credential"

// Static is the profile of the credentials that belong to no exchange.
const Static = "static"

// Limits of a credential.
const (
	MaxFields = 500                 // secret fields of one version
	MaxValues = 1 << 20             // bytes of their values together
	MaxNames  = 14 << 10            // bytes of their names together, which must fit into keystore.MaxInfo
	MaxGrace  = 30 * 24 * time.Hour // the longest grace period of [Store.Rotate]
)

// Errors of this package. It also returns errors of the packages keystore and kv, and of [Profiles].
var (
	ErrNotFound = problem.Public(problem.NotFound, "credential not found",
		problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_UNKNOWN_CREDENTIAL))
	ErrExists  = problem.Public(problem.AlreadyExists, "the credential already exists")
	ErrInvalid = problem.Public(problem.InvalidArgument, "invalid credential")
	ErrBusy    = problem.Public(problem.Conflict, "another caller changed the credential at the same time")
)

// Handle names a credential.
type Handle struct{ Namespace, Name identity.Name }

// ParseHandle parses "namespace/name".
func ParseHandle(text string) (Handle, error) {
	first, second, _ := strings.Cut(text, "/")
	namespace, err1 := identity.ParseName(first)
	name, err2 := identity.ParseName(second)
	return Handle{namespace, name}, errors.Join(err1, err2)
}

// Resource returns the credential as policies name it.
func (h Handle) Resource() policy.Resource {
	return policy.Resource{Type: policy.Credential, Namespace: h.Namespace, Name: h.Name}
}

// String returns "namespace/name".
func (h Handle) String() string { return h.Namespace.String() + "/" + h.Name.String() }

// Ref returns the credential as the keystore names it.
func (h Handle) Ref() keystore.Ref { return h.ref() }

func (h Handle) ref() keystore.Ref {
	return keystore.Ref{Kind: Kind, Namespace: h.Namespace.String(), Name: h.Name.String()}
}

// WrapError adds the credential's name to an error, and replaces those of the keystore.
func (h Handle) WrapError(err error) error { return h.wrapError(err) }

// wrapError replaces errors of the keystore by those of this package, and adds the credential's name.
func (h Handle) wrapError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, keystore.ErrNotFound):
		return fmt.Errorf("%w: %s", ErrNotFound, h)
	case errors.Is(err, keystore.ErrExists):
		return fmt.Errorf("%w: %s; update or rotate it to change its fields", ErrExists, h)
	case errors.Is(err, kv.ErrConflict):
		return fmt.Errorf("%w: %s; try again", ErrBusy, h)
	}
	return fmt.Errorf("credential %s: %w", h, err)
}

// Values are the secret fields of a credential by name. Callers must wipe them after use.
type Values map[string]keystore.Secret

// Wipe overwrites all values.
func (v Values) Wipe() {
	for _, s := range v {
		s.Wipe()
	}
}

// Credential describes a credential without its secret fields.
type Credential struct {
	Handle  Handle
	Profile string // the name of the broker's profile
	// ProfileVersion is the stored version that the credential is pinned to, or 0 for the built-in profile.
	ProfileVersion uint32
	// Environment is the name of the broker's environment that the key is for. It is empty if the node must find that out.
	Environment string
	Versions    []Version
	Revision    uint64
	Labels
}

// Version describes one version of a credential.
type Version struct {
	Number  uint32
	State   keystore.State
	Created time.Time
	Retired time.Time // zero if the version was never retired
	Ends    time.Time // when a retired version is destroyed; otherwise zero
	Fields  []string  // the names of the secret fields, sorted
	IsFirst bool      // the credential was created with it; after a deletion, its number is not 1
	// ID tells apart the versions of secrets that have had the same name. The next fields are set only for secrets.
	ID           string
	By           string    // who stored it; empty before release 0.6.0
	RestoredFrom string    // the ID of a version, or empty
	Original     string    // the ID of the version that first had the value, before all restores and rollbacks
	Expires      time.Time // zero if it does not

	lineage   lineage
	since     []uint32
	hasLapsed bool
	ended     []byte
}

// Active returns the active version. It is empty if there is none.
func (c Credential) Active() Version {
	return slicesx.First(c.Versions, func(v Version) bool { return v.State == keystore.Active })
}

// ActiveVersion returns the number of the active version, or 0 if there is none.
func (c Credential) ActiveVersion() uint32 { return c.Active().Number }

// entryInfo is a credential's metadata, which is stored as JSON.
type entryInfo struct {
	Profile        string `json:"profile"`
	Environment    string `json:"environment,omitempty"`
	ProfileVersion uint32 `json:"profile_version,omitempty"`
	Labels
	// Written is the revision of the last change by a caller, if the node itself has changed the entry since.
	Written uint64 `json:"written,omitempty"`
}

func (i entryInfo) pin() Pin { return Pin{Name: i.Profile, Version: i.ProfileVersion} }

// Pin returns the version of the profile that the credential uses.
func (c Credential) Pin() Pin { return Pin{Name: c.Profile, Version: c.ProfileVersion} }

// versionInfo is the metadata of one credential version, which is stored as JSON.
type versionInfo struct {
	Fields []string `json:"fields"`
	// A version from before release 0.6.0 lacks the other fields.
	ID                 string     `json:"id,omitempty"`
	By                 string     `json:"by,omitempty"`
	RestoredFrom       string     `json:"restored_from,omitempty"`
	Original           string     `json:"original,omitempty"`
	Expires            *time.Time `json:"expires,omitempty"` // as a caller has set it; the zero time means never
	CertificateExpires time.Time  `json:"certificate_expires,omitzero"`
	lineage
	// Since has for each sorted field the number of the version in which a caller has given its value, or 0 for this version.
	// It is empty if all are given in this version, and nil before release 0.10.0.
	Since         []uint32 `json:"since,omitzero"`
	IsFirst       bool     `json:"first,omitempty"`       // version 1 needs no such mark
	IsUnconfirmed bool     `json:"unconfirmed,omitempty"` // see [SetUnconfirmed]
	IsReadable    bool     `json:"readable,omitempty"`    // see [AllowUnconfirmedReads]; without it, a node of 0.9.0 refuses the read
	Guesses       guesses  `json:"guesses,omitzero"`
	HasLapsed     bool     `json:"lapsed,omitempty"` // only the end of its grace period has destroyed it
	// Ended is a big-endian number, whose bit i is set if the value of the sorted field i was destroyed with another version.
	Ended []byte `json:"ended,omitempty"`
	// HasDefaultGrace means that nobody has chosen the grace period of the version that it has replaced.
	HasDefaultGrace bool `json:"default_grace,omitempty"`
}

func versionInfoOf(v keystore.Version) (info versionInfo, err error) {
	if err := json.Unmarshal(v.Info, &info); err != nil {
		return info, fmt.Errorf("%w: cannot decode the record of version %d: %w", ErrInvalid, v.Number, err)
	}
	return info, nil
}

func fromVersion(v keystore.Version) (Version, error) {
	info, err := versionInfoOf(v)
	version := Version{
		Number: v.Number, State: v.State, Created: v.Created, Retired: v.Retired, Fields: info.Fields, lineage: info.lineage,
		hasLapsed: info.HasLapsed, since: info.Since, ended: info.Ended, IsFirst: info.IsFirst || v.Number == 1,
		ID: info.ID, By: info.By, RestoredFrom: info.RestoredFrom, Expires: info.expiry(),
	}
	if info.ID == "" {
		version.ID = "v" + strconv.FormatInt(v.Created.UnixNano()+int64(v.Number), 36)
	}
	version.Original = cmp.Or(info.Original, version.ID)
	if v.State == keystore.Retired {
		version.Ends = v.Destroyed
	}
	return version, err
}

// infoOf returns the metadata that is stored with a credential.
func infoOf(entry keystore.Entry) (info entryInfo, err error) {
	if err := json.Unmarshal(entry.Info, &info); err != nil {
		return entryInfo{}, fmt.Errorf("%w: cannot decode the stored record: %w", ErrInvalid, err)
	}
	return info, nil
}

// IsKey reports whether an entry is the key of an exchange or another API, and no plain secret.
func IsKey(entry keystore.Entry) bool {
	info, _ := infoOf(entry) // a damaged one counts as a key
	return len(entry.Versions) > 0 && info.Profile != Static
}

// fromEntry decodes a credential's stored entry.
func fromEntry(h Handle, entry keystore.Entry) (Credential, error) {
	stored, err := infoOf(entry)
	if err != nil {
		return Credential{}, err
	}
	c := Credential{Handle: h, Profile: stored.Profile, ProfileVersion: stored.ProfileVersion, Environment: stored.Environment,
		Revision: entry.Revision,
		Labels:   stored.Labels}
	c.Versions = slices.Grow(c.Versions, len(entry.Versions))
	for _, v := range entry.Versions {
		version, err := fromVersion(v)
		if err != nil {
			return Credential{}, err
		}
		c.Versions = append(c.Versions, version)
	}
	return c, nil
}
