package broker_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tinylib/msgp/msgp"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/daemon/exchange/wsstream"
)

func streamAt(t testing.TB, address string) *wsstream.Stream {
	t.Helper()
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	stream, err := wsstream.New("wss://"+address, profiles.All())
	if err != nil {
		t.Fatal(err)
	}
	return stream
}

// summarizeMessage is like summarizeWithModes, and says "refused" for a malformed message.
func summarizeMessage(t *testing.T, stream *wsstream.Stream, message string) string {
	t.Helper()
	call, err := stream.Parse(framing.Frame{Data: []byte(message)})
	if errors.Is(err, wire.ErrMalformed) {
		return "refused"
	} else if err != nil {
		t.Fatalf("%s: %v", message, err)
	}
	return summarizeWithModes(call)
}

func TestKrakensMessagesStateTheFactsOfREST(t *testing.T) {
	const buy, sell = `"side":"buy","order_qty":2,"order_type":`, `"side":"sell","order_qty":2,"order_type":`
	stream := streamAt(t, "ws-auth.kraken.com/v2")
	for _, c := range [][2]string{
		{buy + `"limit","limit_price":49`, "type=buy&ordertype=limit&price=49"},
		{sell + `"market"`, "type=sell&ordertype=market"},
		{`"side":"buy","cash_order_qty":2,"order_type":"market"`, "type=buy&ordertype=market&oflags=viqc"},
		{`"side":"buy","cash_order_qty":2,"order_type":"limit","limit_price":49`, "type=buy&ordertype=limit&price=49&oflags=viqc"},
		{sell + `"stop-loss-limit","triggers":{"price":45},"limit_price":44`, "type=sell&ordertype=stop-loss-limit&price=45&price2=44"},
		{sell + `"take-profit","trigger":{"reference":"last","price":55}`, "type=sell&ordertype=take-profit&price=55"},
		{buy + `"stop-loss","triggers":{"price":5,"price_type":"pct"}`, "type=buy&ordertype=stop-loss&price=%2B5%25"},
		{buy + `"trailing-stop","triggers":{"price":5}`, "type=buy&ordertype=trailing-stop&price=%2B5"},
		{buy + `"limit","limit_price":5,"limit_price_type":"quote"`, "type=buy&ordertype=limit&price=%2B5"},
		{sell + `"market","effective_time":"2030-01-01T00:00:00Z"`, "type=sell&ordertype=market&starttm=1893456000"},
		{buy + `"market","conditional":{"order_type":"stop-loss-limit","trigger_price":45,"limit_price":44}`,
			"type=buy&ordertype=market&close[ordertype]=stop-loss-limit&close[price]=45&close[price2]=44"},
		{sell + `"market","conditional":{"order_type":"limit","limit_price":44}`, "type=sell&ordertype=market&close[ordertype]=limit&close[price]=44"},
		{sell + `"market","reduce_only":true`, "type=sell&ordertype=market&reduce_only=true"},
	} {
		got := summarizeMessage(t, stream, `{"method":"add_order","params":{"symbol":"BTC/USD",`+c[0]+`}}`)
		checkEffects(t, "kraken", "api.kraken.com/0/private/", [][2]string{{"AddOrder nonce=1&pair=XBTUSD&volume=2&" + c[1], got}})
	}
}

func TestMarginOrdersAndTimersOnKrakensWebSocket(t *testing.T) {
	stream := streamAt(t, "ws-auth.kraken.com/v2")
	for flags, want := range map[string]string{
		`"margin":true,"reduce_only":true`: "reduces margin", `"margin":true`: "increases margin", `"leverage":2,"reduce_only":true`: "increases margin", `"margin":"yes"`: "refused",
	} {
		got := summarizeMessage(t, stream, `{"method":"add_order","params":{"symbol":"BTC/USD","side":"sell","order_qty":2,"order_type":"market",`+flags+`}}`)
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", flags, got, want)
		}
	}
	for path, message := range map[string]string{"/v2": `{"method":"cancel_all_orders_after","params":{"timeout":0}}`, "/": `{"event":"cancelAllOrdersAfter","timeout":0}`} {
		if call, err := streamAt(t, "ws-auth.kraken.com"+path).Parse(framing.Frame{Data: []byte(message)}); err != nil || !call.SetsTimer() {
			t.Errorf("%s does not count as setting the timer: %v", message, err)
		}
	}
}

