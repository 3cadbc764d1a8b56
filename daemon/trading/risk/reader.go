package risk

import (
	"context"
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/ledger"
)

func (c *Controls) newReaders() *reader.Readers {
	cfg := reader.Config{
		Open:     c.cfg.OpenAccount,
		Revision: func(context.Context, credential.Handle) (uint64, error) { return 0, nil },
		ExitContext: func(ctx context.Context) (context.Context, context.CancelFunc) {
			return context.WithTimeout(ctx, longExitWait)
		},
		Modes: c.ledger, SawOpenOrders: c.sawOpenOrders, Clock: c.cfg.Clock, Logger: c.cfg.Logger,
	}
	if c.cfg.Keys != nil {
		cfg.Revision = c.cfg.Keys.Revision
	}
	return reader.New(cfg)
}

// Reader returns this node's reader of a credential's account.
func (c *Controls) Reader(of credential.Handle) *reader.Reader { return c.readers.Of(of) }

// openForLedger opens an account for one of the ledger's readings.
func (c *Controls) openForLedger(ctx context.Context, of credential.Handle) (ledger.Account, *broker.Profile, error) {
	opened, err := c.Reader(of).Open(ctx)
	if err != nil {
		return nil, nil, err
	}
	return opened.WithModesUpTo(c.ledger.Pace(of, opened.Profile).Modes), opened.Profile, nil
}

// MayHoldPosition reports whether this node knows of coins, positions or orders of a credential's bots. A futures entry that the node has
// ever sent counts too, and so does a recent cancellation.
func (c *Controls) MayHoldPosition(of credential.Handle) bool {
	return c.ledger.MayHoldPosition(of) || c.Reader(of).HasEntered()
}

// holds reports whether there is a one-way futures position on a side. isFresh means that the exchange has just listed the symbol's positions.
func (c *Controls) holds(of credential.Handle, name, side string, isFresh bool) bool {
	return c.Reader(of).Holds(name, side, isFresh, func() bool {
		exposures, _ := c.ledger.LastKnown(of)
		return slices.ContainsFunc(exposures, func(e ledger.Exposure) bool {
			return e.Kind == trade.Futures && e.Side == side && e.Symbol == name && e.Value.Sign() > 0
		})
	})
}
