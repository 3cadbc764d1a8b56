package bot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/book"
)

// ErrAdoption means that a bot cannot get the selected orders.
var ErrAdoption = problem.Public(problem.InvalidArgument, "cannot give the orders to the bot")

// The words that select orders, apart from symbols and IDs.
const (
	AllOrders = "all"
	NoOrders  = "none"
	// NoOtherOrders stands beside IDs in an assignment of coins.
	NoOtherOrders = "no-others"
)

const (
	// maxLookups bounds the requests for single orders in one call, and concurrentLookups those at one time.
	maxLookups        = 60
	concurrentLookups = 4
)

// SeenOrder names a spot order that was open when an operator counted a bot's coins.
type SeenOrder struct {
	List, Symbol, ID string
	Filled           money.Amount // at that time
	// IncludesAllFills means that the bot's coins include what the order has filled since.
	IncludesAllFills bool
}

// OpenOrder is a spot order that can move in with a bot. Its fills are those that the bot's coins include already.
type OpenOrder struct {
	trade.ListedOrder
	// Second is the other sale of a one-cancels-the-other pair, or nil.
	Second *trade.ListedOrder
	// FilledSince is what the order has filled since the operator saw it.
	FilledSince money.Amount

	IsSeen, IsFollowed, IsAdopted bool
}

// sells returns how many coins the order can take from the bot.
func (o *OpenOrder) sells() money.Amount {
	if o.Side != book.Sell {
		return money.Amount{}
	}
	return o.Qty.Sub(money.Min(o.Filled, o.Qty))
}

func (o *OpenOrder) isStop() bool { return o.Trigger != "" || o.Second != nil }

// OrderFinder finds the orders that can move in with a bot.
type OrderFinder struct {
	Spec   *accountspec.Spec
	LookUp func(ctx context.Context, list, symbol, id string) (trade.ListedOrder, error)
	// MayBeBots reports whether an order is in one of the bot's spot symbols, and belongs to no other bot.
	MayBeBots func(symbol, id string) bool
}

// Find returns the spot orders among an account's open orders, and the seen ones that have been filled or triggered since.
func (f OrderFinder) Find(ctx context.Context, open []trade.ListedOrder, seen []SeenOrder) ([]*OpenOrder, error) {
	var orders, ended, lackFees []*OpenOrder
	byName, filledBefore := map[[3]string]*OpenOrder{}, map[*OpenOrder]money.Amount{}
	for _, listed := range open {
		if listed.Kind != trade.Spot || listed.Ended || !f.MayBeBots(listed.Symbol, listed.ID) {
			continue
		}
		o := &OpenOrder{ListedOrder: listed}
		orders, byName[[3]string{o.List, o.Symbol, o.ID}] = append(orders, o), o
		if o.FeesUnknown && f.Spec.FollowsOrders(o.List) { // otherwise the fees so far would count as new
			lackFees = append(lackFees, o)
		}
	}
	for _, s := range seen {
		name := [3]string{s.List, s.Symbol, s.ID}
		if byName[name] == nil && f.Spec.FollowsOrders(s.List) && f.MayBeBots(s.Symbol, s.ID) {
			o := &OpenOrder{ID: s.ID, List: s.List, Symbol: s.Symbol}
			orders, ended, byName[name] = append(orders, o), append(ended, o), o
		}
		if o := byName[name]; o != nil {
			o.IsSeen = true
			if !s.IncludesAllFills {
				filledBefore[o] = s.Filled
			}
		}
	}
	if len(ended) > maxLookups {
		return nil, fmt.Errorf("%w: %d of them have ended meanwhile; stop the bot, and count its coins again", ErrAdoption, len(ended))
	}
	if err := f.lookUp(ctx, slices.Concat(ended, lackFees[:min(len(lackFees), maxLookups-len(ended))])); err != nil {
		return nil, err
	}
	for o, filled := range filledBefore {
		o.rewind(filled)
	}
	for _, stop := range ended { // the book follows a stop to the order that it has placed
		orders = slices.DeleteFunc(orders, func(o *OpenOrder) bool {
			isSame := o.ID == stop.ID && o.List == stop.List && !o.IsSeen
			return o != stop && o.Symbol == stop.Symbol && o.ID != "" && (o.ID == stop.Successor || isSame)
		})
	}
	orders = slices.DeleteFunc(orders, func(o *OpenOrder) bool {
		return o.Kind != trade.Spot || o.Ended && o.FilledSince.IsZero() && o.Successor == ""
	})
	for _, o := range orders {
		hasSize := !o.Qty.IsZero() || o.Side == book.Buy && !o.Notional.IsZero()
		o.IsFollowed = f.Spec.FollowsOrders(o.List) && o.ID != "" && hasSize && (o.Side == book.Sell || o.Side == book.Buy && !o.NoValue)
	}
	return f.joinPairs(orders), nil
}

