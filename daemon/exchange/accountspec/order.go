package accountspec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// OrderListSpec says how Warder reads and cancels one list of a broker's orders.
type OrderListSpec struct {
	// Name is the name that the attribute listed_in uses. Several lists can have the same name.
	Name string `yaml:"name"`
	// Market is a name in the profile's Markets. The expression market of Order overrides it.
	Market string           `yaml:"market"`
	Order  orderExpressions `yaml:"order"`
	// CancelOnly means that Warder reads the list only to cancel its orders. That is also so if Order has no quantity.
	CancelOnly bool `yaml:"cancel_only"`
	// NotCounted names the orders of such a list, in words for operators.
	NotCounted string `yaml:"not_counted"`
	// ReadFirst means that the list's entries place orders in other lists, as stop orders and strategies do. Warder reads it before those
	// lists. Otherwise it could miss an order that moves in between.
	ReadFirst bool `yaml:"read_first"`
	// Quotes, if set, are the quote currencies of all symbols in the list.
	Quotes []string `yaml:"quotes"`
	// OpenInSymbol lists the open orders of one symbol. For up to MostSymbols, that costs less of the rate limit than Open.
	OpenInSymbol *Query `yaml:"open_in_symbol"`
	MostSymbols  int    `yaml:"most_symbols"`

	Open    Query                   `yaml:"open"`    // the open orders, of all symbols or of one
	Symbols *Query                  `yaml:"symbols"` // the symbols that have open orders, if Open is for one symbol
	Lookup  syntax.OneOrMany[Query] `yaml:"lookup"`  // one order, open or ended; the first query that finds it decides
	Recent  *Query                  `yaml:"recent"`  // the ended orders of a symbol since a time
	History syntax.OneOrMany[Query] `yaml:"history"` // the ended orders since a time, of all symbols if the broker can list that
	Fees    *FeeSpec                `yaml:"fees"`    // if Order has no expression for the fees
	Answer  *placementSpec          `yaml:"answer"`
	OCO     *OCOSpec                `yaml:"oco"`
	// CancelAnswer reads the answer to a bot's cancellation. Its skip must leave out the answers of other endpoints.
	CancelAnswer *placementSpec `yaml:"cancel_answer"`
	// Report reads an ExecutionReport of FIX, whose tags are the members of a row.
	Report *placementSpec `yaml:"report"`
	// CancelledStop reads the answer to a bot's cancellation. It is the ID of a stop that has certainly ended before it fired, or "".
	CancelledStop expr.Expression `yaml:"cancelled_stop"`

	Cancel      syntax.OneOrMany[cancelSpec] `yaml:"cancel"`
	CancelEvery *RequestTemplate             `yaml:"cancel_every"` // cancels the list's orders of all symbols

	profile *Profile
}

// OCOSpec says that the broker fills only one order of a one-cancels-the-other pair, and that lookups find what it has filled.
type OCOSpec struct {
	// SecondID points to the ID of the second order in the answer to a new pair. It is "" if the pair has one ID.
	SecondID string `yaml:"second_id"`
}

// orderExpressions say how to read a [trade.ListedOrder] or a [trade.Position] from a row.
type orderExpressions struct {
	ID            expr.Expression `yaml:"id"`
	ClientID      expr.Expression `yaml:"client_id"`
	Symbol        expr.Expression `yaml:"symbol"`
	Side          expr.Expression `yaml:"side"`
	Qty           expr.Expression `yaml:"qty"`
	QuoteQty      expr.Expression `yaml:"quote_qty"`
	Price         expr.Expression `yaml:"price"`
	Trigger       expr.Expression `yaml:"trigger"`
	TriggerWhen   expr.Expression `yaml:"trigger_when"`
	Kind          expr.Expression `yaml:"kind"`
	Market        expr.Expression `yaml:"market"`
	Filled        expr.Expression `yaml:"filled"`
	Created       expr.Expression `yaml:"created"`
	Cost          expr.Expression `yaml:"cost"`
	Fee           expr.Expression `yaml:"fee"`
	QuoteFee      expr.Expression `yaml:"quote_fee"`
	OtherFee      expr.Expression `yaml:"other_fee"`
	OtherFeeAsset expr.Expression `yaml:"other_fee_asset"`
	Successor     expr.Expression `yaml:"successor"`
	SuccessorList expr.Expression `yaml:"successor_list"`

	QtyInCoins expr.Expression `yaml:"qty_in_coins"` // the default is that the market has no contracts
	AtMarket   expr.Expression `yaml:"at_market"`    // the default is that the order has no price
	ReduceOnly expr.Expression `yaml:"reduce_only"`
	NoValue    expr.Expression `yaml:"no_value"`
	Ended      expr.Expression `yaml:"ended"`
	Skip       expr.Expression `yaml:"skip"`
	Stopped    expr.Expression `yaml:"stopped"`
	Derived    expr.Expression `yaml:"derived"`
	Forced     expr.Expression `yaml:"forced"`
}

