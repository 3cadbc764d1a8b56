package session

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

func TestASessionEndsWithItsTimeOrItsEpoch(t *testing.T) {
	end := time.Unix(10_000, 0)
	r := record{Epoch: 2, Ends: end}
	ruletest.True(t, map[string]bool{"at its end": r.isValid(2, end)})
	ruletest.False(t, map[string]bool{"after it": r.isValid(2, end.Add(time.Second)), "after a revocation": r.isValid(3, end)})
}

func TestWhichSignInsAreOneCallers(t *testing.T) {
	usual := identity.SignIn{Method: "jwt", Issuer: "a/ci", Subject: "web"}
	isSame := func(change func(*identity.SignIn)) bool { return isSameCaller(usual, *ruletest.With(usual, change)) }
	ruletest.True(t, map[string]bool{"a later one": isSame(func(s *identity.SignIn) { s.Time = time.Unix(1, 0) })})
	ruletest.False(t, map[string]bool{
		"another method":  isSame(func(s *identity.SignIn) { s.Method = identity.MethodOIDC }),
		"another issuer":  isSame(func(s *identity.SignIn) { s.Issuer = "b/ci" }),
		"another subject": isSame(func(s *identity.SignIn) { s.Subject = "shop" }),
		"through an endpoint": isSame(func(s *identity.SignIn) {
			s.Endpoint = ruletest.Must(identity.ParsePrincipal("workload:a/endpoint"))
		}),
	})
}

func TestASessionKeepsEightWellFormedFactors(t *testing.T) {
	longest := strings.Repeat("x", 32)
	ruletest.Equal(t, "odd names", normalizeFactors([]string{"pwd", "", longest + "x", "a b", longest, "pwd"}), []string{"pwd", longest})
	ruletest.Equal(t, "nine names", len(normalizeFactors(strings.Split("abcdefghi", ""))), 8)
}
