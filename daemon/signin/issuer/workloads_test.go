package issuer_test

import (
	"crypto/elliptic"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
)

func TestPresetsAdmitOnlyTheirTenant(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.stub.RotateKey(jose.RS256)
		for _, c := range []struct {
			preset        issuer.Preset
			pin, tooWeak  string
			own, stranger claims
		}{
			{issuer.Kubernetes, "sub=system:serviceaccount:a:bot", "sub=system:*", stubissuer.Kubernetes("a", "bot"), stubissuer.Kubernetes("a", "bot2")},
			{issuer.Kubernetes, "/kubernetes.io/namespace=a", "/kubernetes.io/serviceaccount/name=bot", stubissuer.Kubernetes("a", "bot"), stubissuer.Kubernetes("b", "bot")},
			{issuer.GitHubActions, "repository_id=73,74", "repository=acme/shop", stubissuer.GitHubActions("74"), stubissuer.GitHubActions("740")},
			{issuer.GitLab, "project_id=20", "project_id=20,2*", stubissuer.GitLab("20"), stubissuer.GitLab("21")},
			{issuer.Google, "sub=107517467455664443765", "email=bot@*", stubissuer.Google("107517467455664443765"), stubissuer.Google("1")},
			{issuer.Google, "/google/compute_engine/project_number=739419398126", "email_verified=true", stubissuer.Google("1"), claims{"google": "739419398126"}},
			{issuer.Google, "email=bot@acme.iam.gserviceaccount.com", "azp=1", stubissuer.Google("1"), claims{"email": "bot@acme.iam.gserviceaccount.com"}},
			{issuer.AWS, "sub=arn:aws:iam::123456789012:role/a", "/https:~1~1sts.amazonaws.com~1/request_tags/team=shop", stubissuer.AWS("a"), stubissuer.AWS("ab")},
			{issuer.Azure, "oid=7e52", "idtyp=app", stubissuer.Azure("7e52"), stubissuer.Azure("7E52")},
		} {
			f.invalid(f.settings(c.preset, c.tooWeak), "other users")
			conditions := []string{c.pin}
			if branch, isJob := c.own["ref"].(string); isJob {
				conditions = append(conditions, "ref="+branch)
			}
			id := f.add(f.settings(c.preset, conditions...))
			if v := f.accepts(id, f.token(c.own)); v.Identity.Principal != bot || v.SignIn.Subject != c.own["sub"] || v.SignIn.Issuer != id.String() {
				t.Errorf("%s: signed in as %v with %+v", c.preset, v.Identity.Principal, v.SignIn)
			}
			f.refuses(id, f.token(c.stranger), "")
		}
	})
}

func TestIssuerThatIsAddedAgainGetsItsNewKeys(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		settings := f.settings(issuer.JWT, "sub=job")
		settings.Keys = f.stub.JWKS()
		id, old := f.add(settings), f.token()
		before := f.accepts(id, old)
		_, err := f.Add(t.Context(), settings)
		wantError(t, err, issuer.ErrExists)

		f.stub.RotateKey(jose.ES256)
		settings.Keys = f.stub.JWKS()
		for _, change := range []func(*issuer.Issuer){
			func(i *issuer.Issuer) {
				i.Conditions = []issuer.Condition{{Claim: "sub", Values: []string{"job", "other"}}}
			},
			func(i *issuer.Issuer) { i.Audience = "other" },
			func(i *issuer.Issuer) { i.TTL = 24 * time.Hour },
		} {
			changed := settings
			change(&changed)
			_, err = f.Add(t.Context(), changed)
			wantError(t, err, issuer.ErrExists)
		}
		f.refuses(id, f.token(), "no key")
		f.add(settings)
		f.refuses(id, old, "no key")
		if after := f.accepts(id, f.token()); after.Origin().Registration != before.Origin().Registration {
			t.Error("the tokens from before the change belong to another registration")
		}
	})
}

