package trade

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// Market is a group of symbols, such as spot or futures, whose prices the broker publishes in the same way.
type Market struct {
	Name string     `yaml:"-"` // in the profile's Markets
	Kind MarketKind `yaml:"kind"`
	// Symbol is the form of the market's symbols, such as "{base}-{quote}-SWAP". Coins maps the usual names of coins to the broker's.
	Symbol string            `yaml:"symbol"`
	Coins  map[string]string `yaml:"coins"`
	// LowerCase means that the broker writes the names of coins in lower case.
	LowerCase bool `yaml:"lower_case"`
	// BoundsPurchases means that each plain market purchase of spot states an amount of money, or can get a limit price.
	BoundsPurchases bool `yaml:"bounds_purchases"`
	// BoundsEntries has no effect, because futures orders get no limit price. Profiles that were stored with release 0.9.0 can have it.
	BoundsEntries bool `yaml:"bounds_entries"`
	// AdjustsToBand means that the exchange moves the limit price of such a purchase into its price band, instead of rejecting the order.
	AdjustsToBand bool `yaml:"adjusts_to_band"`

	Ticker Ticker `yaml:"ticker"`
	// Contracts says where the broker publishes contract sizes. It is empty if all quantities count coins.
	Contracts ContractSizeSource `yaml:"contracts"`
}

// CanBoundEntries reports whether the market's plain entries have a bound on their cost, or can get one.
func (m *Market) CanBoundEntries() bool { return m.Kind == Spot && m.BoundsPurchases }

// Spell returns the broker's symbol for a pair of coins, such as BTC and USDT. It returns "" if the profile does not have the form.
func (m *Market) Spell(base, quote string) string {
	spell := func(coin string) string {
		coin = strings.ToUpper(coin)
		if coin = cmp.Or(m.Coins[coin], coin); m.LowerCase {
			return strings.ToLower(coin)
		}
		return coin
	}
	return strings.NewReplacer("{base}", spell(base), "{quote}", spell(quote)).Replace(m.Symbol)
}

// Listing is a response of a broker's public API that describes one symbol, or all symbols of a market. Symbol and the fields of [Ticker] and
// [ContractSizeSource] are JSON pointers into the description of a symbol. In a pointer, * is the only member of an object or the only element of an
// array.
type Listing struct {
	// URL can contain {host}, the host of the order, and {symbol}.
	URL string `yaml:"url"`
	// List is a JSON pointer to the list of symbols. Symbol points to the name within each element. Both are empty if the URL contains {symbol}.
	List   string `yaml:"list"`
	Symbol string `yaml:"symbol"`
	// Keyed means that List points to an object whose member names are the symbols. Symbol is empty then.
	Keyed bool `yaml:"keyed"`
	// OtherSpellings means that orders can spell a symbol differently than the list. The symbol is then found by its pair of coins.
	OtherSpellings bool `yaml:"other_spellings"`
	// Error is a JSON pointer to a value that only a failed response has, for brokers that report errors with the status 200.
	Error string `yaml:"error"`
	// NeedsKey means that the broker answers only requests that are signed with a credential.
	NeedsKey bool `yaml:"needs_key"`
	// OnDemand means that a node asks only when it needs the answer, because the broker allows few requests. Refresh is how long it keeps it.
	OnDemand bool `yaml:"on_demand"`
	// Refresh is the pause between two requests for prices, if the broker allows less than one request a second.
	Refresh time.Duration `yaml:"refresh"`
	// Spacing is the average pause between two requests for the prices of all symbols at the host, while no order waits for them.
	Spacing time.Duration `yaml:"spacing"`
	// Own is the listing's *broker.Profile, unless the listing is built in. Another profile may read the same URL in another way.
	Own any `yaml:"-"`
}

// Ticker says where a broker publishes the price of the last trade.
type Ticker struct {
	Listing `yaml:",inline"`
	Price   string `yaml:"price"`
	// Body, if set, is the JSON body of a POST request. Tickers with the same URL must have the same Body and ByName.
	Body string `yaml:"body"`
	// ByName means that the response is an object of prices by the names of [accountspec.SymbolIDList]. See [SymbolTable.KeyBySymbol].
	ByName bool `yaml:"by_name"`
}

// ContractSizeSource says where a broker publishes the sizes of contracts. A linear contract stands for a number of coins, and an inverse one for an
// amount of the quote currency.
type ContractSizeSource struct {
	Listing `yaml:",inline"`
	Size    string `yaml:"size"` // a number if all contracts have the same size
	// Type points to a contract's type. Linear and Inverse list the types of each kind. A contract of any other type has no known size.
	// Without Type, all contracts are linear.
	Type    string   `yaml:"type"`
	Linear  []string `yaml:"linear"`
	Inverse []string `yaml:"inverse"`
}

