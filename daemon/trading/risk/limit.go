package risk

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/internal/hours"
	"warder/internal/limitfield"
	"warder/keystore/kv"
)

// Bounds of a limit.
const (
	MaxLimits  = 200 // of one namespace
	MaxSymbols = 500
	maxSymbol  = 64 // bytes
)

// Limit bounds the orders that are sent with a credential. Every part is optional. Amounts of money are in the quote currency of its
// symbols, so a limit in money needs a list of symbols that all have the same one. Package limitfield has a row for each setting.
type Limit struct {
	Credential credential.Handle `json:"credential"`
	// Identity restricts the limit to one identity's orders. If it is zero, the limit applies to the orders of all identities together.
	Identity identity.Principal `json:"identity,omitzero"`

	Symbols        []string               `json:"symbols,omitempty"` // orders for other symbols are refused; see [symbol.ParseEntry]
	BySymbol       map[string]SymbolLimit `json:"by_symbol,omitempty"`
	MaxValue       money.Amount           `json:"max_value,omitzero"`         // of one order
	NoMarketOrders bool                   `json:"no_market_orders,omitempty"` // refuses orders without a limit price
	// MarketOrderMargin is the percentage added to the last price to value a market order, which can fill at a worse price. 0 selects the default, 5.
	MarketOrderMargin money.Amount `json:"market_order_margin,omitzero"`
	// MaxPriceDeviation is how many per cent worse than the last price a limit price may be.
	MaxPriceDeviation money.Amount          `json:"max_price_deviation,omitzero"`
	Hours             hours.Hours           `json:"hours,omitzero"`
	Rates             map[Rate]money.Amount `json:"rates,omitempty"` // of all orders in a window of time together
	// MaxCancelRatio is how many per cent of the orders in ten minutes may be cancelled. Above it, orders are refused, but never cancellations.
	MaxCancelRatio money.Amount `json:"max_cancel_ratio,omitzero"`

	Currency string `json:"currency,omitempty"` // set only if the symbols do not show it
	// MaxPosition bounds the value of all long positions together, and of all short ones, with the orders that can increase them.
	MaxPosition money.Amount `json:"max_position,omitzero"`
	// MaxDailyLoss is the loss in one day in UTC at which the credential is halted as reduce-only.
	MaxDailyLoss money.Amount `json:"max_daily_loss,omitzero"`
	// MaxDrawdown is like MaxDailyLoss, for the loss since the best result at a midnight.
	MaxDrawdown money.Amount       `json:"max_drawdown,omitzero"`
	MaxEquity   money.Amount       `json:"max_equity,omitzero"` // in dollars, whatever the limit's currency
	MaxLeverage money.Amount       `json:"max_leverage,omitzero"`
	Markets     []trade.MarketKind `json:"markets,omitempty"`      // empty allows all
	MarginModes []string           `json:"margin_modes,omitempty"` // that a request may set; empty allows all
	NoBorrowing bool               `json:"no_borrowing,omitempty"`
	// KnowsEffects is set by SetLimit. Without it, the limit's author may expect it to bound orders that reduce, as release 0.1.0 did.
	KnowsEffects bool `json:"knows_effects,omitempty"`
	// DeadMan is the timeout of the dead-man switch, or 0.
	DeadMan time.Duration `json:"dead_man,omitempty"`
	// Dedicated means that all coins in the account are the bots', so every spot sale that does not borrow is an exit.
	Dedicated bool `json:"dedicated,omitempty"`
	// SellInDoubt lets a bot sell coins whose state is unknown, up to a value of MaxPosition that it may have oversold. In a limit with
	// credit, it lets a bot sell what it has ordered, and a day's turnover bounds the doubt.
	SellInDoubt bool `json:"sell_in_doubt,omitempty"`
	// NoFeeExcess refuses to sell the coins that fees have taken from a purchase.
	NoFeeExcess bool `json:"no_fee_excess,omitempty"`
	// CountFills gives the value of rejected orders, and of the unfilled part of ended orders, back to the rates of value.
	CountFills bool `json:"count_fills,omitempty"`
	// WithoutQuorum is for how long a node without quorum passes reads, cancellations and exits.
	WithoutQuorum time.Duration `json:"without_quorum,omitempty"`
	// CloseOnLoss makes the leader close the positions when MaxDailyLoss or MaxDrawdown is reached.
	CloseOnLoss bool `json:"close_on_loss,omitempty"`
	// AllowSlippage frees market exits from the bounds on prices where market orders state a price.
	AllowSlippage bool `json:"allow_slippage,omitempty"`
	// BoundMarketEntries gives a market entry a bound on its price, unless it can close a position.
	BoundMarketEntries bool         `json:"bound_market_entries,omitempty"`
	ApproveAbove       money.Amount `json:"approve_above,omitzero"` // package entries applies this field and the next
	NoRepeats          bool         `json:"no_repeats,omitempty"`
	NoAccountModes     bool         `json:"no_account_modes,omitempty"`
	// Observe means that the limit refuses nothing, and only says what it would refuse.
	Observe bool `json:"observe,omitempty"`

	// Revision and Used are set only in results. Used is each rate's usage in the current window, including quota that other nodes have reserved. It omits
	// SameOrderPerMinute.
	Revision uint64                `json:"-"`
	Used     map[Rate]money.Amount `json:"-"`
	Sent     Counts                `json:"-"` // in the present window of MaxCancelRatio; set only in results

	pairs []symbol.Pair // of Symbols; set when the limit is decoded
	// traits are set only in a node's rules, which nobody changes. Each order asks for them many times.
	traits *limitfield.Trait
}

