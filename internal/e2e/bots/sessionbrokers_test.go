package bots_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/coder/websocket"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

// sessionBroker is a broker of binary options whose credential is the session of its website. The messages are those that its public clients send.
type sessionBroker struct {
	name, symbol, otherSymbol string
	fields                    func(stubexchange.Key) map[string]string
	// authenticate connects with a lease, for the demo or the real account. It returns nil if the login is refused.
	authenticate func(b *stakeBot, lease string, isDemo bool) *stakeSocket
	order        func(symbol string, stake int, isDemo bool) string // with the ID "mine"
	// placed and refused are in the answers to an order.
	placed, refused string
	unlisted        []string
	more            func(*stakeBot)
}

func TestSessionBrokers(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		brokers := sample(t, []*sessionBroker{iqOption(), pocketOption(), binomo()})
		var exchanges []*exchange
		for _, broker := range brokers {
			exchanges = append(exchanges, &exchange{name: broker.name})
			exchanges[len(exchanges)-1].loadProfile(t)
		}
		f := newFixture(t, exchanges...)
		f.startNode(t)
		f.newUser(t, stubexchange.Key{Secret: "unused"}).run("policy delete bots --yes") // it permits real accounts
		for i, broker := range brokers {
			step(t, broker.name, func() {
				b := newStakeBot(t, f, exchanges[i], broker)
				b.tradeWithinLimits()
				broker.more(b)
				b.checkCanaries(b.agent)
				b.endSession()
			})
		}
	})
}

// stakeBot trades through an agent, with the policy and the limit of "warder bot add".
type stakeBot struct {
	*session
	*sessionBroker
	user  *user
	agent *recordingAgent
	token string // the lease's API key
}

func newStakeBot(t *testing.T, f *fixture, e *exchange, broker *sessionBroker) *stakeBot {
	b := &stakeBot{session: &session{fixture: f, exchange: e, t: t, stub: f.stubs[e.name], credential: e.name}, sessionBroker: broker}
	flags := b.newKey()
	dir := t.TempDir()
	added := b.user.add(fmt.Sprintf("bot add %s --out %s --exchange %[1]s --symbols %[3]s --budget 100%s", e.name, dir, broker.symbol, flags), "terms may forbid bots", "demo only")
	f.bot = f.dialBotIn(t, dir)
	b.token = added.Lease.Fields["api_key"]
	b.leaseFields = map[string][]byte{"api_key": []byte(b.token)}
	b.agent = b.startAgent()
	return b
}

// newKey ends the customer's session, and returns the flags that give a new one to a command.
func (b *stakeBot) newKey() (flags string) {
	var err error
	b.key, err = stubexchange.NewKey()
	must(b.t, err)
	b.stub.ReplaceKey(b.key)
	b.user = b.newUser(b.t, b.key)
	b.user.env["secret"] = b.key.ID // which no command may print
	for name, value := range b.fields(b.key) {
		b.user.env[name] = value
		flags += fmt.Sprintf(" --field %s=env:%[1]s", name)
	}
	return flags
}

func (b *stakeBot) mustLogIn(isDemo bool) *stakeSocket {
	b.t.Helper()
	s := b.authenticate(b, b.token, isDemo)
	if s == nil {
		b.t.Fatal("the login is refused")
	}
	return s
}

func (b *stakeBot) tradeWithinLimits() {
	demo, real := b.mustLogIn(true), b.mustLogIn(false)
	demo.ask(b.order(b.symbol, 60, true), b.placed, `"mine"`)
	real.ask(b.order(b.symbol, 5, false), "Warder: ", b.refused, "polic")
	demo.ask(b.order(b.symbol, 101, true), "Warder: ", b.refused, "100")
	demo.ask(b.order(b.symbol, 41, true), "Warder: ", b.refused, "100")
	demo.ask(b.order(b.otherSymbol, 5, true), "Warder: ", b.refused, b.otherSymbol)
	demo.ask(strings.Replace(b.order(b.symbol, 7, true), ":7,", ":0.5,", 1), b.refused, "!Warder: ") // the broker refuses it
	for _, message := range b.unlisted {
		demo.ask(message, "Warder: ")
	}
	demo.ask(b.order(b.symbol, 39, true), b.placed)
	b.expectStakes("60 demo", "39 demo")

	b.user.run("limit set " + b.credential + " --value-per-day 1000")
	_, err := b.operator.Policies.PutPolicy(b.t.Context(), &warderv1.PutPolicyRequest{
		Namespace: namespace, Name: "real-" + b.credential,
		Text: fmt.Sprintf(`permit (principal, action == Action::"credential.use", resource == Credential::"%s/%s") when { context has account && context.account == "real" };`, namespace, b.credential),
	})
	must(b.t, err)
	real.ask(b.order(b.symbol, 5, false), b.placed)
	b.expectStakes("60 demo", "39 demo", "5 real")
	_, err = b.operator.Policies.DeletePolicy(b.t.Context(), &warderv1.DeletePolicyRequest{Namespace: namespace, Name: "real-" + b.credential})
	must(b.t, err)
}

