package detect

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/alerts/watch/botstate"
	"warder/daemon/exchange/trade"
)

// Outcome says what became of a request.
type Outcome uint8

// The outcomes of requests.
const (
	Accepted Outcome = iota
	Rejected         // by the exchange
	Refused          // by a policy or a limit
	Other            // the request says nothing about its sender, such as one that a halt has stopped
)

// Request is a request that uses a credential.
type Request struct {
	ID                   string
	Time                 time.Time
	Identity, Credential string
	Certificate          uint64 // a part of its hash; 0 without one
	Address              netip.Addr
	Outcome              Outcome
	// ReadsSecret means that the request reveals the credential. Every other request is for an exchange.
	ReadsSecret bool
	Orders      []Order // without their Evidence
	Expected    []Expected
	Cancelled   string // the ID of an order that has ended without a fill
	// SpawnsOrders means that any orders with unknown IDs can follow at any time, as those of a strategy.
	SpawnsOrders bool
	ForState     botstate.Request
}

// Order is an order or a cancellation.
type Order struct {
	Evidence `json:"evidence"`
	ID       string  `json:"id,omitempty"`
	Market   string  `json:"market,omitempty"` // the exchange's host and the kind of market
	Symbol   string  `json:"symbol,omitempty"` // empty if a cancellation names none
	Side     string  `json:"side,omitempty"`
	Qty      float64 `json:"qty,omitempty"`
	Money    float64 `json:"money,omitempty"` // an amount of money instead of a quantity
	Price    float64 `json:"price,omitempty"` // 0 for a market order
	Filled   bool    `json:"filled,omitempty"`
	Cancels  bool    `json:"cancels,omitempty"`

	// Only the collector needs the following fields.
	FilledQty float64 `json:"-"` // at once, if the answer says so
	IsStop    bool    `json:"-"`
	Reduces   bool    `json:"-"` // the exchange lets the order only reduce a position
	MayShort  bool    `json:"-"` // a sale can open a position
}

// maxText is how many bytes of a symbol or an order's ID the detectors get.
const maxText = 64

// Shorten bounds a symbol or an order's ID.
func Shorten(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "")
}

// Tally counts requests or orders, and names the last one.
type Tally struct {
	Count int      `json:"count"`
	Last  Evidence `json:"last"`
}

func (t *Tally) add(last Evidence) { t.Count, t.Last = t.Count+1, last }

// Size describes the accepted orders for one side of a symbol.
type Size struct {
	Symbol  string   `json:"symbol"`
	Side    string   `json:"side,omitempty"`
	InMoney bool     `json:"in_money,omitempty"`
	Largest float64  `json:"largest"` // except for those that only reduce a position
	Order   Evidence `json:"order"`
	// Moved sums up the quantities that count for [Baseline.Built].
	Moved    float64 `json:"moved,omitempty"`
	MayShort bool    `json:"may_short,omitempty"`
}

func (s *Size) direction() float64 {
	if s.Side == "sell" {
		return -1
	}
	return 1
}

// Place says when a certificate was used from an address.
type Place struct {
	Certificate uint64     `json:"certificate"`
	Address     netip.Addr `json:"address"`
	First       time.Time  `json:"first"`
	Last        Evidence   `json:"last"`
}

// ListedOrder is an order that the exchange has listed.
type ListedOrder struct {
	ID      string    `json:"id"`
	Symbol  string    `json:"symbol"`
	Side    string    `json:"side"`
	Created time.Time `json:"created"`
	Qty     float64   `json:"qty,omitempty"`   // in the exchange's unit for the symbol
	Value   float64   `json:"value,omitempty"` // in the quote currency; 0 if it is not known
}

// Listed converts an order.
func Listed(o *trade.ListedOrder) ListedOrder {
	listed := ListedOrder{Shorten(o.ID), Shorten(o.Symbol), o.Side, o.Created, cmp.Or(o.Qty, o.Filled).Float64(), o.Notional.Float64()}
	if o.Cost.Sign() > 0 && (o.Notional.IsZero() || !o.Filled.Less(o.Qty)) {
		listed.Value = o.Cost.Float64()
	}
	return listed
}

// Describe returns a text such as "sell 1.5 BTCUSDT (value 90000)".
func (o *ListedOrder) Describe() string {
	text := cmp.Or(o.Side, "trade")
	if o.Qty > 0 {
		text += " " + number(o.Qty)
	}
	if text += " " + o.Symbol; o.Value > 0 {
		text += " (value " + number(o.Value) + ")"
	}
	return text
}

// Reconciliation says that a review has listed all orders of an account up to a time.
type Reconciliation struct {
	Time time.Time `json:"time"`
	// Open has the IDs of orders that were open then. It is complete for Symbols.
	Open    []string `json:"open,omitempty"`
	Symbols []string `json:"symbols,omitempty"`
}

// AgentReport says that an identity's agent is running.
type AgentReport struct {
	Last    Evidence  `json:"last"`
	BotSeen time.Time `json:"bot_seen,omitzero"` // when a bot has last used the agent
}

