package bots_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/alerts/watch/review"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// incidentDelay is the time in which trouble must have its alert.
const incidentDelay = 2 * time.Minute

// foreignOrderDelay is the time in which a foreign order has its alert, also at an exchange with a scarce rate limit.
const foreignOrderDelay = 7 * time.Minute

// withNewBot runs a test in virtual time, with a bot that was added a minute ago. With -short, it was added a round ago.
func withNewBot(t *testing.T, m *twinMarket, test func(*twin)) {
	memnet.TestAt(t, time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC), func(t *testing.T) {
		w := newTwin(t, m)
		w.accepted = map[action]time.Time{}
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		time.Sleep(seedtest.Size(roundTime, time.Minute))
		test(w)
	})
}

func twinMarketNamed(t *testing.T, title string) *twinMarket {
	markets := loadTwinMarkets(t)
	return markets[slices.IndexFunc(markets, func(m *twinMarket) bool { return m.title == title })]
}

// run gives the bot an instruction, and lets it go on for some time.
func (w *twin) run(do instruction, duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); do = hold {
		w.trade(do)
		time.Sleep(4 * roundTime)
	}
}

// wantAlerts checks that there is one alert with each text, and no other.
func (w *twin) wantAlerts(texts ...string) {
	w.t.Helper()
	listed, err := client.Service(w.node.owner, warderv1connect.NewAlertServiceClient).ListAlerts(w.t.Context(), &warderv1.ListAlertsRequest{Namespace: namespace})
	must(w.t, err)
	var got []string
	for _, a := range listed.GetAlerts() {
		got = append(got, a.GetKind()+": "+a.GetSummary())
	}
	isMissing := func(text string) bool {
		return !slices.ContainsFunc(got, func(alert string) bool { return strings.Contains(alert, text) })
	}
	if len(got) != len(texts) || slices.ContainsFunc(texts, isMissing) {
		w.t.Fatalf("got the alerts %q, want %q; the bot's failures are %q", got, texts, w.failures)
	}
}

func TestAStopThatFiresAfterARestartRaisesNoAlert(t *testing.T) {
	longFormOf(t, TestATakeoverDuringARestartIsFoundAlthoughTheBotHasAStop)
	t.Parallel()
	for _, m := range loadTwinMarkets(t) {
		t.Run(m.title, func(t *testing.T) {
			withNewBot(t, m, func(w *twin) {
				w.live(enter, time.Minute)
				w.live(moveStop, 3*time.Minute)
				w.node.stop()
				market, coin := w.stub.Market(), w.instrument.Base
				market.SetAssetPrice(coin, market.AssetPrice(coin)*0.957)
				w.node.start()
				if w.live(hold, foreignOrderDelay); w.amount > 0 {
					w.t.Fatalf("the stop has not fired: %q", w.failures)
				}
				w.wantAlerts()
			})
		})
	}
}

//suite:slow
func TestATakeoverDuringARestartIsFoundAlthoughTheBotHasAStop(t *testing.T) {
	t.Parallel()
	withNewBot(t, twinMarketNamed(t, "binance-spot"), func(w *twin) {
		w.run(enter, time.Minute)
		w.node.stop()
		w.account.Deposit(w.instrument.Wallet, w.instrument.Base, 6)
		w.tradeByHand(w.instrument, engine.Sell, 1.5)
		w.stub.Withdraw("binance", "USDT", 25)
		w.stub.Withdraw("binance", w.instrument.Base, 3.75)
		time.Sleep(time.Hour)
		w.node.start()
		w.run(hold, incidentDelay)
		w.wantAlerts("to sell 1.5 "+w.instrument.Symbol+" (value ", "foreign-transfer: 25 USDT left", "foreign-transfer: 3.75 "+w.instrument.Base+" left")
	})
}

