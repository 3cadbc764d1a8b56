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
	"warder/internal/lazy"
)

// ClosingSpec has the requests with which Warder closes positions. In each list, the first entry that applies is used.
type ClosingSpec struct {
	Orders []ClosingRequest `yaml:"orders"` // close a position or sell coins at the market's price
	Cancel []ClosingRequest `yaml:"cancel"` // cancel one order, in the lists whose own requests cancel a whole symbol
	Stops  []ClosingRequest `yaml:"stops"`  // place a cancelled stop or take-profit again
	Pairs  []PairRequest    `yaml:"pairs"`
	Lots   []LotSpec        `yaml:"lots"`

	// FuturesStops place a stop again that a loss halt has cancelled. Unlike those of Stops, it is not in the way of a closing order.
	FuturesStops []ClosingRequest `yaml:"futures_stops"`

	Positions []ClosingPositionSpec `yaml:"positions"`
}

// PairRequest places a cancelled stop again, together with the limit order that it cancels when it fires.
type PairRequest struct {
	ClosingRequest `yaml:",inline"`
	Link           expr.Expression `yaml:"link"` // yields the same text for the rows of both orders
}

// Links reports whether two orders are a pair.
func (r *PairRequest) Links(a, b OrderName) bool {
	link := a.row.Reader().Text(&r.Link)
	return link != "" && link == b.row.Reader().Text(&r.Link)
}

// ClosingPositionSpec lists positions that Warder can close, although limits do not count them.
type ClosingPositionSpec struct {
	PositionSpec `yaml:",inline"`
	// Wallet, if set, means that the rows are the net balances of coins in a margin wallet. It names the list of the wallet's orders.
	Wallet string `yaml:"wallet"`
	// Collateral means that the coins of a row may have been deposited, instead of bought on a loan.
	Collateral expr.Expression `yaml:"collateral"`
}

// LacksSymbols reports whether the rows name no symbols. Each row is then read once for each symbol that is wanted.
func (s *ClosingPositionSpec) LacksSymbols() bool {
	return s.Wallet != "" && s.Position.Symbol.Source == "" && !s.Request.PerSymbol()
}

// MayBeCollateral evaluates Collateral for a position.
func (s *ClosingPositionSpec) MayBeCollateral(n OrderName) bool {
	r := n.row.Reader()
	return r.IsTrue(&s.Collateral) || r.Err != nil
}

// IsWallet reports whether the orders of a list trade the coins of a margin wallet.
func (s *ClosingSpec) IsWallet(list string) bool {
	return list != "" && syntax.Find(s.Positions, func(p *ClosingPositionSpec) bool { return p.Wallet == list }) != nil
}

// ClosingRequest is a request of a [ClosingSpec], with the conditions under which it applies. An empty condition holds.
type ClosingRequest struct {
	RequestTemplate `yaml:",inline"`

	Markets []string                 `yaml:"markets"`
	List    string                   `yaml:"list"`    // the name of the order's list
	If      expr.Expression          `yaml:"if"`      // reads the row of the position or the order
	InMode  syntax.OneOrMany[string] `yaml:"in_mode"` // the account has one of these modes
	// RelativePrices means that {field:/pointer} can also be a distance from the market's price, such as +1.5%.
	RelativePrices bool `yaml:"relative_prices"`
}

// Terms are the values of an order that Warder places itself.
type Terms struct {
	Side       string // buy or sell
	Qty, Price money.Amount
	OtherPrice money.Amount // of the limit order in a pair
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
	case "other_price":
		return trade.EmptyIfZero(t.OtherPrice.String())
	case "trigger":
		return t.Trigger
	case "client_id":
		return t.ClientID
	case "uuid_client_id":
		return hexGroups().ReplaceAllString(t.ClientID, "$1-$2-$3-$4-$5")
	case "short_client_id":
		return t.ClientID[:min(len(t.ClientID), 18)]
	}
	return ""
}

// hexGroups matches 32 hexadecimal digits as the five groups of a UUID.
var hexGroups = lazy.Regexp(`^(.{8})(.{4})(.{4})(.{4})(.{12})$`)

