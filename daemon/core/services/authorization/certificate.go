package authorization

import (
	"context"
	"crypto/x509"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
)

// IssueCertificate returns a new certificate, and its key as the registry stores it.
// The certificate is useless until the key is bound to its identity.
func IssueCertificate(
	ctx context.Context, authority *pki.Authority, csr []byte, to identity.Principal, ttl time.Duration,
) (*warderv1.Certificate, registry.Key, error) {
	c, err := authority.Issue(ctx, csr, to, ttl)
	if err != nil {
		return nil, registry.Key{}, err
	}
	message, err := rpc.FromCertificate(ctx, authority, c)
	return message, c.RegistryKey(), err
}

// issueAndBindCertificate issues a certificate to an identity and binds the certificate's key to it. It fails if the identity was revoked or
// disabled since its registry entry (known) was read.
func issueAndBindCertificate(ctx context.Context, authority *pki.Authority, identities *registry.Registry, known registry.Identity, csr []byte, ttl time.Duration) (*warderv1.Certificate, error) {
	message, key, err := IssueCertificate(ctx, authority, csr, known.Principal, ttl)
	if err != nil {
		return nil, err
	}
	if _, err := identities.BindKey(ctx, known.Principal, known.Epoch, key); err != nil {
		return nil, err
	}
	return message, nil
}

// deviceIssuer is the proof of a caller whose certificate comes from a device CA.
type deviceIssuer interface {
	Renew(ctx context.Context, device identity.Principal, presented *x509.Certificate, csr []byte) (pki.Certificate, error)
	AnchorsPEM(ctx context.Context, device identity.Principal) (ofNodes, ofServers string, err error)
}

// renew issues a new certificate to the caller. Mutual TLS has proved that the caller holds its current key, and
// the signature of the CSR proves that it holds the new one. The new certificate has the same validity period as the current
// one, so that nobody can turn access for an hour into access for a year.
func (s identityService) renew(ctx context.Context, csr []byte) (*warderv1.Certificate, error) {
	caller := rpc.CallerOf(ctx)
	if issuer, ok := caller.Proof.(deviceIssuer); ok {
		renewed, err := issuer.Renew(ctx, caller.Principal, caller.Certificate, csr)
		if err != nil {
			return nil, err
		}
		message, err := rpc.FromCertificate(ctx, s.authority, renewed)
		if err == nil {
			message.CaCertificatePem, message.DeviceCaPem, err = issuer.AnchorsPEM(ctx, caller.Principal)
		}
		return message, err
	}
	return issueAndBindCertificate(ctx, s.authority, s.identities, caller.Identity, csr, pki.Lifetime(caller.Certificate))
}

func (s identityService) RenewCertificate(ctx context.Context, request *warderv1.RenewCertificateRequest) (*warderv1.RenewCertificateResponse, error) {
	renewed, err := s.renew(ctx, request.GetCsr())
	return &warderv1.RenewCertificateResponse{Certificate: renewed}, err
}

// AddIdentityNotices adds the certificates that expire soon and the recovered operators to a status. It includes only
// identities that the caller may list.
func AddIdentityNotices(pipeline *access.Pipeline, caller access.Caller, status *warderv1.GetStatusResponse) {
	mayList := IdentityListFilter(pipeline, caller)
	now := pipeline.Clock()
	for _, one := range pipeline.Registry.ExpiringSoon(now) {
		switch newest, _ := one.NewestKey(); {
		case !mayList(one.Principal.Namespace):
		case len(status.EndingCertificates) == rpc.MaxNotices:
			status.MoreEndingCertificates++
		default:
			status.EndingCertificates = append(status.EndingCertificates, &warderv1.EndingCertificate{
				Principal: rpc.FromPrincipal(one.Principal), NotAfter: rpc.Timestamp(newest.Ends),
			})
		}
	}
	for _, one := range pipeline.Registry.RecentlyRecovered(now) {
		if mayList(policy.SystemNamespace()) && len(status.RecoveredOperators) < rpc.MaxNotices {
			status.RecoveredOperators = append(status.RecoveredOperators, &warderv1.RecoveredOperator{
				Principal: rpc.FromPrincipal(one.Principal), IssuedAt: rpc.Timestamp(one.Recovered.At), NodeId: one.Recovered.Node,
			})
		}
	}
}

// IdentityListFilter returns a function that reports whether the caller may list a namespace's identities.
// It decides once for each namespace.
func IdentityListFilter(pipeline *access.Pipeline, caller access.Caller) func(namespace identity.Name) bool {
	lists := map[identity.Name]bool{}
	return func(namespace identity.Name) bool {
		may, known := lists[namespace]
		if !known {
			may = pipeline.Permits(caller, policy.IdentityRead, policy.Resource{Type: policy.Namespace, Namespace: namespace})
			lists[namespace] = may
		}
		return may
	}
}
