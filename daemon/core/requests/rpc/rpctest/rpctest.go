// Package rpctest serves RPCs without a node, for the tests of services.
package rpctest

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/rpc"
)

// PermitAll is a policy that permits everything in its namespace.
const PermitAll = `permit (principal, action, resource);`

// Server has real stores, and believes who its callers claim to be.
type Server struct {
	*accesstest.Pipeline
	RPC      *rpc.Server
	Observed []string // the reason of each request
}

// New returns a server for services that use the stores of pipeline.
func New(t testing.TB, pipeline *accesstest.Pipeline, services ...*rpc.Service) *Server {
	t.Helper()
	s := &Server{Pipeline: pipeline}
	var err error
	s.RPC, err = rpc.New(rpc.Config{
		Services: services, Access: pipeline.Pipeline, Logger: pipeline.Logger,
		Observe: func(_, reason string, _ time.Duration) { s.Observed = append(s.Observed, reason) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Post sends a JSON request. method is the name of an RPC, such as "KeyService/GetKey".
func (s *Server) Post(caller access.Evidence, method, body string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodPost, "/warder.v1."+method, strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	response := httptest.NewRecorder()
	s.ServeAs(caller).ServeHTTP(response, request)
	return response
}

// ServeAs returns a handler whose requests all come from one caller.
func (s *Server) ServeAs(caller access.Evidence) http.Handler {
	handler := s.RPC.Handler(func(*http.Request) access.Evidence { return caller })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handler.ServeHTTP(w, r.WithContext(listener.WithRequestID(r.Context(), "one")))
	})
}
