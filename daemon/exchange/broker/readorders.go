package broker

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// readOrders sets the request's orders, and the facts that policies see: for a batch, what all orders have in common. symbols can be nil.
func (c *Call) readOrders(symbols trade.SymbolLookup) error {
	row := c.endpoint
	if row.Attributes.Expressions == nil {
		return nil
	}
	objects, err := row.Attributes.findOrders(wire.RootObject(c.request))
	if err != nil {
		return err
	}
	input := expr.Evaluation{Request: c.request, TimeUnit: c.profile.Clock.Unit, Symbols: symbols}
	input.Seen = wire.HostAndPath{Host: c.profile.listedHost(c.request.Host), Path: c.request.Path} // an added host changes no fact of an order
	var last trade.Order
	var all []trade.OrderFacts
	for _, object := range objects {
		reader := orderReader{profile: c.profile, endpoint: row, Evaluation: input}
		var facts trade.OrderFacts
		if last, facts = reader.read(row.Attributes.Expressions, &trade.OrderFacts{Effect: row.Effect}, object); reader.err != nil {
			return reader.err
		}
		if row.Effect == trade.Reduces && facts.Price.IsZero() { // closes a position at any price
			facts.AtMarket = true
		}
		c.lacksSymbols = c.lacksSymbols || reader.LacksSymbols
		all = append(append(all, facts), reader.additional...)
	}
	if len(all) == 0 {
		return nil
	}
	seen := all[0].CertainFacts()
	for _, next := range all[1:] {
		seen = seen.InCommonWith(next.CertainFacts())
	}
	c.order, c.common, c.orders = last.LimitedTo(seen), seen, all
	return nil
}

// orderReader reads one order of a request, with its parts. After the first error, its results have no meaning.
type orderReader struct {
	expr.Evaluation
	profile    *Profile
	endpoint   *Endpoint
	additional []trade.OrderFacts // the parts that are orders of their own
	err        error
}

// read reads the order or part in an object. inherited has the facts that apply if x does not state them.
func (r *orderReader) read(x *Attributes, inherited *trade.OrderFacts, object *wire.Object) (trade.Order, trade.OrderFacts) {
	r.Order = object
	r.derive(x.Derived)
	for i := range x.Refuse {
		if r.holds(&x.Refuse[i].If) {
			r.fail(wire.Malformedf("%s", x.Refuse[i].Because))
		}
	}
	if o, f, isGroup := r.readGroups(x.Groups, object); isGroup {
		return o, f
	}
	o := trade.Order{
		Symbol: cmp.Or(r.word("symbol", &x.Symbol), inherited.Symbol), Side: inherited.Side,
		Qty: trade.EmptyIfZero(r.word("qty", &x.Qty)), Price: trade.EmptyIfZero(r.word("price", &x.Price)), QuoteQty: trade.EmptyIfZero(r.word("quote_qty", &x.QuoteQty)),
	}
	if x.Side.Evaluate != nil {
		o.Side = r.side(&x.Side)
	}
	if x.symbolIsInPath {
		o.Symbol = unescapeNonASCII(o.Symbol)
	}
	if r.holds(&x.QtyInQuote) {
		o.Qty, o.QuoteQty = "", o.Qty
	}
	f, err := o.Facts(r.holds(&x.QtyInCoins) || x.QtyInCoins.Evaluate == nil && inherited.QtyInCoins, r.profile.FinerQuantities)
	r.fail(err)
	r.readMarket(x, inherited, &f)
	r.readEffect(x, inherited, &f)
	r.readStake(x, &f)
	for i := range x.Parts {
		r.Order = object
		r.readPart(&x.Parts[i], &f)
	}
	return o, f
}

// derive adds computed parameters to the order. Reading one fails if the request states another value for it.
func (r *orderReader) derive(expressions map[string]*expr.Expression) {
	if len(expressions) == 0 {
		return
	}
	derived := make(map[string]string, len(expressions))
	for name, x := range expressions {
		if v, ok := r.evaluate(x); ok {
			derived[name] = string(v.Bytes)
		}
	}
	r.Order.Derived = derived
}

