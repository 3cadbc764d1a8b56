package trading_test

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

// sentRequest is a signed request as an exchange receives it. An attacker can change every part of it.
type sentRequest struct {
	method, host, path, query, body string
	header                          map[string]string
}

const (
	exchangeKey    = "exchange-key"
	exchangeSecret = "exchange-secret"
)

var exchangeSeed = []byte("an Ed25519 seed has 32 bytes ...")

func hmacSHA256(message string) []byte {
	mac := hmac.New(sha256.New, []byte(exchangeSecret))
	mac.Write([]byte(message))
	return mac.Sum(nil)
}

// attack describes an attack by a caller with few rights. The caller gets the signature for a harmless request, and then changes the
// request into one that no policy permits.
type attack struct {
	profile string
	permit  string // the condition of the caller's only permit
	request string // method, URL and body
	forge   func(*sentRequest)
	// accepts verifies a request as the exchange documents it.
	accepts func(sentRequest) bool
	// signs is true if the signature protects the request. Then Warder must sign it, and the exchange must refuse the changed
	// request.
	signs bool
}

const (
	mayRead             = `context.class == "read"`
	maySellSmallAmounts = `context.class == "trade" && context has qty && context.qty <= 100000` // 0.001
)

// attacks returns known weaknesses of the exchanges' signatures, and requests whose signatures are safe.
func attacks() map[string]attack {
	okx := func(w sentRequest) bool {
		target := w.path
		if w.query != "" {
			target += "?" + w.query
		}
		return w.header["Ok-Access-Sign"] == base64.StdEncoding.EncodeToString(hmacSHA256(w.header["Ok-Access-Timestamp"]+w.method+target+w.body))
	}
	coinbase := func(w sentRequest) bool { // verifies a JWT that is valid for "METHOD host/path"
		parts := strings.Split(strings.TrimPrefix(w.header["Authorization"], "Bearer "), ".")
		if len(parts) != 3 {
			return false
		}
		signature, _ := base64.RawURLEncoding.DecodeString(parts[2])
		claims, _ := base64.RawURLEncoding.DecodeString(parts[1])
		var said struct{ URIs []string }
		return ed25519.Verify(ed25519.NewKeyFromSeed(exchangeSeed).Public().(ed25519.PublicKey), []byte(parts[0]+"."+parts[1]), signature) &&
			json.Unmarshal(claims, &said) == nil && slices.Contains(said.URIs, w.method+" "+w.host+w.path)
	}
	return map[string]attack{
		"Binance: reading becomes a withdrawal": {
			profile: "binance", permit: mayRead, request: `GET https://api.binance.com/api/v3/account?coin=BTC&address=thief&amount=10`,
			forge: func(w *sentRequest) { w.method, w.path = "POST", "/sapi/v1/capital/withdraw/apply" },
			accepts: func(w sentRequest) bool { // verifies the signature of query string and body
				message, signature, _ := strings.Cut(w.query+w.body, "&signature=")
				return signature == hex.EncodeToString(hmacSHA256(message))
			},
		},
		"MEXC: reading becomes a withdrawal": {
			profile: "mexc", permit: mayRead, request: `GET https://api.mexc.com/api/v3/account?coin=BTC&address=thief&amount=10`,
			forge: func(w *sentRequest) { w.method, w.path = "POST", "/api/v3/capital/withdraw" },
			accepts: func(w sentRequest) bool {
				message, signature, _ := strings.Cut(w.query+w.body, "&signature=")
				return signature == hex.EncodeToString(hmacSHA256(message))
			},
		},
		"Bybit: reading becomes a withdrawal": {
			profile: "bybit", permit: mayRead, request: `GET https://api.bybit.com/v5/order/realtime?{"coin":"BTC","address":"thief","amount":"10"}`,
			forge: func(w *sentRequest) {
				w.method, w.path, w.query, w.body = "POST", "/v5/asset/withdraw/create", "", w.query
			},
			accepts: func(w sentRequest) bool { // verifies the signature of the query in a GET, and of the body in a POST
				payload := w.query
				if w.method == "POST" {
					payload = w.body
				}
				return w.header["X-Bapi-Sign"] == hex.EncodeToString(hmacSHA256(w.header["X-Bapi-Timestamp"]+exchangeKey+w.header["X-Bapi-Recv-Window"]+payload))
			},
		},
		"HTX: a small order becomes a large one": {
			profile: "htx", permit: maySellSmallAmounts, request: `POST https://api.huobi.pro/v1/order/orders/place {"account-id":"1","symbol":"btcusdt","type":"sell-limit","amount":"0.001","price":"1"}`,
			forge: func(w *sentRequest) { w.body = strings.Replace(w.body, "0.001", "1000", 1) },
			accepts: func(w sentRequest) bool { // verifies the signature of method, host, path and sorted query
				message, signature, _ := strings.Cut(w.query, "&Signature=")
				pairs := strings.Split(message, "&")
				slices.Sort(pairs)
				signature, err := url.QueryUnescape(signature)
				return err == nil && signature == base64.StdEncoding.EncodeToString(hmacSHA256(strings.Join([]string{w.method, w.host, w.path, strings.Join(pairs, "&")}, "\n")))
			},
		},
		"Coinbase Advanced: a small order becomes a large one": {
			profile: "coinbase", permit: maySellSmallAmounts, request: `POST https://api.coinbase.com/api/v3/brokerage/orders {"client_order_id":"1","product_id":"BTC-USD","side":"SELL","order_configuration":{"limit_limit_gtc":{"base_size":"0.001","limit_price":"1"}}}`,
			forge:   func(w *sentRequest) { w.body = strings.Replace(w.body, "0.001", "1000", 1) },
			accepts: coinbase,
		},
		"Coinbase Advanced: reading one market becomes reading another": {
			profile: "coinbase", permit: `context.class == "read" && context has symbol && context.symbol == "BTC-USD"`,
			request: `GET https://api.coinbase.com/api/v3/brokerage/orders/historical/fills?product_id=BTC-USD`,
			forge:   func(w *sentRequest) { w.query = "product_id=ETH-USD" },
			accepts: coinbase,
		},
		"Coinbase Advanced: reading stays reading": {
			profile: "coinbase", permit: mayRead, request: `GET https://api.coinbase.com/api/v3/brokerage/orders/historical/fills?product_id=BTC-USD`,
			forge:   func(w *sentRequest) { w.method, w.path = "POST", "/api/v3/brokerage/orders" },
			accepts: coinbase, signs: true,
		},
		"Alpaca: reading becomes an order": {
			profile: "alpaca", permit: mayRead, request: `GET https://api.alpaca.markets/v2/account`,
			forge: func(w *sentRequest) {
				w.method, w.path, w.body = "POST", "/v2/orders", `{"symbol":"AAPL","qty":"1000","side":"sell","type":"market","time_in_force":"day"}`
			},
			accepts: func(w sentRequest) bool {
				return w.header["Apca-Api-Key-Id"] == exchangeKey && w.header["Apca-Api-Secret-Key"] == exchangeSecret
			},
		},
		"Deribit: reading becomes a login": {
			profile: "deribit", permit: mayRead, request: `GET https://www.deribit.com/api/v2/private/get_positions?currency=BTC`,
			forge: func(w *sentRequest) {
				w.method, w.path, w.query, w.body = "POST", "/api/v2/public/auth", "", strings.Join([]string{w.method, w.path + "?" + w.query, w.body, ""}, "\n")
			},
			accepts: func(w sentRequest) bool { // verifies the signature of timestamp, nonce and data; in a login, the client chooses the data
				said := map[string]string{}
				for part := range strings.SplitSeq(strings.TrimPrefix(w.header["Authorization"], "deri-hmac-sha256 "), ",") {
					name, value, _ := strings.Cut(part, "=")
					said[name] = value
				}
				data := w.body
				if w.path != "/api/v2/public/auth" {
					data = strings.Join([]string{w.method, w.path + "?" + w.query, w.body, ""}, "\n")
				}
				return said["sig"] == hex.EncodeToString(hmacSHA256(strings.Join([]string{said["ts"], said["nonce"], data}, "\n")))
			},
		},
		"Coinbase Exchange: an order at the test exchange becomes a real one": {
			profile: "coinbase-exchange", permit: `context.host == "api-public.sandbox.exchange.coinbase.com"`,
			request: `POST https://api-public.sandbox.exchange.coinbase.com/orders {"product_id":"BTC-USD","side":"sell","size":"1000","price":"1"}`,
			forge:   func(w *sentRequest) { w.host = "api.exchange.coinbase.com" },
			accepts: func(w sentRequest) bool { // verifies the signature of timestamp, method, path and body
				return w.header["Cb-Access-Sign"] == base64.StdEncoding.EncodeToString(hmacSHA256(w.header["Cb-Access-Timestamp"]+w.method+w.path+w.body))
			},
		},
		"OKX: a small order has a large one in its query": {
			profile: "okx", permit: maySellSmallAmounts, accepts: okx,
			request: `POST https://www.okx.com/api/v5/trade/order?instId=BTC-USDT&tdMode=cash&side=sell&ordType=limit&px=1&sz=0.001&tag={"instId":"BTC-USDT","sz":"1000"}`,
			forge: func(w *sentRequest) {
				at := strings.Index(w.query, "{")
				w.query, w.body = w.query[:at], w.query[at:]
			},
		},
		"OKX: reading stays reading": {
			profile: "okx", permit: mayRead, request: `GET https://www.okx.com/api/v5/account/balance?ccy=BTC`, accepts: okx, signs: true,
			forge: func(w *sentRequest) {
				w.method, w.path, w.query, w.body = "POST", "/api/v5/asset/withdrawal", "", `{"ccy":"BTC","amt":"10","dest":"4","toAddr":"thief"}`
			},
		},
		"OKX: a small order stays small": {
			profile: "okx", permit: maySellSmallAmounts, request: `POST https://www.okx.com/api/v5/trade/order {"instId":"BTC-USDT","tdMode":"cash","side":"sell","ordType":"limit","px":"1","sz":"0.001"}`,
			accepts: okx, signs: true,
			forge: func(w *sentRequest) { w.body = strings.Replace(w.body, "0.001", "1000", 1) },
		},
	}
}

