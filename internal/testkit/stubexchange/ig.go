package stubexchange

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// ig imitates IG's REST API for an account with CFDs (labs.ig.com, and tests/data in github.com/ig-python/trading-ig). The deals in one market form
// one position, whose ID is DI and the market's name.
func ig() exchange {
	return exchange{
		name: "ig", hosts: []string{"api.ig.com", "demo-api.ig.com"}, environment: liveOr("demo", "demo-api.ig.com"), serve: serveIG,
		instruments: []engine.Instrument{
			{Market: "cfd", Symbol: "CS.D.EURUSD.MINI.IP", Base: "EUR", Quote: "USD", Kind: engine.Linear, ContractSize: 10000},
			{Market: "cfd", Symbol: "CS.D.CFDGOLD.CFDGC.IP", Base: "XAU", Quote: "USD", Kind: engine.Linear, ContractSize: 100},
		},
	}
}

func igError(status int, code string) Response { return Response{status, object{"errorCode": code}} }

func serveIG(s *Server, key Key, r *Request) Response {
	a, path, method := s.Account("ig"), strings.TrimPrefix(r.Path, "/gateway/deal"), r.Method
	if method == http.MethodPost && r.Header.Get("_method") == http.MethodDelete {
		method = http.MethodDelete
	}
	switch {
	case method == http.MethodPost && strings.HasPrefix(path, "/session"):
		return s.Logins("ig").ServeSession(key, r)
	case r.Header.Get("X-IG-API-KEY") != key.ID:
		return igError(http.StatusForbidden, "error.security.api-key-invalid")
	case !s.Logins("ig").Accepts(r):
		return igError(http.StatusUnauthorized, "error.security.client-token-invalid")
	case r.Header.Get("Authorization") != "" && r.Header.Get("IG-ACCOUNT-ID") != AccountID("ig"):
		return igError(http.StatusUnauthorized, "error.security.account-token-missing")
	case r.Method == http.MethodDelete && r.Body != "":
		return igError(http.StatusBadRequest, "validation.null-not-allowed.request")
	}
	at := strings.LastIndexByte(path, '/')
	name := path[at+1:]
	if at > 0 && name != "otc" {
		path = path[:at] + "/*"
	}
	switch method + " " + path + " " + cmp.Or(r.Header.Get("Version"), "1") {
	case "GET /session 1":
		header := http.Header{}
		if r.queryFields().flag("fetchSessionTokens") {
			header.Set("CST", s.Logins("ig").Issue())
			header.Set("X-SECURITY-TOKEN", s.Logins("ig").Issue())
		}
		return Response{http.StatusOK, withHeader{header, object{"accountId": AccountID("ig"), "currency": "USD"}}}
	case "GET /accounts 1":
		return Response{http.StatusOK, object{"accounts": list{object{"accountId": AccountID("ig"), "preferred": true, "currency": "USD", "balance": object{"balance": a.Equity("")}}}}}
	case "GET /markets/* 1", "GET /markets/* 3":
		return igMarket(a, name, func(market object) object { return market })
	case "GET /markets 1", "GET /markets 2":
		return igMarket(a, r.queryFields().text("epics"), func(market object) object { return object{"marketDetails": list{market}} })
	case "GET /positions 2":
		return Response{http.StatusOK, object{"positions": describeAll(a.Positions(), func(p engine.Position) object {
			return object{"position": object{"dealId": "DI" + p.Base, "direction": strings.ToUpper(p.Side()), "size": p.Size(), "level": p.EntryPrice}, "market": object{"epic": p.Symbol}}
		})}}
	case "GET /workingorders 2":
		return Response{http.StatusOK, object{"workingOrders": describeAll(a.Open(engine.Filter{Match: func(o engine.Order) bool { return o.List != "exits" }}), igWorkingOrder)}}
	case "POST /positions/otc 2":
		return igConfirm(a)(placeIGOrder(a, r.bodyFields(), false))
	case "POST /workingorders/otc 2":
		return igConfirm(a)(placeIGOrder(a, r.bodyFields(), true))
	case "DELETE /positions/otc 1":
		return igConfirm(a)(closeIGPosition(a, r.bodyFields()))
	case "DELETE /workingorders/otc/* 2":
		if canceled := a.Cancel(engine.Filter{ID: parseID(strings.TrimPrefix(name, "DO"))}); len(canceled) > 0 {
			return igConfirm(a)(canceled[0], nil)
		}
		return igConfirm(a)(engine.Order{}, errors.New("ORDER_NOT_FOUND"))
	case "GET /confirms/* 1":
		if text := a.Setting("confirm "+name, ""); text != "" {
			return Response{http.StatusOK, decodeJSON(text)}
		}
		return igError(http.StatusNotFound, "error.confirms.deal-not-found")
	}
	return notFound(r)
}

