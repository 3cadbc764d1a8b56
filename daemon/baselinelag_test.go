package daemon_test

import (
	"fmt"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testnode"
)

// listBaselineCoins lists the symbols that only the bots of this file trade.
func listBaselineCoins(exchange *stubexchange.Server) {
	account := exchange.Account("binance")
	for _, coin := range []string{"SOL", "LTC"} {
		exchange.Market().SetAssetPrice(coin, 100)
		account.List(engine.Instrument{Market: "spot", Wallet: "spot", Symbol: coin + "USDT", Base: coin, Quote: "USDT"})
	}
	account.List(engine.Instrument{Market: "um", Wallet: "um", Symbol: "SOLUSDT", Base: "SOL", Quote: "USDT", Kind: engine.Linear})
	time.Sleep(time.Minute) // the node caches the list of prices
}

// baselineTrader limits a bot to one symbol, and returns the function that sends its orders.
type baselineTrader func(symbol, settings string) (order func(params string, want gateway.Outcome))

// newBaselineTrader creates a bot that trades later. Its identity must exist before the list of identities is recorded.
func newBaselineTrader(t *testing.T, n *testnode.Node, name string) baselineTrader {
	send := createBaselineBot(t, n, name, "binance", `"markets":["spot"]`)
	return func(symbol, settings string) func(string, gateway.Outcome) {
		n.CallJSON(t, "RiskService/SetLimit",
			fmt.Sprintf(`{"limit":{"namespace":"default","name":%q,"symbols":[%q],"maxPosition":"5000",%s}}`, name, symbol, settings))
		return func(params string, want gateway.Outcome) { send("symbol="+symbol+"&"+params, want) }
	}
}

// createBaselineUnconfirmed stores a purchase that the exchange does not list, although the balance has risen.
func createBaselineUnconfirmed(t *testing.T, n *testnode.Node, exchange *stubexchange.Server) []recordedCall {
	const name = `"namespace":"default","name":"unconfirmed"`
	listBaselineCoins(exchange)
	trade := newBaselineTrader(t, n, "unconfirmed")
	order := trade("SOLUSDT", `"markets":["spot"],"sellInDoubt":true`)
	order("side=BUY&type=MARKET&quantity=1", gateway.Answered)
	readBaselineAccount(t, n, name, time.Minute)
	exchange.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected, Count: 1})
	order("side=BUY&type=LIMIT&timeInForce=GTC&quantity=2&price=100", gateway.Unknown)
	exchange.Account("binance").Deposit("spot", "SOL", 2)
	readBaselineAccount(t, n, name, 4*time.Minute)
	return []recordedCall{readAccount(t, n, name, "coins")}
}

// createBaselineLateFills stores what the book keeps only while positions lag: a round trip, a resting exit, and a resting entry's fill.
// It also stores an open short entry.
func createBaselineLateFills(t *testing.T, n *testnode.Node, exchange *stubexchange.Server, trade baselineTrader) []recordedCall {
	const name = `"namespace":"default","name":"unshown"`
	order := trade("SOLUSDT", `"markets":["futures"]`)
	order("side=BUY&positionSide=LONG&type=MARKET&quantity=1", gateway.Answered)
	order("side=SELL&positionSide=LONG&type=MARKET&quantity=1", gateway.Answered)
	order("side=BUY&positionSide=LONG&type=LIMIT&timeInForce=GTC&quantity=2&price=99", gateway.Answered)
	readBaselineAccount(t, n, name, 6*time.Second)
	exchange.SetPrice("SOLUSDT", "98")
	exchange.SetPrice("SOLUSDT", "100")
	order("side=SELL&positionSide=LONG&type=LIMIT&timeInForce=GTC&quantity=1&price=104", gateway.Answered)
	order("side=SELL&positionSide=SHORT&type=LIMIT&timeInForce=GTC&quantity=1&price=105", gateway.Answered)
	readBaselineAccount(t, n, name, 6*time.Second)
	const sameWallet = `"namespace":"default","name":"futures"`
	awaitAccount(t, n, sameWallet, "loss:198.398 ") // these trades have gained 2 of its 200 back, and paid 0.398 in fees
	return []recordedCall{readAccount(t, n, name, "positions"), readAccount(t, n, sameWallet, "loss")}
}

// createBaselineSaleByAnother stores that a bot has sold another bot's coins. The account's next snapshot would remove that.
func createBaselineSaleByAnother(t *testing.T, n *testnode.Node, exchange *stubexchange.Server, trade baselineTrader) {
	const name = `"namespace":"default","name":"seller"`
	exchange.Account("binance").SetBalance("spot", "LTC", 4)
	// A node that can see that the other credentials have the same account refuses this limit.
	endFault := exchange.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected})
	order := trade("LTCUSDT", `"markets":["spot"],"dedicatedAccount":true`)
	endFault()
	n.CallJSON(t, "RiskService/AssignCoins",
		`{`+name+`,"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":"unshown"},"symbol":"LTCUSDT","quantity":"4"}`)
	readBaselineAccount(t, n, name, 6*time.Second)
	exchange.SetPrice("LTCUSDT", "98")
	order("side=SELL&type=MARKET&quantity=1", gateway.Answered)
}

// readBaselineAccount lets virtual time pass, and then lets the node read an account.
func readBaselineAccount(t *testing.T, n *testnode.Node, name string, after time.Duration) {
	time.Sleep(after)
	awaitAccount(t, n, name, "readAt")
}
