package risk

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/market"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Accounts is what this node knows about the credentials' accounts at their exchanges: prices, positions, coins and orders.
type Accounts struct {
	db           *kv.DB
	rules        *Rulebook
	market       Market
	fetchWithKey func(ctx context.Context, of credential.Handle, url string) ([]byte, time.Time, error)
	clock        func() time.Time
	ledger       *ledger.Ledger
	readers      *reader.Readers
	exits        recentExits

	mu       sync.Mutex
	traded   map[credential.Handle][]traded // guarded by mu; only appended to
	unstored map[credential.Handle]bool     // guarded by mu; the cluster may lack some of traded
}

// newAccounts returns accounts whose losses lead to halts, and whose ended orders are reported to resting.
func newAccounts(cfg *Config, rules *Rulebook, halts *HaltStore, resting *restingOrders) *Accounts {
	a := &Accounts{
		db: cfg.DB, rules: rules, market: cfg.Market, fetchWithKey: cfg.FetchWithKey, clock: cfg.Clock,
		traded: map[credential.Handle][]traded{}, unstored: map[credential.Handle]bool{},
	}
	a.ledger = ledger.New(ledger.Config{
		DB: cfg.DB, Reader: a.Reader, Prices: cfg.Market, WithKey: a.withKey, Keys: cfg.Keys, Outage: cfg.Outage,
		Needs: func(of credential.Handle) *snapshot.Needs { return rules.last().needs[of] },
		Halt:  halts.haltForLoss, IsResumed: isResumed, NoteEnded: resting.noteEnded,
		IsLeader: cfg.IsLeader, Clock: cfg.Clock, Logger: cfg.Logger,
	})
	readers := reader.Config{
		Open: cfg.OpenAccount, ExitContext: ledger.ExitContext, Modes: a.ledger, Clock: cfg.Clock, Logger: cfg.Logger,
		Revision:      func(context.Context, credential.Handle) (uint64, error) { return 0, nil },
		SawOpenOrders: func(credential.Handle, []trade.ListedOrder) {},
	}
	if cfg.Keys != nil {
		readers.Revision = cfg.Keys.Revision
	}
	if cfg.Watcher != nil {
		readers.SawOpenOrders = cfg.Watcher.SawOpenOrders
	}
	a.readers = reader.New(readers)
	return a
}

// publishTraded tells the cluster in which symbols bots have traded, until ctx ends, and then once more.
func (a *Accounts) publishTraded(ctx context.Context) {
	idle := time.Tick(timing.Unused)
	for {
		select {
		case <-ctx.Done():
			a.storeTraded(context.WithoutCancel(ctx))
			return
		case <-idle:
			a.storeTraded(ctx)
		}
	}
}

// findAmendedExits asks the broker about the orders that a refused request changes, and reports whether it has learned of an exit.
func (a *Accounts) findAmendedExits(ctx context.Context, r *Request) (hasLearned bool) {
	for i := range r.Orders {
		o := &r.Orders[i]
		if o.AmendedID == "" {
			continue
		}
		if _, isKnown := a.Reader(r.Credential).AmendedExit(o); !isKnown {
			a.refreshExits(ctx, r.Credential, o, false)
			if _, hasLearned = a.Reader(r.Credential).AmendedExit(o); !hasLearned {
				return false
			}
		}
	}
	return hasLearned
}

// FindOrder returns the ID of the order that a request names by its client ID, or "". It asks the broker first, because bots reuse those.
func (a *Accounts) FindOrder(ctx context.Context, of credential.Handle, change *trade.OrderFacts, clientID string) string {
	a.refreshExits(ctx, of, change, a.Reader(of).ExitID(change.Symbol, clientID) != "")
	return a.Reader(of).OrderID(change.Symbol, clientID)
}

