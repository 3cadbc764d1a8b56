package oauth

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// FuzzScope checks that an accepted scope means exactly what its text says.
func FuzzScope(f *testing.F) {
	f.Add("credential.read,credential.reveal=credential:shop/database key.read=namespace:shop")
	f.Add("key.read=key:shop/")
	f.Fuzz(func(t *testing.T, scope string) {
		if grants, err := parseScope(scope); err == nil && formatScope(grants) != scope {
			t.Errorf("%q was parsed as %q", scope, formatScope(grants))
		}
	})
}

// FuzzForm checks that a subject token authenticates a client only in an unambiguous token exchange.
func FuzzForm(f *testing.F) {
	const subject = "&subject_token=a&subject_token_type=" + typeJWT
	f.Add("grant_type=" + grantClientCredentials + subject)
	f.Add("grant_type=" + grantTokenExchange + subject)
	f.Add("grant_type=" + grantTokenExchange + subject + "&subject%5Ftoken=b")
	f.Fuzz(func(t *testing.T, body string) {
		r := httptest.NewRequest(http.MethodPost, tokenPath, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		form, err := readForm(r)
		if err != nil {
			return
		}
		if text, _ := checkGrantType(form); text != "" && (form.Get("grant_type") != grantTokenExchange || len(form["subject_token"]) != 1) {
			t.Errorf("%q has the issuer's token %q", body, text)
		}
	})
}
