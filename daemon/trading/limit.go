package trading

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/sameaccount"
	"warder/keystore/kv"
)

// setLimitTarget returns the target of a SetLimit request: the credential that the limit applies to.
func setLimitTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	wanted := message.(*warderv1.SetLimitRequest).GetLimit()
	resource, err := rpc.NamedResource(policy.Credential, wanted)
	if err != nil {
		return access.Target{}, err
	}
	limit, err := toLimit(resource, wanted)
	return access.Target{Resource: resource, Object: limit, Notes: limitNotes(limit, wanted.GetSymbolLimits()), Shown: withoutCounters(message)}, err
}

// withoutCounters returns a request to set a limit without what clients copy from the stored one, and each order changes.
func withoutCounters(message any) *warderv1.SetLimitRequest {
	request := proto.CloneOf(message.(*warderv1.SetLimitRequest))
	request.KeepExits = false // it only says that a person can be asked
	request.Limit.OrdersSent, request.Limit.CancelsSent = 0, 0
	for _, rate := range request.GetLimit().GetRates() {
		rate.Used = ""
	}
	return request
}

// completeLimit returns a limit with the request's bounds of single symbols, and with the defaults that it asks for. previous is the limit
// that it replaces, and others are the further limits of the credential. profile is nil if it is unknown.
func completeLimit(
	limit risk.Limit, request *warderv1.SetLimitRequest, previous *risk.Limit, others risk.Limits, profile *broker.Profile,
) (risk.Limit, error) {
	limit.BySymbol = map[string]risk.SymbolLimit{}
	for _, bounds := range request.GetLimit().GetSymbolLimits() {
		if err := limit.ChangeBounds(bounds.GetSymbol(), previous, func(own *risk.SymbolLimit) error { return mergeBounds(own, bounds) }); err != nil {
			return limit, err
		}
	}
	if profile == nil {
		return limit, nil
	}
	bot.AddDefaults(profile, &limit, request.GetDefaults()...)
	mayDropDoubt := slices.Contains(request.GetDefaults(), "sell_in_doubt") && !others.HaveCredit(profile) // that would end their credit
	if mayDropDoubt && limit.CheckNoNewCredit(previous, others, profile) != nil {
		limit.SellInDoubt = false
	}
	return limit, nil
}

// limitNotes returns the note that programs read. It keeps 384 characters; the record's change has the whole limit.
func limitNotes(l risk.Limit, bySymbol []*warderv1.SymbolLimit) map[string]string {
	symbols := l.Symbols
	l.Symbols = nil
	bounds, _ := json.Marshal(l)                                                 // it has only texts and numbers
	_, text, _ := strings.Cut(strings.ReplaceAll(string(bounds), `"`, ""), "},") // without the credential, which the record has
	text = strings.TrimSuffix(text, "}")
	for _, own := range bySymbol {
		text += fmt.Sprintf(",%s:{max_quantity:%s,price:%s-%s,max_position:%s}", own.GetSymbol(), own.GetMaxQuantity(), own.GetMinPrice(), own.GetMaxPrice(), own.GetMaxPosition())
	}
	notes, _ := verify.EncodeFreeText(verify.NoteNewLimit, strings.TrimPrefix(fmt.Sprintf("%s,symbols:%v", text, symbols), ","))
	return notes
}

// storedLimitTarget returns the credential of a stored limit as the request's target. Target.Object is the identity that the limit is for.
func storedLimitTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Credential, message)
	if err != nil {
		return access.Target{}, err
	}
	who, err := rpc.ToOptionalPrincipal(message.(interface{ GetIdentity() *warderv1.Principal }).GetIdentity())
	return access.Target{Resource: resource, Object: who}, err
}

