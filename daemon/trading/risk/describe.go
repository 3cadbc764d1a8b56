package risk

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/durationtext"
	"warder/internal/limitfield"
	"warder/internal/remedy"
)

// ChangeWarnings says in sentences what a stored limit no longer bounds, what it does not count yet, and which exits it refuses.
// previous is the limit that it has replaced, or the zero value.
func (l *Limit) ChangeWarnings(previous *Limit, account ledger.Status) (warnings []string) {
	warn := func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) }
	noteRemoval := func(name string, was, is money.Amount) {
		if !was.IsZero() && is.IsZero() {
			warn("removed the bound %s, which was %s", name, was)
		}
	}
	if l.Observe {
		warn("%s", l.NotEnforcedWarning())
	}
	for _, f := range limitfield.All {
		noteRemoval(f.Words(), previous.Amount(f), l.Amount(f))
		if f.Otherwise != "" && previous.sets(f) && !l.sets(f) {
			warn("removed a bound: the limit now allows %s", f.Otherwise)
		}
		if f.Kind == limitfield.Rate && (Rate(f.Flag).isTurnover() || Rate(f.Flag) == OrdersPerDay) && !previous.sets(f) && l.sets(f) {
			warn("%s counts from now on; earlier orders are not counted", f.Words())
		}
		if f.Is(limitfield.Loss) && !previous.limitsLoss() && l.sets(f) {
			warn("%s counts from now on; earlier losses are not counted", f.Words())
		}
		for _, part := range f.PerSymbol {
			for _, name := range previous.Symbols {
				if entries := l.entriesFor(name, previous); len(entries) > 0 || len(l.Symbols) == 0 {
					noteRemoval(part.Label+" of "+name, previous.BySymbol[name].amount(part), l.BySymbol[append(entries, "")[0]].amount(part))
				}
			}
		}
	}
	if !l.MaxDrawdown.IsZero() && !account.Drawdown.Less(l.MaxDrawdown) && !l.Observe {
		warn("the drawdown is %s already, so entries stop; to count from the present result, run: %s", account.Drawdown, remedy.ResetPeak(l.Credential.String()))
	}
	if l.CloseOnLoss && !previous.CloseOnLoss {
		warn("the loss limit now closes positions at the market's price; in futures and margin also yours, if the limit allows their symbols")
	}
	if previous.WithoutQuorum != 0 && l.WithoutQuorum == 0 {
		warn("removed the time without quorum, which was %s", durationtext.Format(previous.WithoutQuorum))
	}
	if l.Dedicated && l.allowsMarket(trade.Spot) && (!previous.Dedicated || !previous.allowsMarket(trade.Spot)) {
		warn("the account is dedicated: the bots can now sell all its coins of the allowed symbols")
	}
	exits := l.LostExits(previous, account)
	if lost := l.noLongerAllowed(previous); len(exits) == 0 && len(lost) > 0 && !l.Observe { // Warder may not have read the account lately
		warn("the limit no longer allows %s; bots can close only their own coins there, "+
			"and the futures positions that Warder has counted", strings.Join(lost, ", "))
	}
	return append(warnings, exits...)
}

// LostExits names the positions that bots can no longer close, because the limit has fewer symbols, markets or kinds of orders.
func (l *Limit) LostExits(previous *Limit, account ledger.Status) (warnings []string) {
	if l.EndsMarketOrders(previous) && len(account.Positions) > 0 {
		warnings = append(warnings, "--no-market-orders also refuses the market exits and stop-market orders of the open position in "+
			account.Positions[0].Symbol)
	}
	for _, p := range account.Positions {
		if l.keepsExitOf(p.Slot, &account) || !l.takesAway(previous, p.Symbol, p.Kind) {
			continue
		}
		scope := remedy.ScopeOf(l.Credential.String(), nameOf(l.Identity)).In(p.Symbol)
		advice := fmt.Sprintf(`close it at the exchange, or allow it and use "%s" or "%s"`, remedy.Close(scope), remedy.HaltEntries(scope))
		warnings = append(warnings,
			fmt.Sprintf("this limit refuses the exit and the stops of the open position in %s (%s); %s", p.Symbol, p.Kind, advice))
	}
	return warnings
}

// EndsMarketOrders reports whether the limit refuses market orders, and a previous one has not.
func (l *Limit) EndsMarketOrders(previous *Limit) bool {
	return !l.Observe && l.NoMarketOrders && !previous.NoMarketOrders
}

// keepsExitOf reports whether bots can close a position outside the limit. They cannot sell the coins that no bot has bought.
func (l *Limit) keepsExitOf(at book.Slot, account *ledger.Status) bool {
	if at.Kind == trade.Spot {
		return !slices.ContainsFunc(account.Coins, func(c book.Coins) bool {
			return c.Symbol == at.Symbol && c.Owner == identity.Principal{} && c.Qty.Sign() > 0
		})
	}
	return slices.ContainsFunc(account.Left, func(left book.LeftPosition) bool {
		return left.Symbol == at.Symbol && left.Kind == at.Kind && left.Owner == l.Identity
	})
}

// noLongerAllowed names the symbols and markets that a previous limit has allowed, and l does not.
func (l *Limit) noLongerAllowed(previous *Limit) (lost []string) {
	if previous.Revision == 0 {
		return nil
	}
	if len(previous.Symbols) == 0 && len(l.Symbols) > 0 {
		lost = append(lost, "other symbols")
	}
	for _, name := range previous.Symbols {
		if _, isListed := l.find(name, ""); !isListed && len(l.Symbols) > 0 {
			lost = append(lost, name)
		}
	}
	for _, kind := range trade.MarketKinds() {
		if previous.allowsMarket(kind) && !l.allowsMarket(kind) {
			lost = append(lost, "the market "+string(kind))
		}
	}
	return lost
}
