package stubexchange

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// The values of the setting acctLv. The fourth is portfolio margin.
const okxSpotMode, okxFuturesMode, okxMultiCurrencyMode = "1", "2", "3"

func (a okxAccount) level() string { return a.Setting("acctLv", okxMultiCurrencyMode) }

// read answers a private GET request.
func (a okxAccount) read(path string, q fields) (list, error) {
	switch path {
	case "asset/currencies":
		return nil, nil
	case "asset/withdrawal-history":
		return describeAll(withdrawals(a.Account, fundingWallet, time.UnixMilli(int64(q.number("before"))+1)), func(e engine.Entry) object {
			return object{"wdId": strconv.Itoa(e.ID), "ccy": e.Asset, "amt": decimal(e.Amount), "state": "2", "ts": okxTime(e.Time)}
		}), nil
	case "account/config":
		return list{object{
			"uid": strconv.Itoa(userID(a.Account)), "acctLv": a.level(), "posMode": map[bool]string{false: "net_mode", true: "long_short_mode"}[a.Hedge()],
			"autoLoan": a.Setting("autoLoan", "false") == "true", "perm": a.Setting("perm", "read_only,trade"),
			"enableSpotBorrow": false,
		}}, nil
	case "account/balance":
		return list{object{"uTime": okxTime(time.Now()), "totalEq": decimal(a.Equity("")), "details": describeAll(a.Balances(""), func(b engine.Balance) object {
			return object{
				"ccy": b.Asset, "eq": decimal(b.Total + b.Unrealized), "eqUsd": decimal(b.Dollars), "cashBal": decimal(b.Total), "availBal": decimal(b.Free), "frozenBal": decimal(b.Locked),
			}
		})}}, nil
	case "account/positions":
		return describeAll(a.Positions(), a.describePosition), nil
	case "account/leverage-info":
		i, err := a.instrument(q.text("instId"), true)
		return list{object{"instId": i.Symbol, "mgnMode": q.text("mgnMode"), "posSide": "net", "lever": decimal(a.Leverage(i))}}, err
	case "account/bills", "account/bills-archive":
		billType := func(e engine.Entry) string { return map[bool]string{true: "1", false: "2"}[e.Type == engine.Transfer] }
		bills := slices.DeleteFunc(a.Ledger("", okxBegin(q)), func(e engine.Entry) bool { return q.text("type") != "" && q.text("type") != billType(e) })
		return okxPage(bills, q, func(e engine.Entry) int { return e.ID }, func(e engine.Entry) object {
			return object{"billId": strconv.Itoa(e.ID), "type": billType(e), "ccy": e.Asset, "balChg": decimal(e.Amount), "bal": decimal(e.Balance), "ts": okxTime(e.Time)}
		}), nil
	}
	return a.readOrders(path, q)
}

func okxBegin(q fields) time.Time { return time.UnixMilli(int64(q.number("begin"))) }

// describePosition describes a position. Only the size of a net position in futures has a sign.
func (a okxAccount) describePosition(p engine.Position) object {
	row := object{
		"instType": p.Market, "instId": p.Symbol, "mgnMode": a.Setting("margin_mode/"+p.Symbol, "cross"), "posSide": cmp.Or(p.PositionSide, "net"),
		"pos": decimal(p.Size()), "avgPx": decimal(p.EntryPrice), "markPx": decimal(p.MarkPrice), "upl": decimal(p.Unrealized), "lever": decimal(a.Leverage(p.Instrument)),
	}
	margin := map[bool]string{true: "margin", false: "imr"}[row["mgnMode"] == "isolated"]
	row[margin], row["notionalUsd"], row["liqPx"] = decimal(initialMargin(a.Account, p)), decimal(p.Value(p.Size(), p.MarkPrice)), ""
	if p.Market == "MARGIN" {
		row["posSide"], row["posCcy"] = "net", map[string]string{engine.Buy: p.Base, engine.Sell: p.Quote}[p.Side()]
	} else if p.PositionSide == "" {
		row["pos"] = decimal(p.Qty)
	}
	return row
}

// okxInertSettings are the endpoints that change nothing that the engine keeps.
var okxInertSettings = strings.Fields(`account/set-greeks account/set-isolated-mode account/set-auto-repay account/set-collateral-assets
	account/set-riskOffset-type account/set-riskOffset-amt account/set-settle-currency account/set-trading-config account/account-level-switch-preset
	account/activate-option account/mmp-config account/mmp-reset account/position/margin-balance rfq/mmp-config rfq/mmp-reset
	rfq/maker-instrument-settings copytrading/stop-copy-trading copytrading/batch-set-leverage`)

// change executes a POST request that is not about single orders. Like OKX, it answers with the request's parameters.
func (a okxAccount) change(path string, f fields) (object, error) {
	var err error
	switch path {
	case "trade/cancel-all-after":
		return a.setTimer(f)
	case "trade/close-position":
		err = a.closePosition(f)
	case "account/set-leverage":
		err = a.setLeverage(f)
	case "account/set-position-mode":
		if err = okxBadParameter("posMode"); f.text("posMode") == "net_mode" || f.text("posMode") == "long_short_mode" {
			err = a.SetHedge(f.text("posMode") == "long_short_mode")
		}
	case "account/set-account-level":
		if err = okxBadParameter("acctLv"); slices.Contains([]string{"1", "2", "3", "4"}, f.text("acctLv")) {
			err = nil
			a.Set("acctLv", f.text("acctLv"))
		}
	case "account/set-auto-loan":
		a.Set("autoLoan", cmp.Or(strings.ToLower(f.text("autoLoan")), "true"))
	case "account/set-fee-type":
		a.Set("feeType", f.text("feeType"))
	default:
		if !slices.Contains(okxInertSettings, path) {
			err = errOKXEndpoint
		}
	}
	return f, err
}

func (a okxAccount) setLeverage(f fields) error {
	leverage, mode := f.number("lever"), f.text("mgnMode")
	if !(leverage > 0 && leverage <= 125) || mode != "cross" && mode != "isolated" {
		return okxBadParameter("lever")
	}
	if f.text("instId") == "" && f.text("ccy") != "" {
		return nil // the leverage of a currency limits only how much the account can borrow
	}
	i, err := a.instrument(f.text("instId"), true)
	if err == nil {
		a.SetLeverage(i, leverage)
		a.Set("margin_mode/"+i.Symbol, mode)
	}
	return err
}

func (a okxAccount) closePosition(f fields) error {
	for _, p := range a.Positions() {
		if p.Symbol == f.text("instId") && cmp.Or(p.PositionSide, "net") == cmp.Or(f.text("posSide"), "net") {
			_, err := a.Place(engine.Order{Instrument: p.Instrument, Side: engine.Opposite(p.Side()), PositionSide: p.PositionSide, Qty: p.Size(), ReduceOnly: true})
			return err
		}
	}
	return okxError{"51023", "Position does not exist."}
}
