package bots_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// cancellationForms are by exchange. "frees" says whether the form ends a stop or a limit order; the other one stays open.
const cancellationForms = `
binance:
  - {frees: both, at: DELETE /api/v3/openOrders, params: {symbol: $symbol}}
  - {frees: both, name: newClientOrderId, at: DELETE /api/v3/order, params: {symbol: $symbol, origClientOrderId: $old_client_id}}
bybit:
  - {frees: stop, at: POST /v5/order/cancel-all, params: {category: spot, orderFilter: tpslOrder}}
  - {frees: limit, at: POST /v5/order/cancel-all, params: {category: spot, symbol: $symbol}}
  - {frees: stop, name: orderLinkId, at: POST /v5/order/cancel, params: {category: spot, symbol: $symbol, orderLinkId: $old_client_id, orderFilter: tpslOrder}}
  - {frees: limit, at: POST /v5/order/cancel-batch, params: {category: spot, request: [{symbol: $symbol, orderId: $id}]}}
bingx:
  - {frees: both, at: POST /openApi/spot/v1/trade/cancelOpenOrders, params: {symbol: $symbol}}
  - {frees: both, name: newClientOrderId, at: POST /openApi/spot/v1/trade/cancel, params: {symbol: $symbol, clientOrderID: $old_client_id}}
htx:
  - {frees: both, at: POST /v1/order/orders/batchcancel, params: {order-ids: [$id]}}
  - {frees: both, name: client-order-id, at: POST /v1/order/orders/submitCancelClientOrder, params: {client-order-id: $old_client_id}}
gate:
  - {frees: stop, at: DELETE /api/v4/spot/price_orders, params: {market: $symbol}}
  - {frees: limit, at: DELETE /api/v4/spot/orders, params: {currency_pair: $symbol}}
  - {frees: limit, at: POST /api/v4/spot/cancel_batch_orders, params: [{currency_pair: $symbol, id: $id}]}
bitvavo:
  - {frees: both, at: DELETE /v2/orders, params: {market: $symbol, operatorId: 7}}
  - {frees: both, at: DELETE /v2/order, params: {market: $symbol, orderId: $id, operatorId: 7}}
coinbase:
  - {frees: both, at: POST api.coinbase.com/api/v3/brokerage/orders/batch_cancel, params: {order_ids: [$id]}}
cryptocom:
  - {frees: stop, at: POST /exchange/v1/private/advanced/cancel-order, params: {params: {order_id: $id}}}
  - {frees: limit, at: POST /exchange/v1/private/cancel-order, params: {params: {order_id: $id}}}
kraken:
  - {frees: both, at: POST /0/private/CancelAll}
  - {frees: both, name: cl_ord_id, at: POST /0/private/CancelOrder, params: {cl_ord_id: $old_client_id}}
bitget:
  - {frees: stop, at: POST /api/v2/spot/trade/batch-cancel-plan-order, params: {symbolList: [$symbol]}}
  - {frees: stop, name: clientOid, at: POST /api/v2/spot/trade/cancel-plan-order, params: {clientOid: $old_client_id}}
  - {frees: limit, at: POST /api/v2/spot/trade/cancel-symbol-order, params: {symbol: $symbol}}
  - {frees: limit, name: clientOid, at: POST /api/v2/spot/trade/cancel-order, params: {symbol: $symbol, clientOid: $old_client_id}}
kucoin:
  - {frees: stop, at: DELETE /api/v1/stop-order/cancel, params: {symbol: $symbol}}
  - {frees: limit, at: DELETE /api/v1/hf/orders, params: {symbol: $symbol}}
`

// moveWhileReadsFail places a sale of the whole position and cancels it, until that adds up to more than the budget allows in doubt.
// It reports whether every sale has passed.
func (w *twin) moveWhileReadsFail(place, cancel *call) bool {
	defer w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})()
	for range budget/stake + 3 {
		sale, _ := w.place(stopping, place, w.sale(1))
		if sale.ID == 0 {
			return false
		}
		w.cancel(cancel, sale.ID)
		time.Sleep(time.Second)
	}
	return true
}

