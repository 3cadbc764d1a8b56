package seal

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/singleuse"
	"warder/hsm"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// MaxJoinTTL is the longest time for which a join token can be valid.
const MaxJoinTTL = 24 * time.Hour

// ErrJoinRefused means that a join token does not admit the node. The error is the same for every cause, so that it tells an
// attacker nothing.
var ErrJoinRefused = problem.Public(problem.Unauthenticated, "the join token is not valid for this node and its HSM: it is unknown, used or expired, it was made for another node, or its creator was revoked",
	problem.Hint("ask an operator for a new join token: warder operator join-token NODE FINGERPRINT"))

// ErrMemberExists means that a member already has the new node's name.
var ErrMemberExists = problem.Public(problem.AlreadyExists, "a member already has this name: remove that node first, or choose another name")

// ErrNoMember means that no member has the given name.
var ErrNoMember = problem.Public(problem.NotFound, "no member has that name: see `warder operator status`")

// JoinToken is the record of a join token. The token admits one node, once.
type JoinToken struct {
	Node        string          `json:"node"`
	Fingerprint hsm.Fingerprint `json:"fingerprint"` // identifies the node key in the node's HSM
	singleuse.Token
	AcceptsWeakerKey bool `json:"accepts_weaker_key,omitempty"`
}

var joinTokens = singleuse.Kind[JoinToken]{Prefix: "wjt1", Records: "seal-join-token", Refused: ErrJoinRefused, ValidAtExpiry: true}

// JoinRequest is the request of a new node to become a member. Public keys are in DER SubjectPublicKeyInfo, except AuditKey.
type JoinRequest struct {
	Token        string
	Node         string
	Address      string
	Endpoint     string
	CSR          []byte
	Root         RootKey
	NodeKey      []byte
	TransportKey []byte // empty if the HSM cannot hold the custody key
	AuditKey     []byte
	Signature    []byte // signature of the Transcript with the private part of NodeKey, in ASN.1 DER
}

// SigningDigest returns the SHA-256 digest that the new node's HSM signs. It covers a label and then all fields except Signature, in
// the order of warder.v1.JoinClusterRequest. Each field is preceded by its length (big-endian u32).
func (r JoinRequest) SigningDigest() []byte {
	hash := sha256.New()
	hash.Write([]byte("warder join v1"))
	fields := [][]byte{
		[]byte(r.Token), []byte(r.Node), []byte(r.Address), r.CSR, r.Root.Public, []byte(r.Root.Hash),
		r.NodeKey, r.TransportKey, r.AuditKey, []byte(r.Endpoint),
	}
	for _, field := range fields {
		hash.Write(binary.BigEndian.AppendUint32(nil, uint32(len(field))))
		hash.Write(field)
	}
	return hash.Sum(nil)
}

// Fingerprint identifies the node key of the new node's HSM.
func (r JoinRequest) Fingerprint() hsm.Fingerprint { return fingerprintOf(r.NodeKey) }

// CreateJoinToken creates a token that admits one node once. fingerprint identifies the node key in the node's HSM. It returns
// the token and its expiry time.
func (k *Keeper) CreateJoinToken(
	ctx context.Context, creator identity.Creator, node string, fingerprint hsm.Fingerprint, ttl time.Duration, acceptsWeakerKey bool,
) (string, time.Time, error) {
	if ttl <= 0 || ttl > MaxJoinTTL {
		return "", time.Time{}, fmt.Errorf("invalid join token request: the ttl must be positive and at most %s, not %s", MaxJoinTTL, ttl)
	}
	text, key, token := joinTokens.New(creator, k.cfg.Clock().Add(ttl))
	return text, token.Expires, k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if err := checkNameIsFree(tx, node, fingerprint); err != nil {
			return err
		}
		return kvjson.Put(tx, key, JoinToken{node, fingerprint, token, acceptsWeakerKey})
	})
}

// DeleteExpiredJoinTokens deletes the records of join tokens that have expired unused.
func (k *Keeper) DeleteExpiredJoinTokens(ctx context.Context, now time.Time) error {
	return joinTokens.DeleteExpired(ctx, k.cfg.DB, now)
}

// DeleteAllJoinTokens deletes all unused join tokens.
func DeleteAllJoinTokens(tx *kv.Tx) error {
	for item, err := range tx.Scan(kv.K(joinTokens.Records)) {
		if err != nil {
			return err
		}
		tx.Delete(item.Key)
	}
	return nil
}

