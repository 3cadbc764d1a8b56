package stubexchange

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// LoginRules describe an authorization server.
type LoginRules struct {
	RedirectURL string // that the client has registered
	// NeedsBasicAuth means that the client's ID and secret must be in the header Authorization.
	NeedsBasicAuth bool
	// Rotates means that each refresh token works once. A second use ends the whole login (RFC 9700, section 4.14.2).
	Rotates       bool
	TokenLifetime time.Duration
	IdleLifetime  time.Duration // of a refresh token; 0 for no limit
	Lifetime      time.Duration // of a login; 0 for no limit
	// DeadTokenError replaces invalid_grant for a refresh token that no longer works.
	DeadTokenError string
}

// loginRules returns the rules of an exchange's authorization server.
func loginRules(exchange string) LoginRules {
	switch exchange {
	case "schwab": // schwab-py.readthedocs.io, "Authentication and Client Creation"
		return LoginRules{
			RedirectURL: "https://127.0.0.1:8182", NeedsBasicAuth: true, TokenLifetime: 30 * time.Minute, Lifetime: 7 * 24 * time.Hour,
			DeadTokenError: "unsupported_token_type", // as its users report
		}
	case "ig": // version 3 of /session, as the library trading-ig uses it
		return LoginRules{Rotates: true, TokenLifetime: time.Minute, IdleLifetime: 10 * time.Minute}
	}
	// api.tradestation.com/docs/fundamentals/authentication/refresh-tokens, for a key with rotating tokens
	return LoginRules{RedirectURL: "http://localhost:3000", Rotates: true, TokenLifetime: 20 * time.Minute, IdleLifetime: 30 * time.Minute, Lifetime: 24 * time.Hour}
}

// sessionLifetime is how long IG's tokens CST and X-SECURITY-TOKEN work.
const sessionLifetime = 6 * time.Hour

// LoginCounts says what an authorization server has done.
type LoginCounts struct {
	Logins, Refreshes int // that have succeeded
	Reuses            int // of a refresh token that works once
	Refusals          int
}

// Logins is an exchange's authorization server. The client's ID and secret are the key's. A password login has the key's passphrase as its
// user name, and the key's secret as its password. It is safe for concurrent use.
type Logins struct {
	mu       sync.Mutex
	rules    LoginRules
	counts   LoginCounts
	codes    map[string]url.Values // the requests that got them
	access   map[string]*issuedToken
	refresh  map[string]*issuedToken
	sessions map[[2]string]time.Time // the end of each pair of CST and X-SECURITY-TOKEN
	issued   []string
}

type login struct {
	began     time.Time
	isRevoked bool
}

type issuedToken struct {
	*login
	issued time.Time
	isUsed bool
}

// Logins returns the authorization server of the exchange with this profile name.
func (s *Server) Logins(exchange string) *Logins {
	found, _ := s.logins.LoadOrStore(exchange, &Logins{
		rules: loginRules(exchange), codes: map[string]url.Values{}, access: map[string]*issuedToken{}, refresh: map[string]*issuedToken{}, sessions: map[[2]string]time.Time{},
	})
	return found.(*Logins)
}

// ChangeRules changes how the server behaves.
func (l *Logins) ChangeRules(change func(*LoginRules)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.rules)
}

// Counts returns what the server has done so far.
func (l *Logins) Counts() LoginCounts {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.counts
}

// Tokens returns all tokens that the server has issued.
func (l *Logins) Tokens() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.issued)
}

// EndAccessTokens ends all tokens before their time, except the refresh tokens.
func (l *Logins) EndAccessTokens() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.access)
	clear(l.sessions)
}

// Authorize acts as a person who opens an address and consents. It returns the address to which the browser is sent.
func (l *Logins) Authorize(address string) (redirect string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	page, err := url.Parse(address)
	if err != nil {
		return "", err
	}
	query := page.Query()
	switch {
	case query.Get("redirect_uri") != l.rules.RedirectURL:
		return "", errors.New("the redirect_uri is not registered")
	case query.Get("response_type") != "code" || query.Get("code_challenge_method") != "S256" || len(query.Get("code_challenge")) != 43:
		return "", errors.New("only codes with a challenge of the method S256 are issued")
	}
	code := "code." + rand.Text() + "@" // Schwab's codes end with a character that must be escaped
	l.codes[code] = query
	return l.rules.RedirectURL + "?" + url.Values{"code": {code}, "state": {query.Get("state")}}.Encode(), nil
}

// Issue returns the access token of a new login, for tests without a browser.
func (l *Logins) Issue() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.begin()["access_token"].(string)
}

// Accepts reports whether a request has a valid bearer token, or a valid pair of CST and X-SECURITY-TOKEN.
func (l *Logins) Accepts(r *Request) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if text, isBearer := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); isBearer {
		token := l.access[text]
		return token != nil && !token.isRevoked && time.Since(token.issued) < l.rules.TokenLifetime
	}
	return time.Now().Before(l.sessions[[2]string{r.Header.Get("CST"), r.Header.Get("X-SECURITY-TOKEN")}])
}

