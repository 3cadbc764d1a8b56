package trading_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/core/requests/socket"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/keystore"
)

// riskCall is a request to RiskService. The response must contain each part of want, and none of those that begin with "!".
type riskCall struct {
	method, body string
	want         []string
}

// newTradingServer returns a server with the workload trading/bot and a credential in the namespace trading for each profile.
func newTradingServer(t *testing.T, profiles ...string) (*testServer, access.Evidence) {
	t.Helper()
	s, trading := newServer(t), identity.MustName("trading")
	s.PutPolicy(t, "trading", rpctest.PermitAll)
	for _, name := range profiles {
		profile, err := s.Profiles.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		values := credential.Values{}
		for _, field := range []string{"api_key", "secret"} {
			if _, exists := profile.SecretFields[field]; exists || name == "static" {
				values[field] = keystore.NewSecret([]byte("c2VjcmV0"))
			}
		}
		if _, err := s.Credentials.Create(t.Context(), credential.Handle{Namespace: trading, Name: identity.MustName(name)}, name, values, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.Registry.Create(t.Context(), identity.Principal{Kind: identity.Workload, Namespace: trading, Name: identity.MustName("bot")}, nil); err != nil {
		t.Fatal(err)
	}
	return s, accesstest.CallerNamed(identity.Operator, "trading", "anna")
}

func (s *testServer) checkCalls(t *testing.T, caller access.Evidence, calls []riskCall) {
	t.Helper()
	withoutSpaces := strings.NewReplacer(" ", "").Replace // protojson adds some at random
	for _, c := range calls {
		got := s.Post(caller, "RiskService/"+c.method, c.body).Body.String()
		for _, want := range c.want {
			if part, isUnwanted := strings.CutPrefix(want, "!"); strings.Contains(withoutSpaces(got), withoutSpaces(part)) == isUnwanted {
				t.Errorf("%s %s:\ngot  %s\nwant %s", c.method, c.body, got, want)
			}
		}
	}
}

func workloadJSON(namespace, name string) string {
	return `"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"` + namespace + `","name":"` + name + `"}`
}

func haltCall(scope string, want ...string) riskCall {
	return riskCall{"HaltTrading", `{"reason":"test","scope":{` + scope + `}}`, want}
}

func resumeCall(scope string, want ...string) riskCall {
	return riskCall{"ResumeTrading", `{"scope":{` + scope + `}}`, want}
}

func limitCall(fields string, want ...string) riskCall {
	return riskCall{"SetLimit", `{"limit":{` + binanceCredential + `,` + fields + `}}`, want}
}

const (
	binanceCredential = `"namespace":"trading","name":"binance"`
	binanceScope      = `"namespace":"trading","credential":"binance"`
	notFound          = "REASON_NOT_FOUND"
	invalidArgument   = "REASON_INVALID_ARGUMENT"
)

func TestHaltThatMatchesNothingIsNoSuccess(t *testing.T) {
	s, _ := newTradingServer(t, "binance", "static", "github")
	s.checkCalls(t, socket.Evidence{}, []riskCall{
		haltCall(`"namespace":"tradng"`, notFound, "did you mean trading?"),
		haltCall(`"namespace":"trading","credential":"binanse"`, notFound, "did you mean trading/binance?"),
		haltCall(`"namespace":"default","credential":"binance"`, notFound, "did you mean trading/binance?"),
		haltCall(`"broker":"binanse"`, invalidArgument, "did you mean binance?"),
		haltCall(workloadJSON("trading", "bto"), notFound, "did you mean workload:trading/bot?"),
		haltCall(`"broker":"okx"`, notFound),
		haltCall(binanceScope+`,"broker":"okx"`, notFound, "is for the exchange binance"),
		haltCall(binanceScope+`,`+workloadJSON("other", "bot"), notFound, "cannot use the credentials of namespace trading"),
		haltCall(`"namespace":"trading","credential":"static"`, notFound, "cannot trade"),
		haltCall(`"symbol":"BTCUSDT,ETHUSDT"`, invalidArgument),
		haltCall(`"symbol":"BTCUSDT ETHUSDT"`, invalidArgument),
		haltCall(`"symbol":" "`, invalidArgument),
		{"CancelOpenOrders", `{"scope":{"namespace":"tradng"}}`, []string{notFound}},
		{"CancelOpenOrders", `{"scope":{"symbol":"BTCUSDT,ETHUSDT"}}`, []string{invalidArgument}},
		{"ListHalts", `{}`, []string{`{"halts":[]}`}},

		haltCall(`"namespace":"trading","credential":"github"`, notFound, "the halt is stored"),
		haltCall(`"namespace":"trading"`, `"credentials":["trading/binance"]`, `"warnings":[]`),
		{"ListHalts", `{}`, []string{"github"}},
	})
	s.checkCalls(t, accesstest.CallerNamed(identity.Operator, "trading", "anna"), []riskCall{
		haltCall(`"namespace":"trading","credential":"binanse"`, "did you mean trading/binance?"),
	})
	s.PutPolicy(t, "other", rpctest.PermitAll)
	s.checkCalls(t, accesstest.CallerNamed(identity.Operator, "other", "bob"), []riskCall{
		haltCall(`"namespace":"other","credential":"binance"`, notFound, "!trading"),
		haltCall(workloadJSON("other", "bot"), notFound, "!trading"),
	})
}

func TestHaltChecksItsSymbol(t *testing.T) {
	s, operator := newTradingServer(t, "binance", "gate", "kraken")
	const gate = `"namespace":"trading","credential":"gate"`
	s.checkCalls(t, operator, []riskCall{
		haltCall(binanceScope+`,"symbol":" btc/usdt:usdt "`, `"symbols":["BTCUSDT"]`, `"warnings":[]`),
		haltCall(binanceScope+`,"symbol":"BTCUSTD"`, notFound, "did you mean BTCUSDT?"),
		haltCall(binanceScope+`,"symbol":"ETH"`, notFound, "did you mean ETHUSDT?"),
		haltCall(binanceScope+`,"symbol":"XRPUSDT"`, notFound, "!did you mean"),
		haltCall(binanceScope+`,"symbol":"EHTUSDT"`, notFound, "did you mean ETHUSDT?"),
		{"ListHalts", `{}`, []string{"BTCUSTD"}}, // the exchange may list it tomorrow
		haltCall(gate+`,"symbol":"XBTUSDT"`, `"symbols":["BTC_USDT"]`),
		haltCall(gate+`,"symbol":"BTXUSDT"`, notFound),
		haltCall(gate+`,"symbol":"BTC_USDT_20270326"`, "cannot confirm", "!"+notFound),       // Warder reads no prices of these
		haltCall(`"namespace":"trading","symbol":"DOGEUSD"`, "cannot confirm", "!"+notFound), // Kraken does not answer
		haltCall(`"namespace":"trading","symbol":"ETHUSDT"`, `"symbols":["ETHUSDT"]`, `"warnings":[]`),

		{"SetLimit", `{"limit":{"namespace":"trading","name":"kraken","symbols":["XBTUSD"]}}`, []string{"cannot confirm that Kraken lists XBTUSD"}},
		haltCall(`"namespace":"trading","broker":"kraken","symbol":"BTC/USD"`, `"symbols":["XBTUSD"]`, `"warnings":[]`),
		haltCall(`"namespace":"trading","broker":"kraken","symbol":"BTC/USDT"`, notFound, "the limits allow no symbol", "did you mean XBTUSD?"),
		limitCall(`"symbols":["BTCUSDT"]`, `"warnings":[]`),
		haltCall(binanceScope+`,"symbol":"SOLUSDT"`, "stops no further orders", "!"+notFound),
	})
}

func TestHaltAcceptsAnyReason(t *testing.T) {
	s, _ := newTradingServer(t)
	for reason, want := range map[string]string{
		`Börse down`:              "Börse down",
		` a\r\n\tb\u0000\u2028c `: "a b c",
		``:                        "no reason given",
		strings.Repeat("停", 400):  strings.Repeat("停", 165) + "...",
	} {
		s.checkCalls(t, socket.Evidence{}, []riskCall{{"HaltTrading", `{"reason":"` + reason + `"}`, []string{"matches no credential at present"}}})
		if halts := s.Risk.Halts.All(); len(halts) != 1 || halts[0].Reason != want {
			t.Errorf("the reason %q: got %+v, want %q", reason, halts, want)
		}
	}
}

func TestReduceOnlyHaltNamesCredentialsWithoutExits(t *testing.T) {
	s, operator := newTradingServer(t, "binance", "bitstamp")
	s.checkCalls(t, operator, []riskCall{
		{"HaltTrading", `{"reason":"test","reduceOnly":true,"scope":{"namespace":"trading"}}`, []string{"a position at trading/bitstamp, so it refuses"}},
		haltCall(`"namespace":"trading"`, `"warnings":["Warder reads no orders at trading/bitstamp, so`),
		haltCall(`"namespace":"trading","credential":"binance"`, `"warnings":[]`),
	})
}

func TestResumeNamesTheHaltsThatStillApply(t *testing.T) {
	s, _ := newTradingServer(t, "binance", "gate")
	byLoss := risk.Halt{Scope: risk.Scope{Namespace: identity.MustName("trading"), Credential: identity.MustName("binance")}, ReduceOnly: true, Reason: "loss", ByLossLimit: true}
	if _, err := s.Risk.Halts.Halt(t.Context(), byLoss); err != nil {
		t.Fatal(err)
	}
	s.checkCalls(t, socket.Evidence{}, []riskCall{
		haltCall(``), haltCall(`"broker":"gate"`), haltCall(`"symbol":"BTCUSDT"`), haltCall(`"symbol":"ETHUSDT"`),
		resumeCall(`"symbol":" "`, invalidArgument),
		resumeCall(`"symbol":"*"`, invalidArgument),
		resumeCall(`"symbol":"/"`, invalidArgument),
		resumeCall(`"namespace":"trading"`, notFound, "credential trading/binance"),
		resumeCall(binanceScope, `"byLossLimit":true`, "BTCUSDT", "ETHUSDT", "!gate"),
		resumeCall(`"symbol":"btc-usdt"`, `"broker":"gate"`, "!ETHUSDT"),
		resumeCall(``, "ETHUSDT", "!BTCUSDT", "!"+notFound),
	})
}

func TestLimitResolvesItsSelectors(t *testing.T) {
	s, operator := newTradingServer(t, "binance")
	const symbols = `"symbols":["BTCUSDT"]`
	s.checkCalls(t, operator, []riskCall{
		limitCall(symbols+`,`+workloadJSON("trading", "bto"), notFound, "did you mean workload:trading/bot?"),
		limitCall(symbols+`,`+workloadJSON("other", "bot"), notFound, "cannot use the credentials"),
		{"SetLimit", `{"limit":{"namespace":"trading","name":"binanse",` + symbols + `}}`, []string{notFound, "did you mean trading/binance?"}},
		limitCall(`"symbols":["BTCUSTD","eth/usdt"]`, `"warnings":["Binance does not list BTCUSTD in the allowed markets; did you mean BTCUSDT?"]`),
		limitCall(symbols+`,`+workloadJSON("trading", "bot"), `"warnings":[]`),
		{"DeleteLimit", `{` + binanceCredential + `,` + workloadJSON("trading", "bto") + `}`, []string{notFound, "all identities together, workload:trading/bot"}},
		{"DeleteLimit", `{` + binanceCredential + `,"identity":{}}`, []string{invalidArgument}},
		{"DeleteLimit", `{` + binanceCredential + `}`, []string{`"remaining":[{`, `"name":"bot"`}},
	})
}

func TestBoundsOfASymbolInAnySpelling(t *testing.T) {
	s, operator := newTradingServer(t, "binance")
	const both, btc = `"symbols":["BTCUSDT","ETHUSDT"]`, `{"symbol":"BTCUSDT","maxQuantity":"1","minPrice":"5"}`
	s.checkCalls(t, operator, []riskCall{
		limitCall(both+`,"symbolLimits":[{"symbol":"btc/usdt","maxQuantity":"1"},{"symbol":"XBT-USDT","minPrice":"5"}]`, `[{"symbol":"BTCUSDT","maxQuantity":"1","minPrice":"5",`),
		limitCall(both+`,"symbolLimits":[`+btc+`,{"symbol":"ETHUSTD","maxQuantity":"1"}]`, invalidArgument, "did you mean ETHUSDT?"),
		limitCall(`"noMarketOrders":true,"symbolLimits":[`+btc+`]`, invalidArgument), // all symbols would be allowed without the bound
		limitCall(`"symbols":["BTC/USDT:USDT"],"symbolLimits":[`+btc+`]`, `[{"symbol":"BTC/USDT:USDT","maxQuantity":"1",`, "!removed"),
		limitCall(both+`,"symbolLimits":[`+btc+`,{"symbol":"btc/usdt","maxQuantity":"0"}]`, `"maxQuantity":"","minPrice":"5"`, "removed the bound max order quantity of BTC/USDT:USDT, which was 1"),
		limitCall(`"symbols":["ETHUSDT"],"symbolLimits":[`+btc+`]`, `"symbolLimits":[]`, "no longer allows BTCUSDT", "!removed"),

		limitCall(`"symbols":["BTCUSDT","BTC/USDT:USDT"],"symbolLimits":[`+btc+`,{"symbol":"BTC/USDT:USDT","maxQuantity":"9"}]`, `"maxQuantity":"1"`, `"maxQuantity":"9"`),
		limitCall(`"symbols":["BTCUSDT"],"symbolLimits":[`+btc+`,{"symbol":"BTC/USDT:USDT","maxQuantity":"9"}]`, `"maxQuantity":"1"`, `!"maxQuantity":"9"`),
	})
}

func TestLimitSaysWhatHasChanged(t *testing.T) {
	s, operator := newTradingServer(t, "binance")
	const symbols, perDay = `"symbols":["BTCUSDT"]`, `{"kind":"TRADING_RATE_KIND_VALUE_PER_DAY","limit":"50000"}`
	s.checkCalls(t, operator, []riskCall{
		limitCall(symbols+`,"maxOrderValue":"1000","rates":[`+perDay+`]`, "value per day counts from now on", "positions (--max-position)", "!symbols (--symbols)"),
		limitCall(symbols+`,"rates":[`+perDay+`]`, `"warnings":["removed the bound max order value, which was 1000"]`),
		limitCall(symbols+`,"rates":[`+perDay+`,`+perDay+`]`, invalidArgument),
		limitCall(`"maxPriceDeviation":"5"`, "removed the bound value per day, which was 50000", "now allows all symbols", "symbols (--symbols)", "!--max-price-deviation"),
		limitCall(symbols+`,`+workloadJSON("trading", "bot"), "!--max-price-deviation", "!--symbols"),
		{"GetLimit", `{` + binanceCredential + `}`, []string{"symbols, except by limits of single identities"}},
	})
}
