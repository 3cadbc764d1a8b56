// Package trade says in one form for all exchanges what orders, positions, balances and markets are. Limits decide on these facts.
package trade

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
)

// Effect says what a request does to the risk of an account. It decides which halts and limits apply.
type Effect string

// The effects of requests.
const (
	Increases Effect = "increases" // an order that is not proved to reduce a position
	Reduces   Effect = "reduces"   // an order that the broker lets only reduce or close a position
	Setting   Effect = "setting"   // changes the leverage or another setting, or only tests an order
	Stops     Effect = "stops"     // cancels orders, or stops a strategy that the broker runs
)

// MarketKind says what an order buys or sells.
type MarketKind string

// The kinds of markets.
const (
	Spot    MarketKind = "spot"    // coins or shares, which then belong to the account
	Margin  MarketKind = "margin"  // coins in a margin account
	Futures MarketKind = "futures" // futures and perpetual contracts
	Options MarketKind = "options"
)

// MarketKinds returns all kinds of markets.
func MarketKinds() []MarketKind { return []MarketKind{Spot, Margin, Futures, Options} }

// AccountType says whether an order at a broker for binary options risks real money.
type AccountType string

// The types of accounts.
const (
	DemoAccount AccountType = "demo"
	RealAccount AccountType = "real" // also an account whose type Warder does not know
)

// OppositeSide returns sell for buy, buy for sell, and otherwise "".
func OppositeSide(side string) string {
	switch side {
	case "buy":
		return "sell"
	case "sell":
		return "buy"
	}
	return ""
}

// Order is what a request says about an order or a transfer, in the broker's notation. Quantities are in the broker's unit for the
// symbol (coins or contracts). A value is empty if the request does not state it, or if the orders of a batch differ in it.
type Order struct {
	Symbol   string `json:"symbol"`
	Side     string `json:"side"` // buy or sell
	Qty      string `json:"qty"`
	Price    string `json:"price"`
	QuoteQty string `json:"quote_qty"` // an amount of money instead of a quantity
}

// UnknownLeverage stands for a leverage that is not certain. Policies see it as their largest number.
var UnknownLeverage = money.FromUnits(math.MaxInt64)

// OrderFacts are what Warder knows for certain about one order. Prices are exact; quantities and values are rounded up to eight decimals.
// A number is 0 if the request does not state it.
type OrderFacts struct {
	Symbol   string       // as the broker writes it
	Side     string       // buy or sell
	Qty      money.Amount // in the broker's unit for the symbol
	Price    money.Amount // the limit price; a market order has none
	QuoteQty money.Amount // an amount of money instead of a quantity
	Notional money.Amount // the order's value in the quote currency
	// Slippage is the part of Notional that a market order costs only if it is filled at a worse price than the last one.
	// The limits set it. They admit the order without that part, and then reserve all of Notional.
	Slippage money.Amount

	// Effect is Reduces only if the broker guarantees that the order cannot open or enlarge a position. It is "" for a request that neither
	// trades nor cancels.
	Effect Effect
	// IsHedged means that the symbol has a long and a short position side by side, so an entry does not reduce the other side.
	IsHedged bool
	// ByID means that the order names its position by an ID instead of a symbol.
	ByID bool
	// ReducesInMode, if set, names the mode of the account in which the order only reduces a position. Effect is then Increases.
	// For a setting with ChangesAccountMode, it names the mode that the request sets.
	ReducesInMode string
	ExitsInMode   string     // the account needs one of these comma-separated modes for exits; can be ""
	SideInMode    string     // the order's side in the mode ReducesInMode, if Side is empty because it depends on the mode
	Kind          MarketKind // "" if the profile does not say
	Borrows       bool       // the broker may lend money or coins for the order, or the setting allows that
	// Leverage is the leverage that the request sets. It is UnknownLeverage if the request sets one that is not certain.
	Leverage money.Amount
	// LongLeverage and ShortLeverage are the parts of Leverage, if the request sets the sides of hedge mode separately.
	LongLeverage, ShortLeverage money.Amount
	MarginMode                  string // that the request sets: isolated, cross, or ""
	// RemovesMargin means that the request takes margin out of a position. That raises its leverage, so Leverage is UnknownLeverage.
	RemovesMargin bool
	// Replaces is the ID of an order that the request cancels. The broker places the new order only if it has cancelled that one without a fill.
	Replaces string
	// ChangesAccountMode means that the request can change the mode that ReducesInMode refers to.
	ChangesAccountMode bool
	Amends             bool   // the request changes an existing order
	ClientID           string // the name that the caller has given the order
	// AmendedID is the ID of that order, if the request leaves its side and its flag for reducing as they are, and these facts have all new
	// prices. GetsNewID means that the broker cancels the order and places another one, whatever was filled meanwhile.
	AmendedID string
	GetsNewID bool
	// List names the broker's list of orders in which the order appears while it is open. It is "" if Warder reads no such list.
	List string
	// Alternatives can be filled instead of the order, such as the stop of a one-cancels-the-other pair.
	Alternatives []OrderFacts
	// Attached are the stop-loss and take-profit orders that close what the order has opened.
	Attached []OrderFacts
	// Account and Currency describe the stake at a broker for binary options. Currency is "" if Warder does not know it.
	// A spot order has a Currency if it chooses with which one it pays.
	Account  AccountType
	Currency string

	// The other fields are needed only to value the order at the market's price.

	// NoValue means that the order can cost more than its numbers say, as a strategy can. Limits in money refuse it.
	NoValue bool
	// QtyIsRounded means that the request states more than eight decimals, so that its quantity is a little below Qty.
	QtyIsRounded bool
	QtyInCoins   bool // Qty counts coins or shares; otherwise it counts the contracts of Market
	AtMarket     bool // the order is filled at the market's price: at once, or when the market reaches Trigger
	// PriceIsSlippage means that the order is the broker's form of a market order. Price only bounds its slippage, and nothing of it rests.
	PriceIsSlippage bool
	Trigger         string // the price that the market must reach first; "" if there is none
	TriggerWhen     TriggerCondition
	OwnBound        OwnBound
	// Market says where the broker publishes the symbol's price. It is nil if the profile does not say so.
	Market *Market
}

