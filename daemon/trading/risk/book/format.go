package book

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	jsonv1 "github.com/go-json-experiment/json/v1"

	"warder/daemon/core/problem"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/loss"
	"warder/internal/version"
)

// Format says which parts of a book all nodes understand. It counts the [Features] that are on, because they switch on in their order.
type Format int

// The formats. The zero value means that no book can be stored.
const (
	FirstFormat Format = iota + 1
	WithWideAmounts
	WithLeeway
	WithCredit
	WithBalances
	Release040
	Release050
	LatestFormat = Release050
)

// Features has the feature of package version for each format.
var Features = [LatestFormat]string{
	version.AccountLimits, version.WideAmounts, version.ExitLeeway, version.CreditOrders, version.AccountBalances, version.Release040, version.Release050,
}

// ErrWideAmount means that an amount needs the feature [version.WideAmounts], which the cluster does not use yet.
var ErrWideAmount = problem.Public(problem.IllegalState, "an amount above 92233720368 or with more than 8 decimals needs the feature "+
	version.WideAmounts+"; `warder upgrade check` says what it waits for")

// largestOld is the largest amount in the format of release 0.2.0. There, it stands for any larger one.
var largestOld = money.FromUnits(math.MaxInt64)

// An amount is a whole number of hundred-millionths, as in release 0.2.0. A wide amount is a decimal string if the format allows that,
// and otherwise the nearest number that fits.
var wideOptions, narrowOptions = encodingOptions(true), encodingOptions(false)

func encodingOptions(isWide bool) json.Options {
	return json.JoinOptions(jsonv1.DefaultOptionsV1(), json.WithMarshalers(json.MarshalToFunc(func(e *jsontext.Encoder, a money.Amount) error {
		if a.IsWide() && isWide {
			return e.WriteToken(jsontext.String(a.String()))
		}
		return e.WriteToken(jsontext.Int(a.Units()))
	})))
}

// record is the stored form of a book.
type record struct {
	*Book
	Stored []storedOrder `json:"orders,omitempty"`
}

// storedOrder is an order, or with LastSent the worst case of a gap.
type storedOrder struct {
	*Order
	LastSent time.Time `json:"last_sent,omitzero"`
}

func (b *Book) storedOrders() (all []storedOrder) {
	for _, o := range b.Orders {
		all = append(all, storedOrder{Order: o})
	}
	for _, a := range b.dead {
		all = append(all, storedOrder{a.worstCase(), a.Until})
	}
	for _, r := range b.restored {
		all = append(all, storedOrder{r.worstCase(), r.Until})
	}
	return all
}

func (b *Book) loadOrders(all []storedOrder) {
	b.Orders, b.dead, b.restored = nil, nil, nil
	for _, o := range where(all, func(o storedOrder) bool { return o.Order != nil }) {
		switch g := (gap{o.Key, o.Place, o.Sent, o.LastSent, o.Asked}); {
		case o.LastSent.IsZero():
			b.Orders = append(b.Orders, new(*o.Order))
		case o.Qty.IsZero():
			b.dead = append(b.dead, &deadAllowance{g, o.Value})
		default:
			b.restored = append(b.restored, &restoredCoins{g, o.Qty})
		}
	}
}

// Encode drops what the book's format cannot hold, and returns the rest as JSON.
func (b *Book) Encode(now time.Time) ([]byte, error) {
	if b.Format != LatestFormat {
		b.restrict(now)
	}
	if b.Format >= WithWideAmounts {
		return json.Marshal(record{b, b.storedOrders()}, wideOptions)
	}
	return json.Marshal(record{b, b.storedOrders()}, narrowOptions)
}

