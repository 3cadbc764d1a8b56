package broker

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"warder/daemon/core/problem"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
)

// PositionSpec says how Warder reads the positions of a futures or margin market.
type PositionSpec struct {
	// Market is a name in the profile's Markets. The expression market of Position overrides it.
	Market  string `yaml:"market"`
	Request Query  `yaml:"request"`
	// Position uses the expressions symbol, side, qty, qty_in_coins, market, kind and skip. If side is empty, the sign of qty decides.
	Position orderExpressions `yaml:"position"`
	Skip     expression       `yaml:"skip"` // the same as skip in Position

	profile *accountProfile
}

func (s *PositionSpec) compile(sc *accountScope) error {
	s.profile = sc.profile
	s.Position.inherit(&orderExpressions{Skip: s.Skip})
	if s.Position.Qty.source == "" || s.Market+s.Position.Market.source == "" {
		return errors.New("a position needs qty and a market")
	}
	return errors.Join(sc.profile.checkMarketNames(s.Market), s.Request.compile(sc, listOfRows, "symbol"), s.Position.compile(sc))
}

// Markets returns the names of the markets whose positions the request lists.
func (s *PositionSpec) Markets() []string { return s.Position.markets(s.profile, s.Market) }

// Kinds returns the kinds of markets whose positions the request lists.
func (s *PositionSpec) Kinds() []MarketKind { return s.Position.kinds(s.profile, s.Market) }

// NameOf reads the name of the position in a row.
func (s *PositionSpec) NameOf(row Row) (OrderName, error) {
	return s.Position.readName(s.profile, s.Market, row)
}

// Read reads the position with a name that [PositionSpec.NameOf] has returned. Its quantity is 0 if it is closed.
func (s *PositionSpec) Read(name OrderName) (Position, error) {
	r := name.row.reader()
	qty := r.exact("qty", &s.Position.Qty, true)
	if r.err == nil && qty.IsZero() { // brokers write many things for the side of a closed position
		return Position{}, nil
	}
	position := Position{s.Position.facts(r, name)}
	switch {
	case qty.Sign() < 0 && position.Side == "buy":
		r.failf("qty is negative, but the position is long")
	case qty.Sign() < 0:
		position.Side = "sell"
	case position.Side == "":
		position.Side = "buy"
	}
	position.Qty = roundUp(qty.Abs())
	position.AtMarket = true
	if r.err != nil {
		return Position{}, fmt.Errorf("the position in %q: %w", name.Symbol, r.err)
	}
	return position, nil
}

// ErrNotInDollars means that a daily loss limit cannot work, because it counts dollars.
var ErrNotInDollars = problem.Internal("the account is not kept in dollars")

// EquitySpec says how Warder reads the value of one account in dollars, and what has moved into it or out of it.
type EquitySpec struct {
	// Markets names the markets whose results the value includes.
	Markets []string   `yaml:"markets"`
	Request Query      `yaml:"request"`
	Value   expression `yaml:"value"` // of a row; the rows are added
	Skip    expression `yaml:"skip"`
	// Currency is that of Value, if the account can have another one than dollars. Such an account has no daily loss limit.
	Currency expression `yaml:"currency"`
	// IncludesSpot means that the value includes the coins that spot orders buy.
	IncludesSpot bool       `yaml:"includes_spot"`
	Flows        []FlowSpec `yaml:"flows"`
}

func (s *EquitySpec) compile(sc *accountScope) error {
	if len(s.Markets) == 0 {
		return errors.New("markets is missing")
	}
	errs := []error{sc.profile.checkMarketNames(s.Markets...), s.Request.compile(sc, listOrObject),
		within("value", sc.compile(&s.Value, typeText)), sc.compileAll(typeBool, &s.Skip), sc.compileAll(typeText, &s.Currency)}
	for i := range s.Flows {
		errs = append(errs, within("flows", s.Flows[i].compile(sc)))
	}
	return errors.Join(errs...)
}

