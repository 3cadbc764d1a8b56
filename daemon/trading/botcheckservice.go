package trading

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cluster"
	"warder/daemon/core/access"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/policy"
	"warder/daemon/core/ratelimit"
	"warder/daemon/core/rpc"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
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
	return rpc.NewService[warderv1connect.BotCheckServiceHandler](warderv1connect.NewBotCheckServiceHandler, s, rpc.Rows{
		"CheckBot": {Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: s.checkTarget},
		// No limit counts the order, so it is authorized and approved as a change of the limits is. The policies decide about the order too.
		"PlaceTestOrder": {Action: policy.LimitWrite, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.TargetByName(policy.Credential), Judge: placesOrder},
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

// checkedBot is the bot of a request.
type checkedBot struct {
	registry.Identity
	credential credential.Handle
	profile    *broker.Profile
	limits     []risk.Limit
}

func (s botCheckService) findBot(ctx context.Context, message *warderv1.Principal) (b checkedBot, err error) {
	b.credential = secrets.AuthorizedCredential(ctx)
	principal, err := rpc.ToPrincipal(message)
	if err != nil {
		return b, err
	}
	if principal.Namespace != b.credential.Namespace {
		return b, fmt.Errorf("%w: the identity must be in the credential's namespace", rpc.ErrField)
	}
	if b.profile, err = profileOf(ctx, s.credentials, b.credential); err != nil {
		return b, err
	}
	switch b.Identity, err = s.node.Identities.Get(principal); {
	case err != nil:
		return b, err
	case !b.profile.SupportsTrading():
		return b, fmt.Errorf("%w: a bot cannot trade with a credential of the profile %s", rpc.ErrField, b.profile.Name)
	case b.profile.HasNonces() && !s.node.Cluster.IsLeader():
		return b, fmt.Errorf("only the cluster's leader sends requests to %s: %w", b.profile.Title, cluster.ErrNoLeader)
	}
	limits, err := s.Risk.Limits(ctx, b.credential.Namespace)
	b.limits = slices.DeleteFunc(limits, func(l risk.Limit) bool {
		return l.Credential != b.credential || l.Identity != principal && l.Identity != identity.Principal{}
	})
	return b, err
}

func (s botCheckService) newChecker(ctx context.Context, b checkedBot, withShapes bool) (*bot.Checker, error) {
	rpc.Release(ctx) // the broker may be slow
	client, err := s.Orders.Account(ctx, b.credential)
	if err != nil {
		return nil, err
	}
	if client.Environment == nil {
		client.Environment = b.profile.DefaultEnvironment()
	}
	return bot.NewChecker(bot.CheckConfig{
		Client: s.Risk.Reader(b.credential).Attach(ctx, client, 0), SendPublic: s.Orders.SendPublic, Limits: b.limits,
		Pace: s.Risk.Ledger().Pace(b.credential, b.profile), WithShapes: withShapes, Coins: s.Risk.Ledger().CoinsOf(b.credential),
		Site: bot.Site{
			Credential: b.credential, Profile: b.profile, Environment: client.Environment, Fetch: s.Orders.Fetch,
			FetchWithKey: func(ctx context.Context, url string) ([]byte, time.Time, error) {
				return s.Orders.FetchWithKey(ctx, b.credential, url)
			},
		},
	}), nil
}

func (s botCheckService) CheckBot(ctx context.Context, request *warderv1.CheckBotRequest) (*warderv1.CheckBotResponse, error) {
	b, err := s.findBot(ctx, request.GetIdentity())
	if err != nil {
		return nil, err
	}
	items := s.checkRules(ctx, b)
	ctx, cancel := context.WithTimeout(ctx, maxChecking)
	defer cancel()
	checker, err := s.newChecker(ctx, b, request.GetWithShapes())
	if err != nil {
		return nil, err
	}
	shared, err := s.accounts.Check(ctx, b.credential)
	if err != nil {
		return nil, err
	}
	if shared != "" {
		items = append(items, bot.Item{Name: "same account", Result: bot.Warning, Detail: shared})
	}
	items = append(items, checker.Read(ctx)...)
	quotas := b.profile.Account.Quotas
	response := &warderv1.CheckBotResponse{Exchange: b.profile.Name, Environment: checker.Site.Environment.Name, Items: fromCheckItems(items, quotas)}
	if percent, name := bot.Share(quotas, items...); name != "" {
		response.RateLimitPercent, response.RateLimit = &percent, name
	}
	return response, nil
}

// decide returns what the policies say about a request of the bot.
func (s botCheckService) decide(b checkedBot, facts map[string]any) policy.Decision {
	asked := policyRequest(b.Identity, policy.CredentialUse, b.credential)
	asked.Context = facts
	return s.node.Policies.Current().Decide(asked)
}

// checkPolicies reports the first class of requests that the bot needs and lacks. A policy that forbids trading can depend on the order.
func (s botCheckService) checkPolicies(b checkedBot) (bot.Result, string) {
	if b.State != registry.Enabled {
		return bot.Failed, fmt.Sprintf(`the identity %s is disabled; see "warder identity show"`, b.Principal)
	}
	for _, class := range []broker.Class{broker.ClassRead, broker.ClassTrade, broker.ClassCancel} {
		if !s.node.Policies.Current().CouldPermitClass(policyRequest(b.Identity, policy.CredentialUse, b.credential), b.profile.Name, string(class)) {
			return bot.Failed, fmt.Sprintf(`no policy lets the bot %s; see "warder policy list"`, class)
		}
		method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[class == broker.ClassRead]
		d := s.decide(b, map[string]any{"broker": b.profile.Name, "class": string(class), "host": b.profile.Hosts[0], "method": method})
		if d.Denied() && len(d.Policies) > 0 {
			return bot.Warning, fmt.Sprintf("%s forbids the bot some or all requests to %s", strings.Join(d.Policies, ", "), class)
		}
	}
	return bot.OK, "the bot may read, trade and cancel"
}

// botTester sends only an order that the policies would also permit the bot.
type botTester struct {
	*gateway.Tester
	isDenied func(broker.LeasedCall) bool
}

func (t botTester) Place(ctx context.Context, call broker.LeasedCall) (_ risk.Settlement, status int, body []byte, err error) {
	if t.isDenied(call) {
		return risk.Settlement{}, 0, nil, errors.New("the bot is disabled, or the policies would deny it this order")
	}
	return t.Tester.Place(ctx, call)
}

// checkRules returns the items about what Warder itself allows the bot.
func (s botCheckService) checkRules(ctx context.Context, b checkedBot) (items []bot.Item) {
	add := func(name string, result bot.Result, format string, args ...any) {
		items = append(items, bot.Item{Name: name, Result: result, Detail: fmt.Sprintf(format, args...)})
	}
	if rpc.Permits(ctx, policy.PolicyRead, policy.Resource{Type: policy.Namespace, Namespace: b.credential.Namespace}) {
		result, detail := s.checkPolicies(b)
		add("policy", result, "%s", detail)
	}
	switch {
	case len(b.limits) == 0:
		add("limit", bot.Warning, `the bot has no limit; set one with "warder limit set %s"`, b.credential)
	case slices.ContainsFunc(b.limits, func(l risk.Limit) bool { return l.Observe }):
		add("limit", bot.Warning, "the limit only observes, and is NOT ENFORCED")
	default:
		add("limit", bot.OK, "the limit is enforced")
	}
	for _, h := range s.Risk.Halts() {
		if h.Scope.Includes(b.credential, b.profile.Name, b.Principal) {
			add("halt", bot.Warning, `%s is halted: %s; see "warder halt list"`, h.Scope, h.Reason)
		}
	}
	return items
}

func (s botCheckService) PlaceTestOrder(ctx context.Context, request *warderv1.PlaceTestOrderRequest) (*warderv1.PlaceTestOrderResponse, error) {
	b, err := s.findBot(ctx, request.GetIdentity())
	if err != nil {
		return nil, err
	}
	node := gateway.Closer{Principal: s.self, Record: rpc.GrantOf(ctx).RecordStep}
	tester := botTester{
		Tester: s.Orders.Tester(rpc.RequestOf(ctx), rpc.GrantOf(ctx), gateway.Account{Credential: b.credential, Profile: b.profile}, b.Principal, node),
		isDenied: func(call broker.LeasedCall) bool {
			return b.State != registry.Enabled || s.decide(b, call.PolicyContext()).Denied()
		},
	}
	checker, err := s.newChecker(ctx, b, request.GetWithShapes())
	if err != nil {
		return nil, err
	}
	order, items := checker.TryOrder(ctx, tester, request.GetSymbol())
	if order.State == bot.MayBeOpen || order.State == bot.MayBeFilled { // the caller may have gone
		s.node.Logger.ErrorContext(ctx, "a test order may be open or filled; look at the exchange", "credential", b.credential, "symbol", order.Symbol, "client_id", order.ClientID)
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
