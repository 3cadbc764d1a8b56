package accountspec

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// PositionSpec says how Warder reads the positions of a futures or margin market.
type PositionSpec struct {
	// Market is a name in the profile's Markets. The expression market of Position overrides it.
	Market  string `yaml:"market"`
	Request Query  `yaml:"request"`
	// Position uses the expressions symbol, side, qty, qty_in_coins, market, kind and skip. If side is empty, the sign of qty decides.
	Position orderExpressions `yaml:"position"`
	Skip     expr.Expression  `yaml:"skip"` // the same as skip in Position
	// Leverage and MarginMode yield the position's settings. Any other text than a number, isolated or cross means that they are unknown.
	Leverage   expr.Expression `yaml:"leverage"`
	MarginMode expr.Expression `yaml:"margin_mode"`
	Hedged     expr.Expression `yaml:"hedged"` // see [trade.Position]
	Quotes     []string        `yaml:"quotes"` // see [OrderListSpec.Quotes]

	profile *Profile
}

func (s *PositionSpec) compile(sc *accountScope) error {
	s.profile = sc.profile
	s.Position.inherit(&orderExpressions{Skip: s.Skip})
	if s.Position.Qty.Source == "" || s.Market+s.Position.Market.Source == "" {
		return errors.New("a position needs qty and a market")
	}
	return errors.Join(sc.profile.checkMarketNames(s.Market), s.Request.compile(sc, listOfRows, "symbol"), s.Position.compile(sc),
		sc.CompileAll(expr.Text, &s.Leverage, &s.MarginMode), sc.CompileAll(expr.Bool, &s.Hedged))
}

// Markets returns the names of the markets whose positions the request lists.
func (s *PositionSpec) Markets() []string { return s.Position.markets(s.profile, s.Market) }

// Kinds returns the kinds of markets whose positions the request lists.
func (s *PositionSpec) Kinds() []trade.MarketKind { return s.Position.kinds(s.profile, s.Market) }

// NameOf reads the name of the position in a row.
func (s *PositionSpec) NameOf(row expr.Row) (OrderName, error) {
	return s.Position.readName(s.profile, s.Market, row)
}

// Read reads the position with a name that [PositionSpec.NameOf] has returned. Its quantity is 0 if it is closed.
func (s *PositionSpec) Read(name OrderName) (trade.Position, error) {
	r := name.row.Reader()
	qty := r.Exact("qty", &s.Position.Qty, true)
	if r.Err == nil && qty.IsZero() { // brokers write many things for the side of a closed position
		return trade.Position{}, nil
	}
	position := trade.Position{OrderFacts: s.Position.facts(r, name)}
	switch {
	case qty.Sign() < 0 && position.Side == "buy":
		r.Failf("qty is negative, but the position is long")
	case qty.Sign() < 0:
		position.Side = "sell"
	case position.Side == "":
		position.Side = "buy"
	}
	position.Qty = trade.RoundUp(qty.Abs())
	position.AtMarket = true
	settings := name.row.Reader()                                                                    // its errors must not hide the position
	position.Leverage = settings.Exact("leverage", &s.Leverage, false).Abs().Round(2, money.Nearest) // some profiles compute it from the margin
	position.IsHedged = settings.IsTrue(&s.Hedged)
	if mode := settings.Text(&s.MarginMode); mode == "isolated" || mode == "cross" {
		position.MarginMode = mode
	}
	if r.Err != nil {
		return trade.Position{}, fmt.Errorf("the position in %q: %w", name.Symbol, r.Err)
	}
	return position, nil
}

// ErrNotInDollars means that a daily loss limit cannot work, because it counts dollars.
var ErrNotInDollars = problem.Internal("the account is not kept in dollars")

