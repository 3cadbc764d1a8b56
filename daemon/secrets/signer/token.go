package signer

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/base/identity"
	"warder/internal/lazy"
)

// issuerURL has one spelling for each address, because verifiers compare it as a text (OpenID Connect Discovery, section 4.3).
var issuerURL = lazy.Regexp(`^https://[a-z0-9]+([.-]+[a-z0-9]+)*(:[1-9][0-9]{0,4})?(/[\w~-][\w.~-]*)*$`)

// Check returns an error that wraps [ErrInvalid] if no signer can have the settings.
func (s Settings) Check() error {
	switch {
	case s.IsSSH == (s.IssuerURL != ""):
		return fmt.Errorf("%w: a signer needs either issuer_url or ssh", ErrInvalid)
	case !s.IsSSH && !issuerURL().MatchString(s.IssuerURL):
		return fmt.Errorf("%w: write the issuer's URL as in https://id.example.com/shop, with the host in lower case, "+
			"and without a query or a final slash", ErrInvalid)
	}
	return nil
}

// SignToken returns a JWT-SVID that is also an ID token. It has no claim jti, because Anthropic would then accept it only once.
func (s *Signer) SignToken(subject, audience string, l Lifetime) (token string, expires time.Time, err error) {
	l.TTL = min(l.TTL, time.Hour-backdating) // verifiers measure the lifetime from iat
	private, from, until, err := s.begin(false, l)
	if err != nil {
		return "", expires, err
	}
	claims, err := json.Marshal(map[string]any{"iss": s.IssuerURL, "sub": subject, "aud": audience, "iat": from, "nbf": from, "exp": until})
	if err != nil {
		return "", expires, err
	}
	signing, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: s.Active().jwk(private)}, new(jose.SignerOptions).WithType("JWT"))
	if err != nil {
		return "", expires, err
	}
	signed, err := signing.Sign(claims)
	if err != nil {
		return "", expires, err
	}
	token, err = signed.CompactSerialize()
	return token, time.Unix(until, 0), err
}

func (k Key) jwk(key any) jose.JSONWebKey {
	return jose.JSONWebKey{Key: key, KeyID: identity.FederatedKeyPrefix + k.ID, Algorithm: string(jose.RS256), Use: "sig"}
}

// ExportIssuer returns the discovery document and the key set.
func (s *Signer) ExportIssuer() (discovery, keys string, err error) {
	if err := s.checkConfirmed(); err != nil {
		return "", "", err
	}
	set := jose.JSONWebKeySet{Keys: []jose.JSONWebKey{}}
	for _, k := range s.Keys {
		private, err := k.parse()
		if err != nil {
			return "", "", err
		}
		set.Keys = append(set.Keys, k.jwk(private.Public()))
	}
	document, err := json.MarshalIndent(map[string]any{
		"issuer":                                s.IssuerURL,
		"jwks_uri":                              s.IssuerURL + "/jwks.json",
		"response_types_supported":              []string{"id_token"},
		"subject_types_supported":               []string{"public"},
		"id_token_signing_alg_values_supported": []string{string(jose.RS256)},
		"claims_supported":                      []string{"iss", "sub", "aud", "iat", "nbf", "exp"},
	}, "", "  ")
	encoded, setErr := json.MarshalIndent(set, "", "  ")
	return string(document) + "\n", string(encoded) + "\n", errors.Join(err, setErr)
}
