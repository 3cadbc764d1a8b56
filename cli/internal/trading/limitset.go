package trading

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newLimitSetCmd(sess *session.Session) *cobra.Command {
	var identities []string
	cmd := &cobra.Command{
		Use:   "set CREDENTIAL",
		Short: "Set trading limits for a credential",
		Long: `Set limits for the orders that are sent with a credential. The command changes only the limits that you name, and for flags with
SYMBOL=VALUE only those symbols. To remove a limit, set it to none, as in --max-order-value none or --price-range BTCUSDT=none.
--symbols, --markets and --margin-modes replace their whole list.

Every limit applies to all nodes of the cluster together. If a node cannot find out what a limit needs to know about an order, it refuses
the order. Orders that only reduce a position must meet only the symbols, the markets and the bounds on prices.

Amounts of money are in the quote currency of the symbols. So a limit in money needs --symbols, all with the same quote currency.
The command refuses a limit that Warder cannot enforce at the credential's exchange.`,
		Example: `  warder limit set trading/main --symbols BTCUSDT,ETHUSDT --markets spot --no-borrowing \
      --max-price-deviation 5 --max-position 5000 --max-daily-loss 500 --max-order-value 1000 \
      --value-per-day 50000
  warder limit set trading/main --identity workload:trading/bot --orders-per-second 5
  warder limit set trading/main --max-order-quantity BTCUSDT=0.5,ETHUSDT=10 \
      --price-range BTCUSDT=50000-150000
  warder limit set trading/main --max-order-quantity ETHUSDT=none
  warder limit set trading/main --dead-man 60s`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return withLimitScope(sess, args[0], identities, func(c *session.Client, owner *warderv1.GetLimitRequest) error {
				request, err := prepareLimitUpdate(c.Context(), c, owner)
				if err != nil {
					return err
				}
				if err := applyLimitFlags(c.Cmd.Flags(), request.GetLimit()); err != nil {
					return err
				}
				reply, err := c.Risk.SetLimit(c.Context(), request)
				defer c.LogWarnings(reply.GetWarnings())
				return c.ShowResponse(reply, err, func(t *output.Table) {
					addLimitRows(t, reply.GetLimit())
					t.Rows("not limited", reply.GetNotLimited())
				})
			})
		},
	}
	addIdentityFlag(cmd, &identities)
	f := cmd.Flags()
	f.StringArray("symbols", nil, "allowed symbols, in any usual spelling, for example BTCUSDT,ETH/USDT; '*/USDT' allows every pair in USDT")
	f.StringArray("markets", nil, "allowed kinds of markets: spot, margin, futures, options")
	f.StringArray("margin-modes", nil, "margin modes that a request may set: isolated, cross")
	f.StringArray("max-position", nil, "largest value of all long positions, and of all short ones, as AMOUNT; or of one symbol, as SYMBOL=AMOUNT")
	f.StringArray("max-order-quantity", nil, "largest quantity of one order, as SYMBOL=QUANTITY, in the exchange's unit")
	f.StringArray("price-range", nil, "lowest and highest limit price of an order, as SYMBOL=LOWEST-HIGHEST; either can be left out")
	f.String("max-daily-loss", "", "loss in a day (UTC) at which the credential is halted as reduce-only")
	f.String("max-leverage", "", "highest leverage that a request may set")
	f.String("currency", "", "currency of the amounts; needed only if the symbols do not show it")
	f.String("max-order-value", "", "largest value of one order")
	f.String("max-price-deviation", "", "how many per cent worse than the last price a limit price may be")
	f.String("market-order-margin", "", "per cent added to the last price to value a market order (default: 5)")
	f.String("max-cancel-ratio", "", "order-to-cancel ratio: how many per cent of the orders in ten minutes may be cancelled")
	f.String("trading-hours", "", `when orders are allowed, for example "mon-fri 09:00-17:30 Europe/Berlin"`)
	f.String("orders-per-second", "", "largest number of orders in a second")
	f.String("orders-per-minute", "", "largest number of orders in a minute")
	f.String("value-per-minute", "", "largest total value of the orders in a minute")
	f.String("value-per-hour", "", "largest total value of the orders in an hour")
	f.String("value-per-day", "", "largest total value of the orders in a day (UTC)")
	f.String("same-order-per-minute", "", "how often an order with the same symbol, side, quantity and price may be sent in a minute")
	f.String("open-exposure", "", "largest total value of the orders that are open at the exchange")
	f.String("dead-man", "", "let the exchange cancel all open orders, also stop orders, when no bot has been connected for this long, for example 60s")
	f.String("without-quorum", "", withoutQuorumHelp)
	f.Bool("no-market-orders", false, "refuse orders without a limit price; --no-market-orders=false allows them again")
	f.Bool("no-borrowing", false, "refuse requests that borrow money or coins; --no-borrowing=false allows them again")
	f.Bool("dedicated-account", false, dedicatedAccountHelp+"; =false makes it shared again")
	f.Bool("sell-in-doubt", false, "let a bot sell coins whose state is unknown; it may oversell by one position limit; =false refuses that")
	f.Bool("no-fee-excess", false, "refuse to sell the coins that fees have taken from a purchase; =false allows it again")
	f.Bool("count-fills", false, "leave rejected orders and the unfilled part of ended orders out of --value-per-*; =false counts them")
	f.Bool("allow-slippage", false, "where market orders state a price, let market exits pass at any price; =false holds them to the bounds on prices")
	f.Bool("close-on-loss", false, "close the positions when --max-daily-loss is reached, as \"warder close\" does; =false only stops entries")
	f.Bool("observe", false, observeHelp+"; =false enforces it")
	return cmd
}

