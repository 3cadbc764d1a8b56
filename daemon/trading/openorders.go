package trading

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/core/identity"
	"warder/daemon/core/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

// This file lets open spot orders move in with their bot.

// maxNamedOrders is how many orders a warning names.
const maxNamedOrders = 5

// planOpenOrders adds the open spot orders to a plan, and marks those that the bot shall get.
func (s botService) planOpenOrders(ctx context.Context, client account.Client, limit risk.Limit, survey bot.Survey, request *warderv1.PlanBotRequest, response *warderv1.PlanBotResponse) error {
	words, profile := request.GetAdoptOrders(), client.Profile
	wantsOrders := len(words) > 0 && !slices.Equal(words, []string{bot.NoOrders})
	if len(limit.Markets) > 0 && !slices.Contains(limit.Markets, trade.Spot) { // other orders count for the account
		response.ListsOpenOrders = true
		return bot.Select(nil, words)
	}
	if !profile.Account.FollowsSpot() && wantsOrders {
		return errNotFollowed(profile)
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
		known = s.controls.Ledger().Book(limit.Credential)
	}
	isDedicated := limit.Dedicated || isShared && isDedicatedBy(s.controls.LimitsOf(limit.Credential))
	seen, err := toSeenOrders(request.GetSeenOrders(), isDedicated)
	if err != nil {
		return err
	}
	finder := bot.OrderFinder{Spec: &profile.Account, LookUp: client.LookUp, MayBeBots: mayBeBots([]risk.Limit{limit}, known, limit.Identity)}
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
		err = bot.Select(orders, []string{bot.AllOrders})
	case len(words) == 0:
		bot.SelectFittingSales(orders, coins)
	default:
		err = bot.Select(orders, words)
	}
	if err == nil && !isDedicated {
		err = bot.CheckSales(orders, coins, func(name string, lacking money.Amount) string {
			return fmt.Sprintf("name the bot's coins with --adopt %s=%s", name, coins(name).Add(lacking))
		})
	}
	response.OpenOrders, response.ListsOpenOrders = fromOpenOrders(orders), true
	response.Warnings = append(response.Warnings, warnOfUnfollowed(orders)...)
	return err
}

func (s riskService) AssignOrders(ctx context.Context, request *warderv1.AssignOrdersRequest) (*warderv1.AssignOrdersResponse, error) {
	of, owner := secrets.AuthorizedCredential(ctx), rpc.AuthorizedObject[identity.Principal](ctx)
	profile, err := profileOf(ctx, s.credentials, of)
	if err != nil {
		return nil, err
	}
	if err := s.checkIdentity(ctx, owner, of.Namespace); err != nil {
		return nil, err
	}
	switch {
	case (len(request.GetSelect()) == 0) == (len(request.GetOrders()) == 0) || slices.Contains(request.GetSelect(), bot.NoOrders):
		return nil, fmt.Errorf("%w: select %s orders, or name their symbols or IDs", rpc.ErrField, bot.AllOrders)
	case !profile.Account.FollowsSpot():
		return nil, errNotFollowed(profile)
	case profile.HasNonces() && !s.isLeader():
		return nil, fmt.Errorf("only the cluster's leader sends requests to %s: %w", profile.Title, cluster.ErrNoLeader)
	}
	if err := s.controls.Reload(ctx); err != nil { // another node may just have stored the limit
		return nil, err
	}
	rpc.Release(ctx) // the exchange may be slow
	orders, err := s.selectOrders(ctx, of, owner, request)
	if err != nil {
		return nil, err
	}
	response := &warderv1.AssignOrdersResponse{Warnings: warnOfUnfollowed(orders)}
	orders = slices.DeleteFunc(orders, func(o *bot.OpenOrder) bool { return !o.IsAdopted })
	if err := s.adoptOrders(ctx, of, owner, orders); err != nil {
		return nil, err
	}
	known := s.controls.Ledger().Book(of)
	for _, o := range orders {
		if o.IsAdopted = ownerOf(known, o.Symbol, o.ID) == owner; !o.IsAdopted {
			response.Warnings = append(response.Warnings, fmt.Sprintf("the order %s is or may be one that a bot has placed through Warder, so it stays as it is", o.ID))
		}
	}
	response.Orders = fromOpenOrders(slices.DeleteFunc(slices.Clone(orders), func(o *bot.OpenOrder) bool { return !o.IsAdopted }))
	if changed := nameOrders(orders, func(o *bot.OpenOrder) bool { return o.Ended || o.FilledSince.Sign() > 0 }); changed != "" {
		response.Warnings = append(response.Warnings, "these orders were filled or triggered meanwhile, which changes the bot's coins: "+changed)
		// If this reading fails, the next one counts the fills. Until then, the orders count in full.
		_, _ = s.controls.Ledger().Holdings(ctx, of, func(who identity.Principal, _ string) bool { return who == owner })
	}
	ownCoins := slices.DeleteFunc(s.controls.Ledger().CoinsOf(of), func(c book.Coins) bool { return c.Owner != owner })
	response.Coins = rpc.ConvertAll(ownCoins, fromCoins)
	return response, nil
}

