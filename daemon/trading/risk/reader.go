package risk

import (
	"context"
	"slices"

	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
)

func (c *Controls) newReaders() *reader.Readers {
	cfg := reader.Config{
		Open:        c.cfg.OpenAccount,
		Revision:    func(context.Context, credential.Handle) (uint64, error) { return 0, nil },
		ExitContext: ledger.ExitContext,
		Modes:       c.ledger, SawOpenOrders: c.sawOpenOrders, Clock: c.cfg.Clock, Logger: c.cfg.Logger,
	}
	if c.cfg.Keys != nil {
		cfg.Revision = c.cfg.Keys.Revision
	}
	return reader.New(cfg)
}

// Reader returns this node's reader of a credential's account.
func (c *Controls) Reader(of credential.Handle) *reader.Reader { return c.readers.Of(of) }

// MayHoldPosition reports whether this node knows of coins, positions or orders of a credential's bots. A futures entry that the node has
// ever sent counts too, and so does a recent cancellation.
func (c *Controls) MayHoldPosition(of credential.Handle) bool {
	return c.ledger.MayHoldPosition(of) || c.Reader(of).HasEntered()
}

// Holds reports whether there is a one-way futures position on a side. isFresh means that the exchange has just listed the symbol's positions.
func (c *Controls) Holds(of credential.Handle, name, side string, isFresh bool) bool {
	return c.Reader(of).Holds(name, side, isFresh, func() bool {
		return slices.ContainsFunc(c.ledger.Book(of).Exposures(), func(e book.Exposure) bool {
			return e.Kind == trade.Futures && e.Side == side && e.Symbol == name && e.Value.Sign() > 0
		})
	})
}