const observeHelp = "do not enforce the limit, and only record what it would refuse"

const dedicatedAccountHelp = "all coins in the account are the bots', so they may sell any of them at any time"

// prepareLimitUpdate returns a request prefilled with the current limit, or with an empty limit if there is none. The request fails if somebody else
// changes the limit first.
func prepareLimitUpdate(ctx context.Context, c *session.Client, owner *warderv1.GetLimitRequest) (*warderv1.SetLimitRequest, error) {
	present, err := c.Risk.GetLimit(ctx, owner)
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return nil, err
	}
	limit := cmp.Or(present.GetLimit(), &warderv1.TradingLimit{Namespace: owner.GetNamespace(), Name: owner.GetName(), Identity: owner.GetIdentity()})
	return &warderv1.SetLimitRequest{Limit: limit, ExpectedRevision: new(limit.GetRevision())}, nil
}

// applyLimitFlags updates limit from the flags that the user has set.
func applyLimitFlags(flags *pflag.FlagSet, limit *warderv1.TradingLimit) error {
	if flags.Changed("symbols") && !keepsAmountOfMoney(flags, limit) {
		limit.Currency = "" // otherwise the node checks that the new symbols have the currency of the old amounts
	}
	var first error
	flags.Visit(func(f *pflag.Flag) { first = cmp.Or(first, applyLimitFlag(f, limit)) })
	return first
}

// keepsAmountOfMoney reports whether a limit has an amount of money that the flags do not replace.
func keepsAmountOfMoney(flags *pflag.FlagSet, limit *warderv1.TradingLimit) bool {
	amounts := map[string]string{"max-order-value": limit.GetMaxOrderValue(), "max-daily-loss": limit.GetMaxDailyLoss(), "max-position": limit.GetMaxPosition()}
	for _, rate := range limit.GetRates() {
		if name := output.Enum(rate.GetKind()); !strings.Contains(name, "order") {
			amounts[name] = rate.GetLimit()
		}
	}
	for name, amount := range amounts {
		if amount != "" && !flags.Changed(name) {
			return true
		}
	}
	return false
}

