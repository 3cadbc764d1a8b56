package ledger

import (
	"errors"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/journal"
	"warder/internal/version"
	"warder/keystore/kv"
)

const prefix = "trading-account"

func recordKey(of credential.Handle) kv.Key {
	return kv.K(prefix, of.Namespace.String(), of.Name.String())
}

// record is the replicated state of one credential's account.
type record struct {
	Credential credential.Handle `json:"credential"`
	Reading    reading           `json:"reading,omitzero"`
	Day        day               `json:"day,omitzero"`
	Modes      []string          `json:"modes,omitempty"` // of the account, when they were last read
	Orders     []*order          `json:"orders,omitempty"`
	Ended      endedOrders       `json:"ended,omitzero"`
	Coins      []*coins          `json:"coins,omitempty"`

	// The fields of this group need the feature [version.AccountBalances].

	Balances balances       `json:"balances,omitzero"`
	Key      key            `json:"key,omitzero"`
	Former   *formerAccount `json:"former,omitempty"`
	Notices  []notice       `json:"notices,omitempty"`

	// Nodes are by the random ID of a process, so that a restarted node does not overwrite what it had reserved.
	Nodes map[string]*node `json:"nodes,omitempty"`

	hasCreditFeature bool // the cluster used the feature [version.CreditOrders] when the record was read

	// When the record was read, the cluster used the features [version.WideAmounts] and [version.ExitLeeway].
	hasWideFeature, hasLeewayFeature bool
	hasBalancesFeature               bool     // the same for [version.AccountBalances]
	unlogged                         []string // the new ones of Notices

	newFills []journal.Fill // that the journal gets with this change of the record
}

// readRecord returns a credential's record and its revision. If there is none, it returns an empty record and 0.
func readRecord(tx *kv.Tx, of credential.Handle) (r *record, revision uint64, err error) {
	text, revision, err := tx.Get(recordKey(of))
	if errors.Is(err, kv.ErrNotFound) {
		text, err = []byte("{}"), nil
	}
	if err == nil {
		r, err = decodeRecord(tx, text)
	}
	if err != nil {
		return nil, 0, err
	}
	r.Credential = of
	return r, revision, nil
}

// decodeRecord decodes a record, and notes which features the transaction may use.
func decodeRecord(tx *kv.Tx, text []byte) (r *record, err error) {
	if r, err = decode(text); err == nil {
		r.hasWideFeature, err = upgrade.Enabled(tx, version.WideAmounts)
	}
	if err == nil {
		r.hasCreditFeature, err = upgrade.Enabled(tx, version.CreditOrders)
	}
	if err == nil {
		r.hasLeewayFeature, err = upgrade.Enabled(tx, version.ExitLeeway)
	}
	if err == nil {
		r.hasBalancesFeature, err = upgrade.Enabled(tx, version.AccountBalances)
	}
	return r, err
}

// reading is what the broker has reported about positions and open orders.
type reading struct {
	Began time.Time `json:"began"`
	Scope string    `json:"scope"` // see [Needs]
	// Interval is the time between readings that the broker's rate limit allows.
	Interval time.Duration `json:"interval"`
	By       string        `json:"by"` // the process that has read it
	// Exposures are the positions, and the open orders that can increase them. They lack the spot orders in record.Orders.
	Exposures []Exposure `json:"exposures,omitempty"`
	// Sizes are the positions in futures and margin, by [sizeKey]. They were read before the time Ended.
	Sizes map[string]size `json:"sizes,omitempty"`
	Ended time.Time       `json:"ended,omitzero"`
}

// Slot names one side of one symbol.
type Slot struct {
	// Owner is zero for what the broker reports, because a broker does not know which bot has sent an order.
	Owner  identity.Principal `json:"owner,omitzero"`
	Symbol string             `json:"symbol"`
	Kind   trade.MarketKind   `json:"kind"`
	Side   string             `json:"side"`
}

// Exposure is a value that counts against position limits.
type Exposure struct {
	Slot
	Value money.Amount `json:"value"`
}

// node is what one process has reserved and published.
type node struct {
	Allowances []reserved `json:"allowances,omitempty"`
	// Updated is when the process last changed this entry. It starts no order with an allowance later than allowanceLife after that.
	Updated time.Time `json:"updated"`
	// Published is the number of the process's last settlement in the record. It makes a repeated transaction harmless.
	Published uint64 `json:"published"`
	// Grants counts reservations. So each of them changes the record, and an earlier transaction of unknown outcome cannot commit after it.
	Grants uint64 `json:"grants"`
}

// reserved is an allowance as other nodes see it.
type reserved struct {
	place
	Value money.Amount `json:"value"`
	Since time.Time    `json:"since"` // no order that the allowance covers was sent before
}

// place is a slot, with the names that the broker's profile has for its market and its list of orders.
type place struct {
	Slot
	Market string `json:"market,omitempty"`
	List   string `json:"list,omitempty"`
}

