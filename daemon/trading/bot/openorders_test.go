package bot_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk/book"
)

func TestOnlyFollowedOrdersMoveIn(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	listed := func(list, id string, kind trade.MarketKind) trade.ListedOrder {
		return trade.ListedOrder{ID: id, List: list, Symbol: "BTCUSDT", Side: "buy", Qty: money.Int(4), Kind: kind}
	}
	finder := bot.OrderFinder{
		MayBeBots: func(_, id string) bool { return id != "of another bot" },
		LookUp: func(context.Context, string, string, string) (trade.ListedOrder, error) {
			return trade.ListedOrder{}, account.ErrNotFound
		},
	}
	for p := range profiles.All() {
		if p.Name == "binance" {
			finder.Spec = &p.Account
		}
	}
	partly := listed("spot", "partly", trade.Spot)
	partly.Filled, partly.Cost = money.Int(3), money.Int(300)
	orders, err := finder.Find(t.Context(),
		[]trade.ListedOrder{partly, listed("spot-algo", "strategy", trade.Spot), listed("um", "future", trade.Futures), listed("spot", "of another bot", trade.Spot)},
		[]bot.SeenOrder{{List: "spot", Symbol: "BTCUSDT", ID: "partly", Filled: money.Int(1)}, {List: "spot", Symbol: "BTCUSDT", ID: "invented"}})
	if err != nil || len(orders) != 2 {
		t.Fatalf("got %d orders, %v", len(orders), err)
	}
	if o := orders[0]; o.Filled != money.Int(1) || o.Cost != money.Int(100) || o.FilledSince != money.Int(2) {
		t.Errorf("the fills since the plan are lost: %+v", o)
	}
	if err := bot.Select(orders, []string{bot.AllOrders}); err != nil || !orders[0].IsAdopted || orders[1].IsAdopted {
		t.Errorf("got %v, %+v, %+v", err, orders[0], orders[1])
	}
	for _, words := range [][]string{{"strategy"}, {"invented"}, {"of another bot"}, {bot.NoOrders, "partly"}, {""}} {
		if err := bot.Select(orders, words); !errors.Is(err, bot.ErrAdoption) {
			t.Errorf("%q: got %v", words, err)
		}
	}
}

func TestAnAssignmentDecidesAboutEachOpenOrder(t *testing.T) {
	const bid, stop = "1: buy 2 at 90", "2: sell 0, stop at 80 (Warder cannot follow it"
	for words, refusal := range map[string]string{
		"": bid + "; " + stop, "all": "are: " + stop, "BTCUSDT": "are: " + stop, "1": "are: " + stop,
		"none": "", "1 no-others": "", "no-others": "",
	} {
		orders := []*bot.OpenOrder{
			{ID: "1", Symbol: "BTCUSDT", Side: "buy", Qty: money.Int(2), Price: money.Int(90), IsFollowed: true},
			{ID: "2", Symbol: "BTCUSDT", Side: "sell", Trigger: "80"},
		}
		err := bot.SelectWithCoins(orders, strings.Fields(words), &book.Book{}, book.Slot{Symbol: "BTCUSDT"}, money.Int(1), false)
		if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("--orders %s: got %v, want %q", words, err, refusal)
		}
	}
}
