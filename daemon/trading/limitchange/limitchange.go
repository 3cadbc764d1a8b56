// Package limitchange says what it means to replace one trading limit by another. A change of a field loosens unless [comparisons] says
// when it is safe. TestNeutralChangesOfLimitsLoosenNothing in package risk compares the result with what a node admits.
package limitchange

import (
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/limitfield"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// Change replaces a limit. Before is the zero value for a new one. Both must know their pairs: see [risk.Limit.WithPairs].
type Change struct {
	Before, After *risk.Limit
	IsNew         bool
	// Others are the further limits of the credential.
	Others risk.Limits
	// Profile is that of the credential, or nil if it is unknown.
	Profile *broker.Profile
	// MayHavePositions is false if no bot can have traded yet.
	MayHavePositions bool
	// Book has the account's positions and orders, or is nil.
	Book *book.Book
}

// In returns the change that storing a limit would make.
func In(tx *kv.Tx, after risk.Limit, profile *broker.Profile) (Change, error) {
	c := Change{Before: &risk.Limit{}, After: new(after.WithPairs()), IsNew: true, Profile: profile}
	all, err := risk.LimitsIn(tx, after.Credential)
	for i := range all {
		if all[i].Identity == after.Identity {
			c.Before, c.IsNew = &all[i], false
		} else {
			c.Others = append(c.Others, &all[i])
		}
	}
	c.Book, _ = ledger.BookIn(tx, after.Credential) // a damaged record must not prevent a tighter limit, and admits no entries
	return c, err
}

// HasActiveWorkload reports whether a namespace has an enabled workload whose key may be valid.
func HasActiveWorkload(tx *kv.Tx, namespace identity.Name) (bool, error) {
	workloads, err := registry.ListTx(tx, namespace, identity.Workload)
	return slices.ContainsFunc(workloads, func(w registry.Identity) bool {
		key, hasKey := w.NewestKey()
		return w.State == registry.Enabled && hasKey && (key.Estimated || key.Ends.After(time.Now()))
	}), err
}

// Effects returns what the change loosens and interrupts.
func (c Change) Effects() effect.List {
	r := &report{Change: c}
	if c.After.Observe && !c.Before.Observe && !c.IsNew {
		r.add(effect.Loosens("the limit is no longer enforced").ToAccept())
	}
	if c.makesDedicated() {
		dedicated := effect.Loosens("the bots may sell all coins of the account")
		dedicated.NeedsAcceptance = !c.IsNew && !c.Before.Dedicated
		r.add(dedicated)
	}
	r.compareFields()
	if c.IsNew || slices.ContainsFunc(limitfield.All, c.changes) {
		r.compareTogether()
	}
	if c.dropsPositions() && !c.wasIdle() {
		r.add(effect.Loosens("no longer counts some open positions or orders, which makes room for further entries").WhileTrading())
	}
	if len(r.removedBounds) > 0 {
		r.add(effect.Loosens("removes %s", strings.Join(r.removedBounds, ", ")).ToAccept())
	}
	if len(r.removedAids) > 0 {
		r.add(effect.Interrupts("removes %s", strings.Join(r.removedAids, ", ")).ToAccept())
	}
	if tightened := c.tightenedForExits(); len(tightened) > 0 && (!c.IsNew || c.MayHavePositions) {
		r.add(effect.Interrupts("can refuse the exits and stops of open positions, because it tightens %s", strings.Join(tightened, ", ")).ToAccept())
	}
	if c.SellsMore() {
		r.add(effect.Interrupts("at the loss limit, Warder will sell more or sooner than before, at the market's price"))
	}
	if timeout := c.After.DeadMan; timeout != 0 && (c.Before.DeadMan == 0 || timeout < c.Before.DeadMan) {
		r.add(effect.Interrupts("the exchange cancels all open orders, also stop orders, after %s without a bot", timeout))
	}
	return r.effects
}

// SellsMore reports whether Warder itself could sell more, or sooner, when a loss limit is reached.
func (c Change) SellsMore() bool {
	was, is := c.Before, c.After
	if !is.CloseOnLoss || !was.CloseOnLoss {
		return is.CloseOnLoss
	}
	isSooner := slices.ContainsFunc(limitfield.All, func(f *limitfield.Field) bool {
		return f.Is(limitfield.Loss) && isStricter(was.Amount(f), is.Amount(f))
	})
	isWider := c.makesDedicated() || len(c.addedSymbols()) > 0 || len(is.Symbols) == 0 && len(was.Symbols) > 0 || widens(was.Markets, is.Markets) ||
		len(was.Markets) == 0 && slices.Contains(is.Markets, trade.Margin) // Warder closes margin wallets only if a limit names them
	return was.Observe && !is.Observe || isSooner || isWider || c.changesCurrency()
}

// dropsPositions reports whether the account has something that only the former limit counts.
func (c Change) dropsPositions() bool {
	was, is := c.Before, c.After
	isDropped := func(at book.Slot) bool {
		isOwners := at.Kind == trade.Spot && at.Owner == identity.Principal{} && was.Dedicated && !is.Dedicated
		counts := func(l *risk.Limit) bool { return l.Has(limitfield.Reading) && l.Allows(at.Symbol, at.Kind) }
		return counts(was) && (isOwners || !is.Allows(at.Symbol, at.Kind)) || isOwners && slices.ContainsFunc(c.Others, counts)
	}
	return c.Book != nil && c.Book.Used(book.Bound{Covers: isDropped}).Sign() > 0
}

// makesDedicated also covers a limit that begins to be enforced, because its setting had no effect beside an enforced limit.
func (c Change) makesDedicated() bool {
	return c.After.Dedicated && (!c.Before.Dedicated || c.Before.Observe && !c.After.Observe)
}

// changesCurrency reports whether a stated currency is replaced or removed. One that the symbols show changes only with them.
func (c Change) changesCurrency() bool {
	return c.Before.Currency != "" && !strings.EqualFold(c.Before.Currency, c.After.Currency)
}

// addedSymbols returns the entries that allow more than a list of symbols did.
func (c Change) addedSymbols() []string {
	was := c.Before
	if len(was.Symbols) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.After.Symbols), func(name string) bool {
		added := symbol.ParseEntry(name)
		return slices.ContainsFunc(was.Symbols, func(entry string) bool {
			allowed := symbol.ParseEntry(entry)
			return allowed == added || (allowed.IsPattern() && allowed.Names(added, false))
		})
	})
}

