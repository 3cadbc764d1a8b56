package engine

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Kind says what a fill changes: balances, or a position.
type Kind int

// The kinds of instruments.
const (
	Spot    Kind = iota // coins and shares, also on margin
	Linear              // futures that settle in the quote currency
	Inverse             // futures that settle in the coin
)

// Instrument is a symbol in one market of an exchange.
type Instrument struct {
	Market       string // the front end's name for the market, such as "spot" or "linear"
	Symbol       string // as the exchange spells it
	Base, Quote  string // in common spelling: BTC, not XBT
	Kind         Kind
	ContractSize float64 // coins for a linear contract, units of the quote currency for an inverse one; 0 means 1
	Wallet       string  // markets with the same wallet share their balances
}

// Value returns the value of a quantity in the quote currency.
func (i Instrument) Value(qty, price float64) float64 {
	if i.Kind == Inverse {
		price = 1
	}
	return qty * cmp.Or(i.ContractSize, 1) * price
}

// SettlesIn returns the asset in which futures pay profits and fees.
func (i Instrument) SettlesIn() string {
	if i.Kind == Inverse {
		return i.Base
	}
	return i.Quote
}

// Market has the prices, which all its accounts share. It is safe for concurrent use, and so are its accounts.
type Market struct {
	mu       sync.Mutex         // also guards the accounts
	assets   map[string]float64 // in dollars
	symbols  map[string]float64
	accounts []*Account
}

// NewMarket returns a market in which BTC costs 50,000 dollars, ETH 2,500, and a share of AAPL 200.
func NewMarket() *Market {
	return &Market{symbols: map[string]float64{}, assets: map[string]float64{"BTC": 50000, "ETH": 2500, "AAPL": 200, "USD": 1, "USDT": 1, "USDC": 1}}
}

// SetAssetPrice sets an asset's price in dollars, which moves all its instruments. It fills and triggers open orders. 0 removes the price.
func (m *Market) SetAssetPrice(asset string, dollars float64) { m.move(m.assets, asset, dollars) }

// SetPrice sets the price of the instruments that are spelled this way. They no longer follow their asset's price.
func (m *Market) SetPrice(symbol string, price float64) { m.move(m.symbols, symbol, price) }

func (m *Market) move(prices map[string]float64, name string, price float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.moveLocked(prices, name, price)
}

// Swing runs the strategies, moves an asset's price by a factor, and moves it back. Orders fill and fire, but nobody sees the other price.
func (m *Market) Swing(asset string, factor float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	price := m.assets[asset]
	for _, next := range []float64{price, price * factor, price} {
		m.moveLocked(m.assets, asset, next)
	}
}

// CloseAccounts ends the matching of all accounts that exist.
func (m *Market) CloseAccounts() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.accounts = nil
}

func (m *Market) moveLocked(prices map[string]float64, name string, price float64) {
	prices[name] = price
	for _, a := range m.accounts {
		a.followPrices()
	}
}

// AssetPrice returns an asset's price in dollars, or 0.
func (m *Market) AssetPrice(asset string) float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.assets[asset]
}

func (m *Market) price(i Instrument) float64 {
	if price, isSet := m.symbols[i.Symbol]; isSet || m.assets[i.Quote] == 0 {
		return price
	}
	return m.assets[i.Base] / m.assets[i.Quote]
}

// Price returns an instrument's last price, or 0 if it has none.
func (a *Account) Price(i Instrument) float64 {
	defer a.lock()()
	return a.market.price(i)
}

// Instruments returns the listed instruments of the named markets, or of all markets.
func (a *Account) Instruments(markets ...string) []Instrument {
	return slices.DeleteFunc(slices.Clone(*a.instruments.Load()), func(i Instrument) bool { return len(markets) > 0 && !slices.Contains(markets, i.Market) })
}

// Tickers returns the prices of a market by symbol. Unless the account is strict, they include every symbol of [Market.SetPrice].
func (a *Account) Tickers(market string) map[string]float64 {
	defer a.lock()()
	prices := map[string]float64{}
	if !a.strict {
		maps.Copy(prices, a.market.symbols)
	}
	for _, i := range a.Instruments(market) {
		prices[i.Symbol] = a.market.price(i)
	}
	maps.DeleteFunc(prices, func(_ string, price float64) bool { return price == 0 })
	return prices
}

// Instrument finds a symbol in a market. Unless the account is strict, an unlisted symbol gets the terms of the market's first instrument.
func (a *Account) Instrument(market, symbol string) (Instrument, error) {
	defer a.lock()()
	listed := a.Instruments(market)
	if at := slices.IndexFunc(listed, func(i Instrument) bool { return i.Symbol == symbol }); at >= 0 {
		return listed[at], nil
	}
	if a.strict || symbol == "" || len(listed) == 0 {
		return Instrument{}, ErrUnknownSymbol
	}
	i := listed[0]
	i.Symbol, i.Base = symbol, strings.TrimRight(strings.TrimSuffix(symbol, i.Quote), "-_/")
	return i, nil
}

// Format returns a number in decimal notation, without the noise of floating-point arithmetic.
func Format(x float64) string {
	x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'g', 14, 64), 64) // parses what it has just formatted
	if x == 0 {
		return "0" // never "-0"
	}
	return strconv.FormatFloat(x, 'f', -1, 64)
}

func round(x float64) float64 { return math.Round(x*1e8) / 1e8 }

// roundDown never rounds up by more than the noise of floating-point arithmetic.
func roundDown(x float64) float64 { return math.Floor(x*1e8+1e-4) / 1e8 }
