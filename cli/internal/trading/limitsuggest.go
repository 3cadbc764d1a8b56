package trading

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newLimitSuggestCmd(sess *session.Session) *cobra.Command {
	var identities []string
	var since string
	cmd := &cobra.Command{
		Use:   "suggest CREDENTIAL",
		Short: "Propose a limit from the orders that a bot has sent",
		Long: `Propose a limit from the orders in the audit logs that the exchange has answered without an error status. The command changes
nothing: it prints what it has seen, and the command that sets the limit.

Each amount is one and a half times the highest one seen, rounded up to two digits. The daily loss is at least 15 % of the highest position,
and the drawdown at least half of it. Symbols and markets are only added, because a limit refuses exits in all others.

Warder records positions, losses and the value of market orders only under a limit with --observe. It records them with each order, so it
misses a loss between two orders. The turnover includes orders that were not filled.`,
		Example: "  warder limit suggest trading/grid --since 14d",
		RunE: func(_ *cobra.Command, args []string) error {
			return withLimitScope(sess, args[0], identities, func(c *session.Client, owner *warderv1.GetLimitRequest) error {
				return suggestLimit(c, owner, since)
			})
		},
	}
	addIdentityFlag(cmd, &identities)
	cmd.Flags().StringVar(&since, "since", "7d", "only orders since this time, given as an age such as 7d, a date in UTC, or a time such as 2026-01-31T00:00:00Z")
	return cmd
}

// limitSuggestion is the result of "warder limit suggest".
type limitSuggestion struct {
	Orders      int              `json:"orders"`
	First       time.Time        `json:"first"`
	WouldRefuse int              `json:"wouldRefuse"` // how many of the orders a limit with --observe would have refused
	Bounds      []suggestedBound `json:"bounds"`
	Command     string           `json:"command"`
}

type suggestedBound struct {
	Flag      string `json:"flag"`
	Seen      string `json:"seen"`
	Suggested string `json:"suggested"`
}

func suggestLimit(c *session.Client, owner *warderv1.GetLimitRequest, since string) error {
	credential, identity := output.FullName(owner.GetNamespace(), owner.GetName()), output.Principal(owner.GetIdentity())
	query, err := (&orderFilter{credential: credential, principal: identity}).query(owner.GetNamespace(), since, "")
	if err != nil {
		return err
	}
	present, err := c.Risk.GetLimit(c.Context(), owner)
	if failure.IgnoreNotFound(err) != nil {
		return err
	}
	history := &orderHistory{
		symbols: map[string]bool{}, markets: map[string]bool{},
		otherCurrency: map[string]bool{}, turnover: map[string]float64{},
	}
	if err := audit.Search(c.Context(), c, query, history.add); err != nil {
		return err
	}
	if history.Orders == 0 {
		return failure.Refusal("let the bot trade first, or give an earlier --since", "the exchange has accepted no order with %s since %s", credential, output.Time(query.GetSince()))
	}
	if identity == "" {
		if history.drawdown, err = highestDrawdown(c, owner, query.GetSince().AsTime()); err != nil {
			return err
		}
	}
	result := history.limitSuggestion
	result.Bounds = history.bounds(present.GetLimit(), identity != "")
	words := []string{"warder limit set", credential}
	if identity != "" {
		words = append(words, "--identity", identity)
	}
	for _, b := range result.Bounds {
		words = append(words, b.Flag, shellWord(b.Suggested))
	}
	if present.GetLimit().GetObserve() {
		words = append(words, "--observe=false")
	}
	result.Command = strings.Join(words, " ")
	c.LogWarnings(history.warnings(present.GetLimit()))
	return c.Show(result, func(t *output.Table) {
		t.Row("BOUND", "SEEN", "SUGGESTED")
		for _, b := range result.Bounds {
			t.Row(b.Flag, b.Seen, b.Suggested)
		}
		t.AppendText(output.Escape(fmt.Sprintf("\nFrom %d orders since %s. To set this limit, run:\n  %s\n", result.Orders, result.First.Format(time.RFC3339), result.Command)))
	})
}

