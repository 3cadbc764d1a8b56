package broker

import (
	"cmp"
	"encoding/base32"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"warder/daemon/exchange/loginspec"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// compileLogins checks the recipes. Call it before the schemes and the pattern for Redact are compiled.
func (p *Profile) compileLogins() error {
	for i := range p.Logins {
		l := &p.Logins[i]
		l.Name = cmp.Or(l.Name, "default")
		if !syntax.Name().MatchString(l.Name) || len(l.Name) > 63 || p.LoginNamed(l.Name) != l {
			return fmt.Errorf("login %d needs a unique name of a-z, 0-9 and single hyphens", i+1)
		}
		if err := l.Compile(&loginspec.Profile{Name: p.Name, Hosts: p.Hosts, SecretFields: p.SecretFields, OneOf: p.OneOf, NamesAccount: p.NamesAccount()}); err != nil {
			return syntax.Within("login "+l.Name, err)
		}
		if l.NeedsPerson() && len(p.Logins) > 1 {
			return errors.New("login: a profile with the grant authorization_code can have no other login")
		}
		for _, name := range slices.Sorted(maps.Keys(l.Tokens)) {
			if _, isField := p.SecretFields[name]; isField || !syntax.FieldName().MatchString(name) ||
				name != loginspec.RefreshToken && p.loginWithToken(name) != l {
				return fmt.Errorf("login %s: the token %q needs a name of a-z, 0-9 and _ that no secret field and no other login has", l.Name, name)
			}
			if at := l.Tokens[name]; at.Kind == wire.InJSON && !slices.Contains(p.Redact, loginspec.MemberName(at.Name)) {
				p.Redact = append(p.Redact, loginspec.MemberName(at.Name))
			}
		}
	}
	return nil
}

// checkLoginHosts returns an error unless each environment has a host for each token request.
func (p *Profile) checkLoginHosts() error {
	for i := range p.Logins {
		for _, t := range []*loginspec.TokenRequest{&p.Logins[i].TokenRequest, p.Logins[i].Refresh} {
			for j := range p.Environments {
				if e := &p.Environments[j]; t != nil && e.HostFor(t.Host, t.Path) == "" {
					return fmt.Errorf("login %s: the environment %s must list or replace the host %s", p.Logins[i].Name, e.Name, t.Host)
				}
			}
		}
	}
	return nil
}

// NeedsPerson reports whether a credential works only after a person has logged in.
func (p *Profile) NeedsPerson() bool { return len(p.Logins) > 0 && p.Logins[0].NeedsPerson() }

// LoginNamed returns a recipe of the profile, or nil.
func (p *Profile) LoginNamed(name string) *loginspec.Login {
	return syntax.Find(p.Logins, func(l *loginspec.Login) bool { return l.Name == name })
}

// loginWithToken returns the first recipe that issues a token, or nil.
func (p *Profile) loginWithToken(name string) *loginspec.Login {
	return syntax.Find(p.Logins, func(l *loginspec.Login) bool { _, issues := l.Tokens[name]; return issues })
}

// typeOfField returns the type of a secret field, or of a login's token.
func (p *Profile) typeOfField(name string) (t secretfield.Type, isKnown bool) {
	if t, isKnown = p.SecretFields[name]; !isKnown && p.loginWithToken(name) != nil {
		return secretfield.Text, true
	}
	return t, isKnown
}

// isTokenHeader reports whether a login's answer has a token in this header. Other responses can have new tokens there too.
func (p *Profile) isTokenHeader(name string) bool {
	isHeader := func(at wire.Place) bool { return at.Kind == wire.InHeader && strings.EqualFold(at.Name, name) }
	return slices.ContainsFunc(p.Logins, func(l loginspec.Login) bool { return syntax.HasValue(l.Tokens, isHeader) })
}

// Login returns the recipe whose tokens the request needs with this credential, or nil.
func (c *Call) Login(credential *secretfield.Fields) *loginspec.Login {
	if c.tokenCall != nil {
		return c.tokenCall.Login
	}
	if len(c.profile.Logins) == 0 || c.isUnsigned() {
		return nil
	}
	s, err := c.profile.schemeFor(c.request, credential)
	if err != nil {
		return nil // signing returns this error
	}
	return s.login
}

// TokenFileField is the field of a new lease that has the content of the client library's token file.
const TokenFileField = "token_file"

// addTokenStandIns adds a stand-in for each token to a lease's fields. A stand-in begins with the lease, so that the agent finds it.
// It stays the same for the lease's whole life, however often the real token changes.
func (p *Profile) addTokenStandIns(fields map[string][]byte, lease string, derive func(field string) [64]byte) {
	for i := range p.Logins {
		for name := range p.Logins[i].Tokens {
			secret := derive(name)
			fields[name] = []byte(lease + "0" + base32.StdEncoding.EncodeToString(secret[:20]))
		}
	}
}

// ShowLoginFields adapts a new lease's fields to what the bot's library needs. A library that logs in by itself needs no tokens.
func (p *Profile) ShowLoginFields(fields map[string][]byte) {
	for i := range p.Logins {
		l := &p.Logins[i]
		if l.TokenFile != "" {
			fields[TokenFileField] = syntax.Placeholder().ReplaceAllFunc([]byte(l.TokenFile),
				func(name []byte) []byte { return fields[string(name[1:len(name)-1])] })
		}
		if !l.NeedsPerson() {
			maps.DeleteFunc(fields, func(name string, _ []byte) bool { return l.Tokens[name] != wire.Place{} })
		}
	}
}

// tokenEndpoint classifies requests for stand-ins. They only read, because Warder decides about each use of a stand-in.
var tokenEndpoint = &Endpoint{Class: ClassRead}

// oauthRefusal is the form in which OAuth libraries show a message (RFC 6749, section 5.2). After invalid_grant, some would delete their tokens.
var oauthRefusal = refusalTemplate{Status: http.StatusBadRequest, Body: `{"error":"invalid_request","error_description":"{message}"}`}

func (p *Profile) isOAuthRequest(r *wire.Parsed) bool {
	call := loginspec.FindTokenCall(p.Logins, p.Environments, p.listedHost(r.Host), r)
	return call != nil && call.Login.Grant != loginspec.GrantPassword
}

// IsTokenRequest reports whether the request logs in, refreshes or logs out. The node answers it itself, see [LeasedCall.TokenCall].
func (c *Call) IsTokenRequest() bool { return c.tokenCall != nil }

// IsLogout reports whether a token request ends the bot's session. That must not end the login, which other bots share.
func (c *Call) IsLogout() bool { return c.tokenCall != nil && c.tokenCall.IsLogout }

// TokenCall returns the verified token request. Call it only if [Call.IsTokenRequest] reports true.
func (c LeasedCall) TokenCall() *loginspec.TokenCall { return c.tokenCall }