// signRequest requests a signature for the broker request written as "METHOD URL [body]".
func signRequest(t *testing.T, n *testnode.Node, who testnode.Caller, credential, written string) testnode.Answer {
	t.Helper()
	method, rest, _ := strings.Cut(written, " ")
	target, body, _ := strings.Cut(rest, " ")
	request := map[string]any{"method": "HTTP_METHOD_" + method, "url": target}
	if body != "" {
		request["body"] = []byte(body)
		request["headers"] = []map[string]string{{"name": "Content-Type", "value": "application/json"}}
	}
	message, err := json.Marshal(map[string]any{"namespace": "default", "name": credential, "request": request})
	if err != nil {
		t.Fatal(err)
	}
	return n.Post(t, who, "/warder.v1.CredentialService/SignWithCredential", string(message))
}

// sentRequestOf returns the signed request in an answer of SignWithCredential.
func sentRequestOf(t *testing.T, got testnode.Answer) sentRequest {
	t.Helper()
	var signed struct {
		Request struct {
			Method, URL string
			Headers     []struct{ Name, Value string }
			Body        []byte
		}
	}
	if err := json.Unmarshal(got.Body, &signed); err != nil {
		t.Fatal(err)
	}
	to, err := url.Parse("https://" + strings.TrimPrefix(signed.Request.URL, "https://"))
	if err != nil {
		t.Fatal(err)
	}
	w := sentRequest{method: strings.TrimPrefix(signed.Request.Method, "HTTP_METHOD_"), host: to.Host, path: to.Path, query: to.RawQuery, body: string(signed.Request.Body), header: map[string]string{}}
	for _, h := range signed.Request.Headers {
		w.header[h.Name] = h.Value
	}
	return w
}

