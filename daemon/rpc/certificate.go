package rpc

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/access"
	"warder/daemon/identity"
	"warder/daemon/identity/registry"
	"warder/daemon/pki"
	"warder/daemon/policy"
)

// toRegistryKey returns the key of an issued certificate as the registry stores it.
func toRegistryKey(c pki.Certificate) registry.Key {
	return registry.Key{Hash: c.Key, Issued: c.Issued, Ends: c.NotAfter, Authority: c.Authority, Public: c.PublicKey}
}

// issueAndBindCertificate issues a certificate to an identity and binds the certificate's key to it. It fails if the identity was revoked or
// disabled since its registry entry (known) was read.
func (s *Server) issueAndBindCertificate(ctx context.Context, known registry.Identity, csr []byte, ttl time.Duration) (*warderv1.Certificate, error) {
	certificate, err := s.Authority.Issue(ctx, csr, known.Principal, ttl)
	if err != nil {
		return nil, err
	}
	message, err := s.fromCertificate(ctx, certificate)
	if err != nil {
		return nil, err
	}
	if _, err := s.Registry.BindKey(ctx, known.Principal, known.Epoch, toRegistryKey(certificate)); err != nil {
		return nil, err
	}
	return message, nil
}

// RenewCertificate issues a new certificate to the caller. Mutual TLS has proved that the caller holds its current key, and
// the signature of the CSR proves that it holds the new one. The new certificate has the same validity period as the current
// one, so that nobody can turn access for an hour into access for a year.
func (s identityService) RenewCertificate(ctx context.Context, request *warderv1.RenewCertificateRequest) (*warderv1.RenewCertificateResponse, error) {
	caller := callerOf(ctx)
	message, err := s.issueAndBindCertificate(ctx, caller.Identity, request.GetCsr(), pki.Lifetime(caller.Certificate))
	if err != nil {
		return nil, err
	}
	return &warderv1.RenewCertificateResponse{Certificate: message}, nil
}

func operatorRecoveryTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	name, err := identity.ParseName(message.(*warderv1.IssueOperatorCertificateRequest).GetName())
	return access.Target{Resource: policy.Resource{Type: policy.Identity, Namespace: systemNamespace(), Name: name}}, err
}

// IssueOperatorCertificate restores access to a cluster in which no operator has a valid certificate any more.
func (s systemService) IssueOperatorCertificate(ctx context.Context, request *warderv1.IssueOperatorCertificateRequest) (*warderv1.IssueOperatorCertificateResponse, error) {
	members, err := s.members(ctx)
	if err != nil {
		return nil, err
	}
	operator := identity.Principal{Kind: identity.Operator, Namespace: systemNamespace(), Name: authorizedResource(ctx).Name}
	certificate, err := s.Authority.Issue(ctx, request.GetCsr(), operator, pki.DefaultTTL)
	if err != nil {
		return nil, err
	}
	message, err := s.fromCertificate(ctx, certificate)
	if err != nil {
		return nil, err
	}
	admins := []identity.Name{identity.MustName(policy.AdminGroup)}
	recovered, err := s.Registry.RecoverOperator(ctx, operator, admins, toRegistryKey(certificate), s.NodeIdentity.Node)
	if err != nil {
		return nil, err
	}
	s.Logger.Warn("a certificate was issued to an operator over the local socket", "operator", operator.String(), "until", certificate.NotAfter)
	answer := &warderv1.IssueOperatorCertificateResponse{Identity: s.fromIdentity(recovered), Certificate: message}
	for _, member := range members {
		answer.Endpoints = append(answer.Endpoints, member.GetApiAddress())
	}
	return answer, nil
}

// maxNotices is how many halts, expiring certificates and recovered operators a status lists.
const maxNotices = 20

// addStatusNotices adds the halts of trading, the certificates that expire soon and the recovered operators to a status. It includes only
// identities that the caller may list.
func (s *Server) addStatusNotices(caller access.Caller, status *warderv1.GetStatusResponse) {
	mayList := s.identityListFilter(caller)
	now := s.Clock()
	for _, one := range s.Registry.ExpiringSoon(now) {
		switch newest, _ := one.NewestKey(); {
		case !mayList(one.Principal.Namespace):
		case len(status.EndingCertificates) == maxNotices:
			status.MoreEndingCertificates++
		default:
			status.EndingCertificates = append(status.EndingCertificates, &warderv1.EndingCertificate{
				Principal: fromPrincipal(one.Principal), NotAfter: timestamp(newest.Ends),
			})
		}
	}
	if s.Access.Permits(caller, policy.LimitRead, policy.Resource{Type: policy.Namespace, Namespace: caller.Principal.Namespace}) {
		halts := s.visibleHalts(caller)
		status.Halts = halts[:min(len(halts), maxNotices)]
	}
	for _, one := range s.Registry.RecentlyRecovered(now) {
		if mayList(systemNamespace()) && len(status.RecoveredOperators) < maxNotices {
			status.RecoveredOperators = append(status.RecoveredOperators, &warderv1.RecoveredOperator{
				Principal: fromPrincipal(one.Principal), IssuedAt: timestamp(one.Recovered.At), NodeId: one.Recovered.Node,
			})
		}
	}
}

// identityListFilter returns a function that reports whether the caller may list a namespace's identities. It decides once for each namespace.
func (s *Server) identityListFilter(caller access.Caller) func(namespace identity.Name) bool {
	lists := map[identity.Name]bool{}
	return func(namespace identity.Name) bool {
		may, known := lists[namespace]
		if !known {
			may = s.Access.Permits(caller, policy.IdentityRead, policy.Resource{Type: policy.Namespace, Namespace: namespace})
			lists[namespace] = may
		}
		return may
	}
}
