package archive

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"warder/internal/lazy"
)

// format is the version of the backup format.
const format = 1

// maxFiles limits the files of one backup, which can then hold 256 GiB.
const maxFiles = 1 << 20

// Errors of this package.
var (
	ErrNotFound = errors.New("no such backup")
	ErrDamaged  = errors.New("damaged backup")
	ErrFormat   = errors.New("unknown backup format")
	ErrWrongKey = errors.New("wrong key for this backup")
)

// Manifest describes one backup. It is signed, but not encrypted.
type Manifest struct {
	ID      string    `json:"id"`
	Time    time.Time `json:"time"`    // when the node read the state
	Node    string    `json:"node"`    // the node that made the backup
	Version string    `json:"version"` // of the program on that node
	Cluster Cluster   `json:"cluster"`

	Index     uint64 `json:"index"`      // the last Raft entry that the backup includes
	StateHash []byte `json:"state_hash"` // the hash of the state after that entry
	// Parent is the backup after which Changes begins. It is empty if the node no longer had all changes since the previous backup.
	Parent string `json:"parent,omitempty"`
	// Depth is the number of earlier backups that a restore of this one needs. It is 0 for a full backup.
	Depth   int  `json:"depth"`
	State   Part `json:"state,omitzero"`
	Changes Part `json:"changes,omitzero"`

	AuditLogs []AuditLog `json:"audit_logs"`
	Warnings  []string   `json:"warnings,omitempty"` // which audit records are missing, and why

	RecoveryKeyID string            `json:"recovery_key_id"` // identifies the shares that open the backup
	PublicKey     ed25519.PublicKey `json:"public_key"`      // verifies the manifest and all files
	// A member's HSM can open the backup without recovery shares: the HSM decrypts SealedKeyring, and that keyring decrypts WrappedKey, the
	// backup's key.
	SealedKeyring []byte `json:"sealed_keyring"`
	WrappedKey    []byte `json:"wrapped_key"`
	// KeyringBindings contains the signature with which each member's HSM has accepted the cluster's keyring, by node name.
	KeyringBindings map[string][]byte `json:"keyring_bindings"`

	signed []byte // the content of the manifest's file
}

// Cluster identifies the cluster that a backup belongs to.
type Cluster struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	TrustDomain string `json:"trust_domain"`
}

// Part is a stream of bytes that is stored in numbered files.
type Part struct {
	Name  string `json:"name"` // the name of the files, without the number
	Files int    `json:"files"`
	Size  int64  `json:"size"` // of all files, in bytes
}

func (p Part) fileName(number int) string { return fmt.Sprintf("%s-%06d", p.Name, number) }

// HasFile reports whether name is the name of one of the part's files.
func (p Part) HasFile(name string) bool {
	number, err := strconv.Atoi(strings.TrimPrefix(name, p.Name+"-"))
	return err == nil && number >= 0 && number < p.Files && name == p.fileName(number)
}

// StatePart returns the name of the part that holds a backup's state.
func StatePart(id string) string { return dataFolder + "/" + id + "/state" }

// ChangesPart returns the name of the part that holds a backup's Raft entries.
func ChangesPart(id string) string { return dataFolder + "/" + id + "/changes" }

// AuditPart returns the name of the part that holds a node's audit records.
func AuditPart(id, node string) string { return auditFolder + "/" + id + "/" + node }

const (
	manifestFolder = "manifests"
	expiredFolder  = "expired"
	dataFolder     = "data"
	auditFolder    = "audit"

	idTimeLayout = "20060102T150405.000Z"
)

var (
	validID       = lazy.Regexp(`^\d{8}T\d{6}\.\d{3}Z-[A-Z2-7]{4}$`)
	validPartName = lazy.Regexp(`^(?:data|audit)/([^/]+)/[a-z0-9-]{1,63}$`)
)

// NewID returns the ID of a new backup. IDs sort by time.
func NewID(now time.Time) string { return now.UTC().Format(idTimeLayout) + "-" + rand.Text()[:4] }

// IsInFuture reports whether the time in an ID is clearly after now. If so, a clock was or is wrong, and the backup may be older than
// those that sort before it.
func IsInFuture(id string, now time.Time) bool {
	const tolerance = 5 * time.Minute
	return id > now.Add(tolerance).UTC().Format(idTimeLayout)
}

// IsFull reports whether the backup contains the whole state.
func (m *Manifest) IsFull() bool { return m.Depth == 0 }

// Parts returns all parts of the backup.
func (m *Manifest) Parts() []Part {
	parts := []Part{m.State, m.Changes}
	for _, log := range m.AuditLogs {
		parts = append(parts, log.Part)
	}
	return parts
}

// FileNames returns the names of the files of some parts, in order.
func FileNames(parts ...Part) (names []string) {
	for _, part := range parts {
		for number := range part.Files {
			names = append(names, part.fileName(number))
		}
	}
	return names
}

// Size returns the size of all parts in bytes.
func (m *Manifest) Size() (size int64) {
	for _, part := range m.Parts() {
		size += part.Size
	}
	return size
}

// FileName returns the name of the manifest's file.
func (m *Manifest) FileName() string { return manifestName(manifestFolder, m.ID) }

func manifestName(folder, id string) string { return folder + "/" + id + ".json" }

// Bytes returns the content of the manifest's file. The manifest must come from [ParseManifest] or be signed with [Key.Sign].
func (m *Manifest) Bytes() []byte { return m.signed }

// manifestFile is the content of a manifest's file.
type manifestFile struct {
	Format    int             `json:"format"`
	Manifest  json.RawMessage `json:"manifest"`
	Signature []byte          `json:"signature"`
}

// manifestLabel takes the place of the file name in a manifest's signature.
const manifestLabel = "manifest"

// ParseManifest decodes a manifest and verifies it with the public key that it contains. This detects damage, but not forgery:
// see [Key.CheckAuthor]. The error is [ErrDamaged] or [ErrFormat].
func ParseManifest(signed []byte) (*Manifest, error) {
	var file manifestFile
	if err := json.Unmarshal(signed, &file); err != nil {
		return nil, fmt.Errorf("%w: the manifest is not valid JSON", ErrDamaged)
	}
	if file.Format != format {
		return nil, fmt.Errorf("%w %d: this version of Warder reads format %d; use the version that made the backup", ErrFormat, file.Format, format)
	}
	m := &Manifest{signed: signed}
	if json.Unmarshal(file.Manifest, m) != nil || len(m.PublicKey) != ed25519.PublicKeySize ||
		!ed25519.Verify(m.PublicKey, signedMessage(manifestLabel, file.Manifest), file.Signature) {
		return nil, fmt.Errorf("%w: the manifest does not match its signature", ErrDamaged)
	}
	if !m.isWellFormed() {
		return nil, fmt.Errorf("%w: the manifest contains an invalid ID, file name or number of files", ErrDamaged)
	}
	return m, nil
}

// isWellFormed reports whether it is safe to follow the names in a manifest, even if an attacker wrote it.
func (m *Manifest) isWellFormed() bool {
	files := 0
	for _, part := range m.Parts() {
		if part.Files < 0 || part.Files > maxFiles-files {
			return false
		}
		files += part.Files
		if name := validPartName().FindStringSubmatch(part.Name); part.Files > 0 && (name == nil || name[1] != m.ID) {
			return false
		}
	}
	return validID().MatchString(m.ID) && m.Depth >= 0 && (m.IsFull() && m.Parent == "" || validID().MatchString(m.Parent))
}