func toSentRequest(t *testing.T, r wire.Request) sentRequest {
	t.Helper()
	to, err := url.Parse(r.URL)
	if err != nil {
		t.Fatal(err)
	}
	return sentRequest{method: r.Method, host: to.Host, path: to.Path, query: to.RawQuery, body: string(r.Body)}
}

// newSigner registers a workload and returns it with a token for the given actions on one credential. The workload also needs a
// policy that permits them.
func newSigner(t *testing.T, n *testnode.Node, name, credential string, actions string) testnode.Caller {
	t.Helper()
	return n.WithToken(t, n.Workload(t, "default", name), fmt.Sprintf(
		`{"grants":[{"actions":[%s],"resource":{"type":"credential","namespace":"default","name":%q}}],"ttl":"600s"}`, actions, credential))
}

// putCredential stores a credential with the test's key at an exchange.
func putCredential(t *testing.T, n *testnode.Node, name, profile string) {
	t.Helper()
	field := func(name, value string) string {
		return fmt.Sprintf(`{"name":%q,"value":%q}`, name, base64.StdEncoding.EncodeToString([]byte(value)))
	}
	fields := []string{field("api_key", exchangeKey), field("secret", exchangeSecret)}
	switch profile {
	case "okx":
		fields = append(fields, field("passphrase", "phrase"))
	case "coinbase-exchange":
		fields = []string{fields[0], field("secret", base64.StdEncoding.EncodeToString([]byte(exchangeSecret))), field("passphrase", "phrase")}
	case "coinbase":
		fields[1] = field("ed25519_seed", base64.StdEncoding.EncodeToString(exchangeSeed))
	}
	n.MustPost(t, n.Operator, "/warder.v1.CredentialService/PutCredential", fmt.Sprintf(`{"namespace":"default","name":%q,"profile":%q,"fields":[%s]}`, name, profile, strings.Join(fields, ",")))
}

