package trading

import (
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// This file has what differs for bots at exchanges of binary options.

// demoOnlyClause ends the policy of a bot that may not use real money. Each trade at such an exchange has context.account.
const demoOnlyClause = "\nunless { context has account && context.account != \"demo\" }"

// chooseAccounts decides whether the bot's policy permits only demo accounts.
func (r *botAdder) chooseAccounts() error {
	if r.options.realMoney && !r.broker.GetTakesStakes() {
		return failure.New("leave it out; the key and --environment decide which account the bot uses",
			"--real-money is only for exchanges of binary options, and %s is none", r.broker.GetTitle())
	}
	r.bot.isDemoOnly = r.broker.GetTakesStakes() && !r.options.realMoney
	if stored := r.stored.policy; stored != nil && stored.GetText() != r.bot.policyText() {
		return r.conflict(`, or run "warder bot remove `+r.bot.String()+`" first`, "the policy %s exists, and permits other accounts (demo or real)",
			output.FullName(r.bot.namespace, r.bot.policy()))
	}
	return nil
}

// hasPolicyText reports whether "warder bot add" writes this text for the bot, with or without --real-money.
func (b tradingBot) hasPolicyText(text string) bool {
	other := b
	other.isDemoOnly = !b.isDemoOnly
	return text == b.policyText() || text == other.policyText()
}

// accountsText says which accounts a bot may trade in.
func accountsText(mayUseRealMoney bool) string {
	if mayUseRealMoney {
		return "demo and REAL MONEY"
	}
	return "demo only"
}
