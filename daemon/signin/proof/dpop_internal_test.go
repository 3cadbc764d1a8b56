package proof

import (
	"crypto/ed25519"
	"crypto/rsa"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"warder/internal/testkit/ruletest"
)

func TestWhichClaimsAProofOfPossessionNeeds(t *testing.T) {
	v := Verifier{NodeURL: "https://node", Clock: func() time.Time { return time.Unix(10_000, 0) }}
	check := func(change func(*dpopClaims)) error {
		usual := dpopClaims{ID: "1", Method: "POST", URL: "https://node/token", IssuedAt: 10_000}
		return v.checkDPoPClaims(*ruletest.With(usual, change), DPoP{method: "POST", path: "/token"}, "")
	}
	ruletest.Accepted(t, map[string]error{
		"a minute old":   check(func(c *dpopClaims) { c.IssuedAt -= 60 }),
		"a minute ahead": check(func(c *dpopClaims) { c.IssuedAt += 60 }),
	})
	ruletest.Refused(t, map[string]error{
		"older":         check(func(c *dpopClaims) { c.IssuedAt -= 61 }),
		"further ahead": check(func(c *dpopClaims) { c.IssuedAt += 61 }),
		"no jti":        check(func(c *dpopClaims) { c.ID = "" }),
	})
}

func TestTheKeyInAProofsHeaderMustBePublicAndStrong(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, 32))
	check := func(jwk any) string {
		options := (&jose.SignerOptions{}).WithType("dpop+jwt")
		if jwk != nil {
			options = options.WithHeader("jwk", jose.JSONWebKey{Key: jwk})
		}
		signer := ruletest.Must(jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, options))
		_, _, err := DPoP{headers: []string{ruletest.Must(jwt.Signed(signer).Claims(dpopClaims{ID: "1"}).Serialize())}}.verifySignature()
		return fmt.Sprint(err)
	}
	isRefusedForItsSize := func(bits int) bool {
		return strings.Contains(
			check(&rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), bits-1, 1), E: 65537}), "must have 2048 to 4096 bits",
		)
	}
	ruletest.Equal(t, "the signer's key", check(key.Public()), "<nil>")
	ruletest.True(t, map[string]bool{
		"no key":    strings.Contains(check(nil), "its header needs"),
		"2047 bits": isRefusedForItsSize(2047),
	})
	ruletest.False(t, map[string]bool{"2048 bits": isRefusedForItsSize(2048), "4096 bits": isRefusedForItsSize(4096)})
}
