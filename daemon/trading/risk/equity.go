package risk

import (
	"context"
	"fmt"
	"slices"

	"warder/daemon/core/base/attention"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
)

// CanBoundEquity reports whether Warder reads the equity in each of the markets other than spot, and whether there is one. No markets
// stand for those that it reads.
func CanBoundEquity(p *broker.Profile, markets []trade.MarketKind) bool {
	read := append(LossMarkets(p), trade.Spot)
	if len(markets) == 0 {
		markets = read
	}
	isUnread := func(kind trade.MarketKind) bool { return !slices.Contains(read, kind) }
	return !(Limits{{Markets: markets}}).AllowOnlySpot() && !slices.ContainsFunc(markets, isUnread)
}

// checkEquity refuses the entries that can lose the account's collateral, unless a fresh reading shows that it is within the limit.
func (a *admission) checkEquity(ctx context.Context, l *Limit, needs *snapshot.Needs) error {
	for i := range a.orders {
		o := &a.orders[i]
		if l.MaxEquity.IsZero() || o.Effect != trade.Increases || o.Kind == trade.Spot && !o.Borrows {
			continue
		}
		if o.Kind != trade.Spot && (o.Market == nil || !a.request.Profile.Account.HasEquity(o.Market.Name)) {
			return l.exceededError("the equity is limited, and Warder cannot read it in the market of this request")
		}
		if err := a.accounts.ledger.AdmitEntries(ctx, l.Credential, &snapshot.Needs{Scope: needs.Scope}); err != nil {
			return l.explainReading(err)
		}
		switch held := a.accounts.ledger.Book(l.Credential).Reading.Collateral; {
		case held.Unread != "":
			return l.explainReading(fmt.Errorf("%w: equity: %s", book.ErrUnread, held.Unread))
		case held.Value.IsZero(): // the answer may be wrong, and otherwise the exchange would refuse the order
			return l.explainReading(fmt.Errorf("%w: the exchange shows the account as empty", book.ErrUnread))
		case l.MaxEquity.Less(held.Value):
			return l.exceededError("the account's equity may be at most %s dollars, and is %s; move the excess out of the account, or raise --max-equity",
				l.MaxEquity, held.Value)
		}
	}
	return nil
}

// EquityWarning says that the limit refuses entries while the account holds an amount. It returns "" if it does not.
func (l *Limit) EquityWarning(held money.Amount) string { return l.equityExcess(held).Warning() }

func (l *Limit) equityExcess(held money.Amount) attention.Condition {
	if l.MaxEquity.IsZero() || l.Observe || !l.MaxEquity.Less(held) {
		return attention.Condition{}
	}
	return attention.New("move the excess out of it, or raise the limit",
		"the account holds %s dollars, which is above --max-equity %s, so entries in futures and margin are refused",
		held.Round(2, money.Up), l.MaxEquity)
}
