//go:build e2e

package bots_test

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"hash"
	"strings"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/fixexchange"
)

// fixVenue is what a bot knows about an exchange's FIX gateway.
//
// Its messages are templates. They have the placeholders of testdata/README.md, and $uuid for a new ID, $pair for BASE/QUOTE, and
// $contracts for Deribit's quantity. ~ separates choices for a value.
type fixVenue struct {
	title, profileName       string
	address, version, target string
	market                   string
	symbols                  []string // as the limit and the simulator spell them
	isKeySender              bool     // SenderCompID is the API key
	limitsQuantity           bool     // Warder knows no values there, so a limit bounds the quantity
	listSells                bool     // limits refuse a list of purchases, because Warder cannot follow its coins
	replacesByID             bool     // the exchange may ignore the symbol of a replacement, so a limit on symbols refuses it

	// fields returns the fields of a credential, and signLogon the fields that a bot adds to its Logon.
	fields    func(stubexchange.Key) map[string]string
	signLogon func(secrets map[string][]byte, logon fixMessage) fixMessage

	order, replace, cancel string
	list                   string   // places two orders; empty if the exchange has no such message
	others                 []string // for the hostile bot
}

func fixVenues() []*fixVenue {
	return []*fixVenue{
		binanceVenue(), coinbaseExchangeVenue(), coinbasePrimeVenue(), krakenVenue(), deribitVenue(),
		genericVenue("4.2", "FIX.4.2"), genericVenue("4.4", "FIX.4.4"), genericVenue("5.0SP2", "FIXT.1.1"),
	}
}

const (
	fixOrderOf    = "11=$uuid|55=$symbol|54=$side(1,2)|"
	fixLimitOrder = fixOrderOf + "38=$qty|40=2|44=$price|59=1"
	fixCancel     = "35=F|11=$uuid|37=$id|41=$old_client_id|55=$symbol"
	fixReplace    = "35=G|11=$uuid|37=$id|41=$old_client_id|55=$symbol|38=$qty|40=2|44=$price"
)

func keyAndSecret(key stubexchange.Key) map[string]string {
	return map[string]string{"api_key": key.ID, "secret": key.Secret}
}

func withPassphrase(key stubexchange.Key) map[string]string {
	return map[string]string{"api_key": key.ID, "secret": key.Secret, "passphrase": key.Passphrase}
}

