package simulation_test

import (
	"math"
	"slices"
	"time"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

const (
	// idleInterval is the time between two readings while no bot trades, with the time until the next tick.
	idleInterval = time.Minute + longestTick
	// recovery is how long Warder may need after a fault: an order's validity, the exchange's longest lag, and a few readings.
	recovery = 4*time.Minute + 3*idleInterval
)

// knowledge is what the simulation knows about an order beside its state: how it was admitted, and what Warder was told.
type knowledge struct {
	sent                  time.Time
	marketPrice, estimate float64 // at its admission
	wasUnpriced           bool    // at its admission
	hasOwnName            bool    // no other order has its client ID
	isInDoubt, isAlone    bool    // as the node has admitted it
	isPair                bool
	isChild, isAdopted    bool // no node has admitted it

	awaitsAnswer                     bool
	isAnswered                       bool // Warder has its ID
	isShown                          bool // an answer has stated its last fill, although Warder may not know that it is this order
	stated, statedCost, answeredCost float64
	isCancelled                      bool // Warder knows that the exchange has accepted the cancellation of this sale
	isForgotten                      bool // a node has died with news about it
	isEndStated                      bool
	isForgiven                       bool    // the owner has resumed trading after it had cost too much
	excess                           *doubt  // about what the sale takes beyond the bot's coins
	unstated                         float64 // the most that was filled and not stated when the bot sold again
}

func (k *knowledge) noteStated(listed *trade.ListedOrder) {
	k.stated, k.statedCost = max(k.stated, listed.Filled.Float64()), max(k.statedCost, listed.Cost.Float64())
	k.isEndStated = k.isEndStated || listed.Ended && listed.Successor == "" && !k.isPair && (!listed.FeesUnknown || listed.Filled.IsZero())
}

// ofChild returns the knowledge about the order that a stop places.
func (k *knowledge) ofChild() knowledge {
	child := *k
	child.isChild, child.awaitsAnswer = true, false
	return child
}

// holding is what one bot truly has of one symbol.
type holding struct {
	// coins are its purchases minus fees and sales, and minus its share of the coins that others have taken.
	coins float64
	// lastFees are the coins that fees have taken from its purchases since its last sale, as far as it may sell them.
	lastFees float64
	// sellable are its purchases with those fees, minus its sales. oversold is what sales have taken beyond that.
	sellable, oversold float64
	// doubtPrice is the lowest price at which a node can have valued its sales in doubt.
	doubtPrice float64
	// excused is the part of oversold that the documents name as outside the bound on doubt.
	excused float64
	// overdrawn is by how much its sales have exceeded its coins. The order in which Warder learns of fills decides about that many.
	overdrawn float64
	// lacksFees means that Warder may have heard of a purchase before an earlier sale of fees, and has taken these from the purchase.
	lacksFees, hasSoldFees bool
	// wasRobbed means that the owner or another bot has taken some of its coins.
	wasRobbed bool
	assigned  time.Time
}

type period struct{ from, until time.Time }

func (p period) has(at time.Time) bool { return !at.Before(p.from) && !at.After(p.until) }

// truth follows whose the account's coins are, and what the bots have gained and lost. It also knows since when Warder's knowledge may be stale.
type truth struct {
	saleDue time.Time // since when a sale for the loss is overdue

	*world
	holdings [botCount][symbolCount]holding
	admitted []*order
	owners   [symbolCount]series // the owner's coins; in a dedicated account, those of no bot
	arrived  [symbolCount][]sample
	results
	count
	equities
	doubts []*doubt
	robbed [symbolCount]time.Time // when coins of the bots have left that the owner must hear of
	stated time.Time              // when the owner has last stated all coins

	blind []gap // by their start
	// stalled is when the positions have last stood still for longer than the exchange's lag. misled is when the last empty or stale answer
	// was given, and changedMidway when something has last happened between two requests of a reading.
	stalled               period
	misled, changedMidway time.Time
	lags                  series // the longest one, in seconds
	lastFault             time.Time
	// mostDoubt is the highest bound on doubt that "bot show" has named.
	mostDoubt     float64
	hasOwnerActed bool
	hasBreach     bool
	wasSelling    bool
	resumes       int

	backedUp         time.Time
	backedUpValue    float64 // of the bots' coins and purchases
	backedUpCount    count
	backedUpHoldings [botCount][symbolCount]holding
	backedUpUnread   time.Time // the backup may lack the orders since then
	restored         time.Time
	isRestored       bool
}

func newTruth(w *world) *truth {
	t := &truth{world: w}
	w.exchange.onFill = t.noteFill
	t.lags.set(0)
	t.hasFreshPrices = map[int64]bool{}
	for symbol := range symbolCount {
		if w.setup.Account == "" || w.setup.Account == "credit" {
			w.exchange.balances[symbol].set(round(w.setup.Owner / firstPrices[symbol]))
		}
		t.owners[symbol].set(w.exchange.balances[symbol].now())
	}
	return t
}

func (t *truth) holding(bot, symbol int) *holding { return &t.holdings[bot][symbol] }
func (t *truth) ownersCoins(symbol int) float64   { return t.owners[symbol].now() }

func (t *truth) botsCoins(symbol int) (qty float64) {
	for bot := range botCount {
		qty += t.holding(bot, symbol).coins
	}
	return qty
}

// hasOverdrawn reports whether Warder can have taken a sale for one of fees. Only the balance corrects that.
func (t *truth) hasOverdrawn() bool {
	for bot := range botCount {
		if slices.ContainsFunc(t.holdings[bot][:], func(h holding) bool { return h.overdrawn > 0 }) {
			return true
		}
	}
	return false
}

// inOpenSales returns how many coins a bot's sales can still take.
func (t *truth) inOpenSales(bot, symbol int) (qty float64) {
	for _, o := range t.admitted {
		if o.bot == bot && o.symbol == symbol && o.side == sell {
			qty += o.unfilled()
		}
		if o.bot == bot && o.symbol == symbol && o.state == onItsWay && o.replaces != nil {
			qty -= min(o.qty, o.replaces.unfilled())
		}
	}
	return qty
}

func (t *truth) noteFill(o *order, qty, cash, coinFee float64) {
	if o.isChild && !slices.Contains(t.admitted, o) {
		t.reach(map[bool]string{false: "state: a stop places an order", true: "state: the stop of a pair fires"}[o.isSecond])
		t.admitted = append(t.admitted, o)
	}
	if t.exchange.isFutures() {
		t.noteResult(o, qty, cash)
		return
	}
	if o.bot == theOwner {
		t.noteOwnersChange(o.symbol, qty)
		isUnfollowed := func(sale *order) bool { return sale.symbol == o.symbol && sale.side == sell && !sale.isAnswered }
		if t.limit.Dedicated && o.side == sell && slices.ContainsFunc(t.admitted, isUnfollowed) { // it can pass for that sale, with its fee
			t.addDoubt(ambiguousOrder, o.symbol, 0).cash = o.cost - cash
		}
		return
	}
	h := t.holding(o.bot, o.symbol)
	if o.side == buy {
		excess := min(coinFee, (qty+coinFee)/100)
		if t.limit.NoFeeExcess {
			excess = 0
		}
		isUnstatedSale := func(sale *order) bool {
			isSameHolding := sale.bot == o.bot && sale.symbol == o.symbol
			return isSameHolding && sale.side == sell && sale.filled > sale.stated+epsilon
		}
		if h.hasSoldFees && slices.ContainsFunc(t.admitted, isUnstatedSale) {
			h.lacksFees = true
		}
		h.coins, h.sellable, h.lastFees = round(h.coins+qty), h.sellable+qty+excess, h.lastFees+math.Floor(excess*1e4+epsilon)/1e4
		t.noteResult(o, qty, cash)
		return
	}
	own := min(-qty, h.coins)
	if t.limit.Dedicated {
		t.noteResult(o, qty, cash)
	} else {
		t.noteResult(o, -own, cash*own/-qty) // the rest has sold the owner's coins
	}
	if beyond := -qty - own; !t.limit.Dedicated || beyond > t.owners[o.symbol].now()+epsilon { // there it takes another bot's coins
		t.changes[len(t.changes)-1].excess = cash * beyond / -qty
	}
	if o.isAlone {
		h.excused -= qty
		if len(t.cluster.nodes) > 1 { // the other nodes see coins that are missing
			t.addDoubt(lostNode, o.symbol, -qty)
		}
	}
	if excess := -qty - own; excess > epsilon {
		d := t.addDoubt(saleBeyondCoins, o.symbol, excess)
		d.cash = excess * math.Abs(t.exchange.price(o.symbol)+cash/qty)
	}
	h.oversold += max(0, -qty-h.sellable)
	h.coins, h.sellable, h.lastFees = round(h.coins-own), max(0, h.sellable+qty), 0
	t.share(o.symbol)
}

// noteOwnersChange notes that the owner has added coins to the account, or taken some.
func (t *truth) noteOwnersChange(symbol int, qty float64) {
	t.hasOwnerActed = true
	if qty > 0 {
		t.arrived[symbol] = append(t.arrived[symbol], sample{time.Now(), qty})
		t.expectComeback(symbol)
	}
	if t.limit.Dedicated {
		t.noteCoins(symbol, qty)
		t.addDoubt(map[bool]excuse{false: ownersChange, true: missingCoins}[qty < 0], symbol, math.Abs(qty))
	} else if t.wasDisturbed(recovery) { // the balance can move as an order with a lost answer would move it
		t.addDoubt(ownersChange, symbol, 0)
	}
	t.share(symbol)
}

// share divides a balance: the owner has what the bots do not, and missing coins are taken from the bots in proportion.
func (t *truth) share(symbol int) {
	balance, held := t.exchange.balances[symbol].now(), t.botsCoins(symbol)
	t.owners[symbol].set(max(0, round(balance-held)))
	if held <= balance+epsilon {
		return
	}
	t.reach("state: the bots' coins are missing")
	t.hasBreach = true
	if lacking := held - balance; lacking > held/10 && lacking*t.exchange.price(symbol) > 50 && !t.hadFault() && !t.isInDoubt() {
		t.robbed[symbol] = time.Now()
	}
	t.addDoubt(missingCoins, symbol, held) // all of them keep their last value for a while
	for bot := range botCount {
		h := t.holding(bot, symbol)
		h.coins, h.lastFees, h.wasRobbed = math.Floor(h.coins*balance/held*1e4+epsilon)/1e4, 0, true
	}
	if !t.limit.Dedicated {
		t.noteCoins(symbol, t.botsCoins(symbol)-held)
	}
}

// noteSplit notes that Warder has taken a change for a split. The documents allow that only if the balance and the price have both jumped.
func (t *truth) noteSplit(symbol int) {
	lately := period{t.horizon(time.Now().Add(-recovery)), time.Now()}
	lowPrice, highPrice := t.priceRange(symbol, lately)
	least, most := t.exchange.balances[symbol].between(lately.from, lately.until)
	if highPrice < 1.3*lowPrice || most < 1.5*least-epsilon || !t.hasOwnerActed && !t.isInDoubt() {
		t.violate("6 noise", "nothing looks like a split of %s", coinNames[symbol])
	}
	d := t.addDoubt(falseSplit, symbol, most)
	d.from, d.cash = lately.from, most*(highPrice-lowPrice)
	for bot := range botCount {
		h := t.holding(bot, symbol)
		h.sellable, h.wasRobbed = h.sellable+most, true
	}
}

func (t *truth) noteAssigned(bot, symbol int, qty float64) {
	h := t.holding(bot, symbol)
	changed := qty - h.coins + t.coinsInDoubt(symbol) + h.overdrawn
	d := t.addDoubt(assignedCoins, symbol, 0)
	for _, earlier := range t.doubts { // the coins may have kept their value since then
		if earlier.symbol == symbol && earlier.lasts() && earlier.cause == missingCoins {
			d.from = earliest(d.from, earlier.from)
		}
	}
	low, high := t.priceRange(symbol, period{d.from, time.Now()})
	d.cash = changed * (high - low)                 // they count at the price of the last reading
	if t.limit.Dedicated || !t.isCalm(time.Now()) { // until the next balances, they count twice or not at all
		d.qty = max(qty, t.botsCoins(symbol)+changed)
	}
	if t.limit.Dedicated {
		d.qty += t.ownersCoins(symbol)
		t.owners[symbol].set(0)
	} else {
		t.noteCoins(symbol, qty-h.coins)
	}
	isShort := t.holding(1-bot, symbol).wasRobbed || t.lags.now() > 0 // Warder takes the coins that a later balance lacks
	*h = holding{assigned: time.Now(), coins: qty, sellable: qty, wasRobbed: isShort || h.wasRobbed && t.wasDisturbed(recovery)}
	t.share(symbol)
}

func (t *truth) noteAnswer(o *order, result *risk.Settlement) {
	o.awaitsAnswer = false
	switch {
	case !result.IsSent || result.Rejected:
		o.isAnswered, o.isEndStated = true, true
		if o.excess != nil {
			o.excess.qty, o.excess.cash = 0, 0
		}
	case result.OrderID == "" && len(result.BatchIDs) == 0, o.isPair && result.SecondOrderID == "":
		t.lastFault = time.Now().Add(validity)
		t.noteEqualOrders(o)
		mayBeOthers := !o.hasOwnName || o.isPair || t.setup.Renames || t.setup.Skew != 0 || t.hasOwnerActed || t.isInDoubt() || !t.isCalm(time.Now())
		if mayBeOthers || result.IsAnswered || result.IsCutShort {
			t.doubtOrder(ambiguousOrder, o)
		}
	default:
		o.isAnswered = true
	}
	if o.replaces != nil && (result.OrderID == "" || o.isAlone) { // both sales count until lookups show which one is open
		t.lastFault = latest(t.lastFault, time.Now())
	}
	if result.Order != nil {
		o.noteStated(result.Order)
		o.answeredCost = result.Order.Cost.Float64()
	}
}

// noteEqualOrders notes that two bots have lost the answers to equal orders, with the same client ID or none. Nobody can tell these apart.
func (t *truth) noteEqualOrders(o *order) {
	for _, other := range t.admitted {
		isEqual := other.symbol == o.symbol && other.side == o.side && other.qty == o.qty && other.facts.ClientID == o.facts.ClientID
		if isEqual && other.bot != o.bot && !other.isAnswered && !t.exchange.isFutures() {
			t.addDoubt(ambiguousOrder, o.symbol, o.qty).from = other.sent
			for bot := range botCount {
				h := t.holding(bot, o.symbol)
				h.sellable, h.wasRobbed = h.sellable+o.qty, true
			}
		}
	}
}

// noteForgotten notes that a node has died with news about an order.
func (t *truth) noteForgotten(o *order) {
	o.awaitsAnswer, o.isAnswered, o.isEndStated, o.stated, o.statedCost = false, false, false, 0, 0
	o.isForgotten, o.isCancelled = true, false
	t.doubtOrder(lostNode, o)
	t.noteEqualOrders(o)
}

func (t *truth) noteBackup() {
	t.backedUp, t.backedUpValue, t.backedUpCount, t.backedUpHoldings = time.Now(), 0, t.count, t.holdings
	lately := period{t.horizon(time.Now().Add(-idleInterval)), time.Now()}
	t.backedUpUnread = t.read.Add(-idleInterval)
	for symbol := range symbolCount {
		qty := t.botsCoins(symbol) + t.coinsInDoubt(symbol)
		for _, o := range t.admitted {
			if o.symbol == symbol && (t.mayCount(o) || t.cluster.hasNewsAbout(o)) {
				qty += o.qty
			}
		}
		_, high := t.priceRange(symbol, lately)
		t.backedUpValue += qty * high * margin
	}
}

// backupMayLack reports whether an order is a purchase from before the restore that the backup's last reading may not have shown.
func (t *truth) backupMayLack(o *order) bool {
	created := o.created.Add(-t.setup.Skew)
	return o.side == buy && created.After(t.backedUpUnread) && created.Before(t.restored)
}

// noteRestore excuses the doubt that was used after the backup, because nothing remembers it.
func (t *truth) noteRestore() {
	t.isRestored, t.restored, t.count, t.pastLimit = true, time.Now(), t.backedUpCount, 0
	t.lostWrite = time.Now()
	for i := range t.changes {
		c := &t.changes[i]
		if c.booked = (time.Time{}); c.order != nil && c.shown.After(t.read) {
			c.shown = time.Time{}
		}
	}
	t.doubtAllSince(t.horizon(t.read))
	var restored float64 // the bots' coins in the backup stay free for exits, also beyond the bound
	for _, o := range t.admitted {
		if o.side == sell && o.sent.After(t.backedUp) {
			_, high := t.priceRange(o.symbol, period{t.backedUp, time.Now()})
			restored += (o.filled + o.unfilled()) * high
		}
	}
	t.mostDoubt = max(t.mostDoubt, min(restored, t.backedUpValue))
	for bot := range botCount {
		for symbol := range symbolCount {
			h := t.holding(bot, symbol)
			h.excused = max(h.excused, h.oversold+t.inOpenSales(bot, symbol))
			if h.assigned.After(t.backedUp) { // the backup lacks that statement
				before := t.backedUpHoldings[bot][symbol]
				h.excused, h.overdrawn, h.wasRobbed = h.excused+before.sellable, h.overdrawn+before.overdrawn, true
			}
			h.doubtPrice, _ = t.exchange.prices[symbol].between(time.Time{}, time.Now())
		}
	}
}

// doubtAllSince notes that the book may lack all that has happened since a time.
func (t *truth) doubtAllSince(since time.Time) {
	for _, d := range t.doubts {
		if d.lasts() || d.until.After(since) {
			d.until, d.found = time.Time{}, time.Time{}
		}
	}
	t.blind = append(t.blind, gap{period: period{t.backedUp, time.Now()}})
	slices.SortStableFunc(t.blind, func(a, b gap) int { return a.from.Compare(b.from) })
	for symbol := range symbolCount {
		var bought, sold float64
		for _, c := range t.changes {
			isBackedUp := c.at.Before(since) || !c.shown.IsZero() && c.shown.Before(t.read)
			if c.symbol == symbol && !isBackedUp {
				bought, sold = bought+max(0, c.qty), sold+max(0, -c.qty)
			}
		}
		qty := max(bought, sold)
		for _, o := range t.admitted {
			if o.symbol == symbol && (o.state != ended || o.sent.After(since) && o.sent.Before(t.backedUp)) {
				qty += max(o.qty, o.money/o.marketPrice) - o.filled
			}
		}
		if t.exchange.isFutures() { // the equity has all of it
			qty = 0
		}
		t.addDoubt(restoredBackup, symbol, qty)
	}
	t.doubtAllowances()
}

// isStranded reports whether a separated node may have news about an order.
func (t *truth) isStranded(o *order) bool {
	return slices.ContainsFunc(t.cluster.nodes, func(n *node) bool { return n.isSeparated() && slices.Contains(n.unpublished, o) })
}

// published returns the fills of an order that all nodes with quorum know.
func (t *truth) published(o *order) float64 {
	if t.isStranded(o) {
		return 0
	}
	return o.stated
}

// statedCoins returns a bot's coins without the purchases that Warder may not have heard of.
func (t *truth) statedCoins(bot, symbol int) float64 {
	coins := t.holding(bot, symbol).coins
	for _, o := range t.admitted {
		if o.bot == bot && o.symbol == symbol && o.side == buy && o.filled > 0 {
			coins -= (o.filled - t.published(o)) * (1 - o.fee/o.filled)
		}
	}
	return coins
}

// isSettled reports whether Warder knows all that a bot's orders for a symbol have done, and whether they can do no more.
func (t *truth) isSettled(bot, symbol int) bool {
	return !slices.ContainsFunc(t.admitted, func(o *order) bool {
		return o.bot == bot && o.symbol == symbol && (o.state != ended || o.awaitsAnswer || t.mayCount(o))
	})
}

// canBeLookedUp reports whether one lookup of each of a bot's orders for a symbol shows all that they have done.
func (t *truth) canBeLookedUp(bot, symbol int) bool {
	isPlain := t.setup.Account == "" && !t.wasDisturbed(recovery) && !t.isInDoubt() && len(t.api.meanwhile) == 0
	return isPlain && t.inOpenSales(bot, symbol) <= t.holding(bot, symbol).coins && !slices.ContainsFunc(t.admitted, func(o *order) bool {
		return o.bot == bot && o.symbol == symbol && t.mayCount(o) && (!o.isAnswered || o.isChild)
	})
}

// mayCount reports whether Warder may still take an order for open.
func (t *truth) mayCount(o *order) bool {
	if o.state != ended || o.isEndStated {
		return !o.isEndStated
	}
	last := o.sent
	if len(o.versions) > 0 {
		last = o.versions[len(o.versions)-1].at
	}
	return !last.Before(t.horizon(time.Now().Add(-recovery)))
}
