package daemon_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// startNodeWithBot returns a node with a credential, and a workload that may read it if it has a token.
func startNodeWithBot(t *testing.T) (*testnode.Node, testnode.Caller) {
	t.Helper()
	n := testnode.Start(t)
	bot := n.Workload(t, "default", "bot")
	_, err := n.Client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: "default", Name: "bots", Text: `
permit (principal == Workload::"default/bot", action in [Action::"credential.reveal", Action::"token.issue"], resource);`})
	if err != nil {
		t.Fatal(err)
	}
	n.PutSecret(t, "default", "one")
	return n, bot
}

func TestRefusals(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := startNodeWithBot(t)
		testnode.Case(t, "invalid requests", func() { checkInvalidRequestsAreRefusedWithReason(t, n) })
		testnode.Case(t, "consistency", func() { checkReadsCanBeLinearizable(t, n, bot) })
		testnode.Case(t, "hints", func() { checkHintsFitTheError(t, n) })
		testnode.Case(t, "limits of tokens", func() { checkTokenLimitsAreEnforced(t, n, bot) })
		testnode.Case(t, "namespaces", func() { checkWorkloadCannotUseOtherNamespaces(t, n) })
		testnode.Case(t, "certificates", func() { checkForgedAndRevokedCertificatesAreRefused(t, n, bot) })
	})
}

// TestInvalidRequestsAreRefusedWithReason sends invalid requests and checks the reason of each refusal.
func checkInvalidRequestsAreRefusedWithReason(t *testing.T, n *testnode.Node) {
	n.CheckReason(t, "a valid request", n.Operator, testnode.RevealRPC, testnode.CredentialOne, "")
	n.CheckReason(t, "an unknown field", n.Operator, testnode.RevealRPC, `{"namespace":"default","name":"one","nonsense":1}`, "UNKNOWN_FIELD")
	n.CheckReason(t, "a wrong type", n.Operator, testnode.RevealRPC, `{"namespace":7}`, "INVALID_ARGUMENT")
	n.CheckReason(t, "a broken body", n.Operator, testnode.RevealRPC, `{"namespace":"default"`, "INVALID_ARGUMENT")
	n.CheckReason(t, "a name in upper case", n.Operator, testnode.RevealRPC, `{"namespace":"default","name":"One"}`, "INVALID_ARGUMENT")
	n.CheckReason(t, "a body over the limit", n.Operator, testnode.RevealRPC, `{"name":"`+strings.Repeat("x", 600<<10)+`"}`, "TOO_LARGE")
	n.CheckReason(t, "a missing credential", n.Operator, testnode.RevealRPC, `{"namespace":"default","name":"two"}`, "NOT_FOUND")
	got := n.Send(t, n.Operator, testnode.RevealRPC, "application/proto",
		[]byte{0x0a, 7, 'd', 'e', 'f', 'a', 'u', 'l', 't', 0x12, 3, 'o', 'n', 'e', 0x98, 0x06, 1})
	if got.Reason != "UNKNOWN_FIELD" {
		t.Errorf("an unknown field in protobuf: %q", got.Reason)
	}
}

// TestForgedAndRevokedCertificatesAreRefused uses a certificate of another authority, and one of a revoked identity.
func checkForgedAndRevokedCertificatesAreRefused(t *testing.T, n *testnode.Node, bot testnode.Caller) {
	forged := n.Caller(t, forgedCertificate(t, &url.URL{Scheme: "spiffe", Host: testnode.TrustDomain, Path: "/ns/system/operator/admin"}))
	n.CheckReason(t, "a certificate of another authority", forged, testnode.RevealRPC, testnode.CredentialOne, "CERTIFICATE_UNKNOWN")
	reading := n.WithToken(t, bot, fmt.Sprintf(testnode.IssueRevealToken, ""))
	n.CheckReason(t, "the bot with its token", reading, testnode.RevealRPC, testnode.CredentialOne, "")
	_, err := n.Client.Identities.RevokeIdentity(t.Context(), &warderv1.RevokeIdentityRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "bot"},
	})
	if err != nil {
		t.Fatal(err)
	}
	n.CheckReason(t, "a revoked identity, on its open connection", reading,
		testnode.RevealRPC, testnode.CredentialOne, "CERTIFICATE_WRONG_KEY")
}

