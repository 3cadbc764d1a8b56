package accountspec

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// SymbolIDList is a public list that gives the symbol for each ID, at a broker whose orders can name their symbol by an ID.
type SymbolIDList struct {
	// URL has a host of the default environment. With a Body, which is JSON, the request is a POST.
	URL  string `yaml:"url"`
	Body string `yaml:"body"`
	Rows string `yaml:"rows"` // a JSON pointer to the list
	// MayBeEmpty says that some environments do not have these symbols.
	MayBeEmpty bool `yaml:"may_be_empty"`

	// The expressions read a row. key() is the row's position in the list.
	ID     expr.Expression `yaml:"id"`
	Symbol expr.Expression `yaml:"symbol"`
	Name   expr.Expression `yaml:"name"` // what the broker's answers call the symbol, if that differs from Symbol

	request RequestTemplate
}

// CompileSymbolIDs compiles a profile's lists of symbols.
func CompileSymbolIDs(lists []SymbolIDList, p *Profile) error {
	sc := expr.NewRowScope(p.IsMetered)
	sc.Forbid("symbol_named")
	var errs []error
	for i := range lists {
		l := &lists[i]
		l.request.URL = l.URL
		errs = append(errs, l.request.compile(p, reads), syntax.CheckJSONPointers([]string{l.Rows}),
			sc.Compile(&l.ID, expr.Text), sc.Compile(&l.Symbol, expr.Text), sc.CompileAll(expr.Text, &l.Name))
	}
	return syntax.Within("symbol_ids", errs...)
}

// ReadSymbolIDs reads the broker's lists of IDs in an environment. fetch sends a request without a signature, and returns the body of a
// successful response. The table leaves out rows that share a key, because it is not certain which of them the broker means.
func ReadSymbolIDs(lists []SymbolIDList, e *wire.Environment, fetch func(wire.Request) ([]byte, error)) (trade.SymbolTable, error) {
	var rows []trade.ListedSymbol
	for i := range lists {
		l := &lists[i]
		if !l.request.ExistsIn(e) {
			continue
		}
		r := PublicRequest(strings.Replace(l.URL, l.request.host, l.request.HostIn(e), 1), l.Body)
		wire.WithHeaders(r.Header, e.Headers)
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
	table, isAmbiguous := trade.SymbolTable{}, map[trade.ListedSymbol]bool{}
	keys := func(row trade.ListedSymbol) []trade.ListedSymbol {
		return []trade.ListedSymbol{{ID: row.ID}, {Name: row.Name}, {Symbol: row.Symbol}}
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
func (l *SymbolIDList) read(body []byte) (listed []trade.ListedSymbol, err error) {
	root := wire.DecodeAnswer(body)
	rows, err := (&expr.Answer{Root: root}).Whole().RowsAt(l.Rows)
	if err != nil {
		return nil, err
	}
	for i, row := range rows {
		r := row.At(row.Fields, cmp.Or(row.Key, strconv.Itoa(i))).Reader()
		id, symbol, name := r.Text(&l.ID), r.Text(&l.Symbol), r.Text(&l.Name)
		if r.Err == nil && wire.IsSafeIdentifier(id) && wire.IsSafeIdentifier(symbol) {
			listed = append(listed, trade.ListedSymbol{ID: id, Name: cmp.Or(name, symbol), Symbol: symbol})
		}
	}
	if len(listed) == 0 && !l.MayBeEmpty {
		return nil, errors.New("the answer lists no symbols")
	}
	return listed, nil
}

// PublicRequest returns a GET request, or a POST if there is a body, which must be JSON.
func PublicRequest(address, body string) wire.Request {
	if body == "" {
		return wire.Request{Method: http.MethodGet, URL: address, Header: http.Header{}}
	}
	return wire.Request{Method: http.MethodPost, URL: address, Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(body)}
}