func TestMistakeInAJWKSetIsNamed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		for keys, message := range map[string]string{
			"{\"keys\": [\n{},\n]}":  "line 2 has a comma before a closing bracket",
			"{\"keys\": [\n{}\n{}]}": "line 3 is not valid JSON",
			`{"keys": [`:             "line 1 is not valid JSON",
			`{"kty": "EC"}`:          `a list in "keys"`,
			`{"keys": [{}` + strings.Repeat(",{}", 64) + "]}": "it has 65",
		} {
			settings := f.settings(issuer.JWT, "sub=job")
			settings.Keys = keys
			f.invalid(settings, message)
		}
	})
}

func TestUnsafeRegistrationsAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		private, err := f.stub.Key().MarshalJSON()
		wantError(t, err, nil)
		for message, change := range map[string]func(*issuer.Issuer){
			"must be one of":                func(i *issuer.Issuer) { i.Preset = "other" },
			"other users of github-actions": func(i *issuer.Issuer) { i.URL = "https://token.actions.githubusercontent.com" },
			"every workload":                func(i *issuer.Issuer) { i.Conditions = nil },
			"empty or just *":               func(i *issuer.Issuer) { i.Conditions[0].Values[0] = "*" },
			"a workload or a device":        func(i *issuer.Issuer) { i.Identity = alice },
			"identity's namespace":          func(i *issuer.Issuer) { i.ID.Namespace = identity.MustName("other") },
			"private or symmetric":          func(i *issuer.Issuer) { i.Keys = fmt.Sprintf(`{"keys":[%s]}`, private) },
			"no supported key":              func(i *issuer.Issuer) { i.Keys = `{"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"}]}` },
			"belongs to the issuer":         func(i *issuer.Issuer) { i.URL += "/" },
			"must be https":                 func(i *issuer.Issuer) { i.KeysURL = "http://127.0.0.1/keys" },
			"unknown authority":             func(i *issuer.Issuer) { i.CA = stubissuer.NewAuthority(t).PEM() },
		} {
			i := f.settings(issuer.JWT, "sub=job")
			change(&i)
			f.invalid(i, message)
		}
		i := f.settings(issuer.JWT, "sub=job")
		i.Identity.Name = identity.MustName("future")
		_, err = f.Add(t.Context(), i)
		wantError(t, err, registry.ErrNotFound)
	})
}

func TestForgedAndMisdirectedTokensAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, attacker := newFixture(t), stubissuer.New(t)
		id := f.add(f.settings(issuer.JWT, "sub=job"))
		payload := fmt.Appendf(nil, `{"iss":%q,"aud":%q,"sub":"job","exp":%d}`, f.stub.URL, audience, f.at(time.Hour))
		f.accepts(id, stubissuer.Sign(t, f.stub.Key(), nil, payload))
		f.accepts(id, f.token(claims{"exp": f.at(time.Second - leeway), "nbf": f.at(leeway), "aud": []string{audience}}))

		encode, foreign := base64.RawURLEncoding.EncodeToString, attacker.Key()
		foreign.KeyID = f.stub.Key().KeyID
		f.refuses(id, encode([]byte(`{"alg":"none"}`))+"."+encode(payload)+".", "not a JWT")
		f.refuses(id, stubissuer.Sign(t, jose.JSONWebKey{Key: []byte(f.stub.JWKS()), Algorithm: "HS256"}, nil, payload), "not a JWT")
		f.refuses(id, stubissuer.Sign(t, foreign, map[jose.HeaderKey]any{"jku": attacker.KeysURL, "x5u": attacker.KeysURL, "jwk": foreign.Public()}, payload), "no key")
		f.refuses(id, stubissuer.Sign(t, f.stub.Key(), map[jose.HeaderKey]any{"crit": []string{"x"}, "x": 1}, payload), "no key")
		f.refuses(id, stubissuer.Sign(t, f.stub.Key(), nil, append([]byte(`{"sub":"other",`), payload[1:]...)), "unique names")
		f.refuses(id, f.token(claims{"iss": attacker.URL}), "issuer is")
		f.refuses(id, f.token(claims{"aud": "other"}), "audience")
		f.refuses(id, f.token(claims{"aud": []string{audience, "other"}}), "audience")
		f.refuses(id, f.token(claims{"exp": f.at(-leeway)}), "expired")
		f.refuses(id, f.token(claims{"exp": nil}), "does not expire")
		f.refuses(id, f.token(claims{"exp": f.at(49 * time.Hour)}), "does not expire")
		for _, name := range []string{"nbf", "iat", "auth_time"} {
			f.refuses(id, f.token(claims{name: f.at(leeway + time.Second)}), name)
			f.refuses(id, f.token(claims{name: 1e30}), name)
		}
		f.refuses(id, f.token(claims{"padding": strings.Repeat("x", 16<<10)}), "longer")
		if attacker.Fetches() != 0 {
			t.Error("the node has fetched keys from an address in a token")
		}
		_, err := f.registry.SetState(t.Context(), bot, registry.Disabled)
		wantError(t, err, nil)
		f.refuses(id, f.token(), "disabled")
	})
}

