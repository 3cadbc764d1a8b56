package broker

import (
	"bytes"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
	"warder/internal/redact"
	"warder/internal/slicesx"
)

// Signed is a signed request that must stay hidden from the caller. [Signed.RedactSecrets] removes from the broker's response what would
// reveal it.
type Signed struct {
	wire.Request
	Class   Class // of the endpoint
	profile *Profile
	call    *Call
	hidden  []string    // the keys and signatures in the request
	secrets *redact.Set // of hidden; nil until it is needed
	at      time.Time

	tokens        []token // of the request and the response, also escaped
	hasFoundToken bool
}

// newSigned returns a signed request. placed are the keys and signatures that signing has written into it.
func newSigned(c *Call, r *wire.Parsed, placed []string) Signed {
	s := Signed{Request: r.ToRequest(), Class: c.Class(), profile: c.profile, call: c}
	for _, t := range c.tokens {
		s.addToken(t)
	}
	for _, text := range placed {
		if len(text) >= secretfield.MinHidden && isAlphanumeric(text) { // as most keys and signatures are
			s.addSecretToRedact(text)
			continue
		}
		decoded, err := url.QueryUnescape(text)
		if err != nil || strings.ContainsRune(text, '+') {
			decoded = text
		}
		s.addSecretToRedact(text)
		s.addSecretToRedact(decoded)
		// A header can contain several values, such as the key and the signature. A response can repeat one of them, and it can escape the
		// padding of base64.
		for part := range strings.FieldsFuncSeq(decoded, func(c rune) bool { return strings.ContainsRune(` ,:;="`, c) }) {
			if strings.Trim(part, "0123456789") != "" { // times and nonces are no secrets
				s.addSecretToRedact(part)
				s.addSecretToRedact(longestAlphanumericRun(part))
			}
		}
	}
	return s
}