func (a *Accounts) refreshExits(ctx context.Context, of credential.Handle, change *trade.OrderFacts, isKnown bool) {
	var kinds []trade.MarketKind
	if change.Kind == trade.Futures {
		kinds = []trade.MarketKind{trade.Futures}
	}
	a.Reader(of).RefreshExits(ctx, change.Symbol, kinds, isKnown)
}

// Price returns the price of a symbol's last trade at a credential's broker.
func (a *Accounts) Price(ctx context.Context, of credential.Handle, market *trade.Market, symbol string) (money.Amount, error) {
	return a.market.Price(a.withKey(ctx, of), market, symbol)
}

// ReserveClosingSale counts a sale of a bot's coins that the node sends itself. No halt or limit applies. In a shared account, the sale
// gets only confirmed coins: neither those in doubt nor what fees have taken. The caller must settle the ticket.
func (a *Accounts) ReserveClosingSale(
	ctx context.Context, of credential.Handle, owner identity.Principal, sale *trade.OrderFacts, isDedicated bool,
) (*ledger.Ticket, error) {
	o := ledger.Order{Credential: of, Owner: owner, Facts: sale, Side: sale.Side}
	if isDedicated {
		return a.ledger.FollowCoveredSale(o), nil
	}
	o.IsLimited = true // so that the coins of a sale whose end stays unknown are reported
	return a.ledger.Sell(ctx, ledger.Sale{Order: o, IsAlone: a.rules.outage.IsSeparated(), IsClosing: true})
}

// withKey returns a context in which the market can read prices with a credential's key.
func (a *Accounts) withKey(ctx context.Context, of credential.Handle) context.Context {
	return market.WithSignedFetch(ctx, of, func(ctx context.Context, url string) ([]byte, time.Time, error) {
		return a.fetchWithKey(ctx, of, url)
	})
}

// NewDirectory returns a directory of the symbols at a credential's broker.
func (a *Accounts) NewDirectory(of credential.Handle) *market.Directory {
	return a.market.NewDirectory(func(ctx context.Context, url string) ([]byte, time.Time, error) {
		return a.fetchWithKey(ctx, of, url)
	})
}

// Ledger returns the records of positions, losses and the bots' own coins.
func (a *Accounts) Ledger() *ledger.Ledger { return a.ledger }

// Reader returns this node's reader of a credential's account.
func (a *Accounts) Reader(of credential.Handle) *reader.Reader { return a.readers.Of(of) }

// MayHoldPosition reports whether this node knows of coins, positions or orders of a credential's bots. A futures entry that the node has
// ever sent counts too, and so does a recent cancellation.
func (a *Accounts) MayHoldPosition(of credential.Handle) bool {
	return a.ledger.MayHoldPosition(of) || a.Reader(of).HasEntered()
}

// Holds reports whether there is a one-way futures position on a side. isFresh means that the exchange has just listed the symbol's
// positions.
func (a *Accounts) Holds(of credential.Handle, name, side string, isFresh bool) bool {
	return a.Reader(of).Holds(name, side, isFresh, func() bool {
		return slices.ContainsFunc(a.ledger.Book(of).Exposures(), func(e book.Exposure) bool {
			return e.Kind == trade.Futures && e.Side == side && e.Symbol == name && e.Value.Sign() > 0
		})
	})
}

// Forget deletes what is known of the account of a deleted credential.
func (a *Accounts) Forget(ctx context.Context, of credential.Handle) error {
	a.readers.Forget(of)
	a.mu.Lock()
	delete(a.traded, of)
	a.mu.Unlock()
	return errors.Join(a.ledger.Forget(ctx, of), a.db.Update(ctx, func(tx *kv.Tx) error {
		found, err := kvjson.Find(tx, tradedKey(of), new([]traded))
		if found {
			tx.Delete(tradedKey(of))
		}
		return err
	}))
}

// Worth returns the value of an order's quantity at the last price of a credential's broker.
func (a *Accounts) Worth(ctx context.Context, of credential.Handle, o trade.OrderFacts) (money.Amount, error) {
	return a.market.Worth(a.withKey(ctx, of), o)
}
