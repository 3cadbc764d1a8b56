package trading

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// checkTimeout exceeds the node's own times for a check and for a test order, so that the user learns the result.
const checkTimeout = 60 * time.Second

// leftOrderItem names the item about the test orders of earlier checks. A new test order cancels them.
const leftOrderItem = "earlier test order"

type botCheckOptions struct {
	testOrder      bool
	symbol, report string
}

// botCheck is the output of "warder bot check".
type botCheck struct {
	Bot              string           `json:"bot"`
	Passed           bool             `json:"passed"`
	Exchange         string           `json:"exchange"`
	Environment      string           `json:"environment"`
	Items            []json.Marshaler `json:"items"`
	RateLimitPercent *float64         `json:"rateLimitPercent,omitempty"`
	RateLimit        string           `json:"rateLimit,omitempty"`
	TestOrder        json.Marshaler   `json:"testOrder,omitempty"`
}

func newBotCheckCmd(sess *session.Session) *cobra.Command {
	var o botCheckOptions
	cmd := &cobra.Command{
		Use:   "check NAME",
		Short: "Try a bot's key and limit at the exchange",
		Long: `Fetch all data that the bot's risk limits need. Show a checklist, and how much of the exchange's rate limit these requests use.
The bot may be running. The exit code is 2 if an item has failed, as for a bot that cannot buy or cannot sell.

Only --test-order changes something: it bids for the smallest quantity, 5 % below the market, and cancels the bid. This is a real order,
which a sudden fall could fill.

The test order uses your permissions, and obeys halts but not risk limits.`,
		Example: `  warder bot check trading/grid
  warder bot check trading/grid --test-order --report report.json`,
		RunE: sess.Call(o.run),
	}
	cmd.Flags().BoolVar(&o.testOrder, "test-order", false, "also place and cancel one smallest order, if all readings work")
	cmd.Flags().StringVar(&o.symbol, "symbol", "", "the symbol of the test order; by default, the bot's first one")
	cmd.Flags().StringVar(&o.report, "report", "", "write the shapes of the exchange's answers to this `file`, without keys, amounts, coins or IDs, for a bug report")
	return cmd
}

func (o *botCheckOptions) run(c *session.Client) error {
	if o.symbol != "" && !o.testOrder {
		return failure.New("add --test-order, or leave out --symbol", "--symbol only chooses the symbol of the test order")
	}
	b, _, err := findBot(c.Context(), c, c.Args[0])
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.Context(), max(checkTimeout, c.Flags.Timeout))
	defer cancel()
	checks := client.Service(c.Client, warderv1connect.NewBotCheckServiceClient)
	reply, err := checks.CheckBot(ctx, &warderv1.CheckBotRequest{Namespace: b.namespace, Name: b.credential, Identity: b.principal(), WithShapes: o.report != ""})
	if err != nil {
		return err
	}
	result := botCheck{Bot: b.String(), Exchange: reply.GetExchange(), Environment: reply.GetEnvironment(), RateLimitPercent: reply.RateLimitPercent, RateLimit: reply.GetRateLimit()}
	items, summary := reply.GetItems(), botSummary{Bot: b.String(), Credential: b.fullCredential()}
	summary.addStatus(readBotStatuses(ctx, c, b.namespace))
	if note := summary.status.GetUnopenedStream(); note != "" {
		items = append(items, &warderv1.CheckItem{Name: "stream", Result: warderv1.CheckResult_CHECK_RESULT_WARNING, Detail: note})
	}
	if status := summary.status; status.GetState() == "blocked" { // its latest orders show what no reading can
		detail := status.GetReason() + " " + status.GetNextStep()
		items = append(items, &warderv1.CheckItem{Name: "orders", Result: warderv1.CheckResult_CHECK_RESULT_FAILED, Detail: detail})
	}
	if o.testOrder {
		var order *warderv1.TestOrder
		items, order = o.placeTestOrder(c, checks, b, items)
		result.TestOrder = output.MessageJSON(order)
	}
	unwritten := o.writeReport(c, result, items)
	failed := failedItems(items)
	for _, item := range items {
		item.Answers = nil
	}
	result.Passed, result.Items = len(failed) == 0, output.MessageListJSON(items)
	if err := c.Show(result, func(t *output.Table) { o.showItems(t, result, items) }); err != nil {
		return err
	}
	if len(failed) == 0 {
		return unwritten
	}
	hint := "follow the checklist, and run the command again; if Warder misreads an answer, add --report FILE, and attach the file to a bug report"
	return errors.Join(failure.Refusal(hint, "the check of %s has failed: %s", b, strings.Join(failed, ", ")), unwritten)
}

func failedItems(items []*warderv1.CheckItem) (names []string) {
	for _, item := range items {
		if item.GetResult() == warderv1.CheckResult_CHECK_RESULT_FAILED {
			names = append(names, item.GetName())
		}
	}
	return names
}

