package ledger

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// longestBalanceUse is for how long a balance bounds what a sale in doubt can take. The owner may have added coins since.
const longestBalanceUse = time.Hour

// mayOversell returns how many of the coins that a bot lacks it can really take. A broker that sells only what the account has gives it
// no more than the owner's last known coins. So if the owner has none, no sale in doubt is refused.
func (r *record) mayOversell(c *coins, lacking money.Amount, d *doubt) money.Amount {
	last, read := r.lastBalance(c.Symbol), r.Balances.At
	if !d.needsCoins || last == nil || d.asked.Sub(read).Abs() > longestBalanceUse ||
		slices.ContainsFunc(r.Coins, func(other *coins) bool {
			return other != c && last.isOf(other.Symbol) && other.Qty.Add(other.Unconfirmed).Sign() > 0
		}) ||
		slices.ContainsFunc(r.Orders, func(o *order) bool { return o.Kind == trade.Spot && o.Owner != c.Owner && last.isOf(o.Symbol) }) {
		return lacking
	}
	orders, most := r.spotOrdersOf(c.Owner, c.Symbol), last.Others
	isUnread := func(o *order) bool { return o.Sent.Before(read) && o.Seen.Before(read) }
	hasUnreadPurchase := slices.ContainsFunc(orders, func(o *order) bool { return o.Side == buy && isUnread(o) })
	for _, o := range orders {
		if o.Side == sell && o.Sent.Before(read) && (hasUnreadPurchase || isUnread(o)) { // the balance may lack what it has taken
			most = most.Add(rest(o.Qty, o.Filled))
		}
	}
	return money.Min(lacking, most)
}