func isAlphanumeric(text string) bool {
	return strings.Trim(text, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

// longestAlphanumericRun returns the longest part of a secret without punctuation. A response can escape punctuation in many ways, such as \u002B, %2b or
// &#43;, but not letters and digits. Words without digits can be plain English, so longestAlphanumericRun returns one only if the others are short.
func longestAlphanumericRun(secret string) string {
	longest, withDigit := "", ""
	for word := range strings.FieldsFuncSeq(secret, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }) {
		if len(word) > len(longest) {
			longest = word
		}
		if len(word) > len(withDigit) && strings.ContainsAny(word, "0123456789") {
			withDigit = word
		}
	}
	if len(withDigit) < secretfield.MinHidden {
		return longest
	}
	return withDigit
}

// addSecretToRedact adds a secret to those that RedactSecrets removes.
func (s *Signed) addSecretToRedact(secret string) {
	if len(secret) >= secretfield.MinHidden && !slices.Contains(s.hidden, secret) {
		s.hidden, s.secrets = append(s.hidden, secret), nil
	}
}

// secretSet returns the secrets that RedactSecrets removes.
func (s *Signed) secretSet() *redact.Set {
	if s.secrets == nil {
		s.secrets = &redact.Set{}
		for _, text := range s.hidden {
			s.secrets.Add(secretfield.ToRedact(text))
		}
	}
	return s.secrets
}

// RedactSecrets redacts a response body or header from the broker. It removes the request's keys and signatures.
// It also removes newly issued keys and tokens, which would let the caller bypass Warder.
func (s *Signed) RedactSecrets(text []byte) []byte {
	text = s.secretSet().Replace(s.putStandIns(text))
	if s.mayContainUnknownToken() { // the token's name and position differ between brokers
		text = longValue().ReplaceAll(text, []byte(`"`+secretfield.Removed+"${1}"))
	}
	return s.profile.RedactFields(text)
}

// RedactFields removes the values of the fields in Redact.
func (p *Profile) RedactFields(text []byte) []byte {
	for _, name := range p.Redact {
		if bytes.Contains(text, []byte(name)) {
			return p.redact.ReplaceAllFunc(text, func(field []byte) []byte {
				start := p.redact.FindSubmatch(field)[1]
				if isStandIn(string(field[len(start):])) {
					return field
				}
				return slices.Concat(start, []byte(secretfield.Removed))
			})
		}
	}
	return text
}

// IsSecretInName reports whether the name of a response's header contains one of the request's keys or signatures, or is that of
// a login's token. It ignores case, because parsers of HTTP change the case of names.
func (s *Signed) IsSecretInName(name string) bool {
	return s.secretSet().Contains([]byte(name)) || s.profile != nil && s.profile.isTokenHeader(name)
}

// RedactBody is [Signed.RedactSecrets] for the response's body. Newly issued tokens and keys cannot be located in a body that is not JSON.
// So RedactBody withholds such a body: some brokers write XML if the request asks for it.
func (s *Signed) RedactBody(body []byte) []byte {
	if (s.mayContainUnknownToken() || s.Class == ClassKeyManagement) && len(body) > 0 && !json.Valid(body) {
		return []byte(secretfield.Removed)
	}
	return s.RedactSecrets(body)
}

// longValue matches a JSON string that is long enough for a token, and what follows it. Names of members do not match.
var longValue = lazy.Regexp(`"(?:[^"\\\s]|\\[^"]){16,}(\\?"\s*(?:[^:\s]|$))`)

// Placement returns what the broker's response says about the request's orders.
func (s *Signed) Placement(status int, body []byte) trade.Placement {
	return s.profile.PlacementOf(s.call, status, body)
}

// compileRedact returns a regular expression that matches each field in Redact and its string value. It also matches in JSON nested within a string.
// The first group captures the text before the value.
func (p *Profile) compileRedact() *regexp.Regexp {
	names := slicesx.Map(p.Redact, regexp.QuoteMeta)
	return regexp.MustCompile(`((?i:"(?:` + strings.Join(names, "|") + `)"\s*:\s*"|\\"(?:` + strings.Join(names, "|") + `)\\"\s*:\s*\\"))(?:[^"\\]|\\[^"])*`)
}

// Call returns the call that was signed.
func (s *Signed) Call() *Call { return s.call }

// At returns the time of signing.
func (s *Signed) At() time.Time { return s.at }

// Secrets returns the request's keys and signatures. Callers must not modify them.
func (s *Signed) Secrets() []string { return s.hidden }

const (
	// keptSecrets is how many secrets a connection never forgets, besides its tokens. Those of the login come first.
	keptSecrets = 32
	// secretLife is how long a connection looks for a later secret, such as a message's signature, in the broker's frames.
	secretLife = time.Minute
	// maxSecrets bounds the secrets of one connection.
	maxSecrets = 16384
)

// StreamSecrets are the keys, signatures and tokens that a broker's frames could repeat. It is safe for concurrent use.
type StreamSecrets struct {
	mu    sync.Mutex
	set   redact.Set // guarded by mu, like swept
	swept time.Time
}

// Add adds the secrets in a signed message.
func (s *StreamSecrets) Add(signed *Signed) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := signed.at
	if now.Sub(s.swept).Abs() > secretLife/4 {
		s.swept = now
		s.set.Sweep(now)
	}
	if len(signed.hidden) > 0 && s.set.Len() >= maxSecrets {
		return wire.Malformedf("the connection has sent too many signed messages in a minute")
	}
	for _, token := range signed.tokens { // they outlive any signature
		s.set.Add(redact.Secret{Text: token.real, Replacement: token.standIn, MayBeEncoded: true})
	}
	for _, text := range signed.hidden {
		secret := secretfield.ToRedact(text)
		if s.set.Len() >= keptSecrets {
			secret.Expires, secret.MayBeEncoded = now.Add(secretLife), false
		}
		s.set.Add(secret)
	}
	return nil
}

// Remove returns the frame's data without the secrets. A binary frame keeps its length, because its format can state lengths.
func (s *StreamSecrets) Remove(f framing.Frame) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.IsBinary {
		return s.set.Blank(f.Data)
	}
	return s.set.Replace(f.Data)
}
