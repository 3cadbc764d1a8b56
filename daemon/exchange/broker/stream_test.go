package broker_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wire"
	"warder/daemon/exchange/wsstream"
)

// socketURLs returns a URL for each private WebSocket of the built-in profiles.
func socketURLs(t testing.TB) (registry *catalog.Registry, urls []string) {
	registry, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	owners := map[string]string{}
	for _, name := range registry.Names() {
		p, _ := registry.Get(name) // it is listed
		for _, address := range p.SocketAddresses() {
			host, _, hasPath := strings.Cut(address, "/")
			if owner := owners[host]; owner != "" && owner != name {
				t.Errorf("%s belongs to %s and %s", host, owner, name)
			}
			if owners[host] = name; hasPath {
				urls = append(urls, "wss://"+strings.ReplaceAll(address, "*", "x"))
			}
		}
	}
	return registry, urls
}

// FuzzStream gives the same bytes to a WebSocket of each profile, as the bot's message and as the broker's.
func FuzzStream(f *testing.F) {
	registry, urls := socketURLs(f)
	for i := range urls {
		f.Add(uint8(i), []byte(`{"id":1,"reqId":"a\"","op":"unlisted","method":"unlisted"}`), false)
	}
	for _, seed := range []string{
		`{"op":"order.create","reqId":"1","args":[{"category":"spot","symbol":"BTCUSDT","side":"Buy","orderType":"Limit","qty":"1","price":"2"}]}`,
		`{"op":"order.create-batch","args":[{"category":"spot","request":[{"symbol":"A"}]},{}]}`, `{"op":"auth","args":["a",1,"b"]}`,
		`{"id":1,"method":"order.place","params":{"symbol":"BTCUSDT","side":"BUY"}}`, `{"buy":"1","price":10,"req_id":4}`,
		`42["openOrder",{"asset":"EURUSD_otc","amount":5}]`, `451-["a",{"_placeholder":true,"num":0}]`, "\x81\xa6action\xa4auth", "ping",
	} {
		for i := 0; i < len(urls); i += 3 {
			f.Add(uint8(i), []byte(seed), seed[0] > 0x7f)
		}
	}
	f.Fuzz(func(t *testing.T, at uint8, data []byte, isBinary bool) {
		stream, err := wsstream.New(urls[int(at)%len(urls)], registry.All())
		if err != nil {
			t.Fatal(err)
		}
		frame := framing.Frame{Data: data, IsBinary: isBinary}
		if incoming := stream.Read(frame); incoming.AnswerTo != "" {
			incoming.Answer()
		}
		stream.Redact(frame)
		refusal := stream.Refusal(frame, nil, false, "the reason")
		if !bytes.Contains(refusal[len(refusal)-1].Data, []byte("the reason")) {
			t.Errorf("the refusal %+v lacks its reason", refusal)
		}
		call, err := stream.Parse(frame)
		if err != nil && !errors.Is(err, wire.ErrMalformed) && !errors.Is(err, broker.ErrUnclassified) {
			t.Errorf("an unexpected kind of error: %v", err)
		}
		if err != nil || call.Class() == broker.ClassRead {
			return
		}
		if changed, _, err := (broker.LeasedCall{Call: call}).WithID("123456789012345"); err == nil && changed.Effect() != call.Effect() {
			t.Errorf("the ID has changed the effect to %s", changed.Effect())
		}
	})
}

// TestStreamRemovesSecretsLater checks that a login's secrets stay hidden after many other signed messages, and after time has passed.
func TestStreamRemovesSecretsLater(t *testing.T) {
	registry, _ := socketURLs(t)
	stream, err := wsstream.New("wss://stream.bybit.com/v5/private", registry.All())
	if err != nil {
		t.Fatal(err)
	}
	key, err := stream.Profile().DecodeFields(map[string][]byte{"api_key": []byte("real-key/0123456789"), "secret": []byte("secret")})
	if err != nil {
		t.Fatal(err)
	}
	now, login := time.Unix(1_800_000_000, 0), framing.Frame{Data: []byte(`{"op":"auth","args":["","1",""]}`)}
	var signatures []string
	for range 200 {
		now = now.Add(time.Second)
		call, parseErr := stream.Parse(login)
		signed, signErr := broker.LeasedCall{Call: call}.Resign(key, now)
		sent, err := stream.Outgoing(login, &signed)
		var message struct{ Args []string }
		if err = errors.Join(parseErr, signErr, err, json.Unmarshal(sent.Data, &message)); err != nil {
			t.Fatal(err)
		}
		signatures = append(signatures, message.Args[2])
	}
	for _, secret := range []string{"real-key/0123456789", `real-key\/0123456789`, "real-key%2F0123456789", "REAL-KEY&#47;0123456789", signatures[0], signatures[150], signatures[199]} {
		echo := []byte("a " + secret + secret + " b")
		if got := stream.Redact(framing.Frame{Data: echo}).Data; string(got) != "a removed-by-warderremoved-by-warder b" {
			t.Errorf("%s has become %s", echo, got)
		}
		if got := stream.Redact(framing.Frame{Data: echo, IsBinary: true}).Data; string(got) != "a "+strings.Repeat("x", 2*len(secret))+" b" {
			t.Errorf("%s has become %s in a binary frame", echo, got)
		}
	}
}
