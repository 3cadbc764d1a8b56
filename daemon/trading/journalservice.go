package trading

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/journal"
)

type journalService struct {
	controls    *risk.Controls
	credentials *exchangekey.Store
}

// NewJournalService returns warder.v1.JournalService. Its RPCs are authorized like GetAccount.
func NewJournalService(controls *risk.Controls, credentials *exchangekey.Store) *rpc.Service {
	s := journalService{controls, credentials}
	return rpc.NewService[warderv1connect.JournalServiceHandler](warderv1connect.RegisterJournalServiceHandler, s, rpc.Rows{
		"GetResults": {Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByName(policy.Credential)},
		"ListFills":  {Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByName(policy.Credential)},
	})
}

func (t *Trading) journalParts(n *feature.Node) feature.Parts {
	return feature.Parts{
		Name:     "journal",
		Services: []*rpc.Service{NewJournalService(t.Risk, t.credentials)},
		Jobs: []feature.Job{
			n.CleanUp(time.Hour, func(ctx context.Context, now time.Time) error { return journal.Tidy(ctx, n.DB, now) }).Slowly(),
		},
	}
}

func (s journalService) GetResults(ctx context.Context, _ *warderv1.GetResultsRequest) (*warderv1.GetResultsResponse, error) {
	of := secrets.AuthorizedCredential(ctx)
	if _, err := profileOf(ctx, s.credentials, of); err != nil {
		return nil, err
	}
	results, err := s.controls.Reports.Results(ctx, of)
	if err != nil {
		return nil, err
	}
	response := &warderv1.GetResultsResponse{
		Days: rpc.ConvertAll(results.Days, func(d journal.Day) *warderv1.DailyResult {
			return &warderv1.DailyResult{Date: d.Date, Result: d.Result.String(), Since: rpc.Timestamp(d.Since), Until: rpc.Timestamp(d.Until), Equity: d.Equity.String()}
		}),
		Equity: rpc.ConvertAll(results.Points, func(p journal.Point) *warderv1.EquityPoint {
			return &warderv1.EquityPoint{ReadAt: rpc.Timestamp(p.At), Equity: p.Equity.String(), AfterGap: p.IsAfterGap}
		}),
	}
	if !results.HasLossLimit {
		response.NotRecorded = "Warder reads the equity only of accounts with a daily loss limit or a maximum drawdown, and " + of.String() + " has none"
	}
	return response, nil
}

func (s journalService) ListFills(ctx context.Context, request *warderv1.ListFillsRequest) (*warderv1.ListFillsResponse, error) {
	of := secrets.AuthorizedCredential(ctx)
	profile, err := profileOf(ctx, s.credentials, of)
	if err != nil {
		return nil, err
	}
	owner, err := rpc.ToOptionalPrincipal(request.GetIdentity())
	if err != nil {
		return nil, err
	}
	limits, err := s.controls.Rules.LimitsOfBots(of, owner)
	if err != nil {
		return nil, err
	}
	fills, err := s.controls.Reports.Fills(ctx, of, owner)
	if err != nil {
		return nil, err
	}
	recorded := rpc.ConvertAll(fills, func(f journal.Fill) *warderv1.RecordedFill {
		return &warderv1.RecordedFill{
			SeenAt: rpc.Timestamp(f.Seen), Identity: rpc.FromOptionalPrincipal(f.Owner), Symbol: f.Symbol, Market: string(f.Kind), Side: f.Side,
			Quantity: f.Qty.String(), Price: fromAmount(f.Price()), OrderId: f.OrderID,
		}
	})
	return &warderv1.ListFillsResponse{NotCovered: bot.UnknownFills(profile, limits), Fills: recorded}, nil
}
