package loginspec

import (
	"cmp"
	"crypto/hmac"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// TokenCall is a bot's request to a token endpoint. The node answers it, and never sends it.
type TokenCall struct {
	Login    *Login
	template *TokenRequest
	IsLogout bool
	lease    *secretfield.Fields // set by Verify
}

// FindTokenCall returns the recipe that a request is for, or nil. Among recipes with one URL, constant headers such as a version decide.
// host is the request's host as the environments list it.
func FindTokenCall(logins []Login, environments []wire.Environment, host string, r *wire.Parsed) (found *TokenCall) {
	if r.Method != http.MethodPost && r.Method != http.MethodDelete {
		return nil
	}
	for i := range logins {
		l := &logins[i]
		for _, t := range []*TokenRequest{&l.TokenRequest, l.Refresh} {
			if t == nil || !t.isAt(environments, host, r) {
				continue
			}
			call := &TokenCall{Login: l, template: t, IsLogout: r.Method == http.MethodDelete || r.Header.Get("_method") == http.MethodDelete}
			if t.hasConstantHeaders(r) {
				return call
			}
			found = cmp.Or(found, call)
		}
	}
	return found
}

// isAt reports whether a request goes to the token URL in some environment. It ignores the differences that some servers ignore.
func (t *TokenRequest) isAt(environments []wire.Environment, host string, r *wire.Parsed) bool {
	return wire.PathPattern(wire.NormalizePath(strings.Split(t.Path[1:], "/"))).Matches(wire.NormalizePath(r.Segments)) &&
		slices.ContainsFunc(environments, func(e wire.Environment) bool { return e.HostFor(t.Host, t.Path) == host })
}

func (t *TokenRequest) hasConstantHeaders(r *wire.Parsed) bool {
	for name, value := range t.Headers {
		if !syntax.Placeholder().MatchString(value) && r.Header.Get(name) != value {
			return false
		}
	}
	return true
}

// Verify checks that the request has the lease's values wherever the node's own request has secrets. It returns a copy that can be answered.
func (t TokenCall) Verify(r *wire.Parsed, lease *secretfield.Fields) (*TokenCall, error) {
	if t.lease = lease; t.Login.Grant == GrantPassword {
		return &t, t.checkPassword(r, lease)
	}
	return &t, t.checkOAuth(r, lease)
}

// checkValue returns an error unless a request has the lease's value.
func checkValue(name, got, want string) error {
	if !hmac.Equal([]byte(got), []byte(want)) {
		return fmt.Errorf("%w: %s must be the value that warder lease create has shown", wire.ErrLease, name)
	}
	return nil
}

// checkOAuth accepts both ways to authenticate the client, because libraries try both.
func (t *TokenCall) checkOAuth(r *wire.Parsed, lease *secretfield.Fields) error {
	form, _ := url.ParseQuery(string(r.Body())) // a missing value is refused below
	grant := string(GrantClientCredentials)
	if t.Login.NeedsPerson() {
		grant = RefreshToken
	}
	if t.IsLogout || form.Get("grant_type") != grant {
		return wire.Malformedf("a bot must post a form with grant_type=%s and its lease; a person logs in with warder credential login", grant)
	}
	id, secret, hasBasicAuth := (&http.Request{Header: r.Header}).BasicAuth()
	if !hasBasicAuth {
		id, secret = form.Get("client_id"), form.Get("client_secret")
	}
	if err := checkValue("the client ID", id, lease.ClientID()); err != nil {
		return err
	}
	if err := checkValue("the client secret", secret, lease.Text(clientSecretField)); err != nil || grant != RefreshToken {
		return err
	}
	return checkValue("the refresh token", form.Get(RefreshToken), lease.Text(RefreshToken))
}

func (t *TokenCall) checkPassword(r *wire.Parsed, lease *secretfield.Fields) (err error) {
	check := func(templates map[string]string, read func(name string) string) {
		for name, template := range templates {
			if err == nil && syntax.Placeholder().MatchString(template) {
				err = checkValue(name, read(name), fillFields(template, lease))
			}
		}
	}
	check(t.template.Headers, r.Header.Get)
	if !t.IsLogout {
		form, _ := url.ParseQuery(string(r.Body())) // a missing value is refused
		check(t.template.Form, form.Get)
		check(t.template.JSON, func(name string) string { return r.JSONText("/" + name) })
	}
	return err
}

// Response returns the answer to a verified token request: the lease's stand-ins, and the public values of the broker's real answer.
func (t *TokenCall) Response(public map[string]json.RawMessage) (status int, header http.Header, body []byte) {
	if t.IsLogout {
		return http.StatusNoContent, nil, nil
	}
	l, request, root := t.Login, t.template, map[string]any{}
	header = http.Header{"Content-Type": {"application/json"}, "Cache-Control": {"no-store"}}
	if l.Grant != GrantPassword {
		root["token_type"] = "Bearer"
	}
	if request.ExpiresIn != "" {
		setAt(root, request.ExpiresIn, int64(l.TokenLifetime.Seconds()))
	}
	for _, pointer := range request.publicPointers() {
		if value, exists := public[MemberName(pointer)]; exists {
			setAt(root, pointer, value)
		}
	}
	for name, at := range request.Tokens {
		if standIn := t.lease.Text(name); at.Kind == wire.InHeader {
			header.Set(at.Name, standIn)
		} else {
			setAt(root, at.Name, standIn)
		}
	}
	body, _ = json.Marshal(root) // all values were read from JSON
	return http.StatusOK, header, body
}

// setAt sets the value at a JSON pointer, and creates the objects above it.
func setAt(object map[string]any, pointer string, value any) {
	name, rest, isNested := strings.Cut(pointer[1:], "/")
	if !isNested {
		object[name] = value
		return
	}
	inner, exists := object[name].(map[string]any)
	if !exists {
		inner = map[string]any{}
		object[name] = inner
	}
	setAt(inner, "/"+rest, value)
}