func TestARevokedKeyHasOneAlert(t *testing.T) {
	longFormOf(t, TestRemedies)
	t.Parallel()
	for title, do := range map[string]instruction{"binance-spot": enter, "bybit-futures": hold} {
		t.Run(title, func(t *testing.T) {
			withNewBot(t, twinMarketNamed(t, title), func(w *twin) {
				other, err := stubexchange.NewKey()
				must(w.t, err)
				w.stub.ReplaceKey(other)
				for _, rounds := range []time.Duration{incidentDelay, 4 * review.Interval} {
					for range rounds / (4 * roundTime) {
						w.run(do, 4*roundTime)
					}
					w.wantAlerts("dead-key: The exchange rejects the key in trading/bot")
				}
			})
		})
	}
}

//suite:slow
func TestALiquidationHasOneAlert(t *testing.T) {
	t.Parallel()
	withNewBot(t, twinMarketNamed(t, "binance-futures"), func(w *twin) {
		w.run(enter, 3*time.Minute) // until the first review is over
		w.account.Cancel(engine.Filter{})
		_, err := w.account.Place(engine.Order{Instrument: w.instrument, Side: engine.Sell, Qty: w.amount, ClientID: "autoclose-1"})
		must(w.t, err)
		for _, wait := range []time.Duration{80 * time.Second, foreignOrderDelay} { // the first ends before the next review
			time.Sleep(wait)
			w.wantAlerts("liquidation: The exchange has liquidated")
			if testing.Short() {
				break
			}
		}
	})
}

//suite:slow
func TestTheFirstRefusalByAUsedUpLimitHasAnAlert(t *testing.T) {
	t.Parallel()
	for limit, exit := range map[string]instruction{"value per day": exitAtMarket, "position": hold} {
		t.Run(limit, func(t *testing.T) {
			if exit == exitAtMarket && testing.Short() {
				t.Skip("it takes many orders to use up a turnover")
			}
			withNewBot(t, twinMarketNamed(t, "binance-spot"), func(w *twin) {
				for range 200 {
					if w.twinBot.buy(); len(w.failures) > 0 {
						break
					}
					if exit == exitAtMarket {
						w.sell(w.MarketExit, w.account.Price(w.instrument))
					}
					time.Sleep(roundTime)
				}
				time.Sleep(roundTime)
				w.wantAlerts("has reached a limit")
				w.wantAlerts(limit)
			})
		})
	}
}

//suite:slow
func TestANewBotThatGoesSilentWithAPositionHasOneAlert(t *testing.T) {
	t.Parallel()
	cases := map[string]struct {
		market             string
		last               instruction
		hasAgent, hasReads bool // after the last instruction; the reads are public
		want               []string
	}{
		"the agent dies":      {"binance-futures", hold, false, false, []string{"silence: The agent of workload:trading/bot has not called"}},
		"the bot dies":        {"binance-spot", hold, true, false, []string{"silence: workload:trading/bot has sent no request"}},
		"it reads candles":    {"binance-spot", hold, true, true, nil},
		"it has left in time": {"binance-spot", exitAtMarket, false, false, nil},
	}
	for name, c := range quick(t, cases, "the agent dies", "it reads candles") {
		t.Run(name, func(t *testing.T) {
			withNewBot(t, twinMarketNamed(t, c.market), func(w *twin) {
				report := func(idle time.Duration) {
					_, err := client.Service(w.node.bot, warderv1connect.NewAlertServiceClient).ReportAgent(w.t.Context(),
						&warderv1.ReportAgentRequest{BotIdle: durationpb.New(idle)})
					must(w.t, err)
				}
				for _, do := range []instruction{enter, hold, hold, c.last} {
					report(0)
					w.trade(do)
					time.Sleep(roundTime * 3)
				}
				for idle := roundTime * 3; idle < incidentDelay; idle += 25 * time.Second {
					if c.hasReads {
						report(0)
					} else if c.hasAgent {
						report(idle)
					}
					time.Sleep(min(25*time.Second, incidentDelay-idle))
				}
				w.wantAlerts(c.want...)
			})
		})
	}
}