// EquitySpec says how Warder reads the value of one account in dollars, and what has moved into it or out of it.
type EquitySpec struct {
	// Markets names the markets whose results the value includes.
	Markets []string        `yaml:"markets"`
	Request Query           `yaml:"request"`
	Value   expr.Expression `yaml:"value"` // of a row; the rows are added
	Skip    expr.Expression `yaml:"skip"`
	// Collateral is all that the account holds, if Value can be less, or is a running result and therefore has no Flows.
	Collateral expr.Expression `yaml:"collateral"`
	// Currency is that of Value, if the account can have another one than dollars. Such an account has no daily loss limit.
	Currency expr.Expression `yaml:"currency"`
	// IncludesSpot means that the value includes the coins that spot orders buy.
	IncludesSpot bool       `yaml:"includes_spot"`
	Flows        []FlowSpec `yaml:"flows"`
	// Coins points to the list in a row in which the broker values each coin.
	Coins struct {
		Rows   string          `yaml:"rows"`
		Asset  expr.Expression `yaml:"asset"`
		Amount expr.Expression `yaml:"amount"`
		Value  expr.Expression `yaml:"value"`
	} `yaml:"coins"`
}

func (s *EquitySpec) compile(sc *accountScope) error {
	if len(s.Markets) == 0 {
		return errors.New("markets is missing")
	}
	s.Request.Empty = cmp.Or(s.Request.Empty, neverEmpty) // a false zero would be the loss of the whole account
	errs := []error{sc.profile.checkMarketNames(s.Markets...), s.Request.compile(sc, listOrObject),
		syntax.Within("value", sc.Compile(&s.Value, expr.Text)), sc.CompileAll(expr.Bool, &s.Skip), sc.CompileAll(expr.Text, &s.Currency, &s.Collateral)}
	errs = append(errs, syntax.Within("coins", syntax.CheckJSONPointers([]string{s.Coins.Rows}), sc.CompileAll(expr.Text, &s.Coins.Asset, &s.Coins.Amount, &s.Coins.Value)))
	for i := range s.Flows {
		errs = append(errs, syntax.Within("flows", s.Flows[i].compile(sc)))
	}
	return errors.Join(errs...)
}

// Read returns the value of the rows, rounded down.
func (s *EquitySpec) Read(rows []expr.Row) (money.Amount, error) {
	r, total, isStated := &expr.RowReader{}, money.Amount{}, false
	for _, row := range rows {
		if r.Row = row; !r.IsTrue(&s.Skip) {
			if currency := r.Text(&s.Currency); s.Currency.Source != "" && !symbol.IsDollar(currency) {
				r.Failf("%w, but in %.8q", ErrNotInDollars, currency)
			}
			total, isStated = total.Add(r.Exact("the equity", &s.Value, true)), true
		}
	}
	if !isStated && s.Request.Empty == neverEmpty {
		r.Failf("no row of the exchange's answer states the equity")
	}
	return trade.RoundDown(total), r.Err
}

// ReadCollateral returns what the account holds, and whether the rows state that. value is from [EquitySpec.Read].
func (s *EquitySpec) ReadCollateral(rows []expr.Row, value money.Amount) (held money.Amount, isKnown bool) {
	if len(s.Flows) > 0 {
		held, isKnown = value, true
	}
	for _, row := range rows {
		if stated, isNumber := money.Parse(row.Reader().Text(&s.Collateral)); isNumber {
			held, isKnown = money.Max(held, trade.RoundUp(stated)), true
		}
	}
	return held, isKnown
}

// ReadCoins returns how the broker values the coins in the rows. It leaves out what it cannot read.
func (s *EquitySpec) ReadCoins(rows []expr.Row) map[string]trade.Valuation {
	if s.Coins.Rows == "" {
		return nil
	}
	all := map[string]trade.Valuation{}
	for _, row := range rows {
		coins, _ := row.RowsAt(s.Coins.Rows)
		for _, coin := range coins {
			r := coin.Reader()
			v := trade.Valuation{Amount: r.Exact("the amount", &s.Coins.Amount, true), Dollars: r.Exact("the value", &s.Coins.Value, true)}
			if asset := r.Text(&s.Coins.Asset); r.Err == nil && v.Amount.Sign() > 0 && v.Dollars.Sign() > 0 {
				all[asset] = v
			}
		}
	}
	return all
}

