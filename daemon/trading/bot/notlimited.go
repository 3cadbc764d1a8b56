package bot

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
)

// NotLimited names the important things that a limit leaves open at a broker, each with the flag that would bound it.
// all are the limits of the same credential.
func NotLimited(l *risk.Limit, p *broker.Profile, all []risk.Limit) (gaps []string) {
	hasLeverage := !p.Supports(broker.ControlMarkets)
	for _, market := range p.Markets {
		hasLeverage = hasLeverage || market.Kind != trade.Spot
	}
	for _, control := range []struct {
		what, flag  string
		isSupported bool
		isSet       func(*risk.Limit) bool
	}{
		{"symbols", "--symbols", true, func(l *risk.Limit) bool { return len(l.Symbols) > 0 }},
		{"positions" + withoutPositionLimit(l), "--max-position", len(risk.PositionMarkets(p)) > 0, func(l *risk.Limit) bool {
			return l.Has(limitfield.Position) && withoutPositionLimit(l) == ""
		}},
		{"the daily loss", "--max-daily-loss", len(risk.LossMarkets(p)) > 0, func(l *risk.Limit) bool { return !l.MaxDailyLoss.IsZero() }},
		{"prices far from the market", "--max-price-deviation", len(p.Markets) > 0, func(l *risk.Limit) bool { return !l.MaxPriceDeviation.IsZero() }},
		{"leverage", "--max-leverage", p.Supports(broker.ControlMaxLeverage), func(l *risk.Limit) bool {
			return !l.MaxLeverage.IsZero() || !hasLeverage || !(risk.Limits{l}).AllowMarket(trade.Futures) && !(risk.Limits{l}).AllowMarket(trade.Margin)
		}},
		{"borrowing", "--no-borrowing", p.Supports(broker.ControlNoBorrowing), func(l *risk.Limit) bool {
			return l.NoBorrowing || !(risk.Limits{l}).AllowMarket(trade.Spot) && !(risk.Limits{l}).AllowMarket(trade.Margin)
		}},
	} {
		isShared := func(other risk.Limit) bool { return other.Identity == identity.Principal{} && control.isSet(&other) }
		switch {
		case control.isSet(l) || slices.ContainsFunc(all, isShared):
		case !control.isSupported:
			gaps = append(gaps, control.what+" (not supported at "+p.Title+")")
		case l.Identity == identity.Principal{} && slices.ContainsFunc(all, func(other risk.Limit) bool { return control.isSet(&other) }):
			gaps = append(gaps, control.what+", except by limits of single identities ("+control.flag+")")
		default:
			gaps = append(gaps, control.what+" ("+control.flag+")")
		}
	}
	return gaps
}

// withoutPositionLimit returns a text such as " in ETHUSDT" if only the limit's other symbols have a position limit, and otherwise "".
func withoutPositionLimit(l *risk.Limit) string {
	open := slices.DeleteFunc(slices.Clone(l.Symbols), func(name string) bool { return !l.BySymbol[name].MaxPosition.IsZero() })
	if !l.MaxPosition.IsZero() || len(open) == 0 || len(open) == len(l.Symbols) {
		return ""
	}
	return " in " + strings.Join(open, ", ")
}

// ReviewGaps says what the reviews of an account do not find within two minutes, if so many accounts share the rate limit.
func ReviewGaps(profile *broker.Profile, accounts int) (gaps []string) {
	spec := &profile.Account
	pace := spec.ReviewPaceAmong(accounts)
	minutes := func(rounds int) float64 { return float64(rounds) * accountspec.ReviewRound.Minutes() }
	var unlisted string
	switch {
	case !spec.ListsEndedOrders() && !spec.ListsOutflows():
		unlisted = "foreign fills, withdrawals or transfers"
	case !spec.ListsEndedOrders():
		unlisted = "foreign fills"
	case !spec.ListsOutflows():
		unlisted = "withdrawals or transfers"
	case spec.OmitsWithdrawals:
		unlisted = "withdrawals"
	}
	if unlisted != "" {
		gaps = append(gaps, fmt.Sprintf("Warder cannot list %s at %s; switch on the exchange's own notifications", unlisted, profile.Title))
	}
	if pace.Stride > 1 {
		gaps = append(gaps, fmt.Sprintf("the rate limit allows a review only every %g minutes, so the alert about a foreign fill or an outflow can take that long", minutes(pace.Stride)))
	}
	if spec.HasCostlyLists() {
		gaps = append(gaps, fmt.Sprintf("outside the limits' symbols, Warder finds no foreign fills, and looks for open orders every %g minutes", minutes(pace.Turn)))
	}
	if pace.IsCrowded {
		gaps = append(gaps, fmt.Sprintf("many accounts share the rate limit, so Warder looks for transfers between wallets every %g minutes, and when a reading shows one", minutes(pace.Turn)))
	}
	return gaps
}

// CountAccounts returns how many accounts with limits share the rate limit of an exchange.
func CountAccounts(ctx context.Context, controls *risk.Controls, credentials *exchangekey.Store, at *broker.Profile) int {
	if at.Account.Spacing == 0 {
		return 1
	}
	limits, _ := controls.Limits.All(ctx) // a node that cannot read its records reports that as a problem of its own
	accounts := map[credential.Handle]bool{}
	for i := range limits {
		if profile, err := credentials.Profile(ctx, limits[i].Credential); err == nil && profile.Name == at.Name {
			accounts[limits[i].Credential] = true
		}
	}
	return len(accounts)
}

// IdleSettings warns if an account is not dedicated although a limit says so.
func IdleSettings(ctx context.Context, controls *risk.Controls, of credential.Handle) []string {
	shared, err := controls.Limits.Get(ctx, of, identity.Principal{})
	if err != nil || !shared.Dedicated || IsDedicated(controls.Rules.LimitsOf(of)) {
		return nil
	}
	return []string{"--dedicated-account has no effect while its limit only observes and a bot's own limit is enforced"}
}

// UnknownFills returns a sentence for each kind of market in which the bots may trade, and in which Warder does not follow their orders.
func UnknownFills(p *broker.Profile, limits []risk.Limits) (texts []string) {
	if len(p.Markets) == 0 {
		return []string{fmt.Sprintf("Warder does not follow orders at %s, so it knows no fills there", p.Title)}
	}
	for _, kind := range trade.MarketKinds() {
		hasAnswer := func(l accountspec.OrderListSpec) bool {
			return l.Answer != nil && slices.ContainsFunc(l.Markets(), func(name string) bool { return p.Markets[name].Kind == kind })
		}
		known := "no fills there"
		switch {
		case !p.HasMarket(kind) || kind == trade.Spot && p.Account.FollowsSpot() || !slices.ContainsFunc(limits, func(l risk.Limits) bool { return l.AllowMarket(kind) }):
			continue
		case kind == trade.Spot && p.Account.Unfilled != nil:
			known = "only the fills of the orders that it looks up for --sell-in-doubt and --count-fills"
		case kind != trade.Spot && slices.ContainsFunc(p.Account.Orders, hasAnswer):
			known = "only the fills that the exchange states in its answer to a bot's order, under a position limit"
		}
		texts = append(texts, fmt.Sprintf("Warder does not follow %s orders at %s, so it knows %s", kind, p.Title, known))
	}
	return texts
}
