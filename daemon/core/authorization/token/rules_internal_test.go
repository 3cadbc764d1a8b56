package token

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

var keyThumbprint = strings.Repeat("A", 43)

func usualClaims(change func(*Claims)) *Claims {
	return ruletest.With(Claims{
		Subject: ruletest.Must(identity.ParsePrincipal("workload:a/bot")), IssuedAt: 100, NotBefore: 100, Expires: 200, Binding: Binding{
			Key: keyThumbprint,
		},
		Grants: []Grant{{Type: "warder", Actions: []string{"credential.use"}, Resource: Resource{"credential", "a", "key"}}},
	}, change)
}

func TestWhichTimesAndBindingsATokenCanHave(t *testing.T) {
	isValid := func(change func(*Claims)) bool { return usualClaims(change).hasValidTimesAndBinding() }
	ruletest.True(t, map[string]bool{
		"bound to a key":            isValid(nil),
		"bound to a certificate":    isValid(func(c *Claims) { c.Binding = Binding{Certificate: keyThumbprint} }),
		"an hour, rounded up":       isValid(func(c *Claims) { c.Expires = 3701 }),
		"valid for its last second": isValid(func(c *Claims) { c.NotBefore = 199 }),
	})
	ruletest.False(t, map[string]bool{
		"bound to both":              isValid(func(c *Claims) { c.Binding.Certificate = keyThumbprint }),
		"bound to nothing":           isValid(func(c *Claims) { c.Binding = Binding{} }),
		"a short thumbprint":         isValid(func(c *Claims) { c.Binding.Key = keyThumbprint[1:] }),
		"a line break in the digest": isValid(func(c *Claims) { c.Binding = Binding{Certificate: keyThumbprint[1:] + "\n"} }),
		"longer than an hour":        isValid(func(c *Claims) { c.Expires = 3702 }),
		"valid before it was issued": isValid(func(c *Claims) { c.NotBefore = 99 }),
		"never valid":                isValid(func(c *Claims) { c.NotBefore = 200 }),
	})
}

func TestWhichClaimsCanBeEncoded(t *testing.T) {
	check := func(change func(*Claims)) error { return usualClaims(change).validate() }
	ruletest.Accepted(t, map[string]error{
		"64 actions": check(func(c *Claims) { c.Grants[0].Actions = slices.Repeat([]string{"a"}, 64) }),
		"16 grants":  check(func(c *Claims) { c.Grants = slices.Repeat(c.Grants, 16) }),
	})
	ruletest.RefusedAs(t, ErrBadRequest, map[string]error{
		"65 actions":          check(func(c *Claims) { c.Grants[0].Actions = slices.Repeat([]string{"a"}, 65) }),
		"17 grants":           check(func(c *Claims) { c.Grants = slices.Repeat(c.Grants, 17) }),
		"a start before 1970": check(func(c *Claims) { c.NotBefore = -1 }),
		"an end before 1970":  check(func(c *Claims) { c.Expires = -1 }),
	})
}

func TestAGrantOfAnotherTypeAllowsNothing(t *testing.T) {
	allows := func(change func(*Claims)) bool {
		return usualClaims(change).Allows("credential.use", Resource{"credential", "a", "key"})
	}
	ruletest.Equal(t, "Warder's type", allows(nil), true)
	ruletest.Equal(t, "another type", allows(func(c *Claims) { c.Grants[0].Type = "payment" }), false)
}

func TestATokensIDShowsItsKindAndItsOwner(t *testing.T) {
	bot := ruletest.Must(identity.ParsePrincipal("workload:a/bot"))
	raw := NewID(Delegated, bot)
	id := hex.EncodeToString(raw[:])
	ruletest.Equal(t, "its kind", kindOf(id), Delegated)
	ruletest.Equal(t, "the kind of a longer ID", kindOf(id+"00"), Unmarked)
	ruletest.True(t, map[string]bool{"its owner": isIDOf(id, bot)})
	ruletest.False(t, map[string]bool{
		"another identity": isIDOf(id, ruletest.Must(identity.ParsePrincipal("workload:a/other"))),
		"a short ID":       isIDOf("00", bot),
	})
	ruletest.RefusedAs(t, ErrBadRequest, map[string]error{
		"revoking a short ID": ruletest.Err(CoverageOf("00", bot, slices.Values([]registry.Identity{}))),
	})
}
