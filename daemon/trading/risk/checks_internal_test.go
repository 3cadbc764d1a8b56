package risk

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/internal/testkit/ruletest"
)

func TestWhichExitsPassALimitOnMoney(t *testing.T) {
	check := func(l Limit, change func(*order)) error {
		o := spotSale(change)
		o.Effect = trade.Reduces
		return l.checkOrder(o, &broker.Profile{}, ruleTime)
	}
	budget, noMarketOrders := Limit{MaxValue: money.Int(100)}, Limit{NoMarketOrders: true}
	stops := []trade.OrderFacts{{Price: money.Int(40)}}
	ruletest.Accepted(t, map[string]error{
		"a sale of the bot's own coins":     check(budget, func(o *order) { o.isProvedSale = true }),
		"any sale, if no amount is limited": check(Limit{}, nil),
		"only stops with prices":            check(noMarketOrders, func(o *order) { o.Price, o.Attached = money.Amount{}, stops }),
	})
	ruletest.RefusedAs(t, ErrLimit, map[string]error{
		"a sale that may take other coins": check(budget, nil),
		"no price and no stops":            check(noMarketOrders, func(o *order) { o.Price = money.Amount{} }),
		"a market order with stops": check(noMarketOrders, func(o *order) {
			o.Price, o.Attached, o.AtMarket = money.Amount{}, stops, true
		}),
	})
}

func TestWhichPricesAreWithinARange(t *testing.T) {
	l := Limit{BySymbol: map[string]SymbolLimit{"BTCUSDT": {MinPrice: money.Int(40), MaxPrice: money.Int(60)}}}
	check := func(price int64, isEntry bool) error {
		return l.checkPrices(&trade.OrderFacts{Price: money.Int(price)}, "BTCUSDT", isEntry)
	}
	ruletest.Accepted(t, map[string]error{
		"the lowest":            check(40, true),
		"the highest":           check(60, true),
		"an exit at the market": check(0, false),
	})
	ruletest.RefusedAs(t, ErrLimit, map[string]error{
		"lower":                  check(39, false),
		"higher":                 check(61, false),
		"an entry at the market": check(0, true),
	})
}

func TestWhichExitsTheHaltOfAnAlertLetsPass(t *testing.T) {
	check := func(h Halt, p *broker.Profile) error {
		return h.check(&Request{Profile: p, Class: broker.ClassTrade}, []order{*spotSale(nil)})
	}
	marksNoExits := &broker.Profile{}
	ruletest.Accepted(t, map[string]error{"a sale that may be an exit": check(Halt{ByAlert: "1"}, marksNoExits)})
	ruletest.Refused(t, map[string]error{
		"an operator's halt":             check(Halt{}, marksNoExits),
		"a loss limit has halted too":    check(Halt{ByAlert: "1", ByLossLimit: true}, marksNoExits),
		"Warder would recognize an exit": check(Halt{ByAlert: "1"}, builtinProfile("binance")),
	})
}

func TestWhoseCoinsABotsPositionLimitCounts(t *testing.T) {
	counts := func(owner identity.Principal, isDedicated bool) bool {
		l := limitOf("BTCUSDT", func(l *Limit) { l.Identity, l.MaxPosition, l.Dedicated = ruleBot, money.Int(100), isDedicated })
		bound := positionBounds([]*Limit{l}, "BTCUSDT", trade.Spot, "buy")[0]
		return bound.Covers(book.Slot{Owner: owner, Symbol: "BTCUSDT", Kind: trade.Spot, Side: "buy"})
	}
	ruletest.True(t, map[string]bool{
		"its own":                          counts(ruleBot, false),
		"nobody's, in a dedicated account": counts(identity.Principal{}, true),
	})
	ruletest.False(t, map[string]bool{
		"the owner's":   counts(identity.Principal{}, false),
		"another bot's": counts(ruletest.Must(identity.ParsePrincipal("workload:desk/other")), true),
	})
}

func TestADeadManSwitchMustFitTheExchangesTimer(t *testing.T) {
	check := func(timeout time.Duration) error {
		return (&Limit{DeadMan: timeout}).checkDeadMan(builtinProfile("okx"))
	}
	ruletest.Accepted(t, map[string]error{"the shortest": check(10 * time.Second), "the longest": check(120 * time.Second)})
	ruletest.RefusedAs(t, ErrInvalid, map[string]error{
		"shorter":          check(9 * time.Second),
		"longer":           check(121 * time.Second),
		"no whole seconds": check(10500 * time.Millisecond),
	})
}

func TestNoLimitGainsCredit(t *testing.T) {
	priced := func(l *Limit) { l.BySymbol = map[string]SymbolLimit{"BTCUSDT": {LowestPrice: money.Int(40)}} }
	inDoubt := func(l *Limit) { l.SellInDoubt = true }
	check := func(before, after *Limit) error { return after.CheckNoNewCredit(before, nil, builtinProfile("bingx")) }
	plain := limitOf("BTCUSDT", nil)
	ruletest.Accepted(t, map[string]error{
		"it keeps its lowest price":       check(limitOf("BTCUSDT", priced), limitOf("BTCUSDT", priced)),
		"it keeps its credit":             check(limitOf("BTCUSDT", inDoubt), limitOf("BTCUSDT", inDoubt)),
		"a further symbol without credit": check(plain, limitOf("BTCUSDT ETHUSDT", nil)),
	})
	ruletest.RefusedAs(t, ErrInvalid, map[string]error{
		"a first lowest price":         check(plain, limitOf("BTCUSDT", priced)),
		"it begins to sell in doubt":   check(plain, limitOf("BTCUSDT", inDoubt)),
		"a further symbol with credit": check(limitOf("BTCUSDT", inDoubt), limitOf("BTCUSDT ETHUSDT", inDoubt)),
	})
}