// selectOrders reads the orders that a bot could get, and marks those of the request.
func (s riskService) selectOrders(ctx context.Context, of credential.Handle, owner identity.Principal, request *warderv1.AssignOrdersRequest) ([]*bot.OpenOrder, error) {
	limits := slices.DeleteFunc(s.controls.LimitsOf(of), func(l risk.Limit) bool { return l.Identity != owner && l.Identity != identity.Principal{} })
	seen, err := toSeenOrders(request.GetOrders(), isDedicatedBy(limits))
	if err != nil {
		return nil, err
	}
	opened, err := s.controls.Reader(of).Open(ctx)
	if err != nil {
		return nil, err
	}
	filter := account.Filter{Kinds: []trade.MarketKind{trade.Spot}}
	for _, l := range limits {
		filter.Symbols = append(filter.Symbols, l.Symbols...)
	}
	open, err := patiently(ctx, 3, func(ctx context.Context) ([]trade.ListedOrder, error) { return opened.OpenOrders(ctx, filter) })
	if err != nil {
		return nil, bot.Unreadable("the open orders", err)
	}
	if err := s.awaitOtherNodes(ctx, of, open); err != nil {
		return nil, err
	}
	finder := bot.OrderFinder{Spec: &opened.Profile.Account, LookUp: opened.LookUp, MayBeBots: mayBeBots(limits, s.controls.Ledger().Book(of), owner)}
	orders, err := finder.Find(ctx, open, seen)
	if err != nil {
		return nil, err
	}
	if len(seen) == 0 {
		return orders, bot.Select(orders, request.GetSelect())
	}
	orders = slices.DeleteFunc(orders, func(o *bot.OpenOrder) bool { return !o.IsSeen })
	return orders, bot.Select(orders, []string{bot.AllOrders})
}

// patiently repeats a failed read after a pause. The checks of "warder bot add" may just have used up the exchange's rate limit.
func patiently[T any](ctx context.Context, attempts int, read func(context.Context) (T, error)) (T, error) {
	const pause = 2500 * time.Millisecond
	for attempt := 1; ; attempt++ {
		answer, err := read(ctx)
		if err == nil || attempt == attempts {
			return answer, err
		}
		select {
		case <-ctx.Done():
			return answer, err
		case <-time.After(pause):
		}
	}
}

// awaitOtherNodes brings this node's book up to date. If a listed order is new, it first lets other nodes publish whose that is.
func (s riskService) awaitOtherNodes(ctx context.Context, of credential.Handle, open []trade.ListedOrder) error {
	isNew := func(o trade.ListedOrder) bool { return time.Since(o.Created) < timing.Publish }
	if len(s.controls.Ledger().Book(of).Nodes) > 1 && slices.ContainsFunc(open, isNew) {
		select {
		case <-ctx.Done():
		case <-time.After(timing.Publish):
		}
	}
	_, err := s.controls.Ledger().Status(ctx, of, false)
	return err
}

