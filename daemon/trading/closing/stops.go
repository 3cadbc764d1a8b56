package closing

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
)

const (
	// retryPause is the time between two attempts to put a stop back.
	retryPause = 5 * time.Second
	// longestRetry exceeds the time for which the ledger searches for a sale of unknown outcome.
	longestRetry = 5 * time.Minute
)

// putBack places the cancelled stops again, for the coins that are left. If that is not possible yet, the node keeps trying. A stop must wait
// for a sale of unknown outcome: if both were filled, one would sell the owner's coins.
func (c *coins) putBack(ctx context.Context, stops []account.Open) {
	slices.SortStableFunc(stops, func(a, b account.Open) int { // a stop-loss comes before a take-profit
		first, _ := money.Parse(a.Trigger)
		second, _ := money.Parse(b.Trigger)
		return first.Cmp(second)
	})
	if stops = c.placeStops(ctx, stops); len(stops) == 0 {
		return
	}
	later := *c
	later.Notes = nil
	select {
	case c.jobs <- func(ctx context.Context) { later.keepPuttingBack(ctx, stops) }:
		c.isRetried = true
		c.notef("the node keeps trying to put the stop back for %d minutes; see the alert lost-stop", longestRetry/time.Minute)
	default:
	}
}

// placeStops returns the stops for which a later attempt can succeed.
func (c *coins) placeStops(ctx context.Context, stops []account.Open) (pending []account.Open) {
	free := c.free(c.Left)
	mayBecomeFree := !c.holding.InDoubt.IsZero() || c.holding.Unread != nil || c.holding.HasOrders() && len(c.orders) == 0
	for _, stop := range stops {
		qty := c.lot.Floor(money.Min(stop.Qty.Sub(stop.Filled), free))
		if c.lot.IsDust(qty, money.Amount{}) && c.account.CanPutBack(stop) {
			if mayBecomeFree {
				c.noteStop(&c.Item, stop, errors.New("another order may have sold the coins"))
				pending = append(pending, stop)
			}
			continue
		}
		call, err := c.account.StopOrder(ctx, stop, qty)
		if err == nil {
			var placed risk.Settlement
			if placed, err = c.place(ctx, call, false); err == nil || c.isCovered() && !isRefused(placed) {
				free = free.Sub(qty)
			} else { // the ledger prevents a second stop for the same coins
				pending = append(pending, stop)
			}
		}
		c.noteStop(&c.Item, stop, err)
	}
	return pending
}

// keepPuttingBack repeats placeStops while the coins are there and entries are halted. After a resume, the bot's coins can be new ones.
func (c *coins) keepPuttingBack(ctx context.Context, stops []account.Open) {
	ctx, cancel := context.WithTimeout(ctx, longestRetry)
	defer cancel()
	isHalted := func(h risk.Halt) bool { return h.Scope.IsSame(c.Scope) }
	for len(stops) > 0 && sleep(ctx, retryPause) && slices.ContainsFunc(c.cfg.Controls.Halts(), isHalted) {
		end, err := c.takeTurn(ctx, c.Credential)
		if err != nil {
			break
		}
		c.refresh(ctx, 1)
		if c.Notes, c.Left = nil, c.amount(ctx); c.isDust(c.Left) {
			stops = nil
		} else if !c.holding.HasOrders() || !c.holding.InDoubt.IsZero() || c.holding.Unread != nil || len(c.orders) > 0 {
			stops = c.placeStops(ctx, stops)
		}
		end()
	}
	if len(stops) > 0 && !c.holding.HasOrders() || !c.holding.InDoubt.IsZero() {
		c.cfg.Logger.Error("a position has lost its stop, because it could not be closed", "credential", c.Credential, "symbol", c.Symbol, "notes", c.Notes)
		c.reportLostStop(&c.Item, false)
		return
	}
	c.cfg.Logger.Info("a position that could not be closed has an exit again, or is gone", "credential", c.Credential, "symbol", c.Symbol, "notes", c.Notes)
}
