package seal

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"warder/daemon/core/base/problem"
	"warder/hsm"
	"warder/internal/durable"
	"warder/internal/format"
	"warder/internal/format0"
)

// nodeIdentityFile is the file in the data directory that stores the NodeIdentity.
const nodeIdentityFile = "node.json"

// dataDirFormat is the version of node.json and of the data directory as a whole, with the files of Badger and raft-wal. A node
// reads node.json first, so it refuses the directory of a later format before it changes any file.
const dataDirFormat = 1

// rehearsalFormat replaces dataDirFormat in a rehearsal. Release 0.9.0 would ignore [NodeIdentity.IsRehearsal], so it must not start there.
const rehearsalFormat = 2

// maxNodeIdentity is the largest file that LoadNodeIdentity reads, in bytes.
const maxNodeIdentity = 1 << 20

// keyringBindingContext begins every message that SignKeyringBinding signs. The node's HSM key signs other messages too.
const keyringBindingContext = "warder keyring binding v1\x00"

// ErrNoNodeIdentity means that the node does not belong to a cluster yet.
var ErrNoNodeIdentity = problem.Public(problem.Uninitialised, "the node belongs to no cluster yet: run `warder operator init` or `warder operator join`")

// ErrForeignKeyring means that a sealed keyring does not belong to this node's cluster, or is older than the open one.
var ErrForeignKeyring = problem.Private(problem.Sealed, "the sealed keyring is not the one of this node's cluster")

// NodeIdentity is what a member stores in node.json, outside the replicated state. It changes rarely: when the node joins, when
// its certificate is renewed, and when members join or leave.
type NodeIdentity struct {
	ClusterID   string `json:"cluster_id"`
	ClusterName string `json:"cluster_name"`
	TrustDomain string `json:"trust_domain"`
	Node        string `json:"node"`
	// Commitment is a hash that identifies the cluster's keyring. Key rotations do not change it.
	Commitment []byte `json:"commitment"`
	// KeyringBinding is the HSM node key's signature over Commitment, ClusterID and Node. Anybody can seal a keyring to this
	// node's public root key, but only its HSM can sign which keyring the node accepts.
	KeyringBinding []byte `json:"keyring_binding"`
	Roots          []byte `json:"roots_pem"` // the CA certificates that this node trusts
	// Peers are the ids of the other members. If the node's storage is damaged, it is rebuilt from them.
	Peers []string `json:"peers,omitempty"`
	// PeerKeys are the pinned TLS keys of the other members, by node id, as in [TLSReport].
	PeerKeys map[string]string `json:"peer_keys,omitempty"`
	// PeerNodeKeys are the fingerprints of the node keys in the HSMs of the members in PeerKeys.
	PeerNodeKeys map[string]string `json:"peer_node_keys,omitempty"`
	// ProofsRequired means that a member can originate changes only if it proves its HSM's key. It is never cleared.
	ProofsRequired bool `json:"proofs_required,omitempty"`
	// Evicted contains the time of each eviction, by node id. A sealed node needs it to refuse evicted nodes, because it cannot
	// read the replicated records.
	Evicted map[string]time.Time `json:"evicted,omitempty"`
	// RecoveringQuorum means that an operator told this node to continue alone, and that it has not evicted the other members yet.
	RecoveringQuorum bool `json:"recovering_quorum,omitempty"`
	// Migrated means that the node's data was written before release 0.1.0. See package migrate.
	Migrated bool `json:"migrated,omitempty"`
	// IsRehearsal means that the cluster is a restored copy whose original may still run. It is never cleared. It is not part of the
	// replicated state, so that a sealed node knows it, and so that a backup of the copy can be restored for real.
	IsRehearsal bool `json:"rehearsal,omitempty"`
	// Certificate and PrivateKey are the node's TLS certificate and key, in PEM.
	Certificate []byte `json:"certificate_pem"`
	PrivateKey  []byte `json:"private_key_pem"`
	// AuditSeed is the Ed25519 seed (RFC 8032) of the key that signs the checkpoints of the node's audit log.
	AuditSeed []byte `json:"audit_seed"`
}

// LoadNodeIdentity reads node.json in the data directory. It returns [ErrNoNodeIdentity] if the file does not exist.
func LoadNodeIdentity(dir string) (NodeIdentity, error) {
	path := filepath.Join(dir, nodeIdentityFile)
	info, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return NodeIdentity{}, ErrNoNodeIdentity
	}
	if err != nil {
		return NodeIdentity{}, fmt.Errorf("read the node's identity: %w", err)
	}
	if info.Size() > maxNodeIdentity || info.Mode().Perm()&0o077 != 0 {
		return NodeIdentity{}, fmt.Errorf("%s: want at most %d bytes and mode 0600, found %d bytes and mode %04o",
			path, maxNodeIdentity, info.Size(), info.Mode().Perm())
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return NodeIdentity{}, fmt.Errorf("read the node's identity: %w", err)
	}
	identity, err := decodeNodeIdentity(text)
	if errors.Is(err, format.ErrUnknown) {
		return NodeIdentity{}, fmt.Errorf("%s: %w", path, err)
	}
	if err != nil {
		return NodeIdentity{}, fmt.Errorf("%s: %w; restore the file from a backup, or remove the node and join it again", path, err)
	}
	return identity, nil
}