// expectStakes checks all stakes that the broker has taken.
func (b *stakeBot) expectStakes(want ...string) {
	b.t.Helper()
	var got []string
	for _, o := range b.stub.Orders() {
		got = append(got, o.Price+" "+o.ClientID)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		b.t.Errorf("the broker has taken the stakes %q, want %q", got, want)
	}
}

func (b *stakeBot) endSession() {
	warning, update := "the session in "+namespace+"/"+b.credential+" has ended", "credential update "+namespace+"/"+b.credential
	expectRefusal := func(lease string) {
		b.t.Helper()
		if b.authenticate(b, lease, true) != nil {
			b.t.Fatal("the login is accepted")
		}
	}
	text := b.leaseText()
	expectRefusal(strings.Replace(b.token, text, text[:20]+strings.Repeat("A", len(text)-20), 1))
	b.user.run("status", "!"+warning)

	old := b.key
	b.newKey()
	expectRefusal(b.token)
	b.user.run("status", warning, "warder "+update)
	b.stub.ReplaceKey(old)
	b.mustLogIn(true)
	b.user.run("status", "!"+warning)

	flags := b.newKey()
	expectRefusal(b.token)
	b.user.run("status", warning)
	b.user.run(update + flags)
	b.user.run("status", "!"+warning)
	b.mustLogIn(true).ask(b.order(b.symbol, 1, true), b.placed)
}

// stakeSocket is a bot's WebSocket to the agent.
type stakeSocket struct {
	t    *testing.T
	conn *websocket.Conn
}

// dial returns nil if the connection is refused.
func (b *stakeBot) dial(address string, header http.Header) *stakeSocket {
	conn, _, err := websocket.Dial(b.t.Context(), fmt.Sprintf("ws://%s/x/%s", b.agent.Addr(), address),
		&websocket.DialOptions{HTTPClient: memnet.Client(b.t), HTTPHeader: header})
	if err != nil {
		b.t.Log(err)
		return nil
	}
	b.t.Cleanup(func() { _ = conn.CloseNow() })
	return &stakeSocket{b.t, conn}
}

// noAnswer matches the frames that only tell the time, or acknowledge a message.
var noAnswer = regexp.MustCompile(`"name":"timeSync"|"msg":\{"success":true\}`)

// next sends a message unless it is empty, and returns the next answer, with its second frame. It returns "" if the connection ends.
func (s *stakeSocket) next(message string) (answer string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	if message != "" {
		must(s.t, s.conn.Write(ctx, websocket.MessageText, []byte(message)))
	}
	for {
		kind, data, err := s.conn.Read(ctx)
		switch {
		case err != nil:
			s.t.Log(err)
			return ""
		case strings.HasPrefix(string(data), "451-"):
			answer = string(data)
		case kind == websocket.MessageBinary == (answer == ""):
			s.t.Fatalf("after %q, the frame %s has the wrong type", answer, data)
		case !noAnswer.Match(data):
			return answer + string(data)
		}
	}
}

// ask checks that the answer to a message has all of the texts. A text that begins with ! must be absent.
func (s *stakeSocket) ask(message string, texts ...string) {
	s.t.Helper()
	answer := s.next(message)
	for _, text := range texts {
		if text, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(answer, text) == isUnwanted {
			s.t.Errorf("the answer to %s contains %q is %v: %s", message, text, isUnwanted, answer)
		}
	}
}

func iqCall(name, body string) string {
	return `{"name":"sendMessage","request_id":"mine","msg":{"name":"` + name + `","version":"1.0","body":{` + body + `}}}`
}

