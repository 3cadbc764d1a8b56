package oauth

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestWhichTokenRequestsAreWellFormed(t *testing.T) {
	const exchange = "grant_type=" + grantTokenExchange + "&subject_token=s&subject_token_type="
	subject := func(body string) (string, error) { return checkGrantType(ruletest.Must(url.ParseQuery(body))) }
	ruletest.Equal(t, "Warder's token", ruletest.Must(subject(exchange+typeAccessToken+"&requested_token_type="+typeAccessToken)), "")
	ruletest.Equal(t, "an issuer's JWT", ruletest.Must(subject(exchange+typeJWT)), "s")
	ruletest.Equal(t, "an issuer's ID token", ruletest.Must(subject(exchange+typeIDToken)), "s")
	ruletest.Refused(t, map[string]error{
		"another type of subject": ruletest.Err(subject(exchange + "saml")),
		"another type of result":  ruletest.Err(subject(exchange + typeJWT + "&requested_token_type=" + typeJWT)),
	})
}

func TestParametersComeOnceInTheFormOfAPost(t *testing.T) {
	const form = "application/x-www-form-urlencoded"
	read := func(method, kind, body string) error {
		return ruletest.Err(readForm(&http.Request{
			Method: method, Header: http.Header{"Content-Type": {kind}}, Body: io.NopCloser(strings.NewReader(body)),
		}))
	}
	ruletest.Accepted(t, map[string]error{
		"several audiences and resources": read("POST", form, "audience=a&audience=b&resource=a&resource=b"),
	})
	ruletest.Refused(t, map[string]error{
		"a GET": read("GET", form, "a=b"),
		"JSON": read(
			"POST", "application/json", "a=b",
		),
		"two scopes": read("POST", form, "scope=a&scope=b"),
	})
}

func TestWhichScopesAreValid(t *testing.T) {
	const grant = "credential.use=credential:shop/key"
	check := func(scope string) error { return ruletest.Err(parseScope(scope)) }
	ruletest.Accepted(t, map[string]error{"16 grants": check(strings.Repeat(grant+" ", 15) + grant)})
	ruletest.Refused(t, map[string]error{
		"17 grants":                  check(strings.Repeat(grant+" ", 16) + grant),
		"an action twice":            check("credential.use," + grant),
		"an action for another type": check("policy.write=credential:shop/key"),
	})
}
