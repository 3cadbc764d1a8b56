package trading_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/core/services/authorization"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/trading"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/rules"
	"warder/daemon/trading/sameaccount"
)

// testServer serves limits, halts and leases, and the services of other products that they affect. Its node is not the leader.
type testServer struct {
	*rpctest.Server
	Profiles    *catalog.Registry
	Credentials *exchangekey.Store
	Risk        *risk.Controls
	CancelOpen  trading.CancelOpenFunc
}

func newServer(t testing.TB) *testServer {
	t.Helper()
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	p := accesstest.New(t, rpc.ReasonText)
	s := &testServer{Profiles: profiles, Credentials: exchangekey.New(p.DB, profiles), Risk: risk.New(risk.Config{
		DB: p.DB, Current: p.CheckNodeHealthy, ClockOffset: func() time.Duration { return 0 }, Node: "one", Clock: time.Now, Logger: p.Logger,
		Market: market.New(market.Config{Fetch: fetchTickers, Logger: p.Logger}),
	})}
	if err := s.Risk.Rules.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	leases := lease.New(lease.Config{
		Derive: p.Log.Keys().Derive, Revocations: p.Tokens, Identities: p.Registry, Clock: time.Now,
	})
	cancelOpen := func(ctx context.Context, by *access.Request, of credential.Handle, profile *broker.Profile, scope risk.Scope) ([]string, error) {
		return s.CancelOpen(ctx, by, of, profile, scope)
	}
	follower := trading.Leadership{IsLeader: func() bool { return false }, LeaderEndpoint: func(context.Context) string { return "" }}
	s.Server = rpctest.New(t, p,
		authorization.NewTokenService(p.Tokens, p.Registry, func(context.Context, ...string) []string { return nil }),
		authorization.NewPolicyService(p.Policies, p.Registry, rules.StoredReviewer(p.Registry, s.Credentials), nil),
		secrets.NewCredentialService(s.Credentials.Store,
			trading.Exchanges{Store: s.Credentials, Risk: s.Risk, Policies: p.Policies, Clock: time.Now},
			p.Policies, p.Tokens, nil, consumer.New(consumer.Config{DB: p.DB}), &rotation.Store{DB: p.DB}, time.Now),
		trading.NewLeaseService(leases, s.Credentials, profiles, p.Policies, p.Tokens, p.Registry,
			func(context.Context, ...string) []string { return nil }),
		trading.NewJournalService(s.Risk, s.Credentials),
		trading.NewRiskService(s.Risk, s.Credentials, profiles, p.Registry, cancelOpen, follower, &sameaccount.Finder{
			Controls: s.Risk, Credentials: s.Credentials, Identify: func(context.Context, credential.Handle) (string, error) { return "", nil },
			Permits: rpc.Permits, Release: rpc.Release,
		}, p.Policies),
	)
	return s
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
