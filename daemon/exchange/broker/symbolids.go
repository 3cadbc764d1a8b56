package broker

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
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
	ID     expression `yaml:"id"`
	Symbol expression `yaml:"symbol"`
	Name   expression `yaml:"name"` // what the broker's answers call the symbol, if that differs from Symbol

	request RequestTemplate
}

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
