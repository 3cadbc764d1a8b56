package market

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// StatusError is the error of a [FetchFunc] whose request the broker has refused.
type StatusError struct {
	URL    string
	Status int
}

func (e StatusError) Error() string {
	return fmt.Sprintf("%s answered with the status %d", e.URL, e.Status)
}

// Directory finds out from a broker's prices which symbols exist. It serves one command: it requests each page at most once, and polls nothing.
// It is safe for concurrent use.
type Directory struct {
	fetch, fetchWithKey FetchFunc
	pages               sync.Map // by pageKey, a func() (symbolRows, error)
}

// NewDirectory returns an empty directory. fetchWithKey reads the prices that a broker shows only to callers with a key.
func (s *Prices) NewDirectory(fetchWithKey FetchFunc) *Directory {
	return &Directory{fetch: s.cfg.Fetch, fetchWithKey: fetchWithKey}
}

// Finding is the result of looking for a symbol.
type Finding struct {
	Names []string // the broker's names for the symbol in the first market that has it
	// IsAbsent means that every market has answered, and none has the symbol. Without Names and IsAbsent, the result is unknown.
	IsAbsent bool
	Nearest  string // a similar symbol of the broker, if there are no Names; can be ""
}

// Find looks for a symbol in some markets, one after the other. matches reports whether the symbol stands for a name in a kind of market.
func (d *Directory) Find(ctx context.Context, markets []*trade.Market, wanted string, matches func(name string, kind trade.MarketKind) bool) Finding {
	// Brokers have options and dated futures whose prices no profile describes.
	isAbsent := len(markets) > 0 && symbol.Parse(wanted).Rest == ""
	var others []string
	for _, m := range markets {
		names, err := d.candidates(ctx, m, wanted)
		others = append(others, names...)
		if names = slices.DeleteFunc(names, func(name string) bool { return !matches(name, m.Kind) }); len(names) > 0 {
			return Finding{Names: names}
		}
		isAbsent = isAbsent && err == nil
	}
	if guess := symbol.CorrectQuote(wanted); guess != "" && len(others) == 0 && len(markets) > 0 { // the broker has no list to search
		others, _ = d.candidates(ctx, markets[0], guess)
	}
	return Finding{IsAbsent: isAbsent, Nearest: symbol.Nearest(wanted, others)}
}

// candidates returns all symbols of a market. If the broker describes one symbol at a time, it returns a spelling of wanted that has a price.
func (d *Directory) candidates(ctx context.Context, m *trade.Market, wanted string) (names []string, err error) {
	if !m.Ticker.PerSymbol() {
		rows, err := d.read(ctx, &m.Ticker.Listing, m.Ticker.URL)
		return slices.Sorted(maps.Keys(rows.byName)), err
	}
	spellings := []string{strings.ToUpper(wanted)}
	if pair := symbol.Parse(wanted); m.Symbol != "" && pair.Quote != "" && pair.Rest == "" {
		spellings = []string{m.Spell(pair.Base, pair.Quote)}
	} else if pair.Quote != "" && pair.Rest == "" {
		spellings = append(spellings, pair.Base+pair.Quote)
	}
	for _, name := range spellings {
		hasPrice, failed := d.hasPrice(ctx, &m.Ticker, name)
		if hasPrice {
			return []string{name}, nil
		}
		err = errors.Join(err, failed)
	}
	return nil, err
}

func (d *Directory) hasPrice(ctx context.Context, ticker *trade.Ticker, name string) (bool, error) {
	address, err := ticker.URLFor(name)
	if err != nil {
		return false, err
	}
	rows, err := d.read(ctx, &ticker.Listing, address)
	if refused, ok := errors.AsType[StatusError](err); ok && (refused.Status == http.StatusBadRequest || refused.Status == http.StatusNotFound) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return wire.TextAt(rows.only.fields, ticker.Price) != "", nil // other brokers answer with the status 200 and no price
}

func (d *Directory) read(ctx context.Context, l *trade.Listing, address string) (symbolRows, error) {
	fetch := d.fetch
	if l.NeedsKey {
		fetch = d.fetchWithKey
	}
	page, _ := d.pages.LoadOrStore(pageKey{url: address, own: l.Own}, sync.OnceValues(func() (symbolRows, error) {
		body, _, err := fetch(context.WithValue(ctx, ownProfileKey{}, l.Own), address)
		if err != nil {
			return symbolRows{}, err
		}
		return readRows(l, body)
	}))
	return page.(func() (symbolRows, error))()
}
