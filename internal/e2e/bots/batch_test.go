package bots_test

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/stubexchange/engine"
)

// spotBatches has each exchange's request for two purchases. ORDER stands for one of them.
var spotBatches = map[string]struct{ path, params, order string }{
	"okx": {"/api/v5/trade/batch-orders", `[ORDER,ORDER]`,
		`{"instId":"$symbol","tdMode":"cash","side":"buy","ordType":"limit","px":"$price","sz":"$qty","clOrdId":"$client_id"}`},
	"bybit": {"/v5/order/create-batch", `{"category":"spot","request":[ORDER,ORDER]}`,
		`{"symbol":"$symbol","side":"Buy","orderType":"Limit","price":"$price","qty":"$qty","orderLinkId":"$client_id"}`},
	"gate": {"/api/v4/spot/batch_orders", `[ORDER,ORDER]`,
		`{"currency_pair":"$symbol","account":"spot","side":"buy","type":"limit","price":"$price","amount":"$qty","text":"t-$client_id"}`},
	"kraken": {"/0/private/AddOrderBatch", `{"pair":"$symbol","orders":[ORDER,ORDER]}`,
		`{"type":"buy","ordertype":"limit","price":"$price","volume":"$qty","cl_ord_id":"$client_id"}`},
	"kucoin": {"/api/v1/hf/orders/multi", `{"orderList":[ORDER,ORDER]}`,
		`{"symbol":"$symbol","side":"buy","type":"limit","price":"$price","size":"$qty","clientOid":"$client_id"}`},
	"bitget": {"/api/v2/spot/trade/batch-orders", `{"symbol":"$symbol","orderList":[ORDER,ORDER]}`,
		`{"side":"buy","orderType":"limit","force":"gtc","price":"$price","size":"$qty","clientOid":"$client_id"}`},
}

// The exchange rejects the bot's batch. Then the owner buys with the same sizes and client IDs.
func TestBatchBringsOnlyItsOwnCoins(t *testing.T) {
	t.Parallel()
	exchanges := slices.DeleteFunc(loadExchanges(t), func(e *exchange) bool { return spotBatches[e.name].path == "" })
	forEachInVirtualTime(t, exchanges, func(t *testing.T, f *fixture, e *exchange) {
		batch := spotBatches[e.name]
		for _, isRejected := range []bool{true, false} {
			s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
			s.setLimit(e.defaultLimit())
			instruments := s.allowedInstruments()
			i := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return strings.EqualFold(i.Market, "spot") })]
			var params any
			must(t, json.Unmarshal([]byte(strings.ReplaceAll(batch.params, "ORDER", batch.order)), &params))
			r := s.newRequest(s.random, "POST "+batch.path, params, newOrder(i, engine.Buy, 100, s.account.Price(i), -0.001))
			buyer := s
			if isRejected {
				buyer = s.owner()
				s.account.SetBalance(i.Wallet, i.Quote, 0)
				if a := s.send(r); !a.isAdmitted() || len(s.account.Fills(engine.Filter{})) > 0 {
					t.Fatalf("the exchange has not rejected the batch: %+v", a)
				}
				s.account.SetBalance(i.Wallet, i.Quote, budget)
			}
			if a := buyer.send(r); len(s.account.Fills(engine.Filter{})) != 2 {
				t.Fatalf("the batch is not filled: %+v", a)
			}
			a := s.send(s.plainRequest(i, engine.Sell, 150, -0.001))
			if a.isAdmitted() == isRejected || isRejected && !strings.Contains(a.body, "it has 0 of") {
				t.Errorf("the batch was rejected: %v; the sale got %+v", isRejected, a)
			}
			s.close()
		}
	})
}
