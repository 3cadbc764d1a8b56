//go:build e2e

package bots_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// withBalances runs a test in virtual time for each selected market in which Warder reads balances, with a bot that is not added yet.
func withBalances(t *testing.T, selects func(*twinMarket) bool, test func(*testing.T, *twin)) {
	t.Parallel()
	for _, m := range loadTwinMarkets(t) {
		if len(m.exchange.profile.Account.Balances) > 0 && selects(m) {
			t.Run(m.title, func(t *testing.T) {
				memnet.TestAt(t, noon, func(t *testing.T) {
					test(t, newTwin(t, m))
				})
			})
		}
	}
}

func (w *twin) add(isDedicated bool) {
	w.connectThrough(startVirtualNode(w.t, 1, w.stub), isDedicated)
	time.Sleep(roundTime)
}

// buy buys coins for some dollars, lets Warder read the account, and returns how many the account has gained.
func (w *twin) buy(dollars float64) float64 {
	w.t.Helper()
	before := w.account.Holding(w.instrument)
	w.mustTrade(engine.Buy, w.quantityFor(dollars))
	time.Sleep(time.Minute)
	return w.account.Holding(w.instrument) - before
}

// wantLoss checks the day's loss, and that there is a notice with a text, or none at all.
func (w *twin) wantLoss(least, most float64, notice string) {
	w.t.Helper()
	account, err := w.node.owner.Risk.GetAccount(w.t.Context(),
		&warderv1.GetAccountRequest{Namespace: namespace, Name: "bot", Refresh: true})
	must(w.t, err)
	loss, err := strconv.ParseFloat(account.GetLoss(), 64)
	hasNotice := slices.ContainsFunc(account.GetNotices(), func(text string) bool { return strings.Contains(text, notice) })
	if err != nil || loss < least || loss > most || account.GetRefreshError() != "" || hasNotice != (notice != "") {
		w.t.Fatalf("want a loss from %v to %v and the notice %q, got %v", least, most, notice, account)
	}
}

func TestAccountAfterASaleByHand(t *testing.T) {
	withBalances(t, inSpot, func(t *testing.T, w *twin) {
		w.add(false)
		coins := w.buy(900)
		w.tradeByHand(w.instrument, engine.Sell, roundQuantity(coins*0.9, w.instrument))
		time.Sleep(time.Minute)
		w.movePrice(0.7)
		time.Sleep(time.Minute)
		w.wantLoss(25, 35, "warder limit assign trading/bot")
		w.mustBeRefused(engine.Buy, w.quantityFor(100), "have left the account")
		w.mustTrade(engine.Sell, w.account.Holding(w.instrument))
	})
}

func TestAccountAfterASplit(t *testing.T) {
	for _, ratio := range []float64{10, 1.1, 0.2} {
		t.Run(strconv.FormatFloat(ratio, 'f', -1, 64), func(t *testing.T) {
			withBalances(t, func(m *twinMarket) bool { return m.title == "alpaca-shares" }, func(t *testing.T, w *twin) {
				w.giveCoins(5000)
				w.add(false)
				shares := w.buy(800) * ratio
				w.stub.Market().Split(w.instrument.Base, ratio)
				time.Sleep(3 * time.Minute)
				w.wantLoss(0, 3, "a split has turned")
				w.mustBeRefused(engine.Sell, shares*1.02, "its own coins")
				w.mustTrade(engine.Sell, shares)
				w.buy(500)
			})
		})
	}
}

func TestAccountThatIsDedicated(t *testing.T) {
	withBalances(t, inSpot, func(t *testing.T, w *twin) {
		w.giveCoins(700)
		w.add(true)
		if w.exchange.name == "okx" { // while it lends nothing, Warder leaves the refusal of a sale to the exchange
			w.account.Set("autoLoan", "true")
		}
		w.mustTrade(engine.Sell, w.quantityFor(100))
		time.Sleep(time.Minute)
		w.mustBeRefused(engine.Buy, w.quantityFor(500), "all long positions")
		w.movePrice(0.9)
		time.Sleep(70 * time.Second)
		w.wantLoss(58, 62, "")
		coins := w.account.Holding(w.instrument)
		if !w.exchange.profile.SpotNeedsCoins {
			w.mustBeRefused(engine.Sell, coins*1.02, "its own coins")
		}
		w.mustTrade(engine.Sell, coins)
		time.Sleep(time.Minute)
		w.buy(900)
		w.wantLoss(58, 66, "")
	})
}

