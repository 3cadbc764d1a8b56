package accountspec

import (
	"net/url"
	"slices"
	"strings"

	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// OrderRead is one of Warder's own reads of orders, in the form in which it is compared with a bot's read. A bot chooses its parameters,
// and one of them can select another market, another account, or other units. So the bot's read must have the same fixed parameters, and
// no others but [Spec.Selectors].
type OrderRead struct {
	list     *OrderListSpec
	query    *Query
	segments []string          // of the path; anyValue stands for a placeholder
	params   map[string]string // anyValue stands for a placeholder or a selector
}

// anyValue is a number, because a placeholder in JSON can stand without quotes.
const anyValue = "918273645"

// thisAccount is broker.ThisAccount. The node refuses a request that names another account in its place.
const thisAccount = "this_account"

// compileOrderReads collects the reads of the lists whose orders Warder follows. The lists must be compiled.
func (a *Spec) compileOrderReads() {
	var withID []OrderRead // they come last: /orders/{id} also matches /orders/done
	a.orderReads = nil
	for i := range a.Orders {
		l := &a.Orders[i]
		if l.CancelOnly || !a.FollowsOrders(l.Name) {
			continue
		}
		var queries []*Query
		for j := range l.Lookup {
			queries = append(queries, &l.Lookup[j])
		}
		for j := range l.History {
			queries = append(queries, &l.History[j])
		}
		for _, q := range append(queries, l.Recent, l.OpenInSymbol, &l.Open) { // the last ones can leave out ended orders
			switch {
			case q == nil:
			case strings.Contains(q.path, "{id}"):
				withID = append(withID, a.newOrderRead(l, q))
			default:
				a.orderReads = append(a.orderReads, a.newOrderRead(l, q))
			}
		}
	}
	a.orderReads = append(a.orderReads, withID...)
}

func (a *Spec) newOrderRead(l *OrderListSpec, q *Query) OrderRead {
	mark := func(text string) string { return syntax.Placeholder().ReplaceAllString(text, anyValue) }
	path := strings.ReplaceAll(mark(q.path), thisAccount, anyValue)
	read := OrderRead{list: l, query: q, segments: strings.Split(path[1:], "/"), params: map[string]string{}}
	_, pairs, _ := strings.Cut(mark(q.URL), "?")
	if q.hasJSONBody() {
		members, _ := wire.DecodeAnswer([]byte(mark(q.Body))).(map[string]any)
		for name, value := range members {
			read.params[name] = wire.TextAt(value, "")
		}
	} else {
		pairs += "&" + mark(q.Body)
	}
	values, _ := url.ParseQuery(pairs) // compiling the query has parsed them
	for name := range values {
		read.params[name] = values.Get(name)
	}
	for name := range strings.FieldsSeq(a.Selectors + " " + q.pageParam) {
		read.params[name] = anyValue
	}
	return read
}

// FindOrderRead returns the read of Warder's own whose answer has the same meaning as that to a bot's request, or nil. host is the
// request's host as the profile lists it, and e is the account's environment.
func (a *Spec) FindOrderRead(e *wire.Environment, host string, r *wire.Parsed) *OrderRead {
	fits := func(want, got string) bool { return want == got || want == anyValue }
	return syntax.Find(a.orderReads, func(read *OrderRead) bool {
		return read.query.Method == r.Method && slices.EqualFunc(read.segments, r.Segments, fits) && read.query.ExistsIn(e) &&
			(read.query.HostIn(e) == host || !a.listsOrdersAt(e, host)) && read.hasParamsOf(r)
	})
}

// listsOrdersAt reports whether Warder reads orders at a host. The hosts for spot and futures can have the same paths. Any other host is a
// second name for one of them.
func (a *Spec) listsOrdersAt(e *wire.Environment, host string) bool {
	return syntax.Find(a.Orders, func(l *OrderListSpec) bool { return l.Open.HostIn(e) == host }) != nil
}

func (read *OrderRead) hasParamsOf(r *wire.Parsed) bool {
	var names []string
	for _, pair := range slices.Concat(r.Query.Pairs, r.Form.Pairs) {
		names = append(names, pair.Name)
	}
	if r.JSON != nil {
		for _, i := range r.JSON.Children(0) {
			names = append(names, r.JSON.Nodes[i].Name)
		}
	}
	if r.Content == wire.ContentOther || slices.ContainsFunc(names, func(name string) bool { return read.params[name] == "" }) {
		return false
	}
	given := wire.RootObject(r)
	for name, want := range read.params {
		if want == anyValue {
			continue
		}
		if got, err := given.Get(name); err != nil || got != want {
			return false
		}
	}
	return true
}

// Read returns the orders in the answer. It leaves out the rows that it cannot read, so the result never proves that an order is absent.
func (read *OrderRead) Read(e *wire.Environment, symbols trade.SymbolLookup, status int, body []byte) (states []trade.ListedOrder) {
	page, _ := read.query.Parse(e, Arguments{Symbols: symbols}, status, body) // an error has no rows
	for _, row := range page.Rows {
		name, err := read.list.NameOf(row)
		if err != nil || name.ID == "" {
			continue
		}
		if order, err := read.list.Read(name); err == nil {
			states = append(states, order)
		}
	}
	return states
}
