package broker_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"math/big"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"warder/daemon/exchange/wire"
)

// The functions below verify a signed request as each exchange's documentation describes. They share no code with the profiles
// that sign. If the documentation does not exclude something, such as query parameters in a POST, the tests assume that the
// exchange accepts it. They assume that no exchange reads the body of a GET.

// receivedRequest is a request as an exchange receives it.
type receivedRequest struct {
	method, host, path, query string
	hasQuery                  bool
	header                    http.Header
	body                      string
	original                  *receivedRequest // the request as Warder signed it, which an attacker still has
}

func newReceivedRequest(r wire.Request) receivedRequest {
	_, rest, _ := strings.Cut(r.URL, "://")
	host, rest, _ := strings.Cut(rest, "/")
	path, query, has := strings.Cut("/"+rest, "?")
	s := receivedRequest{method: r.Method, host: host, path: path, query: query, hasQuery: has, header: r.Header, body: string(r.Body)}
	original := s
	s.original = &original
	return s
}

// target returns the path with the query, as in the first line of an HTTP request.
func (s receivedRequest) target() string {
	if s.hasQuery {
		return s.path + "?" + s.query
	}
	return s.path
}

// bodyAsRead returns the body as the exchange reads it: empty for a GET.
func (s receivedRequest) bodyAsRead() string {
	if s.method == "GET" {
		return ""
	}
	return s.body
}

func (s receivedRequest) get(header string) string { return s.header.Get(header) }

// removeParam removes a parameter, such as the signature, from a query or form, and returns its value.
func removeParam(params, name string) (rest, value string) {
	rest, value, found := strings.Cut("&"+params, "&"+name+"=")
	if !found {
		return params, ""
	}
	value, more, _ := strings.Cut(value, "&")
	return strings.Trim(rest+"&"+more, "&"), value
}

func sortParams(params string) string {
	pairs := strings.Split(params, "&")
	slices.Sort(pairs)
	return strings.Join(pairs, "&")
}

func parseObject(text string) map[string]any {
	var m map[string]any
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if d.Decode(&m) != nil {
		return nil
	}
	return m
}

func computeHMAC(h func() hash.Hash, key, message string) []byte {
	m := hmac.New(h, []byte(key))
	m.Write([]byte(message))
	return m.Sum(nil)
}

func b64(b []byte) string { return base64.StdEncoding.EncodeToString(b) }

const (
	testKey        = "aPiKeY"
	testSecret     = "c2VjcmV0LW9mLXRlc3Rz" // is also valid base64, which some brokers require
	testPassphrase = "pAsSpHrAsE"
)

// privateKeys are the private keys for the schemes with asymmetric signatures.
type privateKeys struct {
	ed25519 ed25519.PrivateKey
	rsa     *rsa.PrivateKey
	p256    *ecdsa.PrivateKey
}

func newKeys(t testing.TB) privateKeys {
	t.Helper()
	var k privateKeys
	var err error
	if _, k.ed25519, err = ed25519.GenerateKey(rand.Reader); err != nil {
		t.Fatal(err)
	}
	if k.rsa, err = rsa.GenerateKey(rand.Reader, 2048); err != nil {
		t.Fatal(err)
	}
	if k.p256, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		t.Fatal(err)
	}
	return k
}

// exchange describes one signing scheme of one profile: example requests, and how the exchange verifies them.
type exchange struct {
	profile, scheme string
	field           string // the credential's field that signs; "" means "secret"
	requests        []wire.Request
	verify          func(s receivedRequest, k privateKeys) bool
}

func getRequest(target string) wire.Request {
	return wire.Request{Method: "GET", URL: "https://" + target}
}

func postRequest(target, contentType, body string) wire.Request {
	r := wire.Request{Method: "POST", URL: "https://" + target, Header: http.Header{}, Body: []byte(body)}
	if body != "" {
		r.Header.Set("Content-Type", map[string]string{"json": "application/json", "form": "application/x-www-form-urlencoded"}[contentType])
	}
	return r
}

