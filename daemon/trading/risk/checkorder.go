package risk

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/internal/limitfield"
)

// checkOrder applies the parts of the limit that depend on neither market prices nor other orders. It refuses an order that omits a value
// which the limit restricts. The order's effect decides which parts apply.
func (l *Limit) checkOrder(o *order, p *broker.Profile, now time.Time) error {
	entry, err := l.checkSymbol(o)
	if entry != "" && p.IsShare(o.Symbol) && !symbol.ParseEntry(entry).Names(symbol.Parse(o.Symbol), true) { // the share BRK/B is not BRKB
		err = l.exceededError("%w", SymbolError{o.Symbol})
	}
	switch {
	case err == nil || o.needsNoSymbol:
	case o.Effect == trade.Reduces:
		return fmt.Errorf("%w; --symbols and --markets apply to exits too, except for what the bot held when they changed", err)
	default:
		return err
	}
	switch o.Effect {
	case trade.Setting:
		namesPosition := o.Symbol != "" || o.ByID
		isForAllSymbols := !namesPosition && (o.Kind != "" || !o.Leverage.IsZero()) // a watchlist has neither
		if o.ChangesAccountMode || isForAllSymbols && l.NoAccountModes {
			return l.exceededError("a bot may not change the account's mode, or another setting of the whole account; change it at the exchange")
		}
		return l.checkLeverage(o)
	case trade.Reduces:
		if o.Kind == trade.Spot && !o.isProvedSale && l.hasMoney() && !l.Dedicated {
			return l.exceededError("this request could also sell what the bot has not bought; send an order to sell with a quantity, unless an operator sets --dedicated-account")
		}
		return l.checkPrices(&o.OrderFacts, entry, false)
	}
	if !l.Hours.Include(now) {
		return l.exceededError("trading is allowed %s", l.Hours)
	}
	opening := o.OrderFacts
	opening.Qty = o.Qty.Sub(o.closes)
	if err := l.checkLeverage(o); err != nil {
		return err
	}
	if err := l.checkQuantity(&opening, entry); err != nil {
		return err
	}
	if err := l.checkPrices(&o.OrderFacts, entry, true); err != nil {
		return err
	}
	if symbol.AreOtherCurrencies(l.Currency, o.Currency) {
		return l.exceededError("its amounts are in %s, and the stake is in %s", l.Currency, o.Currency)
	}
	if err := l.checkQuoteCurrency(o.Symbol, p); err != nil {
		return err
	}
	if err := l.checkTimerCovers(o, p); err != nil {
		return err
	}
	return l.checkVisible(o, p)
}

// checkStrategy refuses the end of a strategy outside the limit. A cancellation sells nothing, so it passes if the list lacks the strategy.
func (l *Limit) checkStrategy(strategy trade.OrderFacts, class broker.Class) error {
	if class == broker.ClassTrade {
		strategy.Effect = trade.Increases // like an entry, it needs a known market
	}
	if _, err := l.checkSymbol(&order{OrderFacts: strategy}); err != nil && (class == broker.ClassTrade || strategy.Symbol != "") {
		return fmt.Errorf("%w; a bot may stop only a strategy that Warder finds in its symbols and markets", err)
	}
	if strategy.Symbol == "" && strategy.List == "" && l.Has(limitfield.OrderValue) {
		return l.exceededError("a bot may stop only a strategy in its symbols, and the request states none; stop it at the exchange")
	}
	if strategy.AtMarket && strategy.Kind != trade.Futures && l.hasMoney() && !l.Dedicated {
		return l.exceededError("this would sell the strategy's coins, which the bot has not bought; stop the strategy without selling")
	}
	return nil
}

// checkSymbol returns the entry of Symbols that allows the order, or "" if the limit has none.
func (l *Limit) checkSymbol(o *order) (entry string, err error) {
	entry, isAllowed := l.find(o.Symbol, o.Kind)
	switch {
	case !l.allowsMarket(o.Kind) && o.Kind != "":
		return "", l.exceededError("the market %s is not allowed, only %s", o.Kind, joinKinds(l.Markets))
	case !l.allowsMarket(o.Kind) && o.Effect == trade.Increases:
		return "", l.exceededError("only the markets %s are allowed, and the request is for none of them", joinKinds(l.Markets))
	case len(l.Symbols) == 0 || o.Effect == trade.Setting && o.Symbol == "": // such as the position mode
		return "", nil
	case (o.Account != "" || o.ByID) && o.Effect == trade.Reduces && o.Symbol == "": // a binary option or a CFD is closed by its ID
		return "", nil
	case o.Symbol == "":
		return "", l.exceededError("only some symbols are allowed, and the request does not state one")
	case !isAllowed || strings.Contains(o.Symbol, "*"):
		return "", l.exceededError("%w", SymbolError{o.Symbol})
	}
	return entry, nil
}

func (l *Limit) checkLeverage(o *order) error {
	switch {
	case l.NoBorrowing && o.Borrows && o.Amends:
		return l.exceededError("Warder cannot see from this amendment whether its order is for spot or margin; " +
			"cancel the order, and place a new one")
	case l.NoBorrowing && o.Borrows:
		return l.exceededError("borrowing is not allowed")
	case !l.MaxLeverage.IsZero() && o.RemovesMargin:
		return l.exceededError("the leverage may be at most %s, and taking margin out of a position raises it", l.MaxLeverage)
	case !l.MaxLeverage.IsZero() && o.Leverage == trade.UnknownLeverage:
		return l.exceededError("the leverage may be at most %s, and the request does not state it with certainty", l.MaxLeverage)
	case !l.MaxLeverage.IsZero() && l.MaxLeverage.Less(o.Leverage):
		return l.exceededError("%w", LeverageError{Max: l.MaxLeverage, Wanted: o.Leverage})
	case len(l.MarginModes) > 0 && o.MarginMode != "" && !slices.Contains(l.MarginModes, o.MarginMode):
		return l.exceededError("the margin mode %s is not allowed, only %s", o.MarginMode, strings.Join(l.MarginModes, " and "))
	}
	return nil
}

