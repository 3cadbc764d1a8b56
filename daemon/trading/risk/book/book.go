package book

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/journal"
	"warder/daemon/trading/risk/loss"
)

// Book is the state of one credential's account. Its methods change it in place, and [Book.Conclude] ends each change.
type Book struct {
	Credential credential.Handle `json:"credential"`
	Reading    Reading           `json:"reading,omitzero"`
	loss.Counter
	Modes    []string       `json:"modes,omitempty"`  // of the account, when they were last read
	Hedged   []string       `json:"hedged,omitempty"` // the [SizeKey] of each symbol in hedge mode; never changed in place
	Orders   []*Order       `json:"-"`                // see [record]
	Ended    endedOrders    `json:"ended,omitzero"`
	Coins    []*coins       `json:"coins,omitempty"`
	Balances Balances       `json:"balances,omitzero"`
	Key      Key            `json:"key,omitzero"`
	Former   *formerAccount `json:"former,omitempty"`
	Notices  []notice       `json:"notices,omitempty"`
	Left     []LeftPosition `json:"left,omitempty"` // never changed in place
	Restore  Restore        `json:"restore,omitzero"`
	// Nodes are by the random ID of a process, so that a restarted node does not overwrite what it had reserved.
	Nodes map[string]*Node `json:"nodes,omitempty"`

	News News `json:"-"`

	dead     []*deadAllowance
	restored []*restoredCoins
	counted  money.Amount // the result of the bots' coins that Day includes
}

// News is what has happened since the book was cloned.
type News struct {
	Fills    []journal.Fill
	Notices  []string
	Counts   [][2]loss.Count // each step of the count of the loss
	Overruns []Overrun

	lacksResult bool // see errLacksResult
	// displaced are the sales whose late answers name orders that the book lacks, because a search has taken other orders for them.
	displaced []*Order
}

// Overrun is an entry that has cost more than its value.
type Overrun struct {
	Slot
	Cost, Value money.Amount
}

func (o Overrun) Error() string {
	return fmt.Sprintf("a purchase of %s by %s has cost %s, although it was admitted with a value of at most %s", o.Symbol, o.Owner, o.Cost, o.Value)
}

// Rules are the parts of a credential's limits that the book applies.
type Rules struct {
	loss.Limits
	// Budget is the drawdown that the owner must hear of, if there is no MaxDrawdown.
	Budget money.Amount
	// MaxSpending is the most of the cash that Warder's bots can spend, or 0 if no limit bounds that.
	MaxSpending money.Amount
	IsEnforced  bool // some limit does not only observe
	// Margin is by how many per cent a market order counts above the market's price.
	Margin money.Amount
	// Dust is the value of coins, all together, that may lack a price without stopping entries.
	Dust money.Amount
	// IsDedicated means that all coins of the symbols are the bots'.
	IsDedicated bool
	// Scope identifies what is read. A reading counts only for the scope for which it was made.
	Scope string
}

// Times describe an exchange.
type Times struct {
	Validity time.Duration // for how long it accepts a request
	Lag      time.Duration // for how long its lists, balances and positions can lack a fill
}

// Clone returns a copy without news. The copy shares only what no method changes in place.
func (b *Book) Clone() *Book {
	next := *b
	next.Orders, next.Coins, next.News = cloneAll(b.Orders), cloneAll(b.Coins), News{}
	next.dead, next.restored = cloneAll(b.dead), cloneAll(b.restored)
	next.Ended.Orders, next.Notices = slices.Clone(b.Ended.Orders), slices.Clone(b.Notices)
	next.Balances.Assets, next.Nodes = cloneValues(b.Balances.Assets), cloneValues(b.Nodes)
	return &next
}

// Conclude draws the conclusions from the facts so far: what the bots have oversold, and what they have lost.
func (b *Book) Conclude(now time.Time) {
	for _, c := range b.Coins {
		b.concludeDoubt(c)
	}
	result := sum(b.Coins, resultOf)
	b.AddGain(result.Sub(b.counted), now)
	b.counted = result
}

// Slot names one side of one symbol.
type Slot struct {
	// Owner is zero for what the exchange reports, because an exchange does not know which bot has sent an order.
	Owner  identity.Principal `json:"owner,omitzero"`
	Symbol string             `json:"symbol"`
	Kind   trade.MarketKind   `json:"kind"`
	Side   string             `json:"side"`
}

// Place is a slot, with the names that the exchange's profile has for its market and its list of orders.
type Place struct {
	Slot
	Market string `json:"market,omitempty"`
	List   string `json:"list,omitempty"`
}

// The sides of an order, as in [trade.OrderFacts].
const (
	Buy  = "buy"
	Sell = "sell"
)

// IsSamePair reports whether two symbols differ at most in their spelling.
func IsSamePair(a, b string) bool { return a == b || symbol.Key(a) == symbol.Key(b) }

var zero money.Amount

// rest returns what a part leaves of a whole, and 0 if the part is larger.
func rest(whole, part money.Amount) money.Amount { return money.Max(zero, whole.Sub(part)) }

// Scale returns value × part / whole, rounded towards 0. It returns 0 if whole is 0, which must not be negative.
func Scale(value, part, whole money.Amount) money.Amount {
	switch {
	case whole.IsZero() || part.IsZero():
		return zero
	case part == whole && !value.IsWide():
		return value
	case value.Sign()*part.Sign() < 0:
		return value.Mul(part).Div(whole, money.Up)
	}
	return value.Mul(part).Div(whole, money.Down)
}

// ValueAt returns the value of a quantity at a price, rounded towards 0.
func ValueAt(price, qty money.Amount) money.Amount { return Scale(price, qty, money.Int(1)) }

// isWithinHundredth reports whether a part is at most a hundredth of a whole.
func isWithinHundredth(part, whole money.Amount) bool { return !whole.Less(part.Mul(money.Int(100))) }

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

func where[T any](all []T, keep func(T) bool) (kept []T) {
	for _, each := range all {
		if keep(each) {
			kept = append(kept, each)
		}
	}
	return kept
}

// withFirst returns a copy in which the selected elements come first.
func withFirst[T any](all []T, selects func(T) bool) []T {
	return append(where(all, selects), slices.DeleteFunc(slices.Clone(all), selects)...)
}

func sum[T any](all []T, part func(T) money.Amount) (total money.Amount) {
	for _, each := range all {
		total = total.Add(part(each))
	}
	return total
}

func cloneAll[T any](pointers []*T) []*T {
	clones := slices.Clone(pointers)
	for i, p := range clones {
		clones[i] = new(*p)
	}
	return clones
}

func cloneValues[T any](pointers map[string]*T) map[string]*T {
	clones := maps.Clone(pointers)
	for key, p := range clones {
		clones[key] = new(*p)
	}
	return clones
}

func sortedKeys[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }
