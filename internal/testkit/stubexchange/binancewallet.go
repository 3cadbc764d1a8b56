package stubexchange

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// binanceStrategies is the list of TWAP and volume participation orders.
const binanceStrategies = "strategies"

// serveWallet answers the requests that belong to no market's own API: the key's rights, withdrawals, strategies, shares and custody.
func (c binanceCall) serveWallet(s *Server) (any, error) {
	if c.market = "spot"; strings.Contains(c.route, "/futures/") {
		c.market = "um"
	}
	switch c.route {
	case "GET account/apiRestrictions":
		return object{
			"enableReading": true, "enableSpotAndMarginTrading": c.Setting("spot_trading", "true") == "true", "enableFutures": c.Setting("futures_trading", "true") == "true",
			"enableWithdrawals": c.Setting("may_withdraw", "true") == "true",
		}, nil
	case "GET capital/config/getall":
		return list{}, nil
	case "GET capital/withdraw/history":
		return describeAll(withdrawals(c.Account, "spot", c.startTime()), func(e engine.Entry) object {
			return object{"id": strconv.Itoa(e.ID), "coin": e.Asset, "amount": decimal(e.Amount), "status": 6, "applyTime": e.Time.UTC().Format(time.DateTime)}
		}), nil
	case "POST capital/withdraw/apply":
		s.execute(Order{Exchange: "binance", Symbol: c.params.text("coin"), Side: "withdraw", Quantity: c.params.text("amount")})
		return object{"id": "1"}, nil
	case "POST algo/spot/newOrderTwap", "POST algo/futures/newOrderTwap", "POST algo/futures/newOrderVp":
		return c.startStrategy()
	case "GET algo/spot/openOrders", "GET algo/futures/openOrders":
		orders := describeAll(c.Open(c.inList(binanceStrategies)), binanceStrategy)
		return object{"total": len(orders), "orders": orders}, nil
	case "DELETE algo/spot/order", "DELETE algo/futures/order":
		o, err := c.cancel(binanceStrategies, "algoId", "clientAlgoId")
		return object{"algoId": o.ID, "success": true, "code": 0, "msg": "OK"}, err
	case "POST custodian/order":
		c.list = "custody"
		return c.placeSpot()
	case "POST custodian/ocoOrder":
		c.list = "custody"
		return c.placeOldOCO()
	case "POST equity/order/place":
		c.market, c.list, c.params["type"], c.params["quoteOrderQty"] = "shares", "shares", c.params["orderType"], c.params["notional"]
		return c.placeSpot()
	case "POST bnbBurn", "POST portfolio/delta-mode", "POST portfolio/margin-call-level", "DELETE portfolio/margin-call-level",
		"POST portfolio/repay-futures-switch", "POST repay-futures-switch", "POST equity/account/disclaimer": // these change nothing that the engine knows
		return object{"msg": "success"}, nil
	}
	return nil, nil
}

// startStrategy accepts a strategy. The answer does not contain its ID.
func (c binanceCall) startStrategy() (any, error) {
	i, err := c.instrument()
	if err != nil {
		return nil, err
	}
	o := engine.Order{
		Instrument: i, List: binanceStrategies, Strategy: true, Side: strings.ToLower(c.params.text("side")), Qty: c.params.number("quantity"),
		Price: c.params.number("limitPrice"), ClientID: c.params.text("clientAlgoId"),
	}
	if i.Kind != engine.Spot {
		o.ReduceOnly, o.PositionSide = c.params.flag("reduceOnly"), binancePositionSide(c.params)
	}
	o, err = c.Place(o)
	return object{"clientAlgoId": o.ClientID, "success": true, "code": 0, "msg": "OK"}, err
}

func binanceStrategy(o engine.Order) object {
	strategy := object{
		"algoId": o.ID, "clientAlgoId": o.ClientID, "symbol": o.Symbol, "side": strings.ToUpper(o.Side), "totalQty": decimal(o.Qty),
		"executedQty": decimal(o.Filled), "executedAmt": decimal(o.Cost), "bookTime": o.Created.UnixMilli(), "algoStatus": "WORKING", "algoType": "TWAP",
	}
	if o.Kind != engine.Spot {
		strategy["positionSide"] = strings.ToUpper(cmp.Or(o.PositionSide, "both"))
	}
	return strategy
}
