package bots_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testnode"
)

// incident is trouble that begins while a new bot holds a position.
type incident struct {
	name       string
	market     string // the default is binance-spot
	needsPeers bool
	prepare    func(*watchedBot)
	plant      func(*watchedBot)
	want       []string // in the one message
}

// TestTwinIncidents plants each incident at a random time in a bot's first minutes. It must have one message within two minutes, and no
// further one in the next five.
func TestTwinIncidents(t *testing.T) {
	longFormOf(t, TestAnUndatedWithdrawalFromANewAccountHasAMessage)
	t.Parallel()
	all := slices.Concat(incidentsAtTheExchange(), incidentsOfTheBot(), incidentsOfTheCluster())
	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			withWatchedBot(t, twinMarketNamed(t, cmp.Or(c.market, "binance-spot")), c.needsPeers, func(b *watchedBot) {
				b.next = enter
				if b.live(time.Second); c.prepare != nil {
					c.prepare(b)
				}
				b.live(90*time.Second + time.Duration(b.random.Int64N(int64(90*time.Second))))
				b.wantMessages()
				deadline := time.Now().Add(incidentDelay)
				c.plant(b)
				for _, duration := range []time.Duration{time.Until(deadline), 5 * time.Minute} {
					b.live(duration)
					b.wantMessages(c.want)
				}
			})
		})
	}
}

func incidentsAtTheExchange() []incident {
	takeCoins := func(b *watchedBot) (half float64) {
		b.account.Cancel(engine.Filter{}) // the stop locks them
		return roundQuantity(b.amount/2, b.instrument)
	}
	return []incident{
		{name: "foreign purchase", want: []string{"alert foreign-order", "to buy 0.05 BTCUSDT (value "}, plant: func(b *watchedBot) {
			b.tradeByHand(b.instrument, engine.Buy, 0.05)
		}},
		{name: "foreign bid", market: "bybit-futures", want: []string{"alert foreign-order", "to buy 0.002 BTCUSDT"}, plant: func(b *watchedBot) {
			_, err := b.account.Place(engine.Order{Instrument: b.instrument, Side: engine.Buy, Qty: 0.002, Price: b.account.Price(b.instrument) / 2})
			must(b.t, err)
		}},
		{name: "foreign sale of the coins", want: []string{"alert foreign-order", "to sell "}, plant: func(b *watchedBot) {
			b.tradeByHand(b.instrument, engine.Sell, takeCoins(b))
		}},
		{name: "withdrawal of the coins", want: []string{"alert foreign-transfer", " BTC left"}, plant: func(b *watchedBot) {
			b.stub.Withdraw("binance", "BTC", takeCoins(b))
		}},
		{name: "conversion of the coins", want: []string{"alert missing-coins", " BTC have left"}, plant: func(b *watchedBot) {
			b.account.SetBalance(b.instrument.Wallet, "BTC", takeCoins(b))
		}},
		{
			name: "purchase in a symbol of no limit", want: []string{"alert missing-coins", " USDT have left"},
			prepare: func(b *watchedBot) { b.account.SetBalance(b.instrument.Wallet, "USDT", 100_000) },
			plant:   func(b *watchedBot) { b.account.SetBalance(b.instrument.Wallet, "USDT", 20_000) },
		},
		{name: "transfer out of futures", market: "binance-futures", want: []string{"alert foreign-transfer", "300 USD left"}, plant: func(b *watchedBot) {
			b.account.Deposit(b.instrument.Wallet, b.instrument.Quote, -300)
		}},
		{name: "withdrawal after a signature", market: "bitget-spot", prepare: (*watchedBot).getSignature, want: []string{"alert outflow", "25 USDT left"}, plant: func(b *watchedBot) {
			b.stub.Withdraw("bitget", "USDT", 25)
		}},
		{name: "order after a signature", market: "bitget-spot", prepare: (*watchedBot).getSignature, want: []string{"alert blind", "cannot tell whether"}, plant: func(b *watchedBot) {
			b.tradeByHand(b.instrument, engine.Buy, 0.05)
		}},
		{name: "new key", market: "gate-spot", want: []string{"alert key-change", `"thief"`}, plant: func(b *watchedBot) { b.stub.AddKey("gate", "thief") }},
		{
			name: "right to withdraw", want: []string{"alert key-change", "it may withdraw"},
			prepare: func(b *watchedBot) { b.account.Set("may_withdraw", "false") }, plant: func(b *watchedBot) { b.account.Set("may_withdraw", "true") },
		},
		{name: "ending key", market: "bybit-spot", want: []string{"the key in trading/spare needs a replacement"}, plant: func(b *watchedBot) {
			b.account.Set("expiredAt", time.Now().Add(5*24*time.Hour).UTC().Format(time.RFC3339))
			defer b.account.Set("expiredAt", "") // the simulator has one key, but that of trading/bot shall not end
			request := &warderv1.PutCredentialRequest{Namespace: namespace, Name: "spare", Profile: "bybit", CheckKey: true}
			for name, value := range b.keyFields() {
				request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: value})
			}
			_, err := b.node.owner.Credentials.PutCredential(b.t.Context(), request)
			must(b.t, err)
		}},
		{name: "revoked key", market: "okx-futures", want: []string{"alert dead-key"}, plant: func(b *watchedBot) {
			other, err := stubexchange.NewKey()
			must(b.t, err)
			b.stub.ReplaceKey(other)
		}},
		{name: "liquidation", market: "binance-futures", want: []string{"alert liquidation"}, plant: func(b *watchedBot) {
			b.account.Cancel(engine.Filter{})
			_, err := b.account.Place(engine.Order{Instrument: b.instrument, Side: engine.Sell, Qty: b.amount, ClientID: "autoclose-1"})
			must(b.t, err)
		}},
		{
			name: "jumping price", want: []string{"alert bad-price", "jumped"}, plant: func(b *watchedBot) { b.movePrice(1.5) },
			prepare: func(b *watchedBot) {
				for range 45 {
					b.movePrice(1.0001)
					b.live(2 * time.Second)
				}
				b.each = func() { b.movePrice(1.0001) }
			},
		},
	}
}

