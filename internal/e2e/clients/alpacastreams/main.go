// Command alpacastreams reads market data and trade updates with Alpaca's own client, and buys until an update reports a fill.
//
// The argument is the agent's address. The client reads the lease from the environment. The program prints what it has got, and then waits for
// the end of standard input.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/alpacahq/alpaca-trade-api-go/v3/alpaca"
	"github.com/alpacahq/alpaca-trade-api-go/v3/marketdata"
	"github.com/alpacahq/alpaca-trade-api-go/v3/marketdata/stream"
	"github.com/shopspring/decimal"
)

func main() {
	time.AfterFunc(time.Minute, func() { log.Fatal("the run takes too long") })
	ctx, base := context.Background(), "http://"+os.Args[1]+"/x/"
	shares, coins := make(chan stream.Trade, 1), make(chan stream.CryptoQuote, 1)
	must(stream.NewStocksClient(marketdata.IEX, stream.WithBaseURL(base+"stream.data.alpaca.markets/v2"), stream.WithReconnectSettings(1, 0),
		stream.WithTrades(func(t stream.Trade) { shares <- t }, "AAPL")).Connect(ctx))
	must(stream.NewCryptoClient(marketdata.US, stream.WithBaseURL(base+"stream.data.alpaca.markets/v1beta3/crypto"), stream.WithReconnectSettings(1, 0),
		stream.WithCryptoQuotes(func(q stream.CryptoQuote) { coins <- q }, "BTC/USD")).Connect(ctx))
	trade, quote := <-shares, <-coins

	client, updates := alpaca.NewClient(alpaca.ClientOpts{BaseURL: base + "api.alpaca.markets"}), make(chan alpaca.TradeUpdate, 16)
	go func() {
		err := client.StreamTradeUpdates(ctx, func(u alpaca.TradeUpdate) { updates <- u }, alpaca.StreamTradeUpdatesRequest{})
		fmt.Println("the trade updates have ended:", err)
	}()
	update := buyUntilUpdate(client, quote, updates)
	fmt.Println(trade.Symbol, trade.Price, quote.Symbol, quote.AskPrice, update.Event, update.Order.Symbol)
	_, err := io.Copy(io.Discard, os.Stdin)
	must(err)
}

// buyUntilUpdate repeats a purchase, because the client does not say when the stream has begun.
func buyUntilUpdate(client *alpaca.Client, quote stream.CryptoQuote, updates <-chan alpaca.TradeUpdate) alpaca.TradeUpdate {
	qty, price := decimal.NewFromFloat(0.001), decimal.NewFromFloat(quote.AskPrice)
	for pause := 500 * time.Millisecond; ; pause *= 2 {
		select {
		case update := <-updates:
			return update
		case <-time.After(pause):
		}
		_, err := client.PlaceOrder(alpaca.PlaceOrderRequest{Symbol: quote.Symbol, Qty: &qty, Side: alpaca.Buy, Type: alpaca.Limit, LimitPrice: &price, TimeInForce: alpaca.GTC})
		must(err)
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
