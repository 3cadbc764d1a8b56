package trade

import (
	"time"

	"warder/daemon/exchange/money"
)

// ListedOrder is what a broker reports about an order or a running strategy. Quantities and sums of money have eight decimals.
type ListedOrder struct {
	// OrderFacts describe the whole order as it was placed, with its filled part. Effect is Reduces or Increases.
	OrderFacts
	ID      string
	Created time.Time // zero if the broker does not say

	Filled   money.Amount // in the unit of Qty, also if the order states an amount of money; rounded down
	Cost     money.Amount // of the filled part, in the quote currency and without fees
	Fee      money.Amount // the fees that were paid in the coin that the order buys or sells; rounded up
	QuoteFee money.Amount // the fees that were paid in the quote currency
	// OtherFee is the fees that were paid in a third coin, which OtherFeeAsset names.
	OtherFee      money.Amount
	OtherFeeAsset string
	// FeesUnknown means that the broker reports the fees elsewhere, and they were not read.
	FeesUnknown bool

	// Ended means that nothing more can be filled under this ID.
	Ended bool
	// MayBeFutures is set for a cancelled stop without a symbol, if its list has futures.
	MayBeFutures bool
	// Derived means that the broker says that it has placed the order itself, for a stop order or a strategy. No request has named its ID.
	Derived bool
	// Forced means that the broker has liquidated, deleveraged or settled a position with the order.
	Forced bool
	// Successor is the ID of the order that a triggered stop order has placed, and SuccessorList names its list.
	Successor, SuccessorList string
}

// Position is a position in a futures or margin market. Qty is its size, and Side is buy for a long position and sell for a short one.
type Position struct {
	OrderFacts
}

// Equity is the value of an account's money and positions together.
type Equity struct {
	Value money.Amount // in dollars, or in a coin that stands for one; can be negative
	// Collateral is what the wallets hold, in dollars. Value is only for counting losses: it can lack coins, or be a running result.
	Collateral    money.Amount
	HasCollateral bool
	// IncludesSpot means that the value includes the coins that spot orders buy.
	IncludesSpot bool
	// Markets names the markets whose accounts could be read. Two values are comparable only if it is the same.
	Markets string
	// Coins says, by asset, how the broker has valued the coins that Value includes. It is nil if the broker does not say.
	Coins map[string]Valuation
}

// Valuation says that a positive amount of a coin is worth Dollars.
type Valuation struct{ Amount, Dollars money.Amount }

// Cancellation names spot orders whose cancellation a broker has accepted. They may have been filled in part.
type Cancellation struct {
	Symbol       string // "" for any
	ID, ClientID string // at most one is set
	IsAll        bool
	Only         OrderKinds
	// Sent is when the request was sent. ClientID and IsAll name only the orders that the broker had confirmed by then.
	Sent time.Time
}

// OrderKinds selects the orders with a trigger, or those without one. The empty value selects both.
type OrderKinds string

// The selections of orders.
const (
	OnlyStops OrderKinds = "stops"
	OnlyPlain OrderKinds = "plain"
)

// Balance is what an account has of a coin or a share, with the part that open orders lock. A debt is negative.
type Balance struct {
	Asset  string
	Amount money.Amount
	Free   money.Amount // the part of Amount that a new order can spend
}

// Split says that an account's Old shares of an asset have become New ones.
type Split struct {
	ID, Asset string
	Old, New  money.Amount
}

// UnknownAsset is the asset of a flow or a fee whose entry Warder cannot read. It has no price.
const UnknownAsset = "an unknown asset"

// Flow is a deposit, a withdrawal or a transfer: a change of the equity that trading has not caused.
type Flow struct {
	Asset  string
	Amount money.Amount // negative if it left the account
	IsFee  bool         // it was paid in a coin that the equity lacks, so the equity never shows it
}

// Placement is what a broker's answer says about the order of a request.
type Placement struct {
	OrderID string // of the first order, or ""
	// SecondOrderID is the ID of the other order of an OCO pair, if the broker gives each its own.
	SecondOrderID string
	// Rejected means that the broker has certainly placed none of the request's orders.
	Rejected bool
	// Order is the state of the order, if the request has one order and the answer describes it.
	Order *ListedOrder
}

// Outflow is a withdrawal, or a transfer out of an account in which bots trade.
type Outflow struct {
	// ID is the same in each reading. It is the broker's ID, or a digest of the entry if the profile reads none.
	ID     string
	Asset  string
	Amount money.Amount // positive
	Time   time.Time    // zero if the broker does not say
}

// ListedKey is an API key of an account.
type ListedKey struct {
	// ID is the same in each reading. It is a digest, because a broker can list the key itself.
	ID      string
	Name    string    // for people; it can be empty, and whoever has created the key has chosen it
	Created time.Time // zero if the broker does not say
}

// KeyRights is what a broker says about an API key. It is stored as JSON.
type KeyRights struct {
	MayWithdraw bool `json:"may_withdraw,omitempty"`
	// IsKnown is false if the broker does not say whether the key may withdraw.
	IsKnown bool `json:"withdrawal_known,omitempty"`
	// These are empty if the broker does not say. Addresses is "any" for a key without a list.
	Permissions string    `json:"permissions,omitempty"`
	Addresses   string    `json:"addresses,omitempty"`
	Expires     time.Time `json:"expires,omitzero"`
}
