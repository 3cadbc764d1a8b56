//go:build e2e

package bots_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// stockBot is a bot from "warder bot add" at a stock broker, with its agent and its operator.
type stockBot struct {
	*user
	stub    *stubexchange.Server
	account *engine.Account
	agent   *recordingAgent
	lease   map[string]string
	base    string      // of the broker's API, without https://
	header  http.Header // of each request
}

// newStockBot starts a node that reaches only a simulated broker, and adds the bot trading/stocks.
func newStockBot(t *testing.T, name, base, flags string) *stockBot {
	stub, err := stubexchange.New(stubexchange.Key{})
	must(t, err)
	proxy := httptest.NewServer(stub)
	t.Cleanup(proxy.Close)
	f := &fixture{stubs: map[string]*stubexchange.Server{name: stub}, proxy: proxy.Listener.Addr().String(), caFile: filepath.Join(t.TempDir(), "broker.pem")}
	must(t, os.WriteFile(f.caFile, stub.CA(), 0o600))
	f.startNode(t)
	u := f.newUserAt(t, name)
	u.env["account_id"] = stubexchange.AccountID(name)
	for asset, price := range map[string]float64{"EUR": 1.1, "XAU": 2000, "MSFT": 400, "ES": 5000} {
		stub.Market().SetAssetPrice(asset, price)
	}
	stub.Account(name).SetStrict()
	u.run("policy delete bots --yes") // it permits every workload to use every credential
	added := u.add(fmt.Sprintf("bot add trading/stocks --out DIR/stocks --exchange %s --field api_key=env:api_key --field account_id=env:account_id %s", name, flags), "!ccxt")
	own := &fixture{proxy: u.proxy, caFile: u.caFile, bot: u.dialBotIn(t, filepath.Join(u.dir, "stocks"))}
	s := &session{fixture: own, exchange: &exchange{name: name}, t: t, leaseFields: map[string][]byte{"api_key": []byte(added.Lease.Fields["api_key"])}}
	b := &stockBot{u, stub, stub.Account(name), s.startAgent(), added.Lease.Fields, base, http.Header{"Content-Type": {"application/json"}}}
	t.Cleanup(func() { b.checkNoSecretSeen(name) })
	return b
}

// checkNoSecretSeen checks that the bot has got no key and no token, and that the broker has got no lease and no unknown request.
func (b *stockBot) checkNoSecretSeen(name string) {
	_, got := b.agent.recorded()
	got += fmt.Sprint(b.lease)
	for _, secret := range slices.Concat([]string{b.env["api_key"], b.env["secret"], b.env["passphrase"], stubexchange.SchwabStreamerID}, b.stub.Logins(name).Tokens()) {
		if strings.Contains(got, secret) {
			b.t.Errorf("the bot has got the secret %s", secret)
		}
	}
	for _, r := range b.stub.Requests() {
		if text := fmt.Sprint(r); strings.Contains(text, "WARDERLEASE") || strings.Contains(text, broker.ThisAccount) {
			b.t.Errorf("the broker has got a value of the lease: %s", text)
		}
	}
	if !slices.ContainsFunc(b.stub.UnknownRequests(), func(r stubexchange.Request) bool { return strings.Contains(r.RequestURI(), "echo") }) || len(b.stub.UnknownRequests()) > 1 {
		b.t.Errorf("want one request that the broker has repeated with its headers, got %v", b.stub.UnknownRequests())
	}
}