// Activity is what one node has seen of one identity within one minute of the clock. Without an identity, it has only Listed or Review.
type Activity struct {
	Identity string `json:"identity,omitempty"`
	// Credential is the one that was used at an exchange. It is empty in the activity that has the identity's secrets.
	Credential string    `json:"credential,omitempty"`
	First      time.Time `json:"first"`

	Requests Tally `json:"requests,omitzero"`
	Placed   Tally `json:"placed,omitzero"` // orders that Warder has sent
	Rejected Tally `json:"rejected,omitzero"`
	Refused  Tally `json:"refused,omitzero"`

	Sizes   []Size              `json:"sizes,omitempty"`
	Places  []Place             `json:"places,omitempty"`
	Secrets map[string]Evidence `json:"secrets,omitempty"`
	Orders  []Order             `json:"orders,omitempty"` // the first accepted ones
	Listed  []ListedOrder       `json:"listed,omitempty"`

	Expected  []Expected      `json:"expected,omitempty"`
	Cancelled []string        `json:"cancelled,omitempty"`
	Review    *Reconciliation `json:"review,omitempty"`
	Agent     *AgentReport    `json:"agent,omitempty"`

	LacksIDs     bool `json:"lacks_ids,omitempty"` // of orders that did not fit
	SpawnsOrders bool `json:"spawns_orders,omitempty"`
}

// OnlyOrders returns what a detector needs to recognize the activity's orders, or nil if there are none.
func (a *Activity) OnlyOrders() *Activity {
	if a.Placed.Count == 0 {
		return nil
	}
	return &Activity{Credential: a.Credential, First: a.First, Requests: a.Requests, Placed: a.Placed, Orders: a.Orders, Expected: a.Expected, LacksIDs: a.LacksIDs}
}

// What a collector holds between two calls of Take. Counts stay exact when a list is full.
const (
	maxActivities = 2000
	maxAllOrders  = 4000
	maxOrders     = 200 // in one activity, like the following
	maxSymbols    = 64
	maxPlaces     = 16
	maxSecrets    = 256
)

type activityKey struct {
	identity, credential string
	minute               int64
}

// Collector sums up the requests of one node. It is safe for concurrent use, and its methods wait for nothing but each other.
type Collector struct {
	node string

	mu         sync.Mutex
	activities map[activityKey]*Activity
	reviewed   []*Activity
	bots       botstate.Notes
	lastOrders map[string]time.Time // by credential
	orders     int
	dropped    uint64
}

// NewCollector returns the collector of a node.
func NewCollector(node string) *Collector {
	return &Collector{node: node, activities: map[activityKey]*Activity{}, bots: botstate.Notes{}, lastOrders: map[string]time.Time{}}
}

// activity returns nil if the collector is full.
func (c *Collector) activity(identity, credential string, now time.Time) *Activity {
	key := activityKey{identity, credential, now.Unix() / 60}
	a := c.activities[key]
	if a == nil && len(c.activities) >= maxActivities {
		c.dropped++
	} else if a == nil {
		a = &Activity{Identity: identity, Credential: credential, First: now}
		c.activities[key] = a
	}
	return a
}

