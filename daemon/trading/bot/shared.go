package bot

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/slicesx"
)

// CheckSharedLimit returns an error that wraps [risk.ErrInvalid] if a credential's stored limit lacks a symbol or a market of a bot's own
// limit. Both limits apply, so the bot could not trade there. The error names the command that allows it.
func CheckSharedLimit(site Site, shared, own risk.Limit) error {
	var missing, flags []string
	widened := shared
	for _, kind := range own.Markets {
		if len(shared.Markets) > 0 && !slices.Contains(shared.Markets, kind) {
			missing, widened.Markets = append(missing, "the market "+string(kind)), append(slices.Clone(widened.Markets), kind)
		}
	}
	if len(missing) > 0 {
		kinds := slicesx.Strings(widened.Markets)
		flags = append(flags, "--markets "+strings.Join(kinds, ","))
	}
	symbols := slices.DeleteFunc(slices.Clone(own.Symbols), func(name string) bool { return site.isAllowed(&widened, name, own.Markets) })
	if len(symbols) > 0 {
		missing, flags = append(missing, symbols...), append(flags, "--symbols "+strings.Join(slices.Concat(shared.Symbols, symbols), ","))
	}
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the limit of %s applies to this bot too, and does not allow %s; to allow that for all bots of the credential, run: warder limit set %[2]s %[4]s",
		risk.ErrInvalid, shared.Credential, strings.Join(missing, ", "), strings.Join(flags, " "))
}

// isAllowed reports whether a limit allows a symbol in one of the markets, as it is written or as the broker writes it.
func (s Site) isAllowed(l *risk.Limit, name string, kinds []trade.MarketKind) bool {
	allowsAsWritten := func(kind trade.MarketKind) bool { return l.Allows(name, kind) }
	return l.Allows(name, "") || slices.ContainsFunc(kinds, allowsAsWritten) ||
		slices.ContainsFunc(s.listingsOf(name, kinds), func(at listing) bool { return l.Allows(at.name, at.market.Kind) })
}