// deleteJoinTokens deletes the unused tokens for a member's name or HSM, with which it could undo its eviction.
func deleteJoinTokens(tx *kv.Tx, member Member) error {
	for item, err := range tx.Scan(kv.K(joinTokens.Records)) {
		if err != nil {
			return err
		}
		token, err := kvjson.Decode[JoinToken](item.Value)
		if err != nil || token.Node == member.Node || token.Fingerprint == member.NodeFingerprint() { // a damaged one admits nobody
			tx.Delete(item.Key)
		}
	}
	return nil
}

// LastEviction returns when a node with this name was last evicted, or the zero time.
func LastEviction(tx *kv.Tx, node string) (time.Time, error) {
	evictions, err := readEvictions(tx)
	return evictions[node], err
}

// checkNameIsFree returns [ErrMemberExists] if a member has this name. A node with the same HSM may join again if it has never
// opened the keyring: it may have lost the answer to its join request.
func checkNameIsFree(tx *kv.Tx, node string, fingerprint hsm.Fingerprint) error {
	var member Member
	found, err := kvjson.Find(tx, memberKey(node), &member)
	if err != nil || !found {
		return err
	}
	confirmed, err := kvjson.Find(tx, confirmationKey(node), &KeyringConfirmation{})
	if err == nil && (confirmed || member.NodeFingerprint() != fingerprint) {
		err = ErrMemberExists
	}
	return err
}

// Admit makes the requesting node a member and seals the keyring to its root key too. One batch does this and deletes the join
// token. If several requests use the same token, only one succeeds.
func (k *Keeper) Admit(ctx context.Context, request JoinRequest) (Member, error) {
	if err := checkJoinKeys(request); err != nil {
		return Member{}, err
	}
	var member Member
	err := k.updateKeyring(ctx, func(tx *kv.Tx) error {
		token, key, err := joinTokens.Find(tx, request.Token, k.cfg.Clock())
		if err != nil {
			return err
		}
		if token.Node != request.Node || token.Fingerprint != request.Fingerprint() {
			return ErrJoinRefused
		}
		tx.Delete(key)
		if err := checkNameIsFree(tx, request.Node, request.Fingerprint()); err != nil {
			return err
		}
		if err := CheckStrength(tx, request.Node, request.Root.Bits(), token.AcceptsWeakerKey); err != nil {
			return err
		}
		member = Member{
			Node: request.Node, Address: request.Address, Endpoint: request.Endpoint, NodeKey: request.NodeKey,
			TransportKey: request.TransportKey, AuditKey: request.AuditKey, Root: request.Root, Admitted: k.cfg.Clock().UTC(),
		}
		return k.addMember(tx, member)
	})
	return member, err
}

func (k *Keeper) addMember(tx *kv.Tx, member Member) error {
	var rotation Rotation
	if _, err := kvjson.Find(tx, rotationKey(), &rotation); err != nil {
		return err
	}
	if rotation.Running() {
		return ErrRotating
	}
	deleteMember(tx, member.Node) // an earlier node with this name may have left records
	if err := kvjson.Put(tx, memberKey(member.Node), member); err != nil {
		return err
	}
	_, err := k.resealKeyring(tx, sameDataKeys, currentRoots)
	return err
}

// checkJoinKeys checks that the node's HSM key signed the request, and that Warder supports the other keys in it.
func checkJoinKeys(request JoinRequest) error {
	nodeKey, err := x509.ParsePKIXPublicKey(request.NodeKey)
	if err != nil || !signedByNode(nodeKey, request.SigningDigest(), request.Signature) {
		return ErrJoinRefused
	}
	if _, err := newRecipient(request.Root); err != nil {
		return fmt.Errorf("invalid root key: %w", err)
	}
	if hash := hsm.Hash(request.Root.Hash); hash != hsm.SHA1 && hash != hsm.SHA256 {
		return fmt.Errorf("invalid root key: unsupported OAEP hash %q: want %s or %s", request.Root.Hash, hsm.SHA1, hsm.SHA256)
	}
	if hasROCA(request.Root.Public) || hasROCA(request.TransportKey) {
		return ErrROCA
	}
	if len(request.TransportKey) > 0 && (RootKey{Public: request.TransportKey}).Bits() < hsm.RSABits {
		return fmt.Errorf("invalid transport key: want an RSA key with at least %d bits", hsm.RSABits)
	}
	return nil
}

// Member returns a member's record. found is false if there is no such member.
func (k *Keeper) Member(ctx context.Context, node string) (member Member, found bool, err error) {
	return kvread.Find[Member](ctx, k.cfg.DB, memberKey(node))
}

// CheckJoinToken verifies a join token and returns its record without consuming the token. It does not check whether the token's creator was revoked.
func (k *Keeper) CheckJoinToken(ctx context.Context, text string) (JoinToken, error) {
	return joinTokens.Inspect(ctx, k.cfg.DB, text, k.cfg.Clock())
}
