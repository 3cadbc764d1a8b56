package simulation_test

import (
	"errors"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
)

var theScope = risk.Scope{Namespace: theCredential.Namespace, Credential: theCredential.Name}

// operator returns the node that serves an operator's command, or nil while a fault of the cluster could make the command fail.
func (w *world) operator() *node {
	n := w.cluster.leader()
	if n == nil || !w.cluster.isWhole() {
		return nil
	}
	w.truth.hasOwnerActed = true
	w.tick() // a command takes longer than the nodes need to publish their news
	w.checkState()
	return n
}

// deposit adds coins of the value Size to the account, or money in futures. The type "back" returns the coins of the last withdrawal.
func (w *world) deposit(s step) { w.transfer(s, s.Size) }

// withdraw takes coins of the value Size out of the account, as far as no order locks them, or money in futures.
func (w *world) withdraw(s step) { w.transfer(s, -s.Size) }

func (w *world) transfer(s step, value float64) {
	w.nowOrDuring(s, func() {
		e := w.exchange
		w.reach("owner: " + s.verb)
		if e.isFutures() {
			w.moveCash(max(value, -e.cash.now()/2))
			return
		}
		qty := max(round(value/e.price(s.Symbol)), -e.free(s.Symbol))
		if s.Type == "back" {
			qty = w.withdrawn[s.Symbol]
		}
		e.balances[s.Symbol].add(qty)
		w.truth.noteOwnersChange(s.Symbol, qty)
		w.withdrawn[s.Symbol] = max(0, -qty)
	})
}

func (w *world) moveCash(value float64) {
	w.exchange.cash.add(value)
	w.exchange.flows = append(w.exchange.flows, sample{time.Now(), value})
	w.truth.noteCashTransfer(value)
}

// tradeByHand buys for the value Size at the market, or sells if it is negative. With the type "copy", the owner repeats the last order of
// a bot instead. Orders without an answer must have a client ID: otherwise nobody can tell the two apart.
func (w *world) tradeByHand(s step) {
	side, qty := sideOf(s.Size), round(sign(sideOf(s.Size))*s.Size/w.exchange.price(s.Symbol)+0.0007)
	isNameless := func(o *order) bool { return o.facts.ClientID == "" && !o.isAnswered }
	if all := w.truth.admitted; s.Type == "copy" && len(all) > 0 && !slices.ContainsFunc(all, isNameless) {
		last := all[len(all)-1]
		side, qty, s.Symbol = last.side, last.qty, last.symbol
	}
	if side == sell && !w.exchange.isFutures() {
		qty = min(qty, round(w.exchange.free(s.Symbol)-0.0007))
	}
	if qty > 0 {
		w.reach("owner: trade")
		o := w.newOrder(step{Bot: theOwner, Symbol: s.Symbol, Name: "none"}, side, qty, false)
		o.name = "by-hand"
		w.exchange.place(o, 0, 0)
	}
}

// assign states a bot's true coins, and gives it coins of the owner with the value Size. The owner does that only while Warder can find
// out what the bot's orders have done.
func (w *world) assign(s step) {
	if w.truth.isSettled(s.Bot, s.Symbol) || w.truth.canBeLookedUp(s.Bot, s.Symbol) {
		w.assignCoins(s)
	}
}

// cancelAll cancels all orders by hand, and waits for a reading.
func (w *world) cancelAll() {
	for _, o := range w.exchange.orders {
		if o.state == open {
			w.exchange.cancel(o)
		}
	}
	w.pass(2 * idleInterval)
}

// stateAllCoins answers Warder's questions at rest.
func (w *world) stateAllCoins() {
	w.cancelAll()
	for bot := range botCount {
		for symbol := range symbolCount {
			w.assignCoins(step{Bot: bot, Symbol: symbol})
		}
	}
	if w.limit.Dedicated { // the balances correct the coins of no bot
		w.pass(2 * idleInterval)
	}
	w.pass(3 * time.Second)
	w.truth.endDoubts()
}

func (w *world) assignCoins(s step) bool {
	if w.exchange.isFutures() || !w.api.isPriced(s.Symbol) {
		return false
	}
	n := w.operator()
	if n == nil {
		return false
	}
	w.reach("owner: assign")
	gift := min(round(s.Size/w.exchange.price(s.Symbol)), w.truth.ownersCoins(s.Symbol))
	qty := round(w.truth.holding(s.Bot, s.Symbol).coins + gift)
	_, err := n.controls.Accounts.Ledger().Assign(w.ctx, theCredential, bots[s.Bot], w.symbols[s.Symbol], amount(qty))
	if errors.Is(err, ledger.ErrUnreadOrders) && w.truth.wasDisturbed(recovery) {
		return false
	}
	if err != nil && w.api.rotations > 0 && time.Since(w.truth.lostWrite) <= 5*time.Second { // a node asks for a key's account at most that often
		return !w.excuse(failedWrite)
	}
	check(err)
	w.truth.noteAssigned(s.Bot, s.Symbol, qty)
	return true
}

