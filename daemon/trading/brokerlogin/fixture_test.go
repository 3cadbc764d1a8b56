package brokerlogin_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/exchangekey"
	"warder/internal/testkit/stubexchange"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// tokenLifetime is short, because the store's own timers make virtual time cost real time.
const tokenLifetime = 2 * time.Minute

// refreshTime is when the cluster renews such a token.
const refreshTime = tokenLifetime * 3 / 4

var account = credential.Handle{Namespace: identity.MustName("trading"), Name: identity.MustName("account")}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster is three nodes with one store, and a broker. The first node leads.
type cluster struct {
	t           *testing.T
	db          *kv.DB
	log         *keystoretest.FaultyLog
	credentials *exchangekey.Store
	profile     string
	key         stubexchange.Key
	broker      *stubexchange.Logins
	nodes       []*node
	clockOffset atomic.Int64 // of the nodes

	mu      sync.Mutex
	audited []string
	// intercept sees the next request for tokens, after the broker has executed it. An error replaces the answer.
	intercept func(by *node) error
}

type node struct {
	*brokerlogin.Keeper
	name   string
	isDead atomic.Bool
	stop   func()
}

func inCluster(t *testing.T, profile string, test func(*testing.T, *cluster)) {
	builtin, err := catalog.Builtin()
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, profile: profile, key: stubexchange.Key{ID: "real-client-id", Secret: "real+secret/1=", Passphrase: "real-user"}}
		c.db, c.log = keystoretest.Open(t)
		c.credentials = exchangekey.New(c.db, builtin)
		stub, err := stubexchange.New(c.key)
		must(t, err)
		c.broker = stub.Logins(profile)
		c.broker.ChangeRules(func(r *stubexchange.LoginRules) { r.TokenLifetime = tokenLifetime })
		for _, name := range []string{"leader", "two", "three"} {
			c.nodes = append(c.nodes, c.start(name))
		}
		test(t, c)
	})
}

func (c *cluster) values() credential.Values {
	fields := map[string]string{"api_key": c.key.ID, "secret": c.key.Secret, "account_id": stubexchange.AccountID(c.profile)}
	switch c.profile {
	case "ig":
		delete(fields, "secret")
		fields["username"], fields["password"] = c.key.Passphrase, c.key.Secret
	case "service":
		delete(fields, "account_id")
	}
	values := credential.Values{}
	for name, value := range fields {
		values[name] = keystore.NewSecret([]byte(value))
	}
	return values
}

func (c *cluster) store() {
	_, err := c.credentials.Create(c.t.Context(), account, c.profile, c.values(), time.Now())
	must(c.t, err)
}

// errKilled makes a node vanish with the answer.
var errKilled = errors.New("killed")

