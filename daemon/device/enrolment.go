package device

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"warder/daemon/identity"
	"warder/keystore/kv"
)

// enrolmentPrefix begins every enrolment token. The digit is the version of the token's format:
// wet1.<id>.<32 random bytes in base64url>
const enrolmentPrefix = "wet1"

// MaxEnrolmentTTL is the longest time for which an enrolment token can be valid.
const MaxEnrolmentTTL = 30 * 24 * time.Hour

// ErrEnrolmentRefused is returned for every invalid enrolment token, so that callers cannot find out which tokens exist.
var ErrEnrolmentRefused = errors.New("the enrolment token is not valid: it is unknown, used or expired, or its creator was revoked")

// EnrolmentToken is the stored record of an enrolment token. With the token, Device can enrol once, as a member of Groups.
type EnrolmentToken struct {
	Device  identity.Principal `json:"device"`
	Groups  []identity.Name    `json:"groups,omitempty"`
	Hash    []byte             `json:"hash"` // SHA-256 of the token's random bytes
	Expires time.Time          `json:"expires"`
	Creator identity.Creator   `json:"creator"`
}

// EnrolmentTokens creates and redeems enrolment tokens.
type EnrolmentTokens struct {
	db    *kv.DB
	clock func() time.Time
}

// NewEnrolmentTokens returns the enrolment tokens that are stored in db.
func NewEnrolmentTokens(db *kv.DB, clock func() time.Time) *EnrolmentTokens {
	return &EnrolmentTokens{db: db, clock: clock}
}

func enrolmentRecordKey(id string) kv.Key { return kv.K("device-enrolment", id) }

// Create stores a single-use token for one device. It returns the token's text and expiry time.
func (e *EnrolmentTokens) Create(
	ctx context.Context, creator identity.Creator, namespace, name identity.Name, groups []identity.Name, ttl time.Duration,
) (string, time.Time, error) {
	if ttl <= 0 || ttl > MaxEnrolmentTTL {
		return "", time.Time{}, fmt.Errorf("%w: an enrolment token can be valid for at most %s", ErrInput, MaxEnrolmentTTL)
	}
	id, secret := rand.Text(), make([]byte, 32)
	if _, err := rand.Read(secret); err != nil {
		return "", time.Time{}, err
	}
	hash := sha256.Sum256(secret)
	token := EnrolmentToken{
		Device: identity.Principal{Kind: identity.Device, Namespace: namespace, Name: name},
		Groups: groups, Hash: hash[:], Expires: e.clock().Add(ttl).UTC(), Creator: creator,
	}
	record, err := json.Marshal(token)
	if err != nil {
		return "", time.Time{}, fmt.Errorf("encode an enrolment token: %w", err)
	}
	err = e.db.Update(ctx, func(tx *kv.Tx) error {
		tx.MustNotExist(enrolmentRecordKey(id))
		tx.Put(enrolmentRecordKey(id), record)
		return nil
	})
	return strings.Join([]string{enrolmentPrefix, id, base64.RawURLEncoding.EncodeToString(secret)}, "."), token.Expires, err
}

// Inspect returns a token's record and leaves the token valid. It does not check whether the token's creator was revoked.
func (e *EnrolmentTokens) Inspect(ctx context.Context, text string) (token EnrolmentToken, err error) {
	err = e.db.View(ctx, func(tx *kv.Tx) (err error) {
		token, _, err = e.find(tx, text)
		return err
	})
	return token, err
}

// Redeem deletes the token and runs enrol, in one transaction. If several callers redeem the same token at the same time, on any
// nodes, exactly one succeeds.
func (e *EnrolmentTokens) Redeem(ctx context.Context, text string, enrol func(*kv.Tx, EnrolmentToken) error) (token EnrolmentToken, err error) {
	err = e.db.Update(ctx, func(tx *kv.Tx) error {
		var key kv.Key
		var err error
		if token, key, err = e.find(tx, text); err != nil {
			return err
		}
		tx.Delete(key)
		return enrol(tx, token)
	})
	return token, err
}

// DeleteExpired deletes the records of tokens that have expired unused.
func (e *EnrolmentTokens) DeleteExpired(ctx context.Context) error {
	return e.db.DeleteIf(ctx, kv.K("device-enrolment"), func(record []byte) bool {
		var token EnrolmentToken
		return json.Unmarshal(record, &token) == nil && e.clock().After(token.Expires)
	})
}

// find returns the token's record and the key where it is stored. It returns ErrEnrolmentRefused for every invalid token.
func (e *EnrolmentTokens) find(tx *kv.Tx, text string) (EnrolmentToken, kv.Key, error) {
	id, secret, err := parseEnrolmentToken(text)
	if err != nil {
		return EnrolmentToken{}, kv.Key{}, err
	}
	key := enrolmentRecordKey(id)
	record, _, err := tx.Get(key)
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return EnrolmentToken{}, key, err
	}
	token := EnrolmentToken{Hash: make([]byte, sha256.Size)} // compared if there is no record, so that the response time is the same
	if err == nil {
		if err := json.Unmarshal(record, &token); err != nil {
			return EnrolmentToken{}, key, fmt.Errorf("decode an enrolment token: %w", err)
		}
	}
	hash := sha256.Sum256(secret)
	if subtle.ConstantTimeCompare(hash[:], token.Hash) != 1 || !e.clock().Before(token.Expires) {
		return EnrolmentToken{}, key, ErrEnrolmentRefused
	}
	return token, key, nil
}

func parseEnrolmentToken(text string) (id string, secret []byte, err error) {
	parts := strings.Split(text, ".")
	if len(text) > 256 || len(parts) != 3 || parts[0] != enrolmentPrefix || len(parts[1]) != len(rand.Text()) {
		return "", nil, ErrEnrolmentRefused
	}
	secret, err = base64.RawURLEncoding.Strict().DecodeString(parts[2])
	if err != nil || len(secret) != 32 || strings.ContainsAny(parts[2], "\r\n") { // the decoder ignores line breaks
		return "", nil, ErrEnrolmentRefused
	}
	return parts[1], secret, nil
}
