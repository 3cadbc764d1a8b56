package bot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/limitfield"
)

const (
	// stepTimeout is how long an item may take. A whole regular reading has no more time.
	stepTimeout = 8 * time.Second
	// historyTime is how far a check reads the lists of ended orders and of transfers.
	historyTime = time.Hour
	// maxCheckedSymbols is for how many symbols a check reads the price. Some brokers need a request for each.
	maxCheckedSymbols = 20
)

// LeftOrderItem names the item that reports the test orders of earlier checks.
const LeftOrderItem = "earlier test order"

// PublicSender sends a request without a signature.
type PublicSender = func(context.Context, wire.Request) (status int, body []byte, err error)

// CheckConfig describes a stored bot.
type CheckConfig struct {
	Site       Site
	Client     account.Client // with the node's authority to read
	SendPublic PublicSender
	Limits     []risk.Limit // that apply to the bot, with their usage
	Coins      []book.Coins // of all bots of the credential
	Pace       ledger.Pace
	WithShapes bool
}

// Checker tries a bot's set-up at the broker. It serves one call of [Checker.Read] or [Checker.TryOrder].
type Checker struct {
	CheckConfig
	list  checklist
	limit risk.Limit // what all limits need to know
}

// NewChecker returns a checker.
func NewChecker(cfg CheckConfig) *Checker {
	c := &Checker{CheckConfig: cfg, list: checklist{withShapes: cfg.WithShapes}}
	c.Client.Send, c.SendPublic = repeatingIfLimited(c.list.noting(cfg.Client.Send)), c.list.notingPublic(cfg.SendPublic)
	c.Site.Fetch, c.Site.FetchWithKey = c.list.notingPrices(cfg.Site.Fetch), c.list.notingPrices(cfg.Site.FetchWithKey)
	for _, l := range cfg.Limits {
		c.limit.Symbols, c.limit.Markets = appendNew(c.limit.Symbols, l.Symbols), appendNew(c.limit.Markets, l.Markets)
		c.limit.MaxPosition, c.limit.MaxDailyLoss = cmp.Or(c.limit.MaxPosition, l.MaxPosition), cmp.Or(c.limit.MaxDailyLoss, l.MaxDailyLoss)
		c.limit.MaxDrawdown = cmp.Or(c.limit.MaxDrawdown, l.MaxDrawdown)
		c.limit.MaxLeverage, c.limit.Dedicated = cmp.Or(l.MaxLeverage, c.limit.MaxLeverage), c.limit.Dedicated || l.Dedicated
		for _, own := range l.BySymbol {
			c.limit.MaxPosition = cmp.Or(c.limit.MaxPosition, own.MaxPosition)
		}
	}
	if len(c.limit.Markets) == 0 && c.needsReadings() { // the readings then include all markets
		c.limit.Markets = risk.PositionMarkets(cfg.Site.Profile)
	}
	return c
}

func appendNew[T comparable](list, more []T) []T {
	return append(list, slices.DeleteFunc(slices.Clone(more), func(v T) bool { return slices.Contains(list, v) })...)
}

func (c *Checker) needsReadings() bool { return c.limit.Has(limitfield.Reading) }

// Read runs each reading once. One that fails does not end the check, unless the broker does not accept the key.
func (c *Checker) Read(ctx context.Context) []Item {
	c.Client.Send = askingOnce(c.Client.Send, broker.LeasedCall.Unsigned)
	step := func(name string, interval time.Duration, read func(context.Context, *Item)) {
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		c.list.run(name, interval, func(i *Item) { read(ctx, i) })
	}
	var listings []listing
	step("key", 0, c.checkKey)
	hasKey := c.list.items[0].Result != Failed
	if len(c.limit.Symbols) > 0 && len(c.Site.Profile.Markets) > 0 {
		step("prices", 0, func(ctx context.Context, i *Item) { listings = c.readPrices(ctx, i) })
	}
	if !hasKey { // brokers ban an address after some requests with a wrong key
		c.list.run("account", 0, func(i *Item) { i.set(Skipped, "the readings need a key that works") })
		return c.list.items
	}
	for _, s := range c.steps(listings) {
		step(s.name, s.interval, s.run)
		if last := len(c.list.items) - 1; c.list.items[last].Result == 0 {
			c.list.items = c.list.items[:last]
		}
	}
	return c.list.items
}