// SymbolLimit bounds one order for a symbol. 0 means that there is no bound.
type SymbolLimit struct {
	MaxQuantity money.Amount `json:"max_quantity,omitzero"` // in the broker's unit
	// MinPrice and MaxPrice bound an order's limit price. If either is set, entries without a limit price are refused.
	MinPrice money.Amount `json:"min_price,omitzero"`
	MaxPrice money.Amount `json:"max_price,omitzero"`
	// MaxPosition is like Limit.MaxPosition, for this symbol alone.
	MaxPosition money.Amount `json:"max_position,omitzero"`
	// LowestPrice stands in for the market's price in a limit with credit. Unlike MinPrice, it refuses no order.
	LowestPrice money.Amount `json:"lowest_price,omitzero"`
}

// limitScope names whose orders a limit applies to. It is part of the limit's key.
type limitScope struct {
	credential credential.Handle
	identity   identity.Principal
}

func (l *Limit) limitScope() limitScope { return limitScope{l.Credential, l.Identity} }

func (o limitScope) String() string {
	if o.identity == (identity.Principal{}) {
		return "credential " + o.credential.String()
	}
	return "credential " + o.credential.String() + " and identity " + o.identity.String()
}

// key returns the database key for this credential and identity below a prefix.
func (o limitScope) key(prefix string) kv.Key {
	who := "all"
	if o.identity != (identity.Principal{}) {
		who = o.identity.String()
	}
	return kv.K(prefix, o.credential.Namespace.String(), o.credential.Name.String(), who)
}

// find returns the entry of Symbols that names a symbol in a kind of market.
func (l *Limit) find(name string, kind trade.MarketKind) (entry string, ok bool) {
	if slices.Contains(l.Symbols, name) {
		return name, true
	}
	traded := symbol.ParseEntry(name)
	at := -1
	for i, allowed := range l.pairs { // a listed symbol comes before a pattern, because it can have bounds of its own
		if allowed.Names(traded, kind == trade.Futures) && (at < 0 || l.pairs[at].IsPattern()) {
			at = i
		}
	}
	if at < 0 || l.pairs[at].IsPattern() { // its currency may be one that only the entry shows
		if joined := slices.IndexFunc(l.pairs, func(p symbol.Pair) bool { return !p.IsPattern() && p.Matches(name, kind == trade.Futures) }); joined >= 0 {
			at = joined
		}
	}
	if at < 0 || name == "" {
		return "", false
	}
	return l.Symbols[at], true
}

func (l *Limit) allowsMarket(kind trade.MarketKind) bool {
	return len(l.Markets) == 0 || slices.Contains(l.Markets, kind)
}

// UsedUpError is a refusal because a position, the open exposure, or a rate of an hour or a day has reached its limit.
type UsedUpError struct{ error }

func (e UsedUpError) Unwrap() error { return e.error }

// exceededError returns an error that wraps ErrLimit and names the limit.
func (l *Limit) exceededError(text string, args ...any) error {
	why := fmt.Errorf(text, args...)
	return refusalError{limitError{fmt.Errorf("%w of %s: %w", ErrLimit, l.limitScope(), why), l.Identity}, l.shortName() + ": " + why.Error()}
}

// Refusal returns the error with which the limit refuses a request for a cause.
func (l *Limit) Refusal(cause error) error { return l.exceededError("%w", cause) }

// limitError says whose limit has refused a request.
type limitError struct {
	error
	owner identity.Principal
}

func (e limitError) Unwrap() error { return e.error }
