package trading

import "warder/cli/internal/failure"

// This file has what differs for bots at exchanges of binary options.

func (r *botAdder) checkRealMoney() error {
	if r.options.realMoney && !r.broker.GetTakesStakes() {
		return failure.New("leave it out; the key and --environment decide which account the bot uses",
			"--real-money is only for exchanges of binary options, and %s is none", r.broker.GetTitle())
	}
	return nil
}

// accountsText says which accounts a bot may trade in.
func accountsText(mayUseRealMoney bool) string {
	if mayUseRealMoney {
		return "demo and REAL MONEY"
	}
	return "demo only"
}