// ExpectedValue returns the value with which the limits admit the order: a market order counts at the last price.
func (f OrderFacts) ExpectedValue() money.Amount { return f.Notional.Sub(f.Slippage) }

// OwnBound is what a bot itself allows a market purchase to cost. A number is 0 if the request does not state it.
type OwnBound struct {
	Percent, Ticks money.Amount // above the market's price
	Cost           money.Amount // of the whole order, in the quote currency
}

// TriggerCondition says when the broker places an order that has a trigger.
type TriggerCondition string

// The conditions of triggers.
const (
	// WhenReached means that the order is placed only at the trigger's price. The broker refuses a trigger that the market has passed, or
	// derives the direction from the market's price.
	WhenReached TriggerCondition = ""
	WhenFalls   TriggerCondition = "falls"   // the market is at or below the trigger, which it may be at once
	WhenRises   TriggerCondition = "rises"   // the market is at or above the trigger, which it may be at once
	WhenUnknown TriggerCondition = "unknown" // either of the two
)

// ToTriggerCondition converts the value of the expression trigger_when.
func ToTriggerCondition(text string) TriggerCondition {
	switch when := TriggerCondition(text); when {
	case WhenReached, WhenFalls, WhenRises:
		return when
	case "reached":
		return WhenReached
	}
	return WhenUnknown
}

// Facts parses the order's numbers. valueIsPriceTimesQty says whether price times quantity is the value of the order in the quote currency.
// finerQuantities is from the profile.
func (o Order) Facts(valueIsPriceTimesQty, finerQuantities bool) (OrderFacts, error) {
	f := OrderFacts{Symbol: o.Symbol, Side: o.Side, QtyInCoins: valueIsPriceTimesQty}
	for _, number := range []struct {
		name, text string
		to         *money.Amount
		canBeFiner bool
	}{{"qty", o.Qty, &f.Qty, finerQuantities}, {"price", o.Price, &f.Price, true}, {"quote_qty", o.QuoteQty, &f.QuoteQty, false}} {
		n, ok := money.ParsePlain(cmp.Or(number.text, "0"))
		if !ok || !number.canBeFiner && RoundUp(n) != n {
			return OrderFacts{}, wire.Malformedf("%s must be a plain decimal number with at most 8 decimals", number.name)
		}
		*number.to = n
	}
	counted := RoundUp(f.Qty)
	f.Qty, f.QtyIsRounded = counted, counted != f.Qty
	if f.Notional = f.QuoteQty; valueIsPriceTimesQty {
		f.Notional = money.Max(f.Notional, RoundUp(f.Qty.Mul(f.Price)))
	}
	return f, nil
}

