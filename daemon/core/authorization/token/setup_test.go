package token_test

import (
	"sync"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// identities is a registry in memory.
type identities struct {
	mu  sync.Mutex
	all map[identity.Principal]registry.Identity
}

func (p *identities) Lookup(principal identity.Principal) (registry.Identity, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	found, ok := p.all[principal]
	return found, ok
}

func (p *identities) put(i registry.Identity) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all[i.Principal] = i
}

// testCluster is a cluster with one node. Its clock starts at noon, and the test can change it.
type testCluster struct {
	db       *kv.DB
	log      *keystoretest.FaultyLog
	holder   *keyring.Holder
	registry *identities
	now      time.Time
	service  *token.Service
}

var (
	noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	bot  = registry.Identity{
		Principal: identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("default"), Name: identity.MustName("bot")},
		Epoch:     3, State: registry.Enabled,
	}
	certificate = [32]byte{1, 2, 3}
	binance     = token.Resource{Type: "credential", Namespace: "default", Name: "binance"}
)

func newCluster(t testing.TB) *testCluster {
	t.Helper()
	db, log := keystoretest.Open(t)
	c := &testCluster{db: db, log: log, holder: log.Keys(), registry: &identities{all: map[identity.Principal]registry.Identity{bot.Principal: bot}}, now: noon}
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { return token.CreateKeys(tx, noon) }); err != nil {
		t.Fatal(err)
	}
	c.service = c.serve(t, "cluster-a", 0)
	return c
}

// serve returns another service with the same store.
func (c *testCluster) serve(t testing.TB, issuer string, leeway time.Duration) *token.Service {
	t.Helper()
	return c.start(t, token.Config{Issuer: issuer, Leeway: leeway, Clock: func() time.Time { return c.now }})
}

// serveAt returns the token service of another node. Its clock is off by the given time, and it has the largest leeway for clock
// differences.
func (c *testCluster) serveAt(t testing.TB, off time.Duration) *token.Service {
	t.Helper()
	return c.start(t, token.Config{Issuer: "cluster-a", Leeway: 30 * time.Second, Clock: func() time.Time { return c.now.Add(off) }})
}

func (c *testCluster) start(t testing.TB, cfg token.Config) *token.Service {
	t.Helper()
	cfg.DB, cfg.Identities = c.db, c.registry
	service, err := token.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := service.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	return service
}

func newRequest() token.Request {
	return token.Request{
		Subject: bot, Certificate: certificate, NotAfter: noon.Add(24 * time.Hour), TTL: 5 * time.Minute,
		Grants: []token.Grant{{Actions: []string{"credential.sign"}, Resource: binance}},
	}
}

func (c *testCluster) issue(t testing.TB, request token.Request) (string, token.Claims) {
	t.Helper()
	raw, claims, err := c.service.Issue(request)
	if err != nil {
		t.Fatal(err)
	}
	return raw, claims
}

// operator may revoke every token, because it is an operator of the namespace system.
var operator = identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("system"), Name: identity.MustName("admin")}