// Add counts a request. It keeps no reference to r. It reports whether the request has an account's first order after a pause. The node should
// store that at once, so that the next leader knows in which seconds orders can have died with this one.
func (c *Collector) Add(r *Request) (isUrgent bool) {
	seen, credential := Evidence{c.node, r.ID, r.Time}, r.Credential
	if r.ReadsSecret {
		credential = ""
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bots.AddRequest(r.Identity, credential, r.Time, r.ForState)
	a := c.activity(r.Identity, credential, r.Time)
	if a == nil {
		return false
	}
	if len(r.Orders) > 0 && !r.Orders[0].Cancels && r.Time.Sub(c.lastOrders[r.Credential]).Abs() > storePause {
		isUrgent, c.lastOrders[r.Credential] = true, r.Time
	}
	a.Requests.add(seen)
	a.addPlace(r, seen)
	if a.SpawnsOrders = a.SpawnsOrders || r.SpawnsOrders; len(a.Expected)+len(r.Expected) <= maxOrders {
		a.Expected = append(a.Expected, r.Expected...)
	} else {
		a.LacksIDs, a.SpawnsOrders = true, a.SpawnsOrders || slices.ContainsFunc(r.Expected, func(e Expected) bool { return e.isStop() && e.Count > 0 })
	}
	if r.Cancelled != "" && len(a.Cancelled) < maxOrders {
		a.Cancelled = append(a.Cancelled, r.Cancelled)
	}
	switch {
	case r.Outcome == Other:
	case r.Outcome == Refused:
		a.Refused.add(seen)
	case !r.ReadsSecret:
		c.addOrders(a, r, seen)
	case len(a.Secrets) < maxSecrets:
		put(&a.Secrets, r.Credential, seen)
	}
	return isUrgent
}

// AddAgent notes a report of an identity's agent. botSeen is zero if no bot has used the agent.
func (c *Collector) AddAgent(identity, request string, now, botSeen time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bots.AddAgent(identity, now, botSeen)
	if a := c.activity(identity, "", now); a != nil {
		a.Agent = &AgentReport{Evidence{c.node, request, now}, botSeen}
		a.Requests.add(a.Agent.Last)
	}
}

func (c *Collector) addOrders(a *Activity, r *Request, seen Evidence) {
	if r.Outcome == Rejected {
		a.Rejected.add(seen)
	}
	for _, o := range r.Orders {
		if !o.Cancels {
			a.Placed.add(seen)
		}
		if r.Outcome == Rejected {
			continue
		}
		o.Evidence = seen
		a.addSize(&o)
		if len(a.Orders) >= maxOrders || c.orders >= maxAllOrders {
			a.LacksIDs = true
			continue
		}
		a.Orders = append(a.Orders, o)
		c.orders++
	}
}

func (a *Activity) addSize(o *Order) {
	if o.Cancels || o.Symbol == "" {
		return
	}
	inMoney := o.Qty == 0
	at := slices.IndexFunc(a.Sizes, func(s Size) bool { return s.Symbol == o.Symbol && s.Side == o.Side && s.InMoney == inMoney })
	if at < 0 && len(a.Sizes) >= 2*maxSymbols {
		return
	} else if at < 0 {
		at, a.Sizes = len(a.Sizes), append(a.Sizes, Size{Symbol: o.Symbol, Side: o.Side, InMoney: inMoney, Order: o.Evidence})
	}
	s := &a.Sizes[at]
	if size := cmp.Or(o.Qty, o.Money); size > s.Largest && !o.Reduces {
		s.Largest, s.Order = size, o.Evidence
	}
	// The fills of resting orders are unknown. Entries count as filled, and exits do not, because bots replace them often.
	if s.MayShort = s.MayShort || o.MayShort; o.Filled || !o.Reduces && !o.IsStop && (o.Side == "buy" || o.MayShort) {
		s.Moved += cmp.Or(o.Qty, o.FilledQty)
	}
}

func (a *Activity) addPlace(r *Request, seen Evidence) {
	if r.Certificate == 0 || !r.Address.IsValid() {
		return
	}
	address := r.Address.Unmap()
	if address.Is6() { // a machine changes its address within its network (RFC 8981)
		address = netip.PrefixFrom(address.WithZone(""), 64).Masked().Addr()
	}
	if at := slices.IndexFunc(a.Places, func(p Place) bool { return p.Certificate == r.Certificate && p.Address == address }); at >= 0 {
		a.Places[at].Last = seen
	} else if len(a.Places) < maxPlaces {
		a.Places = append(a.Places, Place{r.Certificate, address, r.Time, seen})
	}
}

// AddListed notes an open order that the exchange has listed for a credential.
func (c *Collector) AddListed(credential string, order ListedOrder, now time.Time) {
	if now.Sub(order.Created) > MaxListedAge {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := c.activity("", credential, now); a != nil && len(a.Listed) < maxOrders && !slices.Contains(a.Listed, order) {
		a.Listed = append(a.Listed, order)
	}
}

// AddReviewed notes the orders that a review of an account has found. Most are Warder's own, so it keeps far more than AddListed.
func (c *Collector) AddReviewed(credential string, orders []ListedOrder, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for part := range slices.Chunk(slices.DeleteFunc(orders, func(o ListedOrder) bool { return o.ID == "" }), maxOrders) {
		if len(c.reviewed) < maxActivities {
			c.reviewed = append(c.reviewed, &Activity{Credential: credential, First: now, Listed: part})
		}
	}
}

// EndReview notes a complete review, after its orders.
func (c *Collector) EndReview(credential string, r Reconciliation) {
	if len(r.Open) > maxStored {
		r.Open, r.Symbols = nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.reviewed) < maxActivities {
		c.reviewed = append(c.reviewed, &Activity{Credential: credential, First: r.Time.Add(time.Nanosecond), Review: &r})
	}
}

// Take returns what was added since the last call.
func (c *Collector) Take() []*Activity {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := slices.AppendSeq(c.reviewed, maps.Values(c.activities))
	if clear(c.activities); len(c.lastOrders) > maxActivities {
		clear(c.lastOrders)
	}
	c.orders, c.reviewed = 0, nil
	return all
}

// Dropped returns how many requests the collector has left out because it was full.
func (c *Collector) Dropped() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dropped
}

// AddRefusedLease notes a request with a lease that is not valid.
func (c *Collector) AddRefusedLease(identity string, now time.Time, why string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bots.AddRefusedLease(identity, now, why)
}

// TakeBots returns what the requests since the last call say about the states of bots.
func (c *Collector) TakeBots() (notes botstate.Notes) {
	c.mu.Lock()
	defer c.mu.Unlock()
	notes, c.bots = c.bots, botstate.Notes{}
	return notes
}