// withOtherSignature returns an ES256 token with its second valid signature, (r, -s).
func withOtherSignature(token string) string {
	at := strings.LastIndex(token, ".") + 1
	signature, _ := base64.RawURLEncoding.DecodeString(token[at:])
	s := new(big.Int).SetBytes(signature[32:])
	s.Sub(elliptic.P256().Params().N, s).FillBytes(signature[32:])
	return token[:at] + base64.RawURLEncoding.EncodeToString(signature)
}

func TestSingleUseTokenBelongsToItsFirstKey(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		id, second, reusable := f.add(f.settings(issuer.JWT, "sub=job")), f.add(f.settings(issuer.JWT, "sub=job")), f.add(f.settings(issuer.Kubernetes, "sub=job"))
		token, shared := f.token(), f.token()
		for range 2 {
			wantError(t, f.redeem(f.accepts(id, token)), nil)
		}
		wantError(t, f.redeem(f.accepts(reusable, shared)), nil)
		f.key, f.csr = newCSR(t)
		f.accepts(reusable, shared)
		f.advance(time.Hour + leeway - time.Second)
		wantError(t, f.DeleteExpired(t.Context(), f.now()), nil)
		f.refuses(id, token, "already used")
		f.refuses(id, withOtherSignature(token), "already used")
		f.refuses(second, token, "already used")
	})
}

func TestRemovalStopsSignInsThatHaveBegun(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		settings := f.settings(issuer.JWT, "sub=job")
		id := f.add(settings)
		begun := f.accepts(id, f.token())
		f.endError = errors.New("no leader")
		wantError(t, f.Remove(t.Context(), id), f.endError)
		wantError(t, f.redeem(begun), issuer.ErrRefused)
		f.endError = nil
		wantError(t, f.Remove(t.Context(), id), nil)
		f.add(settings)
		if err := f.redeem(begun); err == nil || errors.Is(err, issuer.ErrRefused) {
			t.Errorf("got %v; want that the caller tries again at the new issuer", err)
		}
	})
}