// adoptOrders adds orders to the book, if it has room for them and the bot has the coins that they sell.
func (s riskService) adoptOrders(ctx context.Context, of credential.Handle, owner identity.Principal, orders []*bot.OpenOrder) error {
	known := s.controls.Ledger().Book(of)
	orders = slices.DeleteFunc(slices.Clone(orders), func(o *bot.OpenOrder) bool { return known.Knows(o.Symbol, o.ID) })
	if len(known.Orders)+len(orders) > book.MaxOrders {
		return fmt.Errorf("%w: Warder follows at most %d orders in an account; cancel some", bot.ErrAdoption, book.MaxOrders)
	}
	free := func(name string) money.Amount {
		coins, _ := known.CoinsOf(owner, name)
		return coins.Qty.Sub(coins.InOpenSales)
	}
	err := bot.CheckSales(orders, free, func(name string, lacking money.Amount) string {
		coins, _ := known.CoinsOf(owner, name)
		return fmt.Sprintf("first run: warder limit assign %s --identity %s %s=%s", of, owner, name, coins.Qty.Add(lacking))
	})
	if err != nil && !isDedicatedBy(s.controls.LimitsOf(of)) {
		return err
	}
	err = s.controls.Ledger().AdoptOrders(ctx, of, owner, rpc.ConvertAll(orders, (*bot.OpenOrder).ForBook))
	s.controls.Ledger().NoteChange(of)
	return err
}

func errNotFollowed(p *broker.Profile) error {
	return fmt.Errorf("%w: Warder cannot find out what a spot order fills at %s; cancel the bot's orders there, and give it only its coins", bot.ErrAdoption, p.Title)
}

func isDedicatedBy(limits []risk.Limit) bool {
	return slices.ContainsFunc(limits, func(l risk.Limit) bool { return l.Dedicated })
}

// ownerOf returns the bot whose spot order the book follows under an ID, or the zero principal.
func ownerOf(known *book.Book, name, id string) identity.Principal {
	if at := slices.IndexFunc(known.Orders, func(o *book.Order) bool { return o.HasID(name, id) }); at >= 0 {
		return known.Orders[at].Owner
	}
	return identity.Principal{}
}

// mayBeBots returns a function for [bot.OrderFinder].
func mayBeBots(limits []risk.Limit, known *book.Book, owner identity.Principal) func(name, id string) bool {
	return func(name, id string) bool {
		isAllowed := !slices.ContainsFunc(limits, func(l risk.Limit) bool { return !allowsSpot(&l, name) })
		return isAllowed && (!known.Knows(name, id) || ownerOf(known, name, id) == owner)
	}
}

// allowsSpot is [risk.Limit.Allows] for a spot symbol, and also for a planned limit, which knows no other spellings yet.
func allowsSpot(l *risk.Limit, name string) bool {
	matches := func(entry string) bool { return symbol.ParseEntry(entry).Matches(name, false) }
	return l.Allows(name, trade.Spot) || (len(l.Markets) == 0 || slices.Contains(l.Markets, trade.Spot)) && slices.ContainsFunc(l.Symbols, matches)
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

func warnOfUnfollowed(orders []*bot.OpenOrder) []string {
	names := nameOrders(orders, func(o *bot.OpenOrder) bool { return !o.IsFollowed })
	if names == "" {
		return nil
	}
	return []string{"Warder cannot follow these kinds of open orders, so no bot can get them: " + names + "; if they are the bot's, cancel them at the exchange"}
}

// nameOrders names the first of the selected orders, or returns "".
func nameOrders(orders []*bot.OpenOrder, selects func(*bot.OpenOrder) bool) string {
	var names []string
	for _, o := range orders {
		if selects(o) {
			names = append(names, fmt.Sprintf("%s in %s (%s)", cmp.Or(o.ID, "one"), o.Symbol, o.List))
		}
	}
	if more := len(names) - maxNamedOrders; more > 0 {
		names = append(names[:maxNamedOrders], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}