// logInAsPerson plays the person who consents in the browser. Then the bot refreshes its token, as its library does.
func (b *stockBot) logInAsPerson(name, tokenURL string) {
	t, logins := b.t, client.Service(b.operator, warderv1connect.NewBrokerLoginServiceClient)
	begun, err := logins.BeginBrokerLogin(t.Context(), &warderv1.BeginBrokerLoginRequest{Namespace: namespace, Name: "stocks"})
	must(t, err)
	redirect, err := b.stub.Logins(name).Authorize(begun.GetAuthorizationUrl())
	must(t, err)
	address, err := url.Parse(redirect)
	must(t, err)
	_, err = logins.FinishBrokerLogin(t.Context(), &warderv1.FinishBrokerLoginRequest{
		Namespace: namespace, Name: "stocks", RedirectUrl: begun.GetRedirectUrl(), State: begun.GetState(), Code: address.Query().Get("code"),
	})
	must(t, err)
	form := url.Values{"grant_type": {"refresh_token"}, "refresh_token": {b.lease["refresh_token"]}, "client_id": {b.lease["api_key"]}, "client_secret": {b.lease["secret"]}}
	refreshing := *b
	refreshing.base = tokenURL
	_, tokens := refreshing.send("POST ", form.Encode(), http.StatusOK, "access_token", "Content-Type", "application/x-www-form-urlencoded")
	b.header.Set("Authorization", "Bearer "+wire.TextAt(tokens, "/access_token"))
}

// send sends "METHOD PATH" through the agent, and checks the status and a text of the answer. headers are names and values.
func (b *stockBot) send(target, body string, status int, want string, headers ...string) (http.Header, any) {
	b.t.Helper()
	method, path, _ := strings.Cut(target, " ")
	var response *http.Response
	var answer []byte
	retry(b.t, "the node has read the account since the login", func() error {
		request, err := http.NewRequestWithContext(b.t.Context(), method, "http://"+b.agent.Addr().String()+"/x/"+b.base+path, strings.NewReader(body))
		must(b.t, err)
		request.Header = b.header.Clone()
		for pair := range slices.Chunk(headers, 2) {
			request.Header.Set(pair[0], pair[1])
		}
		response, err = http.DefaultClient.Do(request)
		must(b.t, err)
		defer response.Body.Close()
		answer, err = io.ReadAll(response.Body)
		must(b.t, err)
		if text := string(answer); strings.Contains(text, "no fresh reading") && strings.Contains(text, "needs a person") {
			return fmt.Errorf("got %s", text)
		}
		return nil
	})
	if response.StatusCode != status || !strings.Contains(string(answer), want) {
		b.t.Fatalf("%s %s: got %d %s; want %d with %q", target, body, response.StatusCode, answer, status, want)
	}
	return response.Header, wire.DecodeAnswer(answer)
}

// haltAndCancel halts the bot as reduce-only, and checks that only the stops of positions stay open.
func (b *stockBot) haltAndCancel() {
	b.t.Helper()
	entries := engine.Filter{Match: func(o engine.Order) bool { return o.List != "exits" }}
	if len(b.account.Open(entries)) == 0 {
		b.t.Fatal("no order is open, so the halt would prove nothing")
	}
	stdout, stderr, _ := b.try("halt --credential trading/stocks --reduce-only --cancel-open --reason test")
	if open := b.account.Open(entries); len(open) > 0 || strings.Contains(stdout+stderr, "failed") {
		b.t.Fatalf("still open: %+v\n%s%s", open, stdout, stderr)
	}
}

func (b *stockBot) wantShares(symbol string, want float64) {
	b.t.Helper()
	if !slices.ContainsFunc(b.account.Balances(""), func(held engine.Balance) bool { return held.Asset == symbol && held.Total == want }) {
		b.t.Fatalf("want %g of %s, got %+v", want, symbol, b.account.Balances(""))
	}
}

func (b *stockBot) wantNoPosition() {
	b.t.Helper()
	if open := b.account.Positions(); len(open) > 0 {
		b.t.Fatalf("a position is open: %+v", open)
	}
}

