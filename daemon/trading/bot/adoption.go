package bot

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
	"warder/internal/wait"
)

// maxNamedOrders is how many orders a warning names.
const maxNamedOrders = 5

// SelectOrders reads the orders that a bot could get, and marks those that were seen, or else those that the words select.
func SelectOrders(ctx context.Context, controls *risk.Controls, of credential.Handle, owner identity.Principal,
	limits []risk.Limit, seen []SeenOrder, words []string,
) ([]*OpenOrder, error) {
	opened, err := controls.Accounts.Reader(of).Open(ctx)
	if err != nil {
		return nil, err
	}
	return SelectOrdersAt(ctx, controls, opened, opened.Profile, of, owner, limits, seen, words)
}

// SelectOrdersAt is [SelectOrders] for an account whose key need not be stored.
func SelectOrdersAt(ctx context.Context, controls *risk.Controls, opened reader.Source, p *broker.Profile, of credential.Handle,
	owner identity.Principal, limits []risk.Limit, seen []SeenOrder, words []string,
) ([]*OpenOrder, error) {
	filter := account.Filter{Kinds: []trade.MarketKind{trade.Spot}}
	for _, l := range limits {
		filter.Symbols = append(filter.Symbols, l.Symbols...)
	}
	open, err := Patiently(ctx, 3, func(ctx context.Context) ([]trade.ListedOrder, error) { return opened.OpenOrders(ctx, filter) })
	if err != nil {
		return nil, Unreadable("the open orders", err)
	}
	if err := awaitOtherNodes(ctx, controls, of, open); err != nil {
		return nil, err
	}
	finder := OrderFinder{Spec: &p.Account, LookUp: opened.LookUp,
		MayBeBots: MayBeBots(limits, controls.Accounts.Ledger().Book(of), owner)}
	orders, err := finder.Find(ctx, open, seen)
	if err != nil {
		return nil, err
	}
	if len(seen) == 0 {
		return orders, Select(orders, words)
	}
	orders = slices.DeleteFunc(orders, func(o *OpenOrder) bool { return !o.IsSeen })
	return orders, Select(orders, []string{AllOrders})
}

// Patiently repeats a failed read after a pause. The checks of "warder bot add" may just have used up the exchange's rate limit.
func Patiently[T any](ctx context.Context, attempts int, read func(context.Context) (T, error)) (T, error) {
	const pause = 2500 * time.Millisecond
	for attempt := 1; ; attempt++ {
		answer, err := read(ctx)
		if err == nil || attempt == attempts {
			return answer, err
		}
		if wait.Sleep(ctx, pause) != nil {
			return answer, err
		}
	}
}

// awaitOtherNodes brings this node's book up to date. If a listed order is new, it first lets other nodes publish whose that is.
func awaitOtherNodes(ctx context.Context, controls *risk.Controls, of credential.Handle, open []trade.ListedOrder) error {
	isNew := func(o trade.ListedOrder) bool { return time.Since(o.Created) < timing.Publish }
	if len(controls.Accounts.Ledger().Book(of).Nodes) > 1 && slices.ContainsFunc(open, isNew) {
		_ = wait.Sleep(ctx, timing.Publish) // the next step notices that ctx has ended
	}
	_, err := controls.Accounts.Ledger().Status(ctx, of, false)
	return err
}

// AdoptOrders adds orders to the book, if [CheckAdoption] admits them.
func AdoptOrders(ctx context.Context, controls *risk.Controls, of credential.Handle, owner identity.Principal, orders []*OpenOrder) error {
	known := controls.Accounts.Ledger().Book(of)
	if err := CheckAdoption(known, of, owner, orders, IsDedicated(controls.Rules.LimitsOf(of))); err != nil {
		return err
	}
	err := controls.Accounts.Ledger().AdoptOrders(ctx, of, owner, slicesx.Map(unknownTo(known, orders), (*OpenOrder).ForBook))
	controls.Accounts.Ledger().NoteChange(of)
	return err
}

func unknownTo(known *book.Book, orders []*OpenOrder) []*OpenOrder {
	return slices.DeleteFunc(slices.Clone(orders), func(o *OpenOrder) bool { return known.Knows(o.Symbol, o.ID) })
}