// checksummedIdentity is the content of node.json.
type checksummedIdentity struct {
	Identity json.RawMessage `json:"identity"` // a versionedIdentity
	SHA256   []byte          `json:"sha256"`   // hash of the bytes of Identity
}

// versionedIdentity puts the format's version under the checksum.
type versionedIdentity struct {
	Format int `json:"format"`
	NodeIdentity
}

var errIdentityDamaged = errors.New("the file is damaged or was edited")

// decodeNodeIdentity does not wrap the errors of the JSON parser, because they could quote a private key.
func decodeNodeIdentity(text []byte) (NodeIdentity, error) {
	var file checksummedIdentity
	if err := json.Unmarshal(text, &file); err != nil {
		return NodeIdentity{}, errIdentityDamaged
	}
	sum := sha256.Sum256(file.Identity)
	if subtle.ConstantTimeCompare(sum[:], file.SHA256) != 1 {
		return NodeIdentity{}, errIdentityDamaged
	}
	var identity versionedIdentity
	err := json.Unmarshal(file.Identity, &identity)
	if identity.Format > rehearsalFormat { // before err, because the fields of another format may have other types
		return NodeIdentity{}, format.Unknown("the data directory", identity.Format)
	}
	if err != nil {
		return NodeIdentity{}, errIdentityDamaged
	}
	return identity.NodeIdentity, nil
}

// Save replaces node.json in the data directory. After a crash, the file has either the old content or the new one.
func (i NodeIdentity) Save(dir string) error {
	versioned := versionedIdentity{dataDirFormat, i}
	if i.IsRehearsal {
		versioned.Format = rehearsalFormat
	}
	encoded, err := json.Marshal(versioned)
	if err != nil {
		return fmt.Errorf("encode the node's identity: %w", err)
	}
	sum := sha256.Sum256(encoded)
	text, err := json.Marshal(checksummedIdentity{Identity: encoded, SHA256: sum[:]})
	if err != nil {
		return fmt.Errorf("encode the node's identity: %w", err)
	}
	if err := durable.WriteFile(filepath.Join(dir, nodeIdentityFile), text, 0o600); err != nil {
		return fmt.Errorf("write the node's identity: %w", err)
	}
	return nil
}

// SignKeyringBinding signs the cluster ID, node name and commitment, and sets KeyringBinding. key is the node key of the node's HSM.
func (i *NodeIdentity) SignKeyringBinding(ctx context.Context, key hsm.Signer) error {
	digest := i.keyringBindingDigest()
	signature, err := key.Sign(ctx, digest[:])
	if err != nil {
		return fmt.Errorf("sign the keyring binding with the node's HSM key: %w", err)
	}
	i.KeyringBinding = signature
	return nil
}

// CheckKeyringBinding returns [ErrForeignKeyring] unless key signed the binding and the binding is for the keyring with this
// commitment. key is the node key of the node's HSM.
func (i NodeIdentity) CheckKeyringBinding(key hsm.Signer, commitment [32]byte) error {
	if !i.IsBindingSignedBy(key.Public()) {
		return fmt.Errorf("%w: the node key in this HSM did not sign the keyring binding in %s", ErrForeignKeyring, nodeIdentityFile)
	}
	if subtle.ConstantTimeCompare(i.Commitment, commitment[:]) != 1 {
		return fmt.Errorf("%w: the keyring's commitment differs from the commitment in node.json", ErrForeignKeyring)
	}
	return nil
}

// IsBindingSignedBy reports whether KeyringBinding is a signature of this node key.
func (i NodeIdentity) IsBindingSignedBy(key crypto.PublicKey) bool {
	digest := i.keyringBindingDigest()
	return signedByNode(key, digest[:], i.KeyringBinding)
}

// NodeKeysIn returns the public halves of all node keys in an HSM. A shared token has those of several nodes, or of a node's predecessors.
func NodeKeysIn(ctx context.Context, token hsm.Token) (keys []crypto.PublicKey, _ error) {
	shared, canShare := token.(hsm.SharedToken)
	if !canShare {
		own, err := token.NodeKey(ctx)
		if err != nil {
			return nil, err
		}
		return []crypto.PublicKey{own.Public()}, nil
	}
	stored, err := shared.Keys(ctx)
	for _, key := range stored {
		if public, err := x509.ParsePKIXPublicKey(key.Public); err == nil { // only a node key has it
			keys = append(keys, public)
		}
	}
	return keys, err
}

func (i NodeIdentity) keyringBindingDigest() [32]byte {
	prefix := keyringBindingContext
	if i.Migrated {
		prefix = format0.KeyringBindingContext
	}
	return sha256.Sum256([]byte(prefix + i.ClusterID + "\x00" + i.Node + "\x00" + string(i.Commitment)))
}

// signedByNode verifies a signature of an HSM's node key: ECDSA on P-256 over a SHA-256 digest, in ASN.1 DER.
func signedByNode(key crypto.PublicKey, digest, signature []byte) bool {
	public, ok := key.(*ecdsa.PublicKey)
	return ok && public.Curve == elliptic.P256() && ecdsa.VerifyASN1(public, digest, signature)
}

// AuditPublicKey returns the Ed25519 public key (32 bytes) that verifies the checkpoints of this node's audit log.
func (i NodeIdentity) AuditPublicKey() []byte {
	return ed25519.NewKeyFromSeed(i.AuditSeed).Public().(ed25519.PublicKey)
}
