package closing

import (
	"io"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/testkit/ruletest"
)

var noon = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

// stopOrder returns an open stop that sells 2 BTC in futures.
func stopOrder(change func(*account.Open)) account.Open {
	return *ruletest.With(account.Open{
		ID: "1", Symbol: "BTCUSDT", Kind: trade.Futures, Side: "sell", Qty: money.Int(2), Trigger: "40", IsRead: true,
	}, change)
}

func TestWhichPositionsARunCloses(t *testing.T) {
	futures := []trade.MarketKind{trade.Futures}
	limitTo := func(name string, markets []trade.MarketKind) botLimits {
		return botLimits{{new(risk.Limit{Symbols: []string{name}, Markets: markets}.WithPairs())}}
	}
	leftIn := func(name string, kind trade.MarketKind) []book.LeftPosition {
		return []book.LeftPosition{{Symbol: name, Kind: kind}}
	}
	closes := func(change func(*run)) bool {
		return ruletest.With(run{limits: limitTo("ETHUSDT", futures)}, change).selects("BTCUSDT", trade.Futures)
	}
	ruletest.True(t, map[string]bool{
		"a limit allows it": closes(func(r *run) { r.limits = limitTo("BTCUSDT", futures) }),
		"the operator names it and its credential": closes(func(r *run) {
			r.Scope = risk.Scope{Credential: identity.MustName("key"), Symbol: "BTCUSDT"}
		}),
		"a bot has left it": closes(func(r *run) { r.left = leftIn("BTCUSDT", trade.Futures) }),
	})
	ruletest.False(t, map[string]bool{
		"it is the owner's":              closes(nil),
		"a limit allows it in spot only": closes(func(r *run) { r.limits = limitTo("BTCUSDT", []trade.MarketKind{trade.Spot}) }),
		"only its symbol is named":       closes(func(r *run) { r.Scope.Symbol = "BTCUSDT" }),
		"only its credential is named":   closes(func(r *run) { r.Scope.Credential = identity.MustName("key") }),
		"another symbol is named":        closes(func(r *run) { r.limits, r.Scope.Symbol = limitTo("BTCUSDT", futures), "ETHUSDT" }),
		"a bot has left another symbol":  closes(func(r *run) { r.left = leftIn("SOLUSDT", trade.Futures) }),
		"a bot has left another market":  closes(func(r *run) { r.left = leftIn("BTCUSDT", trade.Margin) }),
	})
}

func TestWhichOrderMayProtectAnEntry(t *testing.T) {
	entry := stopOrder(func(o *account.Open) { o.Side, o.Trigger = "buy", "" })
	protects := func(change func(*account.Open)) bool { return mayProtect(stopOrder(change), entry) }
	ruletest.True(t, map[string]bool{"a stop on the other side": protects(nil)})
	ruletest.False(t, map[string]bool{
		"a limit order":  protects(func(o *account.Open) { o.Trigger = "" }),
		"the same side":  protects(func(o *account.Open) { o.Side = "buy" }),
		"another market": protects(func(o *account.Open) { o.Kind = trade.Margin }),
		"another symbol": protects(func(o *account.Open) { o.Symbol = "ETHUSDT" }),
	})
}

func TestWhichOrderBelongsToAPosition(t *testing.T) {
	has := func(wallet string, change func(*account.Open)) bool {
		return (&position{Symbol: "BTCUSDT", Kind: trade.Futures, held: account.Held{Wallet: wallet}}).hasOrder(stopOrder(change))
	}
	ruletest.True(t, map[string]bool{
		"its symbol": has("", func(o *account.Open) { o.List = "stops" }),
		"its wallet": has("cross", func(o *account.Open) { o.List = "cross" }),
	})
	ruletest.False(t, map[string]bool{
		"another market": has("", func(o *account.Open) { o.Kind = trade.Margin }),
		"another symbol": has("", func(o *account.Open) { o.Symbol = "ETHUSDT" }),
		"another wallet": has("cross", func(o *account.Open) { o.List = "isolated" }),
	})
}

