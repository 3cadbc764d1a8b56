package trading

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

// maxChecking is the time after which CheckBot asks no more. It is shorter than the request timeout, so that the caller gets the results.
const maxChecking = 26 * time.Second

type botCheckService struct {
	*Trading
	node *feature.Node
	self identity.Principal
}

func (t *Trading) newBotCheckService(n *feature.Node, self identity.Principal) *rpc.Service {
	s := botCheckService{t, n, self}
	return rpc.NewService[warderv1connect.BotCheckServiceHandler](warderv1connect.RegisterBotCheckServiceHandler, s, rpc.Rows{
		"CheckBot": {
			Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: s.checkTarget,
			Asks: access.Asks{access.MayNeed: {policy.LimitWrite}, access.Shows: {policy.PolicyRead, policy.CredentialRead, policy.LimitRead}},
		},
		// No limit counts the order, so it is authorized and approved as a change of the limits is. The policies decide about the order too.
		"PlaceTestOrder": {
			Action: policy.LimitWrite, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.TargetByName(policy.Credential),
			Judge: placesOrder, JudgedFields: 8,
		},
	})
}

// checkTarget admits only callers who could change the limits. A check shows the owner's coins too, and uses the exchange's rate limit.
func (s botCheckService) checkTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Credential, message)
	return access.Target{Resource: resource, Check: func(caller access.Caller) error {
		asked := caller.PolicyRequest(policy.LimitWrite, resource, nil)
		asked.Loosens = new(false)
		if s.node.Policies.Current().Decide(asked).Denied() {
			return fmt.Errorf("%w: a check needs the action %s", access.ErrDenied, policy.LimitWrite)
		}
		return nil
	}}, err
}

func (s botCheckService) findBot(ctx context.Context, message *warderv1.Principal) (b *bot.Stored, err error) {
	b = &bot.Stored{Credential: secrets.AuthorizedCredential(ctx), Policies: s.node.Policies}
	principal, err := rpc.ToPrincipal(message)
	if err != nil {
		return b, err
	}
	if principal.Namespace != b.Credential.Namespace {
		return b, fmt.Errorf("%w: the identity must be in the credential's namespace", rpc.ErrField)
	}
	if b.Profile, err = profileOf(ctx, s.credentials, b.Credential); err != nil {
		return b, err
	}
	switch b.Identity, err = s.node.Identities.Get(principal); {
	case err != nil:
		return b, err
	case !b.Profile.SupportsTrading():
		return b, fmt.Errorf("%w: a bot cannot trade with a credential of the profile %s", rpc.ErrField, b.Profile.Name)
	case s.leadership.isForLeader(b.Profile):
		return b, s.leadership.notLeaderError(ctx, b.Profile.Title)
	}
	return b, b.LoadLimits(ctx, s.Risk)
}

func (s botCheckService) newChecker(ctx context.Context, b *bot.Stored, withShapes bool) (*bot.Checker, error) {
	rpc.Release(ctx) // the broker may be slow
	client, err := s.Orders.Account(ctx, b.Credential)
	if err != nil {
		return nil, err
	}
	if client.Environment == nil {
		client.Environment = b.Profile.DefaultEnvironment()
	}
	return bot.NewChecker(bot.CheckConfig{
		Client: s.Risk.Accounts.Reader(b.Credential).Attach(ctx, client, 0), SendPublic: s.Orders.SendPublic, Limits: b.Limits,
		Pace: s.Risk.Accounts.Ledger().Pace(b.Credential,
			b.Profile), WithShapes: withShapes, Coins: s.Risk.Accounts.Ledger().CoinsOf(b.Credential),
		Site: bot.Site{
			Credential: b.Credential, Profile: b.Profile, Environment: client.Environment, Fetch: s.Orders.Fetch,
			FetchWithKey: func(ctx context.Context, url string) ([]byte, time.Time, error) {
				return s.Orders.FetchWithKey(ctx, b.Credential, url)
			},
		},
	}), nil
}