// lookUp reads the present state of each order. Some exchanges forget an order that has ended without a fill; it then stays as it is.
func (f OrderFinder) lookUp(ctx context.Context, orders []*OpenOrder) error {
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(concurrentLookups)
	for _, o := range orders {
		reading.Go(func() error {
			state, err := f.LookUp(ctx, o.List, o.Symbol, o.ID)
			if errors.Is(err, account.ErrNotFound) {
				return nil
			}
			list := o.List
			if err == nil && state.Successor != "" && state.Side == "" { // a stop that has fired only names the order that it has placed
				list = cmp.Or(state.SuccessorList, list)
				state, err = f.LookUp(ctx, list, o.Symbol, state.Successor)
			}
			if err != nil {
				return Unreadable("the order "+o.ID, err)
			}
			state.Symbol, state.List = cmp.Or(state.Symbol, o.Symbol), list
			if state.Symbol == o.Symbol {
				o.ListedOrder = state
			}
			return nil
		})
	}
	return reading.Wait()
}

// Unreadable returns the error for orders that the exchange has not described.
func Unreadable(what string, err error) error {
	return fmt.Errorf("%w: Warder cannot read %s (%s); try again", ErrAdoption, what, strings.ToValidUTF8(err.Error(), "?"))
}

// rewind takes the fills back to an earlier quantity. The book then counts the rest when it next reads the order.
func (o *OpenOrder) rewind(filled money.Amount) {
	if !filled.Less(o.Filled) {
		return
	}
	for _, amount := range []*money.Amount{&o.Cost, &o.Fee, &o.QuoteFee, &o.OtherFee} {
		*amount = book.Scale(*amount, filled, o.Filled)
	}
	o.Filled, o.FilledSince = filled, o.Filled.Sub(filled)
}

// joinPairs makes one order of the two sales of an OCO pair, which need their coins only once. The exchange creates both at the same instant.
func (f OrderFinder) joinPairs(orders []*OpenOrder) (joined []*OpenOrder) {
	for _, o := range orders {
		oco := f.Spec.OCO(o.List)
		at := slices.IndexFunc(joined, func(first *OpenOrder) bool {
			return oco != nil && oco.SecondID != "" && first.Second == nil && first.List == o.List && first.Symbol == o.Symbol &&
				first.Side == book.Sell && o.Side == book.Sell && first.Qty == o.Qty && first.Filled.Add(o.Filled).IsZero() &&
				first.Trigger != o.Trigger && !o.Created.IsZero() && first.Created.Equal(o.Created)
		})
		if at < 0 {
			joined = append(joined, o)
			continue
		}
		joined[at].Second, joined[at].IsSeen = &o.ListedOrder, joined[at].IsSeen || o.IsSeen
	}
	return joined
}

// Select marks the orders that the words name: [AllOrders], [NoOrders], symbols and IDs. It skips the orders that Warder cannot follow,
// and refuses their IDs.
func Select(orders []*OpenOrder, words []string) error {
	for _, word := range words {
		if word == NoOrders && len(words) > 1 {
			return fmt.Errorf("%w: %s cannot stand beside other orders", ErrAdoption, NoOrders)
		}
		isFound := word == AllOrders || word == NoOrders
		for _, o := range orders {
			hasID := word != "" && (o.ID == word || o.Second != nil && o.Second.ID == word)
			if hasID && !o.IsFollowed {
				return fmt.Errorf("%w: Warder cannot find out what the order %s (%s) fills; cancel it at the exchange", ErrAdoption, word, o.List)
			}
			if hasID || word == AllOrders || book.IsSamePair(word, o.Symbol) {
				isFound, o.IsAdopted = true, o.IsFollowed
			}
		}
		if !isFound {
			return fmt.Errorf("%w: %.64q is neither the ID nor the symbol of an open spot order in the bot's symbols, or the order is another bot's",
				ErrAdoption, word)
		}
	}
	return nil
}

// SelectForNewBot marks the orders that the words name, or without words the sales that fit. The bot's coins must cover the marked sales,
// unless the account is dedicated.
func SelectForNewBot(orders []*OpenOrder, words []string, coins func(symbol string) money.Amount, isDedicated bool) error {
	if len(words) == 0 {
		SelectFittingSales(orders, coins)
	}
	if err := Select(orders, words); err != nil || isDedicated {
		return err
	}
	return CheckSales(orders, coins, func(name string, lacking money.Amount) string {
		return fmt.Sprintf("name the bot's coins with --adopt %s=%s", name, coins(name).Add(lacking))
	})
}

