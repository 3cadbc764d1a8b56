package trading

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// cancelTimeout limits the request to cancel open orders. It exceeds the node's own timeout for brokers, so the user learns what was cancelled.
const cancelTimeout = 30 * time.Second

// cancelOpenOrders cancels the open orders that an active trading halt covers.
func cancelOpenOrders(c *session.Client, scope *warderv1.HaltScope) error {
	ctx, cancel := context.WithTimeout(c.Context(), max(cancelTimeout, c.Flags.Timeout))
	defer cancel()
	reply, err := c.Risk.CancelOpenOrders(ctx, &warderv1.CancelOpenOrdersRequest{Scope: scope})
	if err != nil {
		return fmt.Errorf("trading is halted, but open orders were not cancelled: %w", err)
	}
	var failed []string
	err = c.Show(reply, func(t *output.Table) {
		for _, r := range reply.GetResults() {
			text := cancelResultText(r, scope.GetSymbol())
			if kinds := r.GetNotCovered(); len(kinds) > 0 { // the result says nothing about these kinds of orders
				text += "; not covered, so check at the exchange: " + strings.Join(kinds, "; ")
			}
			t.Row(output.FullName(r.GetNamespace(), r.GetName()), text)
		}
	})
	isAnySupported := slices.ContainsFunc(reply.GetResults(), func(r *warderv1.OpenOrdersResult) bool {
		return r.GetOutcome() != warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_NOT_SUPPORTED
	})
	for _, r := range reply.GetResults() {
		if r.GetOutcome() == warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_FAILED || !isAnySupported {
			failed = append(failed, output.FullName(r.GetNamespace(), r.GetName()))
		}
	}
	if err != nil || len(failed) == 0 {
		return err
	}
	return failure.Refusal("cancel them at the exchange, or repeat the command",
		"trading is halted, but these credentials may still have open orders: %s", strings.Join(failed, ", "))
}

// cancelResultText describes the result of cancelling a credential's open orders. symbol is the halted symbol, or "".
func cancelResultText(r *warderv1.OpenOrdersResult, symbol string) string {
	switch r.GetOutcome() {
	case warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_CANCELED:
		return "cancelled: " + strings.Join(r.GetSymbols(), " ")
	case warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_NONE_OPEN:
		if symbol != "" {
			return "nothing to cancel for " + symbol // the broker may have another name for it
		}
		return "nothing to cancel"
	case warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_NOT_SUPPORTED:
		return "not supported for this exchange: cancel the orders there"
	}
	return "failed: " + strings.ReplaceAll(r.GetError(), "\n", "; ")
}