func (l *Limit) checkQuantity(o *trade.OrderFacts, entry string) error {
	highest := l.BySymbol[entry].MaxQuantity
	switch {
	case highest.IsZero():
		return nil
	case o.Qty.IsZero() || o.NoValue:
		return l.exceededError("an order for %s: the quantity must be at most %s, and the request does not state it", o.Symbol, highest)
	case highest.Less(o.Qty):
		return l.exceededError("an order for %s: the quantity must be at most %s, and is %s", o.Symbol, highest, o.Qty)
	}
	for i := range o.Alternatives {
		if err := l.checkQuantity(&o.Alternatives[i], entry); err != nil {
			return err
		}
	}
	return nil
}

// checkPrices checks the limit prices of an order and of its parts. A range of prices does not refuse a market order that only reduces.
func (l *Limit) checkPrices(o *trade.OrderFacts, entry string, isEntry bool) error {
	bounds, price, wrong := l.BySymbol[entry], o.Price, ""
	isOnlyParts := !isEntry && !o.AtMarket && len(o.Attached) > 0 // such as a request that sets the stops of a position
	switch {
	case price.IsZero() && l.NoMarketOrders && !isOnlyParts:
		return l.exceededError("market orders are not allowed, and the request does not state a limit price")
	case price.IsZero() && isEntry && !cmp.Or(bounds.MinPrice, bounds.MaxPrice).IsZero():
		wrong = "the price must be within a range, and the request does not state a limit price"
	case !price.IsZero() && price.Less(bounds.MinPrice):
		wrong = fmt.Sprintf("the price must be at least %s, and is %s", bounds.MinPrice, price)
	case !bounds.MaxPrice.IsZero() && bounds.MaxPrice.Less(price):
		wrong = fmt.Sprintf("the price must be at most %s, and is %s", bounds.MaxPrice, price)
	}
	if wrong != "" {
		return l.exceededError("an order for %s: %s", o.Symbol, wrong)
	}
	for i := range o.Alternatives {
		if err := l.checkPrices(&o.Alternatives[i], entry, isEntry); err != nil {
			return err
		}
	}
	for i := range o.Attached {
		if err := l.checkPrices(&o.Attached[i], entry, false); err != nil {
			return err
		}
	}
	return nil
}

// checkQuoteCurrency refuses an entry that is priced in another currency than the limit's amounts. Only release 0.1.0 stored such limits.
func (l *Limit) checkQuoteCurrency(name string, p *broker.Profile) error {
	if !slices.ContainsFunc(l.pairs, func(pair symbol.Pair) bool { return pair.Quote != l.pairs[0].Quote }) {
		return nil
	}
	if currency, quote := l.CurrencyAt(p), p.QuoteCurrency(name); symbol.AreOtherCurrencies(currency, quote) {
		return l.exceededError("its amounts are in %s, and %s is priced in %s", currency, name, quote)
	}
	return nil
}

// checkVisible refuses an entry whose result the limit needs to read from the broker, if Warder cannot read it.
func (l *Limit) checkVisible(o *order, p *broker.Profile) error {
	const plain = "send a plain limit, market or stop order"
	if !l.Rates[OpenExposure].IsZero() && o.List == "" {
		return l.exceededError("the open exposure is limited, and Warder cannot see whether this kind of order is still open; %s", plain)
	}
	limitsPositions, what := l.limitsPositions(), "the loss"
	if limitsPositions {
		what = "the position"
	} else if !l.limitsLoss() {
		return nil
	}
	isUnlisted := limitsPositions && o.List == ""
	switch {
	case o.raise != nil:
		return nil
	case o.Amends && o.notOwn != nil:
		return l.exceededError("a bot may sell only its own coins: %w", o.whyNotOwnCoins())
	case o.Kind == trade.Spot && !o.canFollow(p) && o.onlySells() && !l.Dedicated:
		return l.exceededError("%s is limited, and Warder cannot follow this kind of spot order; %s, unless an operator sets --dedicated-account", what, plain)
	case o.Kind == trade.Spot && !o.Amends && len(o.Attached) > 0:
		return l.exceededError("%s is limited, and Warder cannot follow this kind of spot order; send it without attached orders, "+
			"and after its fill send the stop-loss or take-profit as an order of its own", what)
	case o.Kind == trade.Spot && !o.canFollow(p):
		return l.exceededError("%s is limited, and Warder cannot follow this kind of spot order; %s without attached orders, and replace an order instead of amending it", what, plain)
	case o.Kind == trade.Spot && o.Side == "sell": // the result of selling other coins, or of selling short, would not be counted
		return l.exceededError("a bot may sell only its own coins: %w", o.whyNotOwnCoins())
	case o.Kind == trade.Spot:
		return nil
	case o.Amends && (o.Market == nil || isUnlisted):
		return l.exceededError("%s is limited, and Warder cannot tell which order results from this amendment", what)
	case o.Kind == "" || o.Market == nil || o.Market.Kind == trade.Spot && o.Kind != trade.Margin,
		limitsPositions && !p.Account.HasPositions(o.Market.Name), l.limitsLoss() && !p.Account.HasEquity(o.Market.Name):
		return l.exceededError("%s is limited, and Warder cannot read it in the market of this request", what)
	case isUnlisted:
		return l.exceededError("the position is limited, and Warder cannot see whether this kind of order is still open; %s", plain)
	}
	return nil
}
