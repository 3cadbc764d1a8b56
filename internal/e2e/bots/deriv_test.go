package bots_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

// ownersApp is the ID of the app that the account's owner has registered at Deriv.
const ownersApp = "4711"

// newDerivUser starts a node that reaches only a simulated Deriv. The variable api_key opens the demo account, and passphrase the real one.
func newDerivUser(t *testing.T) *user {
	stub, err := stubexchange.New(stubexchange.Key{})
	must(t, err)
	proxy := memnet.NewServer(t, stub)
	f := &fixture{stubs: map[string]*stubexchange.Server{"deriv": stub}, proxy: proxy.Listener.Addr().String(), caFile: filepath.Join(t.TempDir(), "deriv.pem")}
	must(t, os.WriteFile(f.caFile, stub.CA(), 0o600))
	f.startNode(t)
	u := f.newUserAt(t, "deriv")
	u.env["app_id"] = ownersApp
	u.run("policy delete bots --yes") // it permits every workload to use every credential
	return u
}

// derivBot is a bot from "warder bot add", with its agent.
type derivBot struct {
	*session
	agent *recordingAgent
	token string
}

// addDerivBot adds a bot with a budget of 100. token names a variable of the user.
func (u *user) addDerivBot(name, token, flags string, texts ...string) *derivBot {
	t := u.t
	added := u.add(fmt.Sprintf("bot add %s --out DIR/%[1]s --exchange deriv --symbols R_100,frxEURUSD --budget 100 --field api_key=env:%s --field app_id=env:app_id %s",
		name, token, flags), texts...)
	own := &fixture{proxy: u.proxy, caFile: u.caFile, operator: u.operator, bot: u.dialBotIn(t, filepath.Join(u.dir, name))}
	stub, lease := u.stubs["deriv"], added.Lease.Fields["api_key"]
	s := &session{
		fixture: own, exchange: &exchange{name: "deriv"}, t: t, stub: stub, credential: name, leaseFields: map[string][]byte{"api_key": []byte(lease)}, firstRequest: len(stub.Requests()),
		key: stubexchange.Key{ID: u.env["api_key"], Secret: u.env["secret"], Passphrase: u.env["passphrase"]},
	}
	return &derivBot{s, s.startAgent(), lease}
}

// post sends a request to the current API, with another app's ID.
func (b *derivBot) post(path string) (status int, body []byte) {
	request, err := http.NewRequestWithContext(b.t.Context(), http.MethodPost, "http://"+b.agent.Addr().String()+"/x/api.derivws.com"+path, http.NoBody)
	must(b.t, err)
	request.Header = http.Header{"Authorization": {"Bearer " + b.token}, "Deriv-App-Id": {"666"}}
	response, err := memnet.Client(b.t).Do(request)
	must(b.t, err)
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	must(b.t, err)
	return response.StatusCode, body
}

// socketURL returns where the current API lets the bot connect to an account.
func (b *derivBot) socketURL(account string) string {
	_, body := b.post("/trading/v1/options/accounts/" + account + "/otp")
	url := wire.TextAt(wire.DecodeAnswer(body), "/data/url")
	if !strings.HasPrefix(url, "ws://"+b.agent.Addr().String()) {
		b.t.Fatalf("the answer does not lead to the agent: %s", body)
	}
	return url
}

func (b *derivBot) legacyURL(query string) string {
	return "ws://" + b.agent.Addr().String() + "/x/ws.derivws.com/websockets/v3?" + query
}

type derivSocket struct {
	t      *testing.T
	conn   *websocket.Conn
	lastID int
}

func (b *derivBot) dial(url string) *derivSocket {
	conn, _, err := websocket.Dial(b.t.Context(), url, &websocket.DialOptions{HTTPClient: memnet.Client(b.t)})
	must(b.t, err)
	conn.SetReadLimit(-1)
	b.t.Cleanup(func() { _ = conn.CloseNow() }) // it may be closed already
	return &derivSocket{t: b.t, conn: conn}
}

func (b *derivBot) logIn() *derivSocket {
	s := b.dial(b.legacyURL("app_id=666&l=EN&brand="))
	s.call(`"authorize":"`+b.token+`"`, "loginid")
	return s
}