// FlowSpec says how Warder reads deposits, withdrawals and transfers.
type FlowSpec struct {
	Request Query           `yaml:"request"`
	Asset   expr.Expression `yaml:"asset"`
	Amount  expr.Expression `yaml:"amount"`
	// Time is needed if the broker can also list entries from before the requested time.
	Time expr.Expression `yaml:"time"`
	Skip expr.Expression `yaml:"skip"`
	// Booked is the time of an outflow, if there is no Time. Warder does not select entries by it.
	Booked expr.Expression `yaml:"booked"`
	// ID is needed if an entry can change, for example its status.
	ID expr.Expression `yaml:"id"`
	// NotOutflow marks a negative entry that is no withdrawal or transfer, such as one side of a conversion.
	NotOutflow expr.Expression `yaml:"not_outflow"`
	// IsFee marks a positive entry that stands for a fee in a coin that the equity lacks.
	IsFee expr.Expression `yaml:"is_fee"`
}

func (s *FlowSpec) compile(sc *accountScope) error {
	s.Request.stopAtOlderRows(&s.Time)
	return errors.Join(s.Request.compile(sc, listOfRows, "since_ms", "since_s", "since_iso"), sc.Compile(&s.Asset, expr.Text),
		sc.Compile(&s.Amount, expr.Text), sc.CompileAll(expr.Text, &s.Time, &s.Booked, &s.ID), sc.CompileAll(expr.Bool, &s.Skip, &s.NotOutflow, &s.IsFee))
}

// Read returns the flows in the rows, for a request with these arguments. It rounds up, so that no loss looks too small.
func (s *FlowSpec) Read(rows []expr.Row, a Arguments) (flows []trade.Flow, err error) {
	r := &expr.RowReader{}
	for _, row := range rows {
		if r.Row = row; r.IsTrue(&s.Skip) {
			continue
		}
		if at := r.Time("time", &s.Time); !at.IsZero() && at.Before(a.Since) {
			continue
		}
		flow := trade.Flow{Asset: r.Text(&s.Asset), Amount: trade.RoundUp(r.Exact("amount", &s.Amount, true)), IsFee: r.IsTrue(&s.IsFee)}
		if !wire.IsSafeIdentifier(flow.Asset) {
			flow.Asset = trade.UnknownAsset
		}
		if !flow.Amount.IsZero() {
			flows = append(flows, flow)
		}
	}
	return flows, syntax.Within("an entry of the ledger", r.Err)
}

// HasOutflows reports whether an entry can be an outflow.
func (s *FlowSpec) HasOutflows() bool { return s.NotOutflow.Source != "yes" }

// ReadOutflows returns the rows with a negative amount, for a request with these arguments. With an error, it returns those that it could read.
func (s *FlowSpec) ReadOutflows(rows []expr.Row, a Arguments) (outflows []trade.Outflow, err error) {
	for _, row := range rows {
		r := row.Reader()
		if r.IsTrue(&s.Skip) || r.IsTrue(&s.NotOutflow) {
			continue
		}
		at := r.Time("time", &s.Time)
		o := trade.Outflow{ID: r.Text(&s.ID), Asset: r.Text(&s.Asset), Time: cmp.Or(at, r.Time("booked", &s.Booked))}
		o.Amount = trade.RoundUp(r.Exact("amount", &s.Amount, true).Neg())
		if !wire.IsSafeIdentifier(o.Asset) {
			r.Failf("asset is not valid")
		}
		if !wire.IsSafeIdentifier(o.ID) {
			entry, _ := json.Marshal([]any{row.Key, row.Fields}) // the fields come from JSON
			o.ID = shortDigest(cmp.Or(o.ID, string(entry)))
		}
		if err == nil {
			err = r.Err
		}
		if r.Err == nil && o.Amount.Sign() > 0 && (at.IsZero() || !at.Before(a.Since)) {
			outflows = append(outflows, o)
		}
	}
	return outflows, syntax.Within("a withdrawal or a transfer", err)
}

func shortDigest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}
