package market

import (
	"errors"
	"fmt"
	"sync/atomic"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// symbolRows are the descriptions of the symbols in one response.
type symbolRows struct {
	only   *symbolRow            // of a response about one symbol
	byName map[string]*symbolRow // of a list
	byPair map[string]*symbolRow // by symbol.Key, if orders can have other spellings; nil for a pair that is listed twice
}

// find returns the description of a symbol, or nil.
func (r symbolRows) find(name string) *symbolRow {
	if r.only != nil {
		return r.only
	}
	if row := r.byName[name]; row != nil || r.byPair == nil {
		return row
	}
	return r.byPair[symbol.Key(name)]
}

// symbolRow is the broker's description of one symbol. A list has thousands, so a number is parsed only when an order needs it.
type symbolRow struct {
	fields any
	parsed atomic.Pointer[parsedNumber]
}

// parsedNumber is a price, or the size of a contract.
type parsedNumber struct {
	name      string // tells apart the numbers of one row
	number    money.Amount
	isInverse bool // the size is an amount of money
}

// parseOnce returns the result of parse, and keeps it for the next order that asks for the same name.
func (r *symbolRow) parseOnce(name string, parse func() (parsedNumber, error)) (parsedNumber, error) {
	if cached := r.parsed.Load(); cached != nil && cached.name == name {
		return *cached, nil
	}
	result, err := parse()
	if result.name = name; err == nil {
		r.parsed.Store(&result)
	}
	return result, err
}

// readRows parses a response. A response that reports an error or lists no symbol is an error, so that it does not replace the last prices.
func readRows(l *trade.Listing, body []byte) (symbolRows, error) {
	root := wire.DecodeAnswer(body)
	if root == nil || l.PerSymbol() && len(body) > maxSymbolPage {
		return symbolRows{}, errors.New("the response is too long or not valid JSON")
	}
	if _, hasError := wire.ValueAt(root, l.Error); hasError && l.Error != "" {
		return symbolRows{}, fmt.Errorf("the exchange reports the error %.100q", wire.TextAt(root, l.Error))
	}
	if l.PerSymbol() {
		return symbolRows{only: &symbolRow{fields: root}}, nil
	}
	byName := readList(l, root)
	if len(byName) == 0 {
		return symbolRows{}, errors.New("the response lists no symbols")
	}
	rows := symbolRows{byName: byName}
	if l.OtherSpellings {
		rows.byPair = make(map[string]*symbolRow, len(byName))
		for name, row := range byName {
			key := symbol.Key(name)
			if _, isAmbiguous := rows.byPair[key]; isAmbiguous {
				row = nil
			}
			rows.byPair[key] = row
		}
	}
	return rows, nil
}

func readList(l *trade.Listing, root any) map[string]*symbolRow {
	list, _ := wire.ValueAt(root, l.List)
	rows := map[string]*symbolRow{}
	if members, isObject := list.(map[string]any); isObject && l.Keyed {
		for name, member := range members {
			rows[name] = &symbolRow{fields: member}
		}
	} else if elements, isList := list.([]any); isList && !l.Keyed {
		for _, element := range elements {
			rows[wire.TextAt(element, l.Symbol)] = &symbolRow{fields: element}
		}
	}
	delete(rows, "") // some lists also have other things, such as indexes
	return rows
}

// parsePositive parses a decimal number above 0. It refuses a plus sign, which marks a distance from the market's price at some brokers.
func parsePositive(text string) (money.Amount, error) {
	n, _ := money.Parse(text)
	if n.Sign() <= 0 || text[0] == '+' {
		return money.Amount{}, fmt.Errorf("%.32q is not a positive number", text)
	}
	return n, nil
}
