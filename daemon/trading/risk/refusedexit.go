package risk

import (
	"errors"
	"fmt"
	"slices"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// ExcessSaleError refuses a spot sale of more coins than the bot has.
type ExcessSaleError struct {
	error
	Free money.Amount // the bot's coins that no open order sells
}

func (e ExcessSaleError) Unwrap() error { return e.error }

// explainRefusal marks a refusal that will pass by itself, and says why an order that may be meant as an exit has counted as an entry.
func (a *admission) explainRefusal(err error) error {
	isByRule := errors.Is(err, ErrLimit) || errors.Is(err, ErrHalted)
	if _, isPassing := errors.AsType[PassingError](err); !isByRule || isPassing {
		return err
	}
	isFullyHalted := slices.ContainsFunc(a.rules.last().halts, func(h Halt) bool {
		return !h.ReduceOnly && h.check(&a.request, a.orders) != nil
	})
	for i := range a.orders {
		switch o, p := &a.orders[i], a.request.Profile; {
		case o.Effect != trade.Increases || isFullyHalted:
		case o.awaitsExchange():
			return PassingError{err}
		case o.notOwn != nil && o.notOwn.Unread == nil && !o.Amends:
			return ExcessSaleError{err, money.Max(o.notOwn.Own.Sub(o.notOwn.InOpenSales), money.Amount{})}
		case o.lacksPrice:
			return fmt.Errorf("%w; --no-market-orders or a policy forbids market exits, so the amendment of a stop-limit must state both its price and its trigger", err)
		case slices.Contains(p.NoExits, o.Kind) && slices.ContainsFunc(a.limits, func(l *Limit) bool { return slices.Contains(l.Markets, o.Kind) }):
			return fmt.Errorf("%w; --markets allows %s, where Warder recognizes no exit at %s", err, o.Kind, p.Title)
		case a.isStopThatIgnoresExitFlag(o):
			return fmt.Errorf("%w; at %s, reduceOnly does not make this type of order an exit; send a stop-loss order, in ccxt with stopLossPrice",
				err, p.Title)
		case o.isUnknownAmendment():
			return fmt.Errorf("%w; instead of amending it, cancel the order and place a new one", err)
		}
	}
	return err
}

// isUnknownAmendment reports whether the order changes one for futures or margin that Warder has not found in a list.
func (o *order) isUnknownAmendment() bool { return o.Amends && o.Kind != trade.Spot && o.List == "" }

// awaitsExchange reports whether a spot sale may prove to be the bot's, once the exchange has described the bot's other orders.
func (o *order) awaitsExchange() bool {
	e := o.notOwn
	return e != nil && (e.Unread != nil || !e.InUnknownSales.IsZero())
}

// isStopThatIgnoresExitFlag reports whether a futures stop opposes a position, but is an entry even with the flag for exits.
func (a *admission) isStopThatIgnoresExitFlag(o *order) bool {
	if o.Trigger == "" || o.IsHedged || len(o.Attached) > 0 {
		return false
	}
	if !a.accounts.isOnClosingSide(&a.request) {
		return false
	}
	flagged, ok := a.request.WithExitFlag()
	return !ok || slices.ContainsFunc(flagged.Orders, isUnmarked)
}