// checkStep fills an item. With the result 0, the checklist leaves the item out.
type checkStep struct {
	name     string
	interval time.Duration
	run      func(context.Context, *Item)
}

func (c *Checker) steps(listings []listing) (steps []checkStep) {
	client, l, survey, since := c.Client, c.limit, &Survey{}, c.Client.Clock().Add(-historyTime)
	// add adds a reading. If it is not needed, loss says what its failure means.
	add := func(name string, interval time.Duration, loss string, read func(context.Context) error) {
		if !c.needsReadings() {
			interval = 0
		}
		steps = append(steps, checkStep{name, interval, func(ctx context.Context, i *Item) {
			survey.Facts, survey.Warnings = nil, nil
			switch err := read(ctx); {
			case errors.Is(err, account.ErrUnsupported):
				i.Result = 0
			case errors.Is(err, risk.ErrInvalid):
				i.set(Failed, "%s", strings.TrimPrefix(err.Error(), risk.ErrInvalid.Error()+": "))
			case err != nil && loss == "":
				i.set(Failed, "%s", explainFailure(name, err))
			case err != nil:
				i.set(Warning, "%s (%v)", loss, err)
			case len(survey.Warnings) > 0:
				i.set(Warning, "%s", strings.Join(survey.Warnings, "; "))
			default:
				i.Detail = strings.Join(survey.Facts, "; ")
				i.Detail = strings.NewReplacer(name+": ", "", "position: ", "").Replace(i.Detail)
			}
		}})
	}
	spec, hasSpot := &client.Profile.Account, slices.Contains(filterOf(l).Kinds, trade.Spot)
	if len(spec.Obstacles) > 0 {
		add("rights", 0, "", func(ctx context.Context) error { return survey.readObstacles(ctx, client, l) })
	}
	if len(spec.Modes) > 0 {
		add("modes", c.Pace.Modes, "Warder may not recognize exits that depend on the account's mode", func(ctx context.Context) error { return survey.readModes(ctx, client) })
	}
	needsOrders := c.needsReadings() || slices.ContainsFunc(c.Limits, func(l risk.Limit) bool { return !l.Rates[risk.OpenExposure].IsZero() })
	for _, r := range survey.readings(client, l) {
		add(r.name, c.Pace.Orders, map[bool]string{false: "Warder cannot cancel open orders, or notice foreign ones"}[needsOrders], r.read)
	}
	for _, bounded := range c.Limits {
		if !bounded.MaxEquity.IsZero() && !bounded.Observe {
			add("collateral", 0, "", func(ctx context.Context) error {
				held, err := account.Collateral(client.Equity(ctx, account.Filter{}))
				if warning := bounded.EquityWarning(held); err == nil && warning != "" {
					return fmt.Errorf("%w: %s", risk.ErrInvalid, warning)
				}
				return err
			})
		}
	}
	steps = append(steps, checkStep{LeftOrderItem, 0, func(_ context.Context, i *Item) {
		i.Result = 0
		if at := slices.IndexFunc(survey.orders, account.IsTestOrder); at >= 0 {
			i.set(Failed, "the order %s for %s is still open; run the command with --test-order, or cancel it at the exchange", survey.orders[at].ID, survey.orders[at].Symbol)
		}
	}})
	if hasDerivatives(l) && l.Has(limitfield.Loss) {
		add("transfers", c.Pace.Flows, "", func(ctx context.Context) error { return ignoreResult(client.Flows(ctx, filterOf(l), since)) })
	}
	spot := slices.DeleteFunc(slices.Clone(listings), func(l listing) bool { return l.market.Kind != trade.Spot })
	if hasSpot && c.needsReadings() {
		add("balances", c.Pace.Balances, map[bool]string{false: "Warder does not notice if the bot's coins leave the account"}[l.Dedicated], func(ctx context.Context) error {
			return c.readBalances(ctx, spot, survey)
		})
	}
	if len(spot) > 0 && spec.FollowsSpot() {
		steps = append(steps, checkStep{"ended orders", 0, func(ctx context.Context, i *Item) { c.readEndedOrders(ctx, spot[0], since, i) }})
	} else {
		add("ended orders", 0, "Warder may miss foreign orders and liquidations", func(ctx context.Context) error {
			return ignoreResult(client.RecentFills(ctx, account.Filter{Symbols: l.Symbols[:min(len(l.Symbols), 1)], Kinds: l.Markets}, since))
		})
	}
	if slices.ContainsFunc(spot, func(l listing) bool { return client.Profile.IsShare(l.name) }) && c.needsReadings() {
		add("splits", c.Pace.Balances, "a split of shares would count as a loss", func(ctx context.Context) error { return ignoreResult(client.Splits(ctx, since)) })
	}
	if len(spot) > 0 && len(spec.Closing.Lots) > 0 && !client.Profile.IsShare(spot[0].name) {
		add("lot sizes", 0, `"warder close" cannot sell the bot's coins`, func(ctx context.Context) error {
			closing := client.ForClosing(ctx, c.SendPublic)
			return ignoreResult(closing.Lot(ctx, closing.Coins(ctx, spot[0].market, spot[0].name)))
		})
	}
	if len(listings) > 0 {
		steps = append(steps, checkStep{"entries", 0, func(ctx context.Context, i *Item) { c.checkEntries(ctx, spot, i) }})
	}
	steps = append(steps, checkStep{"funds", 0, func(ctx context.Context, i *Item) { c.checkFunds(ctx, listings, i) }})
	add("account ID", 0, "Warder does not notice a new key of another account", func(ctx context.Context) error {
		id, err := client.AccountID(ctx)
		if err == nil && id == "" {
			return account.ErrUnsupported
		}
		return err
	})
	add("withdrawals", 0, "Warder cannot report withdrawals", func(ctx context.Context) error { return ignoreResult(client.Outflows(ctx, since)) })
	return steps
}

