package broker

import (
	"crypto/hmac"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// tokenCall is a bot's request to a token endpoint. The node answers it, and never sends it.
type tokenCall struct {
	login    *Login
	template *tokenRequest
	isLogout bool
	lease    *Fields // set by Verify
}

// findTokenCall returns the recipe that a request is for, or nil. Among recipes with one URL, constant headers such as a version decide.
// host is the request's host as the environments list it.
func findTokenCall(logins []Login, environments []Environment, host string, r *parsedRequest) (found *tokenCall) {
	if r.method != http.MethodPost && r.method != http.MethodDelete {
		return nil
	}
	for i := range logins {
		l := &logins[i]
		for _, t := range []*tokenRequest{&l.tokenRequest, l.Refresh} {
			if t == nil || !t.isAt(environments, host, r) {
				continue
			}
			call := &tokenCall{login: l, template: t, isLogout: r.method == http.MethodDelete || r.header.Get("_method") == http.MethodDelete}
			if t.hasConstantHeaders(r) {
				return call
			}
			if found == nil {
				found = call
			}
		}
	}
	return found
}

// isAt reports whether a request goes to the token URL in some environment. It ignores the differences that some servers ignore.
func (t *tokenRequest) isAt(environments []Environment, host string, r *parsedRequest) bool {
	return pathPattern(normalizePath(strings.Split(t.path[1:], "/"))).matches(normalizePath(r.segments)) &&
		slices.ContainsFunc(environments, func(e Environment) bool { return e.hostFor(t.host, t.path) == host })
}

func (t *tokenRequest) hasConstantHeaders(r *parsedRequest) bool {
	for name, value := range t.Headers {
		if !placeholder.MatchString(value) && r.header.Get(name) != value {
			return false
		}
	}
	return true
}

// verify checks that the request has the lease's values wherever the node's own request has secrets. It returns a copy that can be answered.
func (t tokenCall) verify(r *parsedRequest, lease *Fields) (*tokenCall, error) {
	if t.lease = lease; t.login.Grant == GrantPassword {
		return &t, t.checkPassword(r, lease)
	}
	return &t, t.checkOAuth(r, lease)
}

// checkValue returns an error unless a request has the lease's value.
func checkValue(name, got, want string) error {
	if !hmac.Equal([]byte(got), []byte(want)) {
		return fmt.Errorf("%w: %s must be the value that warder lease create has shown", ErrLease, name)
	}
	return nil
}

// checkOAuth accepts both ways to authenticate the client, because libraries try both.
func (t *tokenCall) checkOAuth(r *parsedRequest, lease *Fields) error {
	form, _ := url.ParseQuery(string(r.body())) // a missing value is refused below
	grant := string(GrantClientCredentials)
	if t.login.NeedsPerson() {
		grant = RefreshToken
	}
	if t.isLogout || form.Get("grant_type") != grant {
		return malformed("a bot must post a form with grant_type=%s and its lease; a person logs in with warder credential login", grant)
	}
	id, secret, hasBasicAuth := (&http.Request{Header: r.header}).BasicAuth()
	if !hasBasicAuth {
		id, secret = form.Get("client_id"), form.Get("client_secret")
	}
	if err := checkValue("the client ID", id, lease.ClientID()); err != nil {
		return err
	}
	if err := checkValue("the client secret", secret, lease.text(clientSecretField)); err != nil || grant != RefreshToken {
		return err
	}
	return checkValue("the refresh token", form.Get(RefreshToken), lease.text(RefreshToken))
}

func (t *tokenCall) checkPassword(r *parsedRequest, lease *Fields) (err error) {
	check := func(templates map[string]string, read func(name string) string) {
		for name, template := range templates {
			if err == nil && placeholder.MatchString(template) {
				err = checkValue(name, read(name), fillFields(template, lease))
			}
		}
	}
	check(t.template.Headers, r.header.Get)
	if !t.isLogout {
		form, _ := url.ParseQuery(string(r.body())) // a missing value is refused
		check(t.template.Form, form.Get)
		check(t.template.JSON, func(name string) string { return r.jsonText("/" + name) })
	}
	return err
}

// Response returns the answer to a verified token request: the lease's stand-ins, and the public values of the broker's real answer.
func (t *tokenCall) Response(public map[string]json.RawMessage) (status int, header http.Header, body []byte) {
	if t.isLogout {
		return http.StatusNoContent, nil, nil
	}
	l, request, root := t.login, t.template, map[string]any{}
	header = http.Header{"Content-Type": {"application/json"}, "Cache-Control": {"no-store"}}
	if l.Grant != GrantPassword {
		root["token_type"] = "Bearer"
	}
	if request.ExpiresIn != "" {
		setAt(root, request.ExpiresIn, int64(l.TokenLifetime.Seconds()))
	}
	for _, pointer := range request.publicPointers() {
		if value, exists := public[memberName(pointer)]; exists {
			setAt(root, pointer, value)
		}
	}
	for name, at := range request.Tokens {
		if standIn := t.lease.text(name); at.kind == placeHeader {
			header.Set(at.name, standIn)
		} else {
			setAt(root, at.name, standIn)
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
