package accountspec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// ClosingSpec has the requests with which Warder closes positions. In each list, the first entry that applies is used.
type ClosingSpec struct {
	Orders []ClosingRequest `yaml:"orders"` // close a position or sell coins at the market's price
	Cancel []ClosingRequest `yaml:"cancel"` // cancel one order, in the lists whose own requests cancel a whole symbol
	Stops  []ClosingRequest `yaml:"stops"`  // place a cancelled stop again
	Lots   []LotSpec        `yaml:"lots"`
}

// ClosingRequest is a request of a [ClosingSpec], with the conditions under which it applies. An empty condition holds.
type ClosingRequest struct {
	RequestTemplate `yaml:",inline"`

	Markets []string                 `yaml:"markets"`
	List    string                   `yaml:"list"`    // the name of the order's list
	If      expr.Expression          `yaml:"if"`      // reads the row of the position or the order
	InMode  syntax.OneOrMany[string] `yaml:"in_mode"` // the account has one of these modes
}

// Terms are the values of an order that Warder places itself.
type Terms struct {
	Side       string // buy or sell
	Qty, Price money.Amount
	Trigger    string
	ClientID   string // 32 hexadecimal digits
}

func (t Terms) valueOf(name string) string {
	isBuy := t.Side == "buy"
	choose := func(buy, sell string) string {
		if isBuy {
			return buy
		}
		return sell
	}
	switch name {
	case "side":
		return t.Side
	case "side_upper":
		return choose("BUY", "SELL")
	case "side_title":
		return choose("Buy", "Sell")
	case "other_side":
		return choose("sell", "buy")
	case "is_buy":
		return choose("true", "false")
	case "qty":
		return t.Qty.String()
	case "signed_qty":
		return choose("", "-") + t.Qty.String()
	case "price":
		return trade.EmptyIfZero(t.Price.String())
	case "trigger":
		return t.Trigger
	case "client_id":
		return t.ClientID
	case "short_client_id":
		return t.ClientID[:min(len(t.ClientID), 18)]
	}
	return ""
}

func (s *ClosingSpec) compile(sc *accountScope) error {
	var errs []error
	order := []string{"symbol", "symbol_id", "field", "side", "side_upper", "side_title", "other_side", "is_buy", "qty", "signed_qty", "price", "client_id", "short_client_id"}
	for i := range s.Orders {
		if errs = append(errs, syntax.Within("orders", s.Orders[i].compile(sc, closes, order...))); len(s.Orders[i].Markets) == 0 {
			errs = append(errs, errors.New("orders: markets is missing"))
		}
	}
	for i := range s.Stops {
		errs = append(errs, syntax.Within("stops", s.Stops[i].compile(sc, closes, append(order, "trigger")...)))
	}
	for i := range s.Cancel {
		r := &s.Cancel[i]
		if err := r.compile(sc, cancels, "symbol", "symbol_id", "id", "field"); err != nil || !r.PerOrder() {
			return syntax.Within("cancel", cmp.Or(err, errors.New("the request needs {id}")))
		}
		errs = append(errs, syntax.Within("cancel", r.check("")))
	}
	for i := range s.Lots {
		errs = append(errs, syntax.Within("lots", s.Lots[i].compile(sc)))
	}
	return errors.Join(errs...)
}

func (r *ClosingRequest) compile(sc *accountScope, purpose requestPurpose, placeholders ...string) error {
	if r.List != "" && syntax.Find(sc.profile.Account.Orders, func(l *OrderListSpec) bool { return l.Name == r.List }) == nil {
		return fmt.Errorf("there is no list of orders %q", r.List)
	}
	expr.MarkGuards(&r.If)
	return errors.Join(sc.profile.checkMarketNames(r.Markets...), r.RequestTemplate.compile(sc.profile, purpose, placeholders...), sc.CompileAll(expr.Bool, &r.If))
}

// Closes reports whether Warder can close the positions, or sell the coins, of a market.
func (a *Spec) Closes(market string) bool {
	return syntax.Find(a.Closing.Orders, func(r *ClosingRequest) bool { return slices.Contains(r.Markets, market) }) != nil
}

// NameOfCoins returns the name of a spot position, which no list has.
func NameOfCoins(market *trade.Market, symbol string, symbols trade.SymbolLookup) OrderName {
	return OrderName{Symbol: symbol, Kind: trade.Spot, market: market, row: (&expr.Answer{Symbols: symbols}).Whole()}
}

// Market returns the market of the order or position, or nil if the profile does not say.
func (n OrderName) Market() *trade.Market { return n.market }

// SelectRequest returns the first request that applies to a position, or to an order in a list, or nil.
func SelectRequest(requests []ClosingRequest, e *wire.Environment, list string, n OrderName, hasMode func(string) bool) *ClosingRequest {
	return syntax.Find(requests, func(r *ClosingRequest) bool {
		return (len(r.Markets) == 0 || n.market != nil && slices.Contains(r.Markets, n.market.Name)) && cmp.Or(r.List, list) == list && r.ExistsIn(e) &&
			(r.If.Source == "" || n.row.Reader().IsTrue(&r.If)) && (len(r.InMode) == 0 || slices.ContainsFunc(r.InMode, hasMode))
	})
}

// NeedsPrice reports whether the request is a limit order.
func (r *ClosingRequest) NeedsPrice() bool { return r.uses("{price}") }

// Arguments returns the values for the request's placeholders.
func (r *ClosingRequest) Arguments(n OrderName, terms Terms, now time.Time) Arguments {
	a := (&cancelSpec{RequestTemplate: r.RequestTemplate}).arguments(n, now)
	a.terms = terms
	return a
}

// CancelsByID reports whether the list's own requests cancel only the orders that they name.
func (l *OrderListSpec) CancelsByID() bool {
	return len(l.Cancel) > 0 && syntax.Find(l.Cancel, func(c *cancelSpec) bool { return !strings.Contains(c.URL+c.Body+c.Order, "{id}") }) == nil
}
