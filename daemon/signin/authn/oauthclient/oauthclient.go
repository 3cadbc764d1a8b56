// Package oauthclient authenticates clients at the OAuth endpoints. The way in which a client authenticates decides what its token is bound to:
//
//	client certificate (RFC 8705)            that certificate
//	client assertion (RFC 7523)              a DPoP key
//	token of a registered issuer (RFC 8693)  a DPoP key
//
// A client that presents a certificate never gets a DPoP token.
// Such a token would outlive the certificate's session, and policies could not see how the client signed in.
package oauthclient

import (
	"context"
	"crypto/sha256"
	"fmt"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/proof"
	"warder/keystore/kv"
)

const method = "oauth-client"

// Evidence is what a client presents. Authenticate uses IssuerToken if that field is set, or else Assertion, or else Connection.
type Evidence struct {
	IssuerToken string
	Assertion   string
	Connection  access.Evidence
	// ClientID is the issuer's name for an IssuerToken. Otherwise it is the client's identity, or empty.
	ClientID string
	// Audiences are the names that an assertion can use for this server.
	Audiences []string
	// DPoP is nil unless the client asks for a token.
	DPoP *proof.DPoP

	accepted client // set by Authenticate
}

// client is an authenticated client.
type client struct {
	caller    access.Caller
	request   token.Request
	uses      []proof.Use
	exchanged *issuer.Verified // nil without an IssuerToken
}

// Method implements access.Evidence.
func (e *Evidence) Method() string { return method }

// Verified implements access.Evidence.
func (e *Evidence) Verified() bool { return false }

// TokenRequest returns the subject, the binding and the latest expiry time of a token for the authenticated client.
func (e *Evidence) TokenRequest() token.Request { return e.accepted.request }

// Authenticator authenticates OAuth clients. Every field is required. It is safe for concurrent use.
type Authenticator struct {
	Certificates access.Authenticator
	Proofs       *proof.Verifier
	Identities   token.Identities
	Authority    *pki.Authority
	Issuers      *issuer.Store
	DB           *kv.DB
}

var _ access.SingleUseAuthenticator = (*Authenticator)(nil)

// Method implements access.Authenticator.
func (a *Authenticator) Method() string { return method }

// Proves implements access.Authenticator.
func (a *Authenticator) Proves() access.CallerKind { return access.Registered }

// Authenticate implements access.Authenticator.
func (a *Authenticator) Authenticate(ctx context.Context, evidence access.Evidence) (access.Caller, error) {
	presented, ok := evidence.(*Evidence)
	if !ok {
		return access.Caller{}, access.ErrUnauthenticated
	}
	authenticate := a.byCertificate
	switch {
	case presented.IssuerToken != "":
		authenticate = a.byIssuerToken
	case presented.Assertion != "":
		authenticate = a.byAssertion
	}
	found, err := authenticate(ctx, presented)
	if err != nil {
		return access.Caller{}, err
	}
	if own := found.caller.Principal.String(); found.exchanged == nil && presented.ClientID != "" && presented.ClientID != own {
		return found.caller, fmt.Errorf("%w: they belong to %s", access.ErrClientID, own)
	}
	found.request.Subject = found.caller.Identity
	presented.accepted = found
	return found.caller, nil
}

func (a *Authenticator) byCertificate(ctx context.Context, presented *Evidence) (client, error) {
	caller, err := a.Certificates.Authenticate(ctx, presented.Connection)
	if err != nil {
		return client{}, err
	}
	return client{caller: caller, request: token.Request{Certificate: caller.CertificateHash, NotAfter: caller.Certificate.NotAfter}}, nil
}

func (a *Authenticator) byIssuerToken(ctx context.Context, presented *Evidence) (client, error) {
	id, err := issuer.ParseID(presented.ClientID)
	if err != nil {
		return client{}, fmt.Errorf("%w: it must name the issuer of the subject token, as NAMESPACE/NAME", access.ErrClientID)
	}
	thumbprint, use, err := a.Proofs.VerifyDPoP(ctx, *presented.DPoP, "")
	if err != nil {
		return client{}, err
	}
	verified, err := a.Issuers.VerifyToken(ctx, id, presented.IssuerToken, sha256.Sum256([]byte(thumbprint)))
	if err != nil {
		return client{}, err
	}
	return client{
		caller:  access.Caller{Identity: verified.Identity, Method: "issuer-token", SignIn: verified.SignIn},
		request: token.Request{Key: thumbprint, NotAfter: verified.NotAfter(), Origin: verified.Origin()},
		uses:    []proof.Use{use}, exchanged: verified,
	}, nil
}

// Consume implements access.SingleUseAuthenticator. It writes nothing for a client certificate.
func (a *Authenticator) Consume(ctx context.Context, evidence access.Evidence) error {
	accepted := evidence.(*Evidence).accepted
	if err := a.Proofs.Consume(ctx, accepted.uses...); err != nil || accepted.exchanged == nil {
		return err
	}
	return a.DB.Update(ctx, accepted.exchanged.Redeem)
}
