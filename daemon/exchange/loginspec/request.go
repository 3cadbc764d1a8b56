package loginspec

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
	"warder/internal/redact"
)

// The limits of a token's lifetime. A broker's answer outside them counts as the nearer limit.
const (
	minTokenLifetime = 10 * time.Second
	maxTokenLifetime = 365 * 24 * time.Hour
)

// maxPublic is the largest size of one public value of a login's answer, in bytes.
const maxPublic = 32 << 10

// TokenRequest is a POST request for tokens. Values can contain {field} and {refresh_token}.
type TokenRequest struct {
	TokenURL string            `yaml:"token_url"`
	Headers  map[string]string `yaml:"headers"`
	JSON     map[string]string `yaml:"json"`
	Form     map[string]string `yaml:"form"`

	Tokens    map[string]wire.Place `yaml:"tokens"`     // where the answer has each token
	ExpiresIn string                `yaml:"expires_in"` // the JSON pointer to the tokens' lifetime in seconds
	Public    []string              `yaml:"public"`     // JSON pointers to the other values that bots may see
	Account   string                `yaml:"account"`    // the JSON pointer to the login's account, which must be the credential's

	Host, Path   string `yaml:"-"`
	hasBasicAuth bool
}

func (t *TokenRequest) compile(p *Profile) error {
	rest, isHTTPS := strings.CutPrefix(t.TokenURL, "https://")
	t.Host, t.Path, _ = strings.Cut(rest, "/")
	if t.Path = "/" + t.Path; !isHTTPS || !slices.Contains(p.Hosts, t.Host) || wire.CheckPath(t.Path) != nil || strings.ContainsAny(t.Path, "?#") {
		return fmt.Errorf("token_url %q must consist of https://, one of the profile's hosts, and a path", t.TokenURL)
	}
	if t.Account != "" && (!p.NamesAccount || syntax.CheckJSONPointers([]string{t.Account}) != nil) {
		return errors.New("account must be a JSON pointer, and needs the profile's account_id")
	}
	if len(t.JSON) > 0 && len(t.Form) > 0 || len(t.Tokens) == 0 {
		return errors.New("tokens is required, and json and form exclude each other")
	}
	for name, value := range t.Headers {
		if !wire.ValidHeader(name, []string{value}) || wire.IsRefusedHeader(name) || wire.IsDroppedHeader(name) {
			return fmt.Errorf("invalid header %q", name)
		}
	}
	allowed := []string{RefreshToken}
	for name, fieldType := range p.SecretFields {
		if fieldType == secretfield.Text && !slices.Contains(slices.Concat(p.OneOf...), name) {
			allowed = append(allowed, name)
		}
	}
	if err := syntax.CheckPlaceholders(t.values(), allowed); err != nil {
		return err
	}
	pointers := t.publicPointers()
	for name, at := range t.Tokens {
		if at.Kind == wire.InJSON {
			pointers = append(pointers, at.Name)
		} else if at.Kind != wire.InHeader {
			return fmt.Errorf("the token %s must be at header:NAME or json:/POINTER", name)
		}
	}
	for i, pointer := range pointers {
		overlaps := func(other string) bool {
			return MemberName(other) == MemberName(pointer) || strings.HasPrefix(other, pointer+"/") || strings.HasPrefix(pointer, other+"/")
		}
		if !strings.HasPrefix(pointer, "/") || strings.ContainsAny(pointer, "*~") || MemberName(pointer) == "" || slices.ContainsFunc(pointers[:i], overlaps) {
			return fmt.Errorf("%q must be a JSON pointer of plain names that neither contains nor ends like another one", pointer)
		}
	}
	return nil
}

// values returns all templates of the request in one text.
func (t *TokenRequest) values() string {
	return strings.Join(slices.Concat(slices.Collect(maps.Values(t.Headers)), slices.Collect(maps.Values(t.JSON)), slices.Collect(maps.Values(t.Form))), " ")
}

func (t *TokenRequest) uses(field string) bool { return strings.Contains(t.values(), "{"+field+"}") }

func (t *TokenRequest) publicPointers() []string {
	if t.ExpiresIn == "" {
		return slices.Clone(t.Public)
	}
	return append(slices.Clone(t.Public), t.ExpiresIn)
}

// MemberName returns the last name in a JSON pointer.
func MemberName(pointer string) string { return pointer[strings.LastIndexByte(pointer, '/')+1:] }

// fillFields replaces each {name} in a template by that field.
func fillFields(template string, f *secretfield.Fields) string {
	return syntax.Placeholder().ReplaceAllStringFunc(template, func(name string) string { return f.Text(strings.Trim(name, "{}")) })
}

