package market

import (
	"fmt"

	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Peek returns the cached price of a symbol, or 0 if there is no fresh one. isPolled is false if no order has needed the price lately.
// Peek neither waits nor prolongs the polling. credential matters only for prices that need a key.
func (s *Prices) Peek(credential fmt.Stringer, market *trade.Market, symbol string) (price float64, isPolled bool) {
	address, err := market.Ticker.URLFor(symbol)
	if err != nil {
		return 0, false
	}
	key := pageKey{url: address}
	if market.Ticker.NeedsKey {
		key.credential = credential.String()
	}
	s.mu.Lock()
	p := s.pages[key]
	s.mu.Unlock()
	if p == nil {
		return 0, false
	}
	latest, _ := p.state()
	if row := latest.rows.find(symbol); row != nil && p.isFresh(latest) {
		price, _ := parsePositive(wire.TextAt(row.fields, market.Ticker.Price))
		return price.Float64(), true
	}
	return 0, true
}
