package acme

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// method is the authentication by a signed request. No other front end presents such evidence.
const method = "acme"

// Method implements [access.Evidence].
func (*request) Method() string { return method }

// Verified implements [access.Evidence].
func (*request) Verified() bool { return false }

type authenticator struct {
	access.Authenticator
	store *Store
	rates *ratelimit.Limiter
}

// Authenticator returns the method of authentication that the server needs.
func (s *Server) Authenticator() access.SingleUseAuthenticator {
	rates := ratelimit.New(ratelimit.Rates{ratelimit.Write: {PerSecond: 10, Burst: 500}}, s.store.clock) // each request stores its nonce
	return authenticator{access.NewAuthenticator(method, access.Registered, s.store.authenticate), s.store, rates}
}

// Consume implements [access.SingleUseAuthenticator].
func (a authenticator) Consume(ctx context.Context, evidence access.Evidence) error {
	q := evidence.(*request)
	if err := a.rates.Allow(q.caller.Principal, ratelimit.Write); err != nil {
		return err
	}
	return a.store.useNonce(ctx, q.message.nonce, q.nonceExpires)
}

// authenticate finds the workload that has signed a request, and notes in q with what.
func (s *Store) authenticate(ctx context.Context, q *request) (_ access.Caller, err error) {
	if q.message.url != q.url {
		return access.Caller{}, errURL
	}
	if q.nonceExpires, err = checkNonce(q.profile, q.message.nonce, s.clock()); err != nil {
		return access.Caller{}, err
	}
	err = s.db.View(ctx, func(tx *kv.Tx) (err error) {
		var workload identity.Principal
		switch hasKey := q.message.key != nil; {
		case hasKey && q.operation == newAccount:
			workload, err = s.byNewKey(tx, q)
		case hasKey && q.operation == revokeCertificate:
			workload, err = byCertificateKey(tx, q)
		case hasKey || q.operation == newAccount:
			err = fmt.Errorf(`%w: a new account needs "jwk", and an existing one "kid"`, errMalformed)
		default:
			workload, err = byAccount(tx, q)
		}
		if err != nil {
			return err
		}
		known, err := registry.GetTx(tx, workload)
		if err != nil {
			return err
		}
		q.caller = access.Caller{Identity: known, Method: method}
		if q.account.ID != "" && q.account.Status != statusValid {
			return errEnded
		} else if known.State == registry.Disabled && q.operation != revokeCertificate {
			return fmt.Errorf("%w: %s", errDisabled, workload)
		}
		return nil
	})
	return q.caller, err
}

// byAccount ignores the host in the account's URL, because the client may have registered at another node.
func byAccount(tx *kv.Tx, q *request) (_ identity.Principal, err error) {
	_, rest, _ := strings.Cut(q.message.keyID, fmt.Sprintf("%s%s/%s/account/", Path, q.profile.Namespace, q.profile.Name))
	text, id, _ := strings.Cut(rest, ".")
	name, err := identity.ParseName(text)
	if err != nil || !isID(id) {
		return identity.Principal{}, errNoAccount
	}
	a, err := getAccount(tx, accountName{identity.Principal{Kind: identity.Workload, Namespace: q.profile.Namespace, Name: name}, id})
	if err == nil && a.Profile != q.profile.Name {
		err = errNoAccount
	}
	if err == nil {
		err = q.message.verify(a.Key)
	}
	q.account = a
	return a.Workload, err
}

type accountPayload struct {
	Contact                *[]string       `json:"contact"`
	Status                 string          `json:"status"`
	OnlyReturnExisting     bool            `json:"onlyReturnExisting"`
	ExternalAccountBinding json.RawMessage `json:"externalAccountBinding"`
}

// byNewKey finds the account that has the request's key, or else the binding that lets the key register.
func (s *Store) byNewKey(tx *kv.Tx, q *request) (none identity.Principal, err error) {
	var payload accountPayload
	if err := errors.Join(q.message.verify(q.message.key), q.message.decode(&payload)); err != nil {
		return none, err
	}
	q.account, err = findAccount(tx, q.profile.Namespace, q.profile.Name, q.message.key)
	if !errors.Is(err, errNoAccount) || payload.OnlyReturnExisting {
		return q.account.Workload, err
	}
	if len(payload.ExternalAccountBinding) == 0 || string(payload.ExternalAccountBinding) == "null" {
		return none, errNoBinding
	}
	inner, err := q.message.parseInner(payload.ExternalAccountBinding, bindingAlgorithms)
	if err != nil {
		return none, err
	}
	b, err := s.getBinding(tx, q.profile, inner.keyID)
	if err != nil {
		return none, err
	}
	if !inner.hasMAC(b.Secret) || !isKey(inner.payload, q.message.key) {
		return none, errBinding
	}
	q.binding = b.ID
	return b.Workload.Principal, nil
}

// revocation is a request to revoke a certificate.
type revocation struct {
	certificate
	der    []byte
	reason int
}

func parseRevocation(tx *kv.Tx, q *request) (r revocation, err error) {
	var payload struct {
		Certificate string `json:"certificate"`
		Reason      int    `json:"reason"`
	}
	if err := q.message.decode(&payload); err != nil {
		return r, err
	}
	r.reason = payload.Reason
	if r.der, err = base64.RawURLEncoding.DecodeString(payload.Certificate); err != nil {
		return r, fmt.Errorf("%w: the certificate is not in base64url", errMalformed)
	}
	r.certificate, err = kvread.Require[certificate](tx, certificateKey(q.profile.Namespace, r.der), errNotHolder)
	return r, err
}

// byCertificateKey lets whoever has a certificate's key revoke it (RFC 8555, section 7.6).
func byCertificateKey(tx *kv.Tx, q *request) (none identity.Principal, _ error) {
	if err := q.message.verify(q.message.key); err != nil {
		return none, err
	}
	r, err := parseRevocation(tx, q)
	if err != nil {
		return none, err
	}
	leaf, err := x509.ParseCertificate(r.der)
	if err == nil && !slices.Equal(leaf.RawSubjectPublicKeyInfo, q.message.key) {
		err = errNotHolder
	}
	return r.Workload, err
}
