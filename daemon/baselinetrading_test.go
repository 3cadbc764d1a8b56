package daemon_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

const baselineOwner = `"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"trading","name":"bot"}`

// createBaselineTrading stores limits, accounts, a journal and the states of bots. It returns calls that read them.
func createBaselineTrading(t *testing.T, n *testnode.Node, exchange *stubexchange.Server) []recordedCall {
	n.Workload(t, "trading", "bot")
	return slices.Concat(createBaselineFormerAccount(t, n, exchange), createBaselineUnconfirmed(t, n, exchange),
		createBaselineMissingCoins(t, n, exchange), createBaselineAccount(t, n, exchange),
		createBaselineLimits(t, n), createBaselineJournal(t, n), createBaselineFutures(t, n, exchange),
		createBaselineBotStates(t, n))
}

// readAccount records some members of an account's description.
func readAccount(t *testing.T, n *testnode.Node, name string, members ...string) recordedCall {
	account, kept := n.CallJSON(t, "RiskService/GetAccount", `{`+name+`}`), map[string]any{}
	for _, member := range members {
		if kept[member] = account[member]; fmt.Sprint(account[member]) == "[]" {
			t.Fatalf("the account has no %s: %v", member, account)
		}
	}
	return recordedCall{"RiskService/GetAccount", `{` + name + `}`, kept}
}

// awaitAccount lets the node read an account until its description has a text.
func awaitAccount(t *testing.T, n *testnode.Node, name, text string) {
	awaitAnswer(t, n, "RiskService/GetAccount", `{`+name+`,"refresh":true}`, text)
}

// createBaselineFormerAccount stores coins in the account of an earlier key. It gives RealKey a new account, so it must come first.
func createBaselineFormerAccount(t *testing.T, n *testnode.Node, exchange *stubexchange.Server) []recordedCall {
	const name = `"namespace":"trading","name":"moved"`
	exchange.ReplaceKey(stubexchange.Key{ID: "former-key", Secret: testnode.RealKey.Secret})
	testnode.PutBinanceKey(t, n.Client, "trading", "moved", "former-key")
	n.CallJSON(t, "RiskService/SetLimit", `{"limit":{`+name+`,"symbols":["BTCUSDT"],"markets":["spot"],"maxPosition":"5000"}}`)
	n.CallJSON(t, "RiskService/AssignCoins", `{`+name+`,`+baselineOwner+`,"symbol":"BTCUSDT","quantity":"0.01"}`)
	awaitAccount(t, n, name, "readAt")
	exchange.ReplaceKey(testnode.RealKey)
	_, err := n.Client.Credentials.RotateCredential(t.Context(), &warderv1.RotateCredentialRequest{Namespace: "trading", Name: "moved", Fields: testnode.BinanceFields(testnode.RealKey.ID)})
	testnode.FailOn(t, err)
	n.CallJSON(t, "RiskService/AssignCoins", `{`+name+`,`+baselineOwner+`,"symbol":"BTCUSDT","quantity":"0.02"}`)
	return []recordedCall{readAccount(t, n, name, "coins", "notices")}
}

// createBaselineMissingCoins stores a bot that has lost the coins that its account lacks. The node is sure of that after 15 seconds.
func createBaselineMissingCoins(t *testing.T, n *testnode.Node, exchange *stubexchange.Server) []recordedCall {
	const name = `"namespace":"trading","name":"lacking"`
	testnode.PutBinanceKey(t, n.Client, "trading", "lacking", testnode.RealKey.ID)
	n.CallJSON(t, "RiskService/SetLimit", `{"limit":{`+name+`,"symbols":["BTCUSDT"],"markets":["spot"],"maxPosition":"5000000"}}`)
	exchange.Account("binance").SetBalance("spot", "BTC", 12)
	n.CallJSON(t, "RiskService/AssignCoins", `{`+name+`,`+baselineOwner+`,"symbol":"BTCUSDT","quantity":"12"}`)
	exchange.Account("binance").SetBalance("spot", "BTC", 10)
	awaitAccount(t, n, name, "quantity:10 ")
	return []recordedCall{readAccount(t, n, name, "coins")}
}

// createBaselineAccount stores a credential with an environment, a position limit, and a bot's own coins.
func createBaselineAccount(t *testing.T, n *testnode.Node, exchange *stubexchange.Server) []recordedCall {
	const name = `"namespace":"trading","name":"binance"`
	exchange.Account("binance").SetBalance("spot", "ETH", 2e15) // or a reading would take the bot's coins away
	testnode.PutBinanceKey(t, n.Client, "trading", "binance", testnode.RealKey.ID)
	n.CallJSON(t, "CredentialService/SetCredentialEnvironment", `{`+name+`,"environment":"production"}`)
	n.CallJSON(t, "RiskService/SetLimit", `{"limit":{`+name+`,"symbols":["BTCUSDT"],"markets":["spot"],"maxPosition":"5000","noBorrowing":true,"sellInDoubt":true,"maxDailyLoss":"500","closeOnLoss":true}}`)
	n.CallJSON(t, "RiskService/AssignCoins", `{`+name+`,`+baselineOwner+`,"symbol":"BTCUSDT","quantity":"0.025"}`)
	n.CallJSON(t, "RiskService/AssignCoins", `{`+name+`,`+baselineOwner+`,"symbol":"ETHUSDT","quantity":"1000000000000000"}`)
	return []recordedCall{
		{"CredentialService/GetCredential", `{` + name + `}`, map[string]any{"credential": map[string]any{"environment": "production"}}},
		readBack(t, n, "RiskService/GetLimit", `{`+name+`}`, "notLimited"), readAccount(t, n, name, "coins"),
	}
}

