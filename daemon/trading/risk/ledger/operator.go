package ledger

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
)

// ErrNoSpotSymbol means that coins cannot be assigned, because the exchange has no price for the symbol in a spot market.
var ErrNoSpotSymbol = problem.Public(problem.InvalidArgument, "cannot assign the coins")

// ErrUnreadOrders means that coins cannot be assigned now, because a fill could count twice.
var ErrUnreadOrders = problem.Public(problem.IllegalState, "the exchange has not said what the bot's open orders have filled")

// ErrFewerThanSales means that a quantity is probably mistyped. The bot's open sales would take the owner's coins.
var ErrFewerThanSales = problem.Public(problem.InvalidArgument, "the quantity is less than the bot's open sales",
	problem.Hint("check the quantity; if it is right, first cancel these sales at the exchange"))

// ErrMoreThanCredit means that a quantity is probably mistyped. The bot could sell the owner's coins.
var ErrMoreThanCredit = problem.Public(problem.InvalidArgument, "the quantity is more than the bot has ordered",
	problem.Hint("check the quantity; if the bot has further coins, first assign it what it has ordered, and then all"))

// Assignment is the result of [Ledger.Assign].
type Assignment struct {
	Coins  book.Coins
	Before money.Amount // their quantity
}

// AssignCredit sets what a bot may sell of a symbol where Warder has no prices.
func (l *Ledger) AssignCredit(ctx context.Context, of credential.Handle, slot book.Slot, credit book.Credit) (done Assignment, err error) {
	err = l.replica(of).update(ctx, func(b *book.Book) error {
		done.Before = b.Assign(book.Place{Slot: slot}, credit.Coins, credit.Price, true)
		done.Coins, _ = b.CoinsOf(slot.Owner, slot.Symbol)
		return nil
	})
	return done, err
}

// Assign sets a bot's own coins of a symbol. The change is neither a gain nor a loss.
func (l *Ledger) Assign(
	ctx context.Context, of credential.Handle, owner identity.Principal, name string, qty money.Amount,
) (done Assignment, err error) {
	r := l.replica(of)
	if err := r.reload(ctx); err != nil {
		return done, err
	}
	noSymbol := func(err error) error { return fmt.Errorf("%w of %s: %s", ErrNoSpotSymbol, name, err.Error()) }
	if err := r.followKey(ctx); err != nil && qty.Sign() > 0 {
		return done, noSymbol(err)
	}
	at, price := book.Place{Owner: owner, Symbol: name}, zero
	e, closed := r.open(ctx)
	if _, isKnown := r.current().CoinsOf(owner, name); !isKnown || qty.Sign() > 0 { // coins can be taken away although the exchange does not answer
		if closed != nil {
			return done, closed
		}
		if at, price, err = e.FindSpotSymbol(l.cfg.WithKey(ctx, of), at.Slot); err != nil {
			return done, noSymbol(err)
		}
	}
	wait, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	// The operator's quantity includes the fills so far, so they must not count again.
	if err := r.followOrdersAt(wait, at); err != nil && len(r.known().OrdersOf(owner, at.Symbol)) > 0 {
		return done, fmt.Errorf("%w; try again when it answers: %s", ErrUnreadOrders, err.Error())
	}
	isCredit := closed == nil && !e.Profile.Account.FollowsSpot()
	err = r.update(ctx, func(b *book.Book) error {
		if err := checkQuantity(b, book.Slot{Owner: owner, Symbol: name}, qty, isCredit); err != nil && !r.needs().IsDedicated {
			return err
		}
		done.Before = b.Assign(at, qty, price, isCredit)
		done.Coins, _ = b.CoinsOf(owner, name)
		return nil
	})
	return done, err
}

// checkQuantity refuses a quantity of coins that the book contradicts. isCredit means that the quantity is the bot's new credit.
func checkQuantity(b *book.Book, at book.Slot, qty money.Amount, isCredit bool) error {
	own, _ := b.CoinsOf(at.Owner, at.Symbol)
	if qty.Less(own.Qty) && qty.Less(own.InOpenSales) { // the sales can exceed the present coins by the fees
		return fmt.Errorf("%w: they are for %s of %s", ErrFewerThanSales, own.InOpenSales, at.Symbol)
	}
	endsCredit := !isCredit && b.HasCredit(at)
	if most := b.MostOnCredit(at); endsCredit && most.Less(qty) {
		return fmt.Errorf("%w: it can have bought at most %s of %s, and not %s", ErrMoreThanCredit, most, at.Symbol, qty)
	}
	return nil
}

