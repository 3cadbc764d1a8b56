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
)

const (
	revealRPC        = "/warder.v1.CredentialService/RevealCredential"
	issueRevealToken = `{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}],"ttl":"60s"%s}`
	credentialOne    = `{"namespace":"default","name":"one"}`
)

// startNodeWithBot returns a node with a credential, and a workload that may read it if it has a token.
func startNodeWithBot(t *testing.T) (*testNode, caller) {
	t.Helper()
	n := startNode(t)
	bot := n.workload(t, "default", "bot")
	_, err := n.client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: "default", Name: "bots", Text: `
permit (principal == Workload::"default/bot", action in [Action::"credential.reveal", Action::"token.issue"], resource);`})
	if err != nil {
		t.Fatal(err)
	}
	n.putSecret(t, "default", "one")
	return n, bot
}

func (n *testNode) putSecret(t *testing.T, namespace, name string) {
	t.Helper()
	_, err := n.client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "secret", Value: []byte("of " + name)}},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// checkReason sends a request and checks the reason of the refusal. An empty reason stands for success.
func (n *testNode) checkReason(t *testing.T, what string, who caller, procedure, body, reason string) {
	t.Helper()
	if got := n.post(t, who, procedure, body); got.reason != reason || reason == "" && got.status != http.StatusOK {
		t.Errorf("%s: status %d, reason %q; want %q\n%s", what, got.status, got.reason, reason, got.body)
	}
}

// TestInvalidRequestsAreRefusedWithReason sends invalid requests and checks the reason of each refusal.
func TestInvalidRequestsAreRefusedWithReason(t *testing.T) {
	t.Parallel()
	n, _ := startNodeWithBot(t)
	n.checkReason(t, "a valid request", n.operator, revealRPC, credentialOne, "")
	n.checkReason(t, "an unknown field", n.operator, revealRPC, `{"namespace":"default","name":"one","nonsense":1}`, "UNKNOWN_FIELD")
	n.checkReason(t, "a wrong type", n.operator, revealRPC, `{"namespace":7}`, "INVALID_ARGUMENT")
	n.checkReason(t, "a broken body", n.operator, revealRPC, `{"namespace":"default"`, "INVALID_ARGUMENT")
	n.checkReason(t, "a name in upper case", n.operator, revealRPC, `{"namespace":"default","name":"One"}`, "INVALID_ARGUMENT")
	n.checkReason(t, "a body over the limit", n.operator, revealRPC, `{"name":"`+strings.Repeat("x", 600<<10)+`"}`, "TOO_LARGE")
	n.checkReason(t, "a missing credential", n.operator, revealRPC, `{"namespace":"default","name":"two"}`, "NOT_FOUND")
	got := n.send(t, n.operator, revealRPC, "application/proto", []byte{0x0a, 7, 'd', 'e', 'f', 'a', 'u', 'l', 't', 0x12, 3, 'o', 'n', 'e', 0x98, 0x06, 1})
	if got.reason != "UNKNOWN_FIELD" {
		t.Errorf("an unknown field in protobuf: %q", got.reason)
	}
}

// TestForgedAndRevokedCertificatesAreRefused uses a certificate of another authority, and one of a revoked identity.
func TestForgedAndRevokedCertificatesAreRefused(t *testing.T) {
	t.Parallel()
	n, bot := startNodeWithBot(t)
	forged := n.caller(t, forgedCertificate(t, &url.URL{Scheme: "spiffe", Host: trustDomain, Path: "/ns/system/operator/admin"}))
	n.checkReason(t, "a certificate of another authority", forged, revealRPC, credentialOne, "CERTIFICATE_UNKNOWN")
	reading := n.withToken(t, bot, fmt.Sprintf(issueRevealToken, ""))
	n.checkReason(t, "the bot with its token", reading, revealRPC, credentialOne, "")
	_, err := n.client.Identities.RevokeIdentity(t.Context(), &warderv1.RevokeIdentityRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "bot"},
	})
	if err != nil {
		t.Fatal(err)
	}
	n.checkReason(t, "a revoked identity, on its open connection", reading, revealRPC, credentialOne, "CERTIFICATE_WRONG_KEY")
}

