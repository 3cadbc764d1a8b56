package review_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/alerts/watch/review"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

var handle = credential.Handle{Namespace: identity.MustName("trading"), Name: identity.MustName("key")}

// fixture is a leader that reviews one account at a simulated exchange.
type fixture struct {
	*review.Reviewer
	*review.Transfers
	t          *testing.T
	db         *kv.DB
	stub       *stubexchange.Server
	books      *engine.Account
	client     account.Client
	account    review.Account
	collector  *detect.Collector
	detector   *detect.Detector
	findings   []detect.Finding
	raiseErr   error
	clockError time.Duration // of the reviews

	mu      sync.Mutex
	answers map[string]string // to the requests whose URLs contain a text; guarded by mu
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// at runs a test in virtual time.
func at(t *testing.T, exchange string, test func(*testing.T, *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, 1, 5, 15, 0, 0, 0, time.UTC))) // profiles take no time of the year 2000
		f := &fixture{t: t, account: review.Account{Credential: handle, KeyStored: time.Now(), Symbols: []string{"BTC/USDT"}}}
		f.db, _ = keystoretest.Open(t)
		key, err := stubexchange.NewKey()
		must(t, err)
		f.stub, err = stubexchange.New(key)
		must(t, err)
		profiles, err := catalog.Builtin()
		must(t, err)
		profile, err := profiles.Get(exchange)
		must(t, err)
		fields, err := profile.DecodeFields(map[string][]byte{"api_key": []byte(key.ID), "secret": []byte(key.Secret)})
		must(t, err)
		f.books = f.stub.Account(exchange)
		f.client = account.Client{Profile: profile, Clock: time.Now, Send: func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
			return f.send(ctx, call, fields)
		}}
		f.changeLeader()
		test(t, f)
	})
}