// createBaselineLimits stores a limit with each setting that the other ones lack.
func createBaselineLimits(t *testing.T, n *testnode.Node) (calls []recordedCall) {
	for _, l := range []struct{ name, profile, settings string }{
		{"kraken", "kraken", `"deadMan":"60s"`},
		{"dedicated", "bybit", `"symbols":["BTCUSDT"],"markets":["spot"],"maxPosition":"5000","maxDrawdown":"2500","dedicatedAccount":true,"noFeeExcess":true,"withoutQuorum":"3600s"`},
		{"observed", "binance", `"symbols":["*/USDT"],"maxOrderValue":"100000000000000","observe":true,"boundMarketEntries":true`},
		{"bounded", "binance", `"maxEquity":"90000000","rates":[{"kind":"TRADING_RATE_KIND_ORDERS_PER_DAY","limit":"50"}]`},
		{"guarded", "bitrue", `"symbols":["BTCUSDT"],"markets":["spot"],"dedicatedAccount":true`},
		{"hyperliquid", "hyperliquid", `"maxPriceDeviation":"5","allowSlippage":true`},
	} {
		name := fmt.Sprintf(`"namespace":"trading","name":%q`, l.name)
		putBaselineKey(t, n, "trading", l.name, l.profile)
		n.CallJSON(t, "RiskService/SetLimit", `{"limit":{`+name+`,`+l.settings+`}}`)
		calls = append(calls, readBack(t, n, "RiskService/GetLimit", `{`+name+`}`, "notLimited"))
	}
	return calls
}

func putBaselineKey(t *testing.T, n *testnode.Node, namespace, name, profile string) {
	fields := testnode.BinanceFields(testnode.RealKey.ID)
	if profile == "hyperliquid" {
		address, key := testnode.RealKey.Wallet()
		fields = []*warderv1.SecretField{{Name: "api_key", Value: []byte(address)}, {Name: "private_key", Value: []byte(key)}}
	}
	_, err := n.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{Namespace: namespace, Name: name, Profile: profile, Fields: fields})
	testnode.FailOn(t, err)
}

// createBaselineBot stores a credential, a limit, a policy and a workload of one name. order sends a spot order in the form of Binance and MEXC,
// or with positionSide a futures order.
func createBaselineBot(t *testing.T, n *testnode.Node, name, profile, settings string) (order func(params string, want gateway.Outcome)) {
	putBaselineKey(t, n, "default", name, profile)
	n.CallJSON(t, "RiskService/SetLimit", fmt.Sprintf(`{"limit":{"namespace":"default","name":%q,"symbols":["BTCUSDT"],%s}}`, name, settings))
	n.Permit(t, "default", name, fmt.Sprintf(`permit (principal == Workload::"default/%s", action == Action::"credential.use", resource);`, name))
	b := n.BotWith(t, name, name)
	return func(params string, want gateway.Outcome) {
		request := b.Sign("POST", "/api/v3/order", params)
		if strings.Contains(params, "positionSide") {
			request.URL = strings.Replace(request.URL, "api.binance.com/api/v3", "fapi.binance.com/fapi/v1", 1)
		}
		if profile == "mexc" {
			request.URL, request.Header = strings.Replace(request.URL, "binance", "mexc", 1), http.Header{"X-Mexc-Apikey": {b.Key}}
		}
		if got := b.Send(t, request); got.Outcome != want || want == gateway.Answered && got.Status != http.StatusOK {
			t.Fatalf("%s sends %s: %+v", name, params, got)
		}
	}
}

