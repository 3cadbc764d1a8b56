package daemon_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func makeKey(t *testing.T, n *testnode.Node, namespace, name string) {
	t.Helper()
	body := fmt.Sprintf(`{"namespace":%q,"name":%q,"algorithm":"KEY_ALGORITHM_ED25519","custody":"KEY_CUSTODY_SEALED","purpose":"KEY_PURPOSE_TELEMETRY","owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":%q,"name":%q}}`, namespace, name, namespace, name)
	n.CheckReason(t, "make a key", n.Operator, "/warder.v1.KeyService/CreateKey", body, "")
}

var incident = regexp.MustCompile(`"(value|incidentId)":"[^"]*"`)

// withoutIncident returns an answer without its incident id, which differs each time.
func withoutIncident(a testnode.Answer) string {
	return fmt.Sprint(a.Status, incident.ReplaceAllString(string(a.Body), ""))
}

// TestRefusalsDoNotRevealWhetherObjectsExist lets a workload without rights request objects before and after they are created, with
// different tokens and in different namespaces. Both answers must be identical.
func TestRefusalsDoNotRevealWhetherObjectsExist(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := startNodeWithBot(t)
		mallory := n.Workload(t, "default", "mallory")
		n.Permit(t, "default", "tokens", `permit (principal == Workload::"default/mallory", action == Action::"token.issue", resource);`)
		own := n.WithToken(t, mallory, fmt.Sprintf(testnode.IssueRevealToken, ""))
		for _, ns := range []string{"default", "system", "other"} {
			scoped := n.WithToken(t, mallory, strings.ReplaceAll(`{"grants":[{"actions":["key.sign"],"resource":{"type":"key","namespace":"NS","name":"there"}},{"actions":["key.sign"],"resource":{"type":"key","namespace":"NS","name":"gone"}},{"actions":["credential.sign"],"resource":{"type":"credential","namespace":"NS","name":"there"}},{"actions":["credential.sign"],"resource":{"type":"credential","namespace":"NS","name":"gone"}}],"ttl":"60s"}`, "NS", ns))
			var comparisons []func()
			for label, who := range map[string]testnode.Caller{"no token": mallory, "narrow token": own, "scoped token": scoped} {
				for proc, body := range map[string]string{
					"KeyService/RotateKey":                       `{"namespace":%q,"name":%q}`,
					"KeyService/SignWithKey":                     `{"namespace":%q,"name":%q,"algorithm":"KEY_ALGORITHM_ED25519","message":"AAAA"}`,
					"CredentialService/SignWithCredential":       `{"namespace":%q,"name":%q,"request":{"method":"HTTP_METHOD_GET","url":"https://api.binance.com/api/v3/account"}}`,
					"KeyService/GetKey":                          `{"namespace":%q,"name":%q}`,
					"KeyService/DestroyKeyVersion":               `{"namespace":%q,"name":%q,"version":1}`,
					"CredentialService/DestroyCredentialVersion": `{"namespace":%q,"name":%q,"version":1}`,
					"CredentialService/DeleteCredential":         `{"namespace":%q,"name":%q}`,
				} {
					gone := n.Post(t, who, "/warder.v1."+proc, fmt.Sprintf(body, ns, "there"))
					comparisons = append(comparisons, func() {
						there := n.Post(t, who, "/warder.v1."+proc, fmt.Sprintf(body, ns, "there"))
						isScoped := label == "scoped token" && ns == "default"
						if isScoped && strings.HasSuffix(proc, "/SignWithCredential") && there.Reason != "PERMISSION_DENIED" {
							t.Errorf("%s: a workload without rights got %d %s", proc, there.Status, there.Body)
						}
						if withoutIncident(there) != withoutIncident(gone) {
							t.Errorf("%s, %s, %s: an existing object gets %s, but a missing one %s", proc, ns, label, there.Body, gone.Body)
						}
					})
				}
			}
			makeKey(t, n, ns, "there")
			n.PutSecret(t, ns, "there")
			for _, compare := range comparisons {
				compare()
			}
		}
	})
}