func (f *fixture) send(ctx context.Context, call broker.LeasedCall, key *secretfield.Fields) (int, []byte, error) {
	signed, err := call.Resign(key, time.Now())
	if err != nil {
		return 0, nil, err
	}
	f.mu.Lock()
	answers := f.answers
	f.mu.Unlock()
	for part, answer := range answers {
		if strings.Contains(signed.URL, part) {
			status, err := strconv.Atoi(answer[:3])
			return status, []byte(answer[4:]), err
		}
	}
	request, err := http.NewRequestWithContext(ctx, signed.Method, signed.URL, bytes.NewReader(signed.Body))
	if err != nil {
		return 0, nil, err
	}
	request.Header = signed.Header
	response, err := f.stub.RoundTrip(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, body, err
}

// answer replaces the exchange's answers, with a status and a body. An empty text ends that.
func (f *fixture) answer(urlPart, text string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.answers = nil; text != "" {
		f.answers = map[string]string{urlPart: text}
	}
}

// changeLeader keeps only the stored records.
func (f *fixture) changeLeader() {
	f.collector, f.detector = detect.NewCollector("n"), detect.New(nil, time.Now(), func(string, string) bool { return false })
	f.Transfers = review.NewTransfers(f.db, time.Now)
	f.Reviewer = review.New(review.Config{
		DB: f.db, Leads: func() bool { return true }, Clock: func() time.Time { return time.Now().Add(f.clockError) }, Collector: f.collector,
		SteadyClock: time.Now,
		Open:        func(context.Context, credential.Handle) (account.Client, error) { return f.client, nil },
		Worth: func(context.Context, credential.Handle, trade.OrderFacts) (money.Amount, error) {
			return money.Amount{}, errors.ErrUnsupported
		},
		CheckReadings: func(context.Context, credential.Handle, account.Client) error { return nil },
		Raise: func(_ context.Context, finding detect.Finding) error {
			if f.raiseErr == nil {
				f.findings = append(f.findings, finding)
			}
			return f.raiseErr
		},
	})
}

// expect waits for the next review. That must have one finding with each text, and no other.
func (f *fixture) expect(texts ...string) []detect.Finding {
	f.t.Helper()
	time.Sleep(review.Interval)
	must(f.t, f.ReviewAll(f.t.Context(), []review.Account{f.account}))
	got := append(f.findings, f.detector.Step(time.Now(), f.collector.Take())...)
	if f.findings = nil; len(got) != len(texts) {
		failures, _ := f.Unreviewed(f.t.Context())
		f.t.Fatalf("got %+v, want %q; the failures are %v", got, texts, failures)
	}
	for i, finding := range got {
		if !strings.Contains(string(finding.Kind)+": "+finding.Summary, texts[i]) || finding.Credential != "trading/key" {
			f.t.Errorf("got %+v, want %q", finding, texts[i])
		}
	}
	return got
}

func (f *fixture) expectProblem(text string) {
	f.t.Helper()
	got, err := f.Unreviewed(f.t.Context())
	if err != nil || (len(got) == 0) != (text == "") || len(got) > 0 && !strings.Contains(got[0].Problem, text) {
		f.t.Fatalf("the unreviewed accounts are %+v, %v; want the problem %q", got, err, text)
	}
}

// buy places an order at the exchange, which a price of 0 fills, and returns its ID.
func (f *fixture) buy(price float64) string {
	f.t.Helper()
	instrument, _ := f.books.Instrument("spot", "BTCUSDT")
	placed, err := f.books.Place(engine.Order{Instrument: instrument, Side: engine.Buy, Qty: 0.001, Price: price})
	must(f.t, err)
	return fmt.Sprint(placed.ID)
}

func (f *fixture) buyThroughWarder() {
	f.collector.Add(&detect.Request{Time: time.Now(), Identity: "workload:trading/bot", Credential: "trading/key", Orders: []detect.Order{{ID: f.buy(0)}}})
}

func TestOnlyForeignOrdersAreFoundAndEachOnce(t *testing.T) {
	at(t, "binance", func(t *testing.T, f *fixture) {
		time.Sleep(review.Interval)
		f.expect("order " + f.buy(0) + " to buy") // before the first review
		for range 190 {
			f.buyThroughWarder()
		}
		f.expect()

		for range 2 { // more than one activity holds
			for range 150 {
				f.buyThroughWarder()
			}
			f.detector.Step(time.Now(), f.collector.Take())
		}
		f.expect("foreign-order: The account of trading/key has the order " + f.buy(0) + " to buy 0.001 BTCUSDT (value ")
		f.expect("order " + f.buy(10) + " to buy")
		for range 6 {
			f.expect()
		}

		id := f.buy(0)
		f.answer("allOrders", "503 busy")
		f.expect()
		f.expect("blind: Warder cannot review")
		time.Sleep(detect.MaxListedAge)
		f.answer("", "")
		f.expect("order " + id + " to buy")
		f.changeLeader()
		f.expect()
		f.expectProblem("")
	})
}

func TestAForeignWithdrawalIsFoundOnceByAnyLeader(t *testing.T) {
	at(t, "binance", func(t *testing.T, f *fixture) {
		f.stub.Withdraw("binance", "BTC", 9)
		time.Sleep(time.Minute)
		f.account.KeyStored = time.Now()
		f.stub.Withdraw("binance", "BTC", 1)
		f.expect("foreign-transfer: 1 BTC left") // before the first review
		f.expect()
		f.stub.Withdraw("binance", "BTC", 2.5)
		f.changeLeader()
		f.expect("foreign-transfer: 2.5 BTC left the account of trading/key")
		f.changeLeader()
		for range 6 {
			f.expect()
		}

		f.stub.Withdraw("binance", "BTC", 3)
		f.stub.Withdraw("binance", "BTC", 3)
		f.raiseErr = errors.New("the leader dies")
		if err := f.ReviewAll(t.Context(), []review.Account{f.account}); !errors.Is(err, f.raiseErr) {
			t.Fatalf("got %v", err)
		}
		f.raiseErr = nil
		f.expect("3 BTC left", "3 BTC left")
	})
}

func TestEachOutflowHasAnAlertWithItsAmount(t *testing.T) {
	at(t, "binance", func(t *testing.T, f *fixture) {
		alerts := watch.New(f.db, time.Now)
		defer alerts.Close()
		f.expect()
		for _, o := range []struct {
			asset  string
			amount float64
		}{{"USDT", 25}, {"BTC", 3.75}, {"BTC", 3.75}} {
			f.stub.Withdraw("binance", o.asset, o.amount)
			want := fmt.Sprint(o.amount, " ", o.asset, " left")
			if raised, err := alerts.Raise(t.Context(), f.expect(want)[0]); raised == nil || !strings.Contains(raised.Summary, want) {
				t.Errorf("got the new alert %+v, %v; want one with %q", raised, err, want)
			}
		}
	})
}

func TestOutflowsAreNotForeignForAnHourAfterATransferThroughWarder(t *testing.T) {
	at(t, "binance", func(t *testing.T, f *fixture) {
		withdrawAfterTransferIn := func(namespace identity.Name) {
			if !f.NoteTransfer(namespace) {
				t.Error("there is nothing to store")
			}
			must(t, f.StoreTransfers(t.Context()))
			if f.NoteTransfer(namespace) {
				t.Error("each transfer needs a write")
			}
			f.changeLeader()
			f.stub.Withdraw("binance", "BTC", 1)
		}
		f.expect()
		withdrawAfterTransferIn(identity.MustName("other"))
		f.expect("foreign-transfer")
		withdrawAfterTransferIn(handle.Namespace)
		f.expect("outflow: 1 BTC left")
		time.Sleep(55 * time.Minute)
		f.stub.Withdraw("binance", "BTC", 2)
		f.expect("outflow: 2 BTC left")
		time.Sleep(5 * time.Minute)
		f.stub.Withdraw("binance", "BTC", 3)
		f.expect("foreign-transfer: 3 BTC left")
	})
}

func TestOutflowsWithoutATimeAreKnownByTheirIDs(t *testing.T) {
	at(t, "alpaca", func(t *testing.T, f *fixture) {
		f.stub.Withdraw("alpaca", "USD", 1)
		f.answer("activities", "503 busy")
		f.expect()
		f.answer("", "")
		f.expect()
		f.stub.Withdraw("alpaca", "USD", 2)
		f.expect("2 USD left")
		time.Sleep(15 * time.Minute)
		f.expect()
		f.expect()
		f.expectProblem("")
	})
}

func TestTooManyOutflowsAreAFailure(t *testing.T) {
	at(t, "binance", func(_ *testing.T, f *fixture) {
		f.expect()
		for range 501 {
			f.stub.Withdraw("binance", "BTC", 0.001)
		}
		f.expect(append(slices.Repeat([]string{"0.001 BTC left"}, 20), "0.48 BTC left")...)
		f.expect("blind: Warder cannot review")
		f.expectProblem("more than 500")
		time.Sleep(10 * time.Minute)
		f.expect("blind: Warder has not reviewed the withdrawals")
		for range 5 {
			f.expect()
		}
		f.expectProblem("")
		f.stub.Withdraw("binance", "BTC", 7)
		f.expect("7 BTC left")
	})
}

func TestAGapOfMoreThanADayIsReported(t *testing.T) {
	at(t, "binance", func(_ *testing.T, f *fixture) {
		f.account.KeyStored, f.clockError = time.Now().Add(-30*time.Hour), -25*time.Hour
		f.expect()
		f.clockError = 0
		f.expect("blind: Warder has not reviewed the ended orders of trading/key from 2027-01-04T14:01:30Z to", "blind: Warder has not reviewed the withdrawals")
		f.expect()
	})
}

func TestALiquidationIsNoForeignOrder(t *testing.T) {
	at(t, "binance", func(t *testing.T, f *fixture) {
		f.expect()
		instrument, _ := f.books.Instrument("um", "BTCUSDT")
		_, err := f.books.Place(engine.Order{Instrument: instrument, Side: engine.Sell, Qty: 0.5, ClientID: "autoclose-1"})
		must(t, err)
		if got := f.expect("liquidation: The exchange has liquidated"); !strings.Contains(got[0].Summary, "to sell 0.5 BTCUSDT") {
			t.Errorf("got %+v", got)
		}
	})
}

func TestANewKeyIsFoundOnce(t *testing.T) {
	at(t, "gate", func(_ *testing.T, f *fixture) {
		const forbidden = `403 {"label":"FORBIDDEN"}`
		f.answer("main_keys", forbidden)
		f.expect()
		f.expect()
		f.expectProblem("")
		f.answer("", "")
		f.expect()
		f.stub.AddKey("gate", "thief")
		f.changeLeader()
		f.expect(`key-change: The account of trading/key has the new API key "thief"; it had 1 before.`)
		f.expect()
		f.answer("main_keys", forbidden)
		f.expect()
		f.expect("blind: Warder cannot review")
		f.expectProblem("read the list of keys")
	})
}

func TestOnlyNewRightsOfTheSameKeyAreFound(t *testing.T) {
	at(t, "binance", func(_ *testing.T, f *fixture) {
		setRights := func(rights string) { f.answer("apiRestrictions", `200 {"enableReading":true`+rights+`}`) }
		setRights(`,"enableFutures":true`)
		f.expect()
		setRights(`,"ipRestrict":true`)
		f.expect()
		setRights(`,"ipRestrict":true,"enableWithdrawals":true`)
		f.expect("key-change: The key in trading/key has new rights at the exchange: it may withdraw")
		f.expect()
		setRights(`,"enableFutures":true`)
		f.expect("it has the permissions futures; it works from these addresses: any.")
		f.account.KeyStored = time.Now()
		setRights(`,"enableWithdrawals":true`)
		f.expect()
	})
}

func TestTwoFailuresInARowAreReported(t *testing.T) {
	at(t, "binance", func(t *testing.T, f *fixture) {
		f.expect()
		f.answer("allOrders", "503 busy")
		f.stub.Withdraw("binance", "BTC", 1)
		f.expect("foreign-transfer")
		f.expectProblem("")
		f.changeLeader()
		f.expect("blind: Warder cannot review")
		f.expectProblem("read the ended orders: ")
		f.answer("", "")
		f.expect()
		f.expectProblem("")

		f.answer("binance.com", `401 {"code":-2015}`)
		f.expect()
		f.expect("dead-key: The exchange rejects the key in trading/key")
		f.expectProblem("-2015")
		must(t, f.ReviewAll(t.Context(), nil))
		f.expectProblem("")
	})
}

// At Binance, the lists for all symbols weigh 160 of the 2,400 that an address may use in a minute.
func TestAccountsTakeTurnsWithCostlyLists(t *testing.T) {
	at(t, "binance", func(t *testing.T, f *fixture) {
		var accounts []review.Account
		for i := range 4 {
			a := f.account
			a.Credential.Name, a.Profile, a.Peers = identity.MustName(fmt.Sprint("key", i)), "binance", 4
			accounts = append(accounts, a)
		}
		for round := 1; round <= 8; round++ {
			must(t, f.ReviewAll(t.Context(), accounts))
			whole := 0
			for _, r := range f.stub.Requests() {
				if r.Path == "/fapi/v1/openOrders" && r.Param("symbol") == "" {
					whole++
				}
			}
			if whole != (round+1)/2 {
				t.Fatalf("%d rounds have read the orders of all symbols %d times", round, whole)
			}
		}
	})
}