func TestBotAtOanda(t *testing.T) {
	t.Parallel()
	b := newStockBot(t, "oanda", "api-fxpractice.oanda.com/v3/accounts/", "--environment practice --symbols EUR_USD --budget 1000")
	b.header.Set("Authorization", "Bearer "+b.lease["api_key"])
	own := b.lease["account_id"]
	order := func(members string, status int, want string) {
		t.Helper()
		b.send("POST "+own+"/orders", `{"order":{"instrument":"EUR_USD",`+members+"}}", status, want)
	}
	b.account.Set("currency", "EUR")
	b.refuse("limit set trading/stocks --max-daily-loss 200", `not kept in dollars, but in "EUR"`)
	b.account.Set("currency", "USD")
	b.run("limit set trading/stocks --max-daily-loss 200")

	b.send("GET "+b.env["account_id"]+"/summary", "", http.StatusOK, "NAV")
	b.send("GET 001-004-1234567-002/summary", "", http.StatusForbidden, "another account")
	b.send("GET "+own+"/transactions/echo", "", http.StatusNotFound, "Authorization")
	order(`"units":"-500","stopLossOnFill":{"price":"2"}`, http.StatusCreated, "orderFillTransaction")
	order(`"units":"-500"`, http.StatusForbidden, "all short positions")
	order(`"units":"100","type":"LIMIT","price":"1.5"`, http.StatusForbidden, "worse than the market")
	order(`"units":"100","type":"LIMIT","price":"1"`, http.StatusCreated, "LIMIT_ORDER")
	b.haltAndCancel()
	order(`"units":"100"`, http.StatusForbidden, `{"errorMessage":`)
	order(`"units":"100","positionFill":"REDUCE_ONLY"`, http.StatusCreated, "orderFillTransaction")
	b.send("PUT "+own+"/positions/EUR_USD/close", `{"shortUnits":"100"}`, http.StatusOK, "shortOrderFillTransaction")

	// A deposit does not hide a loss.
	b.run("resume --credential trading/stocks")
	b.account.Deposit("", "USD", 5000)
	b.stub.Market().SetAssetPrice("EUR", 1.9)
	retry(t, "the loss halts the bot", func() error {
		if halts := b.run("halt list"); !strings.Contains(halts, "the day's loss") {
			return fmt.Errorf("got %s%s", halts, b.run("limit show trading/stocks"))
		}
		return nil
	})
	b.send("PUT "+own+"/trades/1/close", "", http.StatusOK, "orderFillTransaction")
	b.wantNoPosition()
}

func TestHedgingAtOanda(t *testing.T) {
	t.Parallel()
	b := newStockBot(t, "oanda", "api-fxpractice.oanda.com/v3/accounts/", "--environment practice --symbols EUR_USD --budget 1000")
	b.header.Set("Authorization", "Bearer "+b.lease["api_key"])
	b.send("GET "+b.lease["account_id"]+"/transactions/echo", "", http.StatusNotFound, "Authorization")
	must(t, b.account.SetHedge(true))
	b.account.SetPositionLag(time.Minute)
	target, order := "POST "+b.lease["account_id"]+"/orders", `{"order":{"instrument":"EUR_USD","units":"%d"}}`
	b.send(target, fmt.Sprintf(order, 700), http.StatusCreated, "orderFillTransaction")
	b.send(target, fmt.Sprintf(order, -700), http.StatusCreated, "orderFillTransaction")
	time.Sleep(3 * time.Second) // until then, even entries that cancel each other count
	b.send(target, fmt.Sprintf(order, 700), http.StatusForbidden, "all long positions")
}

