package stubexchange

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

func hyperliquidError(message string) Response {
	return Response{http.StatusOK, object{"status": "err", "response": message}}
}

func hyperliquidResult(kind string, statuses list) Response {
	response := object{"type": kind}
	if statuses != nil {
		response["data"] = object{"statuses": statuses}
	}
	return Response{http.StatusOK, object{"status": "ok", "response": response}}
}

// hyperliquidExchange executes an action, if the API wallet has signed it with an unused nonce.
func (s *Server) hyperliquidExchange(key Key, r *Request) Response {
	var request hyperliquidRequest
	if json.Unmarshal([]byte(r.Body), &request) != nil {
		return Response{http.StatusUnprocessableEntity, "Failed to deserialize the JSON body into the target type"}
	}
	a, now := s.Account("hyperliquid"), uint64(time.Now().UnixMilli()) //nolint:gosec // after 1970
	signer, err := request.signer(r.Host == hyperliquidTestnet)
	const day = 24 * 60 * 60 * 1000
	switch {
	case err != nil:
		return hyperliquidError("Unable to recover signer.")
	case signer != key.apiWallet():
		return hyperliquidError("User or API Wallet " + signer + " does not exist.")
	case request.VaultAddress != nil:
		return hyperliquidError("Vault not registered: " + *request.VaultAddress)
	case request.ExpiresAfter != nil && *request.ExpiresAfter < now:
		return hyperliquidError("Action already expired")
	case request.Nonce < now-2*day || request.Nonce > now+day:
		return hyperliquidError("Invalid nonce: out of range")
	}
	if _, isUsed := s.hyperliquidNonces.LoadOrStore(fmt.Sprint(signer, request.Nonce), true); isUsed {
		return hyperliquidError("Invalid nonce: duplicate nonce")
	}
	action := r.bodyFields().object("action")
	switch action.text("type") {
	case "order":
		return hyperliquidResult("order", hyperliquidPlaceAll(a, action))
	case "batchModify":
		return hyperliquidResult("order", describeAll(action.list("modifies"), func(f fields) object { return hyperliquidModify(a, f) }))
	case "modify":
		if problem, hasFailed := hyperliquidModify(a, action)["error"].(string); hasFailed {
			return hyperliquidError(problem)
		}
	case "cancel", "cancelByCloid":
		statuses := list{}
		for _, f := range action.list("cancels") {
			statuses = append(statuses, hyperliquidCancel(a, cmp.Or(f.text("a"), f.text("asset")), cmp.Or(f.text("o"), f.text("cloid"))))
		}
		return hyperliquidResult("cancel", statuses)
	case "updateLeverage":
		i, leverage := hyperliquidInstrument(action.text("asset")), action.number("leverage")
		if i.Kind != engine.Linear || leverage < 1 || leverage != math.Floor(leverage) {
			return hyperliquidError("Invalid leverage value")
		}
		a.SetLeverage(i, leverage)
		a.Set("margin_mode/"+i.Symbol, map[bool]string{true: "cross", false: "isolated"}[action.flag("isCross")])
	case "vaultTransfer": // an API wallet can give money away
		a.Deposit("perp", "USDC", -action.number("usd")/1e6)
		s.execute(Order{Exchange: "hyperliquid", Symbol: "USDC", Side: "withdraw", Quantity: decimal(action.number("usd") / 1e6)})
	case "scheduleCancel":
		if volume := hyperliquidVolume(a); (fields{"": volume}).number("") < 1e6 {
			return hyperliquidError("Cannot set scheduled cancel time until enough volume traded. Required: $1000000. Traded: $" + volume + ".")
		}
		timeout := time.Until(time.UnixMilli(int64(action.number("time"))))
		if action["time"] != nil && timeout < 5*time.Second {
			return hyperliquidError("Scheduled cancel time too early, must be at least 5 seconds from now.")
		}
		a.CancelAfter("", "", max(timeout, 0))
	case "updateIsolatedMargin", "setReferrer":
	default:
		return notFound(r)
	}
	return hyperliquidResult("default", nil)
}

// hyperliquidInstrument returns the instrument with a number, or the zero instrument.
func hyperliquidInstrument(id string) engine.Instrument {
	assets := hyperliquidAssets()
	if at := slices.IndexFunc(assets, func(asset hyperliquidAsset) bool { return asset.id == id }); at >= 0 {
		return assets[at].Instrument
	}
	return engine.Instrument{}
}

