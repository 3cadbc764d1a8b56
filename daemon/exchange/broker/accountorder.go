package broker

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/exchange/money"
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

	Open    Query            `yaml:"open"`    // the open orders, of all symbols or of one
	Symbols *Query           `yaml:"symbols"` // the symbols that have open orders, if Open is for one symbol
	Lookup  oneOrMany[Query] `yaml:"lookup"`  // one order, open or ended; the first query that finds it decides
	Recent  *Query           `yaml:"recent"`  // the ended orders of a symbol since a time
	History oneOrMany[Query] `yaml:"history"` // the ended orders since a time, of all symbols if the broker can list that
	Fees    *FeeSpec         `yaml:"fees"`    // if Order has no expression for the fees
	Answer  *placementSpec   `yaml:"answer"`
	OCO     *OCOSpec         `yaml:"oco"`

	Cancel      oneOrMany[cancelSpec] `yaml:"cancel"`
	CancelEvery *RequestTemplate      `yaml:"cancel_every"` // cancels the list's orders of all symbols

	profile *accountProfile
}

// OCOSpec says that the broker fills only one order of a one-cancels-the-other pair, and that lookups find what it has filled.
type OCOSpec struct {
	// SecondID points to the ID of the second order in the answer to a new pair. It is "" if the pair has one ID.
	SecondID string `yaml:"second_id"`
}

// orderExpressions say how to read a [ListedOrder] or a [Position] from a row.
type orderExpressions struct {
	ID            expression `yaml:"id"`
	ClientID      expression `yaml:"client_id"`
	Symbol        expression `yaml:"symbol"`
	Side          expression `yaml:"side"`
	Qty           expression `yaml:"qty"`
	QuoteQty      expression `yaml:"quote_qty"`
	Price         expression `yaml:"price"`
	Trigger       expression `yaml:"trigger"`
	TriggerWhen   expression `yaml:"trigger_when"`
	Kind          expression `yaml:"kind"`
	Market        expression `yaml:"market"`
	Filled        expression `yaml:"filled"`
	Created       expression `yaml:"created"`
	Cost          expression `yaml:"cost"`
	Fee           expression `yaml:"fee"`
	QuoteFee      expression `yaml:"quote_fee"`
	Successor     expression `yaml:"successor"`
	SuccessorList expression `yaml:"successor_list"`

	QtyInCoins expression `yaml:"qty_in_coins"` // the default is that the market has no contracts
	AtMarket   expression `yaml:"at_market"`    // the default is that the order has no price
	ReduceOnly expression `yaml:"reduce_only"`
	NoValue    expression `yaml:"no_value"`
	Ended      expression `yaml:"ended"`
	Skip       expression `yaml:"skip"`
	Stopped    expression `yaml:"stopped"`
	Derived    expression `yaml:"derived"`
}

func (x *orderExpressions) texts() []*expression {
	return []*expression{&x.ID, &x.ClientID, &x.Symbol, &x.Side, &x.Qty, &x.QuoteQty, &x.Price, &x.Trigger, &x.TriggerWhen, &x.Kind, &x.Market,
		&x.Filled, &x.Created, &x.Cost, &x.Fee, &x.QuoteFee, &x.Successor, &x.SuccessorList}
}

func (x *orderExpressions) conditions() []*expression {
	return []*expression{&x.QtyInCoins, &x.AtMarket, &x.ReduceOnly, &x.NoValue, &x.Ended, &x.Skip, &x.Stopped, &x.Derived}
}

// compile compiles the expressions, and checks the names that they can yield.
func (x *orderExpressions) compile(sc *accountScope) error {
	p := sc.profile
	markGuards(&x.NoValue, &x.AtMarket, &x.Trigger)
	isMarket := func(name string) bool { _, exists := p.Markets[name]; return exists }
	return errors.Join(sc.compileAll(typeText, x.texts()...), sc.compileAll(typeBool, x.conditions()...),
		x.Market.checkTexts("market", isMarket),
		x.Kind.checkTexts("kind", func(kind string) bool { return slices.Contains(MarketKinds(), MarketKind(kind)) }),
		x.SuccessorList.checkTexts("list of orders", p.Account.FollowsOrders))
}