func igMarket(a *engine.Account, epic string, wrap func(object) object) Response {
	i, err := a.Instrument("cfd", epic)
	if err != nil || a.Price(i) == 0 {
		return igError(http.StatusNotFound, "error.service.marketdata.instrument.epic.unavailable")
	}
	return Response{http.StatusOK, wrap(object{
		"instrument": object{"epic": epic, "expiry": "-", "contractSize": decimal(i.ContractSize)}, "snapshot": object{"marketStatus": "TRADEABLE", "bid": a.Price(i), "offer": a.Price(i)},
	})}
}

// igConfirm returns a function that answers with a reference, also for a rejected deal. GET /confirms has the outcome.
func igConfirm(a *engine.Account) func(engine.Order, error) Response {
	return func(o engine.Order, err error) Response {
		reference := cmp.Or(o.ClientID, "REF"+strconv.Itoa(o.ID))
		confirm := object{"dealReference": reference, "dealId": "DO" + strconv.Itoa(o.ID), "dealStatus": "ACCEPTED", "reason": "SUCCESS", "epic": o.Symbol}
		if o.Filled > 0 {
			confirm["dealId"] = "DI" + o.Base
		}
		if err != nil {
			confirm["dealStatus"], confirm["reason"] = "REJECTED", err.Error()
		}
		a.Set("confirm "+reference, string(mustMarshalJSON(confirm)))
		return Response{http.StatusOK, object{"dealReference": reference}}
	}
}

// placeIGOrder opens a position at once, or places a working order.
func placeIGOrder(a *engine.Account, body fields, isWorking bool) (engine.Order, error) {
	i, err := a.Instrument("cfd", body.text("epic"))
	o := engine.Order{Instrument: i, Side: strings.ToLower(body.text("direction")), Qty: body.number("size"), ClientID: body.text("dealReference")}
	o.Then = cfdExits(o, body.number("limitLevel"), body.number("stopLevel"))
	switch level := body.number("level"); {
	case err != nil || body.text("currencyCode") != i.Quote || body.text("expiry") == "" || body.text("guaranteedStop") == "":
		return o, errors.New("INSTRUMENT_NOT_FOUND")
	case !isWorking && body.text("orderType") == "MARKET" && level == 0:
	case !isWorking && body.text("orderType") == "LIMIT" && level != 0:
		o.Price, o.TimeInForce = level, engine.FOK
	case isWorking && body.text("type") == "LIMIT" && level != 0:
		o.Price = level
	case isWorking && body.text("type") == "STOP" && level != 0:
		o.Trigger, o.When = level, engine.StopLoss(o.Side)
	default:
		return o, errors.New("ATTACHED_ORDER_LEVEL_ERROR")
	}
	return a.Place(o)
}

// closeIGPosition closes the position that either dealId or epic names.
func closeIGPosition(a *engine.Account, body fields) (engine.Order, error) {
	for _, p := range a.Positions() {
		if named := body.text("dealId") + body.text("epic"); named == "DI"+p.Base || named == p.Symbol {
			return a.Place(engine.Order{Instrument: p.Instrument, Side: strings.ToLower(body.text("direction")), Qty: body.number("size"), ReduceOnly: true})
		}
	}
	return engine.Order{}, errors.New("POSITION_NOT_AVAILABLE_TO_CLOSE")
}

func igWorkingOrder(o engine.Order) object {
	return object{"workingOrderData": object{
		"dealId": "DO" + strconv.Itoa(o.ID), "epic": o.Symbol, "direction": strings.ToUpper(o.Side), "orderSize": o.Qty, "orderLevel": cmp.Or(o.Price, o.Trigger),
		"orderType": map[bool]string{true: "LIMIT", false: "STOP"}[o.Price != 0], "currencyCode": o.Quote,
	}}
}
