package risk_test

import (
	"errors"
	"testing"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// buyUntilRefused buys futures for 10 dollars each until a limit refuses one, and returns the dollars spent. It stops at 3000.
func (e *exchange) buyUntilRefused(n *risk.Controls) (spent int) {
	e.t.Helper()
	for ; spent < 3000; spent += 10 {
		reserved, err := n.Admission.Reserve(e.t.Context(), request(futures("buy", 1)))
		if errors.Is(err, risk.ErrLimit) {
			break
		} else if err != nil {
			e.t.Fatal(err)
		}
		settlement := risk.Settlement{IsSent: true,
			OrderID: e.place(futures("buy", 1)).ID}
		reserved.Settle(e.now(), settlement)
	}
	return spent
}

// A node reserves a quarter of a limit with its first order, which is for 10 dollars here. Then another node changes the limit.
func TestAChangedLimitAppliesToWhatANodeHasReserved(t *testing.T) {
	type limits = []risk.Limit
	position := func(dollars int64) risk.Limit { return risk.Limit{MaxPosition: money.Int(dollars)} }
	ofBot := func(dollars int64) risk.Limit {
		return risk.Limit{Identity: bot("one"), MaxPosition: money.Int(dollars)}
	}
	ofSymbol := func(dollars int64) risk.Limit {
		return risk.Limit{BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxPosition: money.Int(dollars)}}}
	}
	rate := func(r risk.Rate, highest int64) risk.Limit {
		return risk.Limit{Rates: map[risk.Rate]money.Amount{r: money.Int(highest)}}
	}
	for name, c := range map[string]struct {
		before, after limits
		deletes       bool // the credential's limit, before the others are set
		want          int  // dollars that the bot can still spend
	}{
		"position lowered":               {before: limits{position(1000)}, after: limits{position(50)}, want: 40},
		"position lowered a little":      {before: limits{position(1000)}, after: limits{position(400)}, want: 390},
		"position lowered below its use": {before: limits{position(1000)}, after: limits{position(5)}, want: 0},
		"position raised":                {before: limits{position(100)}, after: limits{position(300)}, want: 290},
		"position deleted":               {before: limits{position(100)}, deletes: true, want: 3000},
		"position deleted and set again": {before: limits{position(1000)}, deletes: true, after: limits{position(50)}, want: 40},
		"symbol lowered":                 {before: limits{ofSymbol(1000)}, after: limits{ofSymbol(50)}, want: 40},
		"identity added":                 {before: limits{position(1000)}, after: limits{ofBot(50)}, want: 40},
		"identity lowered, of two":       {before: limits{position(1000), ofBot(1000)}, after: limits{ofBot(50)}, want: 40},
		"credential lowered, of two":     {before: limits{position(1000), ofBot(1000)}, after: limits{position(50)}, want: 40},
		"value per day lowered":          {before: limits{rate(risk.ValuePerDay, 1000)}, after: limits{rate(risk.ValuePerDay, 55)}, want: 40},
		"same order lowered":             {before: limits{rate(risk.SameOrderPerMinute, 100)}, after: limits{rate(risk.SameOrderPerMinute, 5)}, want: 40},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n, other := e.node(), e.node()
				for _, l := range c.before {
					e.limit(other, l)
				}
				e.rest(n, futures("buy", 1))
				if c.deletes {
					if err := other.Limits.Delete(t.Context(), binance, identity.Principal{}); err != nil {
						t.Fatal(err)
					}
				}
				for _, l := range c.after {
					e.limit(other, l)
				}
				if spent := e.buyUntilRefused(n); spent != c.want {
					t.Errorf("the bot has spent %d dollars after the change, want %d", spent, c.want)
				}
			})
		})
	}
}

func TestALoweredOpenExposureAppliesToWhatANodeHasReserved(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n, book := openNode(t), &orderBook{}
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(1000)})
		if _, isAllowed := book.check(t, n, listedOrder(money.Int(1))); !isAllowed {
			t.Fatal("the first order was refused")
		}
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(5)})
		book.fill(t, n, "after the limit was lowered from 1000 to 5", 4)
	})
}

func TestAnUnsentOrderFreesNoMoreThanALoweredLimitAllows(t *testing.T) {
	for name, limit := range map[string]func(money.Amount) risk.Limit{
		"position": func(a money.Amount) risk.Limit { return risk.Limit{MaxPosition: a} },
		"value per day": func(a money.Amount) risk.Limit {
			return risk.Limit{Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: a}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				e.limit(n, limit(money.Int(1000)))
				unsent := e.reserve(n, bot("one"), futures("buy", 50), "")
				e.limit(n, limit(money.Int(55)))
				e.refuse(n, futures("buy", 1), "at most 55")
				unsent.Settle(e.now(), risk.Settlement{})
				if spent := e.buyUntilRefused(n); spent != 50 {
					t.Errorf("the bot has spent %d dollars, want 50", spent)
				}
			})
		})
	}
}