func (x *orderExpressions) texts() []*expr.Expression {
	return []*expr.Expression{&x.ID, &x.ClientID, &x.Symbol, &x.Side, &x.Qty, &x.QuoteQty, &x.Price, &x.Trigger, &x.TriggerWhen, &x.Kind, &x.Market,
		&x.Filled, &x.Created, &x.Cost, &x.Fee, &x.QuoteFee, &x.OtherFee, &x.OtherFeeAsset, &x.Successor, &x.SuccessorList}
}

func (x *orderExpressions) conditions() []*expr.Expression {
	return []*expr.Expression{&x.QtyInCoins, &x.AtMarket, &x.ReduceOnly, &x.NoValue, &x.Ended, &x.Skip, &x.Stopped, &x.Derived, &x.Forced}
}

// compile compiles the expressions, and checks the names that they can yield.
func (x *orderExpressions) compile(sc *accountScope) error {
	p := sc.profile
	expr.MarkGuards(&x.NoValue, &x.AtMarket, &x.Trigger)
	isMarket := func(name string) bool { _, exists := p.Markets[name]; return exists }
	return errors.Join(sc.CompileAll(expr.Text, x.texts()...), sc.CompileAll(expr.Bool, x.conditions()...),
		x.Market.CheckTexts("market", isMarket),
		x.Kind.CheckTexts("kind", func(kind string) bool { return slices.Contains(trade.MarketKinds(), trade.MarketKind(kind)) }),
		x.SuccessorList.CheckTexts("list of orders", p.Account.FollowsOrders))
}

// inherit copies the compiled expressions that x does not have.
func (x *orderExpressions) inherit(from *orderExpressions) {
	inherited := slices.Concat(from.texts(), from.conditions())
	for i, own := range slices.Concat(x.texts(), x.conditions()) {
		if own.Source == "" {
			*own = *inherited[i]
		}
	}
}

func (l *OrderListSpec) compile(sc *accountScope) error {
	l.profile = sc.profile
	l.CancelOnly = !l.isReadable()
	switch {
	case l.Name == "":
		return errors.New("name is missing")
	case l.NotCounted != "" && !l.CancelOnly:
		return errors.New("not_counted is only for a list that readings leave out")
	case l.Symbols != nil && !l.Open.PerSymbol():
		return errors.New("symbols needs {symbol} in the request open")
	case (l.OpenInSymbol != nil) != (l.MostSymbols > 0) || l.OpenInSymbol != nil && (!l.OpenInSymbol.PerSymbol() || l.Open.PerSymbol()):
		return errors.New("open_in_symbol needs {symbol} and most_symbols, and open must be for all symbols")
	case len(l.Lookup) > 0 && l.Order.ID.Source == "":
		return errors.New("lookup needs the order's id")
	}
	errs := []error{l.profile.checkMarketNames(l.Market), syntax.Within("order", l.Order.compile(sc)), l.compileCancel(sc), sc.CompileAll(expr.Text, &l.CancelledStop)}
	compile := func(name string, q *Query, expects answerShape, placeholders ...string) {
		errs = append(errs, syntax.Within(name, q.compile(sc, expects, placeholders...), q.Order.compile(sc)))
		q.Order.inherit(&l.Order)
	}
	compile("open", &l.Open, listOfRows, "symbol")
	if l.OpenInSymbol != nil {
		compile("open_in_symbol", l.OpenInSymbol, listOfRows, "symbol")
	}
	if l.Symbols != nil {
		compile("symbols", l.Symbols, listOfRows)
	}
	for i := range l.Lookup {
		compile("lookup", &l.Lookup[i], listOrObject, "symbol", "id")
	}
	if l.Recent != nil {
		compile("recent", l.Recent, listOfRows, "symbol", "since_ms", "since_s", "since_iso")
		l.Recent.stopAtOlderRows(&l.Recent.Order.Created)
	}
	for i := range l.History {
		q := &l.History[i]
		compile("history", q, listOfRows, "symbol", "since_ms", "since_s", "since_iso")
		q.stopAtOlderRows(&q.Order.Created)
	}
	if l.Fees != nil {
		errs = append(errs, syntax.Within("fees", l.Fees.compile(sc)))
	}
	if l.OCO != nil {
		errs = append(errs, syntax.Within("oco", syntax.CheckJSONPointers([]string{l.OCO.SecondID})))
	}
	if l.Answer != nil {
		errs = append(errs, syntax.Within("answer", l.Answer.compile(sc, &l.Order)))
	}
	if l.CancelAnswer != nil {
		errs = append(errs, syntax.Within("cancel_answer", l.CancelAnswer.compile(sc, &l.Order)))
	}
	if l.Report != nil {
		errs = append(errs, syntax.Within("report", l.Report.compile(sc, &l.Order)))
	}
	return errors.Join(errs...)
}

