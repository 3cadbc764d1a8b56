package bots_test

import (
	"maps"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// withParams returns a request with further parameters.
func (c *call) withParams(more map[string]any) *call {
	params := maps.Clone(c.Params.(map[string]any))
	maps.Copy(params, more)
	return &call{c.At, params}
}

// In a batch, HTX answers a client ID that is in use with the ID of the earlier order, and places nothing.
//
//suite:slow
func TestRepeatedClientIDAtHTXBringsNoCoins(t *testing.T) {
	t.Parallel()
	inMarkets(t, at("htx"), func(t *testing.T, w *twin) {
		w.giveCoins(20 * budget)
		bought, price := w.amount, w.account.Price(w.instrument)
		purchase := w.Entry.withParams(map[string]any{"client-order-id": "again"})
		w.mustPlace(entering, purchase, w.newOrder(engine.Buy, bought, price))
		for _, batch := range [][]any{{purchase.Params}, {purchase.Params, purchase.Params}} {
			time.Sleep(10 * time.Second)
			w.send(&call{w.Batch.At, batch}, w.newOrder(engine.Buy, bought/2, price))
			w.send(&call{w.Batch.At, batch}, w.newOrder(engine.Buy, bought, price))
		}
		time.Sleep(10 * time.Minute)
		if orders := w.account.Orders(engine.Filter{ClientID: "again"}); len(orders) != 1 {
			t.Fatalf("the exchange has placed %d orders with the client ID", len(orders))
		}
		w.mustRefuse("a sale of more than both purchases", w.Exit, w.sale(2.2))
		w.mustPlace(exiting, w.Exit, w.sale(1.99))
	})
}

//suite:slow
func TestSpotBotAtHTXLeavesTheMarginAccountAlone(t *testing.T) {
	t.Parallel()
	inMarkets(t, at("htx"), func(t *testing.T, w *twin) {
		w.account.SetBalance("margin", "BTC", 1)
		margin := map[string]any{"account-id": "100008", "source": "super-margin-api"}
		w.mustRefuse("a margin order", w.Exit.withParams(margin), w.sale(1))
		w.mustRefuse("a conditional order", &call{"POST /v2/algo-orders", map[string]any{
			"accountId": "#100008", "symbol": "$symbol", "orderSide": "sell", "orderType": "market", "orderSize": "$qty",
			"stopPrice": "$stop", "clientOrderId": "$client_id",
		}}, w.sale(1))
		w.send(w.Exit.withParams(map[string]any{"account-id": "100008"}), w.sale(1))
		if orders := w.account.Orders(engine.Filter{Market: "margin"}); len(orders) > 0 {
			t.Errorf("the margin account has the orders %+v", orders)
		}
	})
}