// inherit copies the compiled expressions that x does not have.
func (x *orderExpressions) inherit(from *orderExpressions) {
	inherited := slices.Concat(from.texts(), from.conditions())
	for i, own := range slices.Concat(x.texts(), x.conditions()) {
		if own.source == "" {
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
	case len(l.Lookup) > 0 && l.Order.ID.source == "":
		return errors.New("lookup needs the order's id")
	}
	errs := []error{l.profile.checkMarketNames(l.Market), within("order", l.Order.compile(sc)), l.compileCancel(sc)}
	compile := func(name string, q *Query, expects answerShape, placeholders ...string) {
		errs = append(errs, within(name, q.compile(sc, expects, placeholders...), q.Order.compile(sc)))
		q.Order.inherit(&l.Order)
	}
	compile("open", &l.Open, listOfRows, "symbol")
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
		errs = append(errs, within("fees", l.Fees.compile(sc)))
	}
	if l.OCO != nil {
		errs = append(errs, within("oco", checkJSONPointers([]string{l.OCO.SecondID})))
	}
	if l.Answer != nil {
		errs = append(errs, within("answer", l.Answer.compile(sc, &l.Order)))
	}
	return errors.Join(errs...)
}

// isReadable reports whether readings of the account include the list.
func (l *OrderListSpec) isReadable() bool {
	return !l.CancelOnly && l.Order.Qty.source+l.Order.QuoteQty.source+l.Open.Order.Qty.source != ""
}

// Markets returns the names of the markets whose orders the list can have.
func (l *OrderListSpec) Markets() []string { return l.Open.Order.markets(l.profile, l.Market) }

// Kinds returns the kinds of markets whose orders the list can have.
func (l *OrderListSpec) Kinds() []MarketKind { return l.Open.Order.kinds(l.profile, l.Market) }

// markets returns the names of the markets that rows can belong to. fallback is the market of the rows that name none.
func (x *orderExpressions) markets(p *accountProfile, fallback string) []string {
	names, isComplete := x.Market.possibleTexts()
	if !isComplete {
		names = slices.Collect(maps.Keys(p.Markets))
	}
	names = slices.DeleteFunc(append(names, fallback), func(name string) bool { return name == "" })
	slices.Sort(names)
	return slices.Compact(names)
}

// kinds returns the kinds of markets that rows can belong to. It returns all kinds if the profile does not say.
func (x *orderExpressions) kinds(p *accountProfile, fallbackMarket string) (kinds []MarketKind) {
	names, isComplete := x.Kind.possibleTexts()
	if len(names) == 0 || slices.Contains(names, "") {
		for _, market := range x.markets(p, fallbackMarket) {
			kinds = append(kinds, p.Markets[market].Kind)
		}
	}
	for _, name := range names {
		if name != "" {
			kinds = append(kinds, MarketKind(name))
		}
	}
	if !isComplete || len(kinds) == 0 || slices.Contains(kinds, "") {
		return MarketKinds()
	}
	return kinds
}

// OrderName identifies a listed order or a position. It has what Warder needs to select and cancel an order, so an order can be cancelled
// even if its numbers cannot be read.
type OrderName struct {
	Symbol, ID string
	Kind       MarketKind // "" if the profile does not say
	// IsSkipped means that the profile leaves the row out. The other fields are then empty.
	IsSkipped bool
	// IsStopped means that a strategy has ended with its position. It still counts, but there is nothing to cancel.
	IsStopped bool

	row    Row
	market *Market
}

// NameOf reads the name of the order in a row of one of the list's queries.
func (l *OrderListSpec) NameOf(row Row) (OrderName, error) {
	return row.query.(*Query).Order.readName(l.profile, l.Market, row)
}

func (x *orderExpressions) readName(p *accountProfile, fallbackMarket string, row Row) (OrderName, error) {
	r := row.reader()
	if r.isTrue(&x.Skip) {
		return OrderName{IsSkipped: true}, r.err
	}
	name := OrderName{Symbol: cmp.Or(r.text(&x.Symbol), row.symbol), ID: r.text(&x.ID), Kind: MarketKind(r.text(&x.Kind)), IsStopped: r.isTrue(&x.Stopped), row: row}
	if symbol, isText := row.fields.(string); isText { // a list of symbols
		name.Symbol = symbol
	}
	if name.market = p.Market(row.answer.host, cmp.Or(r.text(&x.Market), fallbackMarket)); name.market != nil {
		name.Kind = cmp.Or(name.Kind, name.market.Kind)
	}
	name.row.symbol, name.row.id = name.Symbol, name.ID
	if name.Symbol == "" || len(name.Symbol) > maxIdentifier || len(name.ID) > maxIdentifier {
		r.failf("an entry of the list has no valid symbol or ID")
	}
	if name.Kind != "" && !slices.Contains(MarketKinds(), name.Kind) {
		r.failf("an entry of the list has an unknown kind of market")
	}
	return name, r.err
}