func TestWhichOpenOrderHasReplacedAnExit(t *testing.T) {
	replaces := func(x exit, change func(*account.Open)) bool {
		x.Open = stopOrder(nil)
		return (&remainder{exits: &exits{}}).isReplacement(stopOrder(change), &x)
	}
	sent, trailing := exit{wasSent: true, newID: "2"}, exit{wasSent: true, isTrailing: true}
	listed := &remainder{exits: &exits{known: []account.Open{stopOrder(nil)}}}
	moved := func(o *account.Open) { o.Trigger = "41" }
	ruletest.True(t, map[string]bool{
		"its ID":                    replaces(sent, func(o *account.Open) { o.ID, o.Trigger = "2", "41" }),
		"an order like it":          replaces(sent, nil),
		"a trailing stop has moved": replaces(trailing, moved),
	})
	ruletest.False(t, map[string]bool{
		"none was sent":               replaces(exit{}, nil),
		"another side":                replaces(sent, func(o *account.Open) { o.Side = "buy" }),
		"another price":               replaces(sent, func(o *account.Open) { o.Price = money.Int(39) }),
		"another trigger":             replaces(sent, moved),
		"no stop, for a trailing one": replaces(trailing, func(o *account.Open) { o.Trigger = "" }),
		"it was open before":          listed.isReplacement(stopOrder(nil), &exit{Open: stopOrder(nil), wasSent: true}),
	})
}

func TestWhichUnknownOrderMaySellTheBotsCoins(t *testing.T) {
	c := coins{holding: book.Holding{Qty: money.Int(1)}}
	ruletest.True(t, map[string]bool{"twice its coins": c.mayBeBotsSale(stopOrder(nil))})
	ruletest.False(t, map[string]bool{
		"more":       c.mayBeBotsSale(stopOrder(func(o *account.Open) { o.Qty = money.Int(3) })),
		"a purchase": c.mayBeBotsSale(stopOrder(func(o *account.Open) { o.Side = "buy" })),
	})
}

func TestHowMuchOfAPositionLacksAStop(t *testing.T) {
	lacking := func(all, open []*exit) string {
		return (&remainder{exits: &exits{all: all, open: open}, left: money.Int(10)}).lacking(true).String()
	}
	two, three := money.Int(2), money.Int(3)
	ruletest.Equal(t, "one was put back", lacking([]*exit{{isStop: true, covers: two, rest: three}}, nil), "8")
	ruletest.Equal(t, "one was never cancelled", lacking([]*exit{{isStop: true, state: stillOpen, rest: three}}, nil), "7")
	ruletest.Equal(t, "the list shows it too", lacking([]*exit{{isStop: true, covers: two}}, []*exit{{isStop: true, rest: three}}), "7")
	ruletest.Equal(t, "take-profits do not count", lacking([]*exit{{covers: two}}, []*exit{{rest: three}}), "10")
}

func TestWhichExitsALaterAttemptMayChange(t *testing.T) {
	may := func(x exit) bool { return (&exits{all: []*exit{&x}}).mayChange() }
	ruletest.True(t, map[string]bool{
		"gone":       may(exit{state: gone}),
		"unknown":    may(exit{state: unknown}),
		"still open": may(exit{state: stillOpen}),
	})
	ruletest.False(t, map[string]bool{"refused for good": may(exit{state: gone, isFinal: true}), "back": may(exit{state: back})})
	last := money.Int(50)
	ruletest.Equal(t, "a trigger below the price", directionOf(money.Int(49), last), trade.WhenFalls)
	ruletest.Equal(t, "a trigger above it", directionOf(money.Int(51), last), trade.WhenRises)
	ruletest.Equal(t, "a trigger at it", directionOf(last, last), trade.WhenUnknown)
}

func TestWhichRowOfTheExchangeIsAPosition(t *testing.T) {
	is := func(change func(*position)) bool {
		p := ruletest.With(position{Symbol: "BTCUSDT", Kind: trade.Futures, Side: "buy", seenAt: noon}, change)
		return p.is(account.Held{Symbol: "BTCUSDT", Kind: trade.Futures, Side: "buy"})
	}
	ruletest.True(t, map[string]bool{
		"the same":                               is(nil),
		"an expected one in the book's spelling": is(func(p *position) { p.Symbol, p.seenAt = "BTC/USDT", time.Time{} }),
	})
	ruletest.False(t, map[string]bool{
		"another market":                    is(func(p *position) { p.Kind = trade.Margin }),
		"another side":                      is(func(p *position) { p.Side = "sell" }),
		"another wallet":                    is(func(p *position) { p.held.Wallet = "isolated" }),
		"a listed one in another spelling":  is(func(p *position) { p.Symbol = "BTC/USDT" }),
		"an expected one in another symbol": is(func(p *position) { p.Symbol, p.seenAt = "ETHUSDT", time.Time{} }),
	})
}

