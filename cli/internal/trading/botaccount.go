package trading

import (
	"fmt"
	"slices"
	"strings"
)

// foundCoins returns what the account has of the bot's symbols, such as "0.25 BTC, 3 ETH", or "".
func (r *botAdder) foundCoins() string {
	var found []string
	for _, b := range r.plan.GetBalances() {
		if b.GetQuantity() != "0" {
			found = append(found, b.GetQuantity()+" "+b.GetAsset())
		}
	}
	return strings.Join(found, ", ")
}

func (r *botAdder) hasPattern() bool {
	return strings.Contains(strings.Join(r.request.GetSymbols(), ""), "*")
}

// askWhoseAccount shows the balances at a terminal, and reports whether the operator says that the account is dedicated.
func (r *botAdder) askWhoseAccount() bool {
	if r.options.statesAccount || r.sharesCredential() || len(r.plan.GetBalances()) == 0 {
		return false
	}
	if r.hasPattern() || !r.mayAsk() { // an account with a pattern cannot be dedicated
		return false
	}
	found := r.foundCoins()
	if found == "" {
		found = "no coins"
	}
	_, _ = fmt.Fprintf(r.Stderr, "Of the bot's symbols, the account has %s.\nAnswer no if any of these coins are yours, or if you will keep some there later.\n"+
		"May the bot sell all coins of its symbols in this account? [y/N] ", found)
	answer := strings.ToLower(r.ReadAnswer())
	return answer == "y" || answer == "yes"
}

// accountWarnings says what becomes of the coins that the account has already.
func (r *botAdder) accountWarnings() []string {
	switch found := r.foundCoins(); {
	case len(r.options.adopt) > 0 && r.couldTradeBefore():
		return []string{"--adopt is ignored, because the bot exists and may have traded; to change its coins, run: " + r.assignCommand("SYMBOL=QUANTITY")}
	case r.options.observe && !r.request.GetDedicatedAccount() && (found != "" || r.hasPattern()):
		return []string{fmt.Sprintf("until the limit is enforced, the bot can sell all coins in the account%s; afterwards only those that it has bought or adopted. To change these, run: %s",
			strings.TrimSuffix(", such as "+found, ", such as "), r.assignCommand("SYMBOL=QUANTITY"))}
	case len(r.request.GetAdopt()) > 0:
		return r.openSaleWarnings()
	case found == "" && r.hasPattern() && slices.Contains(r.plan.GetLimit().GetMarkets(), "spot"):
		return []string{"the bot may sell none of the account's coins; if it has trades open, run before it starts: " + r.assignCommand("SYMBOL=QUANTITY")}
	case found == "":
		return nil
	case r.plan.GetLimit().GetDedicatedAccount():
		return []string{fmt.Sprintf("the account has %s; the bot may sell these coins, and they count against its budget: it can buy only while they are worth less", found)}
	default:
		return append([]string{fmt.Sprintf("the account has %s, which the bot may not sell; if it has a trade open, run before it starts: %s", found, r.assignCommand("SYMBOL=QUANTITY"))},
			r.openSaleWarnings()...)
	}
}

// openSaleWarnings names the open sales of coins that the bot does not adopt.
func (r *botAdder) openSaleWarnings() (warnings []string) {
	if r.couldTradeBefore() || r.hasChosenOrders || len(r.options.adoptOrders) > 0 || r.plan.GetLimit().GetDedicatedAccount() {
		return nil
	}
	for _, b := range r.plan.GetBalances() {
		if b.GetInOpenSales() != "" && b.GetAdopted() == "" {
			warnings = append(warnings, fmt.Sprintf("open orders sell %s %s; if they are this bot's, it can cancel its stop, but not replace it, until you run: %s",
				b.GetInOpenSales(), b.GetAsset(), r.assignCommand(b.GetSymbol()+"="+b.GetInOpenSales())))
		}
	}
	return warnings
}