func TestBotAtSchwab(t *testing.T) {
	t.Parallel()
	b := newStockBot(t, "schwab", "api.schwabapi.com/trader/v1/", "--field secret=env:secret --symbols AAPL,MSFT --markets spot,margin --budget 1000")
	b.account.SetBalance("", "MSFT", 0)
	b.logInAsPerson("schwab", "api.schwabapi.com/v1/oauth/token")
	_, accounts := b.send("GET accounts/accountNumbers", "", http.StatusOK, "hashValue")
	orders := "accounts/" + wire.TextAt(accounts, "/0/hashValue") + "/orders"
	order := func(instruction string, qty int, symbol, members string, status int, want string) http.Header {
		t.Helper()
		header, _ := b.send("POST "+orders, fmt.Sprintf(`{"session":"NORMAL","duration":"DAY","orderStrategyType":"SINGLE",%s,"orderLegCollection":`+
			`[{"instruction":%q,"quantity":%d,"instrument":{"assetType":"EQUITY","symbol":%q}}]}`, members, instruction, qty, symbol), status, want)
		return header
	}
	const market = `"orderType":"MARKET"`
	b.send("GET userPreference", "", http.StatusOK, "streamerInfo")
	b.send("GET accounts/0000/orders", "", http.StatusForbidden, "another account")
	b.send("GET accounts/this_account/transactions/echo", "", http.StatusNotFound, "Authorization")

	if address := order("BUY", 3, "AAPL", market, http.StatusCreated, "").Get("Location"); !strings.HasPrefix(address, "https://"+b.base+orders+"/") {
		t.Errorf("the bot has got the Location %q", address)
	}
	order("BUY", 3, "AAPL", market, http.StatusForbidden, "all long positions")
	order("SELL", 4, "AAPL", market, http.StatusForbidden, "only its own") // the account has 13
	order("SELL_SHORT", 2, "MSFT", market, http.StatusCreated, "")
	order("SELL_SHORT", 1, "MSFT", market, http.StatusForbidden, "all short positions")
	order("BUY", 1, "AAPL", `"orderType":"LIMIT","price":"150"`, http.StatusCreated, "")
	b.haltAndCancel()
	order("BUY", 1, "AAPL", market, http.StatusForbidden, `{"message":`)
	order("SELL", 3, "AAPL", market, http.StatusCreated, "")
	order("BUY_TO_COVER", 2, "MSFT", market, http.StatusCreated, "")
	order("BUY_TO_COVER", 2, "MSFT", market, http.StatusBadRequest, "oversold")
	b.wantShares("AAPL", 10)
}

func TestBotAtTradeStation(t *testing.T) {
	t.Parallel()
	b := newStockBot(t, "tradestation", "sim-api.tradestation.com/v3/", "--field secret=env:secret --environment sim --symbols AAPL --budget 1000")
	b.logInAsPerson("tradestation", "signin.tradestation.com/oauth/token")
	order := func(action string, qty int, symbol, members string) string {
		return fmt.Sprintf(`{"AccountID":%q,"Symbol":%q,"Quantity":"%d","TradeAction":%q,"TimeInForce":{"Duration":"DAY"},%s}`, b.lease["account_id"], symbol, qty, action, members)
	}
	const post, market = "POST orderexecution/orders", `"OrderType":"Market"`
	b.send("GET brokerage/accounts/this_account/balances", "", http.StatusOK, "Equity")
	b.send("GET marketdata/barcharts/AAPL?echo=1", "", http.StatusNotFound, "Authorization")
	b.send(post, strings.Replace(order("BUY", 1, "AAPL", market), b.lease["account_id"], "68910124", 1), http.StatusForbidden, "another account")
	b.send(post, order("BUY", 3, "AAPL", market), http.StatusOK, "Sent order")
	b.send(post, order("BUY", 3, "AAPL", market), http.StatusForbidden, "all long positions")
	b.send(post, order("BUY", 1, "AAPL", `"OrderType":"Limit","LimitPrice":"150"`), http.StatusOK, "Sent order")

	const addFutures = "limit set trading/stocks --symbols AAPL,ESH27 --markets spot,futures"
	b.refuse(addFutures, "cannot read gains and losses in the market futures")
	b.run(addFutures+" --max-daily-loss none --max-drawdown none", "recognizes no exit")
	b.send(post, order("BUY", 1, "ESH27", `"OrderType":"Limit","LimitPrice":"5000"`), http.StatusForbidden, "this one has 250000")

	b.haltAndCancel()
	b.send(post, order("BUY", 1, "AAPL", market), http.StatusForbidden, `{"Error":"Forbidden"`)
	b.send("POST orderexecution/ordergroups", `{"Type":"BRK","Orders":[`+order("SELL", 3, "AAPL", `"OrderType":"Limit","LimitPrice":"220"`)+","+
		order("SELL", 3, "AAPL", `"OrderType":"StopMarket","StopPrice":"190"`)+"]}", http.StatusOK, "Sent order")
	b.stub.Market().SetAssetPrice("AAPL", 189)
	b.wantShares("AAPL", 10)
	b.send(post, order("SELL", 3, "AAPL", market), http.StatusForbidden, "halted") // the other shares are the owner's
}

