package stubexchange

import (
	"cmp"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// bitvavoMaxOpen is how many open orders an account can have in one market.
const bitvavoMaxOpen = 100

var bitvavoClientID = regexp.MustCompile(`^([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})?$`)

func placeBitvavoOrder(a *engine.Account, f fields) Response {
	o, code := readBitvavoOrder(f)
	if code != 0 {
		return bitvavoError(code)
	}
	var err error
	if o.Instrument, err = a.Instrument("spot", f.text("market")); err != nil {
		return bitvavoError(205)
	}
	if len(a.Open(engine.Filter{Symbol: o.Symbol})) >= bitvavoMaxOpen {
		return bitvavoError(235)
	}
	if err := errors.Join(checkSteps(o, bitvavoStep, bitvavoTick), checkCashForFee(a, o)); err != nil {
		return bitvavoError(bitvavoCode(err))
	}
	placed, err := a.Place(o)
	if errors.Is(err, engine.ErrWouldTake) { // Bitvavo accepts such an order, and cancels it at once
		placed, err = a.Cancel(engine.Filter{ID: a.Rest(o).ID})[0], nil
	}
	return bitvavoAnswer(a, f, placed, err)
}

// readBitvavoOrder returns the order in a request, or the code of its mistake.
func readBitvavoOrder(f fields) (o engine.Order, code int) {
	kind := f.text("orderType")
	if !slices.Contains([]string{"market", "limit", "stopLoss", "stopLossLimit", "takeProfit", "takeProfitLimit"}, kind) {
		return o, 205
	}
	hasLimit, hasTrigger := strings.HasSuffix(strings.ToLower(kind), "limit"), kind != "market" && kind != "limit"
	o = engine.Order{
		Side: f.text("side"), Qty: f.number("amount"), Price: f.number("price"), Trigger: f.number("triggerAmount"), LocksFunds: true,
		ClientID: f.text("clientOrderId"), FeeInQuote: true, TakerFee: bitvavoTakerFee, MakerFee: bitvavoMakerFee,
		Extra:       map[string]string{"triggerReference": f.text("triggerReference")},
		TimeInForce: map[string]engine.TimeInForce{"IOC": engine.IOC, "FOK": engine.FOK}[f.text("timeInForce")],
	}
	o.Money = bitvavoCost(o.Side, f.number("amountQuote"))
	if f.flag("postOnly") {
		o.TimeInForce = engine.PostOnly
	}
	if o.When = engine.StopLoss(o.Side); strings.HasPrefix(kind, "takeProfit") {
		o.When = engine.TakeProfit(o.Side)
	}
	switch {
	case f.text("operatorId") == "", hasLimit && o.Price == 0, hasTrigger && o.Trigger == 0:
		return o, 203
	case !hasLimit && o.Price != 0, !hasTrigger && o.Trigger != 0, hasLimit && o.Money != 0:
		return o, 202
	case o.Qty != 0 && o.Money != 0:
		return o, 236
	case !bitvavoClientID.MatchString(o.ClientID):
		return o, 205
	}
	return o, 0
}

// bitvavoCost returns the value of the coins that amountQuote trades. The amount of a purchase includes its fee.
func bitvavoCost(side string, amountQuote float64) float64 {
	if side == engine.Buy {
		return costBeforeFee(amountQuote, bitvavoTakerFee)
	}
	return amountQuote
}

// updateBitvavoOrder changes an order, which keeps its ID. The documents do not say that a price for an order without a limit is refused,
// so it is ignored.
func updateBitvavoOrder(a *engine.Account, f fields) Response {
	old, found := findBitvavoOrder(a, f)
	qty, remaining, amountQuote := f.number("amount"), f.number("amountRemaining"), f.number("amountQuote")
	switch {
	case f.text("operatorId") == "":
		return bitvavoError(203)
	case !found:
		return bitvavoError(240)
	case old.Money > 0 && qty+remaining != 0, old.Money == 0 && amountQuote != 0:
		return bitvavoError(239)
	}
	changed, err := a.Amend(old.ID, func(o *engine.Order) {
		o.Qty, o.Money = cmp.Or(qty, o.Qty), cmp.Or(bitvavoCost(o.Side, amountQuote), o.Money)
		if remaining != 0 {
			o.Qty = o.Filled + remaining
		}
		if o.Price > 0 {
			o.Price = cmp.Or(f.number("price"), o.Price)
		}
		if o.Status == engine.Waiting {
			o.Trigger = cmp.Or(f.number("triggerAmount"), o.Trigger)
		}
	})
	return bitvavoAnswer(a, f, changed, err)
}

func bitvavoAnswer(a *engine.Account, f fields, o engine.Order, err error) Response {
	switch {
	case err != nil:
		return bitvavoError(bitvavoCode(err))
	case f.text("responseRequired") == "false":
		return Response{http.StatusOK, bitvavoOrderIDs(o)}
	}
	return Response{http.StatusOK, bitvavoOrder(a, o)}
}

func cancelBitvavoOrder(a *engine.Account, f fields) Response {
	if f.text("operatorId") == "" {
		return bitvavoError(203)
	}
	o, found := findBitvavoOrder(a, f)
	if !found || len(a.Cancel(engine.Filter{ID: o.ID})) == 0 {
		return bitvavoError(240)
	}
	return Response{http.StatusOK, bitvavoOrderIDs(o)}
}

// findBitvavoOrder prefers the client ID, if a request has both.
func findBitvavoOrder(a *engine.Account, f fields) (engine.Order, bool) {
	filter := engine.Filter{Symbol: cmp.Or(f.text("market"), "none"), ClientID: f.text("clientOrderId")}
	if filter.ClientID == "" {
		filter.ID = parseID(f.text("orderId"))
	}
	return a.Find(filter)
}

func bitvavoCode(err error) int {
	if broken, isRule := brokenRule(err); isRule {
		return ruleCodes[int]{
			byStatus: map[engine.MarketStatus]int{engine.OnlyLimit: 425, engine.OnlyCancel: 424, engine.Halted: 423},
			minQty:   212, minValue: 217, maxQty: 210, maxValue: 210,
		}.of(broken)
	}
	switch {
	case errors.Is(err, errQtyStep):
		return 429
	case errors.Is(err, errPriceStep):
		return 422
	case errors.Is(err, engine.ErrBalance):
		return 216
	case errors.Is(err, engine.ErrDuplicate):
		return 220
	case errors.Is(err, engine.ErrNotFound):
		return 240
	}
	return 205
}

func bitvavoOrderIDs(o engine.Order) object {
	row := object{"orderId": strconv.Itoa(o.ID)}
	if o.ClientID != "" {
		row["clientOrderId"] = o.ClientID
	}
	return row
}

func bitvavoOrder(a *engine.Account, o engine.Order) object {
	row := bitvavoOrderIDs(o)
	row["market"], row["side"], row["status"], row["orderType"] = o.Symbol, o.Side, bitvavoStatus(o), bitvavoType(o)
	row["created"], row["updated"] = o.Created.UnixMilli(), o.Updated.UnixMilli()
	row["filledAmount"], row["filledAmountQuote"] = decimal(o.Filled), decimal(o.Cost)
	row["feePaid"], row["feeCurrency"] = decimal(o.Fee), o.FeeAsset
	put(row, "price", o.Price)
	switch {
	case o.Money == 0:
		row["amount"], row["amountRemaining"] = decimal(o.Qty), decimal(o.Qty-o.Filled)
	case o.Side == engine.Buy:
		row["amountQuote"] = strconv.FormatFloat(o.Money*(1+bitvavoTakerFee), 'f', 2, 64)
	default:
		row["amountQuote"] = decimal(o.Money)
	}
	if o.Trigger > 0 {
		row["triggerPrice"], row["triggerAmount"] = decimal(o.Trigger), decimal(o.Trigger)
		row["triggerType"], row["triggerReference"] = "price", cmp.Or(o.Extra["triggerReference"], "lastTrade")
	}
	var fills []engine.Fill
	if o.Filled > 0 {
		fills = a.Fills(engine.Filter{ID: o.ID})
	}
	row["fills"] = describeAll(fills, func(f engine.Fill) object {
		return object{
			"id": strconv.Itoa(f.ID), "timestamp": f.Time.UnixMilli(), "amount": decimal(f.Qty), "price": decimal(f.Price),
			"fee": decimal(f.Fee), "feeCurrency": o.FeeAsset, "settled": true,
		}
	})
	return row
}

func bitvavoStatus(o engine.Order) string {
	if o.Status == engine.Resting && o.Filled > 0 {
		return "partiallyFilled"
	}
	return map[engine.Status]string{
		engine.Waiting: "awaitingTrigger", engine.Resting: "new",
		engine.Filled: "filled", engine.Canceled: "canceled", engine.Expired: "expired",
	}[o.Status]
}

func bitvavoType(o engine.Order) string {
	kind := "stopLoss"
	if o.When == engine.TakeProfit(o.Side) {
		kind = "takeProfit"
	}
	switch {
	case o.Trigger > 0 && o.Price > 0:
		return kind + "Limit"
	case o.Trigger > 0:
		return kind
	case o.Price > 0:
		return "limit"
	}
	return "market"
}
