package broker

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"warder/daemon/core/problem"
)

// ErrSymbolID means that a request names its symbol by an ID that the broker's lists do not have.
var ErrSymbolID = problem.Public(problem.InvalidArgument, "the exchange's lists of symbols do not have the ID in the request")

// SymbolIDList is a public list that gives the symbol for each ID, at a broker whose orders can name their symbol by an ID.
type SymbolIDList struct {
	// URL has a host of the default environment. With a Body, which is JSON, the request is a POST.
	URL  string `yaml:"url"`
	Body string `yaml:"body"`
	Rows string `yaml:"rows"` // a JSON pointer to the list
	// MayBeEmpty says that some environments do not have these symbols.
	MayBeEmpty bool `yaml:"may_be_empty"`

	// The expressions read a row. key() is the row's position in the list.
	ID     expression `yaml:"id"`
	Symbol expression `yaml:"symbol"`
	Name   expression `yaml:"name"` // what the broker's answers call the symbol, if that differs from Symbol

	request RequestTemplate
}

// ListedSymbol is a row of a [SymbolIDList]. As the key of a lookup, it has exactly one of its fields.
type ListedSymbol struct{ ID, Name, Symbol string }

// SymbolTable has the rows of a broker's lists, under each of their keys.
type SymbolTable map[ListedSymbol]ListedSymbol

// SymbolLookup returns the row for a key. It may wait for the broker. The error is [ErrSymbolID] if there is no such row.
type SymbolLookup func(key ListedSymbol) (ListedSymbol, error)

// compileSymbolIDs compiles a profile's lists of symbols.
func compileSymbolIDs(lists []SymbolIDList, p *accountProfile) error {
	sc := newRowScope(p.IsMetered)
	sc.forbid("symbol_named")
	var errs []error
	for i := range lists {
		l := &lists[i]
		l.request.URL = l.URL
		errs = append(errs, l.request.compile(p, reads), checkJSONPointers([]string{l.Rows}),
			sc.compile(&l.ID, typeText), sc.compile(&l.Symbol, typeText), sc.compileAll(typeText, &l.Name))
	}
	return within("symbol_ids", errs...)
}

// ReadSymbolIDs reads the broker's lists of IDs in an environment. fetch sends a request without a signature, and returns the body of a
// successful response. The table leaves out rows that share a key, because it is not certain which of them the broker means.
func ReadSymbolIDs(lists []SymbolIDList, e *Environment, fetch func(Request) ([]byte, error)) (SymbolTable, error) {
	var rows []ListedSymbol
	for i := range lists {
		l := &lists[i]
		if !l.request.ExistsIn(e) {
			continue
		}
		r := PublicRequest(strings.Replace(l.URL, l.request.host, l.request.HostIn(e), 1), l.Body)
		for name, value := range e.Headers {
			r.Header.Set(name, value)
		}
		body, err := fetch(r)
		if err != nil {
			return nil, err
		}
		more, err := l.read(body)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", r.URL, err)
		}
		rows = append(rows, more...)
	}
	table, isAmbiguous := SymbolTable{}, map[ListedSymbol]bool{}
	keys := func(row ListedSymbol) []ListedSymbol {
		return []ListedSymbol{{ID: row.ID}, {Name: row.Name}, {Symbol: row.Symbol}}
	}
	for _, row := range rows {
		for _, key := range keys(row) {
			if other, exists := table[key]; exists && other != row {
				isAmbiguous[row], isAmbiguous[other] = true, true
			}
			table[key] = row
		}
	}
	for row := range isAmbiguous {
		for _, key := range keys(row) {
			delete(table, key)
		}
	}
	return table, nil
}

// read returns the rows that have an ID and a symbol. One unusual row must not stop the trade in all other symbols.
func (l *SymbolIDList) read(body []byte) (listed []ListedSymbol, err error) {
	root := DecodeAnswer(body)
	rows, err := (&answer{root: root}).whole().rowsAt(l.Rows)
	if err != nil {
		return nil, err
	}
	for i, row := range rows {
		r := row.at(row.fields, cmp.Or(row.key, strconv.Itoa(i))).reader()
		id, symbol, name := r.text(&l.ID), r.text(&l.Symbol), r.text(&l.Name)
		if r.err == nil && isSafeIdentifier(id) && isSafeIdentifier(symbol) {
			listed = append(listed, ListedSymbol{ID: id, Name: cmp.Or(name, symbol), Symbol: symbol})
		}
	}
	if len(listed) == 0 && !l.MayBeEmpty {
		return nil, errors.New("the answer lists no symbols")
	}
	return listed, nil
}

