package pki

import (
	"fmt"
	"time"

	"warder/api/sessioncert"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// MaxSessionTTL is the longest validity period of a session's certificate. A rotation trusts the old CA for at least this time, so it
// does not need to track sessions.
const MaxSessionTTL = dropDelay

// RequestedKey verifies a CSR and returns the hash that its key will have in a certificate.
func RequestedKey(csr []byte) (registry.KeyHash, error) {
	_, hash, err := VerifyCSR(csr)
	return hash, err
}

// IssueSessionTx issues the certificate of a session. The transaction commits only if no rotation has replaced the CA meanwhile.
func (a *Authority) IssueSessionTx(tx *kv.Tx, csr []byte, principal identity.Principal, ttl time.Duration, info sessioncert.Info) (Certificate, error) {
	if ttl < MinTTL || ttl > MaxSessionTTL {
		return Certificate{}, fmt.Errorf("%w: a session must last between %s and %s", ErrRequest, MinTTL, MaxSessionTTL)
	}
	extension, err := info.Extension()
	if err != nil {
		return Certificate{}, err
	}
	s, err := a.read(tx)
	if err != nil {
		return Certificate{}, err
	}
	return s.ca.Issue(csr, principal, ttl, a.clock(), extension)
}