// forgedCertificate returns a self-signed certificate for a name of this cluster.
func forgedCertificate(t *testing.T, uri *url.URL) *tls.Certificate {
	t.Helper()
	key, _ := newRequest(t)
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
func TestTokenLimitsAreEnforced(t *testing.T) {
	t.Parallel()
	n, bot := startNodeWithBot(t)
	n.putSecret(t, "default", "two")
	n.checkReason(t, "no token", bot, revealRPC, credentialOne, "TOKEN_SCOPE")
	reading := n.withToken(t, bot, fmt.Sprintf(issueRevealToken, ""))
	n.checkReason(t, "the token", reading, revealRPC, credentialOne, "")
	n.checkReason(t, "another object", reading, revealRPC, `{"namespace":"default","name":"two"}`, "TOKEN_SCOPE")
	n.checkReason(t, "another action", reading, "/warder.v1.CredentialService/GetCredential", credentialOne, "TOKEN_SCOPE")
	n.checkReason(t, "a new token", reading, "/warder.v1.TokenService/IssueToken", fmt.Sprintf(issueRevealToken, ""), "TOKEN_SCOPE")

	thief := n.workload(t, "default", "thief")
	thief.token = reading.token
	n.checkReason(t, "a stolen token", thief, revealRPC, credentialOne, "TOKEN_NOT_BOUND")
	broken := reading
	broken.token = reading.token[:len(reading.token)-4] + "AAAA"
	n.checkReason(t, "a changed token", broken, revealRPC, credentialOne, "TOKEN_INVALID")

	counted := n.withToken(t, bot, fmt.Sprintf(issueRevealToken, `,"maxUses":3`))
	var allowed atomic.Int32
	var asking sync.WaitGroup
	for range 20 {
		asking.Go(func() {
			if got := n.post(t, counted, revealRPC, credentialOne); got.status == http.StatusOK {
				allowed.Add(1)
			}
		})
	}
	asking.Wait()
	if allowed.Load() != 3 {
		t.Errorf("a token with 3 uses was accepted %d times", allowed.Load())
	}
	n.checkReason(t, "a used-up token", counted, revealRPC, credentialOne, "TOKEN_USED_UP")

	id := regexp.MustCompile(`"jti":"([0-9a-f]+)"`).FindStringSubmatch(claimsOf(t, reading.token))
	if _, err := n.client.Tokens.RevokeToken(t.Context(), &warderv1.RevokeTokenRequest{Id: id[1]}); err != nil {
		t.Fatal(err)
	}
	n.checkReason(t, "a revoked token", reading, revealRPC, credentialOne, "TOKEN_REVOKED")
}

func claimsOf(t *testing.T, token string) string {
	t.Helper()
	text, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestWorkloadCannotUseOtherNamespaces lets a workload that has all rights in its namespace request objects of another one.
func TestWorkloadCannotUseOtherNamespaces(t *testing.T) {
	t.Parallel()
	n, _ := startNodeWithBot(t)
	eve := n.workload(t, "other", "eve")
	_, err := n.client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: "other", Name: "all", Text: `permit (principal, action, resource);`})
	if err != nil {
		t.Fatal(err)
	}
	n.putSecret(t, "other", "mine")
	own := n.withToken(t, eve, `{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"other","name":"mine"}},{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}],"ttl":"60s"}`)
	n.checkReason(t, "its own credential", own, revealRPC, `{"namespace":"other","name":"mine"}`, "")
	n.checkReason(t, "another namespace's credential", own, revealRPC, credentialOne, "NAMESPACE_FOREIGN")
	n.checkReason(t, "another namespace's missing credential", own, revealRPC, `{"namespace":"default","name":"nothing"}`, "NAMESPACE_FOREIGN")
}

// TestEnrolmentTokenWorksOnce uses one enrolment token 200 times in parallel, each time with another key.
func TestEnrolmentTokenWorksOnce(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	made, err := n.client.Devices.CreateEnrolmentToken(t.Context(), enrolmentRequest())
	if err != nil {
		t.Fatal(err)
	}
	stranger := n.caller(t, nil)
	var enrolled atomic.Int32
	var attempts sync.WaitGroup
	for range 200 {
		_, csr := newRequest(t)
		body := fmt.Sprintf(`{"token":%q,"csr":%q}`, made.GetToken(), base64.StdEncoding.EncodeToString(csr))
		attempts.Go(func() {
			got := n.post(t, stranger, "/warder.v1.DeviceService/EnrolDevice", body)
			switch {
			case got.status == http.StatusOK:
				enrolled.Add(1)
			case strings.Contains(string(got.body), "CERTIFICATE-----"):
				t.Errorf("a refusal contains a certificate: %s", got.body)
			}
		})
	}
	attempts.Wait()
	if enrolled.Load() != 1 {
		t.Errorf("%d of 200 attempts succeeded; want 1", enrolled.Load())
	}
}

// TestReadsCanBeLinearizable requests a linearizable read, and then reads with invalid consistency levels.
func TestReadsCanBeLinearizable(t *testing.T) {
	t.Parallel()
	n, bot := startNodeWithBot(t)
	reading := n.withToken(t, bot, fmt.Sprintf(issueRevealToken, ""))
	for value, reason := range map[string]string{"linearizable": "", "": "INVALID_ARGUMENT", "eventual": "INVALID_ARGUMENT"} {
		request := n.request(t.Context(), reading, revealRPC, []byte(credentialOne))
		request.Header.Set("Warder-Consistency", value)
		before := n.auditRecords(t)
		got := reading.ask(t, request)
		if got.reason != reason || reason == "" && got.status != http.StatusOK || n.auditRecords(t) != before+1 {
			t.Errorf("%q: %d %s; want %q and one record", value, got.status, got.body, reason)
		}
	}
	if _, err := n.client.Policies.ListPolicies(client.Linearizable(t.Context()), &warderv1.ListPoliciesRequest{Namespace: "default"}); err != nil {
		t.Errorf("with the Go client: %v", err)
	}
}

// TestHintsFitTheError checks the hints of errors that share their reason with other errors, but need different advice.
func TestHintsFitTheError(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	_, remote := n.client.System.Unseal(t.Context(), &warderv1.UnsealRequest{})
	_, local := n.socketClient(t).Identities.ListIdentities(t.Context(), &warderv1.ListIdentitiesRequest{Namespace: "default"})
	_, csr := newRequest(t)
	_, enrolment := n.client.Devices.EnrolDevice(t.Context(), &warderv1.EnrolDeviceRequest{Token: strings.Repeat("A", 64), Csr: csr})
	_, owner := n.client.Keys.CreateKey(t.Context(), &warderv1.CreateKeyRequest{
		Namespace: "default", Name: "key", Algorithm: warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519, Custody: warderv1.KeyCustody_KEY_CUSTODY_SEALED,
		Purpose: warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY, Owner: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, Namespace: "other", Name: "x"},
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
		var failure *client.Error
		if !errors.As(test.err, &failure) || !strings.Contains(failure.Message, test.message) || !strings.Contains(failure.Hint, test.hint) {
			t.Errorf("got %+v; want the message %q and a hint with %q", failure, test.message, test.hint)
		}
	}
}
