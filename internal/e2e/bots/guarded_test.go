package bots_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/risk"
	"warder/internal/slicesx"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// withBotAt runs a test with a new bot at an exchange of testdata/twin/roundtrips.yaml.
func withBotAt(t *testing.T, exchange string, test func(*testing.T, *anyBot)) {
	profiles, err := catalog.Builtin()
	must(t, err)
	p, err := profiles.Get(exchange)
	must(t, err)
	memnet.TestAt(t, noon, func(t *testing.T) {
		b, err := startAnyExchanges(t).addBot(p)
		must(t, err)
		test(t, b)
	})
}

func (b *anyBot) mustSend(want gateway.Outcome, form *wireForm, side string, qty int) {
	b.t.Helper()
	if err := b.expect(want, form, side, qty); err != nil {
		b.t.Fatalf("%s %d, want %s: %v", side, qty, want, err)
	}
}

func TestAccountIsTheBudgetAtAGuardedExchange(t *testing.T) {
	t.Parallel()
	withBotAt(t, "bitstamp", func(t *testing.T, b *anyBot) {
		u := b.user
		const add = "bot add euro --out DIR/a --exchange bitstamp --symbols BTC/EUR --budget 1000" + keyFlags
		u.refuse(add+" --lowest-price 25000", "add --dedicated-account", "has no subaccounts")
		u.refuse("credential show euro", "NOT_FOUND")
		firstLine, _, _ := strings.Cut(u.run(add+" --dedicated-account", "all of this account", "and debts"), "\n")
		wantTexts(t, firstLine, "the account is the budget")
		u.run("bot check euro", "has passed")
		u.run("bot add second --out DIR/b --credential euro --symbols BTC/EUR --budget 100", "the account is the budget")
		u.run("limit set euro --dedicated-account=false --max-order-value 500 --yes", "sales count as entries")
		u.refuse("bot add third --out DIR/c --credential euro --symbols BTC/EUR --budget 100", "limit set trading/euro --dedicated-account")
		u.refuse("bot check euro", "cannot sell BTC/EUR", "--dedicated-account")

		b.mustSend(gateway.Answered, b.Order, engine.Buy, 1000)
		u.run("limit set bitstamp --max-order-value 500 --value-per-day 700", "!sales count as entries")
		b.mustSend(gateway.Refused, b.Order, engine.Buy, 6)
		b.mustSend(gateway.Refused, b.Market, engine.Buy, 1) // it has no known value
		b.mustSend(gateway.Refused, b.Amend, engine.Buy, 1)
		b.mustSend(gateway.Answered, b.Order, engine.Buy, 5)
		b.mustSend(gateway.Refused, b.Order, engine.Buy, 5)
		b.mustSend(gateway.Answered, b.Order, engine.Sell, 5000)

		u.run("halt --credential bitstamp --reduce-only --reason news", "sales of any size pass", "!also exits")
		b.mustSend(gateway.Refused, b.Order, engine.Buy, 1)
		b.mustSend(gateway.Answered, b.Order, engine.Sell, 5000)
		b.mustSend(gateway.Refused, &wireForm{At: b.Order.At, Body: b.Order.Body + "&margin_mode=CROSS"}, engine.Sell, 1)
		b.mustSend(gateway.Refused, &wireForm{At: strings.Replace(b.Order.At, "solusd", "btcusd", 1), Body: b.Order.Body}, engine.Sell, 1)
		u.run("halt trading/bitstamp --reason news")
		b.mustSend(gateway.Refused, b.Order, engine.Sell, 1)
	})
}

