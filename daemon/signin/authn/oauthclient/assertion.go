package oauthclient

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/proof"
)

// maxKeys is how many of an identity's keys can sign assertions. It bounds the work that a stranger can cause with one request.
const maxKeys = 8

func (a *Authenticator) byAssertion(ctx context.Context, presented *Evidence) (client, error) {
	assertion, err := proof.ParseAssertion(presented.Assertion)
	if err != nil {
		return client{}, err
	}
	oldestCA, err := a.Authority.OldestTrustedGeneration(ctx)
	if err != nil {
		return client{}, err
	}
	// If the client has no keys, verify with a random key. An unknown client then takes as long to refuse as a wrong signature.
	decoy, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return client{}, err
	}
	principal, _ := identity.ParsePrincipal(assertion.ClaimedClient()) // a malformed name is an unknown client
	known, _ := a.Identities.Lookup(principal)
	keys, ends := assertionKeys(known, oldestCA, a.Proofs.Clock())
	if len(keys) == 0 {
		keys = append(keys, decoy.Public())
	}
	signer, use, err := a.Proofs.VerifyAssertion(ctx, assertion, keys, presented.Audiences)
	if err != nil {
		return client{}, err
	}
	found := client{
		caller:  access.Caller{Identity: known, Method: "private-key-jwt", SignIn: identity.SignIn{Method: identity.MethodOAuth}},
		request: token.Request{NotAfter: ends[signer]}, uses: []proof.Use{use},
	}
	if presented.DPoP != nil {
		if found.request.Key, use, err = a.Proofs.VerifyDPoP(ctx, *presented.DPoP, ""); err != nil {
			return client{}, err
		}
		found.uses = append(found.uses, use)
	}
	return found, nil
}

// assertionKeys returns the identity's newest keys whose certificates would be accepted now, and when each certificate expires.
// It returns no keys for an operator. Otherwise an operator could use an assertion to avoid a policy that forbids ordinary certificates.
func assertionKeys(known registry.Identity, oldestCA uint64, now time.Time) (keys []crypto.PublicKey, ends []time.Time) {
	if known.State != registry.Enabled || known.Principal.Kind == identity.Operator {
		return nil, nil
	}
	for _, key := range slices.Backward(known.Keys) {
		if len(keys) == maxKeys || key.Authority < oldestCA || now.After(key.Ends) {
			continue
		}
		if public, err := parsePublicKey(key.Public); err == nil { // the field is optional in the record
			keys, ends = append(keys, public), append(ends, key.Ends)
		}
	}
	return keys, ends
}

func parsePublicKey(text string) (crypto.PublicKey, error) {
	der, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, err
	}
	return x509.ParsePKIXPublicKey(der)
}
