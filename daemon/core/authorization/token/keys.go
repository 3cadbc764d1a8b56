package token

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	keyLifetime = 30 * 24 * time.Hour // the age at which a new key replaces the signing key
	// publishAhead is the time between the creation of a key and its first use. By then, every node has loaded it.
	publishAhead = 2 * time.Minute
	// keepRetiredKeys is the time for which a replaced key is kept, so that its last tokens can be verified until they expire.
	keepRetiredKeys = MaxTTL + maxLeeway + publishAhead
	maxKeys         = 16 // the most keys that are stored, including retired ones
)

// signingKey is the stored form of a key.
type signingKey struct {
	ID   string    `json:"kid"`
	Seed []byte    `json:"seed"` // RFC 8032, section 5.1.5
	From time.Time `json:"from"` // the key signs tokens from this time on
}

// ErrTooManyKeys means that the keys were rotated too often: the old keys are still needed to verify tokens.
var ErrTooManyKeys = problem.Public(problem.LimitReached, "there are already 16 token keys, and old keys are "+
	"kept until their tokens expire: rotate again in two hours, or add --drop-old")

func keysPrefix() kv.Key          { return kv.K("token") }
func signingKeysStoreKey() kv.Key { return kv.K("token", "keys") }

// CreateKeys stores the first signing key of a new cluster.
func CreateKeys(tx *kv.Tx, now time.Time) error {
	tx.MustNotExist(signingKeysStoreKey())
	return ReplaceKeys(tx, now)
}

func newSigningKey(from time.Time) signingKey {
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // never fails
	public := ed25519.NewKeyFromSeed(seed).Public().(ed25519.PublicKey)
	id := sha256.Sum256(public)
	return signingKey{ID: hex.EncodeToString(id[:8]), Seed: seed, From: from.UTC()}
}

func readKeys(tx *kv.Tx) ([]signingKey, error) {
	text, _, err := tx.Get(signingKeysStoreKey())
	if err != nil {
		return nil, fmt.Errorf("read the token keys: %w", err)
	}
	keys, err := kvjson.Decode[[]signingKey](text)
	if err != nil || len(keys) == 0 {
		return nil, errors.New("cannot decode the stored token keys")
	}
	return keys, nil
}

// rotate adds a new key if the newest one is older than keyLifetime, or if force is set. It also deletes keys whose tokens have
// all expired. If several nodes call it at the same time, only one of them adds a key. Ages are measured at steady.
func rotate(tx *kv.Tx, now, steady time.Time, force bool) error {
	keys, err := readKeys(tx)
	if err != nil {
		return err
	}
	slices.SortFunc(keys, func(a, b signingKey) int { return a.From.Compare(b.From) })
	kept := slices.DeleteFunc(slices.Clone(keys), func(k signingKey) bool {
		at := slices.IndexFunc(keys, func(other signingKey) bool { return other.ID == k.ID })
		return at+1 < len(keys) && steady.Sub(keys[at+1].From) > keepRetiredKeys
	})
	isRecent := func(k signingKey) bool {
		isInFuture := k.From.Sub(now) > keyLifetime // a clock was far ahead; that key must not put off the rotations until then
		return steady.Sub(k.From) <= keyLifetime && !isInFuture
	}
	if force || !slices.ContainsFunc(keys, isRecent) {
		if len(kept) >= maxKeys {
			return ErrTooManyKeys
		}
		kept = append(kept, newSigningKey(now.Add(publishAhead)))
	} else if len(kept) == len(keys) {
		return nil
	}
	return kvjson.Put(tx, signingKeysStoreKey(), kept)
}

// AddKey stores a key that begins to sign when all nodes have loaded it. It returns [ErrTooManyKeys] at the limit.
func AddKey(tx *kv.Tx, now time.Time) error { return rotate(tx, now, now, true) }

// ReplaceKeys deletes all keys, and stores one that signs at once.
func ReplaceKeys(tx *kv.Tx, now time.Time) error {
	return kvjson.Put(tx, signingKeysStoreKey(), []signingKey{newSigningKey(now)})
}

// KeyInfo is what is not secret about a signing key.
type KeyInfo struct {
	ID   string    `json:"kid"`
	From time.Time `json:"from"`
}

// Keys returns the keys whose tokens are accepted. The last one was added last.
func Keys(tx *kv.Tx) ([]KeyInfo, error) {
	return kvread.Require[[]KeyInfo](tx, signingKeysStoreKey(), kv.ErrNotFound)
}

// signer is a signing key with its JWT header. Verification never parses a token's header: it must be equal to the header of a
// key.
type signer struct {
	id      string
	header  string // the JWT header in base64url
	private ed25519.PrivateKey
	public  ed25519.PublicKey
	from    time.Time
}

const headerFormat = `{"alg":"EdDSA","kid":%q,"typ":"wt+jwt"}`

func headerOf(id string) string {
	return base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, headerFormat, id))
}

func newSigner(key signingKey) (signer, error) {
	if len(key.Seed) != ed25519.SeedSize {
		return signer{}, errors.New("a stored token key has the wrong size")
	}
	private := ed25519.NewKeyFromSeed(key.Seed)
	return signer{
		id: key.ID, header: headerOf(key.ID), private: private,
		public: private.Public().(ed25519.PublicKey), from: key.From,
	}, nil
}

// JWKS returns the public keys as a JWK set (RFC 7517, section 5).
func (s *Service) JWKS() ([]byte, error) {
	at := s.Current()
	if len(at.signers) == 0 {
		return nil, keyring.ErrSealed
	}
	var set jose.JSONWebKeySet
	for _, key := range at.signers {
		set.Keys = append(set.Keys, jose.JSONWebKey{Key: key.public, KeyID: key.id, Use: "sig", Algorithm: string(jose.EdDSA)})
	}
	return json.Marshal(set)
}
