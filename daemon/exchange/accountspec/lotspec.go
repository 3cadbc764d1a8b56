package accountspec

import (
	"cmp"
	"errors"
	"slices"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
)

// LotSpec says how Warder reads which orders a market accepts. For each expression but Status, the first row that yields a text counts.
type LotSpec struct {
	Markets []string `yaml:"markets"`
	Request Query    `yaml:"request"`
	// NeedsKey means that the request is signed.
	NeedsKey bool `yaml:"needs_key"`
	// Also are public requests whose rows follow those of Request. Skip does not apply to them.
	Also []Query         `yaml:"also"`
	Skip expr.Expression `yaml:"skip"`

	Step          expr.Expression `yaml:"step"`
	Decimals      expr.Expression `yaml:"decimals"` // instead of Step
	MinQty        expr.Expression `yaml:"min_qty"`
	MaxQty        expr.Expression `yaml:"max_qty"` // of a market order
	MinValue      expr.Expression `yaml:"min_value"`
	PriceDecimals expr.Expression `yaml:"price_decimals"`

	// If one of the other expressions fails, its rule counts as absent: that must not stop an exit.
	Status        expr.Expression `yaml:"status"`    // yields a [MarketStatus]; the strictest of all rows counts
	MaxValue      expr.Expression `yaml:"max_value"` // of a market order
	MaxLimitQty   expr.Expression `yaml:"max_limit_qty"`
	MaxLimitValue expr.Expression `yaml:"max_limit_value"`
	Band          struct {
		Price       expr.Expression `yaml:"price"` // the others are multiples of it; the default is the last price
		LowestBuy   expr.Expression `yaml:"lowest_buy"`
		HighestBuy  expr.Expression `yaml:"highest_buy"`
		LowestSell  expr.Expression `yaml:"lowest_sell"`
		HighestSell expr.Expression `yaml:"highest_sell"`
	} `yaml:"band"`
	MinBuyValue  expr.Expression `yaml:"min_buy_value"`
	Tick         expr.Expression `yaml:"tick"`
	TickDecimals expr.Expression `yaml:"tick_decimals"` // instead of Tick
	Base         expr.Expression `yaml:"base"`
	Quote        expr.Expression `yaml:"quote"`
}

func (s *LotSpec) compile(sc *accountScope) error {
	s.Request.isPublic = !s.NeedsKey
	errs := []error{
		sc.profile.checkMarketNames(s.Markets...), s.Request.compile(sc, listOrObject, "symbol"), sc.CompileAll(expr.Bool, &s.Skip),
		sc.CompileAll(expr.Text, &s.Step, &s.Decimals, &s.MinQty, &s.MaxQty, &s.MinValue, &s.PriceDecimals, &s.Status, &s.MaxValue, &s.MaxLimitQty),
		sc.CompileAll(expr.Text, &s.MaxLimitValue, &s.MinBuyValue, &s.Tick, &s.TickDecimals, &s.Base, &s.Quote),
		sc.CompileAll(expr.Text, &s.Band.Price, &s.Band.LowestBuy, &s.Band.HighestBuy, &s.Band.LowestSell, &s.Band.HighestSell),
	}
	for i := range s.Also {
		s.Also[i].isPublic = true
		errs = append(errs, syntax.Within("also", s.Also[i].compile(sc, listOrObject, "symbol")))
	}
	isStatus := func(text string) bool { return slices.Contains(marketStatuses, MarketStatus(text)) }
	return errors.Join(append(errs, syntax.Within("status", s.Status.CheckTexts("market status", isStatus)))...)
}

// Read returns the rules of a market in the rows of Request, and in those of Also.
func (s *LotSpec) Read(kind trade.MarketKind, rows, also []expr.Row) (Lot, error) {
	r := &expr.RowReader{}
	rows = slices.DeleteFunc(rows, func(row expr.Row) bool { r.Row = row; return r.IsTrue(&s.Skip) })
	if len(rows) == 0 {
		return Lot{}, errors.New("the exchange does not list the symbol")
	}
	rows = append(rows, also...)
	first := func(name string, x *expr.Expression) (n money.Amount, isStated bool) {
		for _, r.Row = range rows {
			if r.Text(x) != "" {
				return money.Max(n, r.Unsigned(name, x, true)), true
			}
		}
		return n, false
	}
	number := func(name string, x *expr.Expression) money.Amount {
		n, _ := first(name, x)
		return n
	}
	stepOf := func(name string, x *expr.Expression) (step money.Amount) {
		if decimals, isStated := first(name, x); isStated {
			step, _ = money.Parse("1e-" + decimals.String()) // 0 for an absurd number
		}
		return step
	}
	l := Lot{
		Step: cmp.Or(number("step", &s.Step), stepOf("decimals", &s.Decimals)), PriceStep: stepOf("price_decimals", &s.PriceDecimals),
		MinQty: number("min_qty", &s.MinQty), MaxQty: number("max_qty", &s.MaxQty), MinValue: number("min_value", &s.MinValue),
		hasPositions: kind == trade.Futures,
	}
	err := r.Err
	l.MaxValue, l.MinBuyValue = number("max_value", &s.MaxValue), number("min_buy_value", &s.MinBuyValue)
	l.MaxLimitQty, l.MaxLimitValue = number("max_limit_qty", &s.MaxLimitQty), number("max_limit_value", &s.MaxLimitValue)
	l.Tick = cmp.Or(number("tick", &s.Tick), stepOf("tick_decimals", &s.TickDecimals), l.PriceStep)
	l.bandPrice = number("price", &s.Band.Price)
	l.buyBand = band{number("lowest_buy", &s.Band.LowestBuy), number("highest_buy", &s.Band.HighestBuy)}
	l.sellBand = band{number("lowest_sell", &s.Band.LowestSell), number("highest_sell", &s.Band.HighestSell)}
	for _, r.Row = range rows {
		if status := MarketStatus(r.Text(&s.Status)); slices.Index(marketStatuses, status) > slices.Index(marketStatuses, l.Status) {
			l.Status = status
		}
	}
	r.Row = rows[0]
	l.Base, l.Quote = r.Text(&s.Base), r.Text(&s.Quote)
	return l, err
}
