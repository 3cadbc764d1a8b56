package issuer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"

	"warder/internal/testkit/ruletest"
)

func TestWhichTimesATokenMayState(t *testing.T) {
	const now = 1_000_000
	in := func(seconds int) json.Number { return json.Number(fmt.Sprint(now + seconds)) }
	check := func(c claims) error { return c.checkTimes(c.time("exp"), time.Unix(now, 0), time.Minute) }
	ruletest.Accepted(t, map[string]error{
		"it ends in 48 hours":        check(claims{"exp": in(48 * 3600)}),
		"it ended within the leeway": check(claims{"exp": in(-59)}),
	})
	ruletest.Refused(t, map[string]error{
		"it ends later":    check(claims{"exp": in(48*3600 + 1)}),
		"it ended earlier": check(claims{"exp": in(-60)}),
		"it never ends":    check(claims{}),
	})
	for _, name := range []string{"nbf", "iat", "auth_time"} {
		ruletest.Accepted(t, map[string]error{name + " within the leeway": check(claims{"exp": in(100), name: in(60)})})
		ruletest.Refused(t, map[string]error{
			name + " beyond it":    check(claims{"exp": in(100), name: in(61)}),
			name + " is no number": check(claims{"exp": in(100), name: "now"}),
		})
	}
}

func TestWhichMethodsAreTwoFactors(t *testing.T) {
	is := func(methods string) bool { return isMultiFactor(strings.Fields(methods)) }
	for _, methods := range []string{"mfa", "pwd otp", "pwd hwk", "pwd swk", "pin sc"} {
		ruletest.Equal(t, methods, is(methods), true)
	}
	for _, methods := range []string{"pwd", "hwk", "pwd pin", "otp hwk", "pwd sms"} {
		ruletest.Equal(t, methods, is(methods), false)
	}
}

func TestAnIssuersKeysAreKeptForAnHour(t *testing.T) {
	now := time.Unix(10_000, 0)
	areKept := func(age time.Duration) bool {
		known := cachedKeys{keys: []jose.JSONWebKey{{}}, fetched: now.Add(-age)}
		cache := keyCache{clock: func() time.Time { return now }, sources: map[keySource]cachedKeys{{}: known}}
		return cache.lookup(keySource{}).keys != nil
	}
	ruletest.True(t, map[string]bool{"less": areKept(time.Hour - 1)})
	ruletest.False(t, map[string]bool{"an hour": areKept(time.Hour), "the clock was set back": areKept(-time.Hour)})
	secretID := SecretID{Expires: now}
	ruletest.True(t, map[string]bool{"a secret ID after its end": secretID.HasExpired(now.Add(1))})
	ruletest.False(t, map[string]bool{"at its end": secretID.HasExpired(now), "one without an end": (&SecretID{}).HasExpired(now)})
}