// PublicRequest returns a GET request, or a POST if there is a body, which must be JSON.
func PublicRequest(address, body string) Request {
	if body == "" {
		return Request{Method: http.MethodGet, URL: address, Header: http.Header{}}
	}
	return Request{Method: http.MethodPost, URL: address, Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(body)}
}

// LacksSymbols reports whether the request names a symbol by its ID. Its orders then have no symbol until [Call.WithSymbols].
func (c *Call) LacksSymbols() bool { return c.lacksSymbols }

// WithSymbols returns the call with the symbols for its IDs. A cancellation needs no symbol, so it stays as it is if the lookup fails.
func (c *Call) WithSymbols(lookup SymbolLookup) (*Call, error) {
	named := *c
	named.order, named.common, named.orders, named.lacksSymbols = Order{}, OrderFacts{}, nil, false
	err := named.readOrders(lookup)
	if err != nil && c.Effect() == Stops {
		return c, nil
	}
	return &named, err
}

// symbolOf implements the operation symbol_of(id).
func symbolOf(e *evaluation, a []value) (value, error) {
	if e.symbols == nil {
		e.lacksSymbols = true
		return value{}, errAbsent
	}
	row, err := e.symbols(ListedSymbol{ID: string(a[0].bytes)})
	return textValue(row.Symbol), err
}

// addSymbolRowOperations adds the operations on answers that lists of symbols need.
func addSymbolRowOperations(ops map[string]operation) {
	ops["symbol_named"] = operation{params: []valueType{typeText}, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		row, err := e.row.lookUpSymbol(ListedSymbol{Name: string(a[0].bytes)})
		return textValue(row.Symbol), err
	}}
	// find(list, pointer, text, result) reads the element of a list in the whole answer that has the text at the pointer.
	ops["find"] = operation{params: []valueType{typeLiteral, typeLiteral, typeText, typeLiteral}, result: typeText, check: checkJSONPointers,
		run: func(e *evaluation, a []value) (value, error) {
			found, _ := ValueAt(e.row.answer.root, string(a[0].bytes))
			elements, _ := found.([]any)
			at, wanted := string(a[1].bytes), string(a[2].bytes)
			i := slices.IndexFunc(elements, func(element any) bool { return TextAt(element, at) == wanted })
			if i < 0 {
				return value{}, errAbsent
			}
			return textValue(TextAt(elements[i], string(a[3].bytes))), nil
		}}
}

func (r Row) lookUpSymbol(key ListedSymbol) (ListedSymbol, error) {
	if r.answer == nil || r.answer.symbols == nil {
		return ListedSymbol{}, ErrSymbolID
	}
	return r.answer.symbols(key)
}

// TickerAt returns the ticker with this URL, and the environment of its host. It returns nil if there is none.
func (p *Profile) TickerAt(host, address string) (*Ticker, *Environment) {
	for _, m := range p.marketsOfHost[host] {
		if m.Ticker.URL == address {
			i := slices.IndexFunc(p.Environments, func(e Environment) bool { return slices.Contains(e.Hosts, host) })
			return &m.Ticker, &p.Environments[i]
		}
	}
	return nil, nil
}

// KeyBySymbol converts a JSON object of prices by name to one of objects by symbol: {"@1": "2"} becomes {"A/B": {"price": "2"}}. It leaves out
// unknown names.
func (t SymbolTable) KeyBySymbol(body []byte) ([]byte, error) {
	var byName map[string]json.RawMessage
	if err := json.Unmarshal(body, &byName); err != nil {
		return nil, errors.New("the response is not a JSON object")
	}
	type row struct {
		Price json.RawMessage `json:"price"`
	}
	bySymbol := make(map[string]row, len(byName))
	for name, price := range byName {
		if listed, isKnown := t[ListedSymbol{Name: name}]; isKnown {
			bySymbol[listed.Symbol] = row{price}
		}
	}
	return json.Marshal(bySymbol)
}