// facts returns the facts that orders and positions have in common, except for their quantity.
func (x *orderExpressions) facts(r *rowReader, name OrderName) OrderFacts {
	f := OrderFacts{Symbol: name.Symbol, Side: strings.ToLower(r.text(&x.Side)), Kind: name.Kind, Market: name.market, Effect: Increases}
	f.QtyInCoins = r.isTrue(&x.QtyInCoins) || x.QtyInCoins.source == "" && f.Market != nil && f.Market.Contracts.URL == ""
	if f.Side == bothSides {
		f.Side = ""
	} else if f.Side != "" && f.Side != "buy" && f.Side != "sell" {
		r.failf("side is neither buy nor sell")
	}
	return f
}

// bothSides is the side of a strategy that can open a long or a short position. Its facts have no side.
const bothSides = "both"

// Read reads the order with a name that [OrderListSpec.NameOf] has returned.
func (l *OrderListSpec) Read(name OrderName) (ListedOrder, error) {
	return name.row.query.(*Query).Order.readOrder(l.Name, name, l.Fees)
}

func (x *orderExpressions) readOrder(list string, name OrderName, fees *FeeSpec) (ListedOrder, error) {
	r := name.row.reader()
	o := ListedOrder{OrderFacts: x.facts(r, name), ID: name.ID, Created: r.time("created", &x.Created), Ended: r.isTrue(&x.Ended)}
	o.List, o.ClientID, o.Derived = list, r.text(&x.ClientID), r.isTrue(&x.Derived)
	o.Successor, o.SuccessorList = r.text(&x.Successor), r.text(&x.SuccessorList)
	if r.isTrue(&x.ReduceOnly) {
		o.Effect = Reduces
	}
	x.readSizeAndPrices(r, &o.OrderFacts)
	x.readFills(r, &o)
	if o.FeesUnknown && fees != nil && fees.Rows != "" {
		fees.readInRow(&o, name.row)
	}
	switch {
	case o.ID == "" && x.ID.source != "":
		r.failf("id is missing")
	case len(o.ClientID) > maxIdentifier || len(o.Successor) > maxIdentifier:
		r.failf("an ID is too long")
	case r.text(&x.Side) == "" && o.Effect != Reduces:
		r.failf("side is missing")
	}
	if r.err != nil {
		return ListedOrder{}, fmt.Errorf("an order for %q: %w", name.Symbol, r.err)
	}
	return o, nil
}

func (x *orderExpressions) readSizeAndPrices(r *rowReader, f *OrderFacts) {
	qty := r.unsigned("qty", &x.Qty, false)
	f.Qty, f.Price, f.QuoteQty = roundUp(qty), r.unsigned("price", &x.Price, false), roundUp(r.unsigned("quote_qty", &x.QuoteQty, false))
	if f.Qty.IsZero() && f.Effect != Reduces && r.text(&x.Qty)+r.text(&x.QuoteQty) == "" {
		r.failf("qty is missing")
	}
	if f.Notional = f.QuoteQty; f.QtyInCoins {
		f.Notional = money.Max(f.Notional, roundUp(qty.Mul(f.Price)))
	}
	f.AtMarket = r.isTrue(&x.AtMarket) || x.AtMarket.source == "" && f.Price.IsZero()
	if f.Trigger = emptyIfZero(r.unsigned("trigger", &x.Trigger, false).String()); f.Trigger != "" {
		f.TriggerWhen = toTriggerCondition(r.text(&x.TriggerWhen))
	}
	f.NoValue = r.isTrue(&x.NoValue)
}

// readFills reads what has been executed. An order that has ended must state it, or the coins that it has bought would not count.
func (x *orderExpressions) readFills(r *rowReader, o *ListedOrder) {
	o.Filled = roundDown(r.unsigned("filled", &x.Filled, o.Ended && x.Filled.source != ""))
	o.Cost = roundUp(r.unsigned("cost", &x.Cost, false))
	o.Fee = roundUp(r.exact("fee", &x.Fee, false))
	o.QuoteFee = roundUp(r.exact("quote_fee", &x.QuoteFee, false))
	o.FeesUnknown = o.Filled.Sign() > 0 && x.Fee.source+x.QuoteFee.source == ""
}