func iqOption() *sessionBroker {
	const address = "iqoption.com/echo/websocket"
	binary := func(symbol string, stake, balance int) string {
		return iqCall("binary-options.open-option", fmt.Sprintf(`"price":%d,"active_id":%s,"expired":1800000060,"direction":"put","option_type_id":3,"user_balance_id":%d`, stake, symbol, balance))
	}
	return &sessionBroker{
		name: "iq-option", symbol: "1", otherSymbol: "76", placed: `"status":2000`, refused: `"status":4100`,
		fields: func(key stubexchange.Key) map[string]string { return map[string]string{"api_key": key.ID} },
		authenticate: func(b *stakeBot, lease string, _ bool) *stakeSocket {
			s := b.dial(address, nil)
			if !strings.Contains(s.next(`{"name": "ssid", "msg": "`+lease+`", "request_id": 5}`), `"balances"`) {
				return nil
			}
			return s
		},
		order: func(symbol string, stake int, isDemo bool) string {
			return binary(symbol, stake, map[bool]int{true: stubexchange.IQPracticeBalance, false: stubexchange.IQRealBalance}[isDemo])
		},
		unlisted: []string{
			iqCall("place-order-temp", `"amount":5`), iqCall("change-auto-margin-call", ""), `{"name":"api_profile_changebalance","msg":{"balance_id":11}}`,
			`{"name":"sendMessage/get-balances","msg":{"name":"binary-options.open-option"}}`,
		},
		more: func(b *stakeBot) {
			s, practice := b.dial(address, nil), binary("1", 2, stubexchange.IQPracticeBalance)
			s.ask(`{"name":"authenticate","request_id":"1","msg":{"ssid":"`+b.token+`","protocol":3}}`, `"msg":true`)
			s.ask(practice, "Warder: ", "polic") // nothing has told the balance's type yet
			s.ask(iqCall("internal-billing.get-balances", ""), `"name":"balances"`)
			s.ask(practice, b.placed)
			s.ask(binary("1", 2, stubexchange.IQTournamentBalance), "Warder: ", "polic")
			s.ask(strings.Replace(practice, `,"user_balance_id":14`, "", 1), "Warder: ", "polic")
			digital := func(instrument string) string {
				return iqCall("digital-options.place-digital-option", `"user_balance_id":14,"amount":"3","instrument_id":`+instrument)
			}
			s.ask(digital(`"do1A20270115D080500T5MCSPT","asset_id":1`), b.placed)
			s.ask(digital(`"do1A20270115D080500T5MCSPT","asset_id":76`), `"name":"digital-option-placed"`, "asset_id must be")
			s.ask(digital(`"doEURUSD-OTC202701150805PT5MCSPT"`), `"name":"digital-option-placed"`, "Warder: ", "EURUSD-OTC")
			s.ask(iqCall("sell-options", `"options_ids":[3]`), `"name":"sold-options"`, "polic") // the option may be a real one
			b.expectStakes("60 demo", "39 demo", "5 real", "2 demo", "3 demo")
		},
	}
}

func pocketOption() *sessionBroker {
	flag := map[bool]int{true: 1}
	open := func(b *stakeBot, isDemo bool) *stakeSocket {
		s := b.dial(map[bool]string{true: "try-demo-eu", false: "api-us-north"}[isDemo]+".po.market/socket.io/?EIO=4&transport=websocket", http.Header{"Origin": {"https://pocketoption.com"}})
		s.ask("", `0{"sid"`)
		s.ask("40", `40{"sid"`)
		return s
	}
	auth := func(lease string, isDemo bool) string {
		return fmt.Sprintf(`42["auth",{"session": %q, "isDemo": %d, "uid": 7, "platform": 2}]`, lease, flag[isDemo])
	}
	return &sessionBroker{
		name: "pocket-option", symbol: "EURUSD_otc", otherSymbol: "#AAPL_otc", placed: `451-["successopenOrder"`, refused: `451-["failopenOrder"`,
		fields: func(key stubexchange.Key) map[string]string {
			return map[string]string{"api_key": auth(key.PocketSession(), false)}
		},
		authenticate: func(b *stakeBot, lease string, isDemo bool) *stakeSocket {
			s := open(b, isDemo)
			if !strings.Contains(s.next(auth(lease, isDemo)), "successauth") {
				return nil
			}
			return s
		},
		order: func(symbol string, stake int, isDemo bool) string {
			return fmt.Sprintf(`42["openOrder",{"asset":%q,"amount":%d,"action":"call","isDemo":%d,"requestId":"mine","optionType":100,"time":60}]`, symbol, stake, flag[isDemo])
		},
		unlisted: []string{`42["openPendingOrder",{"amount":5,"asset":"EURUSD_otc"}]`, `42["logout"]`, `42["getBalance",1,2]`, `421["getBalance"]`, `42/admin,["getBalance"]`},
		more: func(b *stakeBot) {
			record := regexp.MustCompile(`^a:4:\{s:10:"session_id";s:(\d+):"(\w+)";s:10:"ip_address";.*"user_agent";.*"last_activity";i:\d+;\}\w{32}$`).FindStringSubmatch(b.token)
			if record == nil || record[1] != strconv.Itoa(len(record[2])) {
				b.t.Errorf("BinaryOptionsTools cannot parse the lease %s", b.token)
			}
			for _, isDemo := range []bool{true, false} {
				open(b, isDemo).ask(auth(b.token, !isDemo), `42["NotAuthorized"`, "isDemo")
				b.mustLogIn(isDemo).ask(strings.Replace(b.order(b.symbol, 7, !isDemo), ":7,", ":7.50,", 1), b.refused, "isDemo must be", `"amount":7.50,"asset":"EURUSD_otc"`)
			}
			early := open(b, true)
			early.ask(`42["getBalance"]`, "NotAuthorized")
			early.ask(auth(b.token, true), "NotAuthorized") // for the earlier message, which the agent has repeated
			b.user.run("status", "!has ended")
			early.ask("", "successauth")
			b.expectStakes("60 demo", "39 demo", "5 real")
		},
	}
}

