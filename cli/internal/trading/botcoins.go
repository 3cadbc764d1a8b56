package trading

import (
	"google.golang.org/protobuf/proto"
)

// risksOfOtherCoins says when the bot can sell more of the owner's coins than its worst case states, and how much of that is in use.
func (f *botFacts) risksOfOtherCoins() []string {
	bounds := f.inspection.GetOwnersCoins()
	if f.account.GetWorstCase().GetOtherCoins() == "" || bounds.GetUnbounded() {
		return nil
	}
	var lines []string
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