func TestEveryFormOfCancellationFreesItsSalesWhileReadsFail(t *testing.T) {
	t.Parallel()
	var forms map[string][]struct {
		call  `yaml:",inline"`
		Frees string
		Name  string // the order's parameter for its client ID
	}
	must(t, yaml.Unmarshal([]byte(cancellationForms), &forms))
	inMarkets(t, func(m *twinMarket) bool { return inSpot(m) && forms[m.exchange.name] != nil }, func(t *testing.T, w *twin) {
		for _, form := range sample(t, forms[w.exchange.name]) {
			for kind, place := range map[string]call{"stop": *w.Stop, "limit": *w.Exit} {
				wantsAll := form.Frees == kind || form.Frees == "both"
				if !wantsAll && kind == "limit" { // the exchange itself refuses the second one
					continue
				}
				if form.Name != "" {
					params := maps.Clone(place.Params.(map[string]any))
					params[form.Name], place.Params = "$client_id", params
				}
				time.Sleep(70 * time.Second)
				w.failures = nil
				if hasAll := w.moveWhileReadsFail(&place, &form.call); hasAll != wantsAll {
					t.Errorf("%s with %v: every %s has passed: %v; %q", form.At, form.Params, kind, hasAll, w.failures)
				}
				w.account.Cancel(engine.Filter{})
			}
		}
	})
}

// Stops lock no coins at these exchanges, so open ones would take what the owner adds later.
//
//suite:slow
func TestCancellationThatEndsNoStopFreesNothing(t *testing.T) {
	t.Parallel()
	answers := map[string]map[string]any{
		"bitget": {"code": "00000", "data": map[string]any{"result": "failure"}},
		"kucoin": {"code": "200000", "data": map[string]any{"orderId": "2"}}, // the endpoint only acknowledges the request
	}
	inMarkets(t, func(m *twinMarket) bool { return inSpot(m) && answers[m.exchange.name] != nil }, func(t *testing.T, w *twin) {
		time.Sleep(70 * time.Second)
		w.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Method != http.MethodDelete && !strings.Contains(r.Path, "cancel") {
				return nil
			}
			return &stubexchange.Response{Status: http.StatusOK, Body: answers[w.exchange.name]}
		}
		if w.moveWhileReadsFail(w.Stop, map[string]*call{"bitget": w.CancelStop, "kucoin": w.Cancel}[w.exchange.name]) {
			t.Errorf("%d stops are open", len(w.account.Open(engine.Filter{})))
		}
	})
}

// moveSaleWhileReadsFail buys for most of the budget. Then it places a sale of these coins four times, which cancel ends.
func (s *session) moveSaleWhileReadsFail(i engine.Instrument, place func(order) answer, cancel func(order)) {
	s.t.Helper()
	s.account.SetBalance(i.Wallet, i.Base, 0)
	limit := s.defaultLimit()
	limit.SellInDoubt = true
	s.setLimit(limit)
	if a := place(newOrder(i, engine.Buy, 0.7*budget, s.account.Price(i), -0.001)); !a.isAdmitted() || s.account.Holding(i) == 0 {
		s.t.Fatalf("the purchase got %+v", a)
	}
	for move := range 4 {
		a := place(newOrder(i, engine.Sell, 0.65*budget, s.account.Price(i), 0.02))
		open := s.account.Open(engine.Filter{})
		if len(open) != 1 {
			s.t.Fatalf("sale %d got %+v, and %d orders are open", move+1, a, len(open))
		}
		if move == 0 {
			defer s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected})()
		}
		cancel(order{Instrument: i, side: engine.Sell, existing: open[0]})
	}
}

func TestCancellationOverAWebSocketFreesItsSaleWhileReadsFail(t *testing.T) {
	t.Parallel()
	exchanges := slices.DeleteFunc(loadSocketFiles(t, loadExchanges(t)), func(e *exchange) bool { return !e.profile.SpotNeedsCoins || len(e.sockets.Orders) == 0 })
	forEachInVirtualTime(t, exchanges, func(t *testing.T, f *fixture, e *exchange) {
		for _, spec := range e.sockets.Orders {
			for _, r := range spec.Requests {
				if text := strings.ToLower(toJSON(r.Params)); !strings.EqualFold(r.Market, "spot") || !strings.Contains(text, "cancel") || strings.Contains(text, "replace") {
					continue
				}
				s := f.newSession(t, e, seedtest.Rand(t), environment{})
				for name, value := range spec.Settings {
					s.account.Set(name, value)
				}
				i, err := s.account.Instrument(r.Market, s.Symbols[0])
				must(t, err)
				s.socket, err = s.openSocket(s.bot, spec)
				must(t, err)
				place := func(o order) answer {
					message, _ := s.plainMessage(spec, o)
					return s.send(message)
				}
				s.moveSaleWhileReadsFail(i, place, func(o order) { s.send(s.newRequest(s.random, "WS "+spec.URL, r.Params, o)) })
			}
		}
	})
}