// readMarket reads where and at which price the order is filled.
func (r *orderReader) readMarket(x *Attributes, inherited, f *trade.OrderFacts) {
	f.Market, f.Kind = inherited.Market, inherited.Kind
	if x.Market.Evaluate != nil {
		if f.Market, f.Kind = r.profile.Market(r.Request.Host, r.text(&x.Market)), ""; f.Market != nil {
			f.Kind = f.Market.Kind
		}
	}
	if kind := trade.MarketKind(r.text(&x.Kind)); slices.Contains(trade.MarketKinds(), kind) {
		f.Kind = kind
	} else if kind != "" {
		f.Kind = ""
	}
	f.NoValue = r.endpoint.Value == valueNone || r.holds(&x.NoValue)
	f.AtMarket, f.PriceIsSlippage = r.holds(&x.AtMarket), r.holds(&x.PriceIsSlippage)
	if f.Trigger = trade.EmptyIfZero(r.word("trigger", &x.Trigger)); f.Trigger != "" {
		f.TriggerWhen = trade.WhenUnknown // if the request lacks the parameter that the expression reads
		if when, ok := r.evaluate(&x.TriggerWhen); ok || x.TriggerWhen.Evaluate == nil {
			f.TriggerWhen = trade.ToTriggerCondition(string(when.Bytes))
		}
	}
	f.List = r.text(&x.ListedIn)
	if f.AtMarket {
		f.OwnBound = trade.OwnBound{Percent: r.number(&x.SlippagePercent), Ticks: r.number(&x.SlippageTicks), Cost: r.number(&x.MaxCost)}
	}
}

// number returns 0 unless the expression yields a plain decimal number.
func (r *orderReader) number(x *expr.Expression) money.Amount {
	n, _ := money.ParsePlain(r.text(x))
	return n
}

// readEffect reads what the order does to the account.
func (r *orderReader) readEffect(x *Attributes, inherited, f *trade.OrderFacts) {
	f.Effect, f.ReducesInMode = inherited.Effect, inherited.ReducesInMode
	if r.endpoint.Effect == trade.Increases && (x.ReduceOnly.Evaluate != nil || x.ReducesInMode.Evaluate != nil) {
		if f.Effect, f.ReducesInMode = trade.Increases, r.text(&x.ReducesInMode); r.holds(&x.ReduceOnly) {
			f.Effect, f.ReducesInMode = trade.Reduces, ""
		}
	}
	if r.endpoint.Effect == trade.Setting {
		f.ReducesInMode = r.text(&x.ReducesInMode)
	}
	if f.ReducesInMode != "" {
		f.SideInMode = r.side(&x.SideInMode)
	}
	f.Leverage, f.LongLeverage, f.ShortLeverage = r.leverage(&x.Leverage), r.leverage(&x.LongLeverage), r.leverage(&x.ShortLeverage)
	if f.RemovesMargin = r.holds(&x.RemovesMargin); f.RemovesMargin {
		f.Leverage = trade.UnknownLeverage
	}
	f.ByID = r.holds(&x.ByID)
	f.IsHedged = f.Effect == trade.Increases && r.holds(&x.Hedged) // some exits name their position in one-way mode too
	f.Replaces, f.ExitsInMode = r.text(&x.Replaces), r.text(&x.ExitsInMode)
	f.MarginMode = strings.ToLower(r.word("margin_mode", &x.MarginMode))
	f.Borrows, f.ChangesAccountMode, f.Amends = r.holds(&x.Borrows), r.holds(&x.ChangesAccountMode), r.holds(&x.Amends)
	if f.Amends && !f.QuoteQty.IsZero() { // the broker can ignore the amount, if the changed order has a quantity
		f.NoValue, f.Notional = true, money.Amount{}
	}
	if id := r.text(&x.AmendedID); f.Amends && len(id) <= wire.MaxIdentifier {
		f.AmendedID, f.GetsNewID = id, r.holds(&x.GetsNewID)
	}
	if id := r.text(&x.ClientID); len(id) <= wire.MaxIdentifier {
		f.ClientID = id
	}
}

func (r *orderReader) leverage(x *expr.Expression) money.Amount {
	text := r.text(x)
	if text == "" {
		return money.Amount{}
	}
	stated, _ := money.ParsePlain(text)
	return cmp.Or(money.Min(trade.RoundUp(stated), trade.UnknownLeverage), trade.UnknownLeverage) // some brokers read 0 as the highest leverage
}

// readPart reads a part of the order that is being read, and adds it to that order or to the additional orders.
func (r *orderReader) readPart(part *orderPart, order *trade.OrderFacts) {
	hasCondition := part.If.Evaluate != nil
	if hasCondition && !r.holds(&part.If) {
		return
	}
	objects, err := part.Attributes.findOrders(r.Order)
	r.fail(err)
	inherited := trade.OrderFacts{Symbol: order.Symbol, Side: order.Side, Market: order.Market, Kind: order.Kind, QtyInCoins: order.QtyInCoins, Effect: r.endpoint.Effect}
	switch part.Role {
	case roleAttached:
		inherited.Side = trade.OppositeSide(order.Side)
	case roleAlternative:
		inherited.Effect, inherited.ReducesInMode = order.Effect, order.ReducesInMode
	case roleAdditional:
	}
	for _, object := range objects {
		if len(part.Attributes.Path) > 0 {
			object.Outer = nil // the order's own price is not the price of its stop
		}
		_, f := r.read(part.Attributes.Expressions, &inherited, object)
		isPriced := !f.Price.IsZero() || f.Trigger != "" || f.AtMarket
		if !isPriced && (!hasCondition || part.Role == roleAttached) {
			continue
		}
		if part.Role != roleAdditional && f.Symbol != order.Symbol { // limits check only the order's symbol
			r.fail(wire.Malformedf("an order and its %s part must have the same symbol", part.Role))
		}
		switch part.Role {
		case roleAttached:
			f.Effect, f.ReducesInMode = trade.Reduces, ""
			order.Attached = append(order.Attached, f)
		case roleAlternative:
			order.AddAlternative(f)
		case roleAdditional:
			r.additional = append(r.additional, f)
		}
	}
}

