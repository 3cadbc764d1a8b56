package broker

import (
	"errors"

	"warder/daemon/exchange/money"
)

// FeeSpec says how Warder reads the fees of an order from a list, such as that of its fills. A fee is positive if the account has paid it.
type FeeSpec struct {
	// Request lists the fills of an order. Rows points to a list within the order's own row instead.
	Request *Query `yaml:"request"`
	Rows    string `yaml:"rows"`

	Fee      expression `yaml:"fee"`
	QuoteFee expression `yaml:"quote_fee"`
	Qty      expression `yaml:"qty"`  // optional; it shows whether fills are missing
	Cost     expression `yaml:"cost"` // optional; the sum replaces the order's cost
	Skip     expression `yaml:"skip"`
}

func (s *FeeSpec) compile(sc *accountScope) error {
	if (s.Request == nil) == (s.Rows == "") {
		return errors.New("set either request or rows")
	}
	errs := []error{checkJSONPointers([]string{s.Rows}), sc.compileAll(typeText, &s.Fee, &s.QuoteFee, &s.Qty, &s.Cost), sc.compileAll(typeBool, &s.Skip)}
	if s.Request != nil {
		errs = append(errs, s.Request.compile(sc, listOfRows, "symbol", "id"))
	}
	return errors.Join(errs...)
}

// SetFees sets an order's fees to the sum of those of its fills. Brokers list fills with a delay. While fills are missing, the fees stay unknown.
func (s *FeeSpec) SetFees(o *ListedOrder, fills []Row) error {
	var fee, quoteFee, qty, cost money.Amount
	r, count := &rowReader{}, 0
	for _, fill := range fills {
		if r.row = fill; r.isTrue(&s.Skip) {
			continue
		}
		count++
		fee = fee.Add(r.exact("fee", &s.Fee, false))
		quoteFee = quoteFee.Add(r.exact("quote_fee", &s.QuoteFee, false))
		cost = cost.Add(r.unsigned("cost", &s.Cost, s.Cost.source != ""))
		qty = qty.Add(r.unsigned("qty", &s.Qty, s.Qty.source != ""))
	}
	lacksFills := count == 0 && s.Request != nil || s.Qty.source != "" && roundUp(qty).Less(o.Filled)
	if r.err == nil && !lacksFills {
		o.Fee, o.QuoteFee, o.FeesUnknown = roundUp(fee), roundUp(quoteFee), false
		if s.Cost.source != "" {
			o.Cost = roundUp(cost)
		}
	}
	return within("a fill", r.err)
}

// readInRow sets an order's fees from the list in its row. If that list is missing or unreadable, the fees stay unknown.
func (s *FeeSpec) readInRow(o *ListedOrder, row Row) {
	if fills, err := row.rowsAt(s.Rows); err == nil {
		_ = s.SetFees(o, fills) // leaves the fees unknown after an error
	}
}