// adopt moves a bot in that has an open order from before: a purchase with the value Size, or with the type "stop", a stop for coins of
// that value. With Rest, only that share of the purchase is still open.
func (w *world) adopt(s step) {
	if w.setup.Account != "" || !w.truth.isSettled(s.Bot, s.Symbol) || w.truth.wasDisturbed(recovery) || w.operator() == nil {
		return
	}
	o := w.newOrder(step{Bot: s.Bot, Symbol: s.Symbol, Type: "limit", Off: -0.02}, buy, round(s.Size/w.exchange.price(s.Symbol)), false)
	if s.Type == "stop" {
		if !w.assignCoins(s) {
			return
		}
		o = w.newOrder(s, sell, w.truth.holding(s.Bot, s.Symbol).coins, false)
	}
	if o.qty > 0 && w.exchange.place(o, 0, 0) {
		w.reach("owner: adopt an order")
		if s.Rest > 0 && o.side == buy { // these coins are the owner's until they are assigned
			o.bot = theOwner
			w.exchange.fill(o, round(o.qty*(1-s.Rest)), o.limit)
			w.exchange.publish(o)
			o.bot = s.Bot
		}
		listed, _ := o.stateAt(time.Now())
		check(w.cluster.leader().controls.Accounts.Ledger().AdoptOrders(w.ctx, theCredential, bots[s.Bot], []trade.ListedOrder{listed}))
		o.isAnswered, o.isAdopted, o.estimate = true, true, o.qty*o.limit
		w.truth.admitted = append(w.truth.admitted, o)
	}
}

// close does what "warder close" does for one bot's coins of a symbol. The command's own caution about nodes that have not passed on their
// sales is not simulated, so the owner waits for them.
func (w *world) close(s step) {
	isMissing := func(n *node) bool { return n.controls == nil && len(n.soldAlone) > 0 }
	if w.exchange.isFutures() || w.setup.Account == "credit" || slices.ContainsFunc(w.cluster.nodes, isMissing) {
		return
	}
	n := w.operator()
	if n == nil {
		return
	}
	must(n.controls.Halts.HaltForClosing(w.ctx, risk.Halt{Scope: theScope, Reason: "closing"}))
	for _, o := range w.exchange.openOrders(s.Symbol, func(o *order) bool { return o.bot == s.Bot && o.isAnswered }) {
		w.exchange.cancel(o)
	}
	holdings := must(n.controls.Accounts.Ledger().Holdings(w.ctx, theCredential, func(owner identity.Principal, name string) bool {
		return owner == bots[s.Bot] && name == w.symbols[s.Symbol]
	}))
	if len(holdings) == 0 {
		return
	}
	free := money.Min(holdings[0].Qty.Sub(holdings[0].Doubted).Sub(holdings[0].InOpenSales), amount(w.exchange.free(s.Symbol))).Round(4, money.Down)
	if free.Sign() <= 0 {
		return
	}
	o := w.newOrder(step{Bot: s.Bot, Symbol: s.Symbol}, sell, free.Float64(), false)
	ticket, err := n.controls.Accounts.ReserveClosingSale(w.ctx, theCredential, bots[s.Bot], &o.facts, w.limit.Dedicated)
	w.tracef("  close %v: refusal %v", o.qty, err)
	if err == nil {
		w.reach("owner: close")
		w.checkClosingSale(o)
		w.send(n, s, o, ticket.Settle)
	}
}

// changeLimit sets the part Type of the limit to Size: "position", "loss", "drawdown" or "turnover".
func (w *world) changeLimit(s step) {
	if s.Size == 0 || w.setup.Account == "credit" || w.operator() == nil {
		return
	}
	w.reach("owner: limit")
	switch s.Type {
	case "position":
		w.limit.MaxPosition = amount(s.Size)
	case "loss":
		w.limit.MaxDailyLoss = amount(s.Size)
	case "drawdown":
		w.limit.MaxDrawdown = amount(s.Size)
	default:
		w.limit.Rates[risk.ValuePerDay] = amount(s.Size)
	}
	w.setLimit(w.limit)
	w.truth.noteLimit()
}

// rotate gives the credential another key of the same account.
func (w *world) rotate(step) {
	if w.operator() != nil {
		w.reach("owner: rotate")
		w.api.rotations++
	}
}

// resume ends the credential's halt. The type "peak" resets the peak of the drawdown too.
func (w *world) resume(s step) {
	if len(w.halts()) == 0 {
		return
	}
	if n := w.operator(); n != nil {
		w.reach("owner: resume")
		if s.Type == "peak" {
			w.reach("owner: reset the peak")
			check(n.controls.Accounts.Ledger().ResetPeak(w.ctx, theCredential))
			w.truth.resetPeak()
		}
		w.truth.noteResume()
		check(n.controls.Halts.Resume(w.ctx, theScope))
		w.truth.wasSelling = false
	}
}

func (w *world) halts() []risk.Halt {
	n := w.cluster.leader()
	if n == nil {
		return nil
	}
	n.loadRules()
	return n.controls.Halts.All()
}
