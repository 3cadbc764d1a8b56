package trading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// This file lets a bot take over its open spot orders.

const (
	noOrders = "none"
	// maxShownOrders is how many orders a table has. A grid can have hundreds.
	maxShownOrders = 20
)

// wantsOrders reports whether --adopt-orders or the operator's answer names orders.
func (r *botAdder) wantsOrders() bool {
	return slices.ContainsFunc(r.request.GetAdoptOrders(), func(word string) bool { return word != noOrders })
}

// noteOpenOrders keeps the first plan's orders in the request. An order that is filled during a question then still changes the bot's coins.
func (r *botAdder) noteOpenOrders() error {
	if r.wantsOrders() && !r.plan.GetListsOpenOrders() {
		return failure.Refusal("nothing was stored; cancel the bot's orders and leave out --adopt-orders",
			"the node cannot give open orders to this bot")
	}
	if r.couldTradeBefore() {
		return nil
	}
	for _, o := range r.plan.GetOpenOrders() {
		if !o.GetNotFollowed() {
			r.request.SeenOrders = append(r.request.SeenOrders, o.GetOrder())
		}
	}
	return nil
}

// askForOpenOrders shows the open orders at a terminal, and asks whose they are. It repeats the question after a wrong answer.
func (r *botAdder) askForOpenOrders(ctx context.Context) error {
	if len(r.request.GetSeenOrders()) == 0 || len(r.options.adoptOrders) > 0 {
		return nil
	}
	if r.request.GetDedicatedAccount() || !r.mayAsk() {
		return nil
	}
	proposal := noOrders
	if ids := orderIDs(r.adoptedOrders()); ids != "" {
		proposal = ids
	}
	orders := orderTexts(r.plan.GetOpenOrders())
	_, _ = fmt.Fprint(r.Stderr, output.Escape("These orders are open in the bot's symbols:\n  "+strings.Join(orders, "\n  ")+
		"\nThe fills of the bot's orders change its coins. The other orders stay yours.\n"))
	for {
		_, _ = fmt.Fprint(r.Stderr, output.Escape("Which are the bot's: all, none, or symbols and IDs with commas? ["+proposal+"] "))
		answer := strings.ReplaceAll(r.ReadAnswer(), " ", ",")
		if err := r.CheckInterrupted(); err != nil {
			return err
		}
		if answer == "" { // accepts the plan as it is
			r.hasChosenOrders = true
			return nil
		}
		r.request.AdoptOrders = slices.DeleteFunc(strings.Split(answer, ","), func(word string) bool { return word == "" })
		plan, err := r.planBot(ctx, r.request)
		if !errors.Is(err, client.ErrInvalidArgument) {
			r.plan, r.hasChosenOrders = plan, true
			return err
		}
		r.request.AdoptOrders = nil
		r.Logf("%s", failure.Summary(err))
	}
}

// adoptedOrders returns the orders that the plan gives to the bot.
func (r *botAdder) adoptedOrders() []*warderv1.OpenSpotOrder {
	return slices.DeleteFunc(slices.Clone(r.plan.GetOpenOrders()), func(o *warderv1.OpenSpotOrder) bool { return !o.GetAdopted() || r.couldTradeBefore() })
}

// otherOrders returns the open orders that the bot does not get.
func (r *botAdder) otherOrders() []*warderv1.OpenSpotOrder {
	return slices.DeleteFunc(slices.Clone(r.plan.GetOpenOrders()), func(o *warderv1.OpenSpotOrder) bool { return o.GetAdopted() || r.couldTradeBefore() })
}

// orderWarnings says whose the open orders are, unless the operator has said that.
func (r *botAdder) orderWarnings() (warnings []string) {
	later := r.assignCommand("--orders all")
	switch {
	case r.couldTradeBefore() && len(r.options.adoptOrders) > 0:
		return []string{"--adopt-orders is ignored, because the bot exists and may have traded; to give it open orders, run: " + later}
	case !r.plan.GetListsOpenOrders() && len(r.request.GetAdopt()) > 0:
		return []string{"Warder does not follow the bot's earlier orders; if one is filled before the bot replaces it, run: " + r.assignCommand("SYMBOL=QUANTITY")}
	case r.hasChosenOrders || len(r.options.adoptOrders) > 0 || r.request.GetDedicatedAccount():
		return nil
	}
	if sales := r.adoptedOrders(); len(sales) > 0 {
		warnings = append(warnings, fmt.Sprintf("the open sales that fit the adopted coins count as the bot's (%s), and their fills take these coins; "+
			"--adopt-orders none leaves all orders yours", orderIDs(sales)))
	}
	if left := slices.DeleteFunc(r.otherOrders(), (*warderv1.OpenSpotOrder).GetNotFollowed); len(left) > 0 {
		whose := "count as yours, so the bot cannot sell what they buy"
		if r.stored.sharedLimit.GetDedicatedAccount() {
			whose = "belong to no single bot"
		}
		warnings = append(warnings, fmt.Sprintf("without --adopt-orders, the open orders (%s) %s; if they are this bot's, run before it starts: %s",
			orderIDs(left), whose, later))
	}
	return warnings
}

// assignOrders also logs the answer's warnings.
func assignOrders(ctx context.Context, c *session.Client, request *warderv1.AssignOrdersRequest) (*warderv1.AssignOrdersResponse, error) {
	reply, err := c.Risk.AssignOrders(ctx, request)
	c.LogWarnings(reply.GetWarnings())
	return reply, err
}

// orderIDs returns the IDs of a few orders, or the number of many.
func orderIDs(orders []*warderv1.OpenSpotOrder) string {
	const most = 5
	var ids []string
	for _, o := range orders[:min(len(orders), most)] {
		ids = append(ids, o.GetOrder().GetId())
	}
	if len(orders) > most {
		ids = append(ids, fmt.Sprintf("and %d more", len(orders)-most))
	}
	return strings.Join(ids, ", ")
}

// orderTexts describes each order in one line, such as "17: sell 0.2 ETHUSDT at 2970, stop at 3000".
func orderTexts(orders []*warderv1.OpenSpotOrder) (texts []string) {
	for _, o := range orders {
		name := o.GetOrder()
		text := strings.Join(strings.Fields(fmt.Sprintf("%s: %s %s %s", cmp.Or(name.GetId(), "no ID"), o.GetSide(), o.GetQuantity(), name.GetSymbol())), " ")
		for _, part := range [][2]string{{" at ", o.GetPrice()}, {", stop at ", o.GetTrigger()}, {", filled ", name.GetFilled()}, {", in a pair with ", o.GetPairId()}} {
			if part[1] != "" {
				text += part[0] + part[1]
			}
		}
		if o.GetNotFollowed() {
			text += " (Warder cannot follow it)"
		}
		texts = append(texts, text)
	}
	return texts
}

// firstOrders shortens the texts of many orders for a table.
func firstOrders(texts []string) []string {
	if len(texts) <= maxShownOrders {
		return texts
	}
	return append(slices.Clone(texts[:maxShownOrders]), fmt.Sprintf("and %d more", len(texts)-maxShownOrders))
}
