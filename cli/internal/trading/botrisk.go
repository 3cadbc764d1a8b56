package trading

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/halts"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/limitfield"
)

// botFacts is what the cluster knows about a bot. Its methods return the sentences of "warder bot show". They must never promise more
// than the limits and policies enforce.
type botFacts struct {
	botObjects
	bot        tradingBot
	inspection *warderv1.InspectBotResponse
	account    *warderv1.GetAccountResponse
}

func turnoverLimit(l *warderv1.TradingLimit) string { return dailyTurnover(l).GetLimit() }

func (f *botFacts) hasAmount(amount func(*warderv1.TradingLimit) string) bool {
	return f.anyLimit(func(l *warderv1.TradingLimit) bool { return amount(l) != "" })
}

func (f *botFacts) anyLimit(has func(*warderv1.TradingLimit) bool) bool {
	return slices.ContainsFunc(f.limits(), has)
}

func (f *botFacts) allowsMarket(kind string) bool {
	return !f.anyLimit(func(l *warderv1.TradingLimit) bool {
		return len(l.GetMarkets()) > 0 && !slices.Contains(l.GetMarkets(), kind)
	})
}

func (f *botFacts) allowsOnlySpot() bool {
	return !slices.ContainsFunc([]string{"margin", "futures", "options"}, f.allowsMarket)
}

// dropObservingLimits removes the limits that are not enforced, so that no sentence relies on them. It returns their descriptions.
func (f *botFacts) dropObservingLimits() []string {
	lines := []string{}
	for _, place := range []**warderv1.TradingLimit{&f.sharedLimit, &f.ownLimit} {
		if l := *place; l.GetObserve() {
			scope := f.bot.fullCredential()
			if l.GetIdentity() != nil {
				scope += " --identity " + output.Principal(l.GetIdentity())
			}
			lines = append(lines, "the limit only observes: "+strings.Replace(limitSummary(l), notEnforced, tradedText(l), 1),
				"see what it would refuse: warder orders search --would-refuse --credential "+f.bot.fullCredential(),
				"enforce it: warder limit set "+scope+" --observe=false")
			*place = nil
		}
	}
	return lines
}

func (f *botFacts) mayTrade() []string {
	lines := []string{tradedText(cmp.Or(f.ownLimit, f.sharedLimit))}
	if f.ownLimit != nil && f.sharedLimit != nil && tradedText(f.sharedLimit) != lines[0] {
		lines = append(lines, "but only as far as the credential's limit allows: "+tradedText(f.sharedLimit))
	}
	if f.inspection.GetTakesStakes() {
		lines = append(lines, "accounts: "+accountsText(f.inspection.GetMayUseRealMoney()))
	}
	return lines
}

func (f *botFacts) halts() []string {
	lines := []string{}
	for _, h := range f.inspection.GetHalts() {
		allowed := "it can cancel its stops, but not replace them"
		if h.GetReduceOnly() {
			allowed = "this halt lets exits pass"
		}
		lines = append(lines, fmt.Sprintf("%s since %s (%s); %s", halts.ScopeText(h.GetScope()), output.Time(h.GetHaltedAt()), h.GetReason(), allowed))
	}
	return lines
}