// createBaselineJournal stores a day's result, a drawdown, a fill, and an open stop.
func createBaselineJournal(t *testing.T, n *testnode.Node) []recordedCall {
	const name = `"namespace":"default","name":"journal"`
	const request = `{` + name + `}`
	order := createBaselineBot(t, n, "journal", "binance", `"markets":["spot"],"maxPosition":"5000","maxDailyLoss":"500","maxDrawdown":"2500","approveAbove":"1000","noRepeats":true,"noAccountModes":true`)
	order(testnode.LimitOrder, gateway.Answered)
	awaitAccount(t, n, name, "quantity:0.000999")
	order("symbol=BTCUSDT&side=SELL&type=STOP_LOSS_LIMIT&timeInForce=GTC&quantity=0.0009&price=40000&stopPrice=41000", gateway.Answered)
	order("symbol=BTCUSDT&side=SELL&type=MARKET&quantity=0.00009", gateway.Answered) // beside an open sale, the book keeps its price
	awaitAccount(t, n, name, "quantity:0.000909")
	awaitAccount(t, n, name, "inOpenSales:0.0009")
	day := n.CallJSON(t, "JournalService/GetResults", request)["days"].([]any)[0].(map[string]any)
	return []recordedCall{
		readAccount(t, n, name, "coins", "drawdown"), readBack(t, n, "JournalService/ListFills", request, "notCovered"),
		{"JournalService/GetResults", request, map[string]any{"days": []any{map[string]any{"date": day["date"], "since": day["since"]}}}},
	}
}

// createBaselineFutures stores a fill in hedge mode, a day's count of entries, and a halt for a loss that no position explains.
// Most of that loss goes away, so the halt stays unconfirmed. The halt would cancel an open entry, so createBaselineLateFills stores one.
func createBaselineFutures(t *testing.T, n *testnode.Node, exchange *stubexchange.Server) []recordedCall {
	const name = `"namespace":"default","name":"futures"`
	account := exchange.Account("binance")
	testnode.FailOn(t, account.SetHedge(true))
	account.SetBalance("um", "USDT", 8000)
	account.SetPositionLag(time.Hour) // the book keeps an order until the positions show its fill
	order := createBaselineBot(t, n, "futures", "binance", `"markets":["futures"],"maxPosition":"5000","maxDailyLoss":"500",
		"maxEquity":"90000000","rates":[{"kind":"TRADING_RATE_KIND_ORDERS_PER_DAY","limit":"50"}]`)
	order("symbol=BTCUSDT&side=BUY&positionSide=LONG&type=MARKET&quantity=0.01", gateway.Answered)
	for _, loss := range []float64{600, 200} {
		account.SetBalance("um", "USDT", 8000-loss)
		awaitAccount(t, n, name, fmt.Sprintf("loss:%v lossHistory", loss))
	}
	return []recordedCall{
		readAccount(t, n, name, "positions"), // createBaselineLateFills records the loss
		{"RiskService/GetLimit", `{` + name + `}`, map[string]any{"limit": map[string]any{"rates": []any{map[string]any{"used": "1"}}}}},
	}
}

// createBaselineBotStates stores an agent's report, a listen key's time, and a bot's refused order. Its call also has the states of the other bots.
func createBaselineBotStates(t *testing.T, n *testnode.Node) []recordedCall {
	reporter := n.Dial(t, n.Workload(t, "trading", "reporter")) // not one of the bots, which would be offline a minute after the report
	_, err := client.Service(reporter, warderv1connect.NewAlertServiceClient).ReportAgent(t.Context(), &warderv1.ReportAgentRequest{})
	testnode.FailOn(t, err)
	n.Permit(t, "default", "streams", `permit (principal == Workload::"default/streams", action == Action::"credential.use", resource);`)
	putBaselineKey(t, n, "default", "streams", "binance")
	streams := n.BotWith(t, "streams", "streams")
	listen := streams.Sign("POST", "", "")
	listen.URL = "https://fapi.binance.com/fapi/v1/listenKey"
	streams.Send(t, listen)
	order := createBaselineBot(t, n, "refused", "binance", `"approveAbove":"10"`)
	order(testnode.LimitOrder, gateway.Refused)
	state := func(credential, state string) any { return map[string]any{"credential": credential, "state": state} }
	return []recordedCall{{"BotStatusService/ListBotStatuses", `{"namespace":"default"}`, map[string]any{"bots": []any{
		state("default/futures", "halted"), state("default/unconfirmed", "offline"), state("default/crashed", "trading"),
		state("default/journal", "trading"), state("default/unshown", "trading"),
		state("default/refused", "idle"), state("default/streams", "idle"),
	}}}}
}

// createBaselineTurnover stores a bot with a turnover, and an order. reserve sends another, for which the node reserves more than it spends.
// If the node crashes in the next seconds, the returned call shows that its next process has given the rest back.
func createBaselineTurnover(t *testing.T, n *testnode.Node) (reserve func() recordedCall) {
	const params = "symbol=BTCUSDT&side=BUY&type=LIMIT&quantity=0.001&price=50000"
	order := createBaselineBot(t, n, "crashed", "mexc", `"countFills":true,"rates":[{"kind":"TRADING_RATE_KIND_VALUE_PER_DAY","limit":"100000"}]`)
	order(params, gateway.Answered)
	return func() recordedCall {
		order(params, gateway.Answered)
		return recordedCall{"RiskService/GetLimit", `{"namespace":"default","name":"crashed"}`, map[string]any{"limit": map[string]any{
			"countFills": true, "rates": []any{map[string]any{"used": "100"}},
		}}}
	}
}
