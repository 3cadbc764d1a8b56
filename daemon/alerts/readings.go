package alerts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/alerts/watch/review"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

const (
	// followInterval is how often the leader looks at the readings of accounts. That costs no request.
	followInterval = 10 * time.Second
	// readingDelay is how late a reading can be although it succeeds.
	readingDelay = 20 * time.Second
	// dustShare is the share of a position limit up to which a bot's coins are no position. Rounding leaves such coins after a sale.
	dustShare = 0.005
	// liquidationPause is the shortest time between two searches for an account's liquidations.
	liquidationPause = 45 * time.Second
)

// followedAccount is what the leader has last seen of an account.
type followedAccount struct {
	positions []book.Position
	shrunk    account.Filter // since the last search for liquidations
	searched  time.Time

	inflow               money.Amount
	missing, unexplained []book.MissingCoins // the latter have no alert yet
	needsReview          bool                // money or coins have left, or the account is new and its outflows have no time
}

// note adds the positions in futures or margin that have lost a tenth of their value to a.shrunk.
func (a *followedAccount) note(positions []book.Position) {
	for _, before := range a.positions {
		var value money.Amount
		if at := slices.IndexFunc(positions, func(p book.Position) bool { return p.Slot == before.Slot }); at >= 0 {
			value = positions[at].Value
		}
		if before.Kind != trade.Spot && value.Float64() < 0.9*before.Value.Float64() && !slices.Contains(a.shrunk.Symbols, before.Symbol) {
			a.shrunk.Symbols, a.shrunk.Kinds = append(a.shrunk.Symbols, before.Symbol), append(a.shrunk.Kinds, before.Kind)
		}
	}
	a.positions = positions
}

// followReadings finds dead keys, liquidations and outflows before the next review does, and reports missing coins.
func (w *watcher) followReadings(ctx context.Context) error {
	w.step(ctx, stepTimeout, &w.followingFails, func(ctx context.Context) error {
		limits, err := w.trading.Risk.Limits.All(ctx)
		if err != nil {
			return err
		}
		var searches errgroup.Group
		searches.SetLimit(maxChecks)
		followed := map[credential.Handle]*followedAccount{}
		for i := range limits {
			of := limits[i].Credential
			if followed[of] != nil {
				continue
			}
			a := w.follow(ctx, of)
			if followed[of] = a; a.needsReview {
				a.needsReview = false
				searches.Go(func() error { return w.reviewNow(ctx, of) })
				continue
			}
			searches.Go(func() error { return w.reportMissing(ctx, of, a) })
			if now := w.node.Clock(); len(a.shrunk.Symbols) > 0 && now.Sub(a.searched).Abs() >= liquidationPause {
				in := a.shrunk
				a.shrunk, a.searched = account.Filter{}, now
				searches.Go(func() error { return w.reviewer.FindLiquidations(ctx, of, in) })
			}
		}
		w.followed = followed
		return searches.Wait()
	})
	return nil
}

func (w *watcher) follow(ctx context.Context, of credential.Handle) *followedAccount {
	a := w.followed[of]
	if a == nil {
		// The first review must take all outflows without a time for earlier ones. So it does not wait for its round.
		profile, err := w.credentials.Profile(ctx, of)
		a = &followedAccount{needsReview: err == nil && profile.Account.HasUndatedOutflows()}
	}
	status, err := w.trading.Risk.Accounts.Ledger().Status(ctx, of, false)
	if err != nil { // the ledger reports that itself
		return a
	}
	if w.isOverdue(&status) {
		w.keys.suspect(of)
	}
	a.note(status.Positions)
	a.needsReview = a.noteMissing(status.Missing, w.node.Clock()) || status.Inflow.Less(a.inflow) || a.needsReview
	a.inflow = status.Inflow
	return a
}

// isOverdue reports whether the readings of an account fail. With a loss limit, the leader reads it also while no bot trades.
func (w *watcher) isOverdue(status *ledger.Status) bool {
	return !status.LossSince.IsZero() && w.node.Clock().Sub(status.ReadAt) > max(status.Interval, timing.Idle)+readingDelay
}

// openAccount opens an account for one review. Some exchanges allow few requests for the modes.
func (w *watcher) openAccount(ctx context.Context, of credential.Handle) (account.Client, error) {
	client, err := w.trading.Orders.Account(ctx, of)
	return w.trading.Risk.Accounts.Reader(of).Attach(ctx, client, review.Interval), err
}

// checkReadings returns why an account's loss or its balances are not followed.
func (w *watcher) checkReadings(ctx context.Context, of credential.Handle, client account.Client) error {
	status, err := w.trading.Risk.Accounts.Ledger().Status(ctx, of, false)
	if err == nil && w.isOverdue(&status) {
		status, err = w.trading.Risk.Accounts.Ledger().Status(ctx, of, true)
	}
	if err == nil {
		err = status.Unread
	}
	if err != nil || !status.LacksBalances {
		return err
	}
	if _, err := client.Balances(ctx, nil); err != nil {
		return fmt.Errorf("balances: %w", err)
	}
	return nil
}

// holdsPosition reports whether a bot holds more than dust. An exchange does not say whose a position in futures is.
// The result is false for a model, whose silence means nothing: it waits for its person, and its agent ends with its client.
func (w *watcher) holdsPosition(ctx context.Context, bot, name string) bool {
	of, err := credential.ParseHandle(name)
	var who identity.Principal
	if err != nil || who.UnmarshalText([]byte(bot)) != nil {
		return false
	}
	known, exists := w.node.Identities.Lookup(who)
	mayHaveFutures := exists && known.State == registry.Enabled // those of a removed bot's account are its successor's
	var dust float64
	for _, l := range w.trading.Risk.Rules.LimitsOf(of) {
		if l.Identity == (identity.Principal{}) || l.Identity == who {
			dust = max(dust, l.MaxPosition.Float64()*dustShare)
		}
	}
	holds := func(refresh bool) bool {
		status, err := w.trading.Risk.Accounts.Ledger().Status(ctx, of, refresh)
		hasCoins := slices.ContainsFunc(status.Coins, func(c book.Coins) bool { return c.Qty.Sign() > 0 && c.Owner == who })
		isWorthIt := dust == 0 || slices.ContainsFunc(status.OfBots, func(p book.Position) bool { return p.Owner == who && p.Value.Float64() > dust })
		return err == nil && (hasCoins && isWorthIt || mayHaveFutures && slices.ContainsFunc(status.Positions, func(p book.Position) bool { return p.Kind != trade.Spot }))
	}
	isModel := exists && gateway.IsModel(known.Groups)
	return !isModel && holds(false) && holds(true) // a stop may have closed the position since the last reading
}