func (f *botFacts) entriesStop() (lines []string) {
	for _, l := range f.limits() {
		var own []string
		if l.GetMaxPosition() != "" {
			own = append(own, fmt.Sprintf("at a position of %s, open orders included; %s", moneyText(l.GetMaxPosition(), l), f.positionNow(l)))
		}
		for _, s := range l.GetSymbolLimits() {
			if s.GetMaxPosition() != "" {
				own = append(own, fmt.Sprintf("at a position of %s in %s", moneyText(s.GetMaxPosition(), l), s.GetSymbol()))
			}
		}
		if rate := dailyTurnover(l); rate != nil {
			used := amountText(parseAmount(rate.GetUsed()))
			own = append(own, fmt.Sprintf("at a turnover of %s in a day (UTC); %s is used", moneyText(rate.GetLimit(), l), used))
		}
		if l.GetMaxDailyLoss() != "" {
			own = append(own, fmt.Sprintf("at a loss of %s in a day, until you resume; %s", moneyText(l.GetMaxDailyLoss(), l), f.lossNow()))
		}
		if l.GetMaxDrawdown() != "" {
			own = append(own, fmt.Sprintf("at a drawdown of %s, until you resume with --reset-peak; %s", moneyText(l.GetMaxDrawdown(), l), f.drawdownNow()))
		}
		if l.GetMaxEquity() != "" {
			own = append(own, "in futures and margin, while the account holds more than "+l.GetMaxEquity()+" dollars")
		}
		for _, rate := range l.GetRates() {
			if rate.GetKind() == warderv1.TradingRateKind_TRADING_RATE_KIND_ORDERS_PER_DAY {
				own = append(own, fmt.Sprintf("after %s entries in a day (UTC); the count is %s", rate.GetLimit(), rate.GetUsed()))
			}
		}
		if l.GetApproveAbove() != "" {
			own = append(own, fmt.Sprintf("at a turnover of %s in an hour, unless you approve each further entry", moneyText(l.GetApproveAbove(), l)))
		}
		for _, line := range own {
			if l == f.sharedLimit && len(f.inspection.GetOtherUsers()) > 0 {
				line += " (for all bots of the credential together)"
			}
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return []string{"at no position, daily turnover or loss"}
	}
	if position := f.inspection.GetBounds().GetPosition(); position != "" && !f.allowsOnlySpot() {
		twice := f.boundText(amountText(timesAmount(parseAmount(position), 2)))
		lines = append(lines, "in futures and margin, a position can reach twice its limit: "+f.boundText(position)+" can become "+twice,
			"that can happen to any bot while the exchange reports fills late, "+
				"or if a position is closed just before an order that reverses it is filled")
	}
	for _, coins := range f.account.GetCoins() {
		if text := oversoldText(coins); text != "" && output.Principal(coins.GetIdentity()) == output.Principal(f.bot.principal()) {
			lines = append(lines, "now: "+text)
		}
	}
	other := "an exit"
	if f.anyLimit((*warderv1.TradingLimit).GetDedicatedAccount) && !f.anyLimit(needsReadings) {
		lines, other = append(lines, "every spot sale passes these limits"), "any other exit"
	}
	if f.inspection.GetOwnersCoins().GetUsesCredit() {
		lines, other = append(lines, "the sale of what the bot has ordered passes these limits"), "any other exit"
	}
	if !slices.Contains(f.inspection.GetControls(), "--max-position") && !f.inspection.GetTakesStakes() {
		return append(lines, "Warder cannot follow this bot's positions, so "+other+" without the exchange's reduce-only flag can be refused too")
	}
	if f.anyLimit((*warderv1.TradingLimit).GetCloseOnLoss) {
		return append(lines, "exits pass these limits; at a loss limit, Warder closes the positions")
	}
	return append(lines, "exits pass these limits; Warder closes no position by itself")
}

func (f *botFacts) positionNow(l *warderv1.TradingLimit) string {
	if f.account.GetReadAt() == nil {
		return "the account was not read yet"
	}
	sides := map[string]*big.Rat{"buy": {}, "sell": {}}
	for _, p := range countedPositions(f.account, l.GetIdentity()) {
		if sum := sides[p.GetSide()]; sum != nil {
			sum.Add(sum, parseAmount(p.GetValue()))
		}
	}
	return fmt.Sprintf("%s long and %s short are held, ordered or reserved", amountText(sides["buy"]), amountText(sides["sell"]))
}

func (f *botFacts) readings() []string {
	if !f.anyLimit(needsReadings) {
		return append([]string{}, f.account.GetReviewGaps()...)
	}
	lines := []string{fmt.Sprintf("every %d s while the bot trades, so a loss can grow for that long before entries stop; last reading: %s",
		f.account.GetReadingIntervalSeconds(), cmp.Or(output.Time(f.account.GetReadAt()), "none"))}
	if problem := f.account.GetRefreshError(); problem != "" {
		lines = append(lines, "the account cannot be read now, and without a fresh reading entries are refused: "+problem)
	}
	return append(append(lines, f.account.GetNotices()...), f.account.GetReviewGaps()...)
}

const ownersOrders = "your own open orders, also stops: it can cancel those in its symbols, those in symbols that bots have traded, " +
	"and any that the exchange cancels by ID alone or all at once"

// furtherRisks returns what the node's worst case does not state.
func (f *botFacts) furtherRisks() []string {
	var lines []string
	switch worst := f.account.GetWorstCase(); {
	case f.inspection.GetTakesStakes() && f.inspection.GetMayUseRealMoney():
		lines = []string{"your own open contracts, if the exchange can close them early: the bot can do that at a loss"}
	case f.inspection.GetTakesStakes() || len(f.limits()) == 0:
	case !f.allowsOnlySpot():
		lines = slices.Concat(f.risksOfDerivatives(), f.risksOfLosses(), []string{ownersOrders})
	case worst.GetAmount() == "" || worst.GetPerDay():
		lines = append(f.risksOfLosses(), ownersOrders)
	default:
		lines = []string{ownersOrders}
	}
	lines = append(lines, f.risksOfOtherCoins()...)
	if others := f.inspection.GetOtherCredentials(); len(others) > 0 {
		lines = append(lines, "other accounts or secrets, because a policy can let the bot use "+strings.Join(others, ", "))
	}
	return lines
}

func (f *botFacts) risksOfDerivatives() (lines []string) {
	if most := f.inspection.GetBounds().GetMaxEquity(); most != "" {
		lines = append(lines, "it enters only while that collateral is at most "+most+" dollars; "+
			"what you add while a position or an order is open is at risk too")
	} else if slices.Contains(f.inspection.GetControls(), "--max-equity") && f.account.GetEquity().GetValue() != "" {
		lines = append(lines, "all later deposits and profits; to bound the amount, run: "+f.limitCommand("--max-equity", "DOLLARS"))
	}
	return append(lines, "a limit changes no leverage that the account has; --max-leverage bounds only what the bot sets")
}

// worstCaseLines returns the most that a bot can lose, and the coins that it can sell beyond that.
func worstCaseLines(worst *warderv1.WorstCase) []string {
	return slices.DeleteFunc([]string{worst.GetSummary(), worst.GetOtherCoins()}, func(line string) bool { return line == "" })
}

// addWorstCaseRows adds the rows with which "warder bot add" and "warder bot show" begin.
func addWorstCaseRows(t *output.Table, worst *warderv1.WorstCase) {
	t.RowIfSet("can lose if stolen", worst.GetSummary())
	t.RowIfSet("and", worst.GetOtherCoins())
	t.RowIfSet("to lower that", worst.GetNextStep())
}

func (f *botFacts) sameAccount() []string {
	lines := []string{}
	for _, user := range session.NamesOf(f.inspection.GetOtherUsers(), output.Principal) {
		lines = append(lines, user+" may use the same credential")
	}
	for _, name := range f.inspection.GetSameKey() {
		lines = append(lines, cmp.Or(name, "a credential that you may not read")+" has the same API key; these limits and halts do not cover its orders")
	}
	if len(lines) == 0 {
		return []string{"no other bot has this key; Warder cannot tell whether another key belongs to the same account"}
	}
	return lines
}

// missingLimit is a default of "warder bot add" that no limit of the bot has.
type missingLimit struct {
	Limit string `json:"limit"`
	// Command sets the limit. It is empty if the exchange does not support it.
	Command string `json:"command"`
}

func (f *botFacts) missingLimits() []missingLimit {
	type limit = warderv1.TradingLimit
	hasSymbols := f.anyLimit(func(l *limit) bool { return len(l.GetSymbols()) > 0 })
	missing := []missingLimit{}
	for _, control := range []struct {
		name, flag, value string
		isSet, isGeneral  bool // isGeneral: it works at every exchange
	}{
		{"symbols", "--symbols", "SYMBOLS", hasSymbols, true},
		{"markets", "--markets", "spot", f.anyLimit(func(l *limit) bool { return len(l.GetMarkets()) > 0 }), false},
		{"position", "--max-position", "AMOUNT", f.hasAmount((*limit).GetMaxPosition), false},
		{"order value", "--max-order-value", "AMOUNT", f.hasAmount((*limit).GetMaxOrderValue), true},
		{"daily turnover", "--value-per-day", "AMOUNT", f.hasAmount(turnoverLimit), true},
		{"daily loss", "--max-daily-loss", "AMOUNT", f.hasAmount((*limit).GetMaxDailyLoss), false},
		{"price collar", "--max-price-deviation", "5", f.hasAmount((*limit).GetMaxPriceDeviation), false},
		{"leverage", "--max-leverage", "3", f.hasAmount((*limit).GetMaxLeverage) || f.allowsOnlySpot(), false},
		{"no borrowing", "--no-borrowing", "", f.anyLimit((*limit).GetNoBorrowing), false},
	} {
		switch {
		case control.isSet:
		case control.isGeneral || slices.Contains(f.inspection.GetControls(), control.flag):
			missing = append(missing, missingLimit{control.name, f.limitCommand(control.flag, control.value)})
		default:
			missing = append(missing, missingLimit{Limit: control.name})
		}
	}
	return missing
}

// limitCommand returns the command that adds a control to the bot's limit.
func (f *botFacts) limitCommand(flag, value string) string {
	words, changed := []string{"warder limit set", f.bot.fullCredential()}, f.sharedLimit
	if f.ownLimit != nil && limitfield.ByFlag(strings.TrimPrefix(flag, "--")).OnlyForAll == "" {
		words, changed = append(words, "--identity", output.Principal(f.bot.principal())), f.ownLimit
	}
	if value == "AMOUNT" && len(changed.GetSymbols()) == 0 {
		words = append(words, "--symbols SYMBOLS")
	}
	return strings.TrimSpace(strings.Join(append(words, flag, value), " "))
}

// deadMan describes the dead-man switch of the bot's credential, if it has one.
func (f botFacts) deadMan() []string {
	timeout := deadManText(f.sharedLimit)
	if timeout == "" {
		return []string{}
	}
	return []string{"after " + timeout + " without any bot of the credential, the exchange cancels the open orders, also stop orders"}
}
