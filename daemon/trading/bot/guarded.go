package bot

import (
	"fmt"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/risk"
)

func accountIsBudget(p *broker.Profile) string {
	return fmt.Sprintf("the account is the budget, because Warder counts no fills of this bot at %s", p.Title)
}

// CheckDedicated returns an error that wraps [risk.ErrInvalid] if a new bot needs a dedicated account, and has none. stored are the limits
// of its credential.
func CheckDedicated(p *broker.Profile, l *risk.Limit, stored risk.Limits) error {
	if p.TakesStakes() || !l.MaxPosition.IsZero() || l.Dedicated {
		return nil
	}
	step := "add --dedicated-account"
	if l.Identity != (identity.Principal{}) {
		if stored.AreDedicated() {
			return nil
		}
		step = "run `" + l.DedicateCommand() + "`"
	}
	return fmt.Errorf("%w: %s; %s, and %s. Where the exchange has no subaccounts, that lets the bot spend all your cash there, "+
		"and sell all your coins of its symbols, so move out what it must not lose", risk.ErrInvalid, accountIsBudget(p), subaccount, step)
}

// isGuarded reports whether the bot has the account as its budget, in markets in which no position limit could replace that.
func (e *Exposure) isGuarded() bool {
	return e.Limits.AreGuarded() && !slices.Contains(Controls(e.Profile, e.namedMarkets()), MaxPosition)
}

func (e *Exposure) ofGuarded() WorstCase {
	w := WorstCase{NextStep: "move money out of the account"}
	w.Summary = "all of this account, because Warder counts no fills at " + e.Profile.Title
	if e.Limits.AllowDebts() {
		w.Summary += "; and debts, because a sale or a loan can open a position that loses more"
	}
	return w
}
