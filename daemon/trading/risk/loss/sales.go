package loss

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
)

// maxSales bounds the size of a record.
const maxSales = 20

// Sales are a bot's last spot sales of one symbol, the newest first. They are never changed in place. A sale has a result only once the
// purchase of its coins is known. The newest sales wait for that, in whatever order the exchange states them.
type Sales []Sale

// Sale is a fill, and what it has brought in.
type Sale struct {
	Sent time.Time    `json:"sent"` // its order
	Qty  money.Amount `json:"qty"`
	Cash money.Amount `json:"cash"`
}

// With adds a sale.
func (s Sales) With(sale Sale) Sales {
	if sale.Qty.Sign() <= 0 {
		return s
	}
	all := append(Sales{sale}, s...)
	slices.SortStableFunc(all, func(a, b Sale) int { return b.Sent.Compare(a.Sent) })
	return all[:min(len(all), maxSales)]
}

// CashOfLast returns what the last coins that were sold have brought in, or 0 if the sales have fewer.
func (s Sales) CashOfLast(qty money.Amount) (cash money.Amount) {
	for _, sale := range s {
		if !sale.Qty.Less(qty) {
			return cash.Add(sale.Cash.Mul(qty).Div(sale.Qty, money.Down))
		}
		qty, cash = qty.Sub(sale.Qty), cash.Add(sale.Cash)
	}
	return money.Amount{}
}
