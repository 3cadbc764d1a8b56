package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
)

// This file has what the commands for bots say and ask about losses.

// askForDrawdown proposes a maximum drawdown at a terminal. It repeats its question after a wrong answer, so that the user need not type
// the key again.
func (r *botAdder) askForDrawdown(ctx context.Context) error {
	limit, proposed := r.plan.GetLimit(), r.plan.GetProposedMaxDrawdown()
	switch stored := r.storedLimit(); {
	case r.options.drawdown != "":
		return nil
	case stored != nil: // an earlier run has asked
		limit.MaxDrawdown = stored.GetMaxDrawdown()
		return nil
	case proposed == "" || !input.IsTerminal(r.Stdin):
		return nil
	}
	question := fmt.Sprintf("The daily loss limit begins anew each day, so it does not end a slow loss.\n"+
		"Stop the bot's entries once it is %s below its best result? Answer yes, no, or another amount. [Y/n] ", moneyText(proposed, limit))
	for {
		_, _ = fmt.Fprint(r.Stderr, output.Escape(question))
		switch answer := strings.ToLower(r.ReadAnswer()); answer {
		case "", "y", "yes":
			limit.MaxDrawdown = proposed
			return r.CheckInterrupted()
		case "n", "no", "none":
			return nil
		default:
			r.request.MaxDrawdown = answer
		}
		plan, err := r.planBot(ctx, r.request)
		switch {
		case err == nil && plan.GetLimit().GetMaxDrawdown() == "":
			r.Logf("the amount must be above 0")
		case errors.Is(err, client.ErrInvalidArgument):
			r.Logf("%s", failure.Summary(err))
		default:
			r.plan = plan
			return err
		}
	}
}

func (f *botFacts) lossNow() string {
	switch loss := parseNumber(f.account.GetLoss()); {
	case f.account.GetLossSince() == nil:
		return "the loss was not read yet"
	case loss < 0:
		return "there is a gain of " + roundedText(-loss)
	default:
		return roundedText(loss) + " is lost"
	}
}

func (f *botFacts) drawdownNow() string {
	if f.account.GetDrawdown() == "" {
		return "the result was not read yet"
	}
	return "the result is " + roundedText(parseNumber(f.account.GetDrawdown())) + " below its peak"
}

// boundText formats an amount of the node's bounds.
func (f *botFacts) boundText(amount string) string {
	return strings.TrimSpace(roundedText(parseNumber(amount)) + " " + f.inspection.GetBounds().GetCurrency())
}

// risksOfMarketEntries says where one order can cost much more than it counts.
func (f *botFacts) risksOfMarketEntries() []string {
	where := strings.Join(f.inspection.GetBounds().GetUnboundedMarketEntries(), ", ")
	if f.inspection.GetBounds().GetAllMarketEntriesUnbounded() {
		where = "any symbol"
	} else if where == "" {
		return nil
	}
	return []string{"all free cash in the account, in a thin market: a market entry in " + where + " has no bound on its price; --no-market-orders refuses it"}
}

// risksOfLosses says which losses stop entries, and what can be lost beyond them.
func (f *botFacts) risksOfLosses() (lines []string) {
	bounds := f.inspection.GetBounds()
	advice := func(flag string) string {
		if !slices.Contains(f.inspection.GetControls(), flag) {
			return ", because Warder cannot read them in this bot's markets"
		}
		return "; to change that, run: " + f.limitCommand(flag, "AMOUNT")
	}
	var stops []string
	if bounds.GetDailyLoss() != "" {
		stops = append(stops, f.boundText(bounds.GetDailyLoss())+" in a day")
	}
	if bounds.GetDrawdown() != "" {
		stops = append(stops, f.boundText(bounds.GetDrawdown())+" below its peak")
	}
	if len(stops) == 0 {
		return []string{"losses without end: no loss limit stops its entries" + advice("--max-daily-loss")}
	}
	beyond := "that only stops entries, and open positions can lose more"
	if f.anyLimit((*warderv1.TradingLimit).GetCloseOnLoss) {
		beyond = "Warder then closes the positions, but at any price, so they can lose more"
	}
	lines = append(lines, "more than the loss limit of "+strings.Join(stops, " or ")+": "+beyond)
	if after := bounds.GetEntriesAfterLoss(); after != "" {
		lines = append(lines, "after the exchange has stated such a loss, entries of up to "+f.boundText(after)+" can still pass; a fall of prices counts at the next reading")
	} else {
		lines = append(lines, "after such a loss, entries can pass until the next reading")
	}
	if bounds.GetDrawdown() == "" {
		lines = append(lines, "a slow loss without end: nothing adds up the losses of several days"+advice("--max-drawdown"))
	}
	return lines
}
