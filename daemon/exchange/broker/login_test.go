package broker_test

import (
	"crypto/sha512"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// documentedLogins returns the two examples of LOGINS.md as complete profiles.
func documentedLogins(t testing.TB) (oauth, password string) {
	page, err := os.ReadFile("LOGINS.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(strings.ReplaceAll(string(page), "```yaml", "```"), "```")
	const rest = `name: example
title: Example
clock: {unit: ms, window: 10s}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
endpoints: [{methods: [GET, POST, DELETE], paths: [/**], class: read}]
`
	return rest + blocks[1], rest + blocks[3] + `hosts: [api.example.com]
schemes: [{name: s, signature_covers: [], strip: ["header:X-Session"], place: [{at: "header:X-Session", value: cred('session')}]}]`
}

func loadLogin(t testing.TB, text string) (p *broker.Profile, values map[string][]byte, lease *secretfield.Fields) {
	p, err := broker.Load([]byte(text))
	if err == nil {
		values, err = p.LeaseFields("WARDERLEASEAB", func(field string) [64]byte { return sha512.Sum512([]byte(field)) })
	}
	if err == nil {
		lease, err = p.DecodeFields(values)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p, values, lease
}

func TestInvalidLoginsAreRefused(t *testing.T) {
	oauth, password := documentedLogins(t)
	for _, c := range []struct{ profile, old, replacement, says string }{
		{oauth, "https://signin.example.com/oauth", "https://other.example.com/oauth", "one of the profile's hosts"},
		{oauth, "https://signin.example.com/authorize", "file:///authorize", "authorize_url"},
		{oauth, "http://127.0.0.1:8182", "http://example.com", "redirect_url"},
		{oauth, "authorization_code", "implicit", "authorization_code"},
		{oauth, "client_auth: basic", "", "client_auth"},
		{oauth, "token_lifetime: 30m", "", "token_lifetime"},
		{oauth, "cred('access_token')", "cred('refresh_token')", "no refresh token"},
		{oauth, "login:", "environments: [{name: a, hosts: [api.example.com]}, {name: b, hosts: [signin.example.com]}]\nlogin:", "must list or replace"},
		{password, `"{password}"`, `"{pasword}"`, "{pasword}"},
		{password, "[/accountId]", "[/tokens]", "neither contains"},
		{password, `X-Key: "{api_key}", `, "", "{api_key}"},
		{password, `tokens: {session: "header:X-Session", refresh_token: "json:/refresh"}`, `tokens: {refresh_token: "json:/refresh"}`, "the same tokens"},
	} {
		if _, err := broker.Load([]byte(strings.Replace(c.profile, c.old, c.replacement, 1))); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("with %q for %q: got %v; want %q", c.replacement, c.old, err, c.says)
		}
	}
}

func TestTokenRequestsNeedAllValuesOfTheLease(t *testing.T) {
	oauth, password := documentedLogins(t)
	const form, object = "application/x-www-form-urlencoded", "application/json"
	for _, c := range []struct{ profile, url, contentType, body, standIn string }{
		{oauth, "https://signin.example.com/oauth/token", form, "grant_type=refresh_token&client_id={api_key}&client_secret={secret}&refresh_token={refresh_token}", "access_token"},
		{password, "https://api.example.com/session", object, `{"user":"{username}","password":"{password}"}`, "refresh_token"},
		{password, "https://api.example.com/Session/refresh/", object, `{"token":"{refresh_token}"}`, "refresh_token"},
	} {
		p, values, lease := loadLogin(t, c.profile)
		verify := func(wrong string) (broker.LeasedCall, error) {
			body := strings.ReplaceAll(c.body, "{"+wrong+"}", "wrong")
			for name, value := range values {
				body = strings.ReplaceAll(body, "{"+name+"}", string(value))
			}
			call, err := p.Parse(wire.Request{Method: "POST", URL: c.url, Header: http.Header{"Content-Type": {c.contentType}, "X-Key": {string(values["api_key"])}}, Body: []byte(body)})
			if err != nil {
				t.Fatal(err)
			}
			return call.Verify(lease, time.Now())
		}
		for name := range values {
			if _, err := verify(name); strings.Contains(c.body, "{"+name+"}") && !errors.Is(err, wire.ErrLease) {
				t.Errorf("%s with a wrong %s: %v", c.url, name, err)
			}
		}
		call, err := verify("nothing")
		if err != nil || !call.IsTokenRequest() {
			t.Fatalf("%s: %v", c.url, err)
		}
		if status, _, body := call.TokenCall().Response(nil); status != http.StatusOK || !strings.Contains(string(body), string(values[c.standIn])) {
			t.Errorf("%s: %d %s", c.url, status, body)
		}
		if _, err := call.Resign(lease, time.Now()); err == nil {
			t.Errorf("%s was signed for the broker", c.url)
		}
	}
}

func TestTokensCannotBeStoredOrSignedOut(t *testing.T) {
	oauth, _ := documentedLogins(t)
	p, _, _ := loadLogin(t, oauth)
	if _, err := p.ExtractField("access_token", []byte("mine")); !errors.Is(err, secretfield.ErrInvalid) {
		t.Errorf("a token as a field: %v", err)
	}
	credential, _ := p.DecodeFields(map[string][]byte{"api_key": []byte("id"), "secret": []byte("secret")})
	call, _ := p.Parse(wire.Request{Method: "GET", URL: "https://api.example.com/a"})
	if _, err := call.Sign(credential, time.Now()); err == nil || !strings.Contains(err.Error(), "with a lease") {
		t.Errorf("Sign: %v", err)
	}
}

func TestOAuthLibrariesCanShowARefusal(t *testing.T) {
	oauth, _ := documentedLogins(t)
	p, _, _ := loadLogin(t, oauth)
	status, body := p.RefusalResponse(wire.Request{Method: "POST", URL: "https://signin.example.com/oauth/token"}, wire.ErrLease, "why")
	if status != http.StatusBadRequest || !strings.Contains(string(body), `"error_description":"why"`) {
		t.Errorf("%d %s", status, body)
	}
}

func FuzzLoginAnswer(f *testing.F) {
	_, password := documentedLogins(f)
	p, values, fields := loadLogin(f, password)
	exchange := p.Logins[0].Begin(p.DefaultEnvironment(), fields, nil)
	const token = "real-session-token"
	f.Add(`{"accountId":["` + token + `"],"error":"` + token + `","tokens":{"seconds":"1e99"}}`)
	f.Add(`{"accountId":"` + string(values["password"]) + `","tokens":{"seconds":0.5}}`)
	f.Fuzz(func(t *testing.T, body string) {
		answer := exchange.ReadAnswer(http.Header{"X-Session": {token}}, []byte(body))
		shown, err := json.Marshal([]any{answer.Public, answer.ErrorCode})
		if err != nil || strings.Contains(string(shown), token) || strings.Contains(string(shown), string(values["password"])) || answer.Lifetime < 10*time.Second {
			t.Errorf("%s, %s, %v", shown, answer.Lifetime, err)
		}
	})
}