// SelectWithCoins marks the orders of one symbol that a bot gets with a new quantity of coins: those that the book has as the bot's,
// and those that the words select. Unless the account is dedicated, the quantity must cover the bot's sales, and further orders need
// the word [NoOrders] or [NoOtherOrders]. A sale that is only forgotten would later take the owner's coins.
func SelectWithCoins(orders []*OpenOrder, words []string, known *book.Book, at book.Slot, qty money.Amount, isDedicated bool) error {
	for _, o := range orders {
		o.IsAdopted = o.IsFollowed && known.HasPlaced(at.Owner, o.Symbol, o.ID)
	}
	selecting := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return word == NoOtherOrders })
	if err := Select(orders, selecting); err != nil || isDedicated {
		return err
	}
	unknown := slices.DeleteFunc(slices.Clone(orders), func(o *OpenOrder) bool { return known.Knows(o.Symbol, o.ID) })
	left := slices.DeleteFunc(slices.Clone(unknown), func(o *OpenOrder) bool { return o.IsAdopted })
	if len(left) > 0 && !slices.Contains(words, NoOrders) && !slices.Contains(words, NoOtherOrders) {
		const text = "%w: nothing was assigned, because Warder does not know whose these open orders are: %s. " +
			"If they are the bot's, add their IDs or all to --orders; if they are yours, add %s"
		return fmt.Errorf(text, ErrAdoption, describeOrders(left), NoOtherOrders)
	}
	own, _ := known.CoinsOf(at.Owner, at.Symbol)
	free := func(string) money.Amount { return qty.Sub(own.InOpenSales) }
	return CheckSales(unknown, free, func(name string, lacking money.Amount) string {
		return fmt.Sprintf("assign at least %s=%s", name, qty.Add(lacking))
	})
}

// describeOrders gives the terms of the first orders, by which an operator can tell whose they are.
func describeOrders(orders []*OpenOrder) string {
	const most = 20
	var texts []string
	for _, o := range orders[:min(len(orders), most)] {
		text := fmt.Sprintf("%s: %s %s", cmp.Or(o.ID, "no ID"), o.Side, o.Qty)
		if !o.Price.IsZero() {
			text += " at " + o.Price.String()
		}
		if o.Trigger != "" {
			text += ", stop at " + o.Trigger
		}
		if !o.IsFollowed {
			text += " (Warder cannot follow it, so cancel it if it is the bot's)"
		}
		texts = append(texts, text)
	}
	if len(orders) > most {
		texts = append(texts, fmt.Sprintf("and %d more", len(orders)-most))
	}
	return strings.Join(texts, "; ")
}

// SelectFittingSales marks as many sales as the bot's coins cover. A sale of all these coins is most likely the bot's, and then a stop.
func SelectFittingSales(orders []*OpenOrder, coins func(symbol string) money.Amount) {
	rank := func(o *OpenOrder) (rank int) {
		if all := coins(o.Symbol); all.Sub(o.sells()).Mul(money.Int(100)).Less(all) { // fees and rounding leave a little
			rank += 2
		}
		if o.isStop() {
			rank++
		}
		return rank
	}
	likeliestFirst := slices.Clone(orders)
	slices.SortStableFunc(likeliestFirst, func(a, b *OpenOrder) int { return cmp.Or(rank(b)-rank(a), b.sells().Cmp(a.sells())) })
	taken := map[string]money.Amount{}
	for _, o := range likeliestFirst {
		if total := taken[o.Symbol].Add(o.sells()); o.IsFollowed && o.Side == book.Sell && !coins(o.Symbol).Less(total) {
			o.IsAdopted, taken[o.Symbol] = true, total
		}
	}
}

// CheckSales returns an error if the marked sales need more than the bot's free coins. Their fills would take the owner's. remedy says how
// to give the bot a quantity of a symbol.
func CheckSales(orders []*OpenOrder, free func(symbol string) money.Amount, remedy func(symbol string, lacking money.Amount) string) error {
	needed := map[string]money.Amount{}
	for _, o := range orders {
		if o.IsAdopted {
			needed[o.Symbol] = needed[o.Symbol].Add(o.sells())
		}
	}
	for _, o := range orders {
		if need, has := needed[o.Symbol], free(o.Symbol); need.Sign() > 0 && has.Less(need) {
			return fmt.Errorf("%w: the sales in %s need %s coins, and the bot has %s for them; cancel a sale, select fewer orders, or %s",
				ErrAdoption, o.Symbol, need, money.Max(has, money.Amount{}), remedy(o.Symbol, need.Sub(has)))
		}
	}
	return nil
}

// ForBook returns the order as [book.Book.Adopt] takes it.
func (o *OpenOrder) ForBook() trade.ListedOrder {
	listed := o.ListedOrder
	if o.Second != nil {
		listed.Alternatives, listed.Successor = []trade.OrderFacts{o.Second.OrderFacts}, o.Second.ID
	}
	return listed
}