func TestDeribitsMessagesStateTheFactsOfREST(t *testing.T) {
	stream := streamAt(t, "www.deribit.com/ws/api/v2")
	for _, method := range []string{"private/buy", "private/sell"} {
		for _, kind := range []string{"limit", "market", "stop_limit", "take_market", "trailing_stop"} {
			rest, err := profile(t, "deribit").Parse(wire.Request{
				Method: "GET", URL: "https://www.deribit.com/api/v2/" + method + "?instrument_name=BTC_USDC-PERPETUAL&amount=2&price=49&trigger_price=48&type=" + kind,
			})
			if err != nil {
				t.Fatal(err)
			}
			message := fmt.Sprintf(`{"method":%q,"params":{"instrument_name":"BTC_USDC-PERPETUAL","amount":2,"price":49,"trigger_price":48,"type":%q}}`, method, kind)
			if got, want := summarizeMessage(t, stream, message), summarizeWithModes(rest); got != want {
				t.Errorf("%s\n got %s\nwant %s", message, got, want)
			}
		}
	}
}

// nautilus_trader posts JSON-RPC, and writes the signature last (crates/adapters/deribit/src/common/credential.rs).
func TestJSONRPCOverHTTPAtDeribit(t *testing.T) {
	const body = `{"jsonrpc":"2.0","id":1,"method":"private/sell","params":{"instrument_name":"BTC_USDC-PERPETUAL","amount":2,"type":"limit","price":49}}`
	p, now := profile(t, "deribit"), time.Unix(1_800_000_000, 0)
	keyAndHeader := func(name string) (*secretfield.Fields, string) {
		fields, err := p.DecodeFields(map[string][]byte{"api_key": []byte(name), "secret": []byte(name + "-secret")})
		if err != nil {
			t.Fatal(err)
		}
		mac := hmac.New(sha256.New, []byte(name+"-secret"))
		mac.Write([]byte("1800000000000\nabc\nPOST\n/api/v2\n" + body + "\n"))
		return fields, fmt.Sprintf("deri-hmac-sha256 id=%s,ts=1800000000000,nonce=abc,sig=%x", name, mac.Sum(nil))
	}
	lease, leased := keyAndHeader("lease")
	credential, want := keyAndHeader("real")
	request := postRequest("www.deribit.com/api/v2", "json", body)
	request.Header.Set("Authorization", leased)
	call, err := p.Parse(request)
	if err != nil {
		t.Fatal(err)
	}
	if got := summarizeWithModes(call); got != summarizeMessage(t, streamAt(t, "www.deribit.com/ws/api/v2"), body) || !strings.Contains(got, "sell 2 at 49") {
		t.Errorf("the order is %s", got)
	}
	if signed, err := call.VerifyAndResign(lease, credential, now); err != nil || signed.Header.Get("Authorization") != want {
		t.Errorf("got %v (%v), want %s", signed.Header, err, want)
	}
	if _, err := p.Parse(postRequest("www.deribit.com/api/v2", "json", `{"method":"private/withdraw"}`)); !errors.Is(err, broker.ErrUnclassified) {
		t.Errorf("a withdrawal: %v", err)
	}
}

// signMessageAt signs a message with the key "key", the secret "c2VjcmV0" and, where there is one, the passphrase "phrase".
func signMessageAt(t *testing.T, address, message string) (string, error) {
	t.Helper()
	stream := streamAt(t, address)
	values := map[string][]byte{"api_key": []byte("key"), "secret": []byte("c2VjcmV0")}
	if stream.Profile().SecretFields["passphrase"] != "" {
		values["passphrase"] = []byte("phrase")
	}
	fields, err := stream.Profile().DecodeFields(values)
	if err != nil {
		t.Fatal(err)
	}
	call, err := stream.Parse(framing.Frame{Data: []byte(message)})
	if err != nil {
		return "", err
	}
	signed, err := call.Sign(fields, time.Unix(1_800_000_000, 0))
	return string(signed.Body), err
}