// TestSignatureCannotBeUsedForAnotherRequest lets callers with few rights change a signed request into another one. Either the
// exchange must refuse the changed request, or Warder must refuse to sign the original.
func TestSignatureCannotBeUsedForAnotherRequest(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.Permit(t, "default", "tokens", `permit (principal, action == Action::"token.issue", resource);`)
		number := 0
		for name, r := range attacks() {
			number++
			bot, desk, credential := fmt.Sprintf("bot-%d", number), fmt.Sprintf("desk-%d", number), fmt.Sprintf("c-%d", number)
			testnode.Case(t, name, func() {
				putCredential(t, n, credential, r.profile)
				n.Permit(t, "default", bot, fmt.Sprintf(`permit (principal == Workload::"default/%s", action == Action::"credential.sign", resource) when { %s };`, bot, r.permit))
				n.Permit(t, "default", desk, fmt.Sprintf(`permit (principal == Workload::"default/%s",
					action in [Action::"credential.sign", Action::"credential.reveal"],
					resource == Credential::"default/%s");`, desk, credential))

				got := signRequest(t, n, newSigner(t, n, bot, credential, `"credential.sign"`), credential, r.request)
				if got.Reason == "" {
					forged := sentRequestOf(t, got)
					if !r.accepts(forged) {
						t.Fatalf("the exchange refuses the unchanged signed request: %+v", forged)
					}
					r.forge(&forged)
					if r.accepts(forged) {
						t.Fatalf("the exchange accepts the changed request %s %s %s, but the caller is only permitted: %s", forged.method, forged.path, forged.body, r.permit)
					}
				}
				if want := map[bool]string{true: "", false: "SIGNATURE_TOO_BROAD"}[r.signs]; got.Reason != want {
					t.Errorf("a caller with few rights got %q, want %q: %s", got.Reason, want, got.Body)
				}
				// A caller with every right on the credential must always get the signature.
				got = signRequest(t, n, newSigner(t, n, desk, credential, `"credential.sign","credential.reveal"`), credential, r.request)
				if got.Reason != "" || !r.accepts(sentRequestOf(t, got)) {
					t.Errorf("a caller with every right got %s", got.Body)
				}
			})
		}
	})
}

