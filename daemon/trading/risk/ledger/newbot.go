package ledger

import (
	"context"
	"fmt"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
)

// NewBot has the coins and the open spot orders that a bot brings along. Its credential and its limit need not be stored yet.
type NewBot struct {
	Owner identity.Principal
	// Account names the markets. The ledger sends no request with it.
	Account reader.Account
	Coins   []BroughtCoins
	Orders  []trade.ListedOrder
	// IsDedicated and Margin are those of [snapshot.Needs] under the bot's limits.
	IsDedicated bool
	Margin      money.Amount
	// CheckOrders gets the book with the bot's coins, and can refuse the orders.
	CheckOrders func(*book.Book) error
}

// BroughtCoins are the coins of one symbol.
type BroughtCoins struct {
	Symbol string
	Qty    money.Amount
	// CreditPrice is set if the coins are credit at that price: see [Ledger.AssignCredit].
	CreditPrice money.Amount
}

// pricedCoins are the arguments of [book.Book.Assign].
type pricedCoins struct {
	at         book.Place
	qty, price money.Amount
	isCredit   bool
}

// AddBot is [Ledger.Assign] and [Ledger.AdoptOrders] in one transaction with store, which stores the bot itself.
// ctx must let the prices be read with the account's key.
func (l *Ledger) AddBot(ctx context.Context, of credential.Handle, bot NewBot, store func(*kv.Tx) error) error {
	if len(bot.Coins)+len(bot.Orders) == 0 {
		return l.cfg.DB.Update(ctx, store)
	}
	r := l.replica(of)
	if err := r.reload(ctx); err != nil {
		return err
	}
	if err := r.followKey(ctx); err != nil {
		return err
	}
	coins := make([]pricedCoins, len(bot.Coins))
	for i, brought := range bot.Coins {
		var err error
		if coins[i], err = r.priceCoins(ctx, &bot, brought); err != nil {
			return err
		}
	}
	values, err := l.unfilledValues(ctx, bot.Orders, bot.Margin)
	if err != nil {
		return err
	}
	change := func(tx *kv.Tx, b *book.Book) error {
		for _, c := range coins {
			if err := checkQuantity(b, c.at.Slot, c.qty, c.isCredit); err != nil && !bot.IsDedicated {
				return err
			}
			b.Assign(c.at, c.qty, c.price, c.isCredit)
		}
		if err := bot.CheckOrders(b); err != nil {
			return err
		}
		for i := range bot.Orders {
			b.Adopt(r.newKey(), bot.Owner, &bot.Orders[i], values[i], bot.IsDedicated, l.now())
		}
		return store(tx)
	}
	defer l.NoteChange(of)
	return r.inTurn(ctx, func() error { return r.writeInTurn(ctx, change) })
}

func (r *replica) priceCoins(ctx context.Context, bot *NewBot, brought BroughtCoins) (pricedCoins, error) {
	slot := book.Slot{Owner: bot.Owner, Symbol: brought.Symbol}
	if !brought.CreditPrice.IsZero() {
		return pricedCoins{book.Place{Slot: slot}, brought.Qty, brought.CreditPrice, true}, nil
	}
	at, price, err := snapshot.NewExchange(bot.Account, r.cfg.Prices, r.now).FindSpotSymbol(ctx, slot)
	if err != nil {
		return pricedCoins{}, fmt.Errorf("%w of %s: %s", ErrNoSpotSymbol, brought.Symbol, err.Error())
	}
	if len(r.known().OrdersOf(bot.Owner, at.Symbol)) > 0 { // those of a removed bot with this name, whose fills the quantity includes
		wait, cancel := context.WithTimeout(ctx, timing.Read)
		defer cancel()
		if err := r.followOrdersAt(wait, at); err != nil {
			return pricedCoins{}, fmt.Errorf("%w; try again when it answers: %s", ErrUnreadOrders, err.Error())
		}
	}
	return pricedCoins{at, brought.Qty, price, !bot.Account.Profile.Account.FollowsSpot()}, nil
}
