package daemon_test

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// TestShortDeadlineDoesNotBreakTheAuditLog sends requests with deadlines of a few milliseconds. Each must succeed or fail with
// DEADLINE_EXCEEDED, and must be recorded once.
func TestShortDeadlineDoesNotBreakTheAuditLog(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := startNodeWithBot(t)
		reading := n.WithToken(t, bot, fmt.Sprintf(testnode.IssueRevealToken, ""))
		for _, procedure := range []string{testnode.RevealRPC, "/warder.v1.CredentialService/GetCredential"} {
			for _, ms := range []string{"0", "1", "2", "3"} {
				before := n.AuditRecords(t)
				request := n.Request(t.Context(), reading, procedure, []byte(testnode.CredentialOne))
				request.Header.Set("Connect-Timeout-Ms", ms)
				got := reading.Ask(t, request)
				late := got.Reason == "DEADLINE_EXCEEDED" || strings.Contains(string(got.Body), `"code":"deadline_exceeded"`)
				inTime := got.Status == http.StatusOK || got.Reason == "TOKEN_SCOPE"
				if !late && !inTime {
					t.Errorf("%s within %s ms: %d %s", procedure, ms, got.Status, got.Body)
				}
				if left := n.AuditRecords(t) - before; left != 1 {
					t.Errorf("%s within %s ms: %d records; want 1", procedure, ms, left)
				}
			}
		}
	})
}

// TestGuessingEnrolmentTokensIsRateLimited sends wrong enrolment tokens from one address until the rate limiter refuses one.
// The node's clock stands still meanwhile, because a slow machine would stay below the rate.
func TestGuessingEnrolmentTokensIsRateLimited(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var stopped atomic.Pointer[time.Time]
		n := testnode.New(t, "one")
		n.Clock = func() time.Time { return *cmp.Or(stopped.Load(), new(time.Now())) }
		n.StartCluster(t)
		stopped.Store(new(time.Now()))
		defer stopped.Store(nil)
		_, csr := testnode.NewCSR(t)
		encoded, err := json.Marshal(csr)
		if err != nil {
			t.Fatal(err)
		}
		body := fmt.Sprintf(`{"token":"wet1.%s.%s","csr":%s}`, strings.Repeat("A", 26), strings.Repeat("A", 43), encoded)
		stranger := n.Caller(t, nil)
		var limited, checked atomic.Int32
		var guessing sync.WaitGroup
		for range 16 {
			guessing.Go(func() {
				for limited.Load() == 0 && checked.Load() < 20000 {
					if n.Post(t, stranger, "/warder.v1.DeviceService/EnrolDevice", body).Reason == "RATE_LIMITED" {
						limited.Add(1)
					} else {
						checked.Add(1)
					}
				}
			})
		}
		guessing.Wait()
		if limited.Load() == 0 {
			t.Errorf("%d wrong tokens were checked and none was rate limited", checked.Load())
		}
	})
}

// TestOperatorsAreLimitedToTheirNamespace lets operators inspect tokens and test policies of their own and of another namespace. Each
// decision must be in the audit log.
func TestOperatorsAreLimitedToTheirNamespace(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := startNodeWithBot(t)
		reading := n.WithToken(t, bot, fmt.Sprintf(testnode.IssueRevealToken, ""))
		operator := func(namespace string) testnode.Caller {
			key, request := testnode.NewCSR(t)
			made, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
				Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: namespace, Name: "local"}, Csr: request,
			})
			if err != nil {
				t.Fatal(err)
			}
			n.Permit(t, namespace, "operators", fmt.Sprintf(`permit (principal == Operator::"%s/local", action, resource);`, namespace))
			return n.Caller(t, testnode.CertificateOf(t, made.GetCertificate().GetChainPem(), key))
		}
		own, foreign := operator("default"), operator("other")
		inspect := fmt.Sprintf(`{"token":%q}`, reading.Token)
		const test = `{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":"bot"},"action":"credential.reveal","resource":{"type":"credential","namespace":%q,"name":"one"}}`
		for name, try := range map[string]struct {
			who                     testnode.Caller
			procedure, body, reason string
			decision                string
		}{
			"inspect a token of the own namespace":  {own, "TokenService/InspectToken", inspect, "", "allow"},
			"inspect a token of another namespace":  {foreign, "TokenService/InspectToken", inspect, "PERMISSION_DENIED", "deny"},
			"inspect a token as operator of system": {n.Operator, "TokenService/InspectToken", inspect, "", "allow"},
			"inspect an invalid token":              {own, "TokenService/InspectToken", `{"token":"aaaaaaaaaaaaaaaaaaaaaaaa"}`, "TOKEN_INVALID", "allow"},
			"test a policy of the own namespace":    {own, "PolicyService/TestPolicy", fmt.Sprintf(test, "default"), "", "allow"},
			"test a policy of another namespace":    {foreign, "PolicyService/TestPolicy", fmt.Sprintf(test, "other"), "NAMESPACE_FOREIGN", "deny"},
			"issue a token with a token":            {reading, "TokenService/IssueToken", fmt.Sprintf(testnode.IssueRevealToken, ""), "TOKEN_SCOPE", "deny"},
		} {
			before := n.AuditRecords(t)
			n.CheckReason(t, name, try.who, "/warder.v1."+try.procedure, try.body, try.reason)
			if left := n.AuditRecords(t) - before; left != 1 {
				t.Errorf("%s: %d records; want 1", name, left)
			}
			if got := lastDecision(t, n); got != try.decision {
				t.Errorf("%s: the record says %s; want %s", name, got, try.decision)
			}
		}
	})
}