// isReadable reports whether readings of the account include the list.
func (l *OrderListSpec) isReadable() bool { return !l.CancelOnly && l.HasSizes() }

// HasSizes reports whether the profile reads more than the names of the list's orders.
func (l *OrderListSpec) HasSizes() bool {
	return l.Order.Qty.Source+l.Order.QuoteQty.Source+l.Open.Order.Qty.Source != ""
}

// Markets returns the names of the markets whose orders the list can have.
func (l *OrderListSpec) Markets() []string { return l.Open.Order.markets(l.profile, l.Market) }

// Kinds returns the kinds of markets whose orders the list can have.
func (l *OrderListSpec) Kinds() []trade.MarketKind { return l.Open.Order.kinds(l.profile, l.Market) }

// markets returns the names of the markets that rows can belong to. fallback is the market of the rows that name none.
func (x *orderExpressions) markets(p *Profile, fallback string) []string {
	names, isComplete := x.Market.PossibleTexts()
	if !isComplete {
		names = slices.Collect(maps.Keys(p.Markets))
	}
	names = slices.DeleteFunc(append(names, fallback), func(name string) bool { return name == "" })
	slices.Sort(names)
	return slices.Compact(names)
}

// kinds returns the kinds of markets that rows can belong to. It returns all kinds if the profile does not say.
func (x *orderExpressions) kinds(p *Profile, fallbackMarket string) (kinds []trade.MarketKind) {
	names, isComplete := x.Kind.PossibleTexts()
	if len(names) == 0 || slices.Contains(names, "") {
		for _, market := range x.markets(p, fallbackMarket) {
			kinds = append(kinds, p.Markets[market].Kind)
		}
	}
	for _, name := range names {
		if name != "" {
			kinds = append(kinds, trade.MarketKind(name))
		}
	}
	if !isComplete || len(kinds) == 0 || slices.Contains(kinds, "") {
		return trade.MarketKinds()
	}
	return kinds
}

// OrderName identifies a listed order or a position. It has what Warder needs to select and cancel an order, so an order can be cancelled
// even if its numbers cannot be read.
type OrderName struct {
	Symbol, ID string
	Kind       trade.MarketKind // "" if the profile does not say
	// IsSkipped means that the profile leaves the row out. The other fields are then empty.
	IsSkipped bool
	// IsStopped means that a strategy has ended with its position. It still counts, but there is nothing to cancel.
	IsStopped bool

	row    expr.Row
	market *trade.Market
}

// NameOf reads the name of the order in a row of one of the list's queries.
func (l *OrderListSpec) NameOf(row expr.Row) (OrderName, error) {
	return row.Query.(*Query).Order.readName(l.profile, l.Market, row)
}

func (x *orderExpressions) readName(p *Profile, fallbackMarket string, row expr.Row) (OrderName, error) {
	r := row.Reader()
	if r.IsTrue(&x.Skip) {
		return OrderName{IsSkipped: true}, r.Err
	}
	name := OrderName{Symbol: cmp.Or(r.Text(&x.Symbol), row.Symbol), ID: r.Text(&x.ID), Kind: trade.MarketKind(r.Text(&x.Kind)), IsStopped: r.IsTrue(&x.Stopped), row: row}
	if symbol, isText := row.Fields.(string); isText { // a list of symbols
		name.Symbol = symbol
	}
	if name.market = p.Market(row.Answer.Host, cmp.Or(r.Text(&x.Market), fallbackMarket)); name.market != nil {
		name.Kind = cmp.Or(name.Kind, name.market.Kind)
	}
	name.row.Symbol, name.row.ID = name.Symbol, name.ID
	if name.Symbol == "" || len(name.Symbol) > wire.MaxIdentifier || len(name.ID) > wire.MaxIdentifier {
		r.Failf("an entry of the list has no valid symbol or ID")
	}
	if name.Kind != "" && !slices.Contains(trade.MarketKinds(), name.Kind) {
		r.Failf("an entry of the list has an unknown kind of market")
	}
	return name, r.Err
}