func incidentsOfTheBot() []incident {
	fillPosition := func(b *watchedBot) {
		for range 3 {
			b.mustTrade(engine.Buy, b.quantityFor(stake))
		}
	}
	return []incident{
		{name: "dead agent", market: "binance-futures", want: []string{"alert silence", "The agent of"}, plant: func(b *watchedBot) { b.isDead, b.lacksAgent = true, true }},
		{name: "dead bot", want: []string{"alert silence", "has sent no request"}, plant: func(b *watchedBot) { b.isDead = true }},
		{name: "real key", want: []string{"alert bypass"}, plant: func(b *watchedBot) { b.report(&warderv1.ReportAgentRequest{BypassHost: "api.binance.com"}) }},
		{name: "position limit", prepare: fillPosition, want: []string{"alert blocked-entries", "has reached a limit"}, plant: func(b *watchedBot) {
			b.mustBeRefused(engine.Buy, b.quantityFor(stake), "position")
		}},
		{name: "loss limit", prepare: fillPosition, want: []string{"the daily loss limit is reached"}, plant: func(b *watchedBot) { b.movePrice(0.7) }},
		{name: "refused entries", want: []string{"alert blocked-entries", "All entries"}, plant: func(b *watchedBot) {
			b.each = func() { b.send(b.Entry, b.newOrder(engine.Buy, b.quantityFor(20), 1.5*b.account.Price(b.instrument))) }
		}},
		{name: "sale of the owner's coins", want: []string{"alert refused-exit"}, plant: func(b *watchedBot) {
			b.account.Deposit(b.instrument.Wallet, "BTC", 1)
			b.mustBeRefused(engine.Sell, 0.5, "")
		}},
		{name: "sale in doubt", want: []string{"alert sale-in-doubt"}, plant: func(b *watchedBot) {
			b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected, For: 30 * time.Second})
			b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected, Count: 1})
			b.next = exitAtMarket
		}},
		{name: "stolen lease", want: []string{"alert two-places", "workload:trading/thief"}, plant: func(b *watchedBot) {
			owner := b.node.bot
			b.node.bot = b.thief
			b.checkBalance()
			b.node.bot = owner
		}},
		{name: "decoy", want: []string{"alert decoy"}, plant: func(b *watchedBot) { b.reveal("vault") }, prepare: func(b *watchedBot) {
			b.putSecret("vault", map[string]string{"password": "none"})
			_, err := client.Service(b.node.owner, warderv1connect.NewAlertServiceClient).SetDecoy(b.t.Context(), &warderv1.SetDecoyRequest{Namespace: namespace, Name: "vault", Decoy: true})
			must(b.t, err)
		}},
		{
			name: "search for secrets", want: []string{"alert many-secrets"},
			prepare: func(b *watchedBot) {
				for i := range 100 {
					b.putSecret(fmt.Sprint("secret-", i), map[string]string{"password": "none"})
					time.Sleep(100 * time.Millisecond)
				}
			},
			plant: func(b *watchedBot) {
				for i := range 100 {
					b.reveal(fmt.Sprint("secret-", i))
				}
			},
		},
	}
}