// ServeToken answers at the token endpoint of OAuth 2.0 (RFC 6749, section 3.2).
func (l *Logins) ServeToken(key Key, r *Request) Response {
	l.mu.Lock()
	defer l.mu.Unlock()
	form, err := url.ParseQuery(r.Body)
	if err != nil || r.Method != http.MethodPost || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		return l.refuse(http.StatusBadRequest, "error", "invalid_request")
	}
	id, secret, hasBasicAuth := (&http.Request{Header: r.Header}).BasicAuth()
	id, _ = url.QueryUnescape(id)
	secret, _ = url.QueryUnescape(secret)
	if !hasBasicAuth && !l.rules.NeedsBasicAuth {
		id, secret = form.Get("client_id"), form.Get("client_secret")
	}
	if id != key.ID || secret != key.Secret {
		return l.refuse(http.StatusUnauthorized, "error", "invalid_client")
	}
	var tokens object
	switch form.Get("grant_type") {
	case "authorization_code":
		request, challenge := l.codes[form.Get("code")], sha256.Sum256([]byte(form.Get("code_verifier")))
		delete(l.codes, form.Get("code"))
		if request.Get("client_id") == id && request.Get("redirect_uri") == form.Get("redirect_uri") &&
			request.Get("code_challenge") == base64.RawURLEncoding.EncodeToString(challenge[:]) {
			tokens = l.begin()
			tokens["id_token"] = l.newToken()
		}
	case "client_credentials":
		tokens = l.begin()
		delete(tokens, "refresh_token")
	case "refresh_token":
		if tokens = l.renew(form.Get("refresh_token")); tokens == nil && l.rules.DeadTokenError != "" {
			return l.refuse(http.StatusBadRequest, "error", l.rules.DeadTokenError)
		}
	default:
		return l.refuse(http.StatusBadRequest, "error", "unsupported_grant_type")
	}
	if tokens == nil {
		return l.refuse(http.StatusBadRequest, "error", "invalid_grant")
	}
	return Response{http.StatusOK, tokens}
}

// ServeSession answers IG's POST /session and POST /session/refresh-token.
func (l *Logins) ServeSession(key Key, r *Request) Response {
	l.mu.Lock()
	defer l.mu.Unlock()
	var body map[string]any
	if r.Header.Get("X-IG-API-KEY") != key.ID {
		return l.refuse(http.StatusForbidden, "errorCode", "error.security.api-key-invalid")
	}
	if json.Unmarshal([]byte(r.Body), &body) != nil || r.Method != http.MethodPost {
		return l.refuse(http.StatusBadRequest, "errorCode", "invalid.input")
	}
	withSecondsAsText := func(tokens object) object {
		tokens["expires_in"] = strconv.Itoa(tokens["expires_in"].(int))
		return tokens
	}
	if token, _ := body["refresh_token"].(string); strings.HasSuffix(r.Path, "/refresh-token") {
		if tokens := l.renew(token); tokens != nil {
			return Response{http.StatusOK, withSecondsAsText(tokens)}
		}
		return l.refuse(http.StatusUnauthorized, "errorCode", "error.security.oauth-token-invalid")
	}
	if body["identifier"] != key.Passphrase || body["password"] != key.Secret {
		return l.refuse(http.StatusUnauthorized, "errorCode", "error.security.invalid-details")
	}
	if r.Header.Get("Version") == "3" {
		return Response{http.StatusOK, object{"accountId": "ABC12", "clientId": "100000001", "timezoneOffset": 0, "oauthToken": withSecondsAsText(l.begin())}}
	}
	l.counts.Logins++
	pair := [2]string{l.newToken(), l.newToken()}
	l.sessions[pair] = time.Now().Add(sessionLifetime)
	return Response{http.StatusOK, withHeader{
		http.Header{"Cst": {pair[0]}, "X-Security-Token": {pair[1]}},
		object{"accountType": "CFD", "currentAccountId": "ABC12", "clientId": "100000001", "currencyIsoCode": "USD", "timezoneOffset": 0, "dealingEnabled": true},
	}}
}

// withHeader is the body of a response that has headers of its own.
type withHeader struct {
	header http.Header
	body   any
}

// Encode returns the headers and the body of a response, for tests without a connection.
func (r Response) Encode() (http.Header, []byte) {
	if own, hasHeader := r.Body.(withHeader); hasHeader {
		return own.header, mustMarshalJSON(own.body)
	}
	return nil, mustMarshalJSON(r.Body)
}

func (l *Logins) refuse(status int, member, code string) Response {
	l.counts.Refusals++
	return Response{status, object{member: code}}
}

func (l *Logins) newToken() string {
	l.issued = append(l.issued, "real."+rand.Text())
	return l.issued[len(l.issued)-1]
}

func (l *Logins) begin() object {
	l.counts.Logins++
	return l.issue(&login{began: time.Now()}, "")
}

// issue returns a new access token, and a new refresh token unless one is given.
func (l *Logins) issue(of *login, refresh string) object {
	access := l.newToken()
	l.access[access] = &issuedToken{login: of, issued: time.Now()}
	if refresh == "" {
		refresh = l.newToken()
	}
	l.refresh[refresh] = &issuedToken{login: of, issued: time.Now()}
	return object{"access_token": access, "refresh_token": refresh, "token_type": "Bearer", "scope": "api", "expires_in": int(l.rules.TokenLifetime.Seconds())}
}

// renew returns nil if it refuses the refresh token.
func (l *Logins) renew(refresh string) object {
	token := l.refresh[refresh]
	isOver := func(since time.Time, limit time.Duration) bool { return limit > 0 && time.Since(since) >= limit }
	if token != nil && token.isUsed {
		l.counts.Reuses++
		token.isRevoked = true
	}
	if token == nil || token.isRevoked || isOver(token.issued, l.rules.IdleLifetime) || isOver(token.began, l.rules.Lifetime) {
		return nil
	}
	l.counts.Refreshes++
	if token.isUsed = l.rules.Rotates; token.isUsed {
		refresh = ""
	}
	return l.issue(token.login, refresh)
}