// checkEntries adds an item only if the limits leave no room for some entries.
func (c *Checker) checkEntries(ctx context.Context, spot []listing, i *Item) {
	e := Entries{Site: c.Site, Client: c.Client, SendPublic: c.SendPublic, Limits: c.Limits, Coins: c.Coins}
	if c.limit.Dedicated && c.needsReadings() {
		e.Coins = nil
		for _, l := range spot {
			asset := c.Site.Profile.AssetIn(l.name, c.limit.Symbols)
			amounts, err := c.Client.Balances(ctx, []string{asset})
			if err != nil { // the item "balances" says so
				break
			}
			e.Coins = append(e.Coins, book.Coins{Symbol: l.name, Qty: amounts[asset]})
		}
	}
	warnings, noneFits := e.Check(ctx)
	if noneFits && slices.ContainsFunc(c.Limits, func(l risk.Limit) bool { return l.Observe }) { // such a limit refuses nothing
		e.Limits, e.Coins = slices.DeleteFunc(slices.Clone(c.Limits), func(l risk.Limit) bool { return l.Observe }), nil
		_, noneFits = e.Check(ctx)
	}
	switch detail := strings.Join(warnings, ". Also, "); {
	case noneFits || (detail != "" && e.coinsExceedLimit(ctx)):
		i.set(Failed, "%s", detail)
	case detail != "":
		i.set(Warning, "%s", detail)
	default:
		i.Result = 0
	}
}

func ignoreResult[T any](_ T, err error) error { return err }

func (c *Checker) checkKey(ctx context.Context, i *Item) {
	switch rights, err := c.Client.CheckKey(ctx); {
	case errors.Is(err, account.ErrUnsupported):
		i.set(Warning, "Warder knows no request that checks a key at %s; only the bot's first request shows whether it works", c.Site.Profile.Title)
	case err != nil:
		i.set(Failed, `%v; if the exchange works, check the key's addresses and expiry there, or replace it with "warder credential rotate"`, err)
	case rights.MayWithdraw:
		i.set(Warning, "the key works, but may withdraw; take that right away at the exchange")
	case rights.IsKnown:
		i.Detail = "the key works, and cannot withdraw"
	default:
		i.Detail = "the key works; the exchange does not say whether it may withdraw"
	}
}

// examples returns the limits' symbols, with a major coin for each pattern.
func (c *Checker) examples() (names []string) {
	for _, name := range c.limit.Symbols {
		if symbol.IsPattern(name) {
			name = map[bool]string{true: "ETH", false: "BTC"}[symbol.ParseEntry(name).Quote == "BTC"] + name[1:]
		}
		names = appendNew(names, []string{name})
	}
	return names
}

