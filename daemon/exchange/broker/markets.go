package broker

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// compileMarkets checks the markets, and makes a copy of each market for each host, with {host} filled in.
func (p *Profile) compileMarkets() error {
	p.marketsOfHost = map[string]map[string]*trade.Market{}
	for name, m := range p.Markets {
		if err := m.Check(p.Hosts, p.Markets); err != nil {
			return fmt.Errorf("market %s: %w", name, err)
		}
		for _, host := range p.Hosts {
			if p.marketsOfHost[host] == nil {
				p.marketsOfHost[host] = map[string]*trade.Market{}
			}
			there := m
			if there.Name = name; p.IsOwn {
				there.Ticker.Own, there.Contracts.Own = p, p
			}
			there.Ticker.URL = strings.ReplaceAll(m.Ticker.URL, trade.HostPlaceholder, host)
			there.Contracts.URL = strings.ReplaceAll(m.Contracts.URL, trade.HostPlaceholder, host)
			p.marketsOfHost[host][name] = &there
		}
	}
	return nil
}

// Market returns the market with a name, for orders at a host. It returns nil if the profile has no such market or host.
func (p *Profile) Market(host, name string) *trade.Market { return p.marketsOfHost[host][name] }

// MarketIn returns a market with the prices of an environment. It returns nil if the environment has no such market.
func (p *Profile) MarketIn(e *wire.Environment, name string) *trade.Market {
	var requests []*accountspec.Query
	for i := range p.Account.Orders {
		if l := &p.Account.Orders[i]; slices.Contains(l.Markets(), name) {
			requests = append(requests, &l.Open)
		}
	}
	for i := range p.Account.Positions {
		if s := &p.Account.Positions[i]; slices.Contains(s.Markets(), name) {
			requests = append(requests, &s.Request)
		}
	}
	for _, request := range requests { // the host that has a market's orders also has its prices
		if host := request.HostIn(e); host != "" {
			return p.Market(host, name)
		}
	}
	if len(requests) > 0 || len(e.Hosts) == 0 {
		return nil
	}
	return p.Market(e.Hosts[0], name)
}

// HasMarket reports whether the profile lists a market of a kind.
func (p *Profile) HasMarket(kind trade.MarketKind) bool {
	return syntax.HasValue(p.Markets, func(m trade.Market) bool { return m.Kind == kind })
}

// TradesOnlyFutures reports whether each new order at the broker is for a contract, however its symbol is written.
func (p *Profile) TradesOnlyFutures() bool {
	if len(p.Markets) > 0 {
		return p.HasMarket(trade.Futures) && !p.HasMarket(trade.Spot) && p.Supports(ControlMarkets)
	}
	placesOrders := func(row Endpoint) bool {
		x := row.Attributes.Expressions
		return row.Effect == trade.Increases && x != nil && x.Amends.Source == ""
	}
	isOther := func(row Endpoint) bool {
		return placesOrders(row) && row.Attributes.Expressions.Kind.Source != "'futures'"
	}
	return slices.ContainsFunc(p.Endpoints, placesOrders) && !slices.ContainsFunc(p.Endpoints, isOther)
}

// MarketOrdersHavePrices reports whether the broker's form of a market order states a price, which only bounds its slippage.
func (p *Profile) MarketOrdersHavePrices() bool {
	return syntax.HasValue(p.Attributes, func(x *Attributes) bool { return x.PriceIsSlippage.Source != "" })
}

// TickerAt returns the ticker with this URL, and the environment of its host. It returns nil if there is none.
func (p *Profile) TickerAt(host, address string) (*trade.Ticker, *wire.Environment) {
	for _, m := range p.marketsOfHost[host] {
		if m.Ticker.URL == address {
			i := slices.IndexFunc(p.Environments, func(e wire.Environment) bool { return slices.Contains(e.Hosts, host) })
			return &m.Ticker, &p.Environments[i]
		}
	}
	return nil, nil
}

// IsShare reports whether a symbol names a share, and not a pair of coins.
func (p *Profile) IsShare(name string) bool {
	_, afterSlash, _ := strings.Cut(name, "/") // BRK/B is a class of shares
	return p.ShareCurrency != "" && name != "" && len(afterSlash) < 2
}

// AssetOf returns the coin or share that a spot symbol trades, with its usual name in upper case.
func (p *Profile) AssetOf(name string) string {
	if p.IsShare(name) {
		return strings.ToUpper(name)
	}
	return symbol.Parse(name).Base
}

// AssetIn is [Profile.AssetOf] for a name as the broker writes it. A limit's symbols say where its coins meet, as BTC/U does for BTCU.
func (p *Profile) AssetIn(name string, symbols []string) string {
	if p.IsShare(name) {
		return p.AssetOf(name)
	}
	return p.AssetOf(symbol.AsWritten(name, symbols))
}

// QuoteCurrency returns the currency of a symbol's prices, with its usual name in upper case. It returns "" if the symbol does not show it.
func (p *Profile) QuoteCurrency(name string) string {
	if p.takesStakes { // a stake on EURUSD is in the currency of the account
		return ""
	}
	if p.IsShare(name) {
		return p.ShareCurrency
	}
	pair := symbol.ParseEntry(name)
	if p.QuoteFirst && pair.Quote != "" {
		return pair.Base
	}
	return pair.Quote
}