func (s *ClosingSpec) compile(sc *accountScope) error {
	var errs []error
	order := []string{
		"symbol", "symbol_id", "field", "side", "side_upper", "side_title", "other_side", "is_buy", "qty", "signed_qty", "price",
		"client_id", "short_client_id", "uuid_client_id",
	}
	for i := range s.Orders {
		if errs = append(errs, syntax.Within("orders", s.Orders[i].compile(sc, closes, order...))); len(s.Orders[i].Markets) == 0 {
			errs = append(errs, errors.New("orders: markets is missing"))
		}
	}
	for i := range s.Stops {
		errs = append(errs, syntax.Within("stops", s.Stops[i].compile(sc, closes, append(order, "trigger")...)))
	}
	for i := range s.FuturesStops {
		errs = append(errs, syntax.Within("futures_stops", s.FuturesStops[i].compile(sc, closes, append(order, "trigger")...)))
	}
	for i := range s.Pairs {
		r := &s.Pairs[i]
		errs = append(errs, syntax.Within("pairs", r.compile(sc, closes, append(order, "trigger", "other_price")...), sc.Compile(&r.Link, expr.Text)))
	}
	for i := range s.Positions {
		p := &s.Positions[i]
		errs = append(errs, syntax.Within("positions", p.compile(sc), sc.checkListName(p.Wallet), sc.CompileAll(expr.Bool, &p.Collateral)))
	}
	for i := range s.Cancel {
		r := &s.Cancel[i]
		if err := r.compile(sc, cancels, "symbol", "symbol_id", "id", "field"); err != nil {
			return syntax.Within("cancel", err)
		}
		if !r.PerOrder() {
			return syntax.Within("cancel", errors.New("the request needs {id}"))
		}
		errs = append(errs, syntax.Within("cancel", r.check("")))
	}
	for i := range s.Lots {
		errs = append(errs, syntax.Within("lots", s.Lots[i].compile(sc)))
	}
	return errors.Join(errs...)
}

func (r *ClosingRequest) compile(sc *accountScope, purpose requestPurpose, placeholders ...string) error {
	expr.MarkGuards(&r.If)
	return errors.Join(sc.checkListName(r.List), sc.profile.checkMarketNames(r.Markets...),
		r.RequestTemplate.compile(sc.profile, purpose, placeholders...), sc.CompileAll(expr.Bool, &r.If))
}

// checkListName returns an error if a name is neither empty nor that of a list of orders.
func (sc *accountScope) checkListName(name string) error {
	if name != "" && syntax.Find(sc.profile.Account.Orders, func(l *OrderListSpec) bool { return l.Name == name }) == nil {
		return fmt.Errorf("there is no list of orders %q", name)
	}
	return nil
}

// NameOfCoins returns the name of a spot position, which no list has.
func NameOfCoins(market *trade.Market, symbol string, symbols trade.SymbolLookup) OrderName {
	return OrderName{Symbol: symbol, Kind: trade.Spot, market: market, row: (&expr.Answer{Symbols: symbols}).Whole()}
}

// Market returns the market of the order or position, or nil if the profile does not say.
func (n OrderName) Market() *trade.Market { return n.market }

// AppliesTo reports whether the request is for a position, or for an order in a list.
func (r *ClosingRequest) AppliesTo(e *wire.Environment, list string, n OrderName, hasMode func(string) bool) bool {
	return (len(r.Markets) == 0 || n.market != nil && slices.Contains(r.Markets, n.market.Name)) && cmp.Or(r.List, list) == list && r.ExistsIn(e) &&
		(r.If.Source == "" || n.row.Reader().IsTrue(&r.If)) && (len(r.InMode) == 0 || slices.ContainsFunc(r.InMode, hasMode))
}

// StatesSize reports whether the request has a quantity. Otherwise it closes the whole position.
func (r *ClosingRequest) StatesSize() bool { return r.uses("{qty}") || r.uses("{signed_qty}") }

// NeedsPrice reports whether the request is a limit order.
func (r *ClosingRequest) NeedsPrice() bool { return r.uses("{price}") }

// Arguments returns the values for the request's placeholders.
func (r *ClosingRequest) Arguments(n OrderName, terms Terms, now time.Time) Arguments {
	a := (&cancelSpec{RequestTemplate: r.RequestTemplate}).arguments(n, now)
	a.terms, a.hasRelativePrices = terms, r.RelativePrices
	return a
}

// CancelsByID reports whether the list's own requests cancel only the orders that they name.
func (l *OrderListSpec) CancelsByID() bool {
	return len(l.Cancel) > 0 && syntax.Find(l.Cancel, func(c *cancelSpec) bool { return !strings.Contains(c.URL+c.Body+c.Order, "{id}") }) == nil
}