// CheckAdoption refuses orders if the book has no room for them, or if the bot lacks the coins that they sell.
func CheckAdoption(known *book.Book, of credential.Handle, owner identity.Principal, orders []*OpenOrder, isDedicated bool) error {
	orders = unknownTo(known, orders)
	if len(known.Orders)+len(orders) > book.MaxOrders {
		return fmt.Errorf("%w: Warder follows at most %d orders in an account; cancel some", ErrAdoption, book.MaxOrders)
	}
	if isDedicated {
		return nil
	}
	free := func(name string) money.Amount {
		coins, _ := known.CoinsOf(owner, name)
		return coins.Qty.Sub(coins.InOpenSales)
	}
	return CheckSales(orders, free, func(name string, lacking money.Amount) string {
		coins, _ := known.CoinsOf(owner, name)
		return fmt.Sprintf("first run: warder limit assign %s --identity %s %s=%s", of, owner, name, coins.Qty.Add(lacking))
	})
}

// ConfirmAdoption unmarks the orders that [AdoptOrders] has not given to the bot. It warns of these, and of those that have changed.
func ConfirmAdoption(ctx context.Context, controls *risk.Controls, of credential.Handle, owner identity.Principal, orders []*OpenOrder) (warnings []string) {
	known := controls.Accounts.Ledger().Book(of)
	for _, o := range orders {
		if o.IsAdopted = OwnerOf(known, o.Symbol, o.ID) == owner; !o.IsAdopted {
			warnings = append(warnings, fmt.Sprintf("the order %s is or may be one that a bot has placed through Warder, so it stays as it is", o.ID))
		}
	}
	if changed := NameOrders(orders, func(o *OpenOrder) bool { return o.Ended || o.FilledSince.Sign() > 0 }); changed != "" {
		warnings = append(warnings, "these orders were filled or triggered meanwhile, which changes the bot's coins: "+changed)
		// If this reading fails, the next one counts the fills. Until then, the orders count in full.
		_, _ = controls.Accounts.Ledger().Holdings(ctx, of, func(who identity.Principal, _ string) bool { return who == owner })
	}
	return warnings
}

// NotFollowed returns the error for an exchange whose spot orders no bot can get.
func NotFollowed(p *broker.Profile) error {
	return fmt.Errorf("%w: Warder cannot find out what a spot order fills at %s; cancel the bot's orders there, and give it only its coins", ErrAdoption, p.Title)
}

// IsDedicated reports whether one of the limits says that the account is dedicated.
func IsDedicated(limits []risk.Limit) bool {
	return slices.ContainsFunc(limits, func(l risk.Limit) bool { return l.Dedicated })
}

// OwnerOf returns the bot whose spot order the book follows under an ID, or the zero principal.
func OwnerOf(known *book.Book, name, id string) identity.Principal {
	if at := slices.IndexFunc(known.Orders, func(o *book.Order) bool { return o.HasID(name, id) }); at >= 0 {
		return known.Orders[at].Owner
	}
	return identity.Principal{}
}

// MayBeBots returns a function for [OrderFinder].
func MayBeBots(limits []risk.Limit, known *book.Book, owner identity.Principal) func(name, id string) bool {
	return func(name, id string) bool {
		isAllowed := !slices.ContainsFunc(limits, func(l risk.Limit) bool { return !allowsSpot(&l, name) })
		return isAllowed && (!known.Knows(name, id) || OwnerOf(known, name, id) == owner)
	}
}

// allowsSpot is [risk.Limit.Allows] for a spot symbol, and also for a planned limit, which knows no other spellings yet.
func allowsSpot(l *risk.Limit, name string) bool {
	matches := func(entry string) bool { return symbol.ParseEntry(entry).Matches(name, false) }
	return l.Allows(name, trade.Spot) || (len(l.Markets) == 0 || slices.Contains(l.Markets, trade.Spot)) && slices.ContainsFunc(l.Symbols, matches)
}

// WarnOfUnfollowed names the orders that no bot can get.
func WarnOfUnfollowed(orders []*OpenOrder) []string {
	names := NameOrders(orders, func(o *OpenOrder) bool { return !o.IsFollowed })
	if names == "" {
		return nil
	}
	return []string{"Warder cannot follow these kinds of open orders, so no bot can get them: " + names + "; if they are the bot's, cancel them at the exchange"}
}

// NameOrders names the first of the selected orders, or returns "".
func NameOrders(orders []*OpenOrder, selects func(*OpenOrder) bool) string {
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
