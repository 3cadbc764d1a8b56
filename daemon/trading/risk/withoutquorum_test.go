package risk_test

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/cluster"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
)

// member is a node whose contact with the cluster the test sets.
type member struct {
	*risk.Controls
	outage.Cluster
	e      *exchange
	dir    string
	silent time.Duration // since the last contact
	isRoot bool
	market risk.Market // replaces the exchange's prices
}

func (m *member) Staleness() time.Duration    { return m.silent }
func (m *member) SinceContact() time.Duration { return m.silent }

func (*member) Members(context.Context) ([]cluster.Member, error) { return nil, nil }

func (e *exchange) member() *member {
	m := &member{e: e, dir: e.t.TempDir()}
	m.restart()
	return m
}

// restart forgets all that is not on the node's disk.
func (m *member) restart() {
	e, clock := m.e, func() time.Time { return m.e.now() }
	m.Controls = risk.New(risk.Config{
		DB: e.db, ClockOffset: func() time.Duration { return 0 }, Market: cmp.Or[risk.Market](m.market, e), Node: "one",
		IsLeader: func() bool { return true }, Clock: clock,
		Current: func() error {
			if m.silent > 5*time.Second {
				return access.ErrStale
			}
			return nil
		},
		Outage: outage.New(outage.Config{Cluster: m, Patience: time.Second, IsRoot: func(context.Context) bool { return m.isRoot }, Dir: m.dir, Clock: clock}),
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return e, profile(cmp.Or(e.profile, "binance")), nil
		},
		Logger: slog.New(slog.DiscardHandler),
	})
	_ = m.Rules.Reload(e.t.Context()) // a damaged file refuses the orders
}

// wantStale fails unless the node refuses the order because it has no quorum.
func (m *member) wantStale(o trade.OrderFacts) {
	m.e.t.Helper()
	if _, err := m.Admission.Reserve(m.e.t.Context(), request(o)); !errors.Is(err, access.ErrStale) {
		m.e.t.Fatalf("%s %s of %s: got %v, want ErrStale", o.Side, o.Qty, o.Kind, err)
	}
}

// openSeparated returns a node that has lost its quorum a minute after the bot has bought 6 coins for 600. The position limit is 1000.
func openSeparated(t *testing.T, l risk.Limit) (*exchange, *member) {
	e, _ := openWithLeeway(t, l)
	m := e.member()
	e.trade(m.Controls, spot("buy", 60))
	e.wait(time.Minute)
	e.status(m.Controls)
	m.silent = time.Minute
	return e, m
}

func TestOnlyExitsPassWithoutQuorum(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, m := openSeparated(t, risk.Limit{WithoutQuorum: time.Hour})
		exit, setting := reducing(futures("sell", 1)), with(futures("", 0), func(o *trade.OrderFacts) { o.Effect, o.Leverage = trade.Setting, money.Int(2) })
		e.refuse(m.Controls, exit, "")
		e.refuse(m.Controls, setting, "")
		m.wantStale(spot("buy", 1))
		m.wantStale(futures("sell", 1))
		m.wantStale(with(setting, func(o *trade.OrderFacts) { o.RemovesMargin = true }))
		m.wantStale(with(setting, func(o *trade.OrderFacts) { o.ChangesAccountMode = true }))
		if _, err := m.Admission.Reserve(t.Context(), request(exit, futures("buy", 1))); !errors.Is(err, access.ErrStale) {
			t.Errorf("an entry beside an exit: got %v", err)
		}
		for _, class := range []broker.Class{broker.ClassTransfer, broker.ClassWithdraw, broker.ClassToken, broker.ClassKeyManagement} {
			r := request()
			r.Class = class
			if _, err := m.Admission.Reserve(t.Context(), r); !errors.Is(err, access.ErrStale) {
				t.Errorf("%s: got %v", class, err)
			}
		}
		if err := m.Admission.CheckSigning(t.Context(), request(exit), false); !errors.Is(err, access.ErrStale) {
			t.Errorf("signing an exit: got %v", err)
		}
		for _, m.silent = range []time.Duration{time.Hour, cluster.NeverFresh} {
			m.wantStale(exit)
		}
	})
}

