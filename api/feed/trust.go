package feed

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// Trust has what verifies the tokens of one namespace. Its JSON is also a JWK set (RFC 7517). It is not signed: fetch it from a node over TLS.
type Trust struct {
	Issuer    string            `json:"issuer"`
	Namespace string            `json:"namespace"`
	Time      time.Time         `json:"time"` // it has every revocation up to about this time
	Keys      []jose.JSONWebKey `json:"keys"`
	Revoked   []string          `json:"revoked"` // the IDs and series of tokens, sorted
	// Held has those entries of Revoked that belong to suspended devices. They leave both lists when the device is resumed.
	Held []string `json:"held,omitempty"`
}

// TrustPath returns the path under which nodes publish a namespace's Trust.
func TrustPath(namespace string) string { return "/delegation/" + namespace }

// ParseTrust parses a Trust's JSON.
func ParseTrust(text []byte) (*Trust, error) {
	t := &Trust{}
	if err := json.Unmarshal(text, t); err != nil {
		return nil, fmt.Errorf("parse the trust: %w", err)
	}
	if t.Issuer == "" || t.Namespace == "" || t.Time.IsZero() || len(t.Keys) == 0 || t.Revoked == nil {
		return nil, errors.New("the trust lacks its issuer, namespace, time, keys or revocations")
	}
	slices.Sort(t.Revoked)
	slices.Sort(t.Held)
	return t, nil
}

// VerifyToken checks the signature, issuer, namespace and revocation of a JWT or CWT. The caller checks its purpose and its times.
func (t *Trust) VerifyToken(text string) (Token, error) {
	signed, err := parseToken(text)
	if err != nil {
		return Token{}, err
	}
	_, name, _ := strings.Cut(signed.Subject, ":")
	switch at := slices.IndexFunc(t.Keys, func(key jose.JSONWebKey) bool { return key.KeyID == signed.keyID }); {
	case at < 0:
		return Token{}, fmt.Errorf("%w: the trust does not have its key; fetch the trust again", ErrToken)
	case signed.verify(t.Keys[at].Key) != nil:
		return Token{}, fmt.Errorf("%w: its signature is wrong", ErrToken)
	case signed.Issuer != t.Issuer || !strings.HasPrefix(name, t.Namespace+"/"):
		return Token{}, fmt.Errorf("%w: %s is not in the namespace %s of %s", ErrToken, signed.Subject, t.Namespace, t.Issuer)
	}
	return signed.Token, t.checkNotRevoked(signed.Token)
}

// hasKeysOf reports whether the trust has all keys of another one. A restore of the cluster can lose any key, not only the oldest.
func (t *Trust) hasKeysOf(other *Trust) bool {
	for _, key := range other.Keys {
		if !slices.ContainsFunc(t.Keys, func(own jose.JSONWebKey) bool { return own.KeyID == key.KeyID }) {
			return false
		}
	}
	return true
}

// errHeld is the one refusal of a token that a later trust can lift.
var errHeld = fmt.Errorf("%w, until its device is resumed", ErrRevoked)

func (t *Trust) checkNotRevoked(token Token) error {
	for _, id := range []string{token.ID, token.Series} {
		if _, isHeld := slices.BinarySearch(t.Held, id); isHeld {
			return fmt.Errorf("%w: %s of %s", errHeld, token.ID, token.Subject)
		}
		if _, found := slices.BinarySearch(t.Revoked, id); found {
			return fmt.Errorf("%w: %s of %s", ErrRevoked, token.ID, token.Subject)
		}
	}
	return nil
}
