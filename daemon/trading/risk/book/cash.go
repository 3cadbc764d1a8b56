package book

import (
	"fmt"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// Cash is the balance of the currency with which the bots pay. In a book, it is the highest of the last hour.
type Cash struct {
	Asset string       `json:"asset"`
	Qty   money.Amount `json:"qty"`
	Since time.Time    `json:"since"`
	// Free is what no order has locked. In a book, it is that of the last balance.
	Free money.Amount `json:"free,omitzero"`
	// Result is that of the bots' coins at that time.
	Result money.Amount `json:"result,omitzero"`
	IsLow  bool         `json:"low,omitempty"` // one balance has shown a fall, and the next one must confirm it
}

// compareCash tells the owner if the cash has fallen by more than the bots can hold and lose. Somebody else has then spent or moved it,
// perhaps in a symbol whose orders Warder does not read.
func (b *Book) compareCash(last, now Cash, s *Snapshot) Cash {
	held := sum(b.Exposures(), func(e Exposure) money.Amount { return e.Value })
	now.Result = sum(b.Coins, resultOf)
	fall, most := last.Qty.Sub(now.Qty), money.Max(s.Rules.MaxSpending, held).Add(rest(last.Result, now.Result))
	switch {
	case now.Asset == "" || last.Asset != now.Asset || fall.Sign() <= 0:
	case most.Less(fall) && last.IsLow:
		text := fmt.Sprintf("%s %s have left the account, which is more than the bots' orders can have spent", fall, now.Asset)
		b.addNotice(notice{At: s.Began, Text: text, Missing: now.Asset})
	case most.Less(fall) || now.Since.Sub(last.Since) < timing.Memory:
		last.IsLow, last.Free = most.Less(fall), now.Free
		return last
	}
	return now
}

// WorthWith returns what the bots' coins are worth together with the account's cash, of which orders lock a part.
// An open purchase that locks no cash may have been filled, so it counts as coins.
func (b *Book) WorthWith(cash, locked money.Amount) money.Amount {
	held := sum(b.Coins, func(c *coins) money.Amount { return c.Value.Add(c.Unconfirmed) })
	ordered := sum(where(b.withDead(), func(o *Order) bool { return o.Kind == trade.Spot }), (*Order).exposure)
	return cash.Add(held).Add(rest(ordered, locked))
}
