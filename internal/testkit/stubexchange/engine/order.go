package engine

import (
	"errors"
	"time"
)

// The reasons for which an account refuses a request. A front end translates them into its exchange's codes.
var (
	ErrUnknownSymbol   = errors.New("unknown symbol")
	ErrInvalid         = errors.New("invalid side, quantity or price")
	ErrBalance         = errors.New("insufficient balance")
	ErrNothingToReduce = errors.New("no position to reduce")
	ErrPositionMode    = errors.New("the position side does not match the position mode")
	ErrWouldTake       = errors.New("a post-only order would fill at once")
	ErrWouldTrigger    = errors.New("the order would trigger at once")
	ErrDuplicate       = errors.New("an open order has this client ID")
	ErrNotFound        = errors.New("no such open order")
	ErrInUse           = errors.New("positions or orders are open")
)

// Sides of orders and of positions in hedge mode.
const (
	Buy, Sell   = "buy", "sell"
	Long, Short = "long", "short"
)

// Plain is the list of an order that names no other.
const Plain = "plain"

// TimeInForce says what happens to the part of a limit order that does not fill at once.
type TimeInForce int

// The times in force.
const (
	GTC      TimeInForce = iota // it rests
	IOC                         // it expires
	FOK                         // the whole order expires
	PostOnly                    // it rests; an order that would fill is refused
)

// Direction is the move of the price that fires a trigger.
type Direction int

// The directions.
const (
	Reached Direction = iota // the account derives Falls or Rises from the price when it gets the order
	Falls
	Rises
)

// StopLoss returns the direction in which a stop-loss of this side fires.
func StopLoss(side string) Direction {
	if side == Sell {
		return Falls
	}
	return Rises
}

// TakeProfit returns the direction in which a take-profit of this side fires.
func TakeProfit(side string) Direction { return StopLoss(Opposite(side)) }

// Opposite returns the other side.
func Opposite(side string) string {
	if side == Buy {
		return Sell
	}
	return Buy
}

// Status is the state of an order.
type Status string

// The states of orders. An order that has not filled completely can still have fills.
const (
	Waiting   Status = "waiting" // for its trigger, or a strategy for the next move of the price
	Resting   Status = "resting"
	Filled    Status = "filled"
	Canceled  Status = "canceled"
	Expired   Status = "expired"   // ended by the exchange: IOC, FOK, nothing left to reduce, no balance when it fired
	Triggered Status = "triggered" // ended, and continued by its successor
)

// Order is an order and its state. Accounts take and return copies.
type Order struct {
	Instrument
	List        string  // the list that shows the order, such as "stop" or "algo"; the default is Plain
	Side        string  // Buy or Sell
	Qty         float64 // coins on spot, contracts on futures
	Money       float64 // an amount of the quote currency, instead of Qty
	Price       float64 // the limit; 0 is a market order
	TimeInForce TimeInForce
	ClientID    string

	Trigger       float64
	When          Direction
	RefusePassed  bool    // refuse a trigger that has passed, instead of firing at once
	Trail         float64 // the trigger follows the price at this distance; without a Trigger, it starts at this distance
	SuccessorList string  // if set, the trigger ends the order and places a new one with a new ID in this list
	LocksFunds    bool    // a spot order locks its funds while it waits
	Strategy      bool    // waits for the next move of any price, and then executes its whole size

	ReduceOnly    bool
	ClosePosition bool    // reduces by the whole position, and needs no quantity
	PositionSide  string  // Long or Short in hedge mode, else empty. The closing side only reduces.
	Leverage      float64 // the default is the instrument's setting
	Borrow        bool    // a spot order may make a balance negative
	FeeInQuote    bool    // a spot purchase pays its fee in the quote currency, not in the coin. Sales always do.

	// TakerFee and MakerFee replace FeeRate. MakerFee applies to an order that has rested.
	TakerFee, MakerFee float64

	// Then are placed when the order has filled: attached stops, or the pending orders of an OTO. They cancel each other.
	// They inherit the instrument and the position side. The default side is the opposite one, and the default quantity is what was filled.
	Then []Order
	// Extra is for the front end, such as the order's type in the exchange's words. Do not change it after Place.
	Extra map[string]string

	// The account sets the other fields.
	ID               int
	Status           Status
	Filled, Cost     float64 // the filled quantity, and its value in the quote currency
	AveragePrice     float64
	Fee              float64
	FeeAsset         string
	FormerClientID   string // before a cancellation renamed the order
	Created, Updated time.Time
	Parent           int // the order whose fill or trigger has placed this one
	Successor        int
	Group            int // shared by orders that cancel each other: the ID of the first

	hasRested bool
}

// IsOpen reports whether the order can still fill.
func (o Order) IsOpen() bool { return o.Status == Waiting || o.Status == Resting }

// Reduces reports whether the exchange guarantees that the order only reduces a position.
func (o Order) Reduces() bool {
	return o.Kind != Spot && (o.ReduceOnly || o.ClosePosition || o.PositionSide == Long && o.Side == Sell || o.PositionSide == Short && o.Side == Buy)
}

// Left returns the unfilled quantity. An amount of money is converted at the given price.
func (o Order) Left(price float64) float64 {
	if o.Money > 0 && price > 0 {
		return max(0, roundDown((o.Money-o.Cost)/o.Value(1, price)))
	}
	return round(o.Qty - o.Filled)
}

// ActivePrice returns the market's price at which the order becomes active, if the market is now at the given price.
func (o Order) ActivePrice(market float64) float64 {
	if o.Status != Resting && o.Trigger > 0 && !o.firesAt(market) {
		return o.Trigger
	}
	return market
}

// FillPrice returns the market's price at which the order fills, if the market is now at the given price.
func (o Order) FillPrice(market float64) float64 {
	market = o.ActivePrice(market)
	if o.Price > 0 && (market == 0 || !o.fillsAt(market)) {
		return o.Price
	}
	return market
}

// Executable returns the value at which the unfilled part executes without slippage, if the market is now at the given price.
func (o Order) Executable(market float64) float64 {
	market = o.FillPrice(market)
	return o.Value(o.Left(market), market)
}

func (o Order) firesAt(price float64) bool {
	return o.When == Falls && price <= o.Trigger || o.When == Rises && price >= o.Trigger
}

func (o Order) fillsAt(price float64) bool {
	return o.Price == 0 || o.Side == Buy && price <= o.Price || o.Side == Sell && price >= o.Price
}

// sign is 1 for a purchase and -1 for a sale.
func (o Order) sign() float64 {
	if o.Side == Sell {
		return -1
	}
	return 1
}

// Fill is an execution of an order, or of a part of it.
type Fill struct {
	ID          int
	Order       Order // after the fill
	Time        time.Time
	Qty, Price  float64
	Value       float64 // in the quote currency
	MarketPrice float64
	Fee         float64 // in Order.FeeAsset
	Borrowed    float64 // in the asset that was paid
	Profit      float64 // realized, in the asset in which the futures settle
}

// Filter selects orders. An empty field selects all.
type Filter struct {
	Market, Symbol, List, ClientID string
	ID                             int
	Since                          time.Time        // placed at this time or later
	Match                          func(Order) bool // must not call the account
}

func (f Filter) selects(o *Order) bool {
	is := func(want, got string) bool { return want == "" || want == got }
	return is(f.Market, o.Market) && is(f.Symbol, o.Symbol) && is(f.List, o.List) && is(f.ClientID, o.ClientID) && (f.ID == 0 || f.ID == o.ID) &&
		!o.Created.Before(f.Since) && (f.Match == nil || f.Match(*o))
}
