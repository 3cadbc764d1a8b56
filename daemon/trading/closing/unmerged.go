package closing

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/account"
	"warder/internal/slicesx"
)

// withhold finds the coins that other nodes may have sold without merging that. A second sale would take the owner's coins. Call it before
// the run sells anything. unread is why the open orders are not all known.
func (c *coins) withhold(ctx context.Context, unmerged []string, unread error) {
	defer c.withholdSinceBackup()
	defer c.withholdDoubted()
	nodes := slices.Compact(slices.Sorted(slices.Values(slices.Concat(unmerged, c.holding.Unmerged))))
	if len(nodes) == 0 || c.limits.areDedicated() {
		return
	}
	// Otherwise only root can have sold there, and a mere doubt should not keep an operator from getting out.
	botsCanSell := c.cfg.Controls.Rules.Outage().IsSeparated() || c.cfg.Controls.Rules.TimesWithoutQuorum()[c.Credential] > 0
	asset := c.assetOf(c.Symbol)
	balances, err := c.account.Balances(ctx, []string{asset})
	var why []string
	if missing := c.holding.LeastBalance.Sub(money.Max(money.Amount{}, balances[asset])); err == nil && missing.Sign() > 0 {
		c.withheld, why = missing, append(why, fmt.Sprintf("the balance has fallen by %s", missing))
		if !c.cfg.Controls.Rules.Outage().IsSeparated() {
			why[0] += fmt.Sprintf(" (if that was you, run: warder limit assign %s --identity %s %s=%s)", c.Credential, c.Owner, c.Symbol, c.holding.Qty)
		}
	}
	for _, o := range filter(c.strangers, c.mayBeBotsSale) {
		if botsCanSell {
			c.withheld, why = c.withheld.Add(o.Qty.Sub(o.Filled)), append(why, fmt.Sprintf("Warder does not know the open sale %s", o.ID))
		}
	}
	isUnknown := unread != nil || err != nil || c.holding.LeastBalance.IsZero() || slices.ContainsFunc(c.strangers, func(o account.Open) bool {
		return !o.IsRead || o.Side == "sell" && o.Qty.IsZero()
	})
	if isUnknown && botsCanSell {
		c.withheld, why = c.holding.Qty, []string{"Warder cannot compare the balance or the open orders"}
	}
	c.withheld = money.Min(c.withheld, c.holding.Qty)
	c.whyWithheld = fmt.Sprintf("they may have been sold through node %s: %s; repeat the command when all nodes are back, or sell them at the exchange",
		strings.Join(nodes, " or "), strings.Join(why, ", and "))
}

// withholdDoubted withholds the coins that the book has in doubt, as after a restore.
func (c *coins) withholdDoubted() {
	if c.withheld.Less(c.holding.Doubted) && !c.limits.areDedicated() {
		c.withheld = c.holding.Doubted
		c.whyWithheld = fmt.Sprintf("an order that Warder does not know may have sold them; check the account, run \"warder limit assign %s --identity %s %s=QUANTITY\", "+
			"and repeat the command", c.Credential, c.Owner, c.Symbol)
	}
}

// withholdSinceBackup withholds the coins of the open sales that a restored backup has lacked, such as a stop that the bot has moved.
// After a sale of these coins, such an order would sell the owner's.
func (c *coins) withholdSinceBackup() {
	known := c.cfg.Controls.Accounts.Ledger().Book(c.Credential)
	sales := filter(c.strangers, func(o account.Open) bool { return c.mayBeBotsSale(o) && known.MayBeSinceBackup(&o.ListedOrder) })
	if len(sales) == 0 {
		return
	}
	ids := strings.Join(slicesx.Map(sales, func(o account.Open) string { return o.ID }), ",")
	why := fmt.Sprintf(`the restored backup lacks the open sale %s; if it is the bot's, `+
		`run "warder limit assign %s --identity %s --orders %[1]s", or else cancel it at the exchange, and repeat the command`,
		ids, c.Credential, c.Owner)
	if c.withheld.Sign() > 0 {
		why = c.whyWithheld + ". Also, " + why
	}
	c.withheld, c.whyWithheld = c.holding.Qty, why
}

// mayBeBotsSale reports whether an unknown order may sell the bot's coins. A much larger one is the owner's.
func (c *coins) mayBeBotsSale(o account.Open) bool {
	return o.Side == "sell" && !c.holding.Qty.Mul(money.Int(2)).Less(o.Qty)
}
