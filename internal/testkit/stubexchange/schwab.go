package stubexchange

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// schwab imitates Schwab's Trader API for shares (docs/pages-raw in github.com/tylerebowers/Schwabdev).
func schwab() exchange {
	return exchange{name: "schwab", hosts: []string{"api.schwabapi.com"}, instruments: shareInstruments(), serve: serveSchwab}
}

const (
	schwabTime = "2006-01-02T15:04:05-0700"
	// SchwabStreamerID is the customer's ID at Schwab's streamer.
	SchwabStreamerID = "streamer0customer0id0123456789"
)

func schwabError(status int, message string) Response {
	return Response{status, object{"message": message, "errors": list{message}}}
}

func serveSchwab(s *Server, key Key, r *Request) Response {
	a, account := s.Account("schwab"), "/trader/v1/accounts/"+AccountID("schwab")
	if r.Path == "/v1/oauth/token" {
		return s.Logins("schwab").ServeToken(key, r)
	}
	if !s.Logins("schwab").Accepts(r) {
		return schwabError(http.StatusUnauthorized, "Client not authorized")
	}
	switch r.Method + " " + r.Path {
	case "GET /marketdata/v1/quotes":
		quotes := object{}
		for symbol := range strings.SplitSeq(r.queryFields().text("symbols"), ",") {
			if price := a.Tickers("shares")[symbol]; price > 0 {
				quotes[symbol] = object{"assetMainType": "EQUITY", "symbol": symbol, "quote": object{"lastPrice": price}}
			} else {
				quotes["errors"] = object{"invalidSymbols": list{symbol}}
			}
		}
		return Response{http.StatusOK, quotes}
	case "GET /trader/v1/accounts/accountNumbers":
		return Response{http.StatusOK, list{object{"accountNumber": "12345678", "hashValue": AccountID("schwab")}}}
	case "GET /trader/v1/userPreference":
		return Response{http.StatusOK, object{"streamerInfo": list{object{"schwabClientCustomerId": SchwabStreamerID, "schwabClientChannel": "N9"}}}}
	case "GET " + account:
		return Response{http.StatusOK, schwabAccount(a, r.queryFields().text("fields") == "positions")}
	case "GET " + account + "/orders":
		return listSchwabOrders(a, r.queryFields())
	case "GET " + account + "/transactions":
		return schwabTransfers(a, r.queryFields())
	case "POST " + account + "/orders":
		return placeSchwabOrder(a, r.bodyFields())
	}
	id, isOrder := strings.CutPrefix(r.Path, account+"/orders/")
	o, found := a.Find(engine.Filter{ID: parseID(id)})
	switch {
	case !isOrder:
		return notFound(r)
	case !found:
		return schwabError(http.StatusNotFound, "Order not found")
	case r.Method == http.MethodGet:
		return Response{http.StatusOK, schwabOrder(a, o)}
	case len(a.Cancel(engine.Filter{ID: o.ID})) == 0:
		return schwabError(http.StatusBadRequest, "Order cannot be canceled")
	case r.Method == http.MethodPut:
		return placeSchwabOrder(a, r.bodyFields())
	}
	return Response{Status: http.StatusOK}
}

func schwabAccount(a *engine.Account, withPositions bool) object {
	account := object{"type": "MARGIN", "accountNumber": "12345678", "currentBalances": object{"liquidationValue": a.Equity("")}}
	if held := sharePositions(a); withPositions && len(held) > 0 {
		account["positions"] = describeAll(held, func(b engine.Balance) object {
			return object{"longQuantity": max(b.Total, 0), "shortQuantity": max(-b.Total, 0), "instrument": object{"assetType": "EQUITY", "symbol": b.Asset}}
		})
	}
	return object{"securitiesAccount": account}
}

// schwabPeriod parses two required times, which are at most a year apart.
func schwabPeriod(fromText, toText string) (from, to time.Time, ok bool) {
	const layout = "2006-01-02T15:04:05.000Z"
	from, fromErr := time.Parse(layout, fromText)
	to, toErr := time.Parse(layout, toText)
	return from, to, fromErr == nil && toErr == nil && from.Before(to) && !from.AddDate(1, 0, 0).Before(to)
}

func schwabTransfers(a *engine.Account, query fields) Response {
	from, _, ok := schwabPeriod(query.text("startDate"), query.text("endDate"))
	if !ok || query.text("types") == "" {
		return schwabError(http.StatusBadRequest, "startDate, endDate and types are required")
	}
	transfers := list{}
	for _, e := range a.Ledger("", from) {
		kind := map[bool]string{true: "ACH_RECEIPT", false: "ACH_DISBURSEMENT"}[e.Amount > 0]
		if e.Type == engine.Transfer && e.Asset == "USD" && strings.Contains(query.text("types"), kind) {
			transfers = append(transfers, object{"activityId": e.ID, "time": e.Time.UTC().Format(schwabTime), "type": kind, "netAmount": e.Amount})
		}
	}
	return Response{http.StatusOK, transfers}
}

