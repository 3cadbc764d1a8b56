package acme

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"time"

	"warder/daemon/devices/ca"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Every node can check a nonce, and handing one out stores nothing. The cluster remembers it only after an authenticated request has used it.
//
//	expiry, in Unix seconds, u64 | random 12 | HMAC-SHA256 of both, 16
const (
	nonceBodySize = 8 + 12
	nonceLifetime = 5 * time.Minute
)

func newNonce(profile ca.Profile, now time.Time) string {
	body := make([]byte, nonceBodySize)
	binary.BigEndian.PutUint64(body, uint64(now.Add(nonceLifetime).Unix()))
	_, _ = rand.Read(body[8:]) // never fails
	return sealNonce(profile, body)
}

func sealNonce(profile ca.Profile, body []byte) string {
	mac := hmac.New(sha256.New, []byte("acme nonce "+profile.ChallengeKey))
	mac.Write(body)
	return base64.RawURLEncoding.EncodeToString(append(body[:nonceBodySize:nonceBodySize], mac.Sum(nil)[:16]...))
}

// checkNonce returns when a nonce expires. It accepts only the spelling of newNonce.
func checkNonce(profile ca.Profile, text string, now time.Time) (time.Time, error) {
	raw, _ := base64.RawURLEncoding.DecodeString(text) // the comparison finds every error
	if len(raw) < nonceBodySize || !hmac.Equal([]byte(sealNonce(profile, raw[:nonceBodySize])), []byte(text)) {
		return time.Time{}, errNonce
	}
	expires := time.Unix(int64(binary.BigEndian.Uint64(raw)), 0).UTC()
	if now.After(expires) {
		return time.Time{}, errNonce
	}
	return expires, nil
}

// useNonce succeeds once for each nonce, in the whole cluster.
func (s *Store) useNonce(ctx context.Context, text string, expires time.Time) error {
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		if isUsed, err := kvjson.Find(tx, kv.K(noncePrefix, text), &expiry{}); err != nil {
			return err
		} else if isUsed {
			return errNonce
		}
		return kvjson.Put(tx, kv.K(noncePrefix, text), expiry{expires})
	})
}
