package rpctest_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/internal/testkit/memnet"
)

// keepingRecorder keeps the slices that were written to it, so that a test sees whether they were wiped.
type keepingRecorder struct {
	*httptest.ResponseRecorder
	written [][]byte
}

func (k *keepingRecorder) Write(b []byte) (int, error) {
	k.written = append(k.written, b)
	return k.ResponseRecorder.Write(b)
}

// TestRequestsAndResponsesAreWiped reveals a secret by a direct handler, and looks at the memory of the request and the response.
func TestRequestsAndResponsesAreWiped(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.PutPolicy(t, "default", rpctest.PermitAll)
		operator := accesstest.CallerNamed(identity.Operator, "default", "op")
		if response := s.Post(operator, "CredentialService/PutCredential", `{"namespace":"default","name":"one","profile":"static","fields":[{"name":"password","value":"eA=="}]}`); response.Code != http.StatusOK {
			t.Fatalf("%d %s", response.Code, response.Body)
		}
		const request = `{"namespace":"default","name":"one"}`
		sent := httptest.NewRequest(http.MethodPost, "/warder.v1.CredentialService/RevealCredential", strings.NewReader(request))
		sent.Header.Set("Content-Type", "application/json")
		body := &keepingBody{ReadCloser: sent.Body}
		sent.Body = body
		response := &keepingRecorder{ResponseRecorder: httptest.NewRecorder()}
		s.ServeAs(operator).ServeHTTP(response, sent)
		if response.Code != http.StatusOK || len(response.written) == 0 {
			t.Fatalf("%d %s", response.Code, response.Body)
		}
		for _, written := range response.written {
			if len(bytes.Trim(written, "\x00")) > 0 {
				t.Errorf("the response is still in memory: %q", written)
			}
		}
		if !bytes.Equal(body.buffer, make([]byte, len(request))) {
			t.Errorf("the request is still in memory: %q", body.buffer)
		}
	})
}

// keepingBody keeps the buffer into which the server has read the request.
type keepingBody struct {
	io.ReadCloser
	buffer []byte
}

func (b *keepingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if n > 0 {
		b.buffer = p[:n]
	}
	return n, err
}

// slotRecorder notes how many requests occupy a concurrency slot while the response is sent.
type slotRecorder struct {
	*httptest.ResponseRecorder
	lanes *ratelimit.Lanes
	used  int
}

func (r *slotRecorder) Write(b []byte) (int, error) {
	for _, lane := range ratelimit.AllLanes() {
		r.used += r.lanes.InUse(lane)
	}
	return r.ResponseRecorder.Write(b)
}

// TestASlowReaderOccupiesNoSlot checks that a request has freed its slot before its response is sent, because a caller can take long to
// read it.
func TestASlowReaderOccupiesNoSlot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.PutPolicy(t, "default", rpctest.PermitAll)
		operator := accesstest.CallerNamed(identity.Operator, "default", "op")
		for method, body := range map[string]string{ // with a direct handler, and with Connect's
			"CredentialService/PutCredential": `{"namespace":"default","name":"one","profile":"static","fields":[{"name":"password","value":"eA=="}]}`,
			"PolicyService/GetPolicySchema":   `{}`,
		} {
			request := httptest.NewRequest(http.MethodPost, "/warder.v1."+method, strings.NewReader(body))
			request.Header.Set("Content-Type", "application/json")
			response := &slotRecorder{ResponseRecorder: httptest.NewRecorder(), lanes: s.Lanes}
			s.ServeAs(operator).ServeHTTP(response, request)
			if response.Code != http.StatusOK || response.used != 0 {
				t.Errorf("%s: status %d; %d slots were in use", method, response.Code, response.used)
			}
		}
	})
}

// TestNothingIsSentWithoutARecord closes the audit log. The handler of a permitted request must not run, and every request must get
// the same refusal and be counted once.
func TestNothingIsSentWithoutARecord(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.PutPolicy(t, "default", rpctest.PermitAll)
		operator := accesstest.CallerNamed(identity.Operator, "default", "op")
		if err := s.Audit.Close(); err != nil {
			t.Fatal(err)
		}
		const put = `{"namespace":"default","name":"one","profile":"static","fields":[{"name":"password","value":"eA=="}]}`
		for method, body := range map[string]string{"CredentialService/PutCredential": put, "KeyService/GetKey": `{"`, "KeyService/Nothing": `{}`} {
			s.Observed = nil
			response := s.Post(operator, method, body)
			if response.Code != http.StatusServiceUnavailable || !slices.Equal(s.Observed, []string{"audit_unavailable"}) || strings.Contains(response.Body.String(), "404") {
				t.Errorf("%s: %d %s, counted as %v", method, response.Code, response.Body, s.Observed)
			}
		}
		stored, err := s.Credentials.List(t.Context(), identity.MustName("default"))
		if err != nil || len(stored) > 0 {
			t.Errorf("a request without a record has stored %v, %v", stored, err)
		}
	})
}
