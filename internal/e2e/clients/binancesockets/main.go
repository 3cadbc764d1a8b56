// Command binancesockets trades over Binance's WebSocket API with go-binance, and watches the user streams of spot and futures.
//
// The argument is the agent's address, and the environment has the lease. The program prints a line when all has worked, and then waits
// for the end of standard input.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"github.com/adshao/go-binance/v2"
	"github.com/adshao/go-binance/v2/common"
	"github.com/adshao/go-binance/v2/futures"
)

func main() {
	agent, key, secret := "://"+os.Args[1]+"/x/", os.Getenv("API_KEY"), os.Getenv("API_SECRET")
	binance.BaseWsApiMainURL = "ws" + agent + "ws-api.binance.com:443/ws-api/v3"
	futures.BaseWsApiMainURL = "ws" + agent + "ws-fapi.binance.com/ws-fapi/v1"
	futures.BaseWsMainUrl = "ws" + agent + "fstream.binance.com/ws"
	tradeSpot(key, secret)
	client := futures.NewClient(key, secret)
	client.BaseURL = "http" + agent + "fapi.binance.com"
	tradeFutures(client)
	fmt.Println("spot futures")
	_, _ = io.Copy(io.Discard, os.Stdin)
}

func tradeSpot(key, secret string) {
	fills := make(chan bool, 100)
	_, _, err := binance.WsUserDataServeSignature(key, secret, common.KeyTypeHmac, 0, func(e *binance.WsUserDataEvent) {
		if e.OrderUpdate.Status == "FILLED" {
			fills <- true
		}
	}, logError)
	check(err)
	orders, err := binance.NewOrderCreateWsService(key, secret)
	check(err)
	trade(fills, func(id, quantity string) *common.APIError {
		answer, err := orders.SyncDo(id, binance.NewOrderCreateWsRequest().Symbol("BTCUSDT").Side(binance.SideTypeBuy).Type(binance.OrderTypeLimit).
			TimeInForce(binance.TimeInForceTypeGTC).Quantity(quantity).Price("50050").NewOrderRespType(binance.NewOrderRespTypeRESULT))
		check(err)
		return answer.Error
	})
}

func tradeFutures(client *futures.Client) {
	ctx, fills := context.Background(), make(chan bool, 100)
	listenKey, err := client.NewStartUserStreamService().Do(ctx)
	check(err)
	_, _, err = futures.WsUserDataServe(listenKey, func(e *futures.WsUserDataEvent) {
		if e.OrderTradeUpdate.Status == futures.OrderStatusTypeFilled {
			fills <- true
		}
	}, logError)
	check(err)
	check(client.NewKeepaliveUserStreamService().ListenKey(listenKey).Do(ctx))
	orders, err := futures.NewOrderPlaceWsService(client.APIKey, client.SecretKey)
	check(err)
	trade(fills, func(id, quantity string) *common.APIError {
		answer, err := orders.SyncDo(id, futures.NewOrderPlaceWsRequest().Symbol("BTCUSDT").Side(futures.SideTypeBuy).Type(futures.OrderTypeLimit).
			TimeInForce(futures.TimeInForceTypeGTC).Quantity(quantity).Price("50050").NewOrderResponseType(futures.NewOrderRespTypeRESULT))
		check(err)
		return answer.Error
	})
}

// trade sends an order that Warder must refuse. Then it buys until the stream reports a fill, because nothing says when a stream has begun.
func trade(fills <-chan bool, buy func(id, quantity string) *common.APIError) {
	if refusal := buy("large", "1"); refusal == nil || refusal.Code != -2010 || !strings.Contains(refusal.Message, "Warder") {
		log.Fatalf("the large order got %v", refusal)
	}
	for attempt := range 6 {
		if refusal := buy(fmt.Sprint("small-", attempt), "0.001"); refusal != nil {
			log.Fatal(refusal)
		}
		select {
		case <-fills:
			return
		case <-time.After(time.Second << attempt):
		}
	}
	log.Fatal("the stream has reported no fill")
}

func logError(err error) { log.Print(err) }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