// These exchanges write a contract like its spot pair, or decide by a parameter whether an order borrows.
//
//suite:slow
func TestGuardedSpotBotTradesNoOtherMarket(t *testing.T) {
	t.Parallel()
	for exchange, other := range quick(t, map[string]wireForm{
		"phemex": {
			At:   "POST https://api.phemex.com/g-orders",
			Body: `{"symbol":"SOLUSDT","side":"Sell","ordType":"Limit","orderQtyRq":"1","priceRp":"100"}`,
		},
		"coinex": {
			At:   "POST https://api.coinex.com/v2/futures/order",
			Body: `{"amount":"1","market":"SOLUSDT","market_type":"FUTURES","price":"100","side":"sell","type":"limit"}`,
		},
		"bitfinex": {
			At: "POST https://api.bitfinex.com/v2/auth/w/order/submit", Headers: map[string]string{"bfx-nonce": "$ms"},
			Body: `{"symbol":"tSOLUSD","amount":"-1","price":"100","type":"LIMIT"}`,
		},
		"hitbtc": {
			At:   "POST https://api.hitbtc.com/api/3/margin/order",
			Body: `{"type":"limit","side":"sell","quantity":"1","symbol":"SOLUSDT","price":"100"}`,
		},
	}, "phemex") {
		t.Run(exchange, func(t *testing.T) {
			withBotAt(t, exchange, func(t *testing.T, b *anyBot) {
				b.mustSend(gateway.Answered, b.Order, engine.Buy, 1)
				wantTexts(t, fmt.Sprint(b.expect(gateway.Answered, &other, engine.Sell, 1)), "is not allowed, only spot")
			})
		})
	}
}

// The bot calls each endpoint that moves money.
//
//suite:slow
func TestGuardedBotCanNeitherWithdrawNorTransfer(t *testing.T) {
	t.Parallel()
	guarded := slices.DeleteFunc(withRoundTrips(t), func(p *broker.Profile) bool { return !risk.IsGuarded(p) })
	memnet.TestAt(t, noon, func(t *testing.T) {
		f := startAnyExchanges(t)
		for _, p := range sample(t, guarded) {
			b, err := f.addBot(p)
			must(t, err)
			b.mustSend(gateway.Answered, b.Order, engine.Buy, 1)
			before := f.received.Load()
			for _, e := range p.Endpoints {
				isDenied := func(r wire.Request) bool {
					_, body, _ := b.send(r) // some forms cannot be signed
					return strings.Contains(body, "no policy permits")
				}
				movesMoney := e.Class == broker.ClassWithdraw || e.Class == broker.ClassTransfer
				if movesMoney && !slices.ContainsFunc(requestsFor(p, &e), isDenied) {
					t.Errorf("%s: no policy has denied %v %v", p.Name, e.Paths, e.RPCMethods)
				}
			}
			if f.received.Load() != before {
				t.Errorf("%s has got a request that moves money", p.Name)
			}
		}
	})
}

// requestsFor returns requests for an endpoint in the usual encodings, with only what signing may need.
func requestsFor(p *broker.Profile, e *broker.Endpoint) (requests []wire.Request) {
	now := fmt.Sprint(time.Now().UnixMilli())
	paths := append(slicesx.Map(e.Paths, wire.PathPattern.String), "/")
	path, method := strings.NewReplacer("**", "btc", "*", "btc").Replace(paths[0]), append(e.Methods, http.MethodPost)[0]
	_, inPath, _ := strings.Cut(path, "/v1/")
	for _, host := range slices.Concat(e.Hosts, p.Hosts) {
		for _, params := range []map[string]string{
			{}, {"nonce": now}, {"timestamp": now}, {"tapi_nonce": now}, {"endpoint": path}, {"nonce": now, "method": inPath},
			{"api_key": "any"},
		} {
			if len(e.RPCMethods) > 0 {
				params[strings.TrimPrefix(p.RPCMethod, "/")] = e.RPCMethods[0]
			}
			form := url.Values{}
			for name, value := range params {
				form.Set(name, value)
			}
			object, _ := json.Marshal(params) // it has only texts
			at, headers := method+" https://"+host+path, map[string]string{"bfx-nonce": now, "Api-Nonce": now}
			for _, f := range []wireForm{{At: at + "?" + form.Encode()}, {At: at, Body: form.Encode()}, {At: at, Body: string(object)}} {
				f.Headers = headers
				requests = append(requests, f.request(engine.Sell, nil))
			}
		}
	}
	return requests
}