// unitValue returns what one unit of an order's quantity is worth. That needs the size of a contract.
func unitValue(ctx context.Context, prices *market.Prices, l listing) (money.Amount, error) {
	const units = 1e6 // so that rounding does not matter for a cheap coin
	worth, err := prices.Worth(ctx, trade.OrderFacts{Symbol: l.name, Market: l.market, Qty: money.Int(units), QtyInCoins: l.market.Contracts.URL == ""})
	return worth.Mul(money.FromUnits(1e8 / units)), err
}

// readPrices returns where the broker lists the limits' symbols.
func (c *Checker) readPrices(ctx context.Context, i *Item) (found []listing) {
	ctx, prices, stop := c.Site.openPrices(ctx)
	defer stop()
	var details, failures []string
	names, pages := c.examples(), map[sentRequest]bool{}
	for _, name := range names[:min(len(names), maxCheckedSymbols)] {
		listings := c.Site.listingsOf(name, c.limit.Markets)
		if len(listings) == 0 {
			i.Result, details = Warning, append(details, name+" is in no market whose prices Warder reads")
			continue
		}
		l, price, err := findPrice(ctx, prices, listings)
		if err == nil {
			_, err = unitValue(ctx, prices, l)
		}
		if err != nil && !slices.Contains(c.limit.Symbols, name) {
			i.Result, details = Warning, append(details, name+", an example for the pattern, has no price")
		} else if err != nil {
			failures = append(failures, name+": "+strings.TrimPrefix(err.Error(), market.ErrUnknown.Error()+": "))
		} else {
			address, _ := l.market.Ticker.URLFor(l.name) // it has just been read
			found, details, pages[sentRequest{address, l.market.Ticker.Body}] = append(found, l), append(details, l.name+" "+price.String()), true
		}
	}
	if more := len(names) - maxCheckedSymbols; more > 0 {
		details = append(details, fmt.Sprintf("%d more were not read", more))
	}
	if i.Detail = strings.Join(details, ", "); len(failures) > 0 {
		i.set(Failed, `entries need a price (%s); if the exchange has delisted a symbol, remove it with "warder limit set --symbols"`, strings.Join(failures, "; "))
	}
	if i.regular = slices.Collect(maps.Keys(pages)); len(found) > 0 {
		i.Interval = market.PricePause(&found[0].market.Ticker.Listing, len(pages))
	}
	return found
}

func (c *Checker) readBalances(ctx context.Context, spot []listing, survey *Survey) error {
	var assets []string
	for _, l := range spot {
		assets = appendNew(assets, []string{c.Site.Profile.AssetIn(l.name, c.limit.Symbols)})
	}
	amounts, err := c.Client.Balances(ctx, assets)
	for _, asset := range assets {
		if !amounts[asset].IsZero() {
			survey.Facts = append(survey.Facts, amounts[asset].String()+" "+asset)
		}
	}
	return err
}

// readEndedOrders reads the lists in which the ledger finds out what a bot has bought.
func (c *Checker) readEndedOrders(ctx context.Context, in listing, since time.Time, i *Item) {
	var lists []string
	for n := range c.Site.Profile.Account.Orders {
		if l := &c.Site.Profile.Account.Orders[n]; l.Recent != nil && slices.Contains(l.Markets(), in.market.Name) {
			lists = appendNew(lists, []string{l.Name})
		}
	}
	failure := account.ErrUnsupported
	for _, list := range lists {
		_, err := c.Client.Recent(ctx, list, in.name, since)
		isAbsent := errors.Is(err, account.ErrNoAccess) || errors.Is(err, account.ErrUnsupported) // the account can be of the kind that another list is for
		if err != nil && !isAbsent {
			failure = err
			break
		} else if err == nil || errors.Is(failure, account.ErrUnsupported) {
			failure = err
		}
	}
	if errors.Is(failure, account.ErrUnsupported) {
		i.Result = 0
	} else if failure != nil {
		i.set(Failed, "Warder cannot find out what the bot has bought, so it may refuse its sales (%v); give the key the right to read closed orders", failure)
	}
}
