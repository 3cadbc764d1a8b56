package bot

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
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
	case strings.HasPrefix(profile.Notes["review_outflows"], "no withdrawals"):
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
