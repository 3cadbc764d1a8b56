// Package loginspec has the recipes with which a node gets a broker's tokens, and answers a bot's request for their stand-ins.
// ../broker/LOGINS.md describes their keys.
package loginspec

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// Grant is a way to get tokens from a broker.
type Grant string

// The grants of a [Login].
const (
	GrantAuthorizationCode Grant = "authorization_code" // RFC 6749, section 4.1, with PKCE (RFC 7636)
	GrantClientCredentials Grant = "client_credentials" // RFC 6749, section 4.4
	GrantPassword          Grant = "password"           // a request of the broker's own form
)

// The names of OAuth's tokens, and of the field with the client's secret. The client's ID is the field api_key.
const (
	accessToken       = "access_token"
	RefreshToken      = "refresh_token"
	clientSecretField = "secret"
)

// Login is a recipe for getting the tokens that a profile's schemes place. LOGINS.md describes the fields.
type Login struct {
	Name         string `yaml:"name"`
	Grant        Grant  `yaml:"grant"`
	TokenRequest `yaml:",inline"`
	// Refresh exchanges the refresh token. OAuth defines it, so only the grant password can state it.
	Refresh *TokenRequest `yaml:"refresh"`

	AuthorizeURL string            `yaml:"authorize_url"`
	RedirectURL  string            `yaml:"redirect_url"` // the default
	ClientAuth   string            `yaml:"client_auth"`  // basic or form
	Scopes       []string          `yaml:"scopes"`
	Params       map[string]string `yaml:"params"`

	// TokenLifetime applies if the broker's answer does not state one.
	TokenLifetime time.Duration `yaml:"token_lifetime"`
	// Lifetime is the time after which a person must log in again, or 0. RotatingLifetime replaces it if the broker rotates refresh tokens.
	Lifetime         time.Duration `yaml:"lifetime"`
	RotatingLifetime time.Duration `yaml:"rotating_lifetime"`
	// TokenFile is the template of a file from which client libraries read their tokens.
	TokenFile string `yaml:"token_file"`
}

// NeedsPerson reports whether only a person can begin the login.
func (l *Login) NeedsPerson() bool { return l.Grant == GrantAuthorizationCode }

// HostIn returns the host that issues the tokens for an environment.
func (l *Login) HostIn(e *wire.Environment) string { return e.HostFor(l.Host, l.Path) }

// Profile is what a recipe needs to know of the profile around it.
type Profile struct {
	Name         string
	Hosts        []string
	SecretFields map[string]secretfield.Type
	OneOf        [][]string
	NamesAccount bool
}

// Compile checks the recipe, and writes the requests of OAuth.
func (l *Login) Compile(p *Profile) error {
	if l.TokenLifetime < minTokenLifetime || l.Lifetime < 0 || l.RotatingLifetime < 0 {
		return fmt.Errorf("token_lifetime is required and must be at least %s; no lifetime can be negative", minTokenLifetime)
	}
	if !l.NeedsPerson() && (l.AuthorizeURL+l.RedirectURL+l.TokenFile != "" || l.Lifetime+l.RotatingLifetime != 0) {
		return errors.New("authorize_url, redirect_url, lifetime, rotating_lifetime and token_file need the grant authorization_code")
	}
	var err error
	switch l.Grant {
	case GrantAuthorizationCode, GrantClientCredentials:
		err = l.compileOAuth(p)
	case GrantPassword:
		err = l.checkPassword(p)
	default:
		err = errors.New("grant must be authorization_code, client_credentials or password")
	}
	if err != nil {
		return err
	}
	if err := l.TokenRequest.compile(p); err != nil || l.Refresh == nil {
		return err
	}
	return syntax.Within("refresh", l.Refresh.compile(p))
}

// compileOAuth writes the requests that RFC 6749 defines.
func (l *Login) compileOAuth(p *Profile) error {
	if len(l.JSON)+len(l.Form)+len(l.Tokens)+len(l.Public)+len(l.ExpiresIn) > 0 || l.Refresh != nil {
		return errors.New("json, form, tokens, expires_in, public and refresh need the grant password")
	}
	hasSecret := p.SecretFields[clientSecretField] == secretfield.Text
	if l.ClientAuth != "basic" && l.ClientAuth != "form" || !hasSecret && (l.ClientAuth == "basic" || !l.NeedsPerson()) {
		return errors.New("client_auth must be basic or form; basic and client_credentials need the secret field secret of type utf8")
	}
	l.hasBasicAuth, l.ExpiresIn, l.Public = l.ClientAuth == "basic", "/expires_in", []string{"/token_type", "/scope"}
	l.Tokens, l.Form = map[string]wire.Place{accessToken: {Kind: wire.InJSON, Name: "/" + accessToken}}, map[string]string{"grant_type": string(l.Grant)}
	if !l.hasBasicAuth {
		l.Form["client_id"] = "{api_key}"
	}
	if !l.hasBasicAuth && hasSecret {
		l.Form["client_secret"] = "{secret}"
	}
	if !l.NeedsPerson() {
		maps.Copy(l.Form, l.Params)
		if len(l.Scopes) > 0 {
			l.Form["scope"] = strings.Join(l.Scopes, " ")
		}
		return nil
	}
	l.Tokens[RefreshToken] = wire.Place{Kind: wire.InJSON, Name: "/" + RefreshToken}
	l.Refresh = new(l.TokenRequest)
	l.Refresh.Form = maps.Clone(l.Form)
	l.Refresh.Form["grant_type"], l.Refresh.Form[RefreshToken] = RefreshToken, "{refresh_token}"
	if address, err := url.Parse(l.AuthorizeURL); err != nil || address.Scheme != "https" || !wire.ValidHost(address.Host) {
		return errors.New("authorize_url must begin with https:// and a host")
	}
	if err := syntax.Within("redirect_url", CheckRedirectURL(l.RedirectURL)); err != nil {
		return err
	}
	return syntax.Within("token_file", syntax.CheckPlaceholders(l.TokenFile, []string{accessToken, RefreshToken}))
}

func (l *Login) checkPassword(p *Profile) error {
	if l.ClientAuth != "" || len(l.Scopes)+len(l.Params) > 0 {
		return errors.New("client_auth, scopes and params need an OAuth grant")
	}
	if _, hasRefreshToken := l.Tokens[RefreshToken]; hasRefreshToken != (l.Refresh != nil) {
		return errors.New("refresh and the token refresh_token need each other")
	}
	if l.Refresh != nil && !slices.Equal(slices.Sorted(maps.Keys(l.Tokens)), slices.Sorted(maps.Keys(l.Refresh.Tokens))) {
		return errors.New("refresh must name the same tokens as the login")
	}
	if !l.uses(secretfield.APIKey) || l.uses(RefreshToken) || l.Refresh != nil && !l.Refresh.uses(RefreshToken) {
		return fmt.Errorf("the login's request must contain {api_key}, which carries the lease for %s; only its refresh must contain {refresh_token}", p.Name)
	}
	return nil
}

// CheckRedirectURL returns an error unless an authorization code may be sent to the address: with TLS, or to this machine (RFC 8252, section 7.3).
func CheckRedirectURL(text string) error {
	address, err := url.Parse(text)
	if err == nil && address.Hostname() != "" && address.User == nil && !strings.Contains(text, "#") {
		if address.Scheme == "https" || address.Scheme == "http" && slices.Contains([]string{"127.0.0.1", "::1", "localhost"}, address.Hostname()) {
			return nil
		}
	}
	return errors.New("the address must begin with https://, http://127.0.0.1 or http://localhost, and have no user and no fragment")
}