// TestBrokerRequestsThatCannotBeRecordedAreRefused signs requests with symbols that do not fit into an audit record.
func TestBrokerRequestsThatCannotBeRecordedAreRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		secret := base64.StdEncoding.EncodeToString([]byte("0123456789abcdef"))
		put := fmt.Sprintf(`{"namespace":"default","name":"b","profile":"binance","fields":[{"name":"api_key","value":%q},{"name":"secret","value":%q}]}`, secret, secret)
		n.CheckReason(t, "a credential", n.Operator, "/warder.v1.CredentialService/PutCredential", put, "")
		for _, symbol := range []string{strings.Repeat("X", 200), "%FF", "%00"} {
			before := n.AuditRecords(t)
			body := fmt.Sprintf(`{"namespace":"default","name":"b","request":{"method":"HTTP_METHOD_POST","url":"https://api.binance.com/api/v3/order?symbol=%s&side=BUY&type=MARKET&quantity=1"}}`, symbol)
			n.CheckReason(t, symbol, n.Operator, "/warder.v1.CredentialService/SignWithCredential", body, "INVALID_ARGUMENT")
			if left := n.AuditRecords(t) - before; left != 1 {
				t.Errorf("%.10s: %d records; want 1", symbol, left)
			}
		}
	})
}

// TestRenewalDoesNotUndoRevocation renews a device's certificate in a loop while the device is revoked. Afterwards the identity must
// have no registered keys.
func TestRenewalDoesNotUndoRevocation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		key, csr := testnode.NewCSR(t)
		meter := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, Namespace: "default", Name: "meter"}
		made, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: meter, Csr: csr})
		if err != nil {
			t.Fatal(err)
		}
		device := n.Caller(t, testnode.CertificateOf(t, made.GetCertificate().GetChainPem(), key))
		body := fmt.Sprintf(`{"csr":%q}`, base64.StdEncoding.EncodeToString(csr))
		for range 3 {
			renewed := make(chan struct{}, 64)
			ctx, stop := context.WithCancel(t.Context())
			var renewing sync.WaitGroup
			for range 8 {
				renewing.Go(func() {
					for ctx.Err() == nil {
						if n.Post(t, device, "/warder.v1.IdentityService/RenewCertificate", body).Status == http.StatusOK {
							select {
							case renewed <- struct{}{}:
							default:
							}
						}
					}
				})
			}
			for range 8 { // then renewals are running
				<-renewed
			}
			_, err := n.Client.Identities.RevokeIdentity(t.Context(), &warderv1.RevokeIdentityRequest{Principal: meter})
			stop()
			renewing.Wait()
			if err != nil {
				t.Fatal(err)
			}
			got, err := n.Client.Identities.GetIdentity(t.Context(), &warderv1.GetIdentityRequest{Principal: meter})
			if err != nil || len(got.GetIdentity().GetKeyFingerprints()) > 0 {
				t.Errorf("a revoked device has keys again: %v, %v", got.GetIdentity().GetKeyFingerprints(), err)
			}
			if _, err := n.Client.Identities.IssueCertificate(t.Context(), &warderv1.IssueCertificateRequest{Principal: meter, Csr: csr}); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestStreamEndsWhenPermissionIsLost streams the audit log to an operator who then loses the right to read it, in one of several
// ways. The stream must end.
func TestStreamEndsWhenPermissionIsLost(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		for name, test := range map[string]struct {
			end    func(who *warderv1.Principal) error
			reason string
		}{
			"revoked": {func(who *warderv1.Principal) error {
				_, err := n.Client.Identities.RevokeIdentity(t.Context(), &warderv1.RevokeIdentityRequest{Principal: who})
				return err
			}, "CERTIFICATE_WRONG_KEY"},
			"disabled": {func(who *warderv1.Principal) error {
				_, err := n.Client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{Principal: who})
				return err
			}, "IDENTITY_DISABLED"},
			"no-policy": {func(who *warderv1.Principal) error {
				_, err := n.Client.Policies.DeletePolicy(t.Context(), &warderv1.DeletePolicyRequest{Namespace: "system", Name: who.GetName()})
				return err
			}, "PERMISSION_DENIED"},
		} {
			key, csr := testnode.NewCSR(t)
			auditor := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "system", Name: name}
			made, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: auditor, Csr: csr})
			if err != nil {
				t.Fatal(err)
			}
			n.Permit(t, "system", name, fmt.Sprintf(`permit (principal == Operator::"system/%s", action == Action::"audit.read", resource);`, name))
			message := []byte(`{"follow":true}`)
			body := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
			who := n.Caller(t, testnode.CertificateOf(t, made.GetCertificate().GetChainPem(), key))
			request := n.Request(t.Context(), who, "/warder.v1.AuditService/TailAudit", body)
			request.Header.Set("Content-Type", "application/connect+json")
			response, err := who.HTTP.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if err := test.end(auditor); err != nil {
				t.Fatal(err)
			}
			n.PutSecret(t, "default", "after-"+name)
			var received []byte
			for err == nil && !bytes.Contains(received, []byte("after-"+name)) {
				piece := make([]byte, 4096)
				var length int
				length, err = response.Body.Read(piece)
				received = append(received, piece[:length]...)
			}
			if !errors.Is(err, io.EOF) || bytes.Contains(received, []byte("after-"+name)) || !bytes.Contains(received, []byte("REASON_"+test.reason)) {
				t.Errorf("%s: the operator still got records: %v\n%s", name, err, received)
			}
		}
	})
}

