package closing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
)

// remainder is what is left of a position, with the means to put its exits back.
type remainder struct {
	*run
	*exits
	held account.Held
	account.Conditions
	left money.Amount
	// isExclusive means that no two orders may be for the same coins. Exits then get only the free ones, and whyTaken says what has the others.
	isExclusive bool
	free        money.Amount
	whyTaken    error // nil if only the exits that are back have them

	// list returns the symbol's open orders. isOwn selects those that belong to the position.
	list  func(context.Context) ([]account.Open, error)
	isOwn func(account.Open) bool
	place func(context.Context, broker.LeasedCall) (risk.Settlement, error)
}

var errPassed = errors.New("the price has passed its trigger, so a new order would wait for the wrong direction")

// putBack places the missing stops or the missing take-profits again, as far as the position needs them.
func (p *remainder) putBack(ctx context.Context, stops bool) {
	need := p.lacking(stops)
	for _, x := range filter(p.all, func(x *exit) bool { return x.isStop == stops }) {
		if x.state == back || x.state == stillOpen || x.state == unknown && !p.isExclusive {
			continue
		}
		wanted := x.rest
		if wanted.IsZero() || need.Less(wanted) {
			wanted = p.Floor(money.Max(money.Amount{}, need))
		}
		if wanted.IsZero() || wanted != x.rest && p.IsDust(wanted, p.Last) {
			x.state = needless
			continue
		}
		if x.state == needless {
			x.state = gone
		}
		qty := wanted
		if p.isExclusive && p.free.Less(wanted) {
			qty = p.Floor(p.free)
		}
		switch {
		case x.isFinal:
		case qty != wanted && p.IsDust(qty, p.Last) && p.whyTaken == nil:
			x.err, x.isFinal = errors.New("the exits that are back need the same coins"), true
		case qty != wanted && p.IsDust(qty, p.Last):
			x.err = p.whyTaken
		case p.replace(ctx, x, qty):
			need, p.free = need.Sub(qty), p.free.Sub(qty)
			if x.state == back && qty != wanted && !p.IsDust(wanted.Sub(qty), p.Last) {
				x.state, x.rest, x.wasSent, x.err = gone, wanted.Sub(qty), false, errors.New("other orders may sell the rest")
			}
		}
	}
	isUnknown := p.has(func(x *exit) bool { return x.isStop == stops && x.state == unknown && x.wasSent })
	if isUnknown && !p.review(ctx) && sleep(ctx, rateWindow) { // the earlier readings can have used up the exchange's rate
		p.review(ctx)
	}
}

// lacking returns the part of the position that no stop covers, or no take-profit.
func (p *remainder) lacking(stops bool) money.Amount {
	var placed, listed money.Amount
	for _, x := range filter(p.all, func(x *exit) bool { return x.isStop == stops }) {
		placed = placed.Add(x.covers)
		if x.state == stillOpen {
			placed = placed.Add(x.rest)
		}
	}
	for _, x := range filter(p.open, func(x *exit) bool { return x.isStop == stops }) {
		listed = listed.Add(x.rest)
	}
	return p.left.Sub(money.Max(placed, listed))
}

// replace places an exit again, and reports whether the exchange may have accepted it. A stop takes the other order of its pair along.
func (p *remainder) replace(ctx context.Context, x *exit, qty money.Amount) bool {
	for _, other := range filter(p.all, func(other *exit) bool { return x.isStop && !other.isStop && other.isMissing() }) {
		if call, isPair := p.account.PairReplacement(ctx, x.Open, other.Open, qty); isPair && p.send(ctx, call, qty, x, other) {
			return true
		}
	}
	call, err := p.account.Replacement(ctx, x.Open, qty)
	if err == nil {
		err = p.checkDirection(ctx, x)
	}
	if err != nil {
		x.err = err
		return false
	}
	return p.send(ctx, call, qty, x)
}

// send places the order for some exits, and reports whether the exchange may have accepted it.
func (p *remainder) send(ctx context.Context, call broker.LeasedCall, qty money.Amount, replaced ...*exit) bool {
	placed, err := p.place(ctx, call)
	if err == nil { // the price can have moved while the order was on its way
		err = p.checkDirection(ctx, replaced[0])
	}
	for _, x := range replaced {
		x.err = err
		switch {
		case isRefused(placed):
		case err == nil:
			x.state, x.covers = back, x.covers.Add(qty)
		default:
			x.state, x.wasSent, x.newID = unknown, true, placed.OrderID
		}
	}
	return !isRefused(placed)
}

// checkDirection returns an error unless an order that is placed now waits for the same move of the price as the exit did.
func (p *remainder) checkDirection(ctx context.Context, x *exit) error {
	if !x.derivesDirection {
		return nil
	}
	if x.when == trade.WhenUnknown {
		x.isFinal = true
		return errors.New("Warder had no price to tell whether it waited for a fall or a rise")
	}
	last, err := p.latestPrice(ctx, p.held)
	if err != nil {
		return fmt.Errorf("without a price, a new order could wait for the wrong direction: %w", err)
	}
	if trigger, _ := money.Parse(x.Trigger); directionOf(trigger, last) != x.when {
		return errPassed
	}
	return nil
}

// review compares the exits with the exchange's lists. Without an answer, it changes nothing.
func (p *remainder) review(ctx context.Context) (isAnswered bool) {
	orders, err := p.list(ctx)
	if err != nil {
		return false
	}
	for _, x := range filter(p.all, func(x *exit) bool { return x.state != back }) {
		at := slices.IndexFunc(orders, func(o account.Open) bool { return p.isReplacement(o, x) })
		switch {
		case slices.ContainsFunc(orders, x.Is):
			x.state = stillOpen
		case at >= 0:
			if p.confirm(ctx, x, orders[at]); x.state != back {
				orders = slices.Delete(orders, at, at+1)
			}
		case x.state != needless:
			x.state = gone
		}
	}
	p.open = nil
	for _, o := range filter(orders, p.isOwn) {
		p.open = append(p.open, p.classify(ctx, o, p.Last))
	}
	return true
}

// isReplacement reports whether an open order is the one that was sent for an exit. Not every order has a client ID.
func (p *remainder) isReplacement(o account.Open, x *exit) bool {
	isAlike := o.Side == x.Side && o.Price == x.Price && (o.Trigger == x.Trigger || x.isTrailing && o.MayBeStop())
	return x.wasSent && (o.ID == x.newID || isAlike && !slices.ContainsFunc(p.known, o.Is))
}

// confirm accepts a listed order as an exit's replacement. It cancels one that waits for the wrong direction.
func (p *remainder) confirm(ctx context.Context, x *exit, o account.Open) {
	x.state, x.err = unknown, nil
	if o.Trigger != "" { // otherwise it has fired
		x.err = p.checkDirection(ctx, x)
	}
	switch {
	case x.err == nil:
		x.state, x.covers, p.known = back, x.covers.Add(o.Qty), append(p.known, o)
	case errors.Is(x.err, errPassed):
		if left, _ := p.account.Cancel(ctx, []account.Open{o}); len(left) == 0 { // otherwise the next review tries again
			x.state = gone
		}
	}
}
