package rpc

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/access"
	"warder/daemon/core/access/accesstest"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/listener"
	"warder/daemon/core/seal"
	"warder/daemon/core/token"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
)

const permitAll = `permit (principal, action, resource);`

// testServer is a server with real stores, which believes who its callers claim to be.
type testServer struct {
	*Server
	pipeline *accesstest.Pipeline
	observed []string // the reason of each request

	DB          *kv.DB
	Registry    *registry.Registry
	Tokens      *token.Service
	Profiles    *broker.Registry
	Credentials *credential.Store
	Risk        *risk.Controls
	CancelOpen  CancelOpenFunc
}

func newServer(t testing.TB, methods ...func(*registry.Registry, *token.Service) []access.Authenticator) *testServer {
	t.Helper()
	s := &testServer{pipeline: accesstest.New(t, ReasonText, methods...)}
	profiles, err := broker.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	controls := risk.New(risk.Config{
		DB: s.pipeline.DB, Current: s.pipeline.CheckNodeHealthy, ClockOffset: func() time.Duration { return 0 }, Node: "one", Clock: time.Now, Logger: s.pipeline.Logger,
		Market: market.New(market.Config{Fetch: fetchTickers, Logger: s.pipeline.Logger}),
	})
	if err := controls.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.DB, s.Registry, s.Tokens, s.Profiles, s.Risk = s.pipeline.DB, s.pipeline.Registry, s.pipeline.Tokens, profiles, controls
	s.Credentials = credential.New(s.DB, profiles)
	s.Server, err = New(Config{
		Services: s.services(), Access: s.pipeline.Pipeline, Logger: s.pipeline.Logger,
		Observe: func(_, reason string, _ time.Duration) { s.observed = append(s.observed, reason) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// services returns the services of this package, on a node that is not the leader. The tests call none that needs a nil argument.
func (s *testServer) services() []*Service {
	policies, self, isLeader := s.pipeline.Policies, seal.NodeIdentity{}, func() bool { return false }
	leases := lease.New(lease.Config{Holder: s.pipeline.Log.Keys(), Revocations: s.Tokens, Identities: s.Registry, Clock: time.Now})
	cancelOpen := func(ctx context.Context, by *access.Request, of credential.Handle, profile *broker.Profile, scope risk.Scope) ([]string, error) {
		return s.CancelOpen(ctx, by, of, profile, scope)
	}
	return []*Service{
		NewSystemService(nil, nil, nil, s.Registry, self), NewClusterService(nil, s.DB, nil, nil, s.Registry, self), NewQuorumService(nil, nil, self, nil),
		NewDiagnosisService(nil), NewUpgradeService(nil), NewRecoveryService(nil), NewBackupService(nil), NewRestoreService(), NewAuditService(nil, nil, self, time.Now),
		NewIdentityService(s.Registry, nil, nil, ""), NewIssuerService(nil, nil, nil, self), NewFactorService(nil, nil, nil, "", time.Now), NewTokenService(s.Tokens, s.Registry),
		NewPolicyService(policies, s.Registry, PolicyReviewer(s.Registry, s.Credentials), time.Now), NewApprovalService(nil), NewKeyService(nil), NewDeviceService(nil, s.Registry, nil),
		NewCredentialService(s.Credentials, s.Risk, policies, s.Tokens, nil, &rotation.Readers{Clock: time.Now}, time.Now),
		NewLeaseService(leases, s.Credentials, s.Profiles, policies, s.Tokens, s.Registry),
		NewRiskService(s.Risk, s.Credentials, s.Profiles, s.Registry, cancelOpen, isLeader), NewBotService(nil, s.Risk, s.Credentials, policies, s.Registry, isLeader),
	}
}

// fetchTickers has the prices of Binance and Gate. Other brokers do not answer.
func fetchTickers(_ context.Context, url string) (body []byte, made time.Time, err error) {
	switch {
	case strings.Contains(url, "binance.com"):
		return []byte(`[{"symbol":"BTCUSD","price":"50000"},{"symbol":"BTCUSDT","price":"50000"},{"symbol":"ETHUSDT","price":"2500"},{"symbol":"SOLUSDT","price":"100"}]`), made, nil
	case strings.HasSuffix(url, "=BTC_USDT"):
		return []byte(`[{"last":"50000"}]`), made, nil
	case strings.Contains(url, "gateio.ws"):
		return nil, made, market.StatusError{URL: url, Status: http.StatusBadRequest}
	}
	return nil, made, market.StatusError{URL: url, Status: http.StatusBadGateway}
}

// post sends a JSON request. method is the name of an RPC, such as "KeyService/GetKey".
func (s *testServer) post(caller access.Evidence, method, body string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodPost, "/warder.v1."+method, strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	response := httptest.NewRecorder()
	s.serveAs(caller).ServeHTTP(response, request)
	return response
}

// serveAs returns a handler whose requests all come from one caller.
func (s *testServer) serveAs(caller access.Evidence) http.Handler {
	handler := s.Handler(func(*http.Request) access.Evidence { return caller })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handler.ServeHTTP(w, r.WithContext(listener.WithRequestID(r.Context(), "one")))
	})
}
