package stubexchange

import (
	"cmp"
	"net/http"
	"path"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// serveSpot serves /api/v2/spot. Stop orders are in the lists "plan" and "tpsl".
func (c bitgetCall) serveSpot(route string) Response {
	list := engine.Plain
	if c.word("tpslType") == "tpsl" {
		list = "tpsl"
	}
	switch route {
	case "account/info":
		authorities := strings.Fields(c.account.Setting("authorities", "coow cpow stow smow"))
		if c.account.Setting("may_withdraw", "") != "" {
			authorities = append(authorities, "wwow")
		}
		return bitgetData(object{"userId": strconv.Itoa(userID(c.account)), "authorities": authorities})
	case "account/assets":
		return bitgetData(describeAll(c.account.Balances("SPOT"), func(b engine.Balance) object {
			return object{"coin": b.Asset, "available": decimal(b.Free), "frozen": decimal(b.Locked), "locked": "0"}
		}))
	case "wallet/withdrawal-records":
		return c.withdrawals("cTime")
	case "account/upgrade":
		return c.switchAccount("unified")
	case "trade/place-order":
		o, err := c.readSpotOrder()
		if list == "tpsl" {
			o.List, o.Trigger, o.LocksFunds = list, c.number("triggerPrice"), true
		}
		return c.place(o, err)
	case "trade/batch-orders":
		if c.word("batchMode") == "multiple" {
			return c.placeAll(bitgetCall.readSpotOrder)
		}
		return c.placeAll(bitgetCall.readSpotOrder, "symbol")
	case "trade/place-plan-order":
		return c.place(c.readSpotPlan())
	case "trade/cancel-replace-order":
		o, err := c.find(engine.Plain)
		if err == nil {
			o, err = c.account.Replace(o.ID, func(o *engine.Order) {
				o.Qty, o.Price, o.ClientID = cmp.Or(c.number("size"), o.Qty), cmp.Or(c.number("price"), o.Price), c.text("newClientOid")
			})
		}
		return bitgetOutcome(o, err)
	case "trade/modify-plan-order":
		return c.amend(c.number("size"), c.number("executePrice"), c.number("triggerPrice"), "plan")
	case "trade/cancel-order":
		return c.cancel(list)
	case "trade/cancel-plan-order":
		if answer := c.cancel("plan"); answer.Status != http.StatusOK {
			return answer
		}
		return bitgetData(object{"result": "success"})
	case "trade/cancel-symbol-order":
		c.account.Cancel(engine.Filter{Market: "SPOT", Symbol: c.symbol(), List: engine.Plain})
		return bitgetData(object{"symbol": c.symbol()})
	case "trade/batch-cancel-plan-order":
		canceled := []engine.Order{}
		symbols := c.texts("symbolList")
		if len(symbols) == 0 {
			symbols = []string{""}
		}
		for _, symbol := range symbols {
			canceled = append(canceled, c.account.Cancel(engine.Filter{Market: "SPOT", Symbol: symbol, List: "plan"})...)
		}
		return bitgetData(object{"successList": describeAll(canceled, bitgetIDs)})
	case "trade/orderInfo":
		o, err := c.find(engine.Plain)
		if err != nil {
			return bitgetOutcome(o, err)
		}
		return bitgetData([]object{bitgetSpotOrder(o)})
	case "trade/unfilled-orders":
		return bitgetData(describeAll(c.orders("SPOT", list, true), func(o engine.Order) object {
			row := bitgetSpotOrder(o)
			row["priceAvg"], row["basePrice"] = row["price"], row["priceAvg"] // only this list has the limit price in priceAvg
			delete(row, "price")
			return row
		}))
	case "trade/history-orders":
		return bitgetData(describeAll(c.orders("SPOT", list, false), bitgetSpotOrder))
	case "trade/current-plan-order", "trade/history-plan-order":
		rows := describeAll(c.orders("SPOT", "plan", route == "trade/current-plan-order"), bitgetSpotPlan)
		return bitgetData(object{"nextFlag": len(rows) == 100, "idLessThan": bitgetLastID(rows, "orderId"), "orderList": rows})
	case "trade/plan-sub-order":
		plan, _ := c.account.Find(engine.Filter{ID: parseID(c.text("planOrderId")), List: "plan"})
		if plan.Successor == 0 {
			return bitgetData([]object{})
		}
		return bitgetData([]object{{"orderId": strconv.Itoa(plan.Successor), "price": decimal(plan.Price), "type": bitgetSpotPlan(plan)["orderType"], "status": "success"}})
	case "trade/fills":
		fills := c.account.Fills(engine.Filter{Market: "SPOT", Symbol: c.symbol(), ID: parseID(c.text("orderId"))})
		return bitgetData(describeAll(bitgetPage(c, fills, func(f engine.Fill) int { return f.ID }), func(f engine.Fill) object {
			return bitgetOrder(f.Order, object{
				"tradeId": strconv.Itoa(f.ID), "priceAvg": decimal(f.Price), "size": decimal(f.Qty), "amount": decimal(f.Value), "cTime": bitgetTime(f.Time),
				"feeDetail": object{"deduction": "no", "feeCoin": f.Order.FeeAsset, "totalFee": decimal(-f.Fee)},
			})
		}))
	}
	return notFound(c.request)
}

// readSpotOrder reads an order without its trigger. The size of a purchase at the market's price is an amount of money.
func (c bitgetCall) readSpotOrder() (engine.Order, error) {
	o, err := c.newOrder("SPOT", "size", "price")
	if o.Side == engine.Buy && o.Price == 0 {
		o.Qty, o.Money = 0, o.Qty
	}
	o.Then = bitgetStops("tpsl", engine.Opposite(o.Side), c.stop("presetStopLossPrice", "executeStopLossPrice"), c.stop("presetTakeProfitPrice", "executeTakeProfitPrice"))
	return o, err
}

func (c bitgetCall) readSpotPlan() (engine.Order, error) {
	o, err := c.newOrder("SPOT", "size", "executePrice")
	if c.word("planType") == "total" {
		o.Qty, o.Money = 0, o.Qty
	}
	if o.List, o.SuccessorList, o.Trigger = "plan", engine.Plain, c.number("triggerPrice"); o.Trigger == 0 {
		err = engine.ErrInvalid
	}
	return o, err
}

// serveMargin serves /api/v2/margin. Cross and isolated margin share one wallet here, and the list "margin".
func (c bitgetCall) serveMargin(route string) Response {
	switch path.Base(route) {
	case "place-order":
		return c.place(c.readMarginOrder())
	case "batch-place-order":
		return c.placeAll(bitgetCall.readMarginOrder, "symbol")
	case "cancel-order":
		return c.cancel("margin")
	}
	return notFound(c.request)
}

func (c bitgetCall) readMarginOrder() (engine.Order, error) {
	o, err := c.newOrder("MARGIN", "baseSize", "price")
	if o.Side == engine.Buy && o.Price == 0 {
		o.Qty, o.Money = 0, c.number("quoteSize")
	}
	o.List, o.Borrow = "margin", c.word("loanType") == "autoloan" || c.word("loanType") == "autoloanandrepay"
	return o, err
}

func bitgetSpotOrder(o engine.Order) object {
	size := o.Qty + o.Money
	if o.Money > 0 && (o.Price > 0 || o.Side == engine.Sell) { // a plan has placed the order, and converted its amount of money
		size = o.Filled
		if o.Price > 0 {
			size += o.Left(o.Price)
		}
	}
	row := bitgetOrder(o, object{
		"price": decimal(o.Price), "size": decimal(size), "status": bitgetStatus(o), "priceAvg": decimal(o.AveragePrice), "baseVolume": decimal(o.Filled),
		"quoteVolume": decimal(o.Cost), "cTime": bitgetTime(o.Created), "tpslType": "normal", "triggerPrice": nil,
	})
	if o.List == "tpsl" {
		row["tpslType"], row["triggerPrice"] = "tpsl", decimal(o.Trigger)
	}
	return row
}

func bitgetSpotPlan(o engine.Order) object {
	row := bitgetOrder(o, object{
		"size": decimal(o.Qty + o.Money), "planType": "amount", "executePrice": decimal(o.Price), "triggerPrice": decimal(o.Trigger), "cTime": bitgetTime(o.Created),
		"status": map[engine.Status]string{engine.Waiting: "not_trigger", engine.Triggered: "executed", engine.Canceled: "cancelled", engine.Expired: "fail_execute"}[o.Status],
	})
	if o.Money > 0 {
		row["planType"] = "total"
	}
	return row
}
