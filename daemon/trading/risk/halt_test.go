package risk_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

// TestScopesOfHalts checks which requests each scope stops.
func TestScopesOfHalts(t *testing.T) {
	trading, binance := identity.MustName("trading"), identity.MustName("binance")
	for _, c := range []struct {
		name  string
		scope risk.Scope
		stops bool
	}{
		{"everything", risk.Scope{}, true},
		{"the credential", risk.Scope{Namespace: trading, Credential: binance}, true},
		{"another credential", risk.Scope{Namespace: trading, Credential: identity.MustName("okx")}, false},
		{"a credential of this name in another namespace", risk.Scope{Namespace: identity.MustName("other"), Credential: binance}, false},
		{"the namespace", risk.Scope{Namespace: trading}, true},
		{"the broker", risk.Scope{Broker: "binance"}, true},
		{"another broker", risk.Scope{Broker: "okx"}, false},
		{"the symbol", risk.Scope{Symbol: "BTCUSDT"}, true},
		{"the symbol in another notation", risk.Scope{Symbol: "btc-usdt"}, true},
		{"another symbol", risk.Scope{Symbol: "ETHUSDT"}, false},
		{"the identity", risk.Scope{Identity: bot("one")}, true},
		{"another identity", risk.Scope{Identity: bot("two")}, false},
		{"the broker, and another identity", risk.Scope{Broker: "binance", Identity: bot("two")}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := openNode(t)
				if _, err := n.Halts.Halt(t.Context(), risk.Halt{Scope: c.scope, Reason: "the test"}); err != nil {
					t.Fatal(err)
				}
				_, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1))))
				if errors.Is(err, risk.ErrHalted) != c.stops || err != nil && !strings.Contains(err.Error(), "the test") {
					t.Errorf("an order: %v", err)
				}
				if err := n.Halts.Resume(t.Context(), c.scope); err != nil {
					t.Fatal(err)
				}
				if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
					t.Errorf("an order after trading was resumed: %v", err)
				}
			})
		})
	}
}

// TestHaltedClasses checks that a halt stops everything that could cost money or lead to orders that Warder does not see.
func TestHaltedClasses(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		for _, reduceOnly := range []bool{true, false} {
			if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "the test", ReduceOnly: reduceOnly}); err != nil {
				t.Fatal(err)
			}
			for class, allowed := range map[broker.Class]bool{
				broker.ClassRead: true, broker.ClassCancel: true, broker.ClassTrade: false, broker.ClassTransfer: false,
				broker.ClassWithdraw: false, broker.ClassKeyManagement: false, broker.ClassToken: false,
			} {
				r := request()
				r.Class = class
				if _, err := n.Admission.Reserve(t.Context(), r); (err == nil) != allowed {
					t.Errorf("a request of the class %s: %v", class, err)
				}
			}
		}
	})
}

// TestReduceOnlyHalt checks that every order of a request must reduce a position, and that such a halt does not weaken a complete one.
func TestReduceOnlyHalt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		reducing, opening := order(money.Int(1)), order(money.Int(1))
		reducing.Effect = trade.Reduces
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "the test", ReduceOnly: true}); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Admission.Reserve(t.Context(), request(reducing, reducing)); err != nil {
			t.Errorf("orders that reduce positions: %v", err)
		}
		for _, r := range []risk.Request{request(opening), request(reducing, opening), request()} {
			if _, err := n.Admission.Reserve(t.Context(), r); !errors.Is(err, risk.ErrHalted) {
				t.Errorf("%+v: %v", r.Orders, err)
			}
		}
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "worse"}); err != nil {
			t.Errorf("a complete halt after one that allows to reduce positions: %v", err)
		}
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "better", ReduceOnly: true}); !errors.Is(err, risk.ErrExists) {
			t.Errorf("a halt that would weaken a complete one: %v", err)
		}
		if _, err := n.Admission.Reserve(t.Context(), request(reducing)); !errors.Is(err, risk.ErrHalted) {
			t.Errorf("an order that reduces a position, during a complete halt: %v", err)
		}
	})
}