func incidentsOfTheCluster() []incident {
	return []incident{
		{name: "halt", want: []string{"trading is halted", "rumours"}, plant: func(b *watchedBot) {
			_, err := b.node.owner.Risk.HaltTrading(b.t.Context(),
				&warderv1.HaltTradingRequest{Scope: &warderv1.HaltScope{Namespace: namespace}, ReduceOnly: true, Reason: "rumours"})
			must(b.t, err)
		}},
		{name: "node was down", want: []string{"node one was down, and is back"}, plant: func(b *watchedBot) { b.node.stop(); b.node.start() }},
		{name: "no quorum", needsPeers: true, want: []string{"node one has no quorum"}, plant: func(b *watchedBot) {
			b.node.isolate()
			b.node.end(b.node.members[1:]) // each running node would report its own loss
		}},
	}
}

// TestTwinReviews plants a foreign fill and an outflow in each market. Each has its message within two minutes, or the account's
// description says that it does not.
func TestTwinReviews(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("each market takes a second")
	}
	for _, m := range loadTwinMarkets(t) {
		t.Run(m.title, func(t *testing.T) {
			withWatchedBot(t, m, false, func(b *watchedBot) {
				account, err := b.node.owner.Risk.GetAccount(b.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot"})
				must(b.t, err)
				gaps, delay, want := strings.Join(account.GetReviewGaps(), "\n"), incidentDelay, [][]string{}
				if strings.Contains(gaps, "only every 6 minutes") {
					delay = 6*time.Minute + 30*time.Second
				}
				b.live(time.Minute + time.Duration(b.random.Int64N(int64(delay))))
				if b.tradeByHand(b.instrument, engine.Buy, b.quantityFor(300)); !strings.Contains(gaps, "cannot list foreign fills") {
					want = append(want, []string{"alert foreign-order"})
				}
				if !strings.Contains(gaps, "withdrawals or transfers at") && (m.isFutures() || !strings.Contains(gaps, "withdrawals at")) {
					if m.isFutures() {
						b.account.Deposit(b.instrument.Wallet, b.instrument.Quote, -70)
					} else {
						b.stub.Withdraw(m.exchange.name, b.instrument.Quote, 70)
					}
					want = append(want, []string{"alert foreign-transfer", "70 USD"})
				}
				b.live(delay)
				b.wantMessages(want...)
			})
		})
	}
}

// Alpaca lists withdrawals without their time, so Warder finds only those after its first look.
//
//suite:slow
func TestAnUndatedWithdrawalFromANewAccountHasAMessage(t *testing.T) {
	t.Parallel()
	withWatchedBot(t, twinMarketNamed(t, "alpaca-crypto"), false, func(b *watchedBot) {
		b.live(15 * time.Second)
		b.stub.Withdraw("alpaca", "USD", 70)
		b.live(incidentDelay)
		b.wantMessages([]string{"alert foreign-transfer", "70 USD"})
	})
}

//suite:slow
func TestBalancesThatCannotBeReadHaveAMessage(t *testing.T) {
	t.Parallel()
	withWatchedBot(t, twinMarketNamed(t, "binance-spot"), false, func(b *watchedBot) {
		b.next = enter
		b.live(time.Minute)
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "/api/v3/account", Failure: stubexchange.Busy})
		b.live(5 * time.Minute)
		b.wantMessages([]string{"alert blind", "balances: "})
	})
}

// withWatchedBot runs a test in virtual time, with a bot that was just added.
func withWatchedBot(t *testing.T, m *twinMarket, needsPeers bool, test func(*watchedBot)) {
	memnet.TestAt(t, time.Date(2027, 3, 1, 15, 0, 0, 0, time.UTC), func(t *testing.T) {
		b, members := &watchedBot{twin: newTwin(t, m), random: seedtest.Rand(t)}, 1
		if needsPeers {
			members = 3
		}
		b.connectThrough(startVirtualNode(t, members, b.stub), false)
		b.thief = b.node.register(testnode.WorkloadNamed(namespace, "thief")) // later, that would be a message
		b.noteAnswers()
		b.addReceiver()
		b.live(roundTime)
		test(b)
	})
}
