package risk

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/internal/durationtext"
	"warder/internal/remedy"
)

// SettingWarnings names the settings that have no effect, in this limit or because of it. all are the limits of the same credential.
func (l *Limit) SettingWarnings(p *broker.Profile, all []Limit) (warnings []string) {
	isShared, always := l.Identity == identity.Principal{}, Limits{l}
	for i := range all {
		// A request meets the credential's limit, and that of one identity.
		if other := &all[i]; isShared != (other.Identity == identity.Principal{}) {
			warnings = slices.Concat(warnings, l.switchesOff(other, p), other.switchesOff(l, p))
			if !isShared {
				always = append(always, other)
			}
		}
	}
	hasSpot, hasTurnover := always.AllowMarket(trade.Spot), slices.ContainsFunc(slices.Collect(maps.Keys(l.Rates)), func(r Rate) bool { return r.isTurnover() && !l.Rates[r].IsZero() })
	for _, setting := range []struct {
		isIdle    bool
		flag, why string
	}{
		{l.CountFills && !hasTurnover, "--count-fills", "this limit has no --value-per-minute, --value-per-hour or --value-per-day"},
		{l.SellInDoubt && !hasSpot && !l.hasLowestPrices(), "--sell-in-doubt", "the market spot is not allowed"},
		{l.NoFeeExcess && !hasSpot, "--no-fee-excess", "the market spot is not allowed"},
		{l.Dedicated && !hasSpot && l.needsReading(), "--dedicated-account", "the market spot is not allowed"},
		{l.NoFeeExcess && hasSpot && always.coverAllSales(p), "--no-fee-excess", "the bots may sell all coins of a dedicated account"},
	} {
		if setting.isIdle {
			warnings = append(warnings, setting.flag+" has no effect, because "+setting.why)
		}
	}
	return warnings
}

// coverAllSales reports whether plain spot sales are exits whatever the bot has bought. Where a sale can go short, the rules for own coins apply.
func (all Limits) coverAllSales(p *broker.Profile) bool {
	return all.AreDedicated() && (p.SpotNeedsCoins || IsGuarded(p))
}

// switchesOff returns a warning if the other limit has settings that every limit in money needs, and l lacks them.
func (l *Limit) switchesOff(other *Limit, p *broker.Profile) []string {
	var lost, flags []string
	if other.WithoutQuorum != 0 && l.WithoutQuorum == 0 && l.hasMoney() {
		lost, flags = append(lost, "exits without quorum"), append(flags, "--without-quorum "+durationtext.Format(other.WithoutQuorum))
	}
	if both := (Limits{l, other}); other.SellInDoubt && l.refusesDoubt() && both.AllowMarket(trade.Spot) && !both.coverAllSales(p) {
		lost, flags = append(lost, "sales in doubt"), append(flags, "--sell-in-doubt")
	}
	if len(lost) == 0 {
		return nil
	}
	bot := l.Identity
	if bot == (identity.Principal{}) {
		bot = other.Identity
	}
	return []string{fmt.Sprintf("%s are switched off for %s, because every limit in money must allow them; to allow them, run: %s %s",
		strings.Join(lost, " and "), bot, l.SetCommand(), strings.Join(flags, " "))}
}

// MissingSettings returns the flags of "warder limit set" for the settings of "warder bot add" that would help the limit's bots, and that it lacks.
func (l *Limit) MissingSettings(p *broker.Profile) (flags []string) {
	if l.WithoutQuorum == 0 && l.hasMoney() {
		flags = append(flags, "--without-quorum 1h")
	}
	sellsOwnCoins := l.allowsMarket(trade.Spot) && !l.Dedicated
	if l.refusesDoubt() && sellsOwnCoins && !l.doubtIsCredit(p) {
		flags = append(flags, "--sell-in-doubt")
	}
	for rate := range l.Rates {
		if !l.CountFills && rate.window().countsValue && rate != OpenExposure {
			return append(flags, "--count-fills")
		}
	}
	return flags
}

// SetCommand returns the beginning of the command that changes the limit.
func (l *Limit) SetCommand() string {
	return remedy.SetLimit(l.Credential.String(), nameOf(l.Identity))
}

// nameOf returns "" for the zero identity.
func nameOf(who identity.Principal) string {
	text, _ := who.MarshalText() // it never fails
	return string(text)
}
