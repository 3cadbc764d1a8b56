package broker_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wire"
)

// numberedTokens has a token for each stand-in, which ends like it.
type numberedTokens struct{}

const standInStart = "WARDERLEASEA0"

func (numberedTokens) For(token string) string {
	return standInStart + strings.TrimPrefix(token, "token0123456789")
}

func (numberedTokens) Token(standIn string) (string, error) {
	return "token0123456789" + strings.TrimPrefix(standIn, standInStart), nil
}

// TestStreamNeverForgetsTokens checks that a token stays hidden if it is not among a connection's first secrets. A token is valid for longer
// than a signature, and a bot that reads slowly can delay the frame that repeats it.
func TestStreamNeverForgetsTokens(t *testing.T) {
	stream, now := streamAt(t, "ws-auth.kraken.com/v2"), time.Unix(1_800_000_000, 0)
	key, err := stream.Profile().DecodeFields(map[string][]byte{"api_key": []byte("key"), "secret": []byte("c2VjcmV0")})
	if err != nil {
		t.Fatal(err)
	}
	var standIns, tokens string
	for i := range 50 {
		now = now.Add(2 * time.Minute)
		standIn := fmt.Sprintf("%s%c%c", standInStart, 'A'+i/26, 'A'+i%26)
		message := framing.Frame{Data: fmt.Appendf(nil, `{"method":"subscribe","params":{"token":%q}}`, standIn)}
		call, parseErr := stream.Parse(message)
		leased, tokenErr := broker.LeasedCall{Call: call}.WithStandIns(numberedTokens{})
		signed, signErr := leased.Resign(key, now)
		_, err := stream.Outgoing(message, &signed)
		token, _ := numberedTokens{}.Token(standIn)
		if err = errors.Join(parseErr, tokenErr, signErr, err); err != nil {
			t.Fatal(err)
		}
		standIns, tokens = standIns+" "+standIn, tokens+" "+token
	}
	if got := stream.Redact(framing.Frame{Data: []byte(tokens)}).Data; string(got) != standIns {
		t.Errorf("the bot gets %s", got)
	}
}

func TestKuCoinsSignatureHidesNoOperation(t *testing.T) {
	stream := streamAt(t, "wsapi.kucoin.com/v1/private")
	if _, err := stream.Parse(framing.Frame{Data: []byte(`{"id":"1","op":"unlisted","signature":"a"}`)}); !errors.Is(err, broker.ErrUnclassified) {
		t.Errorf("an unlisted operation with a signature: got %v", err)
	}
}

func TestBitgetsTimeoutIsNoRejection(t *testing.T) {
	p := streamAt(t, "ws.bitget.com/v3/ws/private").Profile()
	call, err := p.Parse(wire.Request{
		Method: http.MethodPost, URL: "https://api.bitget.com/api/v3/trade/place-order", Header: http.Header{"Content-Type": {"application/json"}},
		Body: []byte(`{"category":"SPOT","symbol":"BTCUSDT","side":"buy","qty":"1"}`),
	})
	if err != nil {
		t.Fatal(err)
	}
	for code, want := range map[string]bool{"25000": false, "25001": false, "25202": true} {
		if got := p.PlacementOf(call, http.StatusBadRequest, fmt.Appendf(nil, `{"code":%q}`, code)).Rejected; got != want {
			t.Errorf("the code %s: rejected is %v, want %v", code, got, want)
		}
	}
}