func TestAccountWithFeesInAThirdCoin(t *testing.T) {
	withBalances(t, func(m *twinMarket) bool { return m.FeeCoin != "" }, func(t *testing.T, w *twin) {
		w.payFeesInThirdCoin()
		w.add(false)
		w.wantLoss(0, 0, "")
		value := w.instrument.Value(w.buy(900), w.account.Price(w.instrument))
		time.Sleep(time.Minute)
		w.wantLoss(value*engine.FeeRate-0.01, value*engine.FeeRate+0.01, "")
	})
}

func TestAccountAfterADepositInEuros(t *testing.T) {
	withBalances(t, func(m *twinMarket) bool { return m.title == "bybit-futures" }, func(t *testing.T, w *twin) {
		w.listEuros()
		w.add(false)
		w.wantLoss(0, 0, "")
		time.Sleep(roundTime)
		w.account.Deposit(w.instrument.Wallet, "EUR", 100)
		time.Sleep(2 * time.Minute)
		w.wantLoss(-0.01, 0.01, "")
	})
}

func TestAccountAfterADepositWithoutAPriceDuringAFall(t *testing.T) {
	withBalances(t, func(m *twinMarket) bool { return inFutures(m) && at("bybit", "okx")(m) }, func(t *testing.T, w *twin) {
		w.add(false)
		value := w.instrument.Value(w.buy(900), w.account.Price(w.instrument))
		w.stub.Market().SetAssetPrice("ODD", 5) // no market trades it
		w.account.Deposit(w.instrument.Wallet, "ODD", 100)
		w.movePrice(0.5)
		time.Sleep(2 * time.Minute)
		w.wantLoss(value/2, value/2+2, "")
		w.mustBeRefused(engine.Buy, w.quantityFor(100), "daily loss")
	})
}

func TestAccountWithLatePositions(t *testing.T) {
	withBalances(t, inFutures, func(t *testing.T, w *twin) {
		lag := 45 * time.Second
		if slices.Contains([]string{"binance", "gate"}, w.exchange.name) { // their answers state the fill
			lag = 5 * time.Minute
		}
		w.account.SetPositionLag(lag)
		w.add(false)
		w.mustTrade(engine.Buy, w.quantityFor(700))
		for range 6 {
			time.Sleep(lag / 4)
			w.mustBeRefused(engine.Buy, w.quantityFor(700), "all long positions")
		}
		w.mustTrade(engine.Buy, w.quantityFor(200))
	})
}

// rotate gives the credential the simulator's new key.
func (w *twin) rotate(replace func(stubexchange.Key)) {
	var err error
	w.key, err = stubexchange.NewKey()
	must(w.t, err)
	replace(w.key)
	w.account = w.stub.Account(w.exchange.name)
	for name, value := range w.Settings {
		w.account.Set(name, value)
	}
	request := &warderv1.RotateCredentialRequest{Namespace: namespace, Name: "bot"}
	for name, value := range w.keyFields() {
		request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: value})
	}
	_, err = w.node.owner.Credentials.RotateCredential(w.t.Context(), request)
	must(w.t, err)
}

func TestAccountAfterARotation(t *testing.T) {
	withBalances(t, inSpot, func(t *testing.T, w *twin) {
		w.add(false)
		coins := w.buy(900)
		address := w.key.ID
		w.rotate(func(stubexchange.Key) {
			if w.exchange.profile.UsesWallet() { // only the API wallet changes
				w.key.ID = address
			}
			w.stub.RotateKey(w.key)
		})
		w.mustTrade(engine.Sell, coins/2)
		time.Sleep(time.Minute)
		w.wantLoss(0, 5, "")
		w.rotate(w.stub.ReplaceKey)
		w.mustBeRefused(engine.Sell, coins/4, "its own coins")
		w.wantLoss(0, 5, "another account")
	})
}
