// Package singleuse creates and checks tokens that admit their holder once, such as the tokens with which a device enrols or a node joins.
//
// A token's text is <prefix>.<id>.<32 random bytes in base64url>. Its record is stored under the id, and has only a hash of the random bytes.
package singleuse

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const secretSize = 32 // bytes

// Token is the part that the records of all tokens share. A record embeds it.
type Token struct {
	Hash    []byte           `json:"hash"` // SHA-256 of the token's random bytes
	Expires time.Time        `json:"expires"`
	Creator identity.Creator `json:"creator"`
}

func (t Token) token() Token { return t }

// Kind is a kind of token, whose records have the type Record.
type Kind[Record interface{ token() Token }] struct {
	Prefix  string // begins each token's text, and names its format
	Records string // the first part of the records' keys
	Refused error  // for every invalid token, so that callers cannot find out which tokens exist

	ValidAtExpiry bool // the instant Expires still belongs to a token's lifetime
}

// New returns the text of a new token. The caller stores a record with token under key.
func (k Kind[Record]) New(creator identity.Creator, expires time.Time) (text string, key kv.Key, token Token) {
	id, secret := rand.Text(), make([]byte, secretSize)
	_, _ = rand.Read(secret) // never fails
	hash := sha256.Sum256(secret)
	return k.format(id, secret), kv.K(k.Records, id), Token{Hash: hash[:], Expires: expires.UTC(), Creator: creator}
}

// Find returns a valid token's record. To use the token up, the caller deletes key in the same transaction.
// Find does not check whether the token's creator was revoked.
func (k Kind[Record]) Find(tx *kv.Tx, text string, now time.Time) (record Record, key kv.Key, err error) {
	var none Record
	id, secret, ok := k.parse(text)
	if !ok {
		return none, key, k.Refused
	}
	if _, err := kvjson.Find(tx, kv.K(k.Records, id), &record); err != nil {
		return none, key, err
	}
	var stored [sha256.Size]byte // compared even if there is no record, so that the response time is the same
	copy(stored[:], record.token().Hash)
	late := now.Sub(record.token().Expires)
	if hash := sha256.Sum256(secret); subtle.ConstantTimeCompare(hash[:], stored[:]) != 1 || late > 0 || late == 0 && !k.ValidAtExpiry {
		return none, key, k.Refused
	}
	return record, kv.K(k.Records, id), nil
}

// Inspect is like Find, in a transaction that changes nothing.
func (k Kind[Record]) Inspect(ctx context.Context, db *kv.DB, text string, now time.Time) (record Record, err error) {
	err = db.View(ctx, func(tx *kv.Tx) (err error) {
		record, _, err = k.Find(tx, text, now)
		return err
	})
	return record, err
}

// DeleteExpired deletes the records of tokens that have expired unused.
func (k Kind[Record]) DeleteExpired(ctx context.Context, db *kv.DB, now time.Time) error {
	return kvwrite.DeleteIf(ctx, db, kv.K(k.Records), func(record Record) bool { return now.After(record.token().Expires) })
}

func (k Kind[Record]) format(id string, secret []byte) string {
	return k.Prefix + "." + id + "." + base64.RawURLEncoding.EncodeToString(secret)
}

// parse accepts only the spelling that format returns.
func (k Kind[Record]) parse(text string) (id string, secret []byte, ok bool) {
	parts := strings.SplitN(text, ".", 3)
	if len(text) > 256 || len(parts) != 3 || len(parts[1]) != len(rand.Text()) {
		return "", nil, false
	}
	secret, err := base64.RawURLEncoding.DecodeString(parts[2])
	return parts[1], secret, err == nil && len(secret) == secretSize && subtle.ConstantTimeCompare([]byte(k.format(parts[1], secret)), []byte(text)) == 1
}
