package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/stubexchange"
)

func testWallet() stubexchange.Key { return stubexchange.Key{ID: testKey, Secret: testSecret} }

func walletFields() map[string][]byte {
	address, privateKey := testWallet().Wallet()
	return map[string][]byte{"api_key": []byte(address), "private_key": []byte(privateKey)}
}

func hyperliquidAction(body string) wire.Request {
	return postRequest("api.hyperliquid.xyz/exchange", "json", body)
}

func walletExchanges() []exchange {
	cancel := hyperliquidAction(fmt.Sprintf(`{"action":{"type":"cancel","cancels":[{"a":0,"o":7}]},"nonce":%d}`, testTime().UnixMilli()))
	return []exchange{
		{"hyperliquid", "action", "private_key", []wire.Request{cancel}, func(s receivedRequest, _ privateKeys) bool {
			return s.path == "/exchange" && testWallet().HasSignedAction(s.body)
		}},
		{"hyperliquid", "info", "private_key", []wire.Request{postRequest("api.hyperliquid.xyz/info", "json", `{"type":"openOrders"}`)},
			func(receivedRequest, privateKeys) bool { return true }}, // anybody can read an account
	}
}

// The key and the signatures are from tests/signing_test.py of hyperliquid-python-sdk. Its nonce is 0.
func TestVerifyWalletAction(t *testing.T) {
	p := profile(t, "hyperliquid")
	lease, err := p.DecodeFields(map[string][]byte{"api_key": []byte("lease"), "private_key": []byte("0x" + strings.Repeat("0123456789", 6) + "0123")})
	if err != nil {
		t.Fatal(err)
	}
	const (
		start   = `{"action":{"type":"order","orders":[{"a":1,"b":true,"p":"100","s":"100","r":false,"t":{"limit":{"tif":"Gtc"}},"c":"0x00000000000000000000000000000001"}],"grouping":"na"},"nonce":0,"vaultAddress":null,"expiresAfter":null,"signature":`
		mainnet = start + `{"r":"0x41ae18e8239a56cacbc5dad94d45d0b747e5da11ad564077fcac71277a946e3","s":"0x3c61f667e747404fe7eea8f90ab0e76cc12ce60270438b2058324681a00116da","v":27}}`
		testnet = start + `{"r":"0xeba0664bed2676fc4e5a743bf89e5c7501aa6d870bdb9446e122c9466c5cd16d","s":"0x7f3e74825c9114bc59086f1eebea2928c190fdfbfde144827cb02b85bbe90988","v":28}}`
	)
	changed := func(from, to string) string { return strings.Replace(mainnet, from, to, 1) }
	for name, test := range map[string]struct {
		body string
		age  time.Duration
		want error
	}{
		"r without its leading zero": {mainnet, 0, nil},
		"the other network's source": {testnet, 0, nil},
		"old":                        {mainnet, time.Minute, broker.ErrClock},
		"another size":               {changed(`"s":"100"`, `"s":"100.0"`), 0, wire.ErrLease},
		"another nonce":              {changed(`"nonce":0`, `"nonce":1`), 0, wire.ErrLease},
		"an expiry":                  {changed(`"expiresAfter":null`, `"expiresAfter":5`), 0, wire.ErrLease},
		"another v":                  {changed(`"v":27`, `"v":31`), 0, wire.ErrLease},
		"a vault":                    {changed(`"vaultAddress":null`, `"vaultAddress":"0x01"`), 0, wire.ErrMalformed},
		"a builder's fee":            {changed(`"na"`, `"na","builder":{"b":"0x01","f":1}`), 0, wire.ErrMalformed},
		"a fee for priority":         {changed(`"na"`, `{"p":1}`), 0, wire.ErrMalformed},
		"an unlisted action":         {changed(`"order"`, `"vaultTransfer"`), 0, broker.ErrUnclassified},
	} {
		call, err := p.Parse(hyperliquidAction(test.body))
		if err == nil {
			_, err = call.Verify(lease, time.UnixMilli(0).Add(test.age))
		}
		if !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

// Whatever Warder signs, the simulated exchange must find the same signer with its own MessagePack.
func FuzzWalletAction(f *testing.F) {
	for _, value := range []string{`1`, `-33`, `-129`, `200`, `70000`, `5000000000`, `-5000000000`, `null`, `true`, `1.5`, `"` + strings.Repeat("é", 200) + `"`} {
		f.Add(value)
	}
	p := profile(f, "hyperliquid")
	credential, err := p.DecodeFields(walletFields())
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, value string) {
		call, err := p.Parse(hyperliquidAction(`{"action":{"type":"scheduleCancel","time":` + value + `},"nonce":0}`))
		if err != nil || len(value) > 1000 || strings.Trim(value, "0123456789") == "" && len(value) > 18 { // the simulator has no such numbers
			return
		}
		signed, err := call.Sign(credential, time.UnixMilli(0))
		if err == nil && !testWallet().HasSignedAction(string(signed.Body)) {
			t.Errorf("the exchange refuses %s", signed.Body)
		}
	})
}