// FeeSpec says how Warder reads the fees of an order from a list, such as that of its fills. A fee is positive if the account has paid it.
type FeeSpec struct {
	// Request lists the fills of an order. Rows points to a list within the order's own row instead.
	Request *Query `yaml:"request"`
	Rows    string `yaml:"rows"`

	Fee      expression `yaml:"fee"`
	QuoteFee expression `yaml:"quote_fee"`
	Qty      expression `yaml:"qty"`  // optional; it shows whether fills are missing
	Cost     expression `yaml:"cost"` // optional; the sum replaces the order's cost
	Skip     expression `yaml:"skip"`
}

func (s *FeeSpec) compile(sc *accountScope) error {
	if (s.Request == nil) == (s.Rows == "") {
		return errors.New("set either request or rows")
	}
	errs := []error{checkJSONPointers([]string{s.Rows}), sc.compileAll(typeText, &s.Fee, &s.QuoteFee, &s.Qty, &s.Cost), sc.compileAll(typeBool, &s.Skip)}
	if s.Request != nil {
		errs = append(errs, s.Request.compile(sc, listOfRows, "symbol", "id"))
	}
	return errors.Join(errs...)
}

// SetFees sets an order's fees to the sum of those of its fills. Brokers list fills with a delay. While fills are missing, the fees stay unknown.
func (s *FeeSpec) SetFees(o *ListedOrder, fills []Row) error {
	var fee, quoteFee, qty, cost money.Amount
	r, count := &rowReader{}, 0
	for _, fill := range fills {
		if r.row = fill; r.isTrue(&s.Skip) {
			continue
		}
		count++
		fee = fee.Add(r.exact("fee", &s.Fee, false))
		quoteFee = quoteFee.Add(r.exact("quote_fee", &s.QuoteFee, false))
		cost = cost.Add(r.unsigned("cost", &s.Cost, s.Cost.source != ""))
		qty = qty.Add(r.unsigned("qty", &s.Qty, s.Qty.source != ""))
	}
	lacksFills := count == 0 && s.Request != nil || s.Qty.source != "" && roundUp(qty).Less(o.Filled)
	if r.err == nil && !lacksFills {
		o.Fee, o.QuoteFee, o.FeesUnknown = roundUp(fee), roundUp(quoteFee), false
		if s.Cost.source != "" {
			o.Cost = roundUp(cost)
		}
	}
	return within("a fill", r.err)
}

// readInRow sets an order's fees from the list in its row. If that list is missing or unreadable, the fees stay unknown.
func (s *FeeSpec) readInRow(o *ListedOrder, row Row) {
	if fills, err := row.rowsAt(s.Rows); err == nil {
		_ = s.SetFees(o, fills) // leaves the fees unknown after an error
	}
}

// placementSpec says how the answer to a new order describes the order's state.
type placementSpec struct {
	// Rows or Row points to the order, or to a list with only this order.
	Rows  string           `yaml:"rows"`
	Row   string           `yaml:"row"`
	Order orderExpressions `yaml:"order"` // overrides expressions of the list's order
	Fees  *FeeSpec         `yaml:"fees"`  // overrides those of the list
}

func (s *placementSpec) compile(sc *accountScope, listed *orderExpressions) error {
	errs := []error{s.Order.compile(sc), checkJSONPointers([]string{s.Rows, s.Row})}
	s.Order.inherit(listed)
	if s.Fees != nil {
		errs = append(errs, s.Fees.compile(sc))
	}
	return errors.Join(errs...)
}

// listWithAnswer returns the list that can read the answer to an order, or nil.
func (a *AccountSpec) listWithAnswer(order *OrderFacts) *OrderListSpec {
	return findIn(a.Orders, func(l *OrderListSpec) bool {
		return l.Answer != nil && l.Name == order.List && (l.Market == "" || order.Market == nil || l.Market == order.Market.Name)
	})
}

// readPlaced returns the order in the answer to its request. It returns nil if the answer does not describe it, as a mere acknowledgement does not.
func (l *OrderListSpec) readPlaced(whole Row) *ListedOrder {
	spec := l.Answer
	fields, _ := ValueAt(whole.fields, cmp.Or(spec.Row, spec.Rows))
	if list, isList := fields.([]any); isList && len(list) == 1 {
		fields = list[0]
	}
	row := whole.at(fields, "")
	name, err := spec.Order.readName(l.profile, l.Market, row)
	if err != nil || name.ID == "" {
		return nil
	}
	order, err := spec.Order.readOrder(l.Name, name, cmp.Or(spec.Fees, l.Fees))
	if err != nil {
		return nil
	}
	return &order
}