// placeSchwabOrder answers without a body. The header Location has the order's ID.
func placeSchwabOrder(a *engine.Account, body fields) Response {
	orders, err := readSchwabOrders(a, body)
	if err == nil {
		orders, err = placeShareOrders(a, orders)
	}
	if err != nil {
		return schwabError(http.StatusBadRequest, err.Error())
	}
	address := "https://api.schwabapi.com/trader/v1/accounts/" + AccountID("schwab") + "/orders/" + strconv.Itoa(orders[0].ID)
	return Response{http.StatusCreated, withHeader{http.Header{"Location": {address}}, nil}}
}

// readSchwabOrders returns one order with its children, or the orders of an OCO.
func readSchwabOrders(a *engine.Account, body fields) (children []engine.Order, err error) {
	for _, child := range body.list("childOrderStrategies") {
		more, err := readSchwabOrders(a, child)
		if err != nil {
			return nil, err
		}
		children = append(children, more...)
	}
	strategy, legs := body.text("orderStrategyType"), body.list("orderLegCollection")
	if strategy == "OCO" {
		return children, nil
	}
	if len(legs) != 1 || legs[0].object("instrument").text("assetType") != "EQUITY" || (strategy == "TRIGGER") != (len(children) > 0) {
		return nil, errors.New("only orders for shares are simulated, and only a TRIGGER has children")
	}
	i, err := a.Instrument("shares", legs[0].object("instrument").text("symbol"))
	if err != nil {
		return nil, err
	}
	instruction, orderType := legs[0].text("instruction"), body.text("orderType")
	o, err := shareOrder(i, strings.ReplaceAll(instruction, "_", ""), strings.ReplaceAll(orderType, "_", ""), legs[0].number("quantity"), body.number("price"), body.number("stopPrice"))
	o.Then, o.Extra["instruction"], o.Extra["orderType"] = children, instruction, orderType
	return []engine.Order{o}, err
}

// listSchwabOrders lists orders of any status, the newest first. Children are only in their parents, and the orders of an OCO in an entry without legs.
func listSchwabOrders(a *engine.Account, query fields) Response {
	from, to, ok := schwabPeriod(query.text("fromEnteredTime"), query.text("toEnteredTime"))
	if !ok {
		return schwabError(http.StatusBadRequest, "fromEnteredTime and toEnteredTime are required")
	}
	listed := list{}
	for _, o := range slices.Backward(a.Orders(engine.Filter{Since: from})) {
		entry := schwabOrder(a, o)
		if o.Group == o.ID {
			members := a.Orders(engine.Filter{Match: func(other engine.Order) bool { return other.Group == o.ID }})
			entry = object{"orderStrategyType": "OCO", "status": entry["status"], "childOrderStrategies": describeAll(members, func(member engine.Order) object { return schwabOrder(a, member) })}
		}
		if o.Parent == 0 && (o.Group == 0 || o.Group == o.ID) && o.Created.Before(to) && (query.text("status") == "" || query.text("status") == entry["status"]) {
			listed = append(listed, entry)
		}
	}
	return Response{http.StatusOK, listed[:min(len(listed), 3000)]}
}

func schwabOrder(a *engine.Account, o engine.Order) object {
	status := map[engine.Status]string{engine.Waiting: "AWAITING_STOP_CONDITION", engine.Resting: "WORKING", engine.Filled: "FILLED", engine.Canceled: "CANCELED", engine.Expired: "EXPIRED"}
	leg := object{"legId": 1, "instruction": o.Extra["instruction"], "quantity": o.Qty, "instrument": object{"assetType": "EQUITY", "symbol": o.Symbol}}
	order := object{
		"orderId": o.ID, "orderStrategyType": "SINGLE", "orderType": o.Extra["orderType"], "status": status[o.Status], "quantity": o.Qty, "filledQuantity": o.Filled,
		"orderLegCollection": list{leg}, "enteredTime": o.Created.UTC().Format(schwabTime),
	}
	for name, price := range map[string]float64{"price": o.Price, "stopPrice": o.Trigger} {
		if price != 0 {
			order[name] = price
		}
	}
	if fills := a.Fills(engine.Filter{ID: o.ID}); len(fills) > 0 {
		order["orderActivityCollection"] = describeAll(fills, func(f engine.Fill) object {
			return object{"activityType": "EXECUTION", "executionType": "FILL", "executionLegs": list{object{"legId": 1, "quantity": f.Qty, "price": f.Price}}}
		})
	}
	if children := a.Orders(engine.Filter{Match: func(child engine.Order) bool { return child.Parent == o.ID }}); len(children) > 0 {
		order["orderStrategyType"], order["childOrderStrategies"] = "TRIGGER", describeAll(children, func(child engine.Order) object { return schwabOrder(a, child) })
	}
	return order
}
