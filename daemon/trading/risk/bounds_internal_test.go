package risk

import (
	"io"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/testkit/ruletest"
)

func TestWhoseOrdersAHaltIncludes(t *testing.T) {
	includes := func(change func(*Scope)) bool {
		return ruletest.With(Scope{
			Namespace: ruleKey.Namespace, Credential: ruleKey.Name, Broker: "okx", Identity: ruleBot,
		}, change).Includes(ruleKey, "okx", ruleBot)
	}
	other := identity.MustName("other")
	ruletest.True(t, map[string]bool{"it names all": includes(nil), "it names nothing": includes(func(s *Scope) { *s = Scope{} })})
	ruletest.False(t, map[string]bool{
		"another namespace":  includes(func(s *Scope) { s.Namespace = other }),
		"another credential": includes(func(s *Scope) { s.Credential = other }),
		"another exchange":   includes(func(s *Scope) { s.Broker = "binance" }),
		"another bot":        includes(func(s *Scope) { s.Identity.Name = other }),
	})
}

func TestTheShortestTimeWithoutAQuorumCounts(t *testing.T) {
	minute, hour, budget := &Limit{WithoutQuorum: time.Minute}, &Limit{WithoutQuorum: time.Hour}, Limit{MaxValue: money.Int(100)}
	observed := budget
	observed.Observe = true
	ruletest.Equal(t, "the first", timeWithoutQuorum([]*Limit{minute, hour}), time.Minute)
	ruletest.Equal(t, "the second", timeWithoutQuorum([]*Limit{hour, minute}), time.Minute)
	ruletest.Equal(t, "a limit in money states none", timeWithoutQuorum([]*Limit{hour, &budget}), 0)
	ruletest.Equal(t, "that limit only observes", timeWithoutQuorum([]*Limit{hour, &observed}), time.Hour)
	ruletest.Equal(t, "another limit states none", timeWithoutQuorum([]*Limit{hour, {}}), time.Hour)
}

func TestWhatPassesWithOnlyTheLastKnownRules(t *testing.T) {
	check := func(class broker.Class, o order) error {
		return (&rules{stale: io.EOF}).checkStale(&Request{Class: class}, []order{o})
	}
	ruletest.Accepted(t, map[string]error{
		"an exit":   check(broker.ClassTrade, order{Effect: trade.Reduces}),
		"a setting": check(broker.ClassTrade, order{Effect: trade.Setting}),
	})
	ruletest.Refused(t, map[string]error{
		"an entry":           check(broker.ClassTrade, order{Effect: trade.Increases}),
		"the account's mode": check(broker.ClassTrade, order{Effect: trade.Setting, ChangesAccountMode: true}),
		"less margin":        check(broker.ClassTrade, order{Effect: trade.Setting, RemovesMargin: true}),
		"a transfer":         check(broker.ClassTransfer, order{Effect: trade.Reduces}),
	})
}

func TestACollarAndALeverageIncludeTheirBounds(t *testing.T) {
	l := Limit{MaxPriceDeviation: money.Int(5), MaxLeverage: money.Int(3), MarginModes: []string{"isolated"}}
	ruletest.Accepted(t, map[string]error{
		"5 %":     l.checkDeviation(money.Int(5), nil),
		"3 times": l.checkLeverage(&order{Leverage: money.Int(3), MarginMode: "isolated"}),
	})
	ruletest.RefusedAs(t, ErrLimit, map[string]error{
		"6 %":                   l.checkDeviation(money.Int(6), nil),
		"no price":              l.checkDeviation(money.Amount{}, io.EOF),
		"4 times":               l.checkLeverage(&order{Leverage: money.Int(4)}),
		"an uncertain leverage": l.checkLeverage(&order{Leverage: trade.UnknownLeverage}),
		"less margin":           l.checkLeverage(&order{RemovesMargin: true}),
		"another margin mode":   l.checkLeverage(&order{MarginMode: "cross"}),
	})
}

func TestAListCoversAWindowOnlyAfterItsOrdersHaveArrived(t *testing.T) {
	window := OpenExposure.windowAt(ruleTime)
	covers := func(after time.Duration) bool { return openOrdersTotal{Began: window.end().Add(after)}.covers(window) }
	ruletest.True(t, map[string]bool{"more than two minutes later": covers(2*time.Minute + 1)})
	ruletest.False(t, map[string]bool{"two minutes later": covers(2 * time.Minute)})
}