// coins are a bot's own coins of one spot symbol.
type coins struct {
	Owner  identity.Principal `json:"owner"`
	Symbol string             `json:"symbol"`
	Market string             `json:"market"`
	Qty    money.Amount       `json:"qty"`
	Value  money.Amount       `json:"value"` // at the last reading's price, or at the price of a later purchase
	// Cash is what the bot's sales have brought in, minus what its purchases have cost. Assigned coins count as bought.
	Cash money.Amount `json:"cash"`
	// Unconfirmed is the value of orders whose end is unknown for good. It counts as a position, but the bot cannot sell it.
	Unconfirmed money.Amount `json:"unconfirmed,omitzero"`

	// IsUnpriced means that readings no longer bring Value up to date. What the price does meanwhile is neither a loss nor a gain.
	IsUnpriced bool `json:"unpriced,omitempty"`

	OtherFees []otherFee `json:"other_fees,omitempty"`

	surplus
	comparison
}

// findCoins returns a bot's own coins of a symbol, or nil.
func (r *record) findCoins(owner identity.Principal, name string) *coins {
	for _, c := range r.Coins {
		if c.Owner == owner && isSamePair(c.Symbol, name) {
			return c
		}
	}
	return nil
}

func (r *record) getOrAddCoins(at place) *coins {
	c := r.findCoins(at.Owner, at.Symbol)
	if c == nil {
		c = &coins{Owner: at.Owner, Symbol: at.Symbol, Market: at.Market}
		r.Coins = append(r.Coins, c)
	}
	return c
}

// remove takes up to qty coins away, and returns how many there were.
func (c *coins) remove(qty money.Amount) (removed money.Amount) {
	removed = money.Min(qty, c.Qty)
	c.Value = c.Value.Sub(scale(c.Value, removed, c.Qty))
	c.Qty = c.Qty.Sub(removed)
	return removed
}

// inOpenSales returns how many coins a bot's open or unsettled orders sell.
func (r *record) inOpenSales(owner identity.Principal, name string) (qty money.Amount) {
	for _, o := range r.spotOrdersOf(owner, name) {
		if o.Side == sell {
			qty = qty.Add(rest(o.Qty, o.Filled))
		}
	}
	return qty
}

func (r *record) spotOrdersOf(owner identity.Principal, name string) []*order {
	return slices.DeleteFunc(slices.Clone(r.Orders), func(o *order) bool {
		return o.Owner != owner || o.Kind != trade.Spot || !isSamePair(o.Symbol, name)
	})
}

// exposures returns everything that counts against position limits, apart from the nodes' allowances.
func (r *record) exposures() []Exposure {
	all := slices.Clone(r.Reading.Exposures)
	for _, o := range r.Orders {
		all = append(all, Exposure{o.Slot, o.exposure()})
	}
	for _, c := range r.Coins {
		all = append(all, Exposure{Slot{c.Owner, c.Symbol, trade.Spot, buy}, c.Value.Add(c.Unconfirmed)})
	}
	return all
}

// Bound is one position limit.
type Bound struct {
	Max money.Amount
	// Covers reports whether a slot counts against the bound.
	Covers func(Slot) bool
}

// used returns how much of a bound is in use or reserved.
func (r *record) used(b Bound) (sum money.Amount) {
	covered := map[Slot]bool{}
	count := func(slot Slot, value money.Amount) {
		if _, known := covered[slot]; !known {
			covered[slot] = b.Covers(slot)
		}
		if value == largestOld { // the true value may be larger
			value = money.Max(value, b.Max)
		}
		if covered[slot] {
			sum = sum.Add(value)
		}
	}
	for _, e := range r.exposures() {
		count(e.Slot, e.Value)
	}
	for _, n := range r.Nodes {
		for _, a := range n.Allowances {
			count(a.Slot, a.Value)
		}
	}
	return sum
}

// The sides of an order, as in [trade.OrderFacts].
const (
	buy  = "buy"
	sell = "sell"
)

func isSamePair(a, b string) bool { return a == b || symbol.Key(a) == symbol.Key(b) }

var zero money.Amount

// rest returns what a part leaves of a whole, and 0 if the part is larger.
func rest(whole, part money.Amount) money.Amount { return money.Max(zero, whole.Sub(part)) }

// scale returns value × part / whole, rounded towards 0. It returns 0 if whole is 0, which must not be negative.
func scale(value, part, whole money.Amount) money.Amount {
	product := value.Mul(part)
	switch {
	case whole.IsZero():
		return zero
	case product.Sign() < 0:
		return product.Div(whole, money.Up)
	}
	return product.Div(whole, money.Down)
}

// valueAt returns the value of a quantity at a price, rounded towards 0.
func valueAt(price, qty money.Amount) money.Amount { return scale(price, qty, money.Int(1)) }
