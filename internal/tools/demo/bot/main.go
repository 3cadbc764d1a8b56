// Command bot buys Bitcoin at Binance, again and again. It is an ordinary bot: it uses go-binance and knows nothing of Warder.
//
// It reads its API key from BINANCE_API_KEY and BINANCE_SECRET, and stops when the exchange refuses an order, or gives no clear answer for 30 seconds.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/adshao/go-binance/v2"
	"github.com/adshao/go-binance/v2/common"
)

func main() {
	b := bot{client: binance.NewClient(os.Getenv("BINANCE_API_KEY"), os.Getenv("BINANCE_SECRET"))}
	flag.StringVar(&b.symbol, "symbol", "BTCUSDT", "what to trade")
	flag.StringVar(&b.side, "side", "BUY", "BUY or SELL")
	flag.StringVar(&b.quantity, "quantity", "0.001", "how many `coins` each order trades")
	flag.StringVar(&b.price, "price", "50000", "the limit price")
	flag.StringVar(&b.spend, "spend", "", "place market orders for this `amount` of the quote currency instead")
	once := flag.Bool("once", false, "place one order and exit")
	pause := flag.Duration("random", 0, "buy and sell at random with about this `pause`, and continue after a refusal")
	flag.Parse()
	if b.client.APIKey == "" || b.client.SecretKey == "" {
		fmt.Println("set BINANCE_API_KEY and BINANCE_SECRET to the bot's key pair")
		os.Exit(1)
	}
	if err := b.run(*once, *pause); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// Binance's error codes.
const (
	tryAgain      = -1003 // it has not executed the request
	statusUnknown = -1007 // it may have executed the request
)

// patience is how long the bot goes on without a clear answer.
const patience = 30 * time.Second

type bot struct {
	client                               *binance.Client
	symbol, side, quantity, price, spend string
}

func (b bot) newOrder() *binance.CreateOrderService {
	order := b.client.NewCreateOrderService().Symbol(b.symbol).Side(binance.SideType(b.side))
	if b.spend != "" {
		return order.Type(binance.OrderTypeMarket).QuoteOrderQty(b.spend)
	}
	return order.Type(binance.OrderTypeLimit).TimeInForce(binance.TimeInForceTypeGTC).Quantity(b.quantity).Price(b.price)
}

// run places orders until the process gets a signal or an order is refused.
func (b bot) run(once bool, randomPause time.Duration) error {
	stop, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	if randomPause > 0 {
		return b.tradeAtRandom(stop, randomPause)
	}
	lastAnswer := time.Now()
	for number := 1; stop.Err() == nil; number++ {
		id := fmt.Sprintf("bot-%d-%d", os.Getpid(), number)
		order, err := b.newOrder().NewClientOrderID(id).Do(context.Background())
		switch refused, isRefused := errors.AsType[*common.APIError](err); {
		case isRefused && refused.Code == tryAgain:
			fmt.Println("order", id, "was not sent, so the bot tries again in a second:", refused.Message)
			time.Sleep(time.Second)
		case isRefused && refused.IsValid() && refused.Code != statusUnknown:
			return err
		case err != nil: // the connection broke: the exchange may have filled the order
			fmt.Println("order", id, "has no answer, so the bot looks it up by its ID:", err)
			b.find(stop, id)
		case once:
			fmt.Printf("order %d: %s %s %s at %s: %s\n", order.OrderID, order.Side, order.OrigQuantity, order.Symbol, order.Price, order.Status)
			return nil
		}
		if err == nil {
			lastAnswer = time.Now()
		} else if time.Since(lastAnswer) > patience {
			return fmt.Errorf("giving up after %s: %w", patience, err)
		}
		time.Sleep(20 * time.Millisecond)
	}
	return nil
}

// find polls the exchange for an order's status until the exchange answers, stop ends, or the bot's patience does.
func (b bot) find(stop context.Context, id string) {
	for end := time.Now().Add(patience); stop.Err() == nil && time.Now().Before(end); {
		order, err := b.client.NewGetOrderService().Symbol(b.symbol).OrigClientOrderID(id).Do(context.Background())
		if err == nil {
			fmt.Println("order", id, "is", order.Status)
			return
		}
		unknown, ok := errors.AsType[*common.APIError](err)
		isFromExchange := ok && unknown.IsValid()
		if isFromExchange && unknown.Code != statusUnknown && unknown.Code != tryAgain {
			fmt.Println("order", id, "did not reach the exchange, so the bot goes on with a new order:", unknown.Message)
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}
