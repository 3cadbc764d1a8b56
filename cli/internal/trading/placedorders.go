package trading

import (
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// This file gives a bot the open orders that it has placed, although Warder does not follow them: those from before 0.10.0, and those
// that a restored backup lacks. Each node has only its own audit log, so the client searches for them.

// assignCoins sets a bot's coins, and gives it the symbol's open orders that the request selects or the audit log shows as its own.
// The reply has only the bot's orders.
func assignCoins(c *session.Client, request *warderv1.AssignCoinsRequest) (*warderv1.AssignCoinsResponse, error) {
	reply, err := c.Risk.AssignCoins(c.Context(), request)
	if err != nil {
		return nil, err
	}
	c.LogWarnings(reply.GetWarnings())
	left := slices.DeleteFunc(slices.Clone(reply.GetOrders()), (*warderv1.OpenSpotOrder).GetAdopted)
	reply.Orders = slices.DeleteFunc(reply.Orders, func(o *warderv1.OpenSpotOrder) bool { return !o.GetAdopted() })
	if len(left) == 0 {
		return reply, nil
	}
	placed, err := findPlaced(c, request, left)
	if err != nil {
		return nil, failure.Refusal("when warder orders search works, repeat the command with the same --orders",
			"the coins are assigned, but the open orders (%s) may be the bot's, and the audit log cannot be searched: %s",
			orderIDs(left), failure.Summary(err))
	}
	if len(placed) == 0 {
		return reply, nil
	}
	return reply, addPlaced(c, request, placed, reply)
}

// addPlaced gives a bot the orders that it has placed, and adds them to the reply.
func addPlaced(
	c *session.Client, to *warderv1.AssignCoinsRequest, placed []*warderv1.OpenSpotOrder, reply *warderv1.AssignCoinsResponse,
) error {
	request := &warderv1.AssignOrdersRequest{Namespace: to.GetNamespace(), Name: to.GetName(), Identity: to.GetIdentity()}
	for _, o := range placed {
		request.Orders = append(request.Orders, o.GetOrder())
	}
	assigned, err := assignOrders(c.Context(), c, request)
	if err != nil {
		return failure.Refusal("correct the quantity, and repeat the command with the same --orders",
			"the coins are assigned, but the bot's open orders (%s) are not: %s", orderIDs(placed), failure.Summary(err))
	}
	if slices.ContainsFunc(placed, (*warderv1.OpenSpotOrder).GetNotFollowed) {
		return failure.Refusal("cancel them at the exchange, and repeat the command",
			"the coins are assigned, but Warder cannot follow all of the bot's open orders")
	}
	c.Noticef("the audit log shows that the bot has placed further open orders (%s), so it gets them too", orderIDs(placed))
	reply.Orders = append(reply.Orders, assigned.GetOrders()...)
	for _, coins := range assigned.GetCoins() {
		if coins.GetSymbol() == reply.GetCoins().GetSymbol() {
			reply.Coins = coins
		}
	}
	return nil
}

// findPlaced returns those of a symbol's open orders whose IDs the audit log has in an exchange's response to the bot.
// The log has only the first ID of a batch, and none of an order whose response was lost.
func findPlaced(c *session.Client, bot *warderv1.AssignCoinsRequest, open []*warderv1.OpenSpotOrder) ([]*warderv1.OpenSpotOrder, error) {
	query := &warderv1.SearchAuditRequest{
		Action: "credential.use", Principal: bot.GetIdentity(), Decision: warderv1.Decision_DECISION_ALLOW,
		Resource: &warderv1.Resource{Type: "credential", Namespace: bot.GetNamespace(), Name: bot.GetName()},
	}
	var joiner audit.OrderJoiner
	isPlaced := map[string]bool{} // by ID
	err := audit.Search(c.Context(), c, query, func(entry *warderv1.TailAuditResponse) error {
		o := joiner.Add(entry.GetRecord())
		if o == nil || o.Outcome == nil {
			return nil
		}
		if audit.Attribute(o.Decision, "class") == "trade" && hasSymbol(o.Decision, open[0].GetOrder().GetSymbol()) {
			isPlaced[audit.Attribute(o.Outcome, "order_id")] = true
		}
		return nil
	})
	delete(isPlaced, "")
	return slices.DeleteFunc(slices.Clone(open), func(o *warderv1.OpenSpotOrder) bool { return !isPlaced[o.GetOrder().GetId()] }), err
}
