package engine_test

import (
	"errors"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

var (
	spot    = engine.Instrument{Market: "spot", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT"}
	linear  = engine.Instrument{Market: "linear", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT", Kind: engine.Linear, ContractSize: 0.01, Wallet: "linear"}
	inverse = engine.Instrument{Market: "inverse", Symbol: "BTCUSD", Base: "BTC", Quote: "USD", Kind: engine.Inverse, ContractSize: 100, Wallet: "inverse"}
)

// account is a strict account in a market in which BTC costs 50,000.
type account struct {
	*engine.Account
	*engine.Market
	t *testing.T
}

func newAccount(t *testing.T) account {
	market := engine.NewMarket()
	a := market.NewAccount([]engine.Instrument{spot, linear, inverse}, nil)
	a.SetStrict()
	return account{a, market, t}
}

func (a account) place(o engine.Order) engine.Order {
	a.t.Helper()
	placed, err := a.Place(o)
	if err != nil {
		a.t.Fatal(err)
	}
	return placed
}

// wantOrder checks an order's status, filled quantity and average price.
func (a account) wantOrder(id int, want string) {
	a.t.Helper()
	o, _ := a.Find(engine.Filter{ID: id})
	if got := string(o.Status) + " " + engine.Format(o.Filled) + " at " + engine.Format(o.AveragePrice); got != want {
		a.t.Errorf("order %d: got %s, want %s", id, got, want)
	}
}

func (a account) want(what string, got, want float64) {
	a.t.Helper()
	if engine.Format(got) != engine.Format(want) {
		a.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func TestSpotBalancesFollowOrdersAndFees(t *testing.T) {
	a := newAccount(t)
	o := a.place(engine.Order{Instrument: spot, Side: engine.Buy, Qty: 1, Price: 49000})
	a.want("locked", a.Balances("")[1].Locked, 49000)
	if _, err := a.Place(engine.Order{Instrument: spot, Side: engine.Buy, Qty: 1.1}); !errors.Is(err, engine.ErrBalance) {
		t.Errorf("an order above the free balance: got %v", err)
	}
	a.SetAssetPrice("BTC", 40000)
	a.wantOrder(o.ID, "filled 1 at 49000")
	a.want("coins after the fee", a.Balances("")[0].Total, 10.999)
	a.place(engine.Order{Instrument: spot, Side: engine.Buy, Money: 60000, Borrow: true, FeeInQuote: true})
	a.want("borrowed", a.Fills(engine.Filter{})[1].Borrowed, 9000)
	a.want("debt", a.Balances("")[1].Total, -9060)
}

func TestTimesInForce(t *testing.T) {
	a := newAccount(t)
	a.SetFillShare(0.4)
	for timeInForce, want := range map[engine.TimeInForce]string{engine.GTC: "resting 0.04 at 50000", engine.IOC: "expired 0.04 at 50000", engine.FOK: "expired 0 at 0"} {
		a.wantOrder(a.place(engine.Order{Instrument: spot, Side: engine.Buy, Qty: 0.1, Price: 51000, TimeInForce: timeInForce}).ID, want)
	}
	if _, err := a.Place(engine.Order{Instrument: spot, Side: engine.Buy, Qty: 0.1, Price: 51000, TimeInForce: engine.PostOnly}); !errors.Is(err, engine.ErrWouldTake) {
		t.Errorf("a post-only order above the market: got %v", err)
	}
}

func TestStopFiresAtItsTriggerAndPlacesASuccessor(t *testing.T) {
	a := newAccount(t)
	a.SetSlippage(-0.05)
	stop := a.place(engine.Order{Instrument: spot, List: "stop", Side: engine.Sell, Qty: 1, Trigger: 45000, SuccessorList: engine.Plain})
	a.want("executable", stop.Executable(50000), 45000)
	a.Swing("BTC", 0.95)
	a.wantOrder(stop.ID, "waiting 0 at 0")
	a.Swing("BTC", 0.5)
	a.wantOrder(stop.ID, "triggered 0 at 0")
	a.wantOrder(stop.ID+1, "filled 1 at 42750")
	a.want("the price after a swing", a.Price(spot), 50000)
}

func TestAttachedOrdersCancelEachOther(t *testing.T) {
	a := newAccount(t)
	a.place(engine.Order{Instrument: linear, Side: engine.Buy, Qty: 10, Then: []engine.Order{{Trigger: 45000, ReduceOnly: true}, {Price: 55000, ReduceOnly: true}}})
	a.SetAssetPrice("BTC", 60000)
	a.wantOrder(2, "canceled 0 at 0")
	a.wantOrder(3, "filled 10 at 55000")
	a.want("equity", a.Equity("linear"), 100000+500-5-5.5)
}

func TestReducingOrdersNeverOpenAPosition(t *testing.T) {
	a := newAccount(t)
	a.place(engine.Order{Instrument: linear, Side: engine.Sell, Qty: 2})
	if err := a.SetHedge(true); !errors.Is(err, engine.ErrInUse) {
		t.Errorf("another mode with a position: got %v", err)
	}
	a.wantOrder(a.place(engine.Order{Instrument: linear, Side: engine.Buy, Qty: 5, ReduceOnly: true}).ID, "filled 2 at 50000")
	if err := a.SetHedge(true); err != nil {
		t.Fatal(err)
	}
	a.place(engine.Order{Instrument: linear, Side: engine.Buy, Qty: 3, PositionSide: engine.Long})
	a.place(engine.Order{Instrument: linear, Side: engine.Sell, Qty: 1, PositionSide: engine.Short})
	a.wantOrder(a.place(engine.Order{Instrument: linear, Side: engine.Sell, Qty: 9, PositionSide: engine.Long}).ID, "filled 3 at 50000")
	if got := a.Positions(); len(got) != 1 || got[0].Qty != -1 {
		t.Errorf("got the positions %+v, want a short one", got)
	}
}

func TestInverseContractsSettleInTheCoin(t *testing.T) {
	a := newAccount(t)
	a.want("cost", a.place(engine.Order{Instrument: inverse, Side: engine.Buy, Qty: 500}).Cost, 50000)
	a.SetAssetPrice("BTC", 100000)
	a.want("unrealized", a.Positions()[0].Unrealized, 0.5)
	a.place(engine.Order{Instrument: inverse, Side: engine.Sell, ClosePosition: true})
	a.Deposit("inverse", "BTC", 1)
	ledger := a.Ledger("inverse", time.Time{})
	a.want("balance", ledger[len(ledger)-1].Balance, 10+0.5-0.001-0.0005+1)
}

func TestAmendmentsAndStrategiesExecute(t *testing.T) {
	a := newAccount(t)
	o := a.place(engine.Order{Instrument: linear, Side: engine.Buy, Qty: 1, Price: 40000})
	if _, err := a.Amend(o.ID, func(o *engine.Order) { o.Qty, o.Price = 7, 50000 }); err != nil {
		t.Fatal(err)
	}
	a.wantOrder(o.ID, "filled 7 at 50000")
	strategy := a.place(engine.Order{Instrument: linear, Side: engine.Buy, Qty: 4, Strategy: true})
	a.wantOrder(strategy.ID, "waiting 0 at 0")
	a.Swing("BTC", 1.1)
	a.wantOrder(strategy.ID, "filled 4 at 50000")
}
