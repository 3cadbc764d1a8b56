package localcopy

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"warder/cli/internal/certfile"
	"warder/cli/internal/settings"
	"warder/internal/usertext"
)

// Owner is the cluster and the identity to which a copy is bound, as far as a machine knows them during an outage.
type Owner struct {
	TrustDomain string `json:"trust_domain"`
	// Authorities are the hashes of the CA's public keys. While a cluster replaces its CA, the file has both.
	Authorities []string `json:"authorities"`
	// Identity is that of the certificate. A workload that signs in has none yet, so its issuer and its proof stand for it.
	Identity string `json:"identity"`
	Proof    string `json:"proof,omitempty"`
}

// Caller says how the agent authenticates.
type Caller struct {
	Settings settings.Context
	// Issuer and Proof are the issuer's full name and the value of --proof. They are empty without --sign-in.
	Issuer, Proof string
}

func findOwner(caller Caller) (Owner, error) {
	s := caller.Settings
	owner := Owner{TrustDomain: s.TrustDomain}
	roots, err := usertext.ReadFile(s.CA)
	if err != nil {
		return Owner{}, fmt.Errorf("CA certificate: %w", err)
	}
	for block, rest := pem.Decode(roots); block != nil; block, rest = pem.Decode(rest) {
		if root, err := x509.ParseCertificate(block.Bytes); err == nil {
			owner.Authorities = append(owner.Authorities, fmt.Sprintf("%x", sha256.Sum256(root.RawSubjectPublicKeyInfo)))
		}
	}
	if caller.Issuer != "" {
		owner.Identity, owner.Proof = "a sign-in at "+caller.Issuer, caller.Proof
		return owner, nil
	}
	own, err := certfile.Read(s.Certificate)
	if err != nil {
		return Owner{}, err
	}
	owner.Identity = certfile.Principal(own)
	return owner, nil
}

// checkSame returns an error unless the owner of a copy is the caller.
func (o Owner) checkSame(caller Owner) error {
	isTrusted := func(authority string) bool { return slices.Contains(caller.Authorities, authority) }
	switch {
	case o.TrustDomain != caller.TrustDomain, !slices.ContainsFunc(o.Authorities, isTrusted):
		return errors.New("it belongs to another cluster")
	case o.Identity != caller.Identity:
		return fmt.Errorf("it belongs to %s, and not to %s", o.Identity, caller.Identity)
	case o.Proof != caller.Proof:
		return errors.New("it belongs to a sign-in with another --proof")
	}
	return nil
}
