package detect

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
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
	// LacksIDs means that the request may have placed an order whose ID is unknown.
	LacksIDs bool
	// SpawnsOrders means that orders with unknown IDs can follow at any time, such as a triggered stop.
	SpawnsOrders bool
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

// Size is the largest accepted order for a symbol.
type Size struct {
	Symbol  string   `json:"symbol"`
	InMoney bool     `json:"in_money,omitempty"`
	Largest float64  `json:"largest"`
	Order   Evidence `json:"order"`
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
}

// Activity is what one node has seen of one identity within one minute of the clock. Without an identity, it has only Listed.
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

	LacksIDs     bool `json:"lacks_ids,omitempty"`
	SpawnsOrders bool `json:"spawns_orders,omitempty"`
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
	orders     int
	dropped    uint64
}

// NewCollector returns the collector of a node.
func NewCollector(node string) *Collector {
	return &Collector{node: node, activities: map[activityKey]*Activity{}}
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

// Add counts a request. It keeps no reference to r.
func (c *Collector) Add(r *Request) {
	seen, credential := Evidence{c.node, r.ID, r.Time}, r.Credential
	if r.ReadsSecret {
		credential = ""
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.activity(r.Identity, credential, r.Time)
	if a == nil {
		return
	}
	a.Requests.add(seen)
	a.addPlace(r, seen)
	a.LacksIDs, a.SpawnsOrders = a.LacksIDs || r.LacksIDs, a.SpawnsOrders || r.SpawnsOrders
	switch {
	case r.Outcome == Other:
	case r.Outcome == Refused:
		a.Refused.add(seen)
	case !r.ReadsSecret:
		c.addOrders(a, r, seen)
	case len(a.Secrets) < maxSecrets:
		put(&a.Secrets, r.Credential, seen)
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
	size := Size{o.Symbol, o.Qty == 0, max(o.Qty, 0), o.Evidence}
	if size.InMoney {
		size.Largest = o.Money
	}
	at := slices.IndexFunc(a.Sizes, func(s Size) bool { return s.Symbol == size.Symbol && s.InMoney == size.InMoney })
	if at < 0 && len(a.Sizes) < maxSymbols {
		a.Sizes = append(a.Sizes, size)
	} else if at >= 0 && size.Largest > a.Sizes[at].Largest {
		a.Sizes[at] = size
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
	for i := range orders {
		orders[i].ID, orders[i].Symbol = Shorten(orders[i].ID), Shorten(orders[i].Symbol)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for part := range slices.Chunk(slices.DeleteFunc(orders, func(o ListedOrder) bool { return o.ID == "" }), maxOrders) {
		if len(c.reviewed) < maxActivities {
			c.reviewed = append(c.reviewed, &Activity{Credential: credential, First: now, Listed: part})
		}
	}
}

// Take returns what was added since the last call.
func (c *Collector) Take() []*Activity {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := slices.AppendSeq(c.reviewed, maps.Values(c.activities))
	clear(c.activities)
	c.orders, c.reviewed = 0, nil
	return all
}

// Dropped returns how many requests the collector has left out because it was full.
func (c *Collector) Dropped() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dropped
}
