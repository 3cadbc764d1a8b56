package book

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"math"
	"time"

	"warder/daemon/exchange/money"
)

// largestOld is the largest amount in the format of release 0.2.0. There, it stands for any larger one.
var largestOld = money.FromUnits(math.MaxInt64)

// encodingOptions write an amount as a whole number of hundred-millionths, and a wide amount as a decimal string.
var encodingOptions = json.JoinOptions(jsonv1.DefaultOptionsV1(), json.WithMarshalers(json.MarshalToFunc(encodeAmount)))

func encodeAmount(e *jsontext.Encoder, a money.Amount) error {
	if a.IsWide() {
		return e.WriteToken(jsontext.String(a.String()))
	}
	return e.WriteToken(jsontext.Int(a.Units()))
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
			b.restored = append(b.restored, &restoredCoins{gap: g, Qty: o.Qty, Sold: o.Filled})
		}
	}
}

// Encode returns the book as JSON.
func (b *Book) Encode() ([]byte, error) {
	return json.Marshal(record{b, b.storedOrders()}, encodingOptions)
}

// Decode is the reverse of [Book.Encode]. It is faster without the errors of encoding/json v1.
func Decode(text []byte) (*Book, error) {
	b := record{Book: &Book{}}
	if err := json.Unmarshal(text, &b, jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false)); err != nil {
		return nil, fmt.Errorf("decode the stored state of an account: %w", err)
	}
	b.loadOrders(b.Stored)
	b.counted = sum(b.Coins, resultOf)
	for _, o := range b.Orders {
		o.FeesUnknown = o.FeesUnknown || o.HasEnded
	}
	return b.Book, nil
}
