package secretfield

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"warder/daemon/exchange/framing"
	"warder/internal/lazy"
	"warder/internal/usertext"
)

// ExtractPassphrase is for a value that the user has chosen. Any character can belong to it, so quotes are ambiguous.
func ExtractPassphrase(text []byte) ([]byte, error) {
	value, isQuoted := usertext.Unquote(usertext.Trim(text))
	if _, isQuotedTwice := usertext.Unquote(value); isQuoted && !isQuotedTwice {
		return nil, errors.New("the value is in quotes; remove them, or add a second pair if they belong to it")
	}
	return slices.Clone(value), usertext.Check(text)
}

// namedValue matches the start of a line such as BINANCE_SECRET=abc, or "API Key: abc". A value in base64 has "=" only at its end.
var namedValue = lazy.Regexp(`(?i)^[\w ]*(key|secret|token)\w*\s*[=:]\s*[^=\s]`)

// ExtractKey is for a value that the exchange or openssl has generated. misplacedPEM returns the error for a PEM block in a field of another type.
func ExtractKey(name string, t Type, text []byte, misplacedPEM func() error) ([]byte, error) {
	if err := usertext.Check(text); err != nil {
		return nil, err
	}
	value := usertext.Trim(text)
	if bytes.HasPrefix(value, []byte("{")) {
		var err error
		if value, err = fromKeyFile(name, value); err != nil {
			return nil, err
		}
		defer clear(value)
	}
	value, _ = usertext.Unquote(value)
	value = usertext.Trim(value)
	switch {
	case t.IsPEM():
		return findPrivateKey(value)
	case pemBlock().Match(value):
		return nil, misplacedPEM()
	case namedValue().Match(value):
		return nil, errors.New("the value begins with a name, as in NAME=VALUE; give the value alone")
	case bytes.ContainsAny(value, `"“”„‘’`) || bytes.HasPrefix(value, []byte("'")) || bytes.HasSuffix(value, []byte("'")):
		return nil, errors.New("the value has a stray quote; give the value alone")
	case bytes.ContainsFunc(value, func(r rune) bool { return unicode.Is(unicode.Cf, r) }):
		return nil, errors.New("the value contains an invisible character; copy it again")
	case t != Text:
		return bytes.Join(bytes.Fields(value), nil), nil // base64 may be wrapped
	}
	return slices.Clone(value), nil
}

// fromKeyFile returns a field from the JSON file that Coinbase offers for download. It has "name" or "id", and "privateKey".
func fromKeyFile(name string, text []byte) ([]byte, error) {
	var file struct{ Name, ID, PrivateKey string }
	if err := json.Unmarshal(text, &file); err != nil || file.PrivateKey == "" || file.Name+file.ID == "" {
		return nil, errors.New(`the value looks like JSON, but not like a key file with "name" and "privateKey"; give the value alone`)
	}
	if name == APIKey {
		return []byte(cmp.Or(file.Name, file.ID)), nil
	}
	return []byte(file.PrivateKey), nil
}

// pemBlock matches a block of RFC 7468, also if it is indented or has lost its line ends.
var pemBlock = lazy.Regexp(`(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END [A-Z0-9 ]+-----`)

// pemSpace matches white space, and line ends as JSON and .env files escape them.
var pemSpace = lazy.Regexp(`\\+[nr]|[\s\p{Z}]`)

// findPrivateKey returns the only private key in a text as one PEM block. It ignores other blocks, such as the parameters that
// "openssl ecparam -genkey" writes. It also accepts the base64 of a block without its first and last line.
func findPrivateKey(text []byte) ([]byte, error) {
	var body []byte
	var labels string
	keys := 0
	for _, block := range pemBlock().FindAllSubmatch(text, -1) {
		if labels += string(block[1]) + "\n"; bytes.HasSuffix(block[1], []byte("PRIVATE KEY")) {
			body, keys = block[2], keys+1
		}
	}
	switch {
	case keys > 1:
		return nil, fmt.Errorf("the value has %d private keys; give only one", keys)
	case strings.Contains(labels, "ENCRYPTED") || bytes.Contains(body, []byte("Proc-Type:")):
		return nil, errors.New("the key is encrypted; decrypt it first with: openssl pkey -in FILE")
	case strings.Contains(labels, "OPENSSH"):
		return nil, errors.New("the key is in the format of OpenSSH; give one in the format that openssl genpkey writes")
	case keys == 0 && strings.Contains(labels, "PUBLIC KEY"), bytes.HasPrefix(text, []byte("ssh-")):
		return nil, errPublicKey
	case keys == 0 && strings.Contains(labels, "CERTIFICATE"):
		return nil, errors.New("the value is a certificate; give the private key")
	case keys == 0 && bytes.Count(text, []byte("-----BEGIN")) > strings.Count(labels, "\n"):
		return nil, errors.New("the key is incomplete: its line -----END is missing")
	case keys == 0:
		body = text
	}
	encoded := pemSpace().ReplaceAll(body, nil)
	defer clear(encoded)
	der, err := base64.StdEncoding.AppendDecode(nil, encoded)
	defer clear(der)
	if label := PrivateKeyType(der); err == nil && label != "" {
		return EncodePEM(label, der), nil
	}
	if _, err := x509.ParsePKIXPublicKey(der); err == nil {
		return nil, errPublicKey
	}
	if keys == 0 {
		return nil, errors.New("the value must be a private key in PEM format, which begins with a line such as -----BEGIN PRIVATE KEY-----")
	}
	return nil, errors.New("the private key is damaged, or its algorithm or curve is not supported")
}

var errPublicKey = errors.New("the value is a public key; the exchange gets that one, and Warder needs the private key")

// PrivateKeyType returns the type of the PEM block for a private key in DER, or "" if der is none.
func PrivateKeyType(der []byte) string {
	for _, label := range []string{"PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY"} {
		if _, err := parsePrivateKey(label, der); err == nil {
			return label
		}
	}
	return ""
}

// ExtractSession is ExtractKey for a session that a person has copied from a browser.
func ExtractSession(text []byte) ([]byte, error) {
	if err := usertext.Check(text); err != nil {
		return nil, err
	}
	value := usertext.Trim(text)
	if last := len(value) - 1; last > 0 && value[0] == value[last] && (value[0] == '"' || value[0] == '\'') {
		value = value[1:last]
	}
	session, ok := sessionInLogin(value)
	if !ok {
		return nil, errors.New(`the value has no readable session; copy the whole message that begins with 42["auth",{"session":`)
	}
	return session, nil
}

// sessionInLogin returns a copy of the session in what a person has copied from a browser: the session itself, the session with the escapes
// of JSON, or the whole event 42["auth",{"session":"…"}].
func sessionInLogin(text []byte) ([]byte, bool) {
	var login struct{ Session string }
	if list, isEvent := bytes.CutPrefix(text, []byte(framing.SocketIOEvent+"[")); isEvent {
		p, ok := framing.ParseSocketIOEvent(slices.Concat([]byte("["), list))
		ok = ok && json.Unmarshal(p.Data, &login) == nil && login.Session != ""
		return []byte(login.Session), ok
	}
	if bytes.Contains(text, []byte(`\"`)) {
		err := json.Unmarshal(slices.Concat([]byte(`"`), text, []byte(`"`)), &login.Session)
		return []byte(login.Session), err == nil
	}
	return slices.Clone(text), true
}