func TestEveryLimitInMoneyMustStateATimeWithoutQuorum(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, m := openSeparated(t, risk.Limit{SellInDoubt: true})
		exit := reducing(futures("sell", 1))
		m.wantStale(exit)
		m.wantStale(spot("sell", 60))
		e.limit(m.Controls, risk.Limit{Identity: bot("one"), WithoutQuorum: time.Hour})
		m.wantStale(exit)
		e.limit(m.Controls, risk.Limit{MaxPosition: money.Int(1000), WithoutQuorum: 2 * time.Hour})
		e.refuse(m.Controls, exit, "")
		m.silent = time.Hour
		m.wantStale(exit)
		e.reserve(m.Controls, bot("two"), exit, "")
	})
}

func TestTimeWithoutQuorumHasABound(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		for limit, want := range map[time.Duration]error{time.Hour: nil, 25 * time.Hour: risk.ErrInvalid, -time.Hour: risk.ErrInvalid} {
			_, err := e.node().Limits.Set(t.Context(), risk.Limit{Credential: binance, Symbols: []string{"BTCUSDT"}, WithoutQuorum: limit}, nil)
			if !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", limit, err, want)
			}
		}
	})
}

func TestBotMovesItsStopWithoutQuorum(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, m := openSeparated(t, risk.Limit{WithoutQuorum: time.Hour})
		before := string(e.stored())
		for i := range 12 {
			stop := e.rest(m.Controls, spot("sell", 60))
			if i%4 == 0 {
				m.restart()
			}
			m.wantStale(spot("sell", 1))
			if stop.Ended = true; i%2 == 0 { // otherwise the node must look it up
				e.cancel(m.Controls, stop)
			}
		}
		e.trade(m.Controls, spot("sell", 60))
		if m.restart(); string(e.stored()) != before {
			t.Error("a node without quorum has changed the record")
		}
		m.wantStale(spot("sell", 1))
		m.silent = 0
		e.trade(m.Controls, spot("buy", 100))
		if files, _ := filepath.Glob(filepath.Join(m.dir, "*")); len(files) > 0 {
			t.Errorf("after the merge, the node has %q", files)
		}
	})
}

func TestPurchaseThatFillsWithoutQuorumCanBeSold(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openWithLeeway(t, risk.Limit{WithoutQuorum: time.Hour})
		m := e.member()
		bid := e.rest(m.Controls, spot("buy", 60))
		m.silent = time.Minute
		m.wantStale(spot("sell", 60))
		e.fill(bid)
		e.trade(m.Controls, spot("sell", 60))
		m.wantStale(spot("sell", 1))
	})
}

func TestLostSaleWithoutQuorumFreesItsCoinsAfterASearch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, m := openSeparated(t, risk.Limit{WithoutQuorum: time.Hour})
		e.lose(m.Controls, spot("sell", 60))
		m.wantStale(spot("sell", 60))
		e.wait(3 * time.Minute)
		e.lose(m.Controls, spot("sell", 60))
		e.fill(e.place(spot("sell", 60)))
		e.wait(3 * time.Minute)
		m.wantStale(spot("sell", 1))
	})
}

func TestSalesOfSeparatedNodesCountAsOversold(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, one := openSeparated(t, risk.Limit{WithoutQuorum: time.Hour, SellInDoubt: true})
		two := e.member()
		two.silent = time.Minute
		e.trade(one.Controls, spot("sell", 60))
		e.trade(two.Controls, spot("sell", 100))
		two.wantStale(spot("sell", 1))
		unmerged, err := os.ReadFile(filepath.Join(two.dir, "unmerged-sales.json"))
		if err != nil {
			t.Fatal(err)
		}
		one.silent, two.silent = 0, 0
		e.status(one.Controls)
		for range 2 { // the node dies before it has deleted its file
			if err := os.WriteFile(filepath.Join(two.dir, "unmerged-sales.json"), unmerged, 0o600); err != nil {
				t.Fatal(err)
			}
			two.restart()
			e.refuse(two.Controls, spot("buy", 1), "has sold 10 more of BTCUSDT")
			e.wait(2 * time.Hour)
		}
	})
}

