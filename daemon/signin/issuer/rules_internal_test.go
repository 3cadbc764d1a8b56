package issuer

import (
	"crypto/rsa"
	"encoding/hex"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4/json"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

func usualIssuer(change func(*Issuer)) *Issuer {
	return ruletest.With(Issuer{
		ID: ID{
			identity.MustName("shop"), identity.MustName("ci"),
		}, Preset: Kubernetes, URL: "https://issuer.example", Audience: "warder", Keys: "old",
		Identity: ruletest.Must(identity.ParsePrincipal("workload:shop/web")), Conditions: []Condition{{"ref", []string{"main"}}},
	}, change)
}

func TestOnlyAnIssuersKeysCanBeReplacedInPlace(t *testing.T) {
	replace := func(change func(*Issuer)) error {
		next := usualIssuer(change)
		next.Keys = "new"
		return usualIssuer(nil).takeKeysOf(*next)
	}
	next := *usualIssuer(func(i *Issuer) { i.Keys = "new" })
	ruletest.Accepted(t, map[string]error{
		"keys":      replace(nil),
		"their URL": usualIssuer(nil).takeKeysOf(*usualIssuer(func(i *Issuer) { i.KeysURL = "https://keys.example" })),
		"its CA":    usualIssuer(nil).takeKeysOf(*usualIssuer(func(i *Issuer) { i.CA = "new" })),
	})
	ruletest.RefusedAs(t, ErrExists, map[string]error{
		"nothing":                   usualIssuer(nil).takeKeysOf(*usualIssuer(nil)),
		"while it is being removed": usualIssuer(func(i *Issuer) { i.Removing = true }).takeKeysOf(next),
		"the preset":                replace(func(i *Issuer) { i.Preset = JWT }),
		"the URL":                   replace(func(i *Issuer) { i.URL = "https://other.example" }),
		"the audience":              replace(func(i *Issuer) { i.Audience = "other" }),
		"the identity":              replace(func(i *Issuer) { i.Identity.Name = identity.MustName("other") }),
		"the lifetime":              replace(func(i *Issuer) { i.TTL = time.Hour }),
		"single use":                replace(func(i *Issuer) { i.SingleUse = true }),
		"the account's claim":       replace(func(i *Issuer) { i.AccountClaim = "email" }),
		"the client's secret":       replace(func(i *Issuer) { i.PublicClientSecret = "public" }),
		"a condition's claim":       replace(func(i *Issuer) { i.Conditions[0].Claim = "tag" }),
		"a condition's value":       replace(func(i *Issuer) { i.Conditions[0].Values[0] = "*" }),
		"the scopes for people":     replace(func(i *Issuer) { i.People.MoreScopes = []string{"groups"} }),
	})
}

func TestWhichChangesOfAnIssuerKeepASession(t *testing.T) {
	keeps := func(edit func(*Issuer)) bool {
		return change{*usualIssuer(nil), *usualIssuer(edit)}.keeps("system:serviceaccount:shop:web")
	}
	inNamespace := func(name string) []Condition { return []Condition{{"/kubernetes.io/namespace", []string{name}}} }
	ruletest.True(t, map[string]bool{
		"new keys":                           keeps(func(i *Issuer) { i.Keys = "new" }),
		"a wider condition":                  keeps(func(i *Issuer) { i.Conditions[0].Values[0] = "ma*" }),
		"a condition that its subject meets": keeps(func(i *Issuer) { i.Conditions = inNamespace("shop") }),
	})
	ruletest.False(t, map[string]bool{
		"another URL":                        keeps(func(i *Issuer) { i.URL = "https://other.example" }),
		"another audience":                   keeps(func(i *Issuer) { i.Audience = "other" }),
		"another value":                      keeps(func(i *Issuer) { i.Conditions[0].Values[0] = "release" }),
		"another claim":                      keeps(func(i *Issuer) { i.Conditions[0].Claim = "tag" }),
		"a condition that its subject fails": keeps(func(i *Issuer) { i.Conditions = inNamespace("bank") }),
	})
}

func TestWhichSettingsForPeopleKeepTheirSessions(t *testing.T) {
	mapped := People{Mappings: []GroupMapping{{From: "admins"}}}
	creating := People{Mappings: mapped.Mappings, Namespace: identity.MustName("shop")}
	ruletest.True(t, map[string]bool{
		"the same":                      mapped.keepsSessionsOf(mapped),
		"it begins to create operators": creating.keepsSessionsOf(mapped),
	})
	ruletest.False(t, map[string]bool{
		"it stops creating operators": mapped.keepsSessionsOf(creating),
		"a mapping is dropped":        People{}.keepsSessionsOf(mapped),
		"another claim":               People{Mappings: mapped.Mappings, GroupsClaim: "roles"}.keepsSessionsOf(mapped),
	})
}

func TestWarderMustBeATokensOnlyAudience(t *testing.T) {
	check := func(preset Preset, client string, audiences ...any) error {
		return claims{"aud": audiences, "azp": client}.checkAudience(&Issuer{Preset: preset, Audience: "warder"})
	}
	ruletest.Accepted(t, map[string]error{
		"only Warder":                     check(JWT, "", "warder"),
		"an ID token for Warder's client": check(OIDC, "warder", "warder", "mail"),
	})
	ruletest.Refused(t, map[string]error{
		"two audiences":                  check(JWT, "warder", "warder", "mail"),
		"an ID token without a client":   check(OIDC, "", "warder", "mail"),
		"an ID token for another client": check(OIDC, "mail", "warder"),
		"an ID token for others only":    check(OIDC, "warder", "mail"),
	})
}

func TestAnIDTokenMustBeFreshAndForTheCallersKey(t *testing.T) {
	now, key := time.Unix(10_000, 0), registry.KeyHash{1}
	check := func(c claims) error { return (&Verified{claims: c, key: key}).checkIDToken(now, time.Minute) }
	ruletest.Accepted(t, map[string]error{
		"six minutes old, with the leeway": check(claims{"iat": json.Number("9640")}),
		"backdated by Entra":               check(claims{"iat": json.Number("9340"), "tid": "t"}),
		"the caller's nonce":               check(claims{"iat": json.Number("10000"), "nonce": hex.EncodeToString(key[:])}),
	})
	ruletest.Refused(t, map[string]error{
		"older":             check(claims{"iat": json.Number("9639")}),
		"older, from Entra": check(claims{"iat": json.Number("9339"), "tid": "t"}),
		"another nonce":     check(claims{"iat": json.Number("10000"), "nonce": "00"}),
	})
	ruletest.Equal(t, "a time before 1970", claims{"iat": json.Number("-1")}.time("iat"), time.Time{})
}

func TestWhichConditionsCanBeStored(t *testing.T) {
	check := func(claim string, values ...string) error { return Condition{claim, values}.validate() }
	ruletest.Accepted(t, map[string]error{"a value and a prefix": check("ref", "main", "release/*")})
	ruletest.Refused(t, map[string]error{
		"no claim":   check("", "main"),
		"no value":   check("ref"),
		"everything": check("ref", "*"),
		"a * inside": check("ref", "a*b"),
	})
	session := Condition{"sub", []string{"arn:aws:sts::1:assumed-role/web/i-1"}}
	ruletest.Refused(t, map[string]error{"a session at AWS": AWS.checkTenant([]Condition{session})})
}

func TestWhereKeysMayBeFetched(t *testing.T) {
	longest := "https://keys.example/" + strings.Repeat("a", 491)
	ruletest.True(t, map[string]bool{"512 characters": isHTTPS(longest)})
	ruletest.False(t, map[string]bool{
		"longer":  isHTTPS(longest + "a"),
		"HTTP":    isHTTPS("http://keys.example"),
		"no host": isHTTPS("https://:1/"),
		"a user": isHTTPS(
			"https://u@keys.example",
		),
	})
}

func TestWhichRSAKeysAnIssuerMayHave(t *testing.T) {
	isSupported := func(bits uint) bool {
		return isSupportedKey(&rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), bits-1)})
	}
	ruletest.True(t, map[string]bool{"2048 bits": isSupported(2048), "4096 bits": isSupported(4096)})
	ruletest.False(t, map[string]bool{"2047 bits": isSupported(2047), "4097 bits": isSupported(4097)})
}

func TestWhatIsASubject(t *testing.T) {
	ruletest.True(t, map[string]bool{"255 bytes": isSubject(strings.Repeat("a", 255)), "a branch with an umlaut": isSubject("größe")})
	ruletest.False(t, map[string]bool{
		"256 bytes": isSubject(
			strings.Repeat("a", 256),
		),
		"not UTF-8": isSubject("\xff"),
		"two lines": isSubject("a\nb"),
		"empty":     isSubject(""),
	})
	check := func(id string) error { return checkSPIFFEID(id, &Issuer{URL: "spiffe://shop"}) }
	ruletest.Accepted(t, map[string]error{"a workload": check("spiffe://shop/ns/web-1")})
	ruletest.Refused(t, map[string]error{
		"no path":        check("spiffe://shop/"),
		"an escape":      check("spiffe://shop/a%2Fb"),
		"dots":           check("spiffe://shop/a/../b"),
		"another domain": check("spiffe://shopping/a"),
	})
}
