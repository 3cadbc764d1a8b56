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
	"warder/cli/internal/output"
	"warder/internal/limitfield"
)

// This file has what the commands for bots say and ask about losses.

// boundIn returns the amount of a flag in a limit, or in the request that plans one.
func boundIn(message any, flag string) *string { return limitfield.ByFlag(flag).In(message).(*string) }

// askAboutLosses proposes a maximum drawdown, which a script gets unasked. At a terminal, it also proposes a bound on the equity
// and --close-on-loss for futures and margin.
func (r *botAdder) askAboutLosses(ctx context.Context) error {
	err := r.askForBound(ctx, "max-drawdown", r.options.drawdown, r.plan.GetProposedMaxDrawdown(), "The daily loss limit begins anew each day, so it does not end a slow loss.\n"+
		"Stop the bot's entries once it is "+moneyText(r.plan.GetProposedMaxDrawdown(), r.plan.GetLimit())+" below its best result?")
	if err != nil || r.plan.GetEquity() == nil {
		return err
	}
	advice, held := "", parseNumber(r.plan.GetEquity().GetValue())
	if budget := parseNumber(r.request.GetBudget()); held > 3*budget {
		advice = "A bound above that amount protects little. Better answer " + roundedText(1.25*budget) +
			", and move all but the budget out of the account, or use a subaccount's key. Entries are refused until then.\n"
	}
	err = r.askForBound(ctx, "max-equity", r.options.equity, r.plan.GetProposedMaxEquity(),
		"Whatever its budget, the bot can lose the "+roundedText(held)+" dollars that the account holds.\n"+advice+
			"Stop its entries while the account holds more than "+r.plan.GetProposedMaxEquity()+" dollars?")
	switch limit := r.plan.GetLimit(); {
	case err != nil || r.Cmd.Flags().Changed("close-on-loss"):
	case r.storedLimit() != nil:
		limit.CloseOnLoss = r.storedLimit().GetCloseOnLoss()
	case limit.GetMaxDailyLoss() != "" && r.mayAsk():
		_, _ = fmt.Fprint(r.Stderr, "A loss limit only stops entries. Shall Warder then also close the positions in the bot's symbols, yours too (--close-on-loss)? [Y/n] ")
		limit.CloseOnLoss = slices.Contains([]string{"", "y", "yes"}, strings.ToLower(r.ReadAnswer()))
	}
	if err != nil {
		return err
	}
	return r.CheckInterrupted()
}

// askForBound proposes an amount, unless the flag states one. It repeats its question after a wrong answer, so that the user need not type
// the key again.
func (r *botAdder) askForBound(ctx context.Context, flag, stated, proposed, question string) error {
	planned, requested := boundIn(r.plan.GetLimit(), flag), boundIn(r.request, flag)
	switch stored := r.storedLimit(); {
	case stated != "":
		return nil
	case stored != nil: // an earlier run has asked
		*planned = *boundIn(stored, flag)
		return nil
	case proposed == "":
		return nil
	case !r.mayAsk():
		if flag == "max-drawdown" { // unlike a bound on the equity, it stops only a bot that has lost
			*planned, *requested = proposed, proposed
		}
		return nil
	}
	for {
		_, _ = fmt.Fprint(r.Stderr, output.Escape(question+" Answer yes, no, or another amount. [Y/n] "))
		switch answer := strings.ToLower(r.ReadAnswer()); answer {
		case "", "y", "yes":
			*planned, *requested = proposed, proposed
			return r.CheckInterrupted()
		case "n", "no", "none":
			*requested = ""
			return nil
		default:
			*requested = answer
		}
		plan, err := r.planBot(ctx, r.request)
		switch {
		case err == nil && *boundIn(plan.GetLimit(), flag) == "", errors.Is(err, client.ErrInvalidArgument) && parseNumber(*requested) <= 0:
			r.Logf("answer yes, no, or an amount above 0, such as %s", proposed)
		case errors.Is(err, client.ErrInvalidArgument):
			r.Logf("%s", strings.TrimPrefix(failure.Summary(err), "INVALID_ARGUMENT: "))
		default:
			r.plan = plan
			return err
		}
	}
}

func (f *botFacts) lossNow() string {
	switch loss := parseAmount(f.account.GetLoss()); {
	case f.account.GetLossSince() == nil:
		return "the loss was not read yet"
	case loss.Sign() < 0:
		return "there is a gain of " + amountText(loss.Neg(loss))
	default:
		return amountText(loss) + " is lost"
	}
}

func (f *botFacts) drawdownNow() string {
	if f.account.GetDrawdown() == "" {
		return "the result was not read yet"
	}
	return "the result is " + amountText(parseAmount(f.account.GetDrawdown())) + " below its peak"
}

// boundText formats an amount of the node's bounds.
func (f *botFacts) boundText(amount string) string {
	return strings.TrimSpace(amountText(parseAmount(amount)) + " " + f.inspection.GetBounds().GetCurrency())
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
