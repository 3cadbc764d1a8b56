package ledger

import (
	"errors"
	"math"
	"math/big"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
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
	// Nodes are by the random ID of a process, so that a restarted node does not overwrite what it had reserved.
	Nodes map[string]*node `json:"nodes,omitempty"`
}

// readRecord returns a credential's record and its revision. If there is none, it returns an empty record and 0.
func readRecord(tx *kv.Tx, of credential.Handle) (r *record, revision uint64, err error) {
	text, revision, err := tx.Get(recordKey(of))
	if errors.Is(err, kv.ErrNotFound) {
		return &record{Credential: of}, 0, nil
	}
	if err == nil {
		r, err = kvjson.Decode[*record](text)
	}
	return r, revision, err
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
}

// Slot names one side of one symbol.
type Slot struct {
	// Owner is zero for what the broker reports, because a broker does not know which bot has sent an order.
	Owner  identity.Principal `json:"owner,omitzero"`
	Symbol string             `json:"symbol"`
	Kind   broker.MarketKind  `json:"kind"`
	Side   string             `json:"side"`
}

// Exposure is a value that counts against position limits.
type Exposure struct {
	Slot
	Value int64 `json:"value"`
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
	Value int64     `json:"value"`
	Since time.Time `json:"since"` // no order that the allowance covers was sent before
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
	Qty    int64              `json:"qty"`
	Value  int64              `json:"value"` // at the last reading's price, or at the price of a later purchase
	// Cash is what the bot's sales have brought in, minus what its purchases have cost. Assigned coins count as bought.
	Cash int64 `json:"cash"`
	// Unconfirmed is the value of orders whose end is unknown for good. It counts as a position, but the bot cannot sell it.
	Unconfirmed int64 `json:"unconfirmed,omitempty"`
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
func (c *coins) remove(qty int64) (removed int64) {
	removed = min(qty, c.Qty)
	c.Value -= scale(c.Value, removed, c.Qty)
	c.Qty -= removed
	return removed
}

// inOpenSales returns how many coins a bot's open or unsettled orders sell.
func (r *record) inOpenSales(owner identity.Principal, name string) (qty int64) {
	for _, o := range r.spotOrdersOf(owner, name) {
		if o.Side == sell {
			qty = add(qty, max(0, o.Qty-o.Filled))
		}
	}
	return qty
}

func (r *record) spotOrdersOf(owner identity.Principal, name string) []*order {
	return slices.DeleteFunc(slices.Clone(r.Orders), func(o *order) bool {
		return o.Owner != owner || o.Kind != broker.Spot || !isSamePair(o.Symbol, name)
	})
}

// exposures returns everything that counts against position limits, apart from the nodes' allowances.
func (r *record) exposures() []Exposure {
	all := slices.Clone(r.Reading.Exposures)
	for _, o := range r.Orders {
		all = append(all, Exposure{o.Slot, o.exposure()})
	}
	for _, c := range r.Coins {
		all = append(all, Exposure{Slot{c.Owner, c.Symbol, broker.Spot, buy}, add(c.Value, c.Unconfirmed)})
	}
	return all
}

// Bound is one position limit.
type Bound struct {
	Max int64
	// Covers reports whether a slot counts against the bound.
	Covers func(Slot) bool
}

// used returns how much of a bound is in use or reserved.
func (r *record) used(b Bound) (sum int64) {
	covered := map[Slot]bool{}
	count := func(slot Slot, value int64) {
		if _, known := covered[slot]; !known {
			covered[slot] = b.Covers(slot)
		}
		if covered[slot] {
			sum = add(sum, value)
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

// The sides of an order, as in [broker.OrderFacts].
const (
	buy  = "buy"
	sell = "sell"
)

func isSamePair(a, b string) bool { return a == b || symbol.Key(a) == symbol.Key(b) }

// add returns a + b, or the nearest number that fits.
func add(a, b int64) int64 {
	switch sum := a + b; {
	case b > 0 && sum < a:
		return math.MaxInt64
	case b < 0 && sum > a:
		return -math.MaxInt64
	default:
		return sum
	}
}

// scale returns value × part / whole, or the nearest number that fits. It returns 0 if whole is 0.
func scale(value, part, whole int64) int64 {
	if whole == 0 {
		return 0
	}
	n := big.NewInt(value)
	if n.Quo(n.Mul(n, big.NewInt(part)), big.NewInt(whole)); !n.IsInt64() {
		return int64(n.Sign()) * math.MaxInt64
	}
	return n.Int64()
}