// TestAttacksThroughTheGateway lets the same callers sign with a lease, change the signed request, and send it to the gateway. The gateway must
// decide about the request that it gets, also where the exchange's signature would not show the change.
func TestAttacksThroughTheGateway(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		profiles, err := catalog.Builtin()
		if err != nil {
			t.Fatal(err)
		}
		number := 0
		for name, r := range attacks() {
			number++
			bot, credential := fmt.Sprintf("bot-%d", number), fmt.Sprintf("c-%d", number)
			testnode.Case(t, name, func() {
				profile, err := profiles.Get(r.profile)
				if err != nil {
					t.Fatal(err)
				}
				putCredential(t, n, credential, r.profile)
				n.Permit(t, "default", bot, fmt.Sprintf(`permit (principal == Workload::"default/%s", action == Action::"credential.use", resource) when { %s };`, bot, r.permit))
				b := n.BotWith(t, bot, credential)
				lease, err := profile.DecodeFields(b.Fields)
				if err != nil {
					t.Fatal(err)
				}
				method, rest, _ := strings.Cut(r.request, " ")
				target, body, _ := strings.Cut(rest, " ")
				unsigned := wire.Request{Method: method, URL: target, Body: []byte(body), Header: http.Header{}}
				if body != "" {
					unsigned.Header.Set("Content-Type", "application/json")
				}
				call, err := profile.Parse(unsigned)
				if err != nil {
					if !strings.Contains(name, "in its query") { // Warder refuses such a request altogether
						t.Fatal(err)
					}
					return
				}
				signed, err := call.Sign(lease, time.Now())
				if err != nil {
					t.Fatal(err)
				}
				if got := b.Send(t, client.BrokerRequest{Method: signed.Method, URL: signed.URL, Header: signed.Header, Body: signed.Body, Lease: b.Text}); got.Outcome == gateway.Refused {
					t.Errorf("the unchanged request was refused: %s", got.Body)
				}
				before := len(exchange.Requests())
				forged := toSentRequest(t, signed)
				r.forge(&forged)
				changed := client.BrokerRequest{Method: forged.method, URL: "https://" + forged.host + forged.path, Header: signed.Header, Body: []byte(forged.body), Lease: b.Text}
				if forged.query != "" {
					changed.URL += "?" + forged.query
				}
				if forged.body != "" {
					changed.Header.Set("Content-Type", "application/json")
				}
				isForged := func(r stubexchange.Request) bool { return r.Method == forged.method && r.Path == forged.path } // the node sends its own too
				if got := b.Send(t, changed); got.Outcome != gateway.Refused || slices.ContainsFunc(exchange.Requests()[before:], isForged) {
					t.Errorf("the changed request %s %s %s: %+v", changed.Method, changed.URL, changed.Body, got)
				}
			})
		}
	})
}

// TestBrokerRequestsAreRecorded checks that the audit log has method and path of each broker request, signed or refused, but
// neither query nor body.
func TestBrokerRequestsAreRecorded(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.MustPost(t, n.Operator, "/warder.v1.CredentialService/PutCredential", `{"namespace":"default","name":"okx","profile":"okx","fields":[{"name":"api_key","value":"eA=="},{"name":"secret","value":"eA=="},{"name":"passphrase","value":"eA=="}]}`)
		n.Permit(t, "default", "tokens", `permit (principal, action == Action::"token.issue", resource);`)
		bot := newSigner(t, n, "bot", "okx", `"credential.sign"`)
		tail := func() string {
			log := string(n.Post(t, n.Operator, "/warder.v1.AuditService/TailAudit", `{}`).Body)
			return strings.ReplaceAll(log, `", "`, `","`) // protojson adds spaces at random
		}
		for _, c := range []struct{ request, reason, recorded string }{
			{`GET https://www.okx.com/api/v5/account/config?x=in-the-query`, "", `"brokerMethod":"GET","brokerPath":"/api/v5/account/config"`},
			{`POST https://www.okx.com/api/v5/trade/cancel-order {"instId":"BTC-USDT","ordId":"in-the-body"}`, "", `"brokerMethod":"POST","brokerPath":"/api/v5/trade/cancel-order"`},
			{`DELETE https://www.okx.com/api/v5/no/such?x=in-the-query`, "ENDPOINT_UNKNOWN", `"brokerMethod":"DELETE","brokerPath":"/api/v5/no/such"`},
			{`GET https://www.okx.com?x=/in-the-query`, "INVALID_ARGUMENT", `"brokerMethod":"GET","brokerPath":"/"`},
			{`GET https://www.okx.com/` + strings.Repeat("long/", 100), "ENDPOINT_UNKNOWN", `"brokerPath":"/` + strings.Repeat("long/", 50) + `long"`},
		} {
			if got := signRequest(t, n, n.Operator, "okx", c.request); got.Reason != c.reason {
				t.Errorf("%s: %d %s", c.request, got.Status, got.Body)
			}
			if !strings.Contains(tail(), c.recorded) {
				t.Errorf("%s: the audit log lacks %s", c.request, c.recorded)
			}
		}
		if got := signRequest(t, n, bot, "okx", `POST https://www.okx.com/api/v5/asset/withdrawal {"ccy":"BTC","amt":"1","dest":"4","toAddr":"in-the-body"}`); got.Reason != "PERMISSION_DENIED" {
			t.Errorf("a bot without rights: %s", got.Body)
		}
		log := tail()
		if !strings.Contains(log, `"brokerPath":"/api/v5/asset/withdrawal"`) || strings.Contains(log, "in-the-query") || strings.Contains(log, "in-the-body") {
			t.Errorf("the audit log lacks the path, or contains the query or the body:\n%s", log)
		}
	})
}
