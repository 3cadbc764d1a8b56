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
	"warder/internal/slicesx"
)

// addFacts adds to the target what the policies and the audit log see of a request.
func addFacts(target *access.Target, call *broker.Call) {
	target.Context, target.PartNotes = call.PolicyContext(), describeBatch(call.Orders())
	if class := call.Class(); class == broker.ClassTrade || class == broker.ClassCancel {
		target.Parts, target.Priority = call.BatchPolicyContexts(), priorityOfTrading(call)
	}
	if orders := call.Orders(); len(orders) == 1 && orders[0].ClientID+orders[0].Trigger != "" { // after a crash, the client ID finds the order
		target.Notes = map[string]string{verify.NoteClientID: orders[0].ClientID, verify.NoteTrigger: orders[0].Trigger}
	}
}

// priorityOfTrading returns the priority of a request that trades or cancels. It is urgent if it cancels, or may reduce a position.
func priorityOfTrading(call *broker.Call) access.Priority {
	stops := call.Class() == broker.ClassCancel || call.Effect() == trade.Stops
	if stops || slices.ContainsFunc(call.Orders(), func(o trade.OrderFacts) bool { return mayExit(&o, call) }) {
		return access.Urgent
	}
	return access.Important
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
	return describeOrders(orders, nil)
}

// describeOrders returns a text for each order. changes is nil, or has for each order what Warder has changed in it.
func describeOrders(orders []trade.OrderFacts, changes []string) []string {
	amount := func(before string, n money.Amount) string {
		if n.IsZero() {
			return ""
		}
		return before + n.String()
	}
	type described struct {
		value int64
		text  string
	}
	var all []described
	for i, o := range orders {
		text := strings.TrimSpace(o.Side + amount(" ", o.Qty) + " " + o.Symbol + amount(" for ", o.QuoteQty) + amount(" at ", o.Price))
		if changes != nil && changes[i] != "" {
			text += " (changed by Warder: " + changes[i] + ")"
		}
		all = append(all, described{cmp.Or(o.Notional.Units(), math.MaxInt64), text})
	}
	// Put the largest orders first, because the audit log truncates the list.
	slices.SortStableFunc(all, func(a, b described) int { return cmp.Compare(b.value, a.value) })
	return slicesx.Map(all, func(d described) string { return d.text })
}