// forgedCertificate returns a self-signed certificate for a name of this cluster.
func forgedCertificate(t *testing.T, uri *url.URL) *tls.Certificate {
	t.Helper()
	key, _ := testnode.NewCSR(t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), URIs: []*url.URL{uri},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// TestTokenLimitsAreEnforced uses tokens for other objects and actions, with another certificate, too often, and after their
// revocation.
func checkTokenLimitsAreEnforced(t *testing.T, n *testnode.Node, bot testnode.Caller) {
	n.PutSecret(t, "default", "two")
	n.CheckReason(t, "no token", bot, testnode.RevealRPC, testnode.CredentialOne, "TOKEN_SCOPE")
	reading := n.WithToken(t, bot, fmt.Sprintf(testnode.IssueRevealToken, ""))
	n.CheckReason(t, "the token", reading, testnode.RevealRPC, testnode.CredentialOne, "")
	n.CheckReason(t, "another object", reading, testnode.RevealRPC, `{"namespace":"default","name":"two"}`, "TOKEN_SCOPE")
	n.CheckReason(t, "another action", reading, "/warder.v1.CredentialService/GetCredential", testnode.CredentialOne, "TOKEN_SCOPE")
	n.CheckReason(t, "a new token", reading, "/warder.v1.TokenService/IssueToken", fmt.Sprintf(testnode.IssueRevealToken, ""), "TOKEN_SCOPE")

	thief := n.Workload(t, "default", "thief")
	thief.Token = reading.Token
	n.CheckReason(t, "a stolen token", thief, testnode.RevealRPC, testnode.CredentialOne, "TOKEN_NOT_BOUND")
	broken := reading
	broken.Token = reading.Token[:len(reading.Token)-4] + "AAAA"
	n.CheckReason(t, "a changed token", broken, testnode.RevealRPC, testnode.CredentialOne, "TOKEN_INVALID")

	counted := n.WithToken(t, bot, fmt.Sprintf(testnode.IssueRevealToken, `,"maxUses":3`))
	var allowed atomic.Int32
	var asking sync.WaitGroup
	for range 20 {
		asking.Go(func() {
			if got := n.Post(t, counted, testnode.RevealRPC, testnode.CredentialOne); got.Status == http.StatusOK {
				allowed.Add(1)
			}
		})
	}
	asking.Wait()
	if allowed.Load() != 3 {
		t.Errorf("a token with 3 uses was accepted %d times", allowed.Load())
	}
	n.CheckReason(t, "a used-up token", counted, testnode.RevealRPC, testnode.CredentialOne, "TOKEN_USED_UP")

	id := regexp.MustCompile(`"jti":"([0-9a-f]+)"`).FindStringSubmatch(testnode.ClaimsOf(t, reading.Token))
	if _, err := n.Client.Tokens.RevokeToken(t.Context(), &warderv1.RevokeTokenRequest{Id: id[1]}); err != nil {
		t.Fatal(err)
	}
	n.CheckReason(t, "a revoked token", reading, testnode.RevealRPC, testnode.CredentialOne, "TOKEN_REVOKED")
}

// TestWorkloadCannotUseOtherNamespaces lets a workload that has all rights in its namespace request objects of another one.
func checkWorkloadCannotUseOtherNamespaces(t *testing.T, n *testnode.Node) {
	eve := n.Workload(t, "other", "eve")
	_, err := n.Client.Policies.PutPolicy(t.Context(),
		&warderv1.PutPolicyRequest{Namespace: "other", Name: "all", Text: `permit (principal, action, resource);`})
	if err != nil {
		t.Fatal(err)
	}
	n.PutSecret(t, "other", "mine")
	own := n.WithToken(t, eve, `{"grants":[
		{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"other","name":"mine"}},
		{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}],"ttl":"60s"}`)
	n.CheckReason(t, "its own credential", own, testnode.RevealRPC, `{"namespace":"other","name":"mine"}`, "")
	n.CheckReason(t, "another namespace's credential", own, testnode.RevealRPC, testnode.CredentialOne, "NAMESPACE_FOREIGN")
	n.CheckReason(t, "another namespace's missing credential", own,
		testnode.RevealRPC, `{"namespace":"default","name":"nothing"}`, "NAMESPACE_FOREIGN")
}

// TestEnrolmentTokenWorksOnce uses one enrolment token 200 times in parallel, each time with another key.
//
//suite:slow
func TestEnrolmentTokenWorksOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		made, err := n.Client.Devices.CreateEnrolmentToken(t.Context(), enrolmentRequest())
		if err != nil {
			t.Fatal(err)
		}
		stranger := n.Caller(t, nil)
		var enrolled atomic.Int32
		var attempts sync.WaitGroup
		for range 200 {
			_, csr := testnode.NewCSR(t)
			body := fmt.Sprintf(`{"token":%q,"csr":%q}`, made.GetToken(), base64.StdEncoding.EncodeToString(csr))
			attempts.Go(func() {
				got := n.Post(t, stranger, "/warder.v1.DeviceService/EnrolDevice", body)
				switch {
				case got.Status == http.StatusOK:
					enrolled.Add(1)
				case strings.Contains(string(got.Body), "CERTIFICATE-----"):
					t.Errorf("a refusal contains a certificate: %s", got.Body)
				}
			})
		}
		attempts.Wait()
		if enrolled.Load() != 1 {
			t.Errorf("%d of 200 attempts succeeded; want 1", enrolled.Load())
		}
	})
}