func TestKrakenFuturesSignsOnlyChallenges(t *testing.T) {
	const uuid = "c100b894-1729-464d-ace1-52dbce11db42"
	for challenge, isSigned := range map[string]bool{
		uuid: true, "": false, "symbol=PF_XBTUSD&size=1/api/v3/sendorder": false, uuid + "/api/v3/cancelallorders": false, uuid + `\n`: false,
	} {
		_, err := signMessageAt(t, "futures.kraken.com/ws/v1", `{"event":"subscribe","feed":"fills","api_key":"","signed_challenge":"","original_challenge":"`+challenge+`"}`)
		if (err == nil) != isSigned {
			t.Errorf("%q: %v", challenge, err)
		}
	}
}

func TestSubscriptionAtCoinbaseExchange(t *testing.T) {
	const message = `{"type":"subscribe","product_ids":["BTC-USD"],"channels":["user"],"timestamp":1800000000,"key":%q,"signature":%q,"passphrase":%q}`
	mac := hmac.New(sha256.New, []byte("secret"))
	mac.Write([]byte("1800000000GET/users/self/verify"))
	got, err := signMessageAt(t, "ws-feed.exchange.coinbase.com?", fmt.Sprintf(message, "", "", ""))
	if want := fmt.Sprintf(message, "key", base64.StdEncoding.EncodeToString(mac.Sum(nil)), "phrase"); got != want || err != nil {
		t.Errorf("got %s (%v), want %s", got, err, want)
	}
}

const alpacaMarketData = "stream.data.alpaca.markets/v2/iex"

func TestMessagePackFrames(t *testing.T) {
	const subscription = "\x82\xa6action\xa9subscribe\xa6trades"
	stream := streamAt(t, alpacaMarketData)
	for packed, isValid := range map[string]bool{
		subscription + "\x91\xa4AAPL": true, subscription + "\xc0": true, subscription + "\xc0\xc0": false, subscription: false, "": false,
		subscription + "\x91\xa1\xff": false, subscription + "\x91\xc4\x01A": false, subscription + "\xdd\xff\xff\xff\xff": false,
		subscription + strings.Repeat("\x91", 1000) + "\xc0": false, "\x81\x01\x01": false, "\x82\xa6action\xa9subscribe\xa6action\xa4auth": false,
	} {
		frame := framing.Frame{Data: []byte(packed), IsBinary: true}
		if _, err := stream.Parse(frame); (err == nil) != isValid {
			t.Errorf("%q: %v", packed, err)
		}
		refusal := stream.Refusal(frame, wire.ErrMalformed, false, "no")[0]
		if want := "\x91\x83\xa1T\xa5error\xa4code\xcd\x01\x90\xa3msg\xa2no"; !refusal.IsBinary || string(refusal.Data) != want {
			t.Errorf("%q: the refusal is %q", packed, refusal.Data)
		}
	}
}

// FuzzMessagePackFrames checks that the library reads the same message in the bot's frame and in the frame that the broker gets.
func FuzzMessagePackFrames(f *testing.F) {
	f.Add([]byte("\x83\xa6action\xa9subscribe\xa6trades\x93\xa4AAPL\xd0\x80\xc3\xa4bars\xc0"))
	f.Add([]byte("\x91\x82\xa1T\xa7success\xa3msg\xa9connected"))
	stream := streamAt(f, alpacaMarketData)
	fields, err := stream.Profile().DecodeFields(map[string][]byte{"api_key": []byte("key"), "secret": []byte("secret")})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, packed []byte) {
		frame := framing.Frame{Data: packed, IsBinary: true}
		stream.Read(frame)
		call, err := stream.Parse(frame)
		if err != nil || call.MessageName() == "auth" {
			return
		}
		signed, err := broker.LeasedCall{Call: call}.Resign(fields, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		sent, err := stream.Outgoing(frame, &signed)
		var before, after bytes.Buffer
		_, beforeErr := msgp.UnmarshalAsJSON(&before, packed)
		_, afterErr := msgp.UnmarshalAsJSON(&after, sent.Data)
		if err := errors.Join(err, beforeErr, afterErr); err != nil || before.String() != after.String() {
			t.Fatalf("%s has become %s: %v", &before, &after, err)
		}
	})
}
