package proof

import (
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"warder/internal/testkit/ruletest"
)

func TestWhichClaimsAClientAssertionNeeds(t *testing.T) {
	now := time.Unix(10_000, 0)
	in := func(seconds jwt.NumericDate) *jwt.NumericDate { return new(10_000 + seconds) }
	check := func(change func(*jwt.Claims)) error {
		usual := jwt.Claims{Issuer: "bot", Subject: "bot", ID: "1", Audience: jwt.Audience{"https://node"}, Expiry: in(1)}
		verifier := Verifier{Clock: func() time.Time { return now }}
		return verifier.checkAssertionClaims(*ruletest.With(usual, change), []string{"https://node"})
	}
	ruletest.Accepted(t, map[string]error{
		"in its last second":             check(nil),
		"a clock that is a minute ahead": check(func(c *jwt.Claims) { c.IssuedAt, c.NotBefore, c.Expiry = in(60), in(60), in(360) }),
	})
	ruletest.Refused(t, map[string]error{
		"for another client":   check(func(c *jwt.Claims) { c.Subject = "other" }),
		"no jti":               check(func(c *jwt.Claims) { c.ID = "" }),
		"a second audience":    check(func(c *jwt.Claims) { c.Audience = append(c.Audience, "https://other") }),
		"expired":              check(func(c *jwt.Claims) { c.Expiry = in(0) }),
		"too long":             check(func(c *jwt.Claims) { c.Expiry = in(361) }),
		"not yet valid":        check(func(c *jwt.Claims) { c.NotBefore = in(61) }),
		"issued in the future": check(func(c *jwt.Claims) { c.IssuedAt = in(61) }),
	})
}

func TestWhichURLsAreTheSame(t *testing.T) {
	ruletest.True(t, map[string]bool{"case, port and query": SameURL("https://Node:443/token?a", "https://node/token")})
	ruletest.False(t, map[string]bool{
		"HTTP":                       SameURL("http://node/token", "https://node/token"),
		"a user":                     SameURL("https://u@node/token", "https://node/token"),
		"two texts that are no URLs": SameURL("a", "b"),
	})
}