// TestReadsCanBeLinearizable requests a linearizable read, and then reads with invalid consistency levels.
func checkReadsCanBeLinearizable(t *testing.T, n *testnode.Node, bot testnode.Caller) {
	reading := n.WithToken(t, bot, fmt.Sprintf(testnode.IssueRevealToken, ""))
	for value, reason := range map[string]string{"linearizable": "", "": "INVALID_ARGUMENT", "eventual": "INVALID_ARGUMENT"} {
		request := n.Request(t.Context(), reading, testnode.RevealRPC, []byte(testnode.CredentialOne))
		request.Header.Set("Warder-Consistency", value)
		before := n.AuditRecords(t)
		got := reading.Ask(t, request)
		if got.Reason != reason || reason == "" && got.Status != http.StatusOK || n.AuditRecords(t) != before+1 {
			t.Errorf("%q: %d %s; want %q and one record", value, got.Status, got.Body, reason)
		}
	}
	listing := &warderv1.ListPoliciesRequest{Namespace: "default"}
	if _, err := n.Client.Policies.ListPolicies(client.Linearizable(t.Context()), listing); err != nil {
		t.Errorf("with the Go client: %v", err)
	}
}

// TestHintsFitTheError checks the hints of errors that share their reason with other errors, but need different advice.
func checkHintsFitTheError(t *testing.T, n *testnode.Node) {
	_, remote := n.Client.System.Unseal(t.Context(), &warderv1.UnsealRequest{})
	_, local := n.SocketClient(t).Identities.ListIdentities(t.Context(), &warderv1.ListIdentitiesRequest{Namespace: "default"})
	_, csr := testnode.NewCSR(t)
	_, enrolment := n.Client.Devices.EnrolDevice(t.Context(), &warderv1.EnrolDeviceRequest{Token: strings.Repeat("A", 64), Csr: csr})
	_, owner := n.Client.Keys.CreateKey(t.Context(), &warderv1.CreateKeyRequest{
		Namespace: "default", Name: "key", Algorithm: warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519,
		Custody: warderv1.KeyCustody_KEY_CUSTODY_SEALED, Purpose: warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY,
		Owner: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, Namespace: "other", Name: "x"},
	})
	for _, test := range []struct {
		err           error
		message, hint string
	}{
		{remote, "served on the node's local socket only", "--socket"},
		{local, "not served on the local socket", "client certificate"},
		{enrolment, "the enrolment token is not valid", "new enrolment token"},
		{owner, "in the same namespace", "owner's namespace"},
	} {
		failure, ok := errors.AsType[*client.Error](test.err)
		if !ok || !strings.Contains(failure.Message, test.message) || !strings.Contains(failure.Hint, test.hint) {
			t.Errorf("got %+v; want the message %q and a hint with %q", failure, test.message, test.hint)
		}
	}
}