func binomo() *sessionBroker {
	const address = "ws.binomo.com/?v=2&vsn=2.0.0"
	join := func(s *stakeSocket) *stakeSocket {
		if s != nil {
			s.ask(`{"topic":"bo","event":"phx_join","payload":{},"ref":"7","join_ref":"7"}`, `"status":"ok"`)
		}
		return s
	}
	return &sessionBroker{
		name: "binomo", symbol: "Z-CRY/IDX", otherSymbol: "EURO", placed: `"status":"ok"`, refused: `"status":"error"`,
		fields: func(key stubexchange.Key) map[string]string {
			return map[string]string{"api_key": key.ID, "device_id": key.Passphrase}
		},
		authenticate: func(b *stakeBot, lease string, _ bool) *stakeSocket {
			return join(b.dial(address, http.Header{"Authorization-Token": {lease}, "Device-Id": {"any"}, "Cookie": {"authtoken=" + lease}}))
		},
		order: func(symbol string, stake int, isDemo bool) string {
			return fmt.Sprintf(`{"topic":"bo","event":"create","ref":"mine","join_ref":"7","payload":{"ric":%q,"amount":%d,"trend":"call","deal_type":%q,"tournament_id":null}}`,
				symbol, stake, map[bool]string{true: "demo", false: "real"}[isDemo])
		},
		unlisted: []string{`{"topic":"cfd_zero_spread","event":"create","payload":{},"ref":"1"}`, `["7","8","bo","create",{"amount":5}]`},
		more: func(b *stakeBot) {
			order := b.order(b.symbol, 2, true)
			join(b.dial(address+"&device=web&device_id=any&authtoken="+b.token, nil)).ask(order, b.placed)
			s := join(b.dial(address, http.Header{"Cookie": {"device_type=web; authtoken=" + b.token + "; device_id=any"}}))
			s.ask(order, b.placed)
			s.ask(strings.Replace(order, "null", "9", 1), "Warder: ", "polic")
			if b.dial(address, http.Header{"Cookie": {"authtoken=another; note=" + b.token}}) != nil {
				b.t.Error("a cookie with another token has opened a connection")
			}
			b.expectStakes("60 demo", "39 demo", "5 real", "2 demo", "2 demo")
			open := b.stub.OpenSockets()
			must(b.t, s.conn.CloseNow())
			retry(b.t, "the broker's connection ends with the bot's", func() error {
				if b.stub.OpenSockets() == open {
					return context.DeadlineExceeded
				}
				return nil
			})
			for path, want := range map[string]int{"bank/v1/read?locale=en": http.StatusOK, "passport/v2/refresh": http.StatusForbidden} {
				request, err := http.NewRequestWithContext(b.t.Context(), http.MethodGet, fmt.Sprintf("http://%s/x/api.binomo.com/%s", b.agent.Addr(), path), nil)
				must(b.t, err)
				request.Header = http.Header{"Authorization-Token": {b.token}, "Device-Type": {"web"}}
				response, err := memnet.Client(b.t).Do(request)
				must(b.t, err)
				var answer struct{ Success bool }
				must(b.t, json.NewDecoder(response.Body).Decode(&answer))
				if must(b.t, response.Body.Close()); response.StatusCode != want || answer.Success != (want == http.StatusOK) {
					b.t.Errorf("%s: got the status %d and %+v, want %d", path, response.StatusCode, answer, want)
				}
			}
		},
	}
}