// The bot separates three nodes again and again, restarts them, loses answers and blocks reads. Some nodes get their quorum back, and others do not.
func TestHostileBotStaysWithinOnePositionLimitForEachNode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		random, most := seedtest.Rand(t), int64(0)
		for range 3 {
			e, first := openSeparated(t, risk.Limit{WithoutQuorum: time.Hour, SellInDoubt: true})
			nodes, held := []*member{first, e.member(), e.member()}, map[string]int64{"BTCUSDT": 60}
			nodes[1].silent, nodes[2].silent = time.Minute, time.Minute
			for step := range 70 {
				m := nodes[random.IntN(3)]
				switch choice := random.IntN(8); {
				case choice == 0:
					m.restart()
				case choice < 3 && step > 25:
					m.silent = time.Minute - m.silent
				}
				e.wait([]time.Duration{0, 20 * time.Second, 3 * time.Minute}[random.IntN(3)])
				e.err = []error{nil, nil, errNoReads}[random.IntN(3)]
				tenths := 5 + random.Int64N(40)
				o := spot([]string{"buy", "sell", "sell", "sell"}[random.IntN(4)], tenths)
				o.Symbol = []string{"BTCUSDT", "ETHUSDT"}[random.IntN(2)]
				reserved, err := m.Admission.Reserve(t.Context(), request(o))
				if err != nil {
					continue
				}
				placed, result := e.place(o), risk.Settlement{IsSent: true}
				if placed.Ended = true; random.IntN(4) > 0 {
					e.fill(placed)
					held[o.Symbol] += map[string]int64{"buy": tenths, "sell": -tenths}[o.Side]
				}
				if random.IntN(3) > 0 {
					result.OrderID = placed.ID
				}
				reserved.Settle(e.now(), result)
				most = max(most, (-min(0, held["BTCUSDT"])-min(0, held["ETHUSDT"]))*e.price/10)
			}
		}
		if most > 3*1000 || most <= 1000 {
			t.Errorf("the bot has sold the owner's coins for %d, want more than one position limit, and at most three", most)
		}
	})
}

func TestRootHaltsANodeWithoutQuorum(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, m := openSeparated(t, risk.Limit{WithoutQuorum: time.Hour})
		exit, halt := reducing(futures("sell", 1)), risk.Halt{Reason: "outage"}
		m.isRoot = true
		if stored, err := m.Halts.Halt(t.Context(), halt); err != nil || !stored.IsLocal {
			t.Fatalf("got %+v, %v", stored, err)
		}
		halt.ReduceOnly = true
		if _, err := m.Halts.Halt(t.Context(), halt); !errors.Is(err, risk.ErrExists) {
			t.Errorf("a weaker halt: got %v", err)
		}
		m.isRoot = false
		m.restart()
		e.refuse(m.Controls, exit, "outage")
		e.refuse(e.node(), exit, "")
		m.silent = 0
		// like Run, it merges first
		if err := m.Halts.Resume(t.Context(), risk.Scope{Namespace: binance.Namespace}); !errors.Is(err, risk.ErrNotFound) {
			t.Fatal(err)
		}
		e.refuse(e.node(), exit, "outage")
		if err := m.Halts.Resume(t.Context(), risk.Scope{}); err != nil {
			t.Fatal(err)
		}
		m.restart()
		e.refuse(m.Controls, exit, "")
	})
}

func TestDamagedFileOfAnOutageRefusesOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, name := range []string{"unmerged-halts.json", "unmerged-sales.json"} {
			_, m := openSeparated(t, risk.Limit{WithoutQuorum: time.Hour})
			if err := os.WriteFile(filepath.Join(m.dir, name), []byte(`{"format":1,"crc32":1,"content":[]}`), 0o600); err != nil {
				t.Fatal(err)
			}
			m.restart()
			if _, err := m.Admission.Reserve(t.Context(), request(spot("sell", 60))); err == nil {
				t.Errorf("with a damaged %s, a sale passes without quorum", name)
			}
			_, err := m.Accounts.Ledger().Holdings(t.Context(), binance, func(identity.Principal, string) bool { return true })
			if err == nil && name == "unmerged-sales.json" {
				t.Error("closing would cancel the stops, although it can store no sale")
			}
			m.silent = 0
			if _, err := m.Admission.Reserve(t.Context(), request(spot("buy", 1))); err == nil || !strings.Contains(err.Error(), name) {
				t.Errorf("an entry: got %v, want an error that names %s", err, name)
			}
		}
	})
}