// limitOf090 has the members of the record that "warder bot add --budget 1000" of release 0.9.0 stored at a guarded exchange.
const limitOf090 = `{"credential":{"namespace":"trading","name":%q},"symbols":[%q],%s"max_value":"1000","rates":{"value-per-day":"1000"},
	"knows_effects":true,"sell_in_doubt":true,"count_fills":true,"without_quorum":3600000000000}`

// storeLimitOf090 replaces the bot's limit. No request can store such a limit any more.
func (b *anyBot) storeLimitOf090(settings string) {
	record := fmt.Sprintf(limitOf090, b.profile.Name, b.Symbol, settings)
	must(b.t, b.exchanges.core.Load().DB.Update(b.t.Context(), func(tx *kv.Tx) error {
		tx.Put(kv.K("trading-limit", namespace, b.profile.Name, "all"), []byte(record))
		return nil
	}))
	time.Sleep(time.Second)
}

// holdAt090 puts the cluster into the state before "warder upgrade finish".
func (f *anyExchanges) holdAt090() {
	state := upgrade.State{}
	must(f.t, f.core.Load().DB.Update(f.t.Context(), func(tx *kv.Tx) error {
		if _, err := kvjson.Find(tx, upgrade.StateKey(), &state); err != nil {
			return err
		}
		state.Features = slices.DeleteFunc(state.Features, func(f version.Feature) bool { return f.Name == version.Release0100 })
		state.Hold = "0.9.0"
		return kvjson.Put(tx, upgrade.StateKey(), state)
	}))
}

var printedStep = regexp.MustCompile("`warder (limit set [^`]+)`")

//suite:slow
func TestLimitOfRelease090KeepsItsCreditUntilTheStep(t *testing.T) {
	t.Parallel()
	for exchange, c := range quick(t, map[string]struct {
		settings string
		most     int // that a bot which has bought six coins can sell in a day, as "bot show" of 0.9.0 has it
	}{
		"bitstamp":          {`"by_symbol":{"solusd":{"lowest_price":"50"}},`, purchasedCoins + 20},
		"coinbase-exchange": {`"max_price_deviation":"5",`, purchasedCoins + 10 + 4},
	}, "bitstamp") {
		t.Run(exchange, func(t *testing.T) {
			withBotAt(t, exchange, func(t *testing.T, b *anyBot) {
				u, receivers := b.user, stubreceiver.New(t)
				b.exchanges.holdAt090()
				b.storeLimitOf090(c.settings)
				u.run("export DIR/old trading")
				b.mustSend(gateway.Refused, b.Order, engine.Sell, 11)
				b.mustSend(gateway.Answered, b.Order, engine.Buy, purchasedCoins)
				u.run("limit set " + exchange + " --orders-per-day 500") // an unrelated change keeps the credit
				sold := 0
				for sold <= c.most && b.expect(gateway.Answered, b.Order, engine.Sell, 1) == nil {
					sold++
				}
				if sold < purchasedCoins || sold > c.most {
					t.Errorf("the bot has sold %d coins, want %d to %d", sold, purchasedCoins, c.most)
				}

				step := printedStep.FindStringSubmatch(u.run("status", "warder upgrade finish"))[1]
				u.refuse(step+" --yes", "needs the feature release-0.10.0")
				u.run("upgrade finish --yes")
				u.run("upgrade check", step, "!warder upgrade finish`")
				maps.Copy(u.env, receivers.Fields("slack"))
				u.run("credential put pager --profile static --field url=env:url --field ca=env:ca")
				u.run("notify add pager --type slack")
				if time.Sleep(time.Minute); len(receivers.Messages("slack", "--dedicated-account --value-per-day none")) != 1 {
					t.Errorf("the receiver has got %v", receivers.Messages("slack", ""))
				}

				u.run(step+" --yes", "!has no effect")
				u.run("status", "!before 0.10.0")
				u.refuse("apply DIR/old --yes", "credit")
				u.refuse("limit set "+exchange+" --dedicated-account=false --sell-in-doubt --yes", "credit")
				must(t, tradeOrdinarily(b))
			})
		})
	}
}
