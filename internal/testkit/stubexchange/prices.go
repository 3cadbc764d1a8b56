package stubexchange

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// SetPrice sets the price of a symbol's last trade at every exchange that uses this spelling of the symbol. It fills and triggers
// open orders. Exchanges with an account also publish the prices of [Server.Market].
func (s *Server) SetPrice(symbol, price string) {
	number, _ := strconv.ParseFloat(price, 64) // 0, which is no price, if a test sets nonsense
	s.market.SetPrice(symbol, number)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prices[symbol] = price
}

// serveMarketData answers a request for prices or contracts. ok is false if the request is left to the exchange's own handler.
func (s *Server) serveMarketData(r *Request) (response Response, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var symbols []string
	for _, name := range []string{"symbol", "pair", "contract", "contract_code", "currency_pair", "instrument_name"} {
		symbols = append(symbols, r.Param(name))
	}
	if i := slices.IndexFunc(symbols, func(symbol string) bool { return s.prices[symbol] != "" }); i >= 0 {
		response.Body = marketDataForSymbol(r, symbols[i], s.prices[symbols[i]])
	}
	if response.Body == nil && len(s.prices) > 0 {
		response.Body = marketDataForAllSymbols(r, s.prices)
	}
	response.Status = http.StatusOK
	return response, response.Body != nil
}

// marketDataForSymbol returns the exchange's response about one symbol, or nil.
func marketDataForSymbol(r *Request, symbol, price string) any {
	switch r.Host + r.Path {
	case "api.mexc.com/api/v1/contract/ticker":
		return object{"success": true, "data": object{"symbol": symbol, "lastPrice": json.Number(price)}}
	case "api.hbdm.com/linear-swap-ex/market/detail/merged":
		return object{"status": "ok", "tick": object{"close": json.Number(price)}}
	}
	return nil
}

// marketDataForAllSymbols returns the exchange's response about all symbols, or nil.
func marketDataForAllSymbols(r *Request, prices map[string]string) any {
	// each returns one entry for every symbol whose name contains part. For example, "_USDT" selects MEXC's futures.
	each := func(part string, describe func(symbol, price string) any) list {
		all := list{}
		for symbol, price := range prices {
			if strings.Contains(symbol, part) {
				all = append(all, describe(symbol, price))
			}
		}
		return all
	}
	switch r.Host + r.Path {
	case "api.mexc.com/api/v1/contract/detail":
		return object{"success": true, "data": each("_USDT", func(symbol, _ string) any {
			return object{"symbol": symbol, "settleCoin": "USDT", "contractSize": 0.0001}
		})}
	case "api.hbdm.com/linear-swap-api/v1/swap_contract_info":
		return htxData(each("-USDT", func(symbol, _ string) any { return object{"contract_code": symbol, "contract_size": 0.001} })).Body
	}
	return nil
}