func (s riskService) SetLimit(ctx context.Context, request *warderv1.SetLimitRequest) (*warderv1.SetLimitResponse, error) {
	limit := rpc.AuthorizedObject[risk.Limit](ctx)
	profile, err := profileOf(ctx, s.credentials, limit.Credential)
	if err != nil {
		return nil, err
	}
	previous, err := s.controls.Limits.Get(ctx, limit.Credential, limit.Identity)
	if errors.Is(err, risk.ErrNotFound) {
		err = s.selectors.CheckIdentity(ctx, limit.Identity, limit.Credential.Namespace)
	}
	if err != nil {
		return nil, err
	}
	if expected := request.ExpectedRevision; expected != nil && *expected != previous.Revision && kvwrite.Rehearsal(ctx) != nil {
		return nil, kv.ErrConflict // a real transaction finds that when it is applied
	}
	if limit, err = fitLimit(ctx, s.controls, limit, request, &previous, profile); err != nil {
		return nil, err
	}
	if kvwrite.LeavesOut(ctx, "whether the limit fits the account at the exchange") {
		_, err := s.controls.Limits.Set(ctx, limit, request.ExpectedRevision) // the rehearsal ends there
		return nil, err
	}
	if limit.DeadMan != 0 || !limit.MaxEquity.IsZero() || profile.Account.HasAccountCurrencies() {
		rpc.Release(ctx) // the broker may be slow
	}
	if err := s.controls.Limits.CheckNewTimers(ctx, &limit, &previous, profile); err != nil {
		return nil, err
	}
	if err := s.controls.Limits.CheckEquityIsRead(ctx, &limit, &previous, profile); err != nil {
		return nil, err
	}
	unchecked, err := s.accounts.CheckLimit(ctx, limit, profile, nil)
	if err != nil {
		return nil, err
	}
	account, _ := s.controls.Accounts.Ledger().Status(ctx, limit.Credential, false) // without it, the warnings are less specific
	if account, err = s.keepExits(ctx, request, new(limit.WithPairs()), &previous, profile, account); err != nil {
		return nil, err
	}
	stored, err := s.controls.Limits.Set(ctx, limit, request.ExpectedRevision)
	if err != nil {
		return nil, err
	}
	rpc.Release(ctx) // the broker may be slow
	return &warderv1.SetLimitResponse{
		Limit: s.describeLimit(ctx, stored), NotLimited: bot.NotLimited(&stored, profile, s.controls.Rules.LimitsOf(stored.Credential)),
		Warnings: slices.Concat(unchecked, s.selectors.SymbolWarnings(ctx, &stored, &previous, profile),
			stored.ChangeWarnings(&previous, account), stored.MissingExits(profile, append(otherLimits(s.controls, &stored), &stored)),
			stored.DeadManWarnings(&previous, profile), stored.SettingWarnings(profile, s.controls.Rules.LimitsOf(stored.Credential)),
			bot.IdleSettings(ctx, s.controls, stored.Credential), bot.EquityWarnings(ctx, s.controls, &stored, &previous, profile)),
	}, nil
}

// otherLimits returns the further limits of a limit's credential.
func otherLimits(controls *risk.Controls, limit *risk.Limit) risk.Limits {
	all := risk.PointersTo(controls.Rules.LimitsOf(limit.Credential))
	return slices.DeleteFunc(all, func(l *risk.Limit) bool { return l.Identity == limit.Identity })
}

// fitLimit completes a limit, and makes the checks that ask no exchange.
func fitLimit(
	ctx context.Context, controls *risk.Controls, limit risk.Limit, request *warderv1.SetLimitRequest, previous *risk.Limit, p *broker.Profile,
) (risk.Limit, error) {
	others := otherLimits(controls, &limit)
	limit, err := completeLimit(limit, request, previous, others, p)
	if err != nil {
		return limit, err
	}
	if err := limit.FitTo(p); err != nil {
		return limit, err
	}
	if err := limit.CheckNoNewCredit(previous, others, p); err != nil {
		return limit, err
	}
	if err := controls.Limits.CheckFormat(ctx, &limit, previous, p); err != nil {
		return limit, err
	}
	return limit, controls.Limits.CheckCoinsAreAssigned(ctx, &limit, previous, others)
}