// TestSymbolHaltStopsUnknownSymbols checks that a request must state its symbol to pass the halt of another one.
func TestSymbolHaltStopsUnknownSymbols(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Scope: risk.Scope{Symbol: "BTCUSDT"}, Reason: "the test"}); err != nil {
			t.Fatal(err)
		}
		other := trade.OrderFacts{Symbol: "ETHUSDT"}
		if _, err := n.Admission.Reserve(t.Context(), request(other)); err != nil {
			t.Errorf("another symbol: %v", err)
		}
		for _, r := range []risk.Request{request(), request(trade.OrderFacts{}), request(other, order(money.Int(1)))} {
			if _, err := n.Admission.Reserve(t.Context(), r); !errors.Is(err, risk.ErrHalted) {
				t.Errorf("%+v: %v", r.Orders, err)
			}
		}
	})
}

// TestHaltAppliesOnOtherNodes checks that another node acts on a halt as soon as it has applied the change, even if it has not been told to
// load the halts again.
func TestHaltAppliesOnOtherNodes(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		one, two := newNode(t, db), newNode(t, db)
		if _, err := one.Halts.Halt(t.Context(), risk.Halt{Reason: "the test"}); err != nil {
			t.Fatal(err)
		}
		if _, err := two.Admission.Reserve(t.Context(), request(order(money.Int(1)))); !errors.Is(err, risk.ErrHalted) {
			t.Errorf("an order at the other node: %v", err)
		}
		if err := two.Halts.Resume(t.Context(), risk.Scope{}); err != nil {
			t.Fatal(err)
		}
		if _, err := one.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
			t.Errorf("an order after the other node has resumed trading: %v", err)
		}
	})
}

// TestNodeThatCannotDecideRefuses checks that a node refuses orders if it may have missed a halt, or cannot read the halts.
func TestNodeThatCannotDecideRefuses(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, log := keystoretest.Open(t)
		n := newNode(t, db)
		n.currentErr = errors.New("not up to date")
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); !errors.Is(err, n.currentErr) {
			t.Errorf("an order at a node that is not up to date: %v", err)
		}
		n.currentErr = nil
		log.Keys().Clear()
		db.WakeWatchers()
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err == nil {
			t.Error("a sealed node allows an order")
		}
	})
}

func TestInvalidHalts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		for name, h := range map[string]risk.Halt{
			"no reason":          {},
			"a long reason":      {Reason: strings.Repeat("x", risk.MaxReason+1)},
			"a line end":         {Reason: "a\nb"},
			"no letter or digit": {Reason: "x", Scope: risk.Scope{Symbol: "-/-"}},
			"no namespace":       {Reason: "x", Scope: risk.Scope{Credential: identity.MustName("binance")}},
		} {
			if _, err := n.Halts.Halt(t.Context(), h); !errors.Is(err, risk.ErrInvalid) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if err := n.Halts.Resume(t.Context(), risk.Scope{Broker: "okx"}); !errors.Is(err, risk.ErrNotFound) {
			t.Errorf("resume without a halt: %v", err)
		}
	})
}

func TestRequestBeforeTheFirstLoadReadsTheRules(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := risk.New(risk.Config{DB: e.db, Current: func() error { return nil }, Clock: e.now, Logger: slog.New(slog.DiscardHandler)})
		if err := n.Admission.CheckSigning(t.Context(), request(spot("buy", 1)), false); err != nil {
			t.Errorf("got %v", err)
		}
	})
}

func TestASecondHaltDoesNotNarrowTheFirstByItsSpelling(t *testing.T) {
	n := openNode(t)
	for _, name := range []string{"BTCUSDT", "B-TC-USDT", "BTC-USD-T", "BTC/USD:T", "BTCUSD_T"} {
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Scope: risk.Scope{Symbol: name}, Reason: "test"}); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Admission.Reserve(t.Context(), request(inSymbol("BTC-USDT-SWAP", futures("buy", 1)))); !errors.Is(err, risk.ErrHalted) {
			t.Errorf("after a halt of %s: %v", name, err)
		}
	}
}