// TokenExchange is a request with which a node gets tokens. It contains secrets, and must not leave the node except to the broker.
type TokenExchange struct {
	wire.Request
	login    *Login
	template *TokenRequest
	fields   *secretfield.Fields
}

// Begin returns the request that begins a login. more has further parameters of its form, such as the authorization code.
func (l *Login) Begin(e *wire.Environment, credential *secretfield.Fields, more url.Values) TokenExchange {
	return l.exchange(&l.TokenRequest, e, credential, more)
}

// Renew returns the request that exchanges a refresh token. ok is false without such a token.
func (l *Login) Renew(e *wire.Environment, credential *secretfield.Fields, tokens map[string]string) (x TokenExchange, ok bool) {
	if l.Refresh == nil || tokens[RefreshToken] == "" {
		return x, false
	}
	return l.exchange(l.Refresh, e, credential.WithTokens(tokens), nil), true
}

func (l *Login) exchange(t *TokenRequest, e *wire.Environment, f *secretfield.Fields, more url.Values) TokenExchange {
	r := wire.Request{Method: http.MethodPost, URL: "https://" + e.HostFor(t.Host, t.Path) + t.Path, Header: http.Header{"Accept": {"application/json"}}}
	form, members := url.Values{}, map[string]string{}
	maps.Copy(form, more)
	for name, template := range t.Form {
		form.Set(name, fillFields(template, f))
	}
	for name, template := range t.JSON {
		members[name] = fillFields(template, f)
	}
	if len(members) > 0 {
		r.Body, _ = json.Marshal(members) // cannot fail for strings
		r.Header.Set("Content-Type", "application/json")
	} else if len(form) > 0 {
		r.Body = []byte(form.Encode())
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for name, value := range e.Headers {
		r.Header.Set(name, value)
	}
	for name, template := range t.Headers {
		r.Header.Set(name, fillFields(template, f))
	}
	if t.hasBasicAuth { // RFC 6749, section 2.3.1
		pair := url.QueryEscape(f.ClientID()) + ":" + url.QueryEscape(f.Text(clientSecretField))
		r.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(pair)))
	}
	return TokenExchange{r, l, t, f}
}

// TokenAnswer is what a broker has answered to a [TokenExchange].
type TokenAnswer struct {
	Tokens map[string]string
	// IsComplete reports whether Tokens has all tokens that schemes can use.
	IsComplete bool
	Lifetime   time.Duration
	// Public has the values that bots may see, by the last name in their pointers.
	Public map[string]json.RawMessage
	// ErrorCode is the broker's name for a refusal, such as invalid_grant, or "". It contains no secret.
	ErrorCode string
}

// ReadAnswer reads the broker's response.
func (x *TokenExchange) ReadAnswer(header http.Header, body []byte) TokenAnswer {
	root := wire.DecodeAnswer(body)
	a := TokenAnswer{Tokens: map[string]string{}, IsComplete: true, Lifetime: x.login.TokenLifetime, Public: map[string]json.RawMessage{}}
	for name, at := range x.template.Tokens {
		token := header.Get(at.Name)
		if at.Kind == wire.InJSON {
			token = wire.TextAt(root, at.Name)
		}
		if token != "" && wire.ValidHeader("Token", []string{token}) {
			a.Tokens[name] = token
		} else if name != RefreshToken {
			a.IsComplete = false
		}
	}
	if seconds, err := strconv.ParseFloat(wire.TextAt(root, x.template.ExpiresIn), 64); err == nil && seconds > 0 {
		a.Lifetime = max(minTokenLifetime, time.Duration(min(seconds, maxTokenLifetime.Seconds()))*time.Second)
	}
	var secrets redact.Set
	x.fields.AddSecretsTo(&secrets)
	x.fields.WithTokens(a.Tokens).AddSecretsTo(&secrets)
	for _, pointer := range x.template.publicPointers() {
		found, exists := wire.ValueAt(root, pointer)
		if text, err := json.Marshal(found); exists && err == nil && len(text) <= maxPublic && !secrets.Contains(text) {
			a.Public[MemberName(pointer)] = text
		}
	}
	for _, pointer := range []string{"/errorCode", "/error"} {
		if code := wire.TextAt(root, pointer); wire.IsSafeIdentifier(code) && !secrets.Contains([]byte(code)) {
			a.ErrorCode = code
		}
	}
	if at := x.template.Account; at != "" && a.IsComplete && wire.TextAt(root, at) != x.fields.Text(secretfield.AccountID) { // limits would read another account
		return TokenAnswer{ErrorCode: "account_id-is-not-the-default-account"}
	}
	return a
}