func TestSVIDs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, authority := newFixture(t), stubissuer.NewAuthority(t)
		const own = "spiffe://example.org/bots/a"
		bundle := authority.Bundle(f.stub)
		endpoint := serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, bundle) })
		add := func(preset issuer.Preset, keys, url string) issuer.ID {
			i := f.settings(preset, "sub=spiffe://example.org/bots/*,spiffe://example.org.test/*")
			i.URL, i.Keys, i.KeysURL = "spiffe://example.org", keys, url
			return f.add(i)
		}
		for _, id := range []issuer.ID{add(issuer.SPIFFEJWT, bundle, ""), add(issuer.SPIFFEJWT, "", endpoint)} {
			f.accepts(id, f.token(stubissuer.JWTSVID(own)))
			f.refuses(id, f.token(stubissuer.JWTSVID("spiffe://example.org.test/a")), "not the SPIFFE ID")
			f.refuses(id, f.token(stubissuer.JWTSVID(own+"/../../web")), "not the SPIFFE ID")
		}
		for _, id := range []issuer.ID{add(issuer.SPIFFEX509, bundle, ""), add(issuer.SPIFFEX509, authority.PEM(), ""), add(issuer.SPIFFEX509, "", endpoint)} {
			key := f.key.Public()
			svid := authority.SVID(own, key)
			f.accepts(id, svid)
			f.refuses(id, authority.SVID("spiffe://example.org/web", key), "the claim sub")
			f.refuses(id, authority.SVID("spiffe://example.org.test/a", key), "not the SPIFFE ID")
			f.refuses(id, stubissuer.NewAuthority(t).SVID(own, key), "have not issued")
			f.refuses(id, authority.SVID(own, key, func(c *x509.Certificate) { c.NotAfter = f.now().Add(-time.Second) }), "validity")
			f.refuses(id, authority.SVID(own, key, func(c *x509.Certificate) { c.IsCA = true }), "not a leaf")
			_, err := f.VerifyToken(t.Context(), id, svid, registry.KeyHash{})
			wantError(t, err, issuer.ErrRefused)
			f.csr[len(f.csr)-1] ^= 1
			f.refuses(id, svid, "has not signed")
			f.key, f.csr = newCSR(t)
			f.refuses(id, svid, "has not signed")
		}
	})
}

// FuzzProof uses its input as a proof, as the claims of a signed token, and as an issuer's keys.
func FuzzProof(fuzz *testing.F) {
	other, authority := stubissuer.New(fuzz), stubissuer.NewAuthority(fuzz)
	key, csr := newCSR(fuzz)
	for _, seed := range []string{other.Token(audience), authority.SVID("spiffe://a/c", key.Public()), authority.Bundle(other), `{"exp":1e999,"aud":[[]]}`, "null"} {
		fuzz.Add(seed)
	}
	began := time.Now()
	fuzz.Add(fmt.Sprintf(`{"iss":"ISSUER","aud":%q,"sub":"job","exp":%d,"a":{"b":[1]}}`, audience, began.Add(time.Hour).Unix()))
	fuzz.Fuzz(func(t *testing.T, input string) {
		memnet.TestAt(t, began, func(t *testing.T) {
			f := newFixture(t)
			f.csr, input = csr, strings.ReplaceAll(input, "ISSUER", f.stub.URL)
			svids := f.settings(issuer.SPIFFEX509, "sub=spiffe://a/b")
			svids.URL, svids.Keys = "spiffe://a", authority.PEM()
			ids := []issuer.ID{f.add(svids), f.add(f.settings(issuer.JWT, "/a/b="+svids.ID.String())), f.add(f.settings(issuer.OIDC))}
			for _, id := range ids {
				for _, proof := range []string{input, stubissuer.Sign(t, f.stub.Key(), nil, []byte(input))} {
					_, err := f.Verify(t.Context(), id, proof, f.csr)
					wantError(t, err, issuer.ErrRefused)
				}
			}
			if slices.ContainsFunc(f.refusals(ids[1]), func(r issuer.Refusal) bool { return strings.HasPrefix(r.Cause, "this node cannot fetch") }) {
				t.Fatal("the input has not reached the claims, because the stub serves no keys")
			}
			svids.Keys, svids.TTL = input, 2*time.Hour // with another setting, valid keys are not stored
			if _, err := f.Add(t.Context(), svids); !errors.Is(err, issuer.ErrExists) {
				wantError(t, err, issuer.ErrInvalid)
			}
		})
	})
}

// Operators correct an issuer by removing it and adding it again. Old refusals would describe the old settings.
func TestNewIssuerInheritsNoRefusals(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		settings := f.settings(issuer.JWT, "sub=other")
		id := f.add(settings)
		f.refuses(id, f.token(), "the claim sub")
		wantError(t, f.Remove(t.Context(), id), nil)
		f.add(settings)
		if got := f.refusals(id); len(got) != 0 {
			t.Errorf("the new issuer has the refusals %v", got)
		}
		f.refuses(id, "malformed", "not a JWT")
		if got := f.refusals(id); len(got) != 1 {
			t.Errorf("got the refusals %v; want only the latest", got)
		}
	})
}
