package trading

import (
	"strings"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
)

// risksOfOtherCoins says how many coins the bot can sell that it has not bought, and how much of that is in use.
func (f *botFacts) risksOfOtherCoins() []string {
	bounds := f.inspection.GetOwnersCoins()
	switch {
	case bounds == nil || len(f.limits()) == 0 || !f.allowsMarket("spot") || f.inspection.GetTakesStakes():
		return nil
	case f.anyLimit((*warderv1.TradingLimit).GetDedicatedAccount):
		return []string{"all other coins of its symbols in this dedicated account: it can sell them, and no turnover bounds that"}
	case bounds.GetUnbounded():
		return []string{"your other coins: without a daily turnover, no number bounds what it can sell of them"}
	}
	lines := []string{boundsText(bounds)}
	if bounds.GetArrivingCoins() {
		lines = append(lines, "beyond that, while reads fail or answers are lost: it can sell coins of its symbols that you deposit or buy in the hour after Warder's last reading")
	}
	lines = append(lines, "after a restore from a backup: as many of your coins as the bot had at that backup")
	if bounds.GetPerSeparatedNode() != "" {
		lines = append(lines, "without quorum, each node counts by itself: up to "+f.boundText(bounds.GetPerSeparatedNode())+" of your other coins on each, doubt included")
	}
	for _, coins := range f.account.GetCoins() {
		if proto.Equal(coins.GetIdentity(), f.bot.principal()) && coins.GetCredit()+coins.GetInDoubt() != "" {
			lines = append(lines, "now: "+ownCoinsRowText(coins))
		}
	}
	for _, command := range bounds.GetCommandsForDoubt() {
		lines = append(lines, "no sale in doubt passes, because another limit refuses them; to allow them, run: "+command)
	}
	return lines
}

func boundsText(bounds *warderv1.OwnersCoinsAtRisk) string {
	upTo := func(amount string) string {
		return strings.TrimSpace("up to " + roundedText(parseNumber(amount)) + " " + bounds.GetCurrency())
	}
	var parts []string
	if bounds.GetTotal() != "" {
		parts = append(parts, upTo(bounds.GetTotal())+" in total while Warder is in doubt")
	}
	switch {
	case bounds.GetPerDay() == "":
	case bounds.GetUsesCredit():
		parts = append(parts, upTo(bounds.GetPerDay())+" on credit for each day's turnover, also on a later day")
	case bounds.GetUsesTurnover():
		parts = append(parts, upTo(bounds.GetPerDay())+" a day within its turnover")
	default:
		parts = append(parts, upTo(bounds.GetPerDay())+" a day in place of fees")
	}
	if len(parts) == 0 {
		return "none of your other coins"
	}
	return "your other coins: it can sell " + strings.Join(parts, ", and ")
}