// unescapeNonASCII decodes a symbol from a URL's path if it has letters outside of ASCII. Limits and policies then see it as they do in a parameter.
func unescapeNonASCII(symbol string) string {
	decoded, err := url.PathUnescape(symbol)
	if err != nil || !utf8.ValidString(decoded) || utf8.RuneCountInString(decoded) == len(decoded) || strings.ContainsFunc(decoded, unicode.IsSpace) {
		return symbol
	}
	return decoded
}

func (r *orderReader) side(x *expr.Expression) string {
	side := strings.ToLower(r.word("side", x))
	if side != "" && side != "buy" && side != "sell" {
		r.fail(wire.Malformedf("the order's side must be buy or sell"))
	}
	return side
}

// word returns a value that policies or logs can show. It refuses a request that moves money if the value is too long or contains white space.
func (r *orderReader) word(name string, x *expr.Expression) string {
	text := r.text(x)
	if len(text) <= wire.MaxIdentifier && !strings.ContainsFunc(text, unicode.IsSpace) {
		return text
	}
	if r.endpoint.Class.MovesMoney() {
		r.fail(wire.Malformedf("%s is longer than %d bytes or contains white space", name, wire.MaxIdentifier))
	}
	return ""
}

func (r *orderReader) text(x *expr.Expression) string {
	v, _ := r.evaluate(x)
	return string(v.Bytes)
}

func (r *orderReader) holds(condition *expr.Expression) bool {
	v, _ := r.evaluate(condition)
	return v.IsTrue
}

// evaluate evaluates an expression of an order. ok is false if the profile does not have the expression, or the request does not have the
// value. For an endpoint of the class read, other errors are ignored too, because it cannot place an order.
func (r *orderReader) evaluate(x *expr.Expression) (v expr.Value, ok bool) {
	if x.Evaluate == nil {
		return expr.Value{}, false
	}
	v, err := x.Evaluate(&r.Evaluation)
	if err == nil {
		return v, true
	}
	if !errors.Is(err, wire.ErrAbsent) && r.endpoint.Class != ClassRead {
		r.fail(err)
	}
	return expr.Value{}, false
}

// fail keeps the first error. err can be nil.
func (r *orderReader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

// readStake reads from which account the order's stake comes.
func (r *orderReader) readStake(x *Attributes, f *trade.OrderFacts) {
	if x.Account.Evaluate != nil || r.profile.takesStakes && r.endpoint.Class == ClassTrade {
		if f.Account = trade.AccountType(r.text(&x.Account)); f.Account != trade.DemoAccount {
			f.Account = trade.RealAccount
		}
	}
	f.Currency = strings.ToUpper(r.word("currency", &x.Currency))
}

// readGroups reads the orders of the groups that apply to an object. It returns the first. The others become its alternatives, or additional
// orders. isGroup is false if no group applies.
func (r *orderReader) readGroups(groups []orderGroup, object *wire.Object) (order trade.Order, first trade.OrderFacts, isGroup bool) {
	count := 0
	for i := range groups {
		group := &groups[i]
		if r.Order = object; !r.holds(&group.If) {
			continue
		}
		oneFills := r.holds(&group.OneFills) && !isGroup
		members, err := group.Attributes.findOrders(object)
		r.fail(err)
		isGroup = true
		for _, member := range members {
			member.Outer = nil
			before := len(r.additional)
			o, f := r.read(group.Attributes.Expressions, &trade.OrderFacts{Effect: r.endpoint.Effect}, member)
			switch count++; {
			case count == 1:
				order, first = o, f
			case oneFills && f.Symbol == first.Symbol && f.Side == first.Side && f.Kind == first.Kind && f.List == first.List && len(f.Alternatives) == 0:
				first.AddAlternative(f) // limits check only the first order's symbol, side and market
			default:
				r.additional = slices.Insert(r.additional, before, f)
			}
		}
	}
	if isGroup && count == 0 {
		r.fail(wire.Malformedf("a group of orders must contain an order"))
	}
	return order, first, isGroup
}
