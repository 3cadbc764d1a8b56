package ledger

import (
	"fmt"
	"math"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	jsonv1 "github.com/go-json-experiment/json/v1"

	"warder/daemon/core/problem"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/version"
)

// ErrWideAmount means that an amount needs the feature [version.WideAmounts], which the cluster does not use yet.
var ErrWideAmount = problem.Public(problem.IllegalState, "an amount above 92233720368 or with more than 8 decimals needs the feature "+
	version.WideAmounts+"; `warder upgrade check` says what it waits for")

// largestOld is the largest amount in the format of release 0.2.0. There, it stands for any larger one.
var largestOld = money.FromUnits(math.MaxInt64)

// encode returns the record as JSON. An amount is a whole number of hundred-millionths, as in release 0.2.0. A wide amount is a decimal
// string if the feature is on, and otherwise the nearest number that fits.
func (r *record) encode() ([]byte, error) {
	return json.Marshal(r, jsonv1.DefaultOptionsV1(), json.WithMarshalers(json.MarshalToFunc(func(e *jsontext.Encoder, a money.Amount) error {
		if a.IsWide() && r.hasWideFeature {
			return e.WriteToken(jsontext.String(a.String()))
		}
		return e.WriteToken(jsontext.Int(a.Units()))
	})))
}

// decode is the reverse of encode. Each sale decodes the record twice, and this decoder is faster than encoding/json.
func decode(text []byte) (*record, error) {
	r := new(record)
	if err := json.Unmarshal(text, r, jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false)); err != nil {
		return nil, fmt.Errorf("decode the stored state of an account: %w", err)
	}
	return r, nil
}

// canStore reports whether encode keeps these amounts exact.
func (r *record) canStore(amounts ...money.Amount) bool {
	return r.hasWideFeature || !slices.ContainsFunc(amounts, money.Amount.IsWide)
}

// canStoreFills reports whether encode keeps an order's fills and its owner's coins exact. Too few coins would hide a position.
func (r *record) canStoreFills(o *order, state *trade.ListedOrder) bool {
	owned := zero
	if c := r.findCoins(o.Owner, o.Symbol); c != nil && o.Side == buy {
		owned = c.Qty.Add(state.Filled).Sub(o.Filled)
	}
	return r.canStore(owned, state.Filled, state.Cost, state.Fee, state.QuoteFee)
}