func TestBotAtIG(t *testing.T) {
	t.Parallel()
	const epic, login = "CS.D.EURUSD.MINI.IP", " --field username=env:passphrase --field password=env:secret --environment demo"
	b := newStockBot(t, "ig", "demo-api.ig.com/gateway/deal/", "--symbols "+epic+" --budget 30000"+login)
	b.refuse("limit set trading/stocks --max-daily-loss 100", "cannot read gains and losses at IG")
	b.header.Set("X-IG-API-KEY", b.lease["api_key"])
	user := fmt.Sprintf(`{"identifier":%q,"password":%q}`, b.lease["username"], b.lease["password"])

	_, session := b.send("POST session", user, http.StatusOK, "oauthToken", "Version", "3")
	bearer := "Bearer " + wire.TextAt(session, "/oauthToken/access_token")
	b.send("GET accounts", "", http.StatusOK, "balance", "Authorization", bearer, "IG-ACCOUNT-ID", b.lease["account_id"])
	b.send("GET accounts", "", http.StatusBadRequest, "another account", "Authorization", bearer, "IG-ACCOUNT-ID", "XYZ98")

	tokens, _ := b.send("POST session", user, http.StatusOK, "currentAccountId", "Version", "2")
	b.header.Set("CST", tokens.Get("CST"))
	b.header.Set("X-SECURITY-TOKEN", tokens.Get("X-SECURITY-TOKEN"))
	b.send("GET session?fetchSessionTokens=true", "", http.StatusOK, "accountId")
	b.send("GET watchlists/echo", "", http.StatusNotFound, "X-Security-Token")
	b.send("PUT session", `{"accountId":"XYZ98"}`, http.StatusBadRequest, "errorCode")

	const deal = `{"epic":"` + epic + `","expiry":"-","currencyCode":"USD","guaranteedStop":false,"forceOpen":true,"direction":"BUY",`
	b.send("POST workingorders/otc", deal+`"size":0.5,"type":"LIMIT","level":1}`, http.StatusOK, "dealReference", "Version", "2")
	_, opened := b.send("POST positions/otc", deal+`"size":2,"orderType":"MARKET","stopLevel":1}`, http.StatusOK, "dealReference", "Version", "2")
	_, confirmed := b.send("GET confirms/"+wire.TextAt(opened, "/dealReference"), "", http.StatusOK, "ACCEPTED")
	b.send("POST positions/otc", deal+`"size":1,"orderType":"MARKET"}`, http.StatusBadRequest, "all long positions", "Version", "2")
	b.haltAndCancel()
	b.send("POST positions/otc", deal+`"size":0.1,"orderType":"MARKET"}`, http.StatusBadRequest, "halted", "Version", "2")
	b.send("POST positions/otc", `{"dealId":"`+wire.TextAt(confirmed, "/dealId")+`","direction":"SELL","size":2,"orderType":"MARKET"}`, http.StatusOK, "dealReference", "_method", "DELETE")
	b.wantNoPosition()

	b.env["account_id"] = "XYZ98"
	b.run("credential put trading/other --profile ig --field api_key=env:api_key --field account_id=env:account_id --no-check" + login)
	b.refuse("credential login trading/other", "account_id-is-not-the-default-account")
}