func applyLimitFlag(f *pflag.Flag, limit *warderv1.TradingLimit) (err error) {
	texts := map[string]*string{
		"max-order-value": &limit.MaxOrderValue, "max-price-deviation": &limit.MaxPriceDeviation, "market-order-margin": &limit.MarketOrderMargin,
		"max-cancel-ratio": &limit.MaxCancelRatio, "trading-hours": &limit.TradingHours, "max-daily-loss": &limit.MaxDailyLoss,
		"max-leverage": &limit.MaxLeverage, "currency": &limit.Currency,
	}
	lists := map[string]*[]string{"symbols": &limit.Symbols, "markets": &limit.Markets, "margin-modes": &limit.MarginModes}
	switches := map[string]*bool{
		"no-market-orders": &limit.NoMarketOrders, "no-borrowing": &limit.NoBorrowing, "dedicated-account": &limit.DedicatedAccount,
		"sell-in-doubt": &limit.SellInDoubt, "no-fee-excess": &limit.NoFeeExcess, "count-fills": &limit.CountFills,
		"close-on-loss": &limit.CloseOnLoss, "allow-slippage": &limit.AllowSlippage, "observe": &limit.Observe,
	}
	rate, rateErr := input.ParseEnum[warderv1.TradingRateKind](f.Name, f.Name)
	switch {
	case texts[f.Name] != nil:
		*texts[f.Name], err = parseBound(f.Name, f.Value.String())
	case lists[f.Name] != nil:
		*lists[f.Name], err = parseAllowedList(f)
	case switches[f.Name] != nil:
		*switches[f.Name] = f.Value.String() == "true"
	case f.Name == "max-position" || f.Name == "max-order-quantity" || f.Name == "price-range":
		err = applyPerSymbolFlag(f, limit)
	case f.Name == "dead-man":
		limit.DeadMan, err = parseDeadMan(f.Value.String())
	case f.Name == "without-quorum":
		if limit.WithoutQuorum, err = parseWithoutQuorum(f.Value.String()); limit.GetWithoutQuorum().AsDuration() == 0 {
			limit.WithoutQuorum = nil
		}
	case rateErr == nil:
		changed := &warderv1.TradingRate{Kind: rate}
		limit.Rates = slices.DeleteFunc(limit.Rates, func(r *warderv1.TradingRate) bool { return r.GetKind() == changed.GetKind() })
		if changed.Limit, err = parseBound(f.Name, f.Value.String()); changed.GetLimit() != "" {
			limit.Rates = append(limit.Rates, changed)
		}
	}
	return err
}

// parseBound returns the value of a flag as the API expects it, or "" to remove the bound. Release 0.1.0 removed bounds with 0 or an empty value.
// Its flags still do, and the node warns of the removal. Newer flags refuse these values, because they can be mistakes.
func parseBound(flag, text string) (string, error) {
	text = strings.TrimSpace(text)
	switch {
	case strings.EqualFold(text, "none"):
		return "", nil
	case text != "" && text != "0":
		return text, nil
	case slices.Contains([]string{"max-position", "max-daily-loss", "max-leverage", "markets", "margin-modes", "currency"}, flag):
		return "", failure.New("write none to remove this limit; to stop entries, use: warder halt --reduce-only", "--%s cannot be empty or 0", flag)
	}
	return "", nil
}

// parseDeadMan returns the timeout of a dead-man switch, or nil to remove the switch.
func parseDeadMan(text string) (timeout *durationpb.Duration, err error) {
	if text = strings.TrimSpace(text); strings.EqualFold(text, "none") {
		return timeout, nil
	}
	length, err := input.ParseDuration(text)
	if seconds, withUnitErr := input.ParseDuration(text + "s"); err != nil && withUnitErr == nil && seconds > 0 {
		return nil, failure.New("write a duration such as 60s", "--dead-man %q has no unit", text)
	}
	if err != nil || length <= 0 {
		return nil, failure.New("write a duration such as 60s, or none to remove the switch", "--dead-man %q is not a duration above 0", text)
	}
	return durationpb.New(length), nil
}

