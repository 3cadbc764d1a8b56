package risk_test

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// node is one node's controls. Tests set its fields between calls.
type node struct {
	*risk.Controls
	now         time.Time
	currentErr  error
	clockOffset time.Duration
	market      market
	account     reader.Source
}

// start is the beginning of a day, on a Monday.
var start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

func newNode(t testing.TB, db *kv.DB) *node {
	t.Helper()
	return newNamedNode(t, db, "one")
}

func newNamedNode(t testing.TB, db *kv.DB, name string) *node {
	t.Helper()
	n := &node{now: start.Add(12 * time.Hour)}
	n.Controls = risk.New(risk.Config{
		DB: db, Current: func() error { return n.currentErr }, ClockOffset: func() time.Duration { return n.clockOffset }, Market: &n.market, Node: name, Clock: func() time.Time { return n.now }, Logger: slog.New(slog.DiscardHandler),
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return n.account, profile("binance"), nil
		},
		IsLeader: func() bool { return true },
	})
	if err := n.Rules.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
}

func openNode(t testing.TB) *node {
	t.Helper()
	db, _ := keystoretest.Open(t)
	return newNode(t, db)
}

func handle(namespace, name string) credential.Handle {
	return credential.Handle{Namespace: identity.MustName(namespace), Name: identity.MustName(name)}
}

func bot(name string) identity.Principal {
	return identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("trading"), Name: identity.MustName(name)}
}

// order returns a limit order for BTCUSDT with a quantity of 1 and the given price.
func order(price money.Amount) trade.OrderFacts {
	return trade.OrderFacts{Symbol: "BTCUSDT", Side: "buy", Qty: money.Int(1), Price: price, Notional: price}
}

// request returns a request of trading's bot "one" with the credential trading/binance.
func request(orders ...trade.OrderFacts) risk.Request {
	return risk.Request{Principal: bot("one"), Credential: handle("trading", "binance"), Profile: profile("binance"), Class: broker.ClassTrade, Orders: orders}
}

func amount(t testing.TB, text string) money.Amount {
	t.Helper()
	a, err := risk.ParseAmount(text)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// unfollowedExchange has prices, but Warder cannot follow its spot orders. Its profile is not built in.
const unfollowedExchange = "unfollowed"

var unfollowedProfile = sync.OnceValue(func() *broker.Profile {
	file, err := os.ReadFile("testdata/unfollowed.yaml")
	if err != nil {
		panic(err)
	}
	p, err := broker.Load(file)
	if err != nil {
		panic(err)
	}
	return p
})

func profile(name string) *broker.Profile {
	if name == unfollowedExchange {
		return unfollowedProfile()
	}
	profiles, err := catalog.Builtin()
	if err != nil {
		panic(err)
	}
	p, err := profiles.Get(name)
	if err != nil {
		panic(err)
	}
	return p
}

// sent returns the settlement of an order that has left the node. Only a confirmed one has an ID.
func sent(isConfirmed bool) risk.Settlement {
	s := risk.Settlement{IsSent: true}
	if isConfirmed {
		s.OrderID = "1"
	}
	return s
}
