package ledger

import (
	"context"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/journal"
	"warder/keystore/kv"
)

func (d *day) reading() journal.Reading {
	return journal.Reading{At: d.Last.At, Equity: d.Last.Worth, Loss: d.Loss, Since: d.Began}
}

// noteNewFill notes for the journal what the broker's state of an order adds to the fills that the order has.
func (r *record) noteNewFill(o *order, state *trade.ListedOrder, now time.Time) {
	f := journal.Fill{Seen: now, Owner: o.Owner, Symbol: o.Symbol, Kind: o.Kind, Side: o.Side, Qty: state.Filled.Sub(o.Filled), OrderID: o.ID}
	if o.Kind == trade.Spot || state.QtyInCoins {
		f.Cost = rest(state.Cost, o.Cost)
	}
	if f.Qty.Sign() > 0 && (state.Side == "" || state.Side == o.Side) { // an order of unknown side has a ticket for each side
		r.newFills = append(r.newFills, f)
	}
}

// noteUnfollowedSale notes for the journal that a listed sale has taken some of a bot's coins.
func (r *record) noteUnfollowedSale(c *coins, sale *trade.ListedOrder, sold money.Amount, now time.Time) {
	part := trade.ListedOrder{Filled: sold, Cost: scale(sale.Cost, sold, sale.Filled)}
	r.noteNewFill(&order{ID: sale.ID, place: place{Slot: Slot{c.Owner, c.Symbol, trade.Spot, sell}}}, &part, now)
}

// Results is an account's part of the journal.
type Results struct {
	Days   []journal.Day
	Points []journal.Point
	// HasLossLimit means that Warder reads the equity.
	HasLossLimit bool
	HasJournal   bool // see [journal.IsEnabled]
}

// Results returns an account's equity and daily results, up to its last reading.
func (l *Ledger) Results(ctx context.Context, of credential.Handle) (results Results, err error) {
	needs := l.cfg.Needs(of)
	results.HasLossLimit = needs != nil && !needs.MaxLoss.IsZero()
	err = l.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		r, _, err := readRecord(tx, of)
		if results.HasJournal = journal.IsEnabled(tx); err == nil {
			results.Days, results.Points, err = journal.Results(tx, of, r.Day.reading(), l.cfg.Clock())
		}
		return err
	})
	return results, err
}

// Fills is [journal.Fills]. hasJournal is [journal.IsEnabled].
func (l *Ledger) Fills(ctx context.Context, of credential.Handle, owner identity.Principal) (fills []journal.Fill, hasJournal bool, err error) {
	err = l.cfg.DB.View(ctx, func(tx *kv.Tx) (err error) {
		hasJournal = journal.IsEnabled(tx)
		fills, err = journal.Fills(tx, of, owner, l.cfg.Clock())
		return err
	})
	return fills, hasJournal, err
}

// WholeLossHistory returns [Status.LossHistory], after the journal's samples from before this node has started.
func (l *Ledger) WholeLossHistory(ctx context.Context, of credential.Handle, s *Status) (samples []Sample, err error) {
	if len(s.LossHistory) == 0 {
		return nil, nil
	}
	first := s.LossHistory[0].At
	err = l.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		samples = nil
		for _, r := range journal.CountSoFar(tx, of, journal.Reading{At: first, Since: s.LossSince}) {
			if r.At.Before(first.Truncate(time.Minute)) {
				samples = append(samples, Sample{r.At, r.Loss})
			}
		}
		return nil
	})
	return slices.Concat(samples, s.LossHistory), err
}
