package token

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
)

// A token's payload is the JSON of its [Claims]. Each set of claims has exactly one encoding: no spaces, no escapes, members in
// the order of the struct's fields. Other encodings are refused, so that two parsers cannot read a token differently, for example
// because of a duplicate member (RFC 8725, section 2.4).

// maxText is the maximum length of a string in a payload, in bytes.
const maxText = 255

// isJSONSafeText reports whether JSON can contain the text without escapes: at most maxText visible ASCII characters, without quotes
// and backslashes.
func isJSONSafeText(text string) bool {
	return len(text) <= maxText && !strings.ContainsFunc(text, func(c rune) bool { return c <= ' ' || c >= 0x7f || c == '"' || c == '\\' })
}

// validate returns an error that wraps ErrBadRequest if a token cannot have these claims.
func (c *Claims) validate() error {
	if c.Subject == (identity.Principal{}) || c.IssuedAt < 0 || c.NotBefore < 0 || c.Expires < 0 || c.Epoch > math.MaxInt64 {
		return fmt.Errorf("%w: the subject is missing, a time is before 1970, or the epoch is too large", ErrBadRequest)
	}
	if len(c.Grants) == 0 || len(c.Grants) > MaxGrants {
		return fmt.Errorf("%w: a token needs 1 to %d grants", ErrBadRequest, MaxGrants)
	}
	texts := append([]string{c.Issuer, c.Audience, c.ID, c.Binding.Certificate, c.Binding.Key, c.Origin.Issuer, c.Origin.Registration}, c.Ancestors...)
	for _, grant := range c.Grants {
		if len(grant.Actions) == 0 || len(grant.Actions) > maxActions || grant.Type != detailType {
			return fmt.Errorf("%w: a grant needs the type %q and 1 to %d actions", ErrBadRequest, detailType, maxActions)
		}
		texts = append(texts, grant.Resource.Type, grant.Resource.Namespace, grant.Resource.Name)
		texts = append(texts, grant.Actions...)
	}
	if slices.ContainsFunc(texts, func(text string) bool { return !isJSONSafeText(text) }) {
		return fmt.Errorf("%w: names in grants can have at most %d characters, all visible ASCII except quotes and backslashes", ErrBadRequest, maxText)
	}
	return nil
}

// encode returns the payload of a token with these claims, which must be valid.
func (c *Claims) encode() ([]byte, error) {
	var payload bytes.Buffer
	encoder := json.NewEncoder(&payload)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(c); err != nil {
		return nil, fmt.Errorf("encode a token's claims: %w", err)
	}
	return bytes.TrimSuffix(payload.Bytes(), []byte("\n")), nil
}

// decodePayload is the inverse of encode. It reports false if the payload is not exactly what encode returns for its claims.
func decodePayload(payload []byte) (Claims, bool) {
	var claims Claims
	if json.Unmarshal(payload, &claims) != nil || claims.validate() != nil {
		return Claims{}, false
	}
	again, err := claims.encode()
	if err != nil || !bytes.Equal(again, payload) {
		return Claims{}, false
	}
	return claims, true
}