func encodedMAC(algorithm func() hash.Hash, secret []byte, text string) string {
	mac := hmac.New(algorithm, secret)
	mac.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

func fromBase64(text []byte) []byte {
	decoded, _ := base64.StdEncoding.DecodeString(string(text)) // else the Logon fails
	return decoded
}

func binanceVenue() *fixVenue {
	const stop = "|1100=4|1101=1|1107=2|1102=$stop|1109=$side(U,D)"
	const maker, stopLoss = fixOrderOf + "38=$qty|40=2|18=6|44=$price|25010=1|25011=1", fixOrderOf + "38=$qty|40=4|44=$stop_limit|59=1" + stop + "|25010=1|25011=2"
	const oco = stopLoss + "|25012=1|25013=2|" + maker + "|25012=0|25013=2"
	return &fixVenue{
		title: "Binance", profileName: "binance", address: "fix-oe.binance.com:9000", version: "FIX.4.4", target: "SPOT", market: "spot", symbols: []string{"BTCUSDT", "ETHUSDT"},
		fields: func(key stubexchange.Key) map[string]string {
			der, _ := x509.MarshalPKCS8PrivateKey(ed25519.PrivateKey(fromBase64([]byte(key.Secret)))) // supports this type
			return map[string]string{"api_key": key.ID, "ed25519_key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))}
		},
		signLogon: func(secrets map[string][]byte, m fixMessage) fixMessage {
			block, _ := pem.Decode(secrets["ed25519_key"])
			key, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
			signature := ed25519.Sign(key.(ed25519.PrivateKey), []byte(strings.Join([]string{"A", m.Get(49), m.Get(56), m.Get(34), m.Get(52)}, "\x01")))
			return fixexchange.Messagef("95=88|96=%s|553=%s|25035=2", base64.StdEncoding.EncodeToString(signature), secrets["api_key"])
		},
		order: "35=D|" + fixLimitOrder, replace: "35=XCN|25033=1|37=$id|" + fixLimitOrder, cancel: fixCancel,
		list: "35=E|25014=$uuid|1385=1|73=2|" + oco, listSells: true,
		others: []string{
			"35=D|" + fixOrderOf + "40=1|38=$qty", "35=D|" + fixOrderOf + "40=1|152=$money", "35=D|" + fixOrderOf + "40=3|38=$qty" + stop,
			"35=D|" + fixOrderOf + "40=4|38=$qty|44=$stop_limit|59=1" + stop, "35=D|" + fixOrderOf + "40=3|38=$qty|1100=4|1101=1|1107=2|25009=100~2000",
			"35=D|" + fixOrderOf + "40=P|38=$qty|59=1|1094=4~5|835=1", "35=XAK|11=$uuid|37=$id|55=$symbol|38=$qty", "35=q|11=$uuid|55=$symbol|530=1",
			"35=E|25014=$uuid|1385=2|73=2|" + fixLimitOrder + "|11=$uuid|55=$symbol|54=1~2|38=$qty|40=2|44=$price~$stop|59=1|25010=1|25011=3|25012=0|25013=1",
			"35=E|25014=$uuid|1385=2|73=3|" + fixLimitOrder + "|" + oco,
		},
	}
}

func coinbaseExchangeVenue() *fixVenue {
	return &fixVenue{
		title: "Coinbase Exchange", profileName: "coinbase-exchange", address: "fix-ord.exchange.coinbase.com:6121", version: "FIXT.1.1", target: "Coinbase",
		market: "spot", symbols: []string{"BTC-USD"}, isKeySender: true, fields: withPassphrase,
		signLogon: func(secrets map[string][]byte, m fixMessage) fixMessage {
			text := strings.Join([]string{m.Get(52), "A", m.Get(34), m.Get(49), m.Get(56), string(secrets["passphrase"])}, "\x01")
			return fixexchange.Messagef("95=44|96=%s|553=%s|554=%s", encodedMAC(sha256.New, fromBase64(secrets["secret"]), text), secrets["api_key"], secrets["passphrase"])
		},
		order: "35=D|" + fixLimitOrder, replace: fixReplace, cancel: fixCancel, list: "35=U6|8014=$uuid|73=2|" + fixLimitOrder + "|" + fixLimitOrder,
		others: []string{"35=D|" + fixOrderOf + "40=1|59=3|38=$qty", "35=D|" + fixOrderOf + "40=1|59=3|152=$money", "35=D|" + fixOrderOf + "38=$qty|40=4|44=$stop_limit|99=$stop|59=1|1109=U~D"},
	}
}

func coinbasePrimeVenue() *fixVenue {
	return &fixVenue{
		title: "Coinbase Prime", profileName: "coinbase-prime", address: "fix.prime.coinbase.com:4198", version: "FIX.4.2", target: "COIN",
		market: "spot", symbols: []string{"BTC-USD"}, fields: withPassphrase,
		signLogon: func(secrets map[string][]byte, m fixMessage) fixMessage {
			text := fmt.Sprintf("%sA%s%s%s%s", m.Get(52), m.Get(34), secrets["api_key"], m.Get(56), secrets["passphrase"])
			return fixexchange.Messagef("1=portfolio|96=%s|554=%s|9407=%s", encodedMAC(sha256.New, secrets["secret"], text), secrets["passphrase"], secrets["api_key"])
		},
		order: "35=D|1=portfolio|847=L|" + fixLimitOrder, cancel: fixCancel + "|1=portfolio|38=$qty|54=$side(1,2)",
		others: []string{"35=D|1=portfolio|847=M|" + fixOrderOf + "40=1|59=3|38=$qty", "35=D|1=portfolio|847=M|" + fixOrderOf + "40=1|59=3|152=$money"},
	}
}

func krakenVenue() *fixVenue {
	withPair := strings.NewReplacer("$symbol", "$pair").Replace
	return &fixVenue{
		title: "Kraken", profileName: "kraken", address: "fix.kraken.com:4001", version: "FIX.4.4", target: "KRAKEN-TRD", market: "spot", symbols: []string{"XBTUSDT", "ETHUSDT"},
		replacesByID: true, fields: keyAndSecret,
		signLogon: func(secrets map[string][]byte, m fixMessage) fixMessage {
			nonce := nextNonce()
			digest := sha256.Sum256(fmt.Appendf(nil, "35=A\x0134=%s\x0149=%s\x0156=%s\x01553=%s\x01%d", m.Get(34), m.Get(49), m.Get(56), secrets["api_key"], nonce))
			return fixexchange.Messagef("553=%s|554=%s|5025=%d|8674=1", secrets["api_key"], encodedMAC(sha512.New, fromBase64(secrets["secret"]), string(digest[:])), nonce)
		},
		order: withPair("35=D|" + fixLimitOrder), replace: withPair(fixReplace + "|54=$side(1,2)"), cancel: withPair(fixCancel),
		others: []string{
			withPair("35=D|" + fixOrderOf + "40=1|38=$qty"), withPair("35=D|" + fixOrderOf + "40=1|38=$money|18=v"), withPair("35=D|5001=1|" + fixLimitOrder),
			withPair("35=D|" + fixOrderOf + "40=3~4~R~T|38=$qty|44=$stop_limit|99=$stop~$profit"),
		},
	}
}

func deribitVenue() *fixVenue {
	const quote = "299=$uuid|55=$symbol|132=$price|133=$stop|134=$contracts|135=$contracts"
	return &fixVenue{
		title: "Deribit", profileName: "deribit", address: "fix.deribit.com:9883", version: "FIX.4.4", target: "DERIBITSERVER",
		market: "all", symbols: []string{"BTC-PERPETUAL"}, replacesByID: true, fields: keyAndSecret,
		signLogon: func(secrets map[string][]byte, _ fixMessage) fixMessage {
			data := fmt.Sprint(nextNonce(), ".", base64.StdEncoding.EncodeToString([]byte(rand.Text()+rand.Text())))
			password := sha256.Sum256(append([]byte(data), secrets["secret"]...))
			return fixexchange.Messagef("96=%s|553=%s|554=%s", data, secrets["api_key"], base64.StdEncoding.EncodeToString(password[:]))
		},
		order: "35=D|" + fixOrderOf + "38=$contracts|40=2|44=$price", replace: "35=G|41=$id|55=$symbol|54=$side(1,2)|38=$contracts|40=2|44=$price", cancel: "35=F|41=$id|55=$symbol",
		list: "35=i|117=$uuid|9019=default|296=1|302=1|295=1|" + quote,
		others: []string{
			"35=D|854=0~1|" + fixLimitOrder, "35=D|" + fixOrderOf + "38=$contracts|40=1|18=E~6", "35=D|" + fixOrderOf + "38=$contracts|40=4~S|44=$stop_limit|99=$stop",
			"35=i|117=$uuid|9019=other|296=2|302=1|295=1|" + quote + "|302=2|295=1|" + quote,
		},
	}
}

func genericVenue(name, version string) *fixVenue {
	host := strings.ToLower("fix" + name + ".broker.test")
	return &fixVenue{
		title: "user name and password, " + name, profileName: "fix", address: host + ":9876", version: version, target: "BROKER",
		market: "spot", symbols: []string{"BTC/USD"}, limitsQuantity: true,
		fields: func(key stubexchange.Key) map[string]string {
			return map[string]string{
				"api_key": key.ID, "secret": key.Secret, "host": host, "port": "9876", "version": name, "sender_comp_id": "FIRM", "target_comp_id": "BROKER",
			}
		},
		signLogon: func(secrets map[string][]byte, _ fixMessage) fixMessage {
			return fixexchange.Messagef("553=%s|554=%s", secrets["api_key"], secrets["secret"])
		},
		order: "35=D|" + fixLimitOrder, replace: fixReplace + "|54=$side(1,2)", cancel: fixCancel + "|54=$side(1,2)",
		list: "35=E|66=$uuid|68=2|394=3|73=2|" + fixLimitOrder + "|" + fixLimitOrder,
		others: []string{
			"35=D|" + fixOrderOf + "40=1|38=$qty", "35=D|" + fixOrderOf + "40=1|152=$money", "35=D|" + fixOrderOf + "40=3~4|38=$qty|44=$stop_limit|99=$stop",
			"35=i|117=$uuid|296=1|302=1|295=1|299=$uuid|55=$symbol|132=$price|133=$stop|134=$qty|135=$qty",
		},
	}
}
