package daemon_test

import (
	"encoding/json"
	"fmt"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// TestRequestsFromBeforeTheFirstRelease sends what release 0.1.0 refuses and earlier programs send.
func TestRequestsFromBeforeTheFirstRelease(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		putPolicy := func(t *testing.T, text string) {
			t.Helper()
			if _, err := n.Client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: "default", Name: "old", Text: text}); err != nil {
				t.Fatal(err)
			}
		}
		key, csr := testnode.NewCSR(t)
		meter := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, Namespace: "default", Name: "meter"}
		if _, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: meter}); err != nil {
			t.Fatal(err)
		}
		// certified sends a request for a certificate, and returns a caller with that certificate.
		certified := func(who testnode.Caller, procedure, body string) testnode.Caller {
			t.Helper()
			got := n.Post(t, who, procedure, body)
			var reply struct{ Certificate struct{ ChainPem string } }
			if err := json.Unmarshal(got.Body, &reply); err != nil || reply.Certificate.ChainPem == "" {
				t.Fatalf("%s: %d %s", procedure, got.Status, got.Body)
			}
			return n.Caller(t, testnode.CertificateOf(t, reply.Certificate.ChainPem, key))
		}

		const issue = "/warder.v1.IdentityService/IssueCertificate"
		provisioner := n.Workload(t, "default", "provisioner")
		putPolicy(t, `permit (principal is Workload, action == Action::"identity.issue-certificate", resource);`)
		device := certified(provisioner, issue, fmt.Sprintf(`{"principal":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"meter"},"csr":%q}`, csrText(csr)))
		operator := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "default", Name: "ada"}
		if _, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: operator}); err != nil {
			t.Fatal(err)
		}
		key, csr = testnode.NewCSR(t)
		n.CheckReason(t, "an operator's certificate for a workload", provisioner, issue,
			fmt.Sprintf(`{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"default","name":"ada"},"csr":%q}`, csrText(csr)), "RIGHTS_NOT_HELD")

		const renew = "/warder.v1.IdentityService/RenewCertificate"
		renewal := fmt.Sprintf(`{"csr":%q}`, csrText(csr))
		device = certified(device, renew, renewal)
		putPolicy(t, `permit (principal is Device, action == Action::"device.renew", resource is Device) when { principal == resource };`)
		device = certified(device, renew, renewal)
		putPolicy(t, `forbid (principal == Device::"default/meter", action == Action::"device.renew", resource);`)
		n.CheckReason(t, "a device that must not renew", device, renew, renewal, "PERMISSION_DENIED")
	})
}
