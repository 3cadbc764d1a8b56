package daemon_test

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func csrText(csr []byte) string { return base64.StdEncoding.EncodeToString(csr) }

// TestWorkloadCannotGetOperatorCertificate lets a workload request a certificate for an operator with the same name. It must be
// refused even though a policy permits everything.
func TestWorkloadCannotGetOperatorCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		bot := n.Workload(t, "default", "bot")
		operator := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "default", Name: "bot"}
		if _, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: operator}); err != nil {
			t.Fatal(err)
		}
		everything := &warderv1.PutPolicyRequest{Namespace: "default", Name: "everything", Text: "permit (principal, action, resource);"}
		if _, err := n.Client.Policies.PutPolicy(t.Context(), everything); err != nil {
			t.Fatal(err)
		}
		_, csr := testnode.NewCSR(t)
		body := fmt.Sprintf(`{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"default","name":"bot"},"csr":%q}`, csrText(csr))
		n.CheckReason(t, "an operator's certificate for a workload", bot, "/warder.v1.IdentityService/IssueCertificate", body, "PERMISSION_DENIED")
	})
}

// TestEveryCallerCanRenewItsCertificate renews the certificate of a caller of each kind, although a policy forbids everything.
// The new certificate must have the same identity and validity period as the previous one. A disabled or revoked identity must
// get none.
func TestEveryCallerCanRenewItsCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		const renew = "/warder.v1.IdentityService/RenewCertificate"
		const text = `forbid (principal, action, resource) unless { principal in Group::"system/admins" };`
		n.PutSecret(t, "default", "one")
		forbid := &warderv1.PutPolicyRequest{Namespace: "default", Name: "nothing", Text: text}
		if _, err := n.Client.Policies.PutPolicy(t.Context(), forbid); err != nil {
			t.Fatal(err)
		}
		for _, kind := range []warderv1.PrincipalKind{
			warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE,
		} {
			who := &warderv1.Principal{Kind: kind, Namespace: "default", Name: "same-name"}
			key, csr := testnode.NewCSR(t)
			made, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: who, Csr: csr, Ttl: durationpb.New(90 * time.Minute)})
			if err != nil {
				t.Fatal(err)
			}
			current := n.Caller(t, testnode.CertificateOf(t, made.GetCertificate().GetChainPem(), key))
			for range 2 { // the second time with the certificate from the first renewal
				nextKey, nextCSR := testnode.NewCSR(t)
				got := n.Post(t, current, renew, fmt.Sprintf(`{"csr":%q}`, csrText(nextCSR)))
				var renewed struct{ Certificate struct{ ChainPem string } }
				if err := json.Unmarshal(got.Body, &renewed); err != nil || renewed.Certificate.ChainPem == "" {
					t.Fatalf("%s: %d %s", kind, got.Status, got.Body)
				}
				next := testnode.CertificateOf(t, renewed.Certificate.ChainPem, nextKey)
				leaf, err := x509.ParseCertificate(next.Certificate[0])
				if err != nil {
					t.Fatal(err)
				}
				if uri := leaf.URIs[0].String(); uri != made.GetIdentity().GetSpiffeId() {
					t.Errorf("%s: the certificate is for %s; want %s", kind, uri, made.GetIdentity().GetSpiffeId())
				}
				if life := leaf.NotAfter.Sub(leaf.NotBefore); life != 91*time.Minute { // including the minute by which NotBefore is set back
					t.Errorf("%s: the certificate is valid for %s; want as long as the previous one", kind, life)
				}
				current = n.Caller(t, next)
			}
			body := fmt.Sprintf(`{"csr":%q}`, csrText(csr))
			if _, err := n.Client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{Principal: who}); err != nil {
				t.Fatal(err)
			}
			n.CheckReason(t, "a disabled identity", current, renew, body, "IDENTITY_DISABLED")
			if _, err := n.Client.Identities.EnableIdentity(t.Context(), &warderv1.EnableIdentityRequest{Principal: who}); err != nil {
				t.Fatal(err)
			}
			if _, err := n.Client.Identities.RevokeIdentity(t.Context(), &warderv1.RevokeIdentityRequest{Principal: who}); err != nil {
				t.Fatal(err)
			}
			n.CheckReason(t, "a revoked identity", current, renew, body, "CERTIFICATE_WRONG_KEY")
		}
	})
}

// TestNodeWithoutClusterIssuesNoOperatorCertificate requests an operator's certificate from a node that was never initialised. It must be
// refused.
func TestNodeWithoutClusterIssuesNoOperatorCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		_, csr := testnode.NewCSR(t)
		_, err := n.SocketClient(t).System.IssueOperatorCertificate(t.Context(), &warderv1.IssueOperatorCertificateRequest{Name: "rescue", Csr: csr})
		if client.Reason(err) != warderv1.Reason_REASON_UNINITIALISED {
			t.Errorf("got %v", err)
		}
		if err := run.End(); err != nil {
			t.Error(err)
		}
	})
}

// TestLocalSocketRestoresOperatorAccess issues an operator's certificate over the node's local socket. That restores access when no
// operator has a valid certificate any more.
func TestLocalSocketRestoresOperatorAccess(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, two, run := testnode.StartTwo(t)
		defer func() {
			if err := run.End(); err != nil {
				t.Errorf("node two ended with %v", err)
			}
		}()
		local := n.SocketClient(t)
		key, csr := testnode.NewCSR(t)
		request := &warderv1.IssueOperatorCertificateRequest{Name: "rescue", Csr: csr}
		if _, err := n.Client.System.IssueOperatorCertificate(t.Context(), request); client.Reason(err) != warderv1.Reason_REASON_UNAUTHENTICATED {
			t.Errorf("over the network: %v", err)
		}
		issued, err := local.System.IssueOperatorCertificate(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		rescue := n.Caller(t, testnode.CertificateOf(t, issued.GetCertificate().GetChainPem(), key))
		const someone = `{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"system","name":"next"},"groups":["admins"]}`
		n.CheckReason(t, "the operator administers", rescue, "/warder.v1.IdentityService/CreateIdentity", someone, "")

		testnode.Eventually(t, "the other node's status shows the new certificate", func() error {
			status, err := two.SocketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
			shown := status.GetRecoveredOperators()
			if err == nil && (len(shown) != 1 || shown[0].GetPrincipal().GetName() != "rescue" || shown[0].GetNodeId() != "one") {
				err = fmt.Errorf("the status shows %v", shown)
			}
			return err
		})
		log, err := n.Client.Audit.ListAuditEntries(t.Context(), &warderv1.ListAuditEntriesRequest{})
		recorded := slices.ContainsFunc(log.GetLeaves(), func(leaf []byte) bool {
			return bytes.Contains(leaf, []byte("SystemService/IssueOperatorCertificate")) && bytes.Contains(leaf, []byte("rescue"))
		})
		if err != nil || !recorded {
			t.Errorf("the audit log has no record of it: %v", err)
		}

		rescued := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "system", Name: "rescue"}
		if _, err := n.Client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{Principal: rescued}); err != nil {
			t.Fatal(err)
		}
		if _, err := local.System.IssueOperatorCertificate(t.Context(), request); client.Reason(err) != warderv1.Reason_REASON_ILLEGAL_STATE {
			t.Errorf("for a disabled operator: %v", err)
		}
		if _, err := local.System.Seal(t.Context(), &warderv1.SealRequest{}); err != nil {
			t.Fatal(err)
		}
		if _, err := local.System.IssueOperatorCertificate(t.Context(), request); client.Reason(err) != warderv1.Reason_REASON_SEALED {
			t.Errorf("by a sealed node: %v", err)
		}
	})
}