func (c *cluster) start(name string) *node {
	n := &node{name: name}
	n.Keeper = brokerlogin.New(brokerlogin.Config{
		DB: kv.New(c.db.Store(), nodeLog{c.log, n}, c.log.Keys()), Credentials: c.credentials, Node: name, Logger: slog.New(slog.DiscardHandler),
		Send:      func(_ context.Context, r wire.Request) (brokerlogin.Response, bool, error) { return c.send(n, r) },
		IsCurrent: func() bool { return !n.isDead.Load() }, LeadsOthers: func(context.Context) bool { return name == "leader" },
		DeriveKey: func() ([32]byte, error) { return [32]byte{1}, nil },
		Clock:     func() time.Time { return time.Now().Add(time.Duration(c.clockOffset.Load())) },
		Audit: func(_ context.Context, _ credential.Handle, step string, _ map[string]any) error {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.audited = append(c.audited, step)
			return nil
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = n.Run(ctx) })
	n.stop = func() { cancel(); running.Wait() }
	c.t.Cleanup(n.stop)
	return n
}

// nodeLog refuses the changes of a dead node.
type nodeLog struct {
	kv.Log
	node *node
}

func (l nodeLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if l.node.isDead.Load() {
		return nil, errKilled
	}
	return l.Log.Propose(ctx, entry)
}

func (c *cluster) send(by *node, r wire.Request) (brokerlogin.Response, bool, error) {
	address, _ := url.Parse(r.URL)
	request := &stubexchange.Request{Method: r.Method, Host: address.Host, Path: address.Path, Header: r.Header, Body: string(r.Body)}
	serve := c.broker.ServeToken
	if strings.Contains(address.Path, "/session") {
		serve = c.broker.ServeSession
	}
	answer := serve(c.key, request)
	header, body := answer.Encode()
	c.mu.Lock()
	intercept := c.intercept
	c.intercept = nil
	c.mu.Unlock()
	if intercept != nil {
		if err := intercept(by); err != nil {
			return brokerlogin.Response{}, true, err
		}
	}
	return brokerlogin.Response{Status: answer.Status, Header: header, Body: body}, true, nil
}

func (c *cluster) duringNextRefresh(intercept func(by *node) error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.intercept = intercept
}

// authorize begins a login, and returns the parameters with which the browser comes back.
func (c *cluster) authorize() url.Values {
	authorization, err := c.nodes[0].Begin(c.t.Context(), account, "alice", "")
	must(c.t, err)
	redirect, err := c.broker.Authorize(authorization.URL)
	must(c.t, err)
	address, err := url.Parse(redirect)
	must(c.t, err)
	return address.Query()
}

func (c *cluster) logIn() {
	back := c.authorize()
	must(c.t, c.nodes[1].Finish(c.t.Context(), account, "alice", "", back.Get("state"), back.Get("code")))
}

// request signs a bot's request at a node. The error is nil only if the broker accepts it.
func (c *cluster) request(at *node, header http.Header) (*brokerlogin.Session, error) {
	return c.requestWith(at.Session, header)
}

func (c *cluster) requestWith(find func(context.Context, credential.Handle, *broker.Call) (*brokerlogin.Session, error), header http.Header) (*brokerlogin.Session, error) {
	address := map[string]string{
		"tradestation": "https://api.tradestation.com/v3/orderexecution/routes", "schwab": "https://api.schwabapi.com/marketdata/v1/quotes",
		"ig": "https://api.ig.com/gateway/deal/positions", "service": "https://api.example.com/a",
	}[c.profile]
	profile, err := c.credentials.Profile(c.t.Context(), account)
	if err != nil {
		return nil, err
	}
	call, err := profile.Parse(wire.Request{Method: http.MethodGet, URL: address, Header: header})
	if err != nil {
		return nil, err
	}
	session, err := find(c.t.Context(), account, call)
	if err != nil {
		return nil, err
	}
	signed, err := call.Sign(session.Fields, time.Now())
	if err == nil && !c.broker.Accepts(&stubexchange.Request{Header: signed.Header}) {
		err = errRejected
	}
	return session, err
}

var errRejected = errors.New("the broker has answered 401")

// rush sends 64 requests at once, spread over the living nodes. All must succeed.
func (c *cluster) rush() {
	c.t.Helper()
	var bots sync.WaitGroup
	for i := range 64 {
		at := c.nodes[i%3]
		if at.isDead.Load() {
			at = c.nodes[(i+1)%3]
		}
		bots.Go(func() {
			if _, err := c.request(at, nil); err != nil {
				c.t.Errorf("bot %d at %s: %v", i, at.name, err)
			}
		})
	}
	bots.Wait()
}

func (c *cluster) wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (c *cluster) expectCounts(want stubexchange.LoginCounts) {
	c.t.Helper()
	if got := c.broker.Counts(); got != want {
		c.t.Fatalf("the broker has counted %+v; want %+v", got, want)
	}
}

func (c *cluster) expectState(want brokerlogin.State, says string) {
	c.t.Helper()
	all, err := c.nodes[0].List(c.t.Context())
	if err != nil || len(all) != 1 || all[0].State != want || !strings.Contains(all[0].Trouble.Warning(), says) || says == "" && all[0].Trouble.Warning() != "" {
		c.t.Fatalf("got %+v, %v; want the state %d and %q", all, err, want, says)
	}
}