func TestWhenAClosingOrderIsRepeated(t *testing.T) {
	isDue := func(change func(*position)) bool {
		return ruletest.With(position{rows: []account.Held{{}}, Left: money.Int(2), sentFor: money.Int(2)}, change).isDue()
	}
	ruletest.True(t, map[string]bool{
		"the exchange shows another size": isDue(func(p *position) { p.Left = money.Int(1) }),
		"an unknown outcome in futures":   isDue(func(p *position) { p.failure, p.failures = io.EOF, 2 }),
		"a clear refusal in a wallet":     isDue(func(p *position) { p.failure, p.held.Wallet, p.isClear = io.EOF, "cross", true }),
	})
	ruletest.False(t, map[string]bool{
		"the same size":                  isDue(nil),
		"three failures":                 isDue(func(p *position) { p.failure, p.failures = io.EOF, 3 }),
		"an unknown outcome in a wallet": isDue(func(p *position) { p.failure, p.held.Wallet = io.EOF, "cross" }),
	})
	ruletest.True(t, map[string]bool{"an unsent order is refused": isRefused(risk.Settlement{})})
	ruletest.False(t, map[string]bool{"an unanswered order is refused": isRefused(risk.Settlement{IsSent: true})})
}

func TestWhichOrderWithoutAnAnswerIsInTheHistory(t *testing.T) {
	history := fills{{ID: "1", Side: "sell", Filled: money.Int(2), Created: noon}}
	has := func(change func(*trade.ListedOrder)) bool {
		return history.has(*ruletest.With(trade.ListedOrder{Side: "sell", Qty: money.Int(2), Created: noon}, change))
	}
	ruletest.True(t, map[string]bool{
		"its side, size and time":           has(nil),
		"by a clock that is a second ahead": has(func(o *trade.ListedOrder) { o.Created = noon.Add(time.Second) }),
	})
	ruletest.False(t, map[string]bool{
		"it has another ID":      has(func(o *trade.ListedOrder) { o.ID = "2" }),
		"another side":           has(func(o *trade.ListedOrder) { o.Side = "buy" }),
		"another size":           has(func(o *trade.ListedOrder) { o.Qty = money.Int(1) }),
		"sent two seconds later": has(func(o *trade.ListedOrder) { o.Created = noon.Add(2 * time.Second) }),
	})
}

func TestWhatTheFillsLeaveOpen(t *testing.T) {
	open := func(change func(*trade.ListedOrder)) string {
		second := ruletest.With(trade.ListedOrder{Side: "sell", Filled: money.Int(2)}, change)
		left, _, _ := fills{{Side: "buy", Filled: money.Int(5)}, *second}.replay("buy")
		return left.String()
	}
	ruletest.Equal(t, "a plain sale may open a short position", open(nil), "5")
	ruletest.Equal(t, "an exit", open(func(o *trade.ListedOrder) { o.Effect = trade.Reduces }), "3")
	ruletest.Equal(t, "a liquidation", open(func(o *trade.ListedOrder) { o.Forced = true }), "3")
	ruletest.Equal(t, "the exit of a short position", open(func(o *trade.ListedOrder) { o.Side, o.Effect = "buy", trade.Reduces }), "5")
}

func TestTheOutcomeOfASaleOfCoins(t *testing.T) {
	one := money.Int(1)
	outcome := func(change func(*coins)) Outcome {
		c := ruletest.With(coins{run: &run{}}, change)
		c.judge()
		return c.Outcome
	}
	ruletest.Equal(t, "all are sold", outcome(nil), Closed)
	ruletest.Equal(t, "all are sold after a failure", outcome(func(c *coins) { c.failure = io.EOF }), Closed)
	ruletest.Equal(t, "some are left", outcome(func(c *coins) { c.Left = one }), Failed)
	ruletest.Equal(t, "a sale is in doubt", outcome(func(c *coins) { c.InDoubt = one }), Unknown)
	ruletest.Equal(t, "the bot's order is in doubt", outcome(func(c *coins) { c.holding.InDoubt = one }), Unknown)
	ruletest.Equal(t, "the bot's order has ended unconfirmed", outcome(func(c *coins) { c.holding.Unconfirmed = one }), Unknown)
	ruletest.Equal(t, "some are withheld", outcome(func(c *coins) { c.withheld = one }), Unknown)
}

func TestCoinsInDoubtAreSoldOnlyInADedicatedAccount(t *testing.T) {
	withheld := func(before int64, isDedicated bool) string {
		c := coins{
			run: &run{
				limits: botLimits{{{Dedicated: isDedicated}}},
			}, withheld: money.Int(before), holding: book.Holding{Doubted: money.Int(2)},
		}
		c.withholdDoubted()
		return c.withheld.String()
	}
	ruletest.Equal(t, "a shared account", withheld(1, false), "2")
	ruletest.Equal(t, "more is withheld already", withheld(3, false), "3")
	ruletest.Equal(t, "a dedicated account", withheld(0, true), "0")
}
