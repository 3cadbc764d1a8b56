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
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/limitfield"
)

func newLimitSetCmd(sess *session.Session) *cobra.Command {
	var identities []string
	var yes bool
	cmd := &cobra.Command{
		Use:   "set CREDENTIAL",
		Short: "Set trading limits for a credential",
		Long: `Set limits for the orders that are sent with a credential. The command changes only the limits that you name, and for flags with
SYMBOL=VALUE only those symbols. To remove a limit, set it to none, as in --max-order-value none or --price-range BTCUSDT=none.
--symbols, --markets and --margin-modes replace their whole list.

Every limit applies to all nodes of the cluster together. If a node cannot find out what a limit needs to know about an order, it refuses
the order. Orders that only reduce a position must meet only the symbols, the markets and the bounds on prices.

Amounts of money are in the quote currency of the symbols. So a limit in money needs --symbols, all with the same quote currency.
A new limit in money gets --without-quorum 1h, --sell-in-doubt, --allow-slippage and --bound-market-entries, where they apply.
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
				request.Defaults = defaultsOf(c.Cmd.Flags(), request.GetLimit())
				reply, err := askAndSetLimit(c, request, yes)
				defer c.LogWarnings(reply.GetWarnings())
				return c.ShowResponse(reply, err, func(t *output.Table) {
					addLimitRows(t, reply.GetLimit())
					t.Rows("not limited", reply.GetNotLimited())
				})
			})
		},
	}
	addIdentityFlag(cmd, &identities)
	command.AddYesFlag(cmd, &yes)
	for _, f := range limitfield.All {
		switch {
		case f.Kind == limitfield.Switch:
			cmd.Flags().Bool(f.Flag, false, f.Help)
		case f.Kind == limitfield.List || f.PerSymbol != nil:
			cmd.Flags().StringArray(f.Flag, nil, f.Help)
		default:
			cmd.Flags().String(f.Flag, "", f.Help)
		}
	}
	command.GroupFlags(cmd, "each order", "max-order-value max-order-quantity price-range lowest-price max-price-deviation no-market-orders "+
		"market-order-margin bound-market-entries allow-slippage approve-above no-repeats")
	command.GroupFlags(cmd, "leverage and loans", "max-leverage margin-modes no-borrowing no-account-modes")
	command.GroupFlags(cmd, "outages", "dead-man without-quorum")
	command.GroupFlags(cmd, "positions and losses", "max-position open-exposure max-daily-loss max-drawdown max-equity close-on-loss")
	command.GroupFlags(cmd, "rates and turnover", "orders-per-second orders-per-minute orders-per-day same-order-per-minute max-cancel-ratio "+
		"value-per-minute value-per-hour value-per-day count-fills")
	command.GroupFlags(cmd, "your own coins", "dedicated-account sell-in-doubt no-fee-excess")
	return cmd
}

// switchHelp returns the help of a limit's switch for a new limit, where there is nothing to turn off.
func switchHelp(flag string) string {
	help, _, _ := strings.Cut(limitfield.ByFlag(flag).Help, "; =false")
	return help
}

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

// askAndSetLimit stores a limit. It asks first if the limit would refuse the exit of an open trade.
func askAndSetLimit(c *session.Client, request *warderv1.SetLimitRequest, yes bool) (*warderv1.SetLimitResponse, error) {
	request.KeepExits = !yes && slices.ContainsFunc([]string{"symbols", "markets", "observe"}, c.Cmd.Flags().Changed)
	reply, err := c.Risk.SetLimit(c.Context(), request)
	refused, isRefused := errors.AsType[*client.Error](err)
	if !isRefused || refused.Cause != warderv1.ErrorCause_ERROR_CAUSE_LOST_EXIT {
		return reply, err
	}
	c.LogWarnings([]string{refused.Message})
	c.ShowEffects(c.DryRun(request).GetEffects())
	if err := c.Confirm(false, "leave that trade without its exit and its stops"); err != nil {
		return nil, err
	}
	request.KeepExits = false
	return c.Risk.SetLimit(c.Context(), request)
}

// defaultsOf returns the fields of a new limit that the node shall set as for "warder bot add", because no flag decides about them.
func defaultsOf(flags *pflag.FlagSet, limit *warderv1.TradingLimit) (fields []string) {
	for _, flag := range []string{"without-quorum", "sell-in-doubt", "allow-slippage", "bound-market-entries"} {
		if limit.GetRevision() == 0 && !flags.Changed(flag) {
			fields = append(fields, limitfield.ByFlag(flag).Key())
		}
	}
	return fields
}

// applyLimitFlags updates limit from the flags that the user has set.
func applyLimitFlags(flags *pflag.FlagSet, limit *warderv1.TradingLimit) error {
	if flags.Changed("symbols") && !keepsAmountOfMoney(flags, limit) {
		limit.Currency = "" // otherwise the node checks that the new symbols have the currency of the old amounts
	}
	var first error
	flags.Visit(func(f *pflag.Flag) {
		if first == nil {
			first = applyLimitFlag(f, limit)
		}
	})
	return first
}

// keepsAmountOfMoney reports whether a limit has an amount of money that the flags do not replace.
func keepsAmountOfMoney(flags *pflag.FlagSet, limit *warderv1.TradingLimit) bool {
	return slices.ContainsFunc(limitfield.Numbers(limit), func(n limitfield.Number) bool {
		return n.Is(limitfield.Money) && !n.IsOfSymbol && !flags.Changed(n.Flag)
	})
}

func applyLimitFlag(flag *pflag.Flag, limit *warderv1.TradingLimit) (err error) {
	f := limitfield.ByFlag(flag.Name)
	switch {
	case f == nil:
		return nil
	case f.PerSymbol != nil:
		return applyPerSymbolFlag(flag, limit)
	case f.Kind == limitfield.Rate:
		return applyRateFlag(flag, limit)
	}
	switch value := f.In(limit).(type) {
	case *string:
		*value, err = parseBound(f.Flag, flag.Value.String())
	case *[]string:
		*value, err = parseAllowedList(flag)
	case *bool:
		*value = flag.Value.String() == "true"
	case **durationpb.Duration:
		parse := parseWithoutQuorum
		if f.Flag == "dead-man" {
			parse = parseDeadMan
		}
		*value, err = parse(flag.Value.String())
		if (*value).AsDuration() == 0 {
			*value = nil
		}
	}
	return err
}

func applyRateFlag(flag *pflag.Flag, limit *warderv1.TradingLimit) error {
	kind, err := input.ParseEnum[warderv1.TradingRateKind](flag.Name, flag.Name)
	if err != nil {
		return err
	}
	bound, err := parseBound(flag.Name, flag.Value.String())
	if err != nil {
		return err
	}
	limit.Rates = slices.DeleteFunc(limit.Rates, func(r *warderv1.TradingRate) bool { return r.GetKind() == kind })
	if bound != "" {
		limit.Rates = append(limit.Rates, &warderv1.TradingRate{Kind: kind, Limit: bound})
	}
	return nil
}

// parseBound returns the value of a flag as the API expects it, or "" for none, which removes the bound. It refuses an empty value and 0,
// which the API would also take for no bound.
func parseBound(flag, text string) (string, error) {
	switch text = strings.TrimSpace(text); {
	case strings.EqualFold(text, "none"):
		return "", nil
	case text == "", text == "0", flag == "price-range" && isEmptyRange(text):
		return "", failure.New("write none to remove this limit; to stop entries, use: warder halt --reduce-only", "--%s cannot be empty or 0", flag)
	}
	return text, nil
}

// isEmptyRange reports whether LOWEST-HIGHEST states no bound, or 0 as the highest price.
// A lowest price of 0 is valid beside a highest one.
func isEmptyRange(text string) bool {
	lowest, highest, _ := strings.Cut(text, "-")
	if highest != "" {
		return highest == "0"
	}
	return lowest == "" || lowest == "0"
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
// symbolBound is an item of a flag, such as BTCUSDT=0.5. Its symbol is empty if it names none.
type symbolBound struct{ symbol, text string }

// splitSymbolBounds returns the items of one value of a flag. Only the first may lack a symbol.
func splitSymbolBounds(flag, value string) (bounds []symbolBound, _ error) {
	items, _ := input.SplitLists([]string{value})
	if len(items) == 0 {
		return []symbolBound{{}}, nil
	}
	for i, item := range items {
		symbol, text, hasSymbol := strings.Cut(item, "=")
		switch {
		case hasSymbol && symbol != "":
			bounds = append(bounds, symbolBound{symbol, text})
		case !hasSymbol && i == 0:
			bounds = append(bounds, symbolBound{text: item})
		case strings.Contains(value, ","+item) && unicode.IsDigit(rune(item[0])):
			const next = "write decimals with a point and thousands without a separator, as in 1000.5"
			return nil, failure.New(next, "--%s %s has a comma in a number", flag, value)
		default:
			const next = "write the limit as SYMBOL=VALUE, for example BTCUSDT=0.5, and numbers without spaces"
			return nil, failure.New(next, "--%s %s has no symbol", flag, item)
		}
	}
	return bounds, nil
}

func applyPerSymbolFlag(f *pflag.Flag, limit *warderv1.TradingLimit) error {
	for _, value := range f.Value.(pflag.SliceValue).GetSlice() {
		items, err := splitSymbolBounds(f.Name, value)
		if err != nil {
			return err
		}
		for _, item := range items {
			bound, err := parseBound(f.Name, item.text)
			switch {
			case err != nil:
				return err
			case item.symbol != "":
				setSymbolBound(limit, f.Name, item.symbol, bound)
			case f.Name == "max-position":
				limit.MaxPosition = bound
			case bound != "":
				return failure.New("write the limit as SYMBOL=VALUE, for example BTCUSDT=0.5", "--%s %s has no symbol", f.Name, item.text)
			default:
				for _, own := range limit.GetSymbolLimits() {
					setSymbolBound(limit, f.Name, own.GetSymbol(), "")
				}
			}
		}
	}
	limit.SymbolLimits = slices.DeleteFunc(limit.SymbolLimits, func(own *warderv1.SymbolLimit) bool {
		return own.GetMaxQuantity()+own.GetMinPrice()+own.GetMaxPrice()+own.GetMaxPosition()+own.GetLowestPrice() == ""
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
	parts := limitfield.ByFlag(flag).PerSymbol
	numbers := append(strings.SplitN(bound, "-", len(parts)), "")
	for i, part := range parts {
		if numbers[i] == "" && !slices.Contains(limit.GetSymbols(), symbol) {
			numbers[i] = "0" // the node merges this entry into that of the listed spelling, where "" would change nothing
		}
		*part.In(limit.GetSymbolLimits()[at]).(*string) = numbers[i]
	}
}
