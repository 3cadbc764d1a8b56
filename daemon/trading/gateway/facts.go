package gateway

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"warder/api/verify"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// addFacts adds to the target what the policies and the audit log see of a request.
func addFacts(target *access.Target, call *broker.Call) {
	target.Context, target.Orders = call.PolicyContext(), describeBatch(call.Orders())
	if class := call.Class(); class == broker.ClassTrade || class == broker.ClassCancel {
		target.Parts, target.Trades = call.BatchPolicyContexts(), class == broker.ClassTrade
		target.MayExit = class == broker.ClassCancel || call.Effect() == trade.Stops ||
			slices.ContainsFunc(call.Orders(), func(o trade.OrderFacts) bool { return mayExit(&o, call) })
	}
	if orders := call.Orders(); len(orders) == 1 && orders[0].ClientID+orders[0].Trigger != "" { // after a crash, the client ID finds the order
		target.Notes = map[string]string{verify.NoteClientID: orders[0].ClientID, verify.NoteTrigger: orders[0].Trigger}
	}
}

// mayExit reports whether the trading limits could accept an order as an exit, perhaps after adding the broker's flag for exits or its ID.
func mayExit(o *trade.OrderFacts, call *broker.Call) bool {
	return o.Effect == trade.Reduces || o.ReducesInMode != "" || o.Side == "sell" || o.AmendedID != "" ||
		call.HasExitFlag() && (o.Kind == trade.Futures || o.Amends) || call.HasIDInstead() && o.Amends
}

// describeBatch returns a text such as "buy 0.001 BTCUSDT at 50000" for each order, or nil for a single order.
func describeBatch(orders []trade.OrderFacts) []string {
	if len(orders) < 2 {
		return nil
	}
	return describeOrders(orders)
}

func describeOrders(orders []trade.OrderFacts) (texts []string) {
	amount := func(before string, n money.Amount) string {
		if n.IsZero() {
			return ""
		}
		return before + n.String()
	}
	// Put the largest orders first, because the audit log truncates the list.
	largestFirst := func(a, b trade.OrderFacts) int {
		return cmp.Compare(cmp.Or(b.Notional.Units(), math.MaxInt64), cmp.Or(a.Notional.Units(), math.MaxInt64))
	}
	for _, o := range slices.SortedStableFunc(slices.Values(orders), largestFirst) {
		texts = append(texts, strings.TrimSpace(o.Side+amount(" ", o.Qty)+" "+o.Symbol+amount(" for ", o.QuoteQty)+amount(" at ", o.Price)))
	}
	return texts
}