// TestUnusualHTTPRequestsDoNotBypassAuthorization sends requests with unusual paths, methods, headers and encodings. Each must be
// refused and recorded once.
func TestUnusualHTTPRequestsDoNotBypassAuthorization(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := startNodeWithBot(t)
		anonymous, reading := n.Caller(t, nil), n.WithToken(t, bot, fmt.Sprintf(testnode.IssueRevealToken, ""))
		const (
			js, tail = "application/json", "/warder.v1.AuditService/TailAudit"
			get      = testnode.RevealRPC + "?connect=v1&encoding=json&message=%7B%7D"
			framed   = "\x00\x00\x00\x00\x02{}"
		)
		good, bad := "Bearer "+reading.Token, "Bearer x"
		for name, try := range map[string]struct {
			who               testnode.Caller
			method, path      string
			contentType, body string
			header            http.Header
			status            int
			reason            string
			records           int
		}{
			"a double slash":               {n.Operator, "POST", "/" + testnode.RevealRPC, js, testnode.CredentialOne, nil, 404, "", 1},
			"a longer path":                {n.Operator, "POST", testnode.RevealRPC + "/x", js, testnode.CredentialOne, nil, 404, "", 1},
			"dots":                         {n.Operator, "POST", "/warder.v1.KeyService/.." + testnode.RevealRPC, js, testnode.CredentialOne, nil, 404, "", 1},
			"an encoded slash":             {n.Operator, "POST", "/warder.v1.CredentialService%2FRevealCredential", js, testnode.CredentialOne, nil, 404, "", 1},
			"lower case":                   {n.Operator, "POST", strings.ToLower(testnode.RevealRPC), js, testnode.CredentialOne, nil, 404, "", 1},
			"GET":                          {n.Operator, "GET", get, "", "", nil, 405, "", 1},
			"PUT":                          {n.Operator, "PUT", testnode.RevealRPC, js, testnode.CredentialOne, nil, 405, "", 1},
			"a method override":            {anonymous, "GET", testnode.RevealRPC, js, testnode.CredentialOne, http.Header{"X-Http-Method-Override": {"POST"}}, 405, "", 1},
			"plain text":                   {n.Operator, "POST", testnode.RevealRPC, "text/plain", testnode.CredentialOne, nil, 415, "", 1},
			"no content type":              {n.Operator, "POST", testnode.RevealRPC, "", testnode.CredentialOne, nil, 415, "", 1},
			"compressed":                   {n.Operator, "POST", testnode.RevealRPC, js, testnode.CredentialOne, http.Header{"Content-Encoding": {"gzip"}}, 501, "", 1},
			"unary as a stream":            {anonymous, "POST", testnode.RevealRPC, "application/connect+json", framed, nil, 415, "", 1},
			"a stream as unary":            {anonymous, "POST", tail, js, "{}", nil, 415, "", 1},
			"an empty stream":              {anonymous, "POST", tail, "application/connect+json", "", nil, 200, "INVALID_ARGUMENT", 1},
			"gRPC":                         {anonymous, "POST", testnode.RevealRPC, "application/grpc+json", framed, nil, 200, "", 1},
			"gRPC-Web":                     {anonymous, "POST", testnode.RevealRPC, "application/grpc-web+json", framed, nil, 200, "", 1},
			"a token alone":                {anonymous, "POST", testnode.RevealRPC, js, testnode.CredentialOne, http.Header{"Authorization": {good}}, 401, "UNAUTHENTICATED", 1},
			"two tokens":                   {bot, "POST", testnode.RevealRPC, js, testnode.CredentialOne, http.Header{"Authorization": {good, bad}}, 401, "TOKEN_INVALID", 1},
			"two tokens, bad one first":    {bot, "POST", testnode.RevealRPC, js, testnode.CredentialOne, http.Header{"Authorization": {bad, good}}, 401, "TOKEN_INVALID", 1},
			"another authorization scheme": {n.Operator, "POST", testnode.RevealRPC, js, testnode.CredentialOne, http.Header{"Authorization": {"Basic eDp4"}}, 401, "TOKEN_INVALID", 1},
			"a lower-case scheme":          {n.Operator, "POST", testnode.RevealRPC, js, testnode.CredentialOne, http.Header{"Authorization": {"bearer x"}}, 401, "TOKEN_INVALID", 1},
			"a method of the local socket": {n.Operator, "POST", "/warder.v1.SystemService/Unseal", js, "{}", nil, 401, "UNAUTHENTICATED", 1},
			"missing fields":               {n.Operator, "POST", "/warder.v1.IdentityService/GetIdentity", js, "{}", nil, 400, "INVALID_ARGUMENT", 1},
			"an empty name":                {n.Operator, "POST", testnode.RevealRPC, js, `{"namespace":"default","name":""}`, nil, 400, "INVALID_ARGUMENT", 1},
		} {
			before, strangers, counted := n.AuditRecords(t), n.CountedRefusals(t), n.RequestsTotal(t)
			request, err := http.NewRequestWithContext(t.Context(), try.method, "https://"+n.Config.API.Advertise+try.path, strings.NewReader(try.body))
			if err != nil {
				t.Fatal(err)
			}
			if try.header != nil {
				request.Header = try.header
			}
			if try.contentType != "" {
				request.Header.Set("Content-Type", try.contentType)
			}
			// Unlike the client, the transport follows no redirects.
			response, err := try.who.HTTP.Transport.RoundTrip(request)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			text, err := io.ReadAll(response.Body)
			if err = errors.Join(err, response.Body.Close()); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			left := n.AuditRecords(t) - before
			if try.who == anonymous { // refusals of callers without a certificate share a record
				left += n.CountedRefusals(t) - strangers
			}
			if response.StatusCode != try.status || testnode.ReasonIn(text) != try.reason || left != try.records {
				t.Errorf("%s: status %d, reason %q, %d records; want %d, %q, %d\n%s", name, response.StatusCode, testnode.ReasonIn(text), left, try.status, try.reason, try.records, text)
			}
			if now := n.RequestsTotal(t) - counted; now != try.records {
				t.Errorf("%s: the metrics count %d requests; want %d", name, now, try.records)
			}
			if response.StatusCode != http.StatusOK && len(text) == 0 {
				t.Errorf("%s: the refusal has no message", name)
			}
			if bytes.Contains(text, []byte(base64.StdEncoding.EncodeToString([]byte("of one")))) {
				t.Errorf("%s: the answer contains the secret", name)
			}
		}
	})
}