// placeTestOrder returns the checklist with the items of the test order. Once it has asked the node, it waits for the answer despite Ctrl-C.
func (o *botCheckOptions) placeTestOrder(c *session.Client, checks warderv1connect.BotCheckServiceClient, b tradingBot, items []*warderv1.CheckItem) ([]*warderv1.CheckItem, *warderv1.TestOrder) {
	without := func(result warderv1.CheckResult, state warderv1.TestOrderState, detail string) ([]*warderv1.CheckItem, *warderv1.TestOrder) {
		return append(items, &warderv1.CheckItem{Name: "test order", Result: result, Detail: detail}), &warderv1.TestOrder{State: state}
	}
	const failed, notPlaced = warderv1.CheckResult_CHECK_RESULT_FAILED, warderv1.TestOrderState_TEST_ORDER_STATE_NOT_PLACED
	others := slices.DeleteFunc(slices.Clone(items), func(item *warderv1.CheckItem) bool { return item.GetName() == leftOrderItem })
	if len(failedItems(others)) > 0 {
		return without(warderv1.CheckResult_CHECK_RESULT_SKIPPED, notPlaced, "nothing was placed, because an item has failed")
	} else if c.Context().Err() != nil {
		return without(failed, notPlaced, "nothing was placed, because the command was interrupted")
	}
	c.HandleSignals()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context()), max(checkTimeout, c.Flags.Timeout))
	defer cancel()
	noted := make(chan struct{})
	stop := context.AfterFunc(c.Context(), func() {
		defer close(noted)
		c.Logf("waiting until the test order is cancelled, which takes at most half a minute")
	})
	reply, err := checks.PlaceTestOrder(ctx, &warderv1.PlaceTestOrderRequest{
		Namespace: b.namespace, Name: b.credential, Identity: b.principal(), Symbol: o.symbol, WithShapes: o.report != "",
	})
	if !stop() {
		<-noted
	}
	switch {
	case err != nil && !mayHaveRun(err):
		return without(failed, notPlaced, "nothing was placed: "+failure.Summary(err))
	case err != nil:
		return without(failed, warderv1.TestOrderState_TEST_ORDER_STATE_MAY_BE_OPEN, fmt.Sprintf(
			`the order MAY BE OPEN if the node has died (%s); "warder bot check %s" finds it, and --test-order cancels it`, failure.Summary(err), b))
	case reply.GetOrder().GetState() == notPlaced && reply.GetOrder().GetSymbol() == "": // the node may not have reached the earlier orders
		return append(items, reply.GetItems()...), reply.GetOrder()
	}
	return append(others, reply.GetItems()...), reply.GetOrder()
}

// mayHaveRun reports whether a node may have carried out a failed request. It has not if it has said why it refuses, or was not reached.
func mayHaveRun(err error) bool {
	_, isLocal := errors.AsType[*failure.Local](err) // from the prompt for a second factor
	if isLocal || errors.Is(err, client.ErrUnreachable) {
		return false
	}
	why := client.Reason(err)
	return !reason.Known(why) || reason.Lookup(why).Retry == reason.IfIdempotent || slices.Contains([]warderv1.Reason{
		warderv1.Reason_REASON_OUTCOME_UNKNOWN, warderv1.Reason_REASON_CANCELED, warderv1.Reason_REASON_DEADLINE_EXCEEDED, warderv1.Reason_REASON_INTERNAL,
	}, why)
}

func (o *botCheckOptions) showItems(t *output.Table, result botCheck, items []*warderv1.CheckItem) {
	t.Row("CHECK", "RESULT", "EVERY", "RATE LIMIT", "DETAIL")
	for _, item := range items {
		outcome, every := output.Enum(item.GetResult()), ""
		if item.GetResult() == warderv1.CheckResult_CHECK_RESULT_FAILED {
			outcome = strings.ToUpper(outcome)
		}
		if item.GetIntervalSeconds() > 0 {
			every = fmt.Sprintf("%d s", item.GetIntervalSeconds())
		}
		t.Row(item.GetName(), outcome, every, percentText(item.RateLimitPercent), item.GetDetail())
	}
	text := fmt.Sprintf("\nWarder does not know what share of the rate limit its readings use at %s.\n", result.Exchange)
	if result.RateLimitPercent != nil {
		text = fmt.Sprintf("\nWhile the bot trades, these readings use %s of the fullest rate limit (%s).\n", percentText(result.RateLimitPercent), result.RateLimit)
	}
	if result.Passed {
		text += fmt.Sprintf("%s has passed the check at %s (%s).", result.Bot, result.Exchange, result.Environment)
		if slices.ContainsFunc(items, isWarning) {
			text += " Read the warnings above."
		}
		text += map[bool]string{false: " No order was tried; --test-order does that.\n", true: "\n"}[o.testOrder]
	}
	t.AppendText(text)
}

func isWarning(item *warderv1.CheckItem) bool {
	return item.GetResult() == warderv1.CheckResult_CHECK_RESULT_WARNING
}

func percentText(percent *float64) string {
	switch {
	case percent == nil:
		return ""
	case *percent < 0.1:
		return "<0.1 %"
	}
	return fmt.Sprintf("%.1f %%", *percent)
}

// writeReport writes the items without their details, which have amounts and quote the exchange.
func (o *botCheckOptions) writeReport(c *session.Client, result botCheck, items []*warderv1.CheckItem) error {
	if o.report == "" {
		return nil
	}
	report := map[string]any{"version": c.Env.Version, "exchange": result.Exchange, "environment": result.Environment}
	var public []*warderv1.CheckItem
	for _, item := range items {
		public = append(public, &warderv1.CheckItem{Name: item.GetName(), Result: item.GetResult(), Requests: item.GetRequests(), Answers: item.GetAnswers()})
	}
	report["items"] = output.MessageListJSON(public)
	var text bytes.Buffer
	err := output.WriteJSON(&text, report, "  ")
	if err == nil {
		err = os.WriteFile(o.report, text.Bytes(), 0o600)
	}
	if err != nil {
		return failure.New("choose another file", "cannot write the report: %w", err)
	}
	c.Logf("wrote the report to %s", o.report)
	return nil
}
