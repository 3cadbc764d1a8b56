package credential

import (
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/vaultorigin"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// In Vault, a path outlives its values: it can have metadata before its first version, and versions after its current one is deleted.
// A credential always has an active version. So a record beside the credential has what Vault's clients have added, and each version
// that they delete is kept like any other. Most secrets have no such record.

const vaultRecordPrefix = "vault-secret"

// maxRecordedVersions bounds [vaultRecord].Versions. Older ones stay kept, but Vault's clients no longer see them.
const maxRecordedVersions = maxListed

type vaultRecord struct {
	Name    identity.Name `json:"name"`
	Mount   string        `json:"mount"`
	Path    string        `json:"path"`
	Created time.Time     `json:"created,omitzero"`
	// Settings, if set, replace those in the origin of each version.
	Settings *VaultSettings `json:"settings,omitempty"`
	// Versions are those that a client of Vault has deleted, and those that have left the credential with its current one. The oldest
	// comes first. Only these kept versions can be read or undeleted.
	Versions []VaultVersion `json:"versions,omitempty"`
	// Last is the credential's own number for the current version at its deletion. No successor repeats it, even after a destruction.
	Last uint32 `json:"last,omitempty"`
	// IsHidden means that the whole path was deleted. The record only keeps the settings for a restore.
	IsHidden bool `json:"hidden,omitempty"`
	// Restarts means that a client of Vault has deleted the whole path, and so expects its next version to be 1.
	Restarts bool `json:"restarts,omitempty"`
}

// VaultSettings is the metadata of a path that Vault's clients can change.
type VaultSettings struct {
	Labels      map[string]string `json:"custom_metadata,omitempty"`
	RequiresCAS bool              `json:"cas_required,omitempty"`
}

func vaultRecordKey(h Handle) kv.Key {
	return kv.K(vaultRecordPrefix, h.Namespace.String(), h.Name.String())
}

// readVaultRecord returns the zero record if the name has none.
func readVaultRecord(tx *kv.Tx, h Handle) (r vaultRecord, err error) {
	_, err = kvjson.Find(tx, vaultRecordKey(h), &r)
	return r, err
}

func (r vaultRecord) put(tx *kv.Tx, h Handle) error {
	if err := upgrade.Require(tx, version.Release0100, "changing metadata or single versions through Vault's API"); err != nil {
		return err
	}
	r.Name, r.Versions = h.Name, r.Versions[max(0, len(r.Versions)-maxRecordedVersions):]
	return kvjson.Put(tx, vaultRecordKey(h), r)
}

func (r vaultRecord) origin() vaultorigin.Origin {
	return vaultorigin.Origin{Mount: r.Mount, Path: r.Path}
}

// isListedAt reports whether Vault's clients find the record at a path, even without a credential.
func (r vaultRecord) isListedAt(path string) bool {
	return path != "" && r.origin().FullPath() == path && !r.IsHidden
}

// annotate returns an origin with the record's settings, if those are for its path.
func (r vaultRecord) annotate(origin vaultorigin.Origin) vaultorigin.Origin {
	if r.Settings != nil && r.origin().FullPath() == origin.FullPath() {
		origin.CustomMetadata, origin.RequiresCAS = r.Settings.Labels, r.Settings.RequiresCAS
	}
	return origin
}

// readAnnotatedOrigin returns the origin of the active version, with the settings that count now.
func readAnnotatedOrigin(tx *kv.Tx, h Handle) (vaultorigin.Origin, error) {
	origin, err := readOrigin(tx, h, 0)
	if err != nil {
		return origin, err
	}
	record, err := readVaultRecord(tx, h)
	return record.annotate(origin), err
}

// hideVaultRecord makes the deletion of a credential final for Vault's clients. It never fails, because a deletion must not.
func hideVaultRecord(tx *kv.Tx, h Handle) {
	record, _ := readVaultRecord(tx, h) // a damaged record has no settings
	hidden := vaultRecord{Mount: record.Mount, Path: record.Path, Settings: record.Settings, IsHidden: true}
	if record.Settings == nil || hidden.put(tx, h) != nil {
		forgetVaultRecord(tx, h, "")
	}
}

// forgetVaultRecord deletes a name's record, unless that is listed at a path. It writes nothing for a name without a record.
func forgetVaultRecord(tx *kv.Tx, h Handle, unlessAt string) {
	record, damage := readVaultRecord(tx, h)
	if damage != nil || (record.Mount != "" && !record.isListedAt(unlessAt)) {
		tx.Delete(vaultRecordKey(h))
	}
}