// exchanges returns the signing schemes of all profiles.
func exchanges() []exchange {
	return slices.Concat(
		majorExchanges(),
		regionalExchanges(),
		derivativesExchanges(),
		binanceLikeExchanges(),
		asianExchanges(),
		walletExchanges(),
		services(),
	)
}

func majorExchanges() []exchange {
	binance := []wire.Request{getRequest("api.binance.com/api/v3/account?omitZeroBalances=true"), postRequest("api.binance.com/api/v3/order", "form", "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=0.1")}
	binanceWS := []wire.Request{{Method: "WS", URL: "wss://ws-api.binance.com/ws-api/v3", Body: []byte(`{"id":"1","method":"account.status","params":{"omitZeroBalances":true,"timestamp":1499827319559}}`)}}
	bybit := []wire.Request{getRequest("api.bybit.com/v5/order/realtime?category=spot"), postRequest("api.bybit.com/v5/order/create", "json", `{"category":"spot","symbol":"BTCUSDT","side":"Buy","orderType":"Limit","qty":"1","price":"1"}`)}
	kucoin := []wire.Request{getRequest("api.kucoin.com/api/v1/accounts?currency=BTC"), postRequest("api.kucoin.com/api/v1/orders", "json", `{"clientOid":"1","symbol":"BTC-USDT","side":"buy","type":"limit","price":"1","size":"1"}`)}
	partner := slices.Clone(kucoin)
	for i := range partner {
		partner[i].Header = http.Header{"Kc-Api-Partner": {"ccxt"}}
		if len(partner[i].Body) > 0 {
			partner[i].Header.Set("Content-Type", "application/json")
		}
	}
	return []exchange{
		// Alpaca requires only two headers, with the key and the secret (docs.alpaca.markets/docs/authentication-1).
		{profile: "alpaca", scheme: "headers", requests: []wire.Request{getRequest("api.alpaca.markets/v2/account"), postRequest("api.alpaca.markets/v2/orders", "json", `{"symbol":"AAPL","qty":"1","side":"buy","type":"limit","limit_price":"1","time_in_force":"day"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("APCA-API-KEY-ID") == testKey && s.get("APCA-API-SECRET-KEY") == testSecret
			}},
		// Binance requires only the API key at endpoints of type USER_STREAM (github.com/binance/binance-spot-api-docs, rest-api.md).
		{profile: "binance", scheme: "key-only", requests: []wire.Request{postRequest("api.binance.com/api/v3/userDataStream", "", "")},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("X-MBX-APIKEY") == testKey }},
		{profile: "binance", scheme: "key-only-read", requests: []wire.Request{getRequest("api.binance.com/api/v3/historicalTrades?symbol=BTCUSDT")},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("X-MBX-APIKEY") == testKey }},
		// Binance signs the query and the body, without a separator between them.
		{profile: "binance", scheme: "rest-hmac", requests: binance, verify: verifyBinance(func(message, signature string, _ privateKeys) bool {
			return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
		})},
		{profile: "binance", scheme: "rest-ed25519", field: "ed25519_key", requests: binance, verify: verifyBinance(verifyEd25519)},
		{profile: "binance", scheme: "rest-rsa", field: "rsa_key", requests: binance, verify: verifyBinance(verifyRSA)},
		// In WebSocket messages, Binance signs the sorted params, but not the method (web-socket-api.md "Request security").
		{profile: "binance", scheme: "ws-hmac", requests: binanceWS, verify: verifyBinanceWebSocket(func(message, signature string, _ privateKeys) bool {
			return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
		})},
		{profile: "binance", scheme: "ws-ed25519", field: "ed25519_key", requests: binanceWS, verify: verifyBinanceWebSocket(verifyEd25519)},
		{profile: "binance", scheme: "ws-rsa", field: "rsa_key", requests: binanceWS, verify: verifyBinanceWebSocket(verifyRSA)},
		// Bitfinex signs "/api" + path + nonce + body, and accepts only POST (docs.bitfinex.com/docs/rest-auth). For the login to
		// the WebSocket (docs/ws-auth), the client sends the signed text as authPayload. The documentation does not say that this
		// text must be "AUTH" with the nonce. So anyone who has a signed request may be able to log in, and then make any request.
		{profile: "bitfinex", scheme: "v2", requests: []wire.Request{withHeader(postRequest("api.bitfinex.com/v2/auth/w/order/submit", "json", `{"type":"EXCHANGE LIMIT","symbol":"tBTCUSD","price":"1","amount":"1"}`), "bfx-nonce", nonce)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				accepts := func(s receivedRequest) bool {
					return s.method == "POST" && s.get("bfx-signature") == hex.EncodeToString(computeHMAC(sha512.New384, testSecret, "/api"+s.path+s.get("bfx-nonce")+s.body))
				}
				return accepts(s) || accepts(*s.original)
			}},
		// Bitget signs timestamp + METHOD + path + "?" + query + body (www.bitget.com/api-doc/common/signature).
		{profile: "bitget", scheme: "v2", requests: []wire.Request{getRequest("api.bitget.com/api/v2/spot/account/assets?coin=BTC"), postRequest("api.bitget.com/api/v2/spot/trade/place-order", "json", `{"symbol":"BTCUSDT","side":"buy","orderType":"limit","force":"gtc","price":"1","size":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("ACCESS-SIGN") == b64(computeHMAC(sha256.New, testSecret, s.get("ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			}},
		// Bitstamp's signature is described at www.bitstamp.net/api/#section/Authentication.
		{profile: "bitstamp", scheme: "v2", requests: []wire.Request{postRequest("www.bitstamp.net/api/v2/buy/btcusd/", "form", "amount=1&price=1"), postRequest("www.bitstamp.net/api/v2/balance/", "", "")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				message := s.get("X-Auth") + s.method + s.host + s.path + s.query + s.get("Content-Type") + s.get("X-Auth-Nonce") + s.get("X-Auth-Timestamp") + "v2" + s.body
				return s.get("X-Auth-Signature") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
			}},
		// Bitvavo signs timestamp + method + URL + body (docs.bitvavo.com).
		{profile: "bitvavo", scheme: "v2", requests: []wire.Request{getRequest("api.bitvavo.com/v2/balance?symbol=BTC"), postRequest("api.bitvavo.com/v2/order", "json", `{"market":"BTC-EUR","side":"buy","orderType":"limit","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("BITVAVO-ACCESS-SIGNATURE") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.get("BITVAVO-ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			}},
		// Bybit signs timestamp + key + recv_window + the query of a GET or the body of a POST (bybit-exchange.github.io/docs/v5/guide).
		{profile: "bybit", scheme: "v5", requests: bybit, verify: verifyBybit(func(message, signature string, _ privateKeys) bool {
			return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
		})},
		{profile: "bybit", scheme: "v5-rsa", field: "rsa_key", requests: bybit, verify: verifyBybit(verifyRSA)},
		// Bybit's older interfaces sign all parameters of query and body, sorted by name.
		{profile: "bybit", scheme: "sorted-params", requests: []wire.Request{getRequest("api.bybit.com/v2/private/wallet/fund/records?coin=BTC"), postRequest("api.bybit.com/spot/v3/private/order", "form", "symbol=BTCUSDT&side=BUY&type=LIMIT&quantity=1&price=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				params, signature := removeParam(strings.Trim(s.query+"&"+s.bodyAsRead(), "&"), "sign")
				return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, sortParams(params)))
			}},
		// Some of them read the parameters from a JSON body.
		{profile: "bybit", scheme: "sorted-json", requests: []wire.Request{postRequest("api.bybit.com/asset/v3/private/transfer/inter-transfer", "json", `{"transferId":"1","coin":"BTC","amount":"1","fromAccountType":"SPOT","toAccountType":"CONTRACT"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				members := map[string]any{}
				if json.Unmarshal([]byte(s.bodyAsRead()), &members) != nil {
					return false
				}
				var pairs []string
				for name, value := range members {
					if name != "sign" {
						pairs = append(pairs, fmt.Sprintf("%s=%v", name, value))
					}
				}
				return members["sign"] == hex.EncodeToString(computeHMAC(sha256.New, testSecret, sortParams(strings.Join(pairs, "&"))))
			}},
		// Coinbase requires a JWT whose claim uri is "METHOD host/path"
		// (docs.cdp.coinbase.com/get-started/authentication/jwt-authentication).
		{profile: "coinbase", scheme: "es256", field: "ec_key", requests: coinbaseRequests(), verify: func(s receivedRequest, k privateKeys) bool {
			claims, input, signature := jwt(s)
			sum := sha256.Sum256([]byte(input))
			return len(signature) == 64 && ecdsa.Verify(&k.p256.PublicKey, sum[:], new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])) &&
				claims["uri"] == s.method+" "+s.host+s.path
		}},
		{profile: "coinbase", scheme: "eddsa", field: "ed25519_seed", requests: coinbaseRequests(), verify: func(s receivedRequest, k privateKeys) bool {
			claims, input, signature := jwt(s)
			uris, _ := claims["uris"].([]any)
			return ed25519.Verify(k.ed25519.Public().(ed25519.PublicKey), []byte(input), signature) && slices.Contains(uris, any(s.method+" "+s.host+s.path))
		}},
		// Coinbase Exchange signs timestamp + method + requestPath + body (docs.cdp.coinbase.com/exchange/rest-api/authentication).
		{profile: "coinbase-exchange", scheme: "rest", requests: []wire.Request{getRequest("api.exchange.coinbase.com/orders?status=open"), postRequest("api.exchange.coinbase.com/orders", "json", `{"product_id":"BTC-USD","side":"buy","type":"limit","size":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				key, _ := base64.StdEncoding.DecodeString(testSecret)
				return s.get("CB-ACCESS-SIGN") == b64(computeHMAC(sha256.New, string(key), s.get("CB-ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			}},
		// CoinEx signs method + request_path + body + timestamp (docs.coinex.com/api/v2/authorization). The secret is appended, as ccxt
		// does.
		{profile: "coinex", scheme: "v2", requests: []wire.Request{getRequest("api.coinex.com/v2/spot/pending-order?market=BTCUSDT"), postRequest("api.coinex.com/v2/spot/order", "json", `{"market":"BTCUSDT","market_type":"SPOT","side":"buy","type":"limit","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				sum := sha256.Sum256([]byte(s.method + s.target() + s.bodyAsRead() + s.get("X-COINEX-TIMESTAMP") + testSecret))
				return s.get("X-COINEX-SIGN") == hex.EncodeToString(sum[:])
			}},
		// CoinEx v1 signs the query of a GET or the body of a POST, and the secret (docs.coinex.com/api/v1/futures).
		{profile: "coinex", scheme: "perpetual-v1", requests: []wire.Request{postRequest("api.coinex.com/perpetual/v1/market/adjust_leverage", "form", "market=BTCUSDT&leverage=3&position_type=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				params := s.body
				if s.method == "GET" {
					params = s.query
				}
				sum := sha256.Sum256([]byte(sortParams(params) + "&secret_key=" + testSecret))
				return s.get("Authorization") == hex.EncodeToString(sum[:])
			}},
		// Crypto.com signs method + id + api_key + params + nonce of the body (exchange-docs.crypto.com/exchange/v1/rest-ws/index.html).
		{profile: "cryptocom", scheme: "v1", requests: []wire.Request{postRequest("api.crypto.com/exchange/v1/private/create-order", "json", `{"id":"1","method":"private/create-order","params":{"instrument_name":"BTC_USD","price":"1","quantity":"1","side":"BUY","type":"LIMIT"}}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				m := parseObject(s.body)
				params, _ := m["params"].(map[string]any)
				message := fmt.Sprint(m["method"], m["id"], m["api_key"])
				for _, name := range slices.Sorted(mapKeys(params)) {
					message += name + fmt.Sprint(params[name])
				}
				return s.method == "POST" && m["sig"] == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message+fmt.Sprint(m["nonce"])))
			}},
		// Deribit signs timestamp \n nonce \n METHOD \n uri \n body \n (docs.deribit.com/articles/authentication). The login (public/auth
		// with client_signature) accepts a signature of timestamp \n nonce \n data, where the client chooses data. So anyone who has a
		// signed request can use its signature to log in, and then make any request.
		{profile: "deribit", scheme: "deri-hmac-sha256", requests: []wire.Request{getRequest("www.deribit.com/api/v2/private/buy?instrument_name=BTC-PERPETUAL&amount=10&type=limit&price=1"), getRequest("www.deribit.com/api/v2/private/get_positions?currency=BTC")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				part := func(name string) string {
					_, v, _ := strings.Cut(s.get("Authorization"), name+"=")
					v, _, _ = strings.Cut(v, ",")
					return v
				}
				accepts := func(s receivedRequest) bool {
					return part("sig") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, part("ts")+"\n"+part("nonce")+"\n"+s.method+"\n"+s.target()+"\n"+s.bodyAsRead()+"\n"))
				}
				return accepts(s) || accepts(*s.original)
			}},
		// Gate signs METHOD \n path \n decoded query \n hex(SHA512(body)) \n timestamp (www.gate.io/docs/developers/apiv4/#authentication).
		{profile: "gate", scheme: "v4", requests: []wire.Request{getRequest("api.gateio.ws/api/v4/spot/orders?currency_pair=BTC_USDT&status=open"), postRequest("api.gateio.ws/api/v4/spot/orders", "json", `{"currency_pair":"BTC_USDT","side":"buy","type":"limit","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				query, _ := url.PathUnescape(s.query)
				body := sha512.Sum512([]byte(s.bodyAsRead()))
				return s.get("SIGN") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, strings.Join([]string{s.method, s.path, query, hex.EncodeToString(body[:]), s.get("Timestamp")}, "\n")))
			}},
		// HitBTC signs method + path with query + body + timestamp (api.hitbtc.com/#hs256).
		{profile: "hitbtc", scheme: "hs256", requests: []wire.Request{getRequest("api.hitbtc.com/api/3/spot/order?symbol=BTCUSDT"), postRequest("api.hitbtc.com/api/3/spot/order", "json", `{"symbol":"BTCUSDT","side":"buy","type":"limit","quantity":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				token, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(s.get("Authorization"), "HS256 "))
				parts := strings.Split(string(token), ":")
				return len(parts) == 3 && parts[1] == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.method+s.target()+s.bodyAsRead()+parts[2]))
			}},
		// HTX signs METHOD \n host \n path \n sorted query (www.htx.com/en-us/opend/newApiPages).
		{profile: "htx", scheme: "v2", requests: []wire.Request{getRequest("api.huobi.pro/v1/order/openOrders?symbol=btcusdt"), postRequest("api.huobi.pro/v1/order/orders/place", "json", `{"account-id":"1","symbol":"btcusdt","type":"buy-limit","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				params, signature := removeParam(s.query, "Signature")
				signature, _ = url.QueryUnescape(signature)
				return signature == b64(computeHMAC(sha256.New, testSecret, s.method+"\n"+s.host+"\n"+s.path+"\n"+sortParams(params)))
			}},
		// Kraken Futures signs SHA256(all parameters + nonce + path) (docs.kraken.com/api/docs/guides/futures-rest).
		{profile: "kraken-futures", scheme: "v3", requests: []wire.Request{getRequest("futures.kraken.com/derivatives/api/v3/fills?lastFillTime=1"), postRequest("futures.kraken.com/derivatives/api/v3/sendorder", "form", "orderType=lmt&symbol=PF_XBTUSD&side=buy&size=1&limitPrice=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				key, _ := base64.StdEncoding.DecodeString(testSecret)
				sum := sha256.Sum256([]byte(s.query + s.body + s.get("Nonce") + strings.TrimPrefix(s.path, "/derivatives")))
				return s.get("Authent") == b64(computeHMAC(sha512.New, string(key), string(sum[:])))
			}},
		// Kraken signs path + SHA256(nonce + body) (docs.kraken.com/api/docs/guides/spot-rest-auth).
		{profile: "kraken", scheme: "spot", requests: []wire.Request{postRequest("api.kraken.com/0/private/AddOrder", "form", "nonce="+nonce+"&ordertype=limit&type=buy&volume=1&pair=XBTUSD&price=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				key, _ := base64.StdEncoding.DecodeString(testSecret)
				form, err := url.ParseQuery(s.body)
				sum := sha256.Sum256([]byte(form.Get("nonce") + s.body))
				return err == nil && s.method == "POST" && s.get("API-Sign") == b64(computeHMAC(sha512.New, string(key), s.path+string(sum[:])))
			}},
		{profile: "kraken", scheme: "spot-json", requests: []wire.Request{postRequest("api.kraken.com/0/private/CancelOrderBatch", "json", `{"nonce":"`+nonce+`","orders":["O1","O2"]}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				key, _ := base64.StdEncoding.DecodeString(testSecret)
				sum := sha256.Sum256([]byte(fmt.Sprint(parseObject(s.body)["nonce"]) + s.body))
				return s.method == "POST" && s.get("API-Sign") == b64(computeHMAC(sha512.New, string(key), s.path+string(sum[:])))
			}},
		// KuCoin signs timestamp + method + path with query + body (www.kucoin.com/docs-new/authentication).
		{profile: "kucoin", scheme: "plain", requests: kucoin, verify: verifyKuCoin},
		{profile: "kucoin", scheme: "partner", requests: partner, verify: verifyKuCoin},
		// MEXC signs query + body (mexcdevelop.github.io/apidocs/spot_v3_en).
		{profile: "mexc", scheme: "v3", requests: []wire.Request{getRequest("api.mexc.com/api/v3/account?recvWindow=5000"), postRequest("api.mexc.com/api/v3/order?symbol=BTCUSDT&side=BUY&type=LIMIT&quantity=1&price=1", "", "")},
			verify: verifyBinance(func(message, signature string, _ privateKeys) bool {
				return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
			})},
		// The requests of MEXC's brokers have a body that is not signed. ccxt makes them so; the documentation does not say it.
		{profile: "mexc", scheme: "broker", requests: []wire.Request{postRequest("api.mexc.com/api/v3/broker/sub-account/universalTransfer", "json", `{"asset":"BTC","amount":"1","fromAccountType":"SPOT","toAccountType":"SPOT"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				params, signature := removeParam(s.query, "signature")
				return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, params))
			}},
		// MEXC v2 signs key + time + the body of a POST or the sorted query (mexcdevelop.github.io/apidocs/spot_v2_en).
		{profile: "mexc", scheme: "v2", requests: []wire.Request{getRequest("www.mexc.com/open/api/v2/order/list?states=NEW&symbol=BTC_USDT&trade_type=BID")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				payload := s.body
				if s.method != "POST" {
					payload = sortParams(s.query)
				}
				return s.get("Signature") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, testKey+s.get("Request-Time")+payload))
			}},
		// OKX signs timestamp + method + requestPath + body (www.okx.com/docs-v5/en/#overview-rest-authentication).
		{profile: "okx", scheme: "v5", requests: []wire.Request{getRequest("www.okx.com/api/v5/account/balance?ccy=BTC"), postRequest("www.okx.com/api/v5/trade/order", "json", `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"limit","px":"1","sz":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("OK-ACCESS-SIGN") == b64(computeHMAC(sha256.New, testSecret, s.get("OK-ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			}},
		// WhiteBIT signs the body in base64, and accepts only POST (docs.whitebit.com/private/http-auth). The documentation does not
		// say that the path in the body must match the request's path.
		{profile: "whitebit", scheme: "payload", requests: []wire.Request{postRequest("whitebit.com/api/v4/order/new", "json", `{"market":"BTC_USDT","side":"buy","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				payload := s.get("X-TXC-PAYLOAD")
				return s.method == "POST" && payload == b64([]byte(s.body)) && s.get("X-TXC-SIGNATURE") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, payload))
			}},
	}
}

var nonce = strconv.FormatInt(testTime().UnixMilli(), 10)

func mapKeys(m map[string]any) func(func(string) bool) {
	return func(yield func(string) bool) {
		for name := range m {
			if !yield(name) {
				return
			}
		}
	}
}

func withHeader(r wire.Request, name, value string) wire.Request {
	r.Header.Set(name, value)
	return r
}

// verifyBinance returns a function that verifies a signed request as Binance does, using verify for the signature itself.
func verifyBinance(verify func(message, signature string, k privateKeys) bool) func(receivedRequest, privateKeys) bool {
	return func(s receivedRequest, k privateKeys) bool {
		query, first := removeParam(s.query, "signature")
		body, second := removeParam(s.bodyAsRead(), "signature")
		signature, err := url.QueryUnescape(first + second)
		return err == nil && verify(query+body, signature, k)
	}
}

// verifyBinanceWebSocket is verifyBinance for messages of the WebSocket API.
func verifyBinanceWebSocket(verify func(message, signature string, k privateKeys) bool) func(receivedRequest, privateKeys) bool {
	return func(s receivedRequest, k privateKeys) bool {
		params, _ := parseObject(s.body)["params"].(map[string]any)
		var pairs []string
		for name, value := range params {
			if name != "signature" {
				pairs = append(pairs, name+"="+fmt.Sprint(value))
			}
		}
		slices.Sort(pairs)
		return verify(strings.Join(pairs, "&"), fmt.Sprint(params["signature"]), k)
	}
}

func verifyEd25519(message, signature string, k privateKeys) bool {
	b, err := base64.StdEncoding.DecodeString(signature)
	return err == nil && ed25519.Verify(k.ed25519.Public().(ed25519.PublicKey), []byte(message), b)
}

func verifyRSA(message, signature string, k privateKeys) bool {
	b, err := base64.StdEncoding.DecodeString(signature)
	sum := sha256.Sum256([]byte(message))
	return err == nil && rsa.VerifyPKCS1v15(&k.rsa.PublicKey, crypto.SHA256, sum[:], b) == nil
}

func verifyBybit(verify func(message, signature string, k privateKeys) bool) func(receivedRequest, privateKeys) bool {
	return func(s receivedRequest, k privateKeys) bool {
		payload := s.body
		if s.method == "GET" {
			payload = s.query
		}
		return verify(s.get("X-BAPI-TIMESTAMP")+testKey+s.get("X-BAPI-RECV-WINDOW")+payload, s.get("X-BAPI-SIGN"), k)
	}
}

func verifyKuCoin(s receivedRequest, _ privateKeys) bool {
	return s.get("KC-API-SIGN") == b64(computeHMAC(sha256.New, testSecret, s.get("KC-API-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
}

func coinbaseRequests() []wire.Request {
	return []wire.Request{getRequest("api.coinbase.com/api/v3/brokerage/orders/historical/batch?limit=1"), postRequest("api.coinbase.com/api/v3/brokerage/orders", "json",
		`{"client_order_id":"1","product_id":"BTC-USD","side":"BUY","order_configuration":{"limit_limit_gtc":{"base_size":"1","limit_price":"1"}}}`)}
}

func jwt(s receivedRequest) (claims map[string]any, input string, signature []byte) {
	token := strings.TrimPrefix(s.get("Authorization"), "Bearer ")
	before, after, ok := strings.CutLast(token, ".")
	if !ok {
		return nil, "", nil
	}
	signature, _ = base64.RawURLEncoding.DecodeString(after)
	_, middle, _ := strings.Cut(before, ".")
	text, _ := base64.RawURLEncoding.DecodeString(middle)
	return parseObject(string(text)), before, signature
}