// EmptyIfZero returns "" if a number is zero, because brokers read zero as "everything" or as "not given".
func EmptyIfZero(number string) string {
	if strings.Trim(number, "-0.") == "" {
		return ""
	}
	return number
}

// CertainFacts returns the facts that hold whichever of the order and its alternatives is filled.
func (f OrderFacts) CertainFacts() OrderFacts {
	for _, other := range f.Alternatives {
		f.Price, f.Notional = money.Amount{}, money.Amount{}
		if other.Qty != f.Qty || other.QuoteQty != f.QuoteQty {
			f.Qty, f.QuoteQty = money.Amount{}, money.Amount{}
		}
		f.Side = valueIfEqual(f.Side, other.Side)
	}
	return f
}

// InCommonWith returns the facts of a batch of two orders. A batch has no quantity: policies limit what a whole request does, and the quantity
// of one order would be too small.
func (f OrderFacts) InCommonWith(other OrderFacts) OrderFacts {
	return OrderFacts{
		Symbol: valueIfEqual(f.Symbol, other.Symbol), Side: valueIfEqual(f.Side, other.Side), Price: valueIfEqual(f.Price, other.Price),
		Kind: valueIfEqual(f.Kind, other.Kind), Borrows: f.Borrows || other.Borrows, Leverage: money.Max(f.Leverage, other.Leverage),
	}
}

// LimitedTo returns o without the values that the facts of the whole request do not have.
func (o Order) LimitedTo(f OrderFacts) Order {
	if o.Symbol, o.Side = f.Symbol, f.Side; f.Price.IsZero() {
		o.Price = ""
	}
	if f.Qty.IsZero() && f.QuoteQty.IsZero() {
		o.Qty, o.QuoteQty = "", ""
	}
	return o
}

// AddToContext adds the facts that the request states to a policy context.
func (f OrderFacts) AddToContext(context map[string]any) {
	SetUnlessZero(context, "symbol", f.Symbol)
	SetUnlessZero(context, "side", f.Side)
	SetUnlessZero(context, "qty", f.Qty.Units())
	SetUnlessZero(context, "price", f.Price.Units())
	SetUnlessZero(context, "quote_qty", f.QuoteQty.Units())
	SetUnlessZero(context, "notional", f.Notional.Units())
}

func SetUnlessZero[T string | int64](context map[string]any, name string, value T) {
	var zero T
	if value != zero {
		context[name] = value
	}
}

// AddAlternative adds an order that can be filled instead of f. The pair reduces a position only if both orders do.
func (f *OrderFacts) AddAlternative(other OrderFacts) {
	f.Alternatives = append(f.Alternatives, other)
	f.Borrows = f.Borrows || other.Borrows
	switch {
	case other.Effect != Increases:
	case f.Effect == Reduces:
		f.Effect, f.ReducesInMode = Increases, other.ReducesInMode
	default:
		f.ReducesInMode = valueIfEqual(f.ReducesInMode, other.ReducesInMode)
	}
}

// DropPrices makes market orders of those legs of an order that isSelected reports: the order itself, and its alternatives.
func (f *OrderFacts) DropPrices(isSelected func(leg OrderFacts) bool) {
	if isSelected(*f) {
		f.Price, f.AtMarket = money.Amount{}, true
	}
	f.Alternatives = slices.Clone(f.Alternatives)
	for i := range f.Alternatives {
		if leg := &f.Alternatives[i]; isSelected(*leg) {
			leg.Price, leg.AtMarket = money.Amount{}, true
		}
	}
}

// valueIfEqual returns a if both values are equal, and the zero value if they differ.
func valueIfEqual[T comparable](a, b T) (zero T) {
	if a != b {
		return zero
	}
	return a
}

// RoundUp and RoundDown round a quantity or a sum of money to the decimals with which Warder counts.
func RoundUp(n money.Amount) money.Amount   { return n.Round(money.Decimals, money.Up) }
func RoundDown(n money.Amount) money.Amount { return n.Round(money.Decimals, money.Down) }
