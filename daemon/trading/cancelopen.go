package trading

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/selector"
)

// CancelOpenOrders asks the brokers to cancel orders, for several credentials at the same time.
func (s riskService) CancelOpenOrders(ctx context.Context, _ *warderv1.CancelOpenOrdersRequest) (*warderv1.CancelOpenOrdersResponse, error) {
	scope := rpc.AuthorizedObject[risk.Scope](ctx)
	if scope.Identity != (identity.Principal{}) {
		return nil, fmt.Errorf("%w: scope.identity must be absent, because exchanges do not know which identity has sent an order", rpc.ErrField)
	}
	if err := scope.Check(); err != nil {
		return nil, err
	}
	found, err := s.selectors.Resolve(ctx, scope)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(c selector.Credential) bool { return !c.Profile.SupportsTrading() })
	caller := rpc.CallerOf(ctx)
	for _, c := range found {
		// A caller on the local socket cannot ask another node, so it gets the results of the other credentials.
		if c.Profile.Account.CancelsOpenOrders() && !caller.Local() && s.leadership.isForLeader(c.Profile) {
			return nil, s.leadership.notLeaderError(ctx, c.Profile.Title)
		}
	}
	rpc.Release(ctx) // the brokers may be slow
	ctx, cancel := context.WithTimeout(ctx, maxCancelling)
	defer cancel()
	response := &warderv1.CancelOpenOrdersResponse{Results: make([]*warderv1.OpenOrdersResult, len(found))}
	var cancelling errgroup.Group
	cancelling.SetLimit(maxCancelledAtOnce)
	for i, c := range found {
		cancelling.Go(func() error {
			response.Results[i] = s.cancelCredentialOrders(ctx, rpc.RequestOf(ctx), c, scope)
			return nil
		})
	}
	err = cancelling.Wait()
	if scope.Namespace.IsZero() {
		response.Results = visibleResults(ctx, response.GetResults())
	}
	return response, err
}

// visibleResults leaves out the namespaces that the caller does not see. One result without a name says if orders may be open there.
func visibleResults(ctx context.Context, all []*warderv1.OpenOrdersResult) (visible []*warderv1.OpenOrdersResult) {
	mayBeOpen := false
	for _, r := range all {
		if rpc.Sees(ctx, identity.MustName(r.GetNamespace())) {
			visible = append(visible, r)
		} else if r.GetOutcome() == warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_FAILED || r.GetOutcome() == warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_NOT_SUPPORTED {
			mayBeOpen = true
		}
	}
	if mayBeOpen {
		visible = append(visible, &warderv1.OpenOrdersResult{
			Namespace: "*", Name: "*", Outcome: warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_FAILED,
			Error: "orders of other namespaces may still be open; an operator of the namespace system can see which",
		})
	}
	return visible
}

const (
	// maxCancelling is the timeout of CancelOpenOrders. It is shorter than the request timeout, so that the caller learns what was cancelled.
	maxCancelling      = 20 * time.Second
	maxCancelledAtOnce = 32
)

func (s riskService) cancelCredentialOrders(ctx context.Context, by *access.Request, c selector.Credential, scope risk.Scope) *warderv1.OpenOrdersResult {
	result := &warderv1.OpenOrdersResult{Namespace: c.Namespace.String(), Name: c.Name.String(), Outcome: warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_NOT_SUPPORTED}
	if !c.Profile.Account.CancelsOpenOrders() {
		return result
	}
	symbols, err := s.cancelOpen(ctx, by, c.Handle, c.Profile, scope)
	result.Symbols, result.NotCovered = symbols, c.Profile.Account.NotCovered
	switch {
	case err != nil:
		result.Outcome, result.Error = warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_FAILED, strings.ToValidUTF8(err.Error(), "?")
	case len(symbols) > 0:
		result.Outcome = warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_CANCELED
	default:
		result.Outcome = warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_NONE_OPEN
	}
	return result
}
