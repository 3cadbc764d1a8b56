// Command clients trades with go-binance and with Alpaca's own client, as bots do. It is a module of its own, so that Warder itself does not
// depend on these libraries.
//
// The argument is the price of all orders. Standard input is a JSON array of accounts. For each call, the program prints a line of JSON with
// its result, like trade.mjs.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/adshao/go-binance/v2"
	"github.com/adshao/go-binance/v2/common"
	"github.com/alpacahq/alpaca-trade-api-go/v3/alpaca"
	"github.com/shopspring/decimal"
)

type account struct{ Exchange, APIKey, Secret string }

// bot trades on one account through an exchange's client library.
type bot interface {
	balance() error
	order(quantity, price string) error
	openOrders() error
	cancel() error
}

func main() {
	var accounts []account
	if err := json.NewDecoder(os.Stdin).Decode(&accounts); err != nil {
		fmt.Fprintln(os.Stderr, "read the accounts:", err)
		os.Exit(1)
	}
	for _, a := range accounts {
		b := newBot(a)
		report(a, "balance", b.balance())
		report(a, "small order", b.order("0.001", os.Args[1]))
		report(a, "large order", b.order("1", os.Args[1]))
		report(a, "open orders", b.openOrders())
		report(a, "cancel", b.cancel())
	}
}

func newBot(a account) bot {
	if a.Exchange == "alpaca" {
		return &alpacaBot{client: alpaca.NewClient(alpaca.ClientOpts{APIKey: a.APIKey, APISecret: a.Secret})}
	}
	client := binance.NewClient(a.APIKey, a.Secret)
	if strings.HasPrefix(a.Secret, "-----BEGIN") {
		client.KeyType = common.KeyTypeEd25519
	}
	return &binanceBot{client: client}
}

// report prints the result of a call. It sets Retried for errors that are not the exchange's API errors, because a bot might retry after them.
func report(a account, call string, err error) {
	result := struct {
		Exchange string `json:"exchange"`
		Call     string `json:"call"`
		Error    string `json:"error,omitempty"`
		Type     string `json:"type,omitempty"`
		Retried  bool   `json:"retried,omitempty"`
	}{Exchange: a.Exchange, Call: call}
	if err != nil {
		_, isFromBinance := errors.AsType[*common.APIError](err)
		_, isFromAlpaca := errors.AsType[*alpaca.APIError](err)
		result.Error, result.Type = err.Error(), fmt.Sprintf("%T", err)
		result.Retried = !isFromBinance && !isFromAlpaca
	}
	_ = json.NewEncoder(os.Stdout).Encode(result) // after an error, the test reports the missing line
}

type binanceBot struct {
	client *binance.Client
	latest int64 // the ID of the latest order
}

func (b *binanceBot) balance() error {
	_, err := b.client.NewGetAccountService().Do(context.Background())
	return err
}

func (b *binanceBot) order(quantity, price string) error {
	created, err := b.client.NewCreateOrderService().Symbol("BTCUSDT").Side(binance.SideTypeBuy).Type(binance.OrderTypeLimit).
		TimeInForce(binance.TimeInForceTypeGTC).Quantity(quantity).Price(price).Do(context.Background())
	if err == nil {
		b.latest = created.OrderID
	}
	return err
}

func (b *binanceBot) openOrders() error {
	_, err := b.client.NewListOpenOrdersService().Symbol("BTCUSDT").Do(context.Background())
	return err
}

func (b *binanceBot) cancel() error {
	_, err := b.client.NewCancelOrderService().Symbol("BTCUSDT").OrderID(b.latest).Do(context.Background())
	return err
}

type alpacaBot struct {
	client *alpaca.Client
	latest string // the ID of the latest order
}

func (b *alpacaBot) balance() error {
	_, err := b.client.GetAccount()
	return err
}

func (b *alpacaBot) order(quantity, price string) error {
	qty, limit := decimal.RequireFromString(quantity), decimal.RequireFromString(price)
	created, err := b.client.PlaceOrder(alpaca.PlaceOrderRequest{
		Symbol: "BTC/USDT", Side: alpaca.Buy, Type: alpaca.Limit, TimeInForce: alpaca.GTC, Qty: &qty, LimitPrice: &limit,
	})
	if err == nil {
		b.latest = created.ID
	}
	return err
}

func (b *alpacaBot) openOrders() error {
	_, err := b.client.GetOrders(alpaca.GetOrdersRequest{Status: "open"})
	return err
}

func (b *alpacaBot) cancel() error { return b.client.CancelOrder(b.latest) }