// facts returns the facts that orders and positions have in common, except for their quantity.
func (x *orderExpressions) facts(r *expr.RowReader, name OrderName) trade.OrderFacts {
	f := trade.OrderFacts{Symbol: name.Symbol, Side: strings.ToLower(r.Text(&x.Side)), Kind: name.Kind, Market: name.market, Effect: trade.Increases}
	f.QtyInCoins = r.IsTrue(&x.QtyInCoins) || x.QtyInCoins.Source == "" && f.Market != nil && f.Market.Contracts.URL == ""
	if f.Side == bothSides {
		f.Side = ""
	} else if f.Side != "" && f.Side != "buy" && f.Side != "sell" {
		r.Failf("side is neither buy nor sell")
	}
	return f
}

// bothSides is the side of a strategy that can open a long or a short position. Its facts have no side.
const bothSides = "both"

// Read reads the order with a name that [OrderListSpec.NameOf] has returned.
func (l *OrderListSpec) Read(name OrderName) (trade.ListedOrder, error) {
	return name.row.Query.(*Query).Order.readOrder(l.Name, name, l.Fees)
}

func (x *orderExpressions) readOrder(list string, name OrderName, fees *FeeSpec) (trade.ListedOrder, error) {
	r := name.row.Reader()
	o := trade.ListedOrder{OrderFacts: x.facts(r, name), ID: name.ID, Created: r.Time("created", &x.Created), Ended: r.IsTrue(&x.Ended)}
	o.List, o.ClientID, o.Derived, o.Forced = list, r.Text(&x.ClientID), r.IsTrue(&x.Derived), r.IsTrue(&x.Forced)
	o.Successor, o.SuccessorList = r.Text(&x.Successor), r.Text(&x.SuccessorList)
	if r.IsTrue(&x.ReduceOnly) {
		o.Effect = trade.Reduces
	}
	x.readSizeAndPrices(r, &o.OrderFacts)
	x.readFills(r, &o)
	if o.FeesUnknown && fees != nil && fees.Rows != "" {
		fees.readInRow(&o, name.row)
	}
	switch {
	case o.ID == "" && x.ID.Source != "":
		r.Failf("id is missing")
	case len(o.ClientID) > wire.MaxIdentifier || len(o.Successor) > wire.MaxIdentifier:
		r.Failf("an ID is too long")
	case r.Text(&x.Side) == "" && o.Effect != trade.Reduces:
		r.Failf("side is missing")
	}
	if r.Err != nil {
		return trade.ListedOrder{}, fmt.Errorf("an order for %q: %w", name.Symbol, r.Err)
	}
	return o, nil
}

func (x *orderExpressions) readSizeAndPrices(r *expr.RowReader, f *trade.OrderFacts) {
	qty := r.Unsigned("qty", &x.Qty, false)
	f.Qty, f.Price, f.QuoteQty = trade.RoundUp(qty), r.Unsigned("price", &x.Price, false), trade.RoundUp(r.Unsigned("quote_qty", &x.QuoteQty, false))
	if f.Qty.IsZero() && f.Effect != trade.Reduces && r.Text(&x.Qty)+r.Text(&x.QuoteQty) == "" {
		r.Failf("qty is missing")
	}
	if f.Notional = f.QuoteQty; f.QtyInCoins {
		f.Notional = money.Max(f.Notional, trade.RoundUp(qty.Mul(f.Price)))
	}
	f.AtMarket = r.IsTrue(&x.AtMarket) || x.AtMarket.Source == "" && f.Price.IsZero()
	if f.Trigger = trade.EmptyIfZero(r.Unsigned("trigger", &x.Trigger, false).String()); f.Trigger != "" {
		f.TriggerWhen = trade.ToTriggerCondition(r.Text(&x.TriggerWhen))
	}
	f.NoValue = r.IsTrue(&x.NoValue)
}

