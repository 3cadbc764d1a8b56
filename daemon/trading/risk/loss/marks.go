package loss

import (
	"cmp"
	"maps"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

var zero money.Amount

// Quote is the price of a symbol.
type Quote struct {
	Symbol  string       `json:"symbol"`
	Market  string       `json:"market"`
	InCoins bool         `json:"in_coins,omitempty"` // otherwise a quantity counts contracts
	Price   money.Amount `json:"price,omitzero"`     // 0 until a reading has found it
	Unit    money.Amount `json:"unit,omitzero"`      // the worth of the quantity 1
}

// QuoteOf returns the quote at which an entry was admitted, if its value has margin per cent for a market order. An exit has no Unit.
func QuoteOf(f *trade.OrderFacts, margin money.Amount) Quote {
	if f.Kind == trade.Spot || f.Market == nil || f.Qty.IsZero() {
		return Quote{}
	}
	q, hundred := Quote{Symbol: f.Symbol, Market: f.Market.Name, InCoins: f.QtyInCoins}, money.Int(100)
	if !f.AtMarket {
		margin = zero
	}
	if f.Effect != trade.Reduces {
		q.Unit = f.Notional.Mul(hundred).Div(f.Qty.Mul(hundred.Add(margin)), money.Down)
	}
	return q
}

// Mark is a position at the last reading's quote, with the fills since. A short position is negative.
type Mark struct {
	Quote
	Qty    money.Amount `json:"qty,omitzero"`
	Value  money.Amount `json:"value,omitzero"`
	Held   money.Amount `json:"held,omitzero"`   // the position's worth at that reading
	Traded money.Amount `json:"traded,omitzero"` // the value of these fills
	Unused time.Time    `json:"unused,omitzero"` // since when the symbol has had no position and no order
}

// Marks are the positions of an account, by any key.
type Marks map[string]Mark

// WithFill adds a fill at the price that an answer states, or else at a quote. stated can be nil.
func (all Marks) WithFill(key string, at Quote, qty money.Amount, stated *trade.ListedOrder) Marks {
	first := at
	if stated != nil && stated.QtyInCoins && stated.Cost.Sign() > 0 && stated.Filled.Sign() > 0 {
		at.Unit = stated.Cost.Div(stated.Filled, money.Down)
	}
	if at.Unit.IsZero() || at.Market == "" {
		return all
	}
	m, value, next := all[key], round(qty.Mul(at.Unit)), Marks{}
	maps.Copy(next, all)
	next[key] = Mark{cmp.Or(m.Quote, first), m.Qty.Add(qty), m.Value.Add(value), m.Held, m.Traded.Add(value.Abs()), time.Time{}}
	return next
}

// Range is what positions and fills have lost between two readings. Fees, funding and the exchange's mark price can add the Tolerance.
type Range struct{ Least, Most, Tolerance money.Amount }

// Revalue returns the marks at new quotes, and what they have lost. sizes are the present positions. A mark without a quote stays as it is.
func (all Marks) Revalue(quotes map[string]Quote, sizes map[string]money.Amount, at time.Time) (next Marks, lost Range) {
	next = Marks{}
	maps.Copy(next, all)
	for key, now := range quotes {
		m, qty, unit := all[key], sizes[key], now.Unit
		if !now.InCoins && unit == m.Unit && !m.Price.IsZero() { // an inverse contract keeps its worth, and gains with the price all the same
			unit = unit.Mul(now.Price).Div(m.Price, money.Down)
		}
		loss := round(m.Value.Sub(m.Qty.Mul(unit)))
		unknown := round(qty.Sub(m.Qty).Mul(cmp.Or(m.Unit, unit).Sub(unit))) // of the fills at unknown prices between the two quotes
		lost.Least, lost.Most = lost.Least.Add(loss).Add(money.Min(zero, unknown)), lost.Most.Add(loss).Add(money.Max(zero, unknown))
		value := round(qty.Mul(now.Unit))
		next[key] = Mark{Quote: now, Qty: qty, Value: value, Held: value.Abs()}
		held := money.Max(money.Max(m.Held, m.Value.Abs()), value.Abs())
		lost.Tolerance = lost.Tolerance.Add(part(held, 200)).Add(part(m.Traded, 500)).Add(part(loss.Abs(), 10))
		if _, isInUse := sizes[key]; !isInUse { // the quote stays for a moment, because the positions can be empty by mistake
			next[key] = Mark{Quote: now, Unused: cmp.Or(m.Unused, at)}
			if at.Sub(next[key].Unused) > timing.Unexplained {
				delete(next, key)
			}
		}
	}
	return next, lost
}

func round(a money.Amount) money.Amount         { return a.Round(money.Decimals, money.Down) }
func part(a money.Amount, n int64) money.Amount { return a.Div(money.Int(n), money.Up) }