// parseAllowedList returns the items of a flag that lists what is allowed. An empty result allows everything.
func parseAllowedList(f *pflag.Flag) ([]string, error) {
	items, _ := input.SplitLists(f.Value.(pflag.SliceValue).GetSlice())
	if len(items) <= 1 {
		if only, err := parseBound(f.Name, strings.Join(items, "")); only == "" {
			return nil, err
		}
	}
	if f.Name != "symbols" {
		items = session.NamesOf(items, input.NormalizeName)
	}
	return input.Unique(items), nil
}

// applyPerSymbolFlag applies a flag with items of the form SYMBOL=VALUE. The bounds of other symbols stay.
func applyPerSymbolFlag(f *pflag.Flag, limit *warderv1.TradingLimit) error {
	for _, value := range f.Value.(pflag.SliceValue).GetSlice() {
		items, _ := input.SplitLists([]string{value})
		if len(items) == 0 {
			items = []string{""}
		}
		for i, item := range items {
			symbol, text, hasSymbol := strings.Cut(item, "=")
			if !hasSymbol {
				symbol, text = "", item
			}
			if !hasSymbol && i > 0 && strings.Contains(value, ","+item) && unicode.IsDigit(rune(item[0])) {
				return failure.New("write decimals with a point and thousands without a separator, as in 1000.5", "--%s %s has a comma in a number", f.Name, value)
			}
			if hasSymbol && symbol == "" || !hasSymbol && i > 0 {
				return failure.New("write the limit as SYMBOL=VALUE, for example BTCUSDT=0.5, and numbers without spaces", "--%s %s has no symbol", f.Name, item)
			}
			bound, err := parseBound(f.Name, text)
			switch {
			case err != nil:
				return err
			case hasSymbol:
				setSymbolBound(limit, f.Name, symbol, bound)
			case f.Name == "max-position":
				limit.MaxPosition = bound
			case bound != "":
				return failure.New("write the limit as SYMBOL=VALUE, for example BTCUSDT=0.5", "--%s %s has no symbol", f.Name, item)
			default:
				for _, own := range limit.GetSymbolLimits() {
					setSymbolBound(limit, f.Name, own.GetSymbol(), "")
				}
			}
		}
	}
	limit.SymbolLimits = slices.DeleteFunc(limit.SymbolLimits, func(own *warderv1.SymbolLimit) bool {
		return own.GetMaxQuantity()+own.GetMinPrice()+own.GetMaxPrice()+own.GetMaxPosition() == ""
	})
	return nil
}

// setSymbolBound sets the bound that a flag names for one symbol. An empty bound removes it.
func setSymbolBound(limit *warderv1.TradingLimit, flag, symbol, bound string) {
	at := slices.IndexFunc(limit.GetSymbolLimits(), func(own *warderv1.SymbolLimit) bool { return own.GetSymbol() == symbol })
	if at < 0 {
		at = len(limit.GetSymbolLimits())
		limit.SymbolLimits = append(limit.SymbolLimits, &warderv1.SymbolLimit{Symbol: symbol})
	}
	own := limit.GetSymbolLimits()[at]
	set := func(field *string, value string) {
		if value == "" && !slices.Contains(limit.GetSymbols(), symbol) {
			value = "0" // the node merges this entry into that of the listed spelling, where "" would change nothing
		}
		*field = value
	}
	switch flag {
	case "max-position":
		set(&own.MaxPosition, bound)
	case "max-order-quantity":
		set(&own.MaxQuantity, bound)
	default:
		lowest, highest, _ := strings.Cut(bound, "-")
		set(&own.MinPrice, lowest)
		set(&own.MaxPrice, highest)
	}
}