// readFills reads what has been executed. An order that has ended must state it, or the coins that it has bought would not count.
func (x *orderExpressions) readFills(r *expr.RowReader, o *trade.ListedOrder) {
	o.Filled = trade.RoundDown(r.Unsigned("filled", &x.Filled, o.Ended && x.Filled.Source != ""))
	o.Cost = trade.RoundUp(r.Unsigned("cost", &x.Cost, false))
	o.Fee = trade.RoundUp(r.Exact("fee", &x.Fee, false))
	o.QuoteFee = trade.RoundUp(r.Exact("quote_fee", &x.QuoteFee, false))
	o.OtherFee, o.OtherFeeAsset = addOtherFee(r, &x.OtherFee, &x.OtherFeeAsset, money.Amount{}, "")
	o.FeesUnknown = o.Filled.Sign() > 0 && x.Fee.Source+x.QuoteFee.Source == ""
}

// addOtherFee adds a row's fee in a third coin to a sum. A sum of several coins has no known asset.
func addOtherFee(r *expr.RowReader, fee, asset *expr.Expression, sum money.Amount, assetOfSum string) (money.Amount, string) {
	paid := trade.RoundUp(r.Exact("other_fee", fee, false))
	if paid.Sign() <= 0 {
		return sum, assetOfSum
	}
	name := strings.ToUpper(r.Text(asset))
	if !wire.IsSafeIdentifier(name) || assetOfSum != "" && assetOfSum != name {
		name = trade.UnknownAsset
	}
	return sum.Add(paid), name
}

// FeeSpec says how Warder reads the fees of an order from a list, such as that of its fills. A fee is positive if the account has paid it.
type FeeSpec struct {
	// Request lists the fills of an order. Rows points to a list within the order's own row instead.
	Request *Query `yaml:"request"`
	Rows    string `yaml:"rows"`

	Fee      expr.Expression `yaml:"fee"`
	QuoteFee expr.Expression `yaml:"quote_fee"`
	Qty      expr.Expression `yaml:"qty"`  // optional; it shows whether fills are missing
	Cost     expr.Expression `yaml:"cost"` // optional; the sum replaces the order's cost
	Skip     expr.Expression `yaml:"skip"`

	OtherFee      expr.Expression `yaml:"other_fee"`
	OtherFeeAsset expr.Expression `yaml:"other_fee_asset"`
}

func (s *FeeSpec) compile(sc *accountScope) error {
	if (s.Request == nil) == (s.Rows == "") {
		return errors.New("set either request or rows")
	}
	errs := []error{syntax.CheckJSONPointers([]string{s.Rows}), sc.CompileAll(expr.Text, &s.Fee, &s.QuoteFee, &s.Qty, &s.Cost, &s.OtherFee, &s.OtherFeeAsset),
		sc.CompileAll(expr.Bool, &s.Skip)}
	if s.Request != nil {
		errs = append(errs, s.Request.compile(sc, listOfRows, "symbol", "id"))
	}
	return errors.Join(errs...)
}

// SetFees sets an order's fees to the sum of those of its fills. Brokers list fills with a delay. While fills are missing, the fees stay unknown.
func (s *FeeSpec) SetFees(o *trade.ListedOrder, fills []expr.Row) error {
	var fee, quoteFee, otherFee, qty, cost money.Amount
	r, count, otherAsset := &expr.RowReader{}, 0, ""
	for _, fill := range fills {
		if r.Row = fill; r.IsTrue(&s.Skip) {
			continue
		}
		count++
		fee = fee.Add(r.Exact("fee", &s.Fee, false))
		quoteFee = quoteFee.Add(r.Exact("quote_fee", &s.QuoteFee, false))
		otherFee, otherAsset = addOtherFee(r, &s.OtherFee, &s.OtherFeeAsset, otherFee, otherAsset)
		cost = cost.Add(r.Unsigned("cost", &s.Cost, s.Cost.Source != ""))
		qty = qty.Add(r.Unsigned("qty", &s.Qty, s.Qty.Source != ""))
	}
	lacksFills := count == 0 && s.Request != nil || s.Qty.Source != "" && trade.RoundUp(qty).Less(o.Filled)
	if r.Err == nil && !lacksFills {
		o.Fee, o.QuoteFee, o.FeesUnknown = trade.RoundUp(fee), trade.RoundUp(quoteFee), false
		o.OtherFee, o.OtherFeeAsset = otherFee, otherAsset
		if s.Cost.Source != "" {
			o.Cost = trade.RoundUp(cost)
		}
	}
	return syntax.Within("a fill", r.Err)
}

// readInRow sets an order's fees from the list in its row. If that list is missing or unreadable, the fees stay unknown.
func (s *FeeSpec) readInRow(o *trade.ListedOrder, row expr.Row) {
	if fills, err := row.RowsAt(s.Rows); err == nil {
		_ = s.SetFees(o, fills) // leaves the fees unknown after an error
	}
}