const (
	HostPlaceholder   = "{host}"
	symbolPlaceholder = "{symbol}"
)

// PerSymbol reports whether the node must send a separate request for each symbol.
func (l *Listing) PerSymbol() bool { return strings.Contains(l.URL, symbolPlaceholder) }

// maxRefresh is the longest pause between two requests for prices that a profile can ask for.
const maxRefresh = 5 * time.Second

// maxMarketSymbol is the largest length of a symbol in a URL, in bytes.
const maxMarketSymbol = 64

// URLFor returns the URL that describes a symbol. The symbol is untrusted input, so URLFor accepts only letters, digits and the characters "-_.:/".
func (l *Listing) URLFor(name string) (string, error) {
	if !wire.IsSafeIdentifier(name) || len(name) > maxMarketSymbol || strings.ContainsRune("-_.:/", rune(name[0])) {
		return "", wire.Malformedf("the symbol is not valid")
	}
	return strings.ReplaceAll(l.URL, symbolPlaceholder, url.QueryEscape(name)), nil
}

func (l *Listing) check(hosts []string) error {
	target, err := url.Parse(strings.NewReplacer(HostPlaceholder, hosts[0], symbolPlaceholder, "A").Replace(l.URL))
	if err != nil || target.Scheme != "https" || !slices.Contains(hosts, target.Host) {
		return fmt.Errorf("url must begin with https:// and a host of the profile, or {host}")
	}
	if isList := l.Symbol != "" || l.Keyed; l.PerSymbol() == isList || l.PerSymbol() && l.List != "" || l.Symbol != "" && l.Keyed {
		return errors.New("set either {symbol} in the url, or list with one of symbol and keyed")
	}
	if l.Spacing < 0 || l.Spacing > maxRefresh {
		return fmt.Errorf("spacing must be from 0s to %s", maxRefresh)
	}
	if l.Refresh != 0 && (l.Refresh < time.Second || l.Refresh > maxRefresh) {
		return fmt.Errorf("refresh must be from 1s to %s", maxRefresh)
	}
	return syntax.CheckJSONPointers([]string{l.List, l.Symbol, l.Error})
}

// Check checks one of a profile's markets, given its hosts and all its markets.
func (m *Market) Check(hosts []string, all map[string]Market) error {
	if !slices.Contains(MarketKinds(), m.Kind) {
		return errors.New("kind must be spot, margin, futures or options")
	}
	if m.Symbol != "" && !strings.Contains(m.Symbol, "{base}") {
		return errors.New("symbol must contain {base}, as in {base}-{quote}")
	}
	if err := m.Ticker.check(hosts); err != nil {
		return fmt.Errorf("ticker: %w", err)
	}
	if m.Ticker.Price == "" {
		return errors.New("ticker: the setting price is missing")
	}
	for _, other := range all {
		if other.Ticker.URL == m.Ticker.URL && (other.Ticker.Body != m.Ticker.Body || other.Ticker.ByName != m.Ticker.ByName) {
			return errors.New("ticker: markets with the same url need the same body and by_name")
		}
	}
	if m.Contracts.URL == "" {
		return nil
	}
	if err := m.Contracts.check(hosts); err != nil {
		return fmt.Errorf("contracts: %w", err)
	}
	if m.Contracts.Size == "" {
		return errors.New("contracts: the setting size is missing")
	}
	if (m.Contracts.Type == "") != (len(m.Contracts.Linear)+len(m.Contracts.Inverse) == 0) {
		return errors.New("contracts: type must be set together with linear or inverse")
	}
	return nil
}

// ErrSymbolID means that a request names its symbol by an ID that the broker's lists do not have.
var ErrSymbolID = problem.Public(problem.InvalidArgument, "the exchange's lists of symbols do not have the ID in the request")

// ListedSymbol is a row of a [accountspec.SymbolIDList]. As the key of a lookup, it has exactly one of its fields.
type ListedSymbol struct{ ID, Name, Symbol string }

// SymbolTable has the rows of a broker's lists, under each of their keys.
type SymbolTable map[ListedSymbol]ListedSymbol

// SymbolLookup returns the row for a key. It may wait for the broker. The error is [ErrSymbolID] if there is no such row.
type SymbolLookup func(key ListedSymbol) (ListedSymbol, error)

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
