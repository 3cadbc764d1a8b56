package risk

import (
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/money"
)

// This file has the causes of refusals that have a remedy of their own.

// One of these ends the refusal of a sale for more coins than the bot has.
var (
	ErrClosedByWarder = problem.Internal("Warder has closed this trade, so delete it in the bot")
	ErrLacksCoins     = problem.Internal("`warder bot list` has the next step")
)

// SymbolError means that a limit does not allow an order's symbol.
type SymbolError struct{ Symbol string }

func (e SymbolError) Error() string { return "the symbol " + e.Symbol + " is not allowed" }

// LeverageError means that a request sets a higher leverage than a limit allows.
type LeverageError struct{ Max, Wanted money.Amount }

func (e LeverageError) Error() string {
	return fmt.Sprintf("the leverage may be at most %s, and the request sets %s", e.Max, e.Wanted)
}

// whyNotOwnCoins says why a spot sale is not one of the bot's own coins.
func (o *order) whyNotOwnCoins() error {
	switch e := o.notOwn; {
	case e == nil:
		return errors.New("the order must state a quantity of coins, unless an operator sets --dedicated-account")
	case e.Unread != nil:
		return fmt.Errorf("it has %s of %s for certain, of which open orders sell %s, and Warder cannot read its other orders: %s",
			e.Own, o.Symbol, e.InOpenSales, e.Unread.Error())
	case !e.Own.Less(o.Qty) && e.Own.Sub(e.InUnknownSales).Less(o.Qty):
		return fmt.Errorf("it has %s of %s after fees, of which open orders sell %s, counting %s in sales of unknown outcome; "+
			"unless the exchange lists these sales, their coins are free in about %s",
			e.Own, o.Symbol, e.InOpenSales, e.InUnknownSales, e.UnknownFor.Truncate(time.Second)+time.Second)
	case !e.Own.Less(o.Qty):
		return fmt.Errorf("it has %s of %s after fees, of which open orders sell %s; cancel these orders first, also a stop-loss",
			e.Own, o.Symbol, e.InOpenSales)
	default:
		cause := ErrLacksCoins
		if e.IsClosed && e.Own.Add(e.Own).Less(o.Qty) {
			cause = ErrClosedByWarder
		}
		return fmt.Errorf("it has %s of %s after fees, of which open orders sell %s, and this order sells %s; %w",
			e.Own, o.Symbol, e.InOpenSales, o.Qty, cause)
	}
}