// highestDrawdown returns the largest fall of an account's result at the ends of the days since a time, or the present drawdown if that is
// larger. It returns 0 if the cluster does not count the result.
func highestDrawdown(c *session.Client, owner *warderv1.GetLimitRequest, since time.Time) (float64, error) {
	account, err := c.Risk.GetAccount(c.Context(), &warderv1.GetAccountRequest{Namespace: owner.GetNamespace(), Name: owner.GetName()})
	if account.GetDrawdown() == "" {
		return 0, failure.IgnoreNotFound(err)
	}
	journal := client.Service(c.Client, warderv1connect.NewJournalServiceClient)
	results, err := journal.GetResults(c.Context(), &warderv1.GetResultsRequest{Namespace: owner.GetNamespace(), Name: owner.GetName()})
	highest, belowPeak := parseNumber(account.GetDrawdown()), 0.0
	for _, day := range results.GetDays() {
		if day.GetUntil().AsTime().After(since) {
			belowPeak = max(0, belowPeak-parseNumber(day.GetResult()))
			highest = max(highest, belowPeak)
		}
	}
	return highest, err
}

// orderHistory sums up the orders that an exchange has accepted.
type orderHistory struct {
	limitSuggestion
	joiner                          audit.OrderJoiner
	symbols, markets                map[string]bool
	turnover                        map[string]float64 // by day in UTC
	value, position, loss, leverage float64            // the highest of each
	drawdown                        float64            // the highest one, from the account's results
	otherCurrency                   map[string]bool    // the symbols that are not priced in the currency of the limit
	unvalued                        int                // entries whose value is not recorded
}

func (h *orderHistory) add(entry *warderv1.TailAuditResponse) error {
	o := h.joiner.Add(entry.GetRecord())
	if o == nil || audit.Attribute(o.Decision, "class") != "trade" || isTestOrder(o.Decision) {
		return nil
	}
	if audit.Attribute(o.Outcome, "outcome") == "answered" && o.Result() != "rejected" &&
		parseNumber(audit.Attribute(o.Outcome, "status")) < 300 {
		h.count(o.Decision)
	}
	return nil
}

// isTestOrder recognizes the orders of "warder bot check" by the beginning of their client IDs, before which some exchanges need a prefix.
func isTestOrder(r *warderv1.AuditRecord) bool {
	return strings.HasPrefix(strings.TrimPrefix(strings.TrimPrefix(audit.Attribute(r, verify.NoteClientID), "t-"), "0x"), "7e570bde")
}

func (h *orderHistory) count(r *warderv1.AuditRecord) {
	number := func(name string) float64 { return parseNumber(audit.Attribute(r, name)) }
	h.leverage, h.position, h.loss = max(h.leverage, number("leverage")), max(h.position, number(verify.NotePosition)), max(h.loss, number(verify.NoteLoss))
	effect, market, at := audit.Attribute(r, "effect"), audit.Attribute(r, "market"), r.GetTime().AsTime()
	if effect == "setting" {
		return
	}
	if h.Orders++; h.First.IsZero() {
		h.First = at.Truncate(time.Second)
	}
	if audit.Attribute(r, verify.NoteWouldRefuse) != "" {
		h.WouldRefuse++
	}
	h.symbols[audit.Attribute(r, "symbol")], h.markets[market] = true, true
	for _, order := range ordersInBatch(r) { // such as "buy 0.001 BTCUSDT at 50000"
		names := slices.DeleteFunc(strings.Fields(order), func(word string) bool {
			return slices.Contains([]string{"buy", "sell", "for", "at"}, word) || parseNumber(word) != 0
		})
		h.symbols[append(names, "")[0]] = true
	}
	if effect == "reduces" || effect == "stops" || market == "spot" && audit.Attribute(r, "side") == "sell" {
		return
	}
	if strings.Contains(audit.Attribute(r, verify.NoteValue), " ") {
		h.otherCurrency[audit.Attribute(r, "symbol")] = true
		return
	}
	value := cmp.Or(number(verify.NoteValue), number("notional"))
	if value == 0 {
		h.unvalued++
	}
	h.value = max(h.value, value)
	h.turnover[at.Format(time.DateOnly)] += value
}

