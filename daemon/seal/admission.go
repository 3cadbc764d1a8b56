package seal

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"warder/daemon/identity"
	"warder/hsm"
	"warder/keystore/kv"
)

// joinTokenPrefix begins every join token. It names the format and its version.
const joinTokenPrefix = "wjt1"

// MaxJoinTTL is the longest time for which a join token can be valid.
const MaxJoinTTL = 24 * time.Hour

// ErrJoinRefused means that a join token does not admit the node. The error is the same for every cause, so that it tells an
// attacker nothing.
var ErrJoinRefused = errors.New("the join token is not valid for this node and its HSM: it is unknown, used or expired, it was made for another node, or its creator was revoked")

// ErrMemberExists means that a member already has the new node's name.
var ErrMemberExists = errors.New("a member already has this name: remove that node first, or choose another name")

// ErrNoMember means that no member has the given name.
var ErrNoMember = errors.New("no member has that name: see `warder operator status`")

// JoinToken is the record of a join token. The token admits one node, once.
type JoinToken struct {
	Node        string           `json:"node"`
	Fingerprint hsm.Fingerprint  `json:"fingerprint"` // identifies the node key in the node's HSM
	Hash        []byte           `json:"hash"`        // SHA-256 of the token's secret part
	Expires     time.Time        `json:"expires"`
	Creator     identity.Creator `json:"creator"`
}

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
func (k *Keeper) CreateJoinToken(ctx context.Context, creator identity.Creator, node string, fingerprint hsm.Fingerprint, ttl time.Duration) (string, time.Time, error) {
	if ttl <= 0 || ttl > MaxJoinTTL {
		return "", time.Time{}, fmt.Errorf("invalid join token request: the ttl must be positive and at most %s, not %s", MaxJoinTTL, ttl)
	}
	id, secret := rand.Text(), make([]byte, 32)
	if _, err := rand.Read(secret); err != nil {
		return "", time.Time{}, err
	}
	hash := sha256.Sum256(secret)
	token := JoinToken{Node: node, Fingerprint: fingerprint, Hash: hash[:], Expires: k.cfg.Clock().Add(ttl).UTC(), Creator: creator}
	err := k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if err := checkNameIsFree(tx, node, fingerprint); err != nil {
			return err
		}
		return put(tx, joinTokenKey(id), token)
	})
	text := strings.Join([]string{joinTokenPrefix, id, base64.RawURLEncoding.EncodeToString(secret)}, ".")
	return text, token.Expires, err
}

// DeleteExpiredJoinTokens deletes the records of join tokens that have expired unused.
func (k *Keeper) DeleteExpiredJoinTokens(ctx context.Context) error {
	return k.cfg.DB.DeleteIf(ctx, joinTokensPrefix(), func(record []byte) bool {
		var token JoinToken
		return json.Unmarshal(record, &token) == nil && k.cfg.Clock().After(token.Expires)
	})
}

// checkNameIsFree returns [ErrMemberExists] if a member has this name. A node with the same HSM may join again if it has never
// opened the keyring: it may have lost the answer to its join request.
func checkNameIsFree(tx *kv.Tx, node string, fingerprint hsm.Fingerprint) error {
	var member Member
	found, err := get(tx, memberKey(node), &member)
	if err != nil || !found {
		return err
	}
	var confirmation KeyringConfirmation
	confirmed, err := get(tx, confirmationKey(node), &confirmation)
	if err == nil && (confirmed || member.NodeFingerprint() != fingerprint) {
		err = ErrMemberExists
	}
	return err
}

// Admit makes the requesting node a member and seals the keyring to its root key too. One batch does this and deletes the join
// token. If several requests use the same token, only one succeeds.
func (k *Keeper) Admit(ctx context.Context, request JoinRequest) (Member, error) {
	id, secret, err := parseJoinToken(request.Token)
	if err != nil {
		return Member{}, err
	}
	if err := checkJoinKeys(request); err != nil {
		return Member{}, err
	}
	var member Member
	err = k.updateKeyring(ctx, func(tx *kv.Tx) error {
		if err := k.redeemJoinToken(tx, id, secret, request); err != nil {
			return err
		}
		if err := checkNameIsFree(tx, request.Node, request.Fingerprint()); err != nil {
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

// redeemJoinToken deletes the token's record, or returns [ErrJoinRefused] if the token does not admit the node.
func (k *Keeper) redeemJoinToken(tx *kv.Tx, id string, secret []byte, request JoinRequest) error {
	token, err := k.findJoinToken(tx, id, secret)
	if err != nil {
		return err
	}
	if token.Node != request.Node || token.Fingerprint != request.Fingerprint() {
		return ErrJoinRefused
	}
	tx.Delete(joinTokenKey(id))
	return nil
}

// findJoinToken returns [ErrJoinRefused] if the token is unknown or expired, or if its secret part is wrong.
func (k *Keeper) findJoinToken(tx *kv.Tx, id string, secret []byte) (JoinToken, error) {
	var token JoinToken
	if _, err := get(tx, joinTokenKey(id), &token); err != nil {
		return JoinToken{}, err
	}
	hash := sha256.Sum256(secret)
	if subtle.ConstantTimeCompare(hash[:], token.Hash) != 1 || k.cfg.Clock().After(token.Expires) {
		return JoinToken{}, ErrJoinRefused
	}
	return token, nil
}

func (k *Keeper) addMember(tx *kv.Tx, member Member) error {
	var rotation Rotation
	if _, err := get(tx, rotationKey(), &rotation); err != nil {
		return err
	}
	if rotation.Running() {
		return ErrRotating
	}
	ring, err := k.cfg.Holder.Keyring()
	if err != nil {
		return err
	}
	deleteMember(tx, member.Node) // an earlier node with this name may have left records
	if err := put(tx, memberKey(member.Node), member); err != nil {
		return err
	}
	_, err = k.resealKeyring(tx, ring, currentRoots)
	return err
}

// parseJoinToken parses a join token of the form "wjt1.<id>.<secret>".
func parseJoinToken(text string) (id string, secret []byte, err error) {
	parts := strings.Split(text, ".")
	if len(text) > 256 || len(parts) != 3 || parts[0] != joinTokenPrefix || len(parts[1]) != len(rand.Text()) {
		return "", nil, ErrJoinRefused
	}
	secret, err = base64.RawURLEncoding.Strict().DecodeString(parts[2])
	if err != nil || len(secret) != 32 || strings.ContainsAny(parts[2], "\r\n") { // the decoder ignores line breaks
		return "", nil, ErrJoinRefused
	}
	return parts[1], secret, nil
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
	if len(request.TransportKey) > 0 {
		if _, err := newRecipient(RootKey{Public: request.TransportKey, Hash: string(hsm.SHA256)}); err != nil {
			return fmt.Errorf("invalid transport key: %w", err)
		}
	}
	return nil
}

// Member returns a member's record. found is false if there is no such member.
func (k *Keeper) Member(ctx context.Context, node string) (member Member, found bool, err error) {
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		found, err = get(tx, memberKey(node), &member)
		return err
	})
	return member, found, err
}

// CheckJoinToken verifies a join token and returns its record without consuming the token. It does not check whether the token's creator was revoked.
func (k *Keeper) CheckJoinToken(ctx context.Context, text string) (token JoinToken, err error) {
	id, secret, err := parseJoinToken(text)
	if err != nil {
		return JoinToken{}, err
	}
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		token, err = k.findJoinToken(tx, id, secret)
		return err
	})
	return token, err
}
