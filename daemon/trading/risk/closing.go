package risk

import (
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/ledger"
	"warder/keystore/kv"
)

// Limits are the limits that apply to a bot, or to all bots of a credential.
type Limits []*Limit

// LimitsOfBots returns the limits that this node knows for an identity, as one entry. The zero identity stands for all bots: it gets the
// credential's limit, or without that an entry for each bot that has a limit of its own.
func (c *Controls) LimitsOfBots(of credential.Handle, who identity.Principal) (each []Limits, err error) {
	current := c.rules.Load()
	common := slices.Compact(current.limitsFor(&Request{Credential: of, Principal: who}))
	for scope, l := range current.limits {
		if scope.credential == of && who == (identity.Principal{}) && len(common) == 0 {
			each = append(each, Limits{l})
		}
	}
	if len(each) == 0 {
		each = []Limits{common}
	}
	return each, current.err
}

// AllowMarket reports whether the bots may trade in a kind of market.
func (all Limits) AllowMarket(kind trade.MarketKind) bool {
	return !slices.ContainsFunc(all, func(l *Limit) bool { return !l.allowsMarket(kind) })
}

// NameMarket reports whether the bots may trade in a kind of market, and an operator has said so.
func (all Limits) NameMarket(kind trade.MarketKind) bool {
	return all.AllowMarket(kind) && slices.ContainsFunc(all, func(l *Limit) bool { return len(l.Markets) > 0 })
}

// AllowSymbol reports whether the bots may trade a symbol in a kind of market.
func (all Limits) AllowSymbol(name string, kind trade.MarketKind) bool {
	return !slices.ContainsFunc(all, func(l *Limit) bool { _, isListed := l.find(name, kind); return len(l.Symbols) > 0 && !isListed })
}

// Symbols returns the symbols that the limits name.
func (all Limits) Symbols() (symbols []string) {
	for _, l := range all {
		symbols = sortedSet(symbols, l.Symbols)
	}
	return symbols
}

// AreDedicated reports whether all coins in the account are the bots'.
func (all Limits) AreDedicated() bool {
	return slices.ContainsFunc(all, func(l *Limit) bool { return l.Dedicated })
}

// LimitPositions reports whether the book counts the bots' entries.
func (all Limits) LimitPositions() bool { return slices.ContainsFunc(all, (*Limit).limitsPositions) }

// Price returns the price of a symbol's last trade at a credential's broker.
func (c *Controls) Price(ctx context.Context, of credential.Handle, market *trade.Market, symbol string) (money.Amount, error) {
	return c.cfg.Market.Price(c.withKey(ctx, of), market, symbol)
}

// ReserveClosingSale counts a sale of a bot's coins that the node sends itself. No halt or limit applies. In a shared account, the sale gets
// only confirmed coins: neither those in doubt nor what fees have taken. The caller must settle the ticket.
func (c *Controls) ReserveClosingSale(ctx context.Context, of credential.Handle, owner identity.Principal, sale *trade.OrderFacts, isDedicated bool) (*ledger.Ticket, error) {
	o := ledger.Order{Credential: of, Owner: owner, Facts: sale, Side: sale.Side}
	if isDedicated {
		return c.ledger.FollowCoveredSale(o), nil
	}
	o.IsLimited = true // so that the coins of a sale whose end stays unknown are reported
	return c.ledger.Sell(ctx, ledger.Sale{Order: o, IsAlone: c.cfg.Outage.IsSeparated(), IsClosing: true})
}

// HaltForClosing makes sure that entries in a scope stay halted until an operator resumes. It never weakens a halt.
func (c *Controls) HaltForClosing(ctx context.Context, h Halt) (Halt, error) {
	known, err := c.knownRules(ctx)
	if err != nil {
		return Halt{}, err
	}
	for _, stored := range known.halts {
		if stored.Scope.IsSame(h.Scope) && stored.ByAlert == "" {
			return stored, nil
		}
	}
	h.ReduceOnly = true
	return c.Halt(ctx, h)
}

// AllowExits makes the halt of exactly this scope reduce-only, without a moment in which entries pass.
func (c *Controls) AllowExits(ctx context.Context, scope Scope) (Halt, error) {
	if c.isRootAlone(ctx) {
		return c.resumeLocally(ctx, scope, true)
	}
	return c.changeHalt(ctx, scope, func(h *Halt) { h.ReduceOnly = true })
}

func (c *Controls) closesOnLoss(of credential.Handle) bool {
	l := c.rules.Load().limits[limitScope{credential: of}]
	return l != nil && l.CloseOnLoss
}

// IsClosingDue reports whether a halt waits for its positions to be closed, and its limit still asks for that.
func (c *Controls) IsClosingDue(h Halt) bool {
	return h.ClosingDue && c.closesOnLoss(credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential})
}

// NoteClosed notes that the positions are closed that a loss limit has asked to close with its halt at a time.
func (c *Controls) NoteClosed(ctx context.Context, scope Scope, at time.Time) error {
	_, err := c.changeHalt(ctx, scope, func(h *Halt) {
		if h.ClosingDue && h.At.Equal(at) {
			h.ClosingDue, h.Reason = false, FitReason(h.Reason+"; the positions were closed")
		}
	})
	return err
}

func (c *Controls) changeHalt(ctx context.Context, scope Scope, change func(*Halt)) (changed Halt, err error) {
	if err := c.mergeLocalHalts(ctx); err != nil {
		return changed, err
	}
	err = c.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		all, err := HaltsIn(tx)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(all, func(h Halt) bool { return h.Scope.IsSame(scope) })
		if at < 0 {
			return fmt.Errorf("%w: no halt has the scope: %s", ErrNotFound, scope)
		}
		changed = all[at]
		change(&changed)
		return putHalt(tx, changed)
	})
	c.reloadAndLog(ctx)
	return changed, err
}
