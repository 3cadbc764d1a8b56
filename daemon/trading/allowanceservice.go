package trading

import (
	"context"
	"errors"
	"fmt"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/authorization"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/limitfield"
	"warder/keystore/kv"
)

type allowanceService struct {
	*Trading
	node *feature.Node
}

// newAllowanceService returns warder.v1.AllowanceService.
func (t *Trading) newAllowanceService(n *feature.Node) *rpc.Service {
	s := allowanceService{t, n}
	return rpc.NewService[warderv1connect.AllowanceServiceHandler](warderv1connect.RegisterAllowanceServiceHandler, s, rpc.Rows{
		"GetAllowance": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Read, Resolve: usableCredentialTarget(n.Policies, t.credentials),
			Asks: access.Asks{access.NeedsScope: {policy.CredentialUse}},
		},
	})
}

// GetAllowance answers from the last reading of the account, so that a bot cannot use up the exchange's rate limit with it.
func (s allowanceService) GetAllowance(ctx context.Context, _ *warderv1.GetAllowanceRequest) (*warderv1.GetAllowanceResponse, error) {
	of, profile, caller := secrets.AuthorizedCredential(ctx), rpc.AuthorizedObject[*broker.Profile](ctx), rpc.CallerOf(ctx)
	account, err := s.Risk.Accounts.Ledger().Status(ctx, of, false)
	if err != nil {
		return nil, err
	}
	response := &warderv1.GetAllowanceResponse{Credential: of.String(), May: s.Orders.PermittedClasses(caller, of, profile)}
	for _, h := range s.Risk.Halts.All() {
		if h.Scope.Includes(of, profile.Name, caller.Principal) {
			allowed := map[bool]string{false: "only cancellations pass", true: "only exits and cancellations pass"}[h.ReduceOnly]
			response.Halts = append(response.Halts, fmt.Sprintf("%s: %s", h.Scope, allowed))
		}
	}
	isDedicated, equity := false, s.Risk.Accounts.Ledger().Book(of).Reading.Collateral.Value
	for _, who := range []identity.Principal{{}, caller.Principal} {
		limit, err := s.Risk.Limits.Get(ctx, of, who)
		if errors.Is(err, risk.ErrNotFound) || limit.Observe {
			continue
		} else if err != nil {
			return nil, err
		}
		unapproved, err := s.entries.Unapproved(ctx, &limit)
		if err != nil {
			return nil, err
		}
		isDedicated = isDedicated || limit.Dedicated
		response.Limits = append(response.Limits, &warderv1.LimitAllowance{
			Shared: who == identity.Principal{}, Currency: limit.CurrencyAt(profile), Settings: limitSettings(&limit, &account, unapproved, equity, isDedicated),
		})
	}
	for _, coins := range account.Coins {
		if coins.Owner == caller.Principal || isDedicated {
			response.Coins = append(response.Coins, fromCoins(coins))
		}
	}
	latest, err := kvread.View(ctx, s.node.DB, func(tx *kv.Tx) (approval.Request, error) { return approval.LatestEntry(tx, caller.Principal) })
	if latest.Entry != nil && latest.Credential() == rpc.AuthorizedResource(ctx) {
		response.Approval = authorization.FromApproval(s.node.Approvals, latest)
	}
	return response, err
}

// limitSettings returns the bounds of a limit, with what is left of them. equity is 0 until a reading has it.
func limitSettings(l *risk.Limit, account *ledger.Status, unapproved, equity money.Amount, isDedicated bool) (all []*warderv1.LimitSetting) {
	message := fromLimit(*l)
	for _, f := range limitfield.All {
		add := func(of string, most, used money.Amount) {
			if !most.IsZero() {
				left := money.Max(most.Sub(used), money.Amount{})
				all = append(all, &warderv1.LimitSetting{Name: f.Flag, Of: of, Value: most.String(), Used: new(used.String()), Left: new(left.String())})
			}
		}
		addPosition := func(of string, most money.Amount, counted *risk.Limit) {
			add(strings.TrimSpace(of+" long"), most, bot.PositionValue(counted, account, "buy", isDedicated))
			if len(l.Markets) != 1 || l.Markets[0] != trade.Spot {
				add(strings.TrimSpace(of+" short"), most, bot.PositionValue(counted, account, "sell", isDedicated))
			}
		}
		switch used, isCounted := l.Used[risk.Rate(f.Flag)]; {
		case f.Is(limitfield.Option):
		case isCounted:
			add("", l.Rates[risk.Rate(f.Flag)], used)
		case f.Is(limitfield.Position):
			addPosition("", l.MaxPosition, l)
			for _, name := range l.Symbols {
				addPosition(name, l.BySymbol[name].MaxPosition, new(risk.Limit{Identity: l.Identity, Symbols: []string{name}, Markets: l.Markets}.WithPairs()))
			}
		case f.Name == "MaxDailyLoss":
			add("", l.MaxDailyLoss, money.Max(account.Loss, money.Amount{}))
		case f.Name == "ApproveAbove":
			add("", l.ApproveAbove, unapproved)
		case f.Name == "MaxDrawdown":
			add("", l.MaxDrawdown, account.Drawdown)
		case f.Name == "MaxEquity" && !equity.IsZero():
			add("", l.MaxEquity, equity)
		default:
			all = append(all, fixedSettings(f, l, message)...)
		}
	}
	return all
}

// fixedSettings returns what a limit states for a field that orders do not use up. message is the same limit.
func fixedSettings(f *limitfield.Field, l *risk.Limit, message *warderv1.TradingLimit) (all []*warderv1.LimitSetting) {
	add := func(of, value string) {
		if strings.Trim(value, "-") != "" {
			all = append(all, &warderv1.LimitSetting{Name: f.Flag, Of: of, Value: value + f.Unit})
		}
	}
	switch value := f.In(message).(type) {
	case nil:
		add("", fromAmount(l.Rates[risk.Rate(f.Flag)]))
	case *string:
		add("", *value)
	case *[]string:
		add("", strings.Join(*value, ","))
	case *bool:
		add("", map[bool]string{true: "yes"}[*value])
	}
	for _, bounds := range message.GetSymbolLimits() {
		numbers := rpc.ConvertAll(f.PerSymbol, func(part limitfield.Part) string { return *part.In(bounds).(*string) })
		add(bounds.GetSymbol(), strings.Join(numbers, "-"))
	}
	return all
}