func (b *Book) restrict(now time.Time) {
	f := b.Format
	b.Hedged, b.Day.Marks, b.Day.Jumps, b.Day.IsUnconfirmed = nil, nil, nil, false
	if f < Release040 {
		for _, q := range where(b.Questions(&Rules{Dust: largestOld}), func(q Question) bool { return q.Topic == InDoubt }) {
			b.notify(now, "%s", q.Warning()) // the owner hears of doubt that cannot be stored
		}
		b.Total, b.Day.Owners, b.Day.Moved = loss.Total{}, nil, nil
		b.Balances.Cash, b.Reading.Entries, b.Reading.Lag = Cash{}, nil, 0
	}
	if f < WithBalances {
		b.Reading.Sizes, b.Reading.Ended, b.Day.Unpriced = nil, time.Time{}, nil
	}
	for _, o := range b.Orders {
		if f < Release040 {
			o.IsCovered, o.FeesUnknown, o.Others, o.Cancelled = false, false, nil, time.Time{}
		}
		if f < WithBalances {
			o.IsStop, o.IsGone, o.Lost, o.OtherFee, o.lateFill = false, false, time.Time{}, zero, lateFill{}
		}
		o.HasEnded, o.IsHedged = o.HasEnded && f >= WithLeeway, false
	}
	for _, c := range b.Coins {
		c.LastSales, c.SoldNoFees, c.SoldByOthers, c.MayFillUntil = nil, false, soldByOthers{}, time.Time{}
		if f < Release040 {
			c.Doubted, c.OverdrawnCash, c.UnconfirmedQty, c.Older, c.IsClosed = zero, zero, zero, olderFills{}, false
		}
		if f < WithBalances {
			c.comparison = comparison{}
		}
		if f < WithCredit {
			c.CreditPrice, c.Overdrawn, c.Unread = zero, zero, nil
		}
		if f < WithLeeway {
			c.surplus, c.IsUnpriced = surplus{}, false
		}
	}
}

// Decode is the reverse of [Book.Encode]. This decoder is faster than encoding/json.
func Decode(text []byte, format Format) (*Book, error) {
	b := record{Book: &Book{Format: format}}
	if err := json.Unmarshal(text, &b, jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false)); err != nil {
		return nil, fmt.Errorf("decode the stored state of an account: %w", err)
	}
	b.loadOrders(b.Stored)
	b.counted = sum(b.Coins, resultOf)
	for _, o := range b.Orders {
		o.FeesUnknown = o.FeesUnknown || o.HasEnded
		if format < Release040 { // the earlier formats count oversold coins only after a sale in doubt
			o.IsCovered = o.IsOwnSale
		}
	}
	return b.Book, nil
}

// canStore reports whether Encode keeps these amounts exact.
func (b *Book) canStore(amounts ...money.Amount) bool {
	return b.Format >= WithWideAmounts || !slices.ContainsFunc(amounts, money.Amount.IsWide)
}

// CheckEquity returns an error if Encode cannot keep an equity exact.
func (b *Book) CheckEquity(e *loss.Equity) error {
	if !b.canStore(e.Value, e.Flows.Inflow) {
		return fmt.Errorf("the equity is too large: %w", ErrWideAmount)
	}
	return nil
}

// canStoreFills reports whether all nodes can go on from an order's fills. Encode must keep them and its owner's coins exact, because too few
// coins would hide a position. And earlier releases do not repay overdrawn coins, so there a sale waits for the purchase that may explain it.
func (b *Book) canStoreFills(o *Order, state *trade.ListedOrder, now time.Time) bool {
	if b.Format >= Release040 {
		return true
	}
	c, added := b.coinsOrNone(o.Owner, o.Symbol), state.Filled.Sub(o.Filled)
	if o.isPurchase() && !b.canStore(c.Qty.Add(added)) || !b.canStore(state.Filled, state.Cost, state.Fee, state.QuoteFee) {
		return false
	}
	isUnread := func(other *Order) bool { return other.isPurchase() && other.Seen.Before(now) }
	mayBeUnpublished := b.HasAllowance(o.Slot, func(_ string, a Allowance) bool { return a.Since.Before(o.Sent) })
	return !o.IsOwnSale || !c.Qty.Add(c.Fees).Less(added) || !mayBeUnpublished && !slices.ContainsFunc(b.OrdersOf(o.Owner, o.Symbol), isUnread)
}
