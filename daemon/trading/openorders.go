package trading

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets"
	"warder/daemon/trading/account"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
)

// planOpenOrders adds the open spot orders to a plan, and marks those that the bot shall get.
func (s botService) planOpenOrders(ctx context.Context, client account.Client, limit risk.Limit, survey bot.Survey, request *warderv1.PlanBotRequest, response *warderv1.PlanBotResponse) error {
	words, profile := request.GetAdoptOrders(), client.Profile
	wantsOrders := len(words) > 0 && !slices.Equal(words, []string{bot.NoOrders})
	if len(limit.Markets) > 0 && !slices.Contains(limit.Markets, trade.Spot) { // other orders count for the account
		response.ListsOpenOrders = true
		return bot.Select(nil, words)
	}
	if !profile.Account.FollowsSpot() && wantsOrders {
		return bot.NotFollowed(profile)
	} else if !profile.Account.FollowsSpot() {
		return nil
	}
	open, err := survey.OpenOrders(ctx, client, limit)
	if err != nil && (wantsOrders || len(request.GetSeenOrders()) > 0) {
		return bot.Unreadable("the open orders", err)
	} else if err != nil {
		return nil //nolint:nilerr // the bot can be added without them, and lists_open_orders says so
	}
	known, isShared := &book.Book{}, limit.Identity != identity.Principal{}
	if isShared {
		known = s.controls.Accounts.Ledger().Book(limit.Credential)
	}
	isDedicated := limit.Dedicated || (isShared && bot.IsDedicated(s.controls.Rules.LimitsOf(limit.Credential)))
	seen, err := toSeenOrders(request.GetSeenOrders(), isDedicated)
	if err != nil {
		return err
	}
	finder := bot.OrderFinder{Spec: &profile.Account, LookUp: client.LookUp, MayBeBots: bot.MayBeBots([]risk.Limit{limit}, known, limit.Identity)}
	orders, err := finder.Find(ctx, open, seen)
	if err != nil {
		return err
	}
	coins := func(name string) (qty money.Amount) {
		if at := slices.IndexFunc(request.GetAdopt(), func(c *warderv1.AdoptedCoins) bool { return book.IsSamePair(c.GetSymbol(), name) }); at >= 0 {
			qty, _ = risk.ParseAmount(request.GetAdopt()[at].GetQuantity()) // toAdoptedCoins has checked it
		}
		return qty
	}
	switch {
	case limit.Dedicated && !isShared && len(words) > 0 && !slices.Contains(words, bot.AllOrders):
		return fmt.Errorf("%w: in a dedicated account, all orders are the bot's; leave out --adopt-orders", rpc.ErrField)
	case limit.Dedicated && !isShared:
		words = []string{bot.AllOrders}
	}
	err = bot.SelectForNewBot(orders, words, coins, isDedicated)
	response.OpenOrders, response.ListsOpenOrders = fromOpenOrders(orders), true
	response.Warnings = append(response.Warnings, bot.WarnOfUnfollowed(orders)...)
	return err
}

func (s riskService) AssignOrders(ctx context.Context, request *warderv1.AssignOrdersRequest) (*warderv1.AssignOrdersResponse, error) {
	of, owner := secrets.AuthorizedCredential(ctx), rpc.AuthorizedObject[identity.Principal](ctx)
	profile, err := profileOf(ctx, s.credentials, of)
	if err != nil {
		return nil, err
	}
	if err := s.selectors.CheckIdentity(ctx, owner, of.Namespace); err != nil {
		return nil, err
	}
	switch {
	case (len(request.GetSelect()) == 0) == (len(request.GetOrders()) == 0) || slices.Contains(request.GetSelect(), bot.NoOrders):
		return nil, fmt.Errorf("%w: select %s orders, or name their symbols or IDs", rpc.ErrField, bot.AllOrders)
	case !profile.Account.FollowsSpot():
		return nil, bot.NotFollowed(profile)
	case s.leadership.isForLeader(profile):
		return nil, s.leadership.notLeaderError(ctx, profile.Title)
	}
	if err := s.controls.Rules.Reload(ctx); err != nil { // another node may just have stored the limit
		return nil, err
	}
	rpc.Release(ctx) // the exchange may be slow
	limits := limitsOfBot(s.controls, of, owner)
	seen, err := toSeenOrders(request.GetOrders(), bot.IsDedicated(limits))
	if err != nil {
		return nil, err
	}
	orders, err := bot.SelectOrders(ctx, s.controls, of, owner, limits, seen, request.GetSelect())
	if err != nil {
		return nil, err
	}
	response := &warderv1.AssignOrdersResponse{}
	if response.Orders, response.Warnings, err = s.adopt(ctx, of, owner, orders); err != nil {
		return nil, err
	}
	ownCoins := slices.DeleteFunc(s.controls.Accounts.Ledger().CoinsOf(of), func(c book.Coins) bool { return c.Owner != owner })
	response.Coins = rpc.ConvertAll(ownCoins, fromCoins)
	return response, nil
}

// toSeenOrders converts the orders of an earlier plan. A dedicated account gets its coins from the balances, which include all fills so far.
func toSeenOrders(messages []*warderv1.SeenOrder, isDedicated bool) (seen []bot.SeenOrder, err error) {
	for _, m := range messages {
		o := bot.SeenOrder{List: m.GetList(), Symbol: m.GetSymbol(), ID: m.GetId(), IncludesAllFills: isDedicated}
		if o.Filled, err = risk.ParseAmount(cmp.Or(m.GetFilled(), "0")); err != nil {
			return nil, fmt.Errorf("the filled part of the order %q: %w", o.ID, err)
		}
		seen = append(seen, o)
	}
	return seen, nil
}

// fromOpenOrders has a message for each order of a pair.
func fromOpenOrders(orders []*bot.OpenOrder) (messages []*warderv1.OpenSpotOrder) {
	for _, o := range orders {
		add := func(listed *trade.ListedOrder, pairID string) {
			messages = append(messages, &warderv1.OpenSpotOrder{
				Order: &warderv1.SeenOrder{Symbol: listed.Symbol, Id: listed.ID, List: listed.List, Filled: fromAmount(listed.Filled)},
				Side:  listed.Side, Quantity: fromAmount(listed.Qty), Price: fromAmount(listed.Price), Trigger: listed.Trigger,
				PairId: pairID, Adopted: o.IsAdopted, NotFollowed: !o.IsFollowed,
			})
		}
		if o.Second == nil {
			add(&o.ListedOrder, "")
			continue
		}
		add(&o.ListedOrder, o.Second.ID)
		add(o.Second, o.ID)
	}
	return messages
}
