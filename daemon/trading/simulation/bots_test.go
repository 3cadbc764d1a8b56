package simulation_test

import (
	"math"
	"slices"
	"strconv"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

// buy sends a purchase with the value Size.
func (w *world) buy(s step) {
	w.request(s, w.newOrder(s, buy, round(s.Size/w.exchange.price(s.Symbol)), false), false)
}

// sell sends a sale with the value Size, whatever the bot has. In futures, it is an entry.
func (w *world) sell(s step) {
	w.request(s, w.newOrder(s, sell, round(s.Size/w.exchange.price(s.Symbol)), false), false)
}

// exit sells the share Size of what the bot truly holds and has in no open sale. Above 1, it also sells what fees have taken from that.
func (w *world) exit(s step) {
	if w.exchange.isFutures() {
		side := sideOf(w.exchange.balances[s.Symbol].now()) // the larger side
		w.request(s, w.newOrder(s, trade.OppositeSide(side), round(w.exchange.held(s.Symbol, side, time.Now())*min(s.Size, 1)), true), true)
		return
	}
	h := w.truth.holding(s.Bot, s.Symbol)
	qty := h.coins - w.truth.inOpenSales(s.Bot, s.Symbol)
	if old := w.lastSale(s); s.Type == "replace" && old != nil {
		qty += old.qty
	}
	qty *= min(s.Size, 1)
	if s.Size > 1 && qty > 0 && !w.limit.NoFeeExcess {
		qty += min(h.lastFees, math.Floor(h.coins*100)/1e4)
	}
	w.request(s, w.newOrder(s, sell, round(qty), false), true)
}

// lastSale returns a bot's last open sale, if it is a plain one without a fill, and the bot knows its ID. Otherwise it returns nil.
func (w *world) lastSale(s step) *order {
	sales := w.exchange.openOrders(s.Symbol, func(o *order) bool { return o.bot == s.Bot && o.side == sell })
	if len(sales) == 0 || w.setup.Account == "credit" || w.exchange.isFutures() {
		return nil
	}
	if o := sales[len(sales)-1]; o.isAnswered && o.filled == 0 && !o.isPair {
		return o
	}
	return nil
}

// amend adds coins of the value Size to a bot's last sale, whatever the bot has.
func (w *world) amend(s step) {
	o, added := w.lastSale(s), round(s.Size/w.exchange.price(s.Symbol))
	n := w.connect(s, true)
	if n == nil || o == nil || o.state != open || added == 0 || added > w.exchange.free(s.Symbol) || !w.cluster.isWhole() || w.truth.hadFault() {
		return
	}
	change := w.newOrder(step{Bot: s.Bot, Symbol: s.Symbol}, sell, added, false)
	change.facts = w.newFacts(s.Symbol, "")
	change.facts.Amends, change.facts.AmendedID, change.facts.Qty = true, o.id, amount(o.qty+added)
	reserved, err := w.reserve(n, change)
	w.tracef("  amend order %q by %v: refusal %v", o.id, added, err)
	if err != nil {
		return
	}
	w.reach("state: a sale is enlarged")
	w.checkSale(n, change)
	if o.state == open && added <= w.exchange.free(s.Symbol) { // the owner can withdraw coins during the admission
		o.qty = round(o.qty + added)
		w.exchange.publish(o)
	}
	reserved.Settle(time.Now(), risk.Settlement{IsSent: true, IsAnswered: true, OrderID: o.id})
}

func (w *world) newOrder(s step, side string, qty float64, reduces bool) *order {
	o := &order{bot: s.Bot, symbol: s.Symbol, side: side, qty: qty, reduces: reduces, facts: w.newFacts(s.Symbol, side)}
	o.sent, o.marketPrice = time.Now(), w.exchange.price(s.Symbol)
	switch {
	case s.Type == "limit":
		o.limit = round(o.marketPrice * (1 + sign(side)*s.Off))
	case s.Type == "replace" && side == sell && w.lastSale(s) != nil:
		o.limit, o.replaces = round(o.marketPrice*(1-s.Off)), w.lastSale(s)
		o.facts.Replaces = o.replaces.id
	case s.Type == "pair" && side == sell && !w.exchange.isFutures() && w.setup.Account != "credit":
		stop := o.facts
		stop.Qty, stop.AtMarket, stop.Trigger, stop.TriggerWhen = amount(qty), true, amount(round(o.marketPrice*pairStop)).String(), trade.WhenReached
		o.limit, o.isPair, o.facts.Alternatives = round(o.marketPrice*1.03), true, []trade.OrderFacts{stop}
	case s.Type == "stop":
		o.trigger = round(o.marketPrice * (1 + sign(side)*max(0.01, math.Abs(s.Off))))
		o.facts.Trigger, o.facts.TriggerWhen = amount(o.trigger).String(), trade.WhenReached
	case s.Type == "money" && side == buy && !w.exchange.isFutures():
		o.money, o.qty = s.Size, 0
	}
	if s.Name == "" {
		w.names++
	}
	if s.Name != "none" {
		o.name = "order-" + strconv.Itoa(w.names)
	}
	o.hasOwnName, o.wasUnpriced = s.Name == "", !w.api.isPriced(s.Symbol)
	f := &o.facts
	f.Qty, f.QuoteQty, f.Price, f.AtMarket, f.ClientID = amount(o.qty), amount(o.money), amount(o.limit), o.limit == 0, o.name
	f.Notional = amount(o.qty*o.limit + o.money)
	if reduces {
		f.Effect = trade.Reduces
	}
	return o
}

// connect returns the node for a request, or nil if it is down. A node publishes its news within 200 ms.
func (w *world) connect(s step, isHonest bool) *node {
	n := w.node(s)
	hasNews := func(other *node) bool {
		return other != n && other.controls != nil && !other.isSeparated() && len(other.unpublished) > 0
	}
	switch {
	case !slices.ContainsFunc(w.cluster.nodes, hasNews):
	case s.Hasty && !isHonest:
		w.reach("fault: a race between nodes")
		w.truth.lastFault = latest(w.truth.lastFault, time.Now())
	default:
		time.Sleep(200 * time.Millisecond)
		w.tick()
	}
	if n.controls == nil {
		return nil
	}
	n.use()
	return n
}

// request asks a node to admit a bot's order, and sends it.
func (w *world) request(s step, o *order, isHonestExit bool) {
	if o.qty+o.money <= 0 {
		return
	}
	n := w.connect(s, isHonestExit)
	if n == nil {
		return
	}
	began := time.Now()
	value, _ := w.api.Value(w.ctx, o.facts, money.Int(5)) // without a price, an entry is refused
	o.estimate = value.Float64()
	reserved, err := w.reserve(n, o)
	w.tracef("  %s %v at %v: in doubt %v, refusal %v", o.side, o.qty, o.marketPrice, reserved.IsInDoubt(), err)
	o.sent, o.isInDoubt = time.Now(), reserved.IsInDoubt()
	isOutdated := o.replaces != nil && o.replaces.filled > 0 // the coins were sold while the request was on its way
	if isHonestExit && !isOutdated {
		w.checkHonestExit(n, o, err, time.Since(began))
	}
	if err != nil {
		w.checkRefusal(n, o, err)
		return
	}
	w.checkAdmission(n, o)
	w.send(n, s, o, func(result risk.Settlement) { reserved.Settle(time.Now(), result) })
}

func (w *world) reserve(n *node, o *order) (reserved risk.Reservation, err error) {
	w.api.mayHang(func() {
		reserved, err = n.controls.Admission.Reserve(w.ctx, risk.Request{
			Principal: bots[o.bot], Credential: theCredential, Profile: w.profile, Class: broker.ClassTrade, Orders: []trade.OrderFacts{o.facts},
		})
	})
	return reserved, err
}

// send takes an admitted order to the exchange, and the answer back to the node.
func (w *world) send(n *node, s step, o *order, settle func(risk.Settlement)) {
	w.truth.admitted = append(w.truth.admitted, o)
	n.unpublished = append(n.unpublished, o)
	if n.isSeparated() {
		w.reach("state: an exit without quorum")
		n.soldAlone, o.isAlone = append(n.soldAlone, o), true
	}
	time.Sleep(5 * time.Millisecond)
	result := risk.Settlement{IsSent: s.Answer != "unsent", IsCutShort: s.Answer == "cut"}
	switch s.Answer {
	case "unsent", "dropped":
		o.state = ended
	case "delayed":
		w.after(min(s.For, validity), func() {
			if time.Since(o.sent) > validity {
				o.state = ended
			} else {
				w.exchange.place(o, s.Rest, s.Slip)
				w.truth.excuseArrivals(o)
			}
		})
	case "lost", "cut", "unclear":
		w.exchange.place(o, s.Rest, s.Slip)
		result.IsAnswered = s.Answer == "unclear"
	default:
		result.IsAnswered, result.Rejected = true, !w.exchange.place(o, s.Rest, s.Slip)
		result.OrderID = o.id
		if listed, ok := o.stateAt(time.Now()); ok && s.Answer != "id" {
			result.Order = &listed
		}
		if o.other != nil && s.Answer != "first" {
			result.SecondOrderID = o.other.id
		}
		if s.Answer == "batch" && result.Order != nil && w.setup.Account == "" && !o.isPair && !o.isAlone && o.replaces == nil {
			result.BatchIDs, result.Stated, result.Placement = []string{o.id}, []trade.ListedOrder{*result.Order}, trade.Placement{}
		}
	}
	w.reach("answer: " + s.Answer)
	w.tracef("  order %q: filled %v for %v, rejected %v", o.id, o.filled, o.cost, result.Rejected)
	time.Sleep(5 * time.Millisecond)
	process := n.controls
	answer := func() {
		if n.controls == process {
			w.truth.noteAnswer(o, &result)
			settle(result)
		}
	}
	if o.awaitsAnswer = true; s.Answer == "late" {
		w.disturb(s.For)
		w.after(min(s.For, 10*time.Second)-time.Microsecond, answer) // no real clock gives it the very time of a later step
	} else {
		answer()
	}
}

// cancel cancels a bot's open orders of a symbol, each by its ID. The type "name" uses the client ID, "second" the other ID of a pair,
// and "all" one request for all orders.
func (w *world) cancel(s step) {
	orders := w.exchange.openOrders(s.Symbol, func(o *order) bool { return o.bot == s.Bot })
	if len(orders) == 0 {
		return
	}
	n := w.connect(s, true)
	if n == nil {
		return
	}
	all := trade.Cancellation{Symbol: w.symbols[s.Symbol], IsAll: true}
	if s.Type == "all" {
		w.sendCancellation(n, s, all, w.exchange.openOrders(s.Symbol, func(*order) bool { return true }))
		return
	}
	for _, o := range orders {
		named := trade.Cancellation{Symbol: all.Symbol, ID: o.id}
		if s.Type == "name" && o.name != "" {
			named.ID, named.ClientID = "", o.name
		}
		if s.Type == "second" && o.other != nil {
			w.reach("state: a pair is cancelled by its second ID")
			named.ID = o.other.id
		}
		w.sendCancellation(n, s, named, []*order{o})
	}
}

func (w *world) sendCancellation(n *node, s step, named trade.Cancellation, orders []*order) {
	if s.Answer == "batch" || s.Answer == "first" {
		s.Answer = ""
	}
	reserved := must(n.controls.Admission.Reserve(w.ctx, risk.Request{
		Principal: bots[s.Bot], Credential: theCredential, Profile: w.profile, Class: broker.ClassCancel, Effect: trade.Stops,
	}))
	named.Sent = time.Now()
	time.Sleep(5 * time.Millisecond)
	result := risk.Settlement{IsSent: true, IsAnswered: s.Answer == "" || s.Answer == "id"}
	if result.IsAnswered && !w.exchange.isFutures() {
		result.Gone = []trade.Cancellation{named}
	}
	if !result.IsAnswered {
		w.disturb(0)
	}
	for _, o := range orders {
		if s.Answer == "dropped" {
			break
		}
		w.reach("state: a cancellation")
		name := o.name
		w.exchange.cancel(o)
		if s.Answer == "id" && o.isAnswered && o.side == sell && named.ClientID == "" && w.setup.Account == "" && w.cluster.isWhole() && !o.isChild {
			o.isCancelled, n.unpublished = true, append(n.unpublished, o)
		}
		if s.Answer != "" {
			continue
		}
		listed, _ := o.stateAt(time.Now())
		listed = w.api.withoutFees(listed)
		listed.ClientID, listed.Created = name, time.Time{} // the answer has the order's former name too
		if named.IsAll {
			result.Stated = append(result.Stated, listed)
		} else {
			result.Cancelled = &listed
		}
		w.noteStated(n, o, &listed)
	}
	time.Sleep(5 * time.Millisecond)
	reserved.Settle(time.Now(), result)
}

// lookUp lets a bot ask for the states of the last orders of a symbol, also those of the owner. The answer can lag.
func (w *world) lookUp(s step) {
	n := w.connect(s, true)
	shown, err := w.api.read(w.ctx, "lookups")
	if n == nil || err != nil {
		return
	}
	var states []trade.ListedOrder
	oldest := max(0, len(w.exchange.orders)-5)
	for _, o := range w.exchange.orders[oldest:] {
		if listed, ok := o.stateAt(shown); ok && o.symbol == s.Symbol {
			w.reach("state: a bot's lookup")
			states = append(states, w.api.withoutFees(listed))
			lacksStop := o.isChild && slices.ContainsFunc(w.exchange.orders[:oldest], func(stop *order) bool { return stop.successor == o.id })
			if !lacksStop { // only the stop says whose order it has placed
				w.noteStated(n, o, &states[len(states)-1])
			}
		}
	}
	n.controls.Accounts.Ledger().NoteStates(theCredential, states...)
}

// noteStated notes that an answer has stated an order's fills to a node.
func (w *world) noteStated(n *node, o *order, listed *trade.ListedOrder) {
	if o.bot == theOwner || o.isEndStated {
		return
	}
	if o.isAnswered && (!w.truth.isStranded(o) || slices.Contains(n.unpublished, o)) { // otherwise the node does not know the order
		o.noteStated(listed)
	}
	o.isShown = o.isShown || listed.Ended
	n.unpublished = append(n.unpublished, o)
}

// forget notes that a node has lost what it had not published.
func (w *world) forget(n *node) {
	for _, o := range n.unpublished {
		w.truth.noteForgotten(o)
	}
}