// hyperliquidParseOrder returns an order, which is invalid unless it has all of its members.
func hyperliquidParseOrder(f fields) engine.Order {
	o := engine.Order{
		Instrument: hyperliquidInstrument(f.text("a")), Qty: f.number("s"), Price: cmp.Or(f.number("p"), math.NaN()), ReduceOnly: f["r"] == true,
		Side: map[string]string{"true": engine.Buy, "false": engine.Sell}[f.text("b")], ClientID: f.text("c"), Extra: map[string]string{"price": f.text("p")},
	}
	o.ClosePosition = o.ReduceOnly && f.text("s") == "0"
	var isValid bool
	if trigger := f.object("t").object("trigger"); trigger != nil {
		o.Trigger = cmp.Or(trigger.number("triggerPx"), math.NaN())
		o.When, isValid = map[string]engine.Direction{"sl": engine.StopLoss(o.Side), "tp": engine.TakeProfit(o.Side)}[trigger.text("tpsl")]
		if trigger["isMarket"] == true && o.Price > 0 {
			o.Price = 0
		}
	} else {
		forces := map[string]engine.TimeInForce{"Gtc": engine.GTC, "Ioc": engine.IOC, "FrontendMarket": engine.IOC, "Alo": engine.PostOnly}
		o.TimeInForce, isValid = forces[f.object("t").object("limit").text("tif")]
	}
	if !isValid || o.Symbol == "" || o.Kind == engine.Spot && o.ReduceOnly {
		o.Side = ""
	}
	return o
}

// hyperliquidPlaceAll places the orders of an action. With normalTpsl, the later orders are stops that wait for the first one to fill.
func hyperliquidPlaceAll(a *engine.Account, action fields) list {
	var orders []engine.Order
	for _, f := range action.list("orders") {
		orders = append(orders, hyperliquidParseOrder(f))
	}
	if action.text("grouping") != "normalTpsl" || len(orders) < 2 {
		return describeAll(orders, func(o engine.Order) object { return hyperliquidPlace(a, o) })
	}
	first, waiting := orders[0], list{}
	for _, stop := range orders[1:] {
		if !stop.ReduceOnly || stop.Trigger == 0 || stop.Instrument != first.Instrument || stop.Side != engine.Opposite(first.Side) {
			return list{object{"error": "Invalid TP/SL order."}}
		}
		first.Then, waiting = append(first.Then, stop), append(waiting, "waitingForFill")
	}
	return append(list{hyperliquidPlace(a, first)}, waiting...)
}

func hyperliquidPlace(a *engine.Account, o engine.Order) object {
	o, err := a.Place(o)
	if broken, isRule := brokenRule(err); isRule {
		return object{"error": hyperliquidRuleError(broken)}
	}
	switch {
	case errors.Is(err, engine.ErrNothingToReduce):
		return object{"error": "Reduce only order would increase position."}
	case errors.Is(err, engine.ErrWouldTake):
		return object{"error": "Post only order would have immediately matched, bbo was 1@2."}
	case errors.Is(err, engine.ErrBalance):
		return object{"error": "Insufficient spot balance asset=0"}
	case err != nil:
		return object{"error": "Order has invalid size."}
	case o.IsOpen():
		return object{"resting": object{"oid": o.ID}}
	case o.Filled == 0:
		return object{"error": "Order could not immediately match against any resting orders."}
	}
	return object{"filled": object{"oid": o.ID, "totalSz": decimal(o.Filled), "avgPx": decimal(o.AveragePrice)}}
}

// hyperliquidModify replaces an order by a new one with a new number.
func hyperliquidModify(a *engine.Account, f fields) object {
	if problem, hasFailed := hyperliquidCancel(a, f.object("order").text("a"), f.text("oid")).(object); hasFailed {
		return problem
	}
	return hyperliquidPlace(a, hyperliquidParseOrder(f.object("order")))
}

func hyperliquidCancel(a *engine.Account, asset, id string) any {
	filter := hyperliquidFilter(id)
	if filter.Symbol = hyperliquidInstrument(asset).Symbol; filter.Symbol == "" || len(a.Cancel(filter)) == 0 {
		return object{"error": "Order was never placed, already canceled, or filled."}
	}
	return "success"
}