// AdoptOrders makes open spot orders a bot's. What they fill from now on changes its coins. Orders that the book knows stay as they are.
func (l *Ledger) AdoptOrders(ctx context.Context, of credential.Handle, owner identity.Principal, orders []trade.ListedOrder) error {
	r := l.replica(of)
	if err := r.followKey(ctx); err != nil {
		return err
	}
	values, err := l.unfilledValues(l.cfg.WithKey(ctx, of), orders, r.needs().Margin)
	if err != nil {
		return err
	}
	return r.update(ctx, func(b *book.Book) error {
		for i := range orders {
			b.Adopt(r.newKey(), owner, &orders[i], values[i], r.needs().IsDedicated, l.now())
		}
		return nil
	})
}

// unfilledValues returns what each order can still cost. That is nothing for a sale.
func (l *Ledger) unfilledValues(ctx context.Context, orders []trade.ListedOrder, margin money.Amount) (values []money.Amount, err error) {
	values = make([]money.Amount, len(orders))
	for i := range orders {
		if o := &orders[i]; o.Side == book.Buy {
			if values[i], err = snapshot.UnfilledValue(ctx, l.cfg.Prices, o, margin); err != nil {
				return nil, err
			}
		}
	}
	return values, nil
}

// ResetPeak makes an account's present result the peak from which its drawdown counts.
func (l *Ledger) ResetPeak(ctx context.Context, of credential.Handle) error {
	return l.replica(of).update(ctx, func(b *book.Book) error { b.ResetPeak(); return nil })
}

// BookIn returns the book of a credential as a transaction sees it, or [kv.ErrNotFound].
func BookIn(tx *kv.Tx, of credential.Handle) (*book.Book, error) {
	text, _, err := tx.Get(bookKey(of))
	if err != nil {
		return nil, err
	}
	return book.Decode(text)
}

// NoteRestore tells the books of a restored state that they lack the orders since the backup.
func NoteRestore(tx *kv.Tx, now time.Time) error {
	texts := map[kv.Key][]byte{}
	for item, err := range tx.Scan(kv.K(prefix)) {
		if err != nil {
			return err
		}
		b, err := book.Decode(item.Value)
		if err != nil {
			return err
		}
		b.NoteRestore(now)
		b.SearchSinceBackup(now)
		if texts[item.Key], err = b.Encode(); err != nil {
			return err
		}
	}
	for key, text := range texts {
		tx.Put(key, text)
	}
	return nil
}

// FindRevocations reports the coins that bots have sold between two states. After a restore, they are in doubt.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return later.EachChanged(kv.K(prefix), earlier, func(item kv.Item, text []byte) error {
		if text == nil {
			return nil
		}
		before, err := book.Decode(text)
		after, unreadable := book.Decode(item.Value)
		if err := errors.Join(err, unreadable); err != nil {
			return err
		}
		for _, c := range before.AllCoins() {
			if left, _ := after.CoinsOf(c.Owner, c.Symbol); left.Qty.Less(c.Qty) {
				report(fmt.Sprintf("own coins of %s in %s at %s", c.Owner, c.Symbol, after.Credential), "were sold or taken away")
			}
		}
		return nil
	})
}

// Leave notes positions that have left a limit.
func (l *Ledger) Leave(ctx context.Context, of credential.Handle, positions []book.LeftPosition) error {
	if len(positions) == 0 {
		return nil
	}
	return l.replica(of).update(ctx, func(b *book.Book) error { b.Leave(positions); return nil })
}

// LeftPositions returns these positions, as far as they are still open. The caller must not change them.
func (l *Ledger) LeftPositions(ctx context.Context, of credential.Handle) []book.LeftPosition {
	_ = l.replica(of).reload(ctx) // otherwise the copy counts
	return l.Book(of).Left
}