// bounds returns a bound for each thing that the history shows. present may be nil.
func (h *orderHistory) bounds(present *warderv1.TradingLimit, isForIdentity bool) (bounds []suggestedBound) {
	hasOnlyFutures := h.markets["futures"] && !h.markets["spot"] && !h.markets["margin"]
	addList := func(flag string, seen map[string]bool, allowed []string) {
		delete(seen, "")
		names := slices.Sorted(maps.Keys(seen))
		for _, name := range names {
			if !slices.ContainsFunc(allowed, func(other string) bool {
				return isSameSpelling(name, other) || hasOnlyFutures && namesContract(other, name)
			}) {
				allowed = append(slices.Clip(allowed), name)
			}
		}
		if len(names) > 0 {
			bounds = append(bounds, suggestedBound{flag, strings.Join(names, ","), strings.Join(allowed, ",")})
		}
	}
	addAmount := func(flag string, seen, suggested float64) {
		if seen > 0 {
			bounds = append(bounds, suggestedBound{flag, roundedText(seen), roundedText(suggested)})
		}
	}
	maps.DeleteFunc(h.symbols, func(name string, _ bool) bool { return h.otherCurrency[name] })
	addList("--symbols", h.symbols, present.GetSymbols())
	if len(present.GetMarkets()) > 0 { // not every exchange supports the flag
		addList("--markets", h.markets, present.GetMarkets())
	}
	busiest := slices.Max(append(slices.Collect(maps.Values(h.turnover)), 0))
	addAmount("--max-position", h.position, withRoom(h.position))
	addAmount("--max-order-value", h.value, withRoom(h.value))
	addAmount("--value-per-day", busiest, withRoom(busiest))
	if !isForIdentity { // a loss from fees alone would halt the bot at the first small move
		addAmount("--max-daily-loss", h.loss, withRoom(max(h.loss, h.position/10)))
	}
	if !isForIdentity && h.position > 0 { // the drawdown is also known without --observe, but may be mere fees
		addAmount("--max-drawdown", h.drawdown, withRoom(max(h.drawdown, h.loss, h.position/3)))
	}
	addAmount("--max-leverage", h.leverage, h.leverage)
	return bounds
}

// withRoom returns one and a half times a positive number, rounded up to two significant digits.
func withRoom(seen float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(seen*1.5))-1)
	return math.Ceil(seen*1.5/unit-1e-9) * unit
}

func (h *orderHistory) warnings(present *warderv1.TradingLimit) (warnings []string) {
	if time.Since(h.First) < 24*time.Hour {
		warnings = append(warnings, "the orders cover less than a day, so the bot may soon need more than this limit")
	}
	if len(h.otherCurrency) > 0 {
		warnings = append(warnings, "a limit has one currency, so this one would refuse all orders for "+strings.Join(slices.Sorted(maps.Keys(h.otherCurrency)), ", ")+
			", also exits; close these positions first, or trade them with another credential")
	}
	if h.unvalued > 0 {
		warnings = append(warnings, strconv.Itoa(h.unvalued)+" entries have no recorded value, so the amounts may be too low")
	}
	if h.position == 0 {
		warnings = append(warnings, "no position was recorded"+whyNoPosition(present))
	}
	if h.WouldRefuse > 0 {
		warnings = append(warnings, strconv.Itoa(h.WouldRefuse)+` orders would have been refused, perhaps by a bound that is not listed here; see them with "warder orders search --would-refuse"`)
	}
	return warnings
}

// whyNoPosition names what a limit lacks to record positions. present may be nil.
func whyNoPosition(present *warderv1.TradingLimit) string {
	var missing []string
	hasOwn := func(own *warderv1.SymbolLimit) bool { return own.GetMaxPosition() != "" }
	if present.GetMaxPosition() == "" && !slices.ContainsFunc(present.GetSymbolLimits(), hasOwn) {
		missing = append(missing, "--max-position")
	}
	if !present.GetObserve() {
		missing = append(missing, "--observe")
	}
	if len(missing) == 0 {
		return ", because no entry in the limit's currency has passed since the limit observes; repeat the command after the next one"
	}
	return "; that needs a limit with " + strings.Join(missing, " and ")
}