var errLosesExits = problem.Public(problem.IllegalState, "an open trade would lose its exit",
	problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_LOST_EXIT))

// keepExits lets the positions that a limit no longer allows keep their exits, and returns the account with them. If the request says so,
// it refuses a limit under which a position would lose its exit all the same.
func (s riskService) keepExits(
	ctx context.Context, request *warderv1.SetLimitRequest, limit, previous *risk.Limit, profile *broker.Profile, account ledger.Status,
) (_ ledger.Status, err error) {
	mayLose := previous.Observe || !slices.Equal(limit.Symbols, previous.Symbols) || !slices.Equal(limit.Markets, previous.Markets)
	if limit.Observe || (!mayLose && !limit.EndsMarketOrders(previous)) {
		return account, nil
	}
	books := s.controls.Accounts.Ledger()
	if request.GetKeepExits() {
		rpc.Release(ctx) // the exchange may be slow
		reading, cancel := context.WithTimeout(ctx, sameaccount.MaxIdentifying)
		defer cancel()
		canRead := profile.Account.ListsOpenOrders() && !s.leadership.isForLeader(profile)
		account, _ = books.Status(reading, limit.Credential, canRead) // a limit must be changeable while the exchange is down
	}
	account.Left = s.controls.Limits.LeftPositions(limit, previous)
	if lost := limit.LostExits(previous, account); request.GetKeepExits() && len(lost) > 0 {
		return account, fmt.Errorf("%w: %s", errLosesExits, strings.Join(lost, ". Also, "))
	}
	if kvwrite.Rehearsal(ctx) != nil {
		return account, nil
	}
	return account, books.Leave(ctx, limit.Credential, account.Left)
}

// describeLimit returns a limit with its currency. A limit can outlive its credential, and then the currency is unknown.
func (s riskService) describeLimit(ctx context.Context, l risk.Limit) *warderv1.TradingLimit {
	if profile, err := profileOf(ctx, s.credentials, l.Credential); err == nil {
		l.Currency = l.CurrencyAt(profile)
	}
	return fromLimit(l)
}

func (s riskService) describeLimits(ctx context.Context, limits []risk.Limit) []*warderv1.TradingLimit {
	return rpc.ConvertAll(limits, func(l risk.Limit) *warderv1.TradingLimit { return s.describeLimit(ctx, l) })
}

func (s riskService) ListLimits(ctx context.Context, _ *warderv1.ListLimitsRequest) (*warderv1.ListLimitsResponse, error) {
	all, err := s.controls.Limits.List(ctx, rpc.AuthorizedResource(ctx).Namespace)
	return &warderv1.ListLimitsResponse{Limits: s.describeLimits(ctx, all)}, err
}

func (s riskService) GetLimit(ctx context.Context, _ *warderv1.GetLimitRequest) (*warderv1.GetLimitResponse, error) {
	of := secrets.AuthorizedCredential(ctx)
	limit, err := s.controls.Limits.Get(ctx, of, rpc.AuthorizedObject[identity.Principal](ctx))
	if err != nil {
		return nil, s.selectors.ExplainMissingLimit(ctx, of, err)
	}
	response := &warderv1.GetLimitResponse{Limit: s.describeLimit(ctx, limit)}
	if profile, err := profileOf(ctx, s.credentials, of); err == nil {
		response.NotLimited = bot.NotLimited(&limit, profile, s.controls.Rules.LimitsOf(of))
	}
	return response, nil
}

func (s riskService) DeleteLimit(ctx context.Context, _ *warderv1.DeleteLimitRequest) (*warderv1.DeleteLimitResponse, error) {
	of := secrets.AuthorizedCredential(ctx)
	if err := s.controls.Limits.Delete(ctx, of, rpc.AuthorizedObject[identity.Principal](ctx)); err != nil {
		return nil, s.selectors.ExplainMissingLimit(ctx, of, err)
	}
	return &warderv1.DeleteLimitResponse{Remaining: s.describeLimits(ctx, s.controls.Rules.LimitsOf(of))}, nil
}