// Read returns the value of the rows, rounded down.
func (s *EquitySpec) Read(rows []Row) (money.Amount, error) {
	r, total := &rowReader{}, money.Amount{}
	for _, row := range rows {
		if r.row = row; !r.isTrue(&s.Skip) {
			if currency := r.text(&s.Currency); s.Currency.source != "" && !symbol.IsDollar(currency) {
				r.failf("%w, but in %.8q", ErrNotInDollars, currency)
			}
			total = total.Add(r.exact("the equity", &s.Value, true))
		}
	}
	return roundDown(total), r.err
}

// FlowSpec says how Warder reads deposits, withdrawals and transfers.
type FlowSpec struct {
	Request Query      `yaml:"request"`
	Asset   expression `yaml:"asset"`
	Amount  expression `yaml:"amount"`
	// Time is needed if the broker can also list entries from before the requested time.
	Time expression `yaml:"time"`
	Skip expression `yaml:"skip"`
	// Booked is the time of an outflow, if there is no Time. Warder does not select entries by it.
	Booked expression `yaml:"booked"`
	// ID is needed if an entry can change, for example its status.
	ID expression `yaml:"id"`
	// NotOutflow marks a negative entry that is no withdrawal or transfer, such as one side of a conversion.
	NotOutflow expression `yaml:"not_outflow"`
}

func (s *FlowSpec) compile(sc *accountScope) error {
	s.Request.stopAtOlderRows(&s.Time)
	return errors.Join(s.Request.compile(sc, listOfRows, "since_ms", "since_s", "since_iso"), sc.compile(&s.Asset, typeText),
		sc.compile(&s.Amount, typeText), sc.compileAll(typeText, &s.Time, &s.Booked, &s.ID), sc.compileAll(typeBool, &s.Skip, &s.NotOutflow))
}

// Read returns the flows in the rows, for a request with these arguments. It rounds up, so that no loss looks too small.
func (s *FlowSpec) Read(rows []Row, a Arguments) (flows []Flow, err error) {
	r := &rowReader{}
	for _, row := range rows {
		if r.row = row; r.isTrue(&s.Skip) {
			continue
		}
		if at := r.time("time", &s.Time); !at.IsZero() && at.Before(a.Since) {
			continue
		}
		flow := Flow{Asset: r.text(&s.Asset), Amount: roundUp(r.exact("amount", &s.Amount, true))}
		if !isSafeIdentifier(flow.Asset) {
			r.failf("asset is not valid")
		}
		if !flow.Amount.IsZero() {
			flows = append(flows, flow)
		}
	}
	return flows, within("an entry of the ledger", r.err)
}

// HasOutflows reports whether an entry can be an outflow.
func (s *FlowSpec) HasOutflows() bool { return s.NotOutflow.source != "yes" }

// ReadOutflows returns the rows with a negative amount, for a request with these arguments. With an error, it returns those that it could read.
func (s *FlowSpec) ReadOutflows(rows []Row, a Arguments) (outflows []Outflow, err error) {
	for _, row := range rows {
		r := row.reader()
		if r.isTrue(&s.Skip) || r.isTrue(&s.NotOutflow) {
			continue
		}
		at := r.time("time", &s.Time)
		o := Outflow{ID: r.text(&s.ID), Asset: r.text(&s.Asset), Time: cmp.Or(at, r.time("booked", &s.Booked))}
		o.Amount = roundUp(r.exact("amount", &s.Amount, true).Neg())
		if !isSafeIdentifier(o.Asset) {
			r.failf("asset is not valid")
		}
		if !isSafeIdentifier(o.ID) {
			entry, _ := json.Marshal([]any{row.key, row.fields}) // the fields come from JSON
			o.ID = shortDigest(cmp.Or(o.ID, string(entry)))
		}
		if err = cmp.Or(err, r.err); r.err == nil && o.Amount.Sign() > 0 && (at.IsZero() || !at.Before(a.Since)) {
			outflows = append(outflows, o)
		}
	}
	return outflows, within("a withdrawal or a transfer", err)
}

func shortDigest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}
