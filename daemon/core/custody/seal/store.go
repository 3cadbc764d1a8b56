package seal

import (
	"slices"
	"time"

	"warder/hsm"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Member is the replicated record of a node. Public keys are in DER SubjectPublicKeyInfo, except AuditKey.
type Member struct {
	Node         string    `json:"node"`
	Address      string    `json:"address"`                 // host:port at which the other members reach the node
	Endpoint     string    `json:"endpoint"`                // URL of the node's API
	NodeKey      []byte    `json:"node_key"`                // identifies the node's HSM; the node's certificate is bound to this key
	TransportKey []byte    `json:"transport_key,omitempty"` // encrypts the custody key for its HSM; empty if the HSM cannot hold that key
	AuditKey     []byte    `json:"audit_key"`               // Ed25519, 32 bytes: verifies the checkpoints of its audit log
	Root         RootKey   `json:"root"`
	Next         *RootKey  `json:"next,omitempty"`     // replaces Root when the running rotation is complete
	Previous     *RootKey  `json:"previous,omitempty"` // was replaced by Root, but is not destroyed yet
	Admitted     time.Time `json:"admitted"`
	TLS          TLSReport `json:"tls,omitzero"`
	TokenPeers   []string  `json:"token_peers,omitempty"` // the other members whose keys it has found in its HSM token
}

// RootKey is the public part of a root key. The keyring is sealed to it; only the HSM with the private part can open it.
type RootKey struct {
	Public   []byte `json:"public"`
	Hash     string `json:"hash"`     // the hash function for RSA-OAEP: an [hsm.Hash]
	Rotation uint64 `json:"rotation"` // the ID of the rotation that created the key, or 0
}

// KeyringConfirmation is a node's report that it has decrypted the keyring. It names the keyring's version and the HSM root key that the node used.
type KeyringConfirmation struct {
	Epoch uint64 `json:"epoch"`
	Root  string `json:"root"` // the root key's fingerprint
}

func rotationKey() kv.Key                { return kv.K("seal", "rotation") }
func pendingRotationKey() kv.Key         { return kv.K("seal", "pending-rotation") }
func custodyKey() kv.Key                 { return kv.K("seal", "custody") }
func recoveryRecordKey() kv.Key          { return kv.K("seal", "recovery") }
func memberKey(node string) kv.Key       { return kv.K("seal-member", node) }
func confirmationKey(node string) kv.Key { return kv.K("seal-confirmation", node) }
func evictedKey(node string) kv.Key      { return kv.K("seal-evicted", node) }
func custodyShareKey(node string) kv.Key { return kv.K("seal-custody-share", node) }

// MemberRecordsPrefix returns the key prefix of the member records.
func MemberRecordsPrefix() kv.Key { return kv.K("seal-member") }

// Members returns the records of all members, in no particular order.
func Members(tx *kv.Tx) ([]Member, error) { return kvjson.List[Member](tx, MemberRecordsPrefix()) }

// findMember returns the member with this name, or nil.
func findMember(members []Member, node string) *Member {
	at := slices.IndexFunc(members, func(m Member) bool { return m.Node == node })
	if at < 0 {
		return nil
	}
	return &members[at]
}

// Fingerprint identifies the root key.
func (r RootKey) Fingerprint() hsm.Fingerprint { return fingerprintOf(r.Public) }

// RootFingerprint identifies the member's current root key.
func (m Member) RootFingerprint() string { return m.Root.Fingerprint().String() }

// NodeFingerprint identifies the node key of the member's HSM.
func (m Member) NodeFingerprint() hsm.Fingerprint { return fingerprintOf(m.NodeKey) }

// hasRootKey reports whether the fingerprint belongs to the member's current, next or previous root key.
func (m Member) hasRootKey(fingerprint string) bool {
	return slices.ContainsFunc([]*RootKey{&m.Root, m.Next, m.Previous}, func(key *RootKey) bool {
		return key != nil && key.Fingerprint().String() == fingerprint
	})
}
