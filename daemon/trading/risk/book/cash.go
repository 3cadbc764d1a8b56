package book

import (
	"fmt"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/timing"
)

// Cash is the balance of the currency with which the bots pay. In a book, it is the highest of the last hour.
type Cash struct {
	Asset string       `json:"asset"`
	Qty   money.Amount `json:"qty"`
	Since time.Time    `json:"since"`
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
		last.IsLow = most.Less(fall)
		return last
	}
	return now
}
