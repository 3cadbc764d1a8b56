package workload

import (
	"crypto/tls"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

func principal(kind warderv1.PrincipalKind, name string) *warderv1.Principal {
	return &warderv1.Principal{Kind: kind, Namespace: namespace, Name: name}
}

func workloadPrincipal(name string) *warderv1.Principal {
	return principal(warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, name)
}

// oneHour is longer than any test runs. Certificates and tokens with this lifetime do not expire.
func oneHour() *durationpb.Duration { return durationpb.New(time.Hour) }

// grant builds a token permission that allows one action on one resource in the test namespace.
func grant(action, resourceType, name string) *warderv1.Grant {
	return testcluster.Grant(action, resourceType, namespace, name)
}

// tokenRequest builds the request for a token that can be used maxUses times, or without limit if maxUses is 0.
func tokenRequest(maxUses uint32, grants ...*warderv1.Grant) *warderv1.IssueTokenRequest {
	return &warderv1.IssueTokenRequest{Grants: grants, Ttl: oneHour(), MaxUses: maxUses}
}

// signOrdersGrant returns the token grant for signing orders with the broker credential.
func signOrdersGrant() *warderv1.Grant {
	return grant("credential.sign", "credential", brokerCredential)
}

// createWorkload registers a workload identity and returns its certificate, or nil if that failed.
func createWorkload(node *nodeClient, name string, groups ...string) *tls.Certificate {
	key, csr, err := testcluster.NewKey()
	if err != nil {
		node.workload.reportViolation(err)
		return nil
	}
	response, op := call(node, history.Op{Kind: "create identity", Key: name}, node.Identities.CreateIdentity,
		&warderv1.CreateIdentityRequest{Principal: workloadPrincipal(name), Groups: groups, Csr: csr, Ttl: oneHour()})
	if op.Outcome != history.Done {
		return nil
	}
	certificate, err := testcluster.ParseCertificate(key, response.GetCertificate().GetChainPem())
	if err != nil {
		node.workload.reportViolation(err)
		return nil
	}
	return certificate
}
