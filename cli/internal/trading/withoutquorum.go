package trading

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/internal/durationtext"
	"warder/internal/limitfield"
)

// parseWithoutQuorum returns 0 for "none".
func parseWithoutQuorum(text string) (*durationpb.Duration, error) {
	if text = strings.TrimSpace(text); strings.EqualFold(text, "none") || text == "0" {
		return durationpb.New(0), nil
	}
	length, err := input.ParseDuration(text)
	if err != nil || length < 0 {
		return nil, failure.New("write a duration such as 1h, or none", "--without-quorum %q is not a duration", text)
	}
	return durationpb.New(length), nil
}

// timeWithoutQuorum returns the shortest time that the bot's limits state. A limit in money that states none allows none.
func (f *botFacts) timeWithoutQuorum() (shortest time.Duration) {
	for _, l := range f.limits() {
		if own := l.GetWithoutQuorum().AsDuration(); own == 0 && limitfield.Has(l, limitfield.Money) {
			return 0
		} else if own != 0 && (shortest == 0 || own < shortest) {
			shortest = own
		}
	}
	return shortest
}

// withoutQuorum says what the bot can do on a node without quorum, and what that gives away.
func (f *botFacts) withoutQuorum() []string {
	length := f.timeWithoutQuorum()
	if length == 0 {
		return []string{"nothing passes, not even an exit; to change that, run: " + f.limitCommand("--without-quorum", "1h")}
	}
	limit := durationtext.Format(length)
	lines := []string{"reads, cancellations and exits pass for " + limit + "; a halt or a revocation may not reach such a node in that time"}
	risk, nodes := f.inspection.GetOwnersCoins(), f.inspection.GetNodes()
	if !f.allowsMarket("spot") || risk.GetUnbounded() {
		return lines
	}
	each := parseAmount(risk.GetPerSeparatedNode())
	if f.inspection.GetBounds().GetPosition() == "" {
		who := fmt.Sprintf("each of %d nodes", nodes)
		if nodes == 1 {
			who = "the node"
		}
		const text = "%s can sell the bot's last known coins or %s %s, whichever is larger, and all of that can be yours"
		return append(lines, fmt.Sprintf(text, who, amountText(each), risk.GetCurrency()))
	}
	why := fmt.Sprintf(": %d × %s, because each node", nodes, amountText(each))
	if nodes == 1 {
		why = ", because the node"
	}
	return append(lines, fmt.Sprintf("it can sell up to %s of your other coins in total, sales in doubt included%s can sell the last known coins or one position limit",
		f.boundText(amountText(timesAmount(each, int64(nodes)))), why))
}