// tightenedForExits names the settings that also apply to exits, and that are stricter than before.
func (c Change) tightenedForExits() (keys []string) {
	was, is := c.Before, c.After
	if is.Observe {
		return nil
	}
	if was.Observe {
		was = &risk.Limit{}
	}
	stricter := map[string]bool{
		"symbols": widens(pairsOf(is), pairsOf(was)), "markets": widens(is.Markets, was.Markets),
		"no_market_orders": is.NoMarketOrders && !was.NoMarketOrders, "no_fee_excess": is.NoFeeExcess && !was.NoFeeExcess,
		"max_price_deviation": isStricter(was.MaxPriceDeviation, is.MaxPriceDeviation),
	}
	for name, now := range is.BySymbol {
		before, _ := boundsOf(was, name)
		stricter["the prices of "+name] = before.MinPrice.Less(now.MinPrice) || isStricter(before.MaxPrice, now.MaxPrice)
	}
	maps.DeleteFunc(stricter, func(_ string, isStricter bool) bool { return !isStricter })
	return slices.Sorted(maps.Keys(stricter))
}

// isStricter compares two upper bounds, of which 0 means none.
func isStricter(was, is money.Amount) bool { return !is.IsZero() && (was.IsZero() || is.Less(was)) }

// widens compares two lists of what is allowed, of which an empty one allows everything.
func widens[Item comparable](was, is []Item) bool {
	return len(was) > 0 && (len(is) == 0 || slices.ContainsFunc(is, func(item Item) bool { return !slices.Contains(was, item) }))
}

func pairsOf(l *risk.Limit) []symbol.Pair {
	return slicesx.Map(l.Symbols, symbol.ParseEntry)
}

// boundsOf returns the bounds of the entry that names a symbol in some spelling.
func boundsOf(l *risk.Limit, name string) (_ risk.SymbolLimit, isListed bool) {
	if at := slices.Index(pairsOf(l), symbol.ParseEntry(name)); at >= 0 {
		return l.BySymbol[l.Symbols[at]], true
	}
	return risk.SymbolLimit{}, false
}