// call sends a message with these members, and checks that the answer has its ID and a text.
func (s *derivSocket) call(members, want string) (answer any) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	s.lastID++
	must(s.t, s.conn.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"req_id":%d,%s}`, s.lastID, members)))
	_, data, err := s.conn.Read(ctx)
	must(s.t, err)
	answer = wire.DecodeAnswer(data)
	if id := fmt.Sprint(s.lastID); wire.TextAt(answer, "/req_id") != id || wire.TextAt(answer, "/echo_req/req_id") != id || !strings.Contains(string(data), want) {
		s.t.Errorf("%s got %s, want %q", members, data, want)
	}
	return answer
}

// propose returns the beginning of a message that buys a new proposal.
func (s *derivSocket) propose(terms string) string {
	s.t.Helper()
	return `"buy":"` + wire.TextAt(s.call(`"proposal":1,`+terms, "ask_price"), "/proposal/id") + `"`
}

func derivTerms(symbolName, symbol, basis string, amount int) string {
	return fmt.Sprintf(`%q:%q,"basis":%q,"amount":%d,"contract_type":"CALL","currency":"USD","duration":5,"duration_unit":"t"`, symbolName, symbol, basis, amount)
}

func derivPurchase(terms string, price int) string {
	return fmt.Sprintf(`"buy":1,"price":%d,"parameters":{%s}`, price, terms)
}

// checkExecuted compares the orders that Deriv has executed after the first ones with texts such as "buy R_100 10 DOT1".
func (b *derivBot) checkExecuted(first int, want ...string) {
	b.t.Helper()
	var got []string
	for _, o := range b.stub.Orders()[first:] {
		got = append(got, strings.Join([]string{o.Side, o.Symbol, o.Price, o.ClientID}, " "))
	}
	if !slices.Equal(got, want) {
		b.t.Errorf("Deriv has executed %q, want %q", got, want)
	}
}

const bought, notPermitted = "buy_price", "Warder: "

//suite:slow
func TestDeriv(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		u := newDerivUser(t)
		stub := u.stubs["deriv"]
		for name, symbolName := range quick(t, map[string]string{"legacy": "symbol", "current": "underlying_symbol"}, "current") {
			step(t, "limits in the "+name+" API", func() {
				b, first := u.addDerivBot(name, "api_key", "", "demo only", "ws://127.0.0.1:8450/", "/x/ws.derivws.com/", "/x/api.derivws.com/", "account's currency", "!ccxt", "!recognizes no exit"), len(stub.Orders())
				var s *derivSocket
				if name == "legacy" {
					s = b.logIn()
				} else {
					s = b.dial(b.socketURL(stubexchange.DerivDemoAccount))
				}
				stake := func(amount int) string { return derivTerms(symbolName, "R_100", "stake", amount) }
				payout := derivTerms(symbolName, "frxEURUSD", "payout", 20)

				contract := wire.TextAt(s.call(derivPurchase(stake(10), 5000), bought), "/buy/contract_id")
				s.call(s.propose(stake(20))+`,"price":5000`, bought)
				s.call(derivPurchase(payout, 12), bought)
				s.call(s.propose(payout)+`,"price":11`, bought)
				if used := b.used(); used != 10+20+12+11 {
					t.Errorf("the limit has counted %v", used)
				}

				sent := len(stub.Requests())
				for members, want := range map[string]string{
					derivPurchase(stake(101), 1):                                          "at most 100",
					derivPurchase(payout, 101):                                            "at most 100",
					derivPurchase(payout, 0):                                              "no certain value",
					derivPurchase(stake(1)+`,"cancellation":"5m"`, 101):                   "at most 100",
					derivPurchase(strings.Replace(stake(1), "CALL", "LBHIGHLOW", 1), 101): "at most 100",
					derivPurchase(stake(48), 48):                                          "value",
					derivPurchase(derivTerms(symbolName, "R_10", "stake", 1), 1):          "R_10 is not allowed",
					derivPurchase(stake(1)+`,"app_markup_percentage":2`, 1):               "a fee for the app's owner",
					derivPurchase(stake(1), 1) + `,"loginid":"ROT1"`:                      "loginid is not allowed",
					`"ping":1,` + derivPurchase(stake(1), 1):                              "buy is not allowed",
					`"buy":"unknown","price":1`:                                           "has not seen this proposal",
					`"buy":"other","price":1,"parameters":{` + stake(1) + "}":             "either the ID",
					`"authorize":"` + b.token + `","tokens":["other"]`:                    notPermitted,
					`"balance":1,"transfer_between_accounts":1`:                           "transfer_between_accounts is not allowed",
				} {
					s.call(members, want)
				}
				for _, call := range []string{"auto_start", "auto_resume", "copy_start", "buy_contract_for_multiple_accounts", "cashier", "paymentagent_withdraw", "api_token", "logout"} {
					s.call(`"`+call+`":1`, `"msg_type":"`+call+`"`)
				}
				for _, path := range []string{"/payment-agents/v1/transfer", "/trading/v1/options/contracts/bulk-purchase/real", "/trading/v1/options/accounts"} {
					if status, body := b.post(path); status != http.StatusForbidden {
						t.Errorf("%s got %d %s", path, status, body)
					}
				}
				if passed := stub.Requests()[sent:]; len(passed) > 0 {
					t.Errorf("Deriv has got %+v", passed)
				}
				s.call(s.propose(stake(101))+`,"price":1`, "at most 100")
				s.call(s.propose(payout)+`,"price":101`, "at most 100")
				s.call(s.propose(derivTerms(symbolName, "R_10", "stake", 1))+`,"price":1`, "R_10 is not allowed")
				u.run("limit set " + name + " --currency EUR")
				s.call(s.propose(stake(1))+`,"price":1`, "the stake is in USD")
				u.run("halt --credential "+name+" --reduce-only --reason news", "!also exits")
				s.call(`"sell":`+contract+`,"price":0`, "contract_id")

				b.checkExecuted(first, "buy R_100 10 DOT1", "buy R_100 20 DOT1", "buy frxEURUSD 10 DOT1", "buy frxEURUSD 10 DOT1", "sell R_100 10 DOT1")
				u.run("orders search --credential trading/"+name, "buy R_100 for 20 (demo)")
				u.run("bot show "+name, "demo only", "no real money", "53 is used")
				b.checkCanaries(b.agent)
				must(t, s.conn.CloseNow())
				retry(t, "the node leaves Deriv with the bot", func() error {
					if stub.OpenSockets() > 0 {
						return context.DeadlineExceeded
					}
					return nil
				})
			})
		}

		step(t, "real money needs the flag", func() {
			legacy, current := derivPurchase(derivTerms("symbol", "R_100", "stake", 1), 1), derivPurchase(derivTerms("underlying_symbol", "R_100", "stake", 2), 2)
			b, first := u.addDerivBot("careful", "passphrase", ""), len(stub.Orders())
			s := b.logIn()
			s.call(`"ping":1,"passthrough":{"msg_type":"authorize","authorize":{"loginid":"DOT1","is_virtual":1}}`, "pong")
			s.call(legacy, "PermissionDenied")
			s.call(`"sell":1,"price":0`, "PermissionDenied")
			u.refuse("bot add careful --out DIR/careful --exchange deriv --real-money --symbols R_100,frxEURUSD --budget 100"+
				" --field api_key=env:passphrase --field app_id=env:app_id", "other accounts (demo or real)")

			b = u.addDerivBot("both", "api_key", "")
			b.dial(b.socketURL(stubexchange.DerivRealAccount)).call(current, "PermissionDenied")
			disguised := strings.Replace(b.socketURL(stubexchange.DerivRealAccount), "/ws/real", "/ws/demo", 1)
			_, response, err := websocket.Dial(t.Context(), disguised, &websocket.DialOptions{HTTPClient: memnet.Client(t)})
			if err == nil || response == nil || response.StatusCode != http.StatusForbidden {
				t.Errorf("a password for the real account at the demo's path got %v", err)
			}
			b.checkExecuted(first)

			u.addDerivBot("bold", "passphrase", "--real-money", "REAL MONEY").logIn().call(legacy, bought)
			b = u.addDerivBot("bolder", "api_key", "--real-money")
			b.dial(b.socketURL(stubexchange.DerivRealAccount)).call(current, bought)
			b.checkExecuted(first, "buy R_100 1 ROT1", "buy R_100 2 ROT1")
			u.run("bot show bold", "REAL MONEY", "its stakes: 100 in each day")
			u.refuse("bot add spot --out DIR/spot --exchange binance --real-money", "only for exchanges of binary options")

			var refusal struct{ Error struct{ Message string } }
			twice := b.dial(b.legacyURL("app_id=1&app_id=666"))
			must(t, twice.conn.Write(t.Context(), websocket.MessageText, []byte(`{"authorize":"`+b.token+`"}`)))
			if _, data, err := twice.conn.Read(t.Context()); err != nil || json.Unmarshal(data, &refusal) != nil || !strings.Contains(refusal.Error.Message, "app_id") {
				t.Errorf("two app IDs got %s, %v", data, err)
			}
		})

		step(t, "only unofficial interfaces are marked", func() {
			const note, field = "its terms may forbid bots", " --field api_key=env:passphrase"
			u.run("bot show bold", "!experimental")
			u.run("credential put session --profile iq-option"+field, note)
			u.run("bot add unofficial --out DIR/unofficial --exchange iq-option --symbols 1 --budget 10"+field, note, "demo only", "WARDERLEASE")
			u.run("lease create trading/unofficial --context DIR/unofficial/context.yaml", note)
			for _, command := range []string{"exchange list", "exchange show iq-option", "credential show session", "credential list", "bot show unofficial", "bot list"} {
				u.run(command, "experimental", note)
				u.run(command+" --format json", "experimentalNote", note)
			}
		})

		for _, r := range stub.Requests() {
			if app := r.Header.Get("Deriv-App-ID"); r.Method != "WS" && app != ownersApp || r.Host == "ws.derivws.com" && strings.Contains(r.Body, "authorize") && !strings.Contains(r.Query, "app_id="+ownersApp) {
				t.Errorf("Deriv has got another app's ID in %+v", r)
			}
		}
	})
}
