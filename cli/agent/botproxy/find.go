package botproxy

import (
	"encoding/base64"
	"net/http"
	"strings"

	"warder/internal/lazy"
)

var (
	// encodedPattern matches text that may be a lease in standard or URL-safe base64.
	encodedPattern = lazy.Regexp(`[A-Za-z0-9+/_-]{68,}`)
	// unescape removes JSON and form escaping from base64 text. It also converts URL-safe base64 to standard base64.
	unescape = strings.NewReplacer(`\/`, "/", "%2B", "+", "%2b", "+", "%2F", "/", "%2f", "/", "-", "+", "_", "/")
)

// A lease consists of a prefix and base32 digits.
const (
	leasePrefix    = "WARDERLEASE"
	base32Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
	minLeaseDigits = 40
	maxLeaseDigits = 600
)

// findLease returns the lease with which a request is signed, or "" if it has none. Depending on the broker, the lease is in the URL, in a
// header or in the body, and sometimes in text that is encoded in base64, for example in a JSON Web Token.
func findLease(url string, header http.Header, body []byte) string {
	texts := []string{url, string(body)}
	for _, values := range header {
		texts = append(texts, values...)
	}
	for _, find := range []func(string) string{findPlainLease, findEncodedLease} {
		for _, text := range texts {
			if lease := find(text); lease != "" {
				return lease
			}
		}
	}
	return ""
}

// findPlainLease returns the first lease in a text, or "".
func findPlainLease(text string) string {
	for {
		_, encoded, found := strings.Cut(text, leasePrefix)
		if !found {
			return ""
		}
		text = strings.TrimLeft(encoded, base32Alphabet)
		if length := len(encoded) - len(text); length >= minLeaseDigits {
			return leasePrefix + encoded[:min(length, maxLeaseDigits)]
		}
	}
}

func findEncodedLease(text string) string {
	for _, encoded := range encodedPattern().FindAllString(unescape.Replace(text), -1) {
		// The matched text may start with characters that precede the base64 data, such as a part of the URL path.
		for skip := range 4 {
			part := encoded[skip:]
			if len(part)%4 == 1 {
				part = part[:len(part)-1]
			}
			decoded, err := base64.RawStdEncoding.DecodeString(part)
			if err != nil {
				continue
			}
			if lease := findPlainLease(string(decoded)); lease != "" {
				return lease
			}
		}
	}
	return ""
}
