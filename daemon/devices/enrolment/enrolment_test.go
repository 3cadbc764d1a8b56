package enrolment_test

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/admission"
	"warder/daemon/devices/enrolment"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func noChange(*kv.Tx, *enrolment.Token) error { return nil }

// Expired, used, unknown and malformed enrolment tokens must all return the same error.
func TestInvalidEnrolmentTokensAreRefused(t *testing.T) {
	db, _ := keystoretest.Open(t)
	now := time.Unix(1_700_000_000, 0)
	tokens := enrolment.NewTokens(db, func() time.Time { return now })
	token, expires, err := tokens.Create(t.Context(), identity.Creator{}, enrolment.Token{}, time.Minute, noChange)
	if err != nil || !expires.Equal(now.Add(time.Minute)) {
		t.Fatalf("%v, %v", expires, err)
	}
	redeem := func(text string) error {
		return tokens.Redeem(t.Context(), text, func(*kv.Tx, *enrolment.Token) error { return nil })
	}
	guessed := token[:strings.LastIndex(token, ".")+1] + base64.RawURLEncoding.EncodeToString(make([]byte, 32))
	for _, bad := range []string{"", "wet1", guessed, token + "A", "wet2" + token[4:], token[:len(token)-2] + "AA"} {
		if err := redeem(bad); !errors.Is(err, admission.ErrEnrolmentRefused) {
			t.Errorf("redeeming %q: got %v, want %v", bad, err, admission.ErrEnrolmentRefused)
		}
	}
	now = expires
	if err := redeem(token); !errors.Is(err, admission.ErrEnrolmentRefused) {
		t.Errorf("redeeming the token when it expires: got %v, want %v", err, admission.ErrEnrolmentRefused)
	}
	now = expires.Add(-time.Nanosecond)
	if err := redeem(token); err != nil {
		t.Errorf("redeeming the token just before it expires: %v", err)
	}
	if err := redeem(token); !errors.Is(err, admission.ErrEnrolmentRefused) {
		t.Errorf("redeeming the token again: got %v, want %v", err, admission.ErrEnrolmentRefused)
	}
	if _, _, err := tokens.Create(t.Context(), identity.Creator{}, enrolment.Token{}, enrolment.MaxTTL+1, noChange); err == nil {
		t.Error("Create accepted a validity period that is longer than MaxTTL")
	}
}

func TestExpiredEnrolmentTokensAreDeleted(t *testing.T) {
	db, _ := keystoretest.Open(t)
	created := time.Unix(1_700_000_000, 0)
	at := func(age time.Duration) *enrolment.Tokens {
		return enrolment.NewTokens(db, func() time.Time { return created.Add(age) })
	}
	for ttl, want := range map[time.Duration]error{time.Minute: admission.ErrEnrolmentRefused, time.Hour: nil} {
		token, _, err := at(0).Create(t.Context(), identity.Creator{}, enrolment.Token{}, ttl, noChange)
		if err := errors.Join(err, at(2*time.Minute).DeleteExpired(t.Context(), created.Add(2*time.Minute))); err != nil {
			t.Fatal(err)
		}
		if _, err := at(0).Inspect(t.Context(), token); !errors.Is(err, want) {
			t.Errorf("a token for %s: got %v; want %v", ttl, err, want)
		}
	}
}