func (s botCheckService) CheckBot(ctx context.Context, request *warderv1.CheckBotRequest) (*warderv1.CheckBotResponse, error) {
	b, err := s.findBot(ctx, request.GetIdentity())
	if err != nil {
		return nil, err
	}
	mayReadPolicies := rpc.Permits(ctx, policy.PolicyRead, policy.Resource{Type: policy.Namespace, Namespace: b.Credential.Namespace})
	items := b.CheckRules(s.Risk.Halts.All(), s.Risk.Accounts.Ledger().Book(b.Credential), mayReadPolicies)
	ctx, cancel := context.WithTimeout(ctx, maxChecking)
	defer cancel()
	checker, err := s.newChecker(ctx, b, request.GetWithShapes())
	if err != nil {
		return nil, err
	}
	shared, err := s.accounts.Check(ctx, b.Credential)
	if err != nil {
		return nil, err
	}
	if shared != "" {
		items = append(items, bot.Item{Name: "same account", Result: bot.Warning, Detail: shared})
	}
	items = append(items, checker.Read(ctx)...)
	quotas := b.Profile.Account.Quotas
	response := &warderv1.CheckBotResponse{Exchange: b.Profile.Name, Environment: checker.Site.Environment.Name, Items: fromCheckItems(items, quotas)}
	if percent, name := bot.Share(quotas, items...); name != "" {
		response.RateLimitPercent, response.RateLimit = &percent, name
	}
	return response, nil
}

// botTester sends only an order that the policies would also permit the bot.
type botTester struct {
	*gateway.Tester
	bot *bot.Stored
}

func (t botTester) Place(ctx context.Context, call broker.LeasedCall) (_ risk.Settlement, status int, body []byte, err error) {
	if t.bot.State != registry.Enabled || t.bot.Decide(call.PolicyContext()).Denied() {
		return risk.Settlement{}, 0, nil, errors.New("the bot is disabled, or the policies would deny it this order")
	}
	return t.Tester.Place(ctx, call)
}

func (s botCheckService) PlaceTestOrder(ctx context.Context, request *warderv1.PlaceTestOrderRequest) (*warderv1.PlaceTestOrderResponse, error) {
	b, err := s.findBot(ctx, request.GetIdentity())
	if err != nil {
		return nil, err
	}
	node := gateway.Closer{Principal: s.self, Record: rpc.GrantOf(ctx).RecordStep}
	account := gateway.Account{Credential: b.Credential, Profile: b.Profile}
	tester := botTester{s.Orders.Tester(rpc.RequestOf(ctx), rpc.GrantOf(ctx), account, b.Principal, node), b}
	checker, err := s.newChecker(ctx, b, request.GetWithShapes())
	if err != nil {
		return nil, err
	}
	order, items := checker.TryOrder(ctx, tester, request.GetSymbol())
	if order.State == bot.MayBeOpen || order.State == bot.MayBeFilled { // the caller may have gone
		s.node.Logger.ErrorContext(ctx, "a test order may be open or filled; look at the exchange", "credential", b.Credential, "symbol", order.Symbol, "client_id", order.ClientID)
	}
	return &warderv1.PlaceTestOrderResponse{Items: fromCheckItems(items, nil), Order: &warderv1.TestOrder{
		State: testOrderStates[order.State], Symbol: order.Symbol, Quantity: fromAmount(order.Qty), Price: fromAmount(order.Price),
		Id: strings.ToValidUTF8(order.ID, "?"), ClientId: order.ClientID,
	}}, nil
}

var (
	checkResults = map[bot.Result]warderv1.CheckResult{
		bot.OK: warderv1.CheckResult_CHECK_RESULT_OK, bot.Warning: warderv1.CheckResult_CHECK_RESULT_WARNING,
		bot.Failed: warderv1.CheckResult_CHECK_RESULT_FAILED, bot.Skipped: warderv1.CheckResult_CHECK_RESULT_SKIPPED,
	}
	testOrderStates = map[bot.OrderState]warderv1.TestOrderState{
		bot.NotPlaced: warderv1.TestOrderState_TEST_ORDER_STATE_NOT_PLACED, bot.Cancelled: warderv1.TestOrderState_TEST_ORDER_STATE_CANCELED,
		bot.MayBeFilled: warderv1.TestOrderState_TEST_ORDER_STATE_MAY_BE_FILLED, bot.MayBeOpen: warderv1.TestOrderState_TEST_ORDER_STATE_MAY_BE_OPEN,
	}
)

//nolint:gosec // the counts are small
func fromCheckItems(items []bot.Item, quotas []accountspec.Quota) []*warderv1.CheckItem {
	return rpc.ConvertAll(items, func(i bot.Item) *warderv1.CheckItem {
		item := &warderv1.CheckItem{Name: i.Name, Result: checkResults[i.Result], Detail: i.Detail, Requests: uint32(i.Requests), IntervalSeconds: uint32(i.Interval.Round(time.Second) / time.Second)}
		if percent, name := bot.Share(quotas, i); name != "" {
			item.RateLimitPercent = &percent
		}
		item.Answers = rpc.ConvertAll(i.Shapes, func(s bot.Shape) *warderv1.AnswerShape {
			return &warderv1.AnswerShape{Request: s.Request, Status: uint32(s.Status), Code: s.Code, Fields: s.Fields}
		})
		return item
	})
}
