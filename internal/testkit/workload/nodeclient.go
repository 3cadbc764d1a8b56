package workload

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

// requestTimeout is how long a client waits for a response.
const requestTimeout = 4 * time.Second

// requestIDHeader is the response header with the request ID, which is also in the audit record.
const requestIDHeader = "X-Request-Id"

// nodeClient sends requests to one node. It never retries.
type nodeClient struct {
	*client.Client
	workload *Workload
	node     string // ID of the node
	// anonymous is true if the client has no certificate. The node then combines its refusals with others in one audit record.
	anonymous bool
}

// dialNode returns a client for one node. The certificate may be nil, and the token may be empty.
func (w *Workload) dialNode(n *testcluster.Node, certificate *tls.Certificate, token string) (*nodeClient, error) {
	config := client.Config{
		Endpoints: []string{n.Endpoint()}, CA: w.roots, TrustDomain: testcluster.TrustDomain,
		Timeout: requestTimeout, AttemptTimeout: requestTimeout, Retry: client.Retry{Attempts: 1},
	}
	if certificate != nil {
		config.Certificate = client.StaticCertificate(*certificate)
	}
	if token != "" {
		config.Token = func(context.Context) (string, error) { return token, nil }
	}
	dialled, err := client.Dial(config)
	if err != nil {
		return nil, err
	}
	return &nodeClient{Client: dialled, workload: w, node: n.ID, anonymous: certificate == nil}, nil
}

// dialAll returns a client for each node.
func (w *Workload) dialAll(certificate *tls.Certificate, token string) ([]*nodeClient, error) {
	var all []*nodeClient
	for _, n := range w.nodes {
		node, err := w.dialNode(n, certificate, token)
		if err != nil {
			return nil, err
		}
		all = append(all, node)
	}
	return all, nil
}

func closeAll(nodes []*nodeClient) {
	for _, node := range nodes {
		node.Close()
	}
}

// call sends one request and returns the response, which is nil after an error. It also returns op with the times, node and outcome filled in.
// A failure counts as a violation unless expected lists its reason or an injected fault can explain it.
func call[Request, Response any](node *nodeClient, op history.Op, rpc func(context.Context, *Request) (*Response, error), request *Request, expected ...warderv1.Reason) (*Response, history.Op) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	if op.Linearizable {
		ctx = client.Linearizable(ctx)
	}
	ctx, info := connect.NewClientContext(ctx)
	op.Node, op.Call = node.node, node.workload.history.Elapsed()
	response, err := rpc(ctx, request)
	op.Return = node.workload.history.Elapsed()
	if err == nil {
		op.Outcome = history.Done
		node.workload.recordAnswered(node.node, info.ResponseHeader().Get(requestIDHeader))
		return response, op
	}
	op.Outcome, op.Reason = outcomeOf(err)
	node.recordFailure(op, err, info.ResponseHeader().Get(requestIDHeader), expected)
	return nil, op
}

// unreachable is the recorded reason of a request for which no connection could be opened.
const unreachable = "UNREACHABLE"

// outcomeOf classifies a failed request as Refused (no effect) or Unknown, and returns the name of the error's reason.
func outcomeOf(err error) (history.Outcome, string) {
	why := client.Reason(err)
	switch {
	case errors.Is(err, client.ErrUnreachable):
		return history.Refused, unreachable
	case why == warderv1.Reason_REASON_UNSPECIFIED || why == warderv1.Reason_REASON_INTERNAL || why == warderv1.Reason_REASON_CANCELED ||
		reason.Lookup(why).Retry == reason.IfIdempotent:
		return history.Unknown, reasonName(why)
	}
	return history.Refused, reasonName(why)
}

// reasonName returns a reason's name as in docs/reference/errors.md, or "" if the error has no reason.
func reasonName(why warderv1.Reason) string {
	if why == warderv1.Reason_REASON_UNSPECIFIED {
		return ""
	}
	return strings.TrimPrefix(why.String(), "REASON_")
}

// recordFailure counts a failed request, and reports a violation if its reason is unexpected.
func (c *nodeClient) recordFailure(op history.Op, err error, requestID string, expected []warderv1.Reason) {
	why := client.Reason(err)
	if !c.anonymous && hasOwnAuditRecord(why) {
		c.workload.recordAnswered(c.node, requestID)
	}
	c.workload.mu.Lock()
	c.workload.failures[op.Reason]++
	c.workload.mu.Unlock()
	if !slices.Contains(expected, why) && !slices.Contains(toleratedFailureReasons(), why) {
		c.workload.reportViolation(fmt.Errorf("%s: request failed with an error that no injected fault explains: %w", op, err))
	}
}

// hasOwnAuditRecord reports whether a refusal must have its own audit record. A node that cannot write its log records nothing. A
// node that does not know the caller, or cannot check the caller because it is sealed, stale or overloaded, combines the
// refusal with others in one record.
func hasOwnAuditRecord(why warderv1.Reason) bool {
	switch why {
	case warderv1.Reason_REASON_AUDIT_UNAVAILABLE, warderv1.Reason_REASON_UNSPECIFIED,
		warderv1.Reason_REASON_UNAUTHENTICATED, warderv1.Reason_REASON_CERTIFICATE_EXPIRED, warderv1.Reason_REASON_CERTIFICATE_NOT_YET_VALID,
		warderv1.Reason_REASON_CERTIFICATE_UNKNOWN, warderv1.Reason_REASON_CERTIFICATE_WRONG_KEY, warderv1.Reason_REASON_IDENTITY_DISABLED,
		warderv1.Reason_REASON_SEALED, warderv1.Reason_REASON_STALE, warderv1.Reason_REASON_OVERLOADED:
		return false
	}
	return true
}

// recordAnswered remembers that a node answered a request. Requests without an ID are ignored.
func (w *Workload) recordAnswered(node, requestID string) {
	if requestID == "" {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.simulateViolations && len(w.answered[node])%32 == 0 {
		requestID += "-without-record"
	}
	w.answered[node] = append(w.answered[node], requestID)
}

// toleratedFailureReasons returns the reasons with which any request may fail while faults are injected. UNSPECIFIED stands for a
// broken connection.
func toleratedFailureReasons() []warderv1.Reason {
	return []warderv1.Reason{
		warderv1.Reason_REASON_UNSPECIFIED, warderv1.Reason_REASON_SEALED, warderv1.Reason_REASON_STALE, warderv1.Reason_REASON_NO_LEADER,
		warderv1.Reason_REASON_OUTCOME_UNKNOWN, warderv1.Reason_REASON_OVERLOADED, warderv1.Reason_REASON_HSM_UNAVAILABLE,
		warderv1.Reason_REASON_STORAGE_FULL, warderv1.Reason_REASON_AUDIT_UNAVAILABLE, warderv1.Reason_REASON_SHUTTING_DOWN,
		warderv1.Reason_REASON_DEADLINE_EXCEEDED, warderv1.Reason_REASON_CANCELED,
	}
}

// mustCall sends a setup request, and fails the test if the request fails.
func mustCall[Request, Response any](t testing.TB, rpc func(context.Context, *Request) (*Response, error), request *Request) *Response {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), requestTimeout)
	defer cancel()
	response, err := rpc(client.Linearizable(ctx), request)
	if err != nil {
		t.Fatalf("%v: %v", errSetup, err)
	}
	return response
}