// lastDecision returns the decision in the newest audit record.
func lastDecision(t *testing.T, n *testnode.Node) string {
	t.Helper()
	newest := uint64(n.Metric(t, "warder_audit_records") - 1) //nolint:gosec // counts are small
	answer, err := n.Client.Audit.ListAuditEntries(t.Context(), &warderv1.ListAuditEntriesRequest{Start: newest, Count: 1})
	if err != nil || len(answer.GetLeaves()) == 0 {
		t.Fatalf("the newest record: %v, %v", answer, err)
	}
	var record verify.Record
	if err := record.UnmarshalBinary(answer.GetLeaves()[0]); err != nil {
		t.Fatal(err)
	}
	return record.Decision.String()
}

// socketStatus requests the status over the local socket.
func socketStatus(t *testing.T, n *testnode.Node) error {
	t.Helper()
	_, err := n.SocketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	return err
}

// answered reports whether the node has answered a request or closed its connection.
func answered(conn *tls.Conn) bool {
	_ = conn.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
	_, err := conn.Read(make([]byte, 1))
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

// TestUnknownCallersCannotUseUpMemory lets unknown callers send incomplete requests until their address has used up its memory. Large
// requests from the address must then be refused, but small ones must succeed. When the callers disconnect, the memory is free again.
func TestUnknownCallersCannotUseUpMemory(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Config.Limits.MemoryPerAddress = 1_200_000 // two bodies of 510,000 bytes and no third
		n.Launch(t)
		n.InitCluster(t)
		var waiting []*tls.Conn
		send := func(bytes int) { // sends the beginning of a body
			conn, err := memnet.DialTLS(t, n.Config.API.Advertise, &tls.Config{InsecureSkipVerify: true}) //nolint:gosec // as in every test here
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { conn.Close() })
			head := "POST " + testnode.RevealRPC + " HTTP/1.1\r\nHost: warder\r\nContent-Type: application/json\r\nContent-Length: 510000\r\n\r\n"
			_, _ = io.WriteString(conn, head+strings.Repeat(" ", bytes)) // fails if the node refuses the request
			waiting = append(waiting, conn)
		}
		send(509_000)
		send(509_000)
		large := fmt.Sprintf(`{"namespace":"default","name":"large","text":%q}`, strings.Repeat("/", 300_000))
		ask := func() testnode.Answer {
			return n.Post(t, n.Operator, "/warder.v1.PolicyService/PutPolicy", large)
		}
		settle := time.Duration(0) // the incomplete bodies must arrive before the large request, which would otherwise take their memory
		testnode.Eventually(t, "two unknown callers use the memory", func() error {
			time.Sleep(settle)
			settle += 50 * time.Millisecond
			got := ask()
			waiting = slices.DeleteFunc(waiting, answered)
			if held := len(waiting); held < 2 {
				send(509_000) // the large request took the memory of an earlier one
				return fmt.Errorf("%d incomplete requests wait", held)
			}
			if got.Reason != "OVERLOADED" {
				return fmt.Errorf("%d %s", got.Status, got.Reason)
			}
			return nil
		})
		before := n.AuditRecords(t) + n.CountedRefusals(t) // a refusal on a new connection counts as a refusal of an unknown caller
		const counter = `warder_requests_total{method="unknown",reason="overloaded"}`
		counted := n.RequestsTotal(t)
		got := ask()
		after := got.Header.Get("Retry-After")
		if got.Status != http.StatusTooManyRequests && got.Status != http.StatusServiceUnavailable || got.Reason != "OVERLOADED" || after == "" {
			t.Errorf("without free memory: %d %s, Retry-After %q", got.Status, got.Body, after)
		}
		if now := n.RequestsTotal(t) - counted; now != 1 || testnode.MetricText(t, n.Metrics(t), counter) == "0" {
			t.Errorf("the metrics count %d requests more; want 1", now)
		}
		if left := n.AuditRecords(t) + n.CountedRefusals(t) - before; left != 1 {
			t.Errorf("%d records; want 1", left)
		}
		n.CheckReason(t, "a small request", n.Operator, "/warder.v1.ClusterService/ListMembers", `{}`, "")
		send(125_000)
		const tail = "/warder.v1.AuditService/TailAudit"
		testnode.Eventually(t, "a stream is refused", func() error {
			if got := n.Post(t, n.Operator, tail, `{}`); got.Reason != "OVERLOADED" {
				if waiting = slices.DeleteFunc(waiting, answered); len(waiting) < 3 {
					send(125_000) // replaces a request that was refused because an earlier one still used the memory
				}
				return fmt.Errorf("%d %s", got.Status, got.Body)
			}
			return nil
		})
		if err := socketStatus(t, n); err != nil {
			t.Errorf("the local socket, which has its own memory: %v", err)
		}
		for _, conn := range waiting {
			if err := conn.Close(); err != nil {
				t.Error(err)
			}
		}
		testnode.Eventually(t, "the memory is free again", func() error {
			if got := ask(); got.Reason == "OVERLOADED" {
				return errors.New(string(got.Body))
			}
			return nil
		})
	})
}
