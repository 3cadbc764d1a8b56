package trading

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
)

// setLimitTarget returns the target of a SetLimit request: the credential that the limit applies to.
func setLimitTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	wanted := message.(*warderv1.SetLimitRequest).GetLimit()
	resource, err := rpc.NamedResource(policy.Credential, wanted)
	if err != nil {
		return access.Target{}, err
	}
	limit, err := toLimit(resource, wanted)
	return access.Target{Resource: resource, Object: limit, Notes: limitNotes(limit, wanted.GetSymbolLimits())}, err
}

// limitNotes describes a limit for the audit log, which keeps 384 characters. So the symbols come last.
func limitNotes(l risk.Limit, bySymbol []*warderv1.SymbolLimit) map[string]string {
	symbols := l.Symbols
	l.Symbols = nil
	bounds, _ := json.Marshal(l)                                                // it has only texts and numbers
	_, text, _ := strings.Cut(strings.ReplaceAll(string(bounds), `"`, ""), ",") // without the credential, which the record has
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
	previous, err := s.controls.Limit(ctx, limit.Credential, limit.Identity)
	if errors.Is(err, risk.ErrNotFound) {
		err = s.checkIdentity(ctx, limit.Identity, limit.Credential.Namespace)
	}
	if err != nil {
		return nil, err
	}
	if limit.CloseOnLoss && !previous.CloseOnLoss && !rpc.Permits(ctx, tradingClose, rpc.AuthorizedResource(ctx)) {
		return nil, errMayNotClose
	}
	for _, bounds := range request.GetLimit().GetSymbolLimits() {
		if err := limit.ChangeBounds(bounds.GetSymbol(), &previous, func(own *risk.SymbolLimit) error { return mergeBounds(own, bounds) }); err != nil {
			return nil, err
		}
	}
	if err := limit.FitTo(profile); err != nil {
		return nil, err
	}
	if limit.DeadMan != 0 || profile.Account.HasAccountCurrencies() {
		rpc.Release(ctx) // the broker may be slow
	}
	if err := s.controls.CheckNewTimers(ctx, &limit, &previous, profile); err != nil {
		return nil, err
	}
	if err := s.controls.CheckLossCurrency(ctx, &limit, &previous, profile); err != nil {
		return nil, err
	}
	account, _ := s.controls.Ledger().Status(ctx, limit.Credential, false) // without it, the warnings are less specific
	stored, err := s.controls.SetLimit(ctx, limit, request.ExpectedRevision)
	if err != nil {
		return nil, err
	}
	rpc.Release(ctx) // the broker may be slow
	return &warderv1.SetLimitResponse{
		Limit: s.describeLimit(ctx, stored), NotLimited: stored.NotLimited(profile, s.controls.LimitsOf(stored.Credential)),
		Warnings: slices.Concat(s.symbolWarnings(ctx, &stored, &previous, profile), stored.ChangeWarnings(&previous, account), stored.MissingExits(profile),
			stored.DeadManWarnings(&previous, profile), stored.SettingWarnings(profile, s.controls.LimitsOf(stored.Credential))),
	}, nil
}

// mergeBounds replaces the numbers that a message states.
func mergeBounds(own *risk.SymbolLimit, message *warderv1.SymbolLimit) (err error) {
	for _, number := range []struct {
		text string
		to   *money.Amount
	}{
		{message.GetMaxQuantity(), &own.MaxQuantity},
		{message.GetMinPrice(), &own.MinPrice},
		{message.GetMaxPrice(), &own.MaxPrice},
		{message.GetMaxPosition(), &own.MaxPosition},
	} {
		if number.text == "" {
			continue
		}
		if *number.to, err = risk.ParseAmount(number.text); err != nil {
			return fmt.Errorf("symbol_limits: %w", err)
		}
	}
	return nil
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
	all, err := s.controls.Limits(ctx, rpc.AuthorizedResource(ctx).Namespace)
	return &warderv1.ListLimitsResponse{Limits: s.describeLimits(ctx, all)}, err
}

func (s riskService) GetLimit(ctx context.Context, _ *warderv1.GetLimitRequest) (*warderv1.GetLimitResponse, error) {
	of := secrets.AuthorizedCredential(ctx)
	limit, err := s.controls.Limit(ctx, of, rpc.AuthorizedObject[identity.Principal](ctx))
	if err != nil {
		return nil, s.explainMissingLimit(ctx, of, err)
	}
	response := &warderv1.GetLimitResponse{Limit: s.describeLimit(ctx, limit)}
	if profile, err := profileOf(ctx, s.credentials, of); err == nil {
		response.NotLimited = limit.NotLimited(profile, s.controls.LimitsOf(of))
	}
	return response, nil
}

func (s riskService) DeleteLimit(ctx context.Context, _ *warderv1.DeleteLimitRequest) (*warderv1.DeleteLimitResponse, error) {
	of := secrets.AuthorizedCredential(ctx)
	if err := s.controls.DeleteLimit(ctx, of, rpc.AuthorizedObject[identity.Principal](ctx)); err != nil {
		return nil, s.explainMissingLimit(ctx, of, err)
	}
	return &warderv1.DeleteLimitResponse{Remaining: s.describeLimits(ctx, s.controls.LimitsOf(of))}, nil
}

// explainMissingLimit adds the credential's other limits, or the nearest credential, to a [risk.ErrNotFound].
func (s riskService) explainMissingLimit(ctx context.Context, of credential.Handle, err error) error {
	if !errors.Is(err, risk.ErrNotFound) {
		return err
	}
	var owners []string
	for _, limit := range s.controls.LimitsOf(of) {
		if limit.Identity == (identity.Principal{}) {
			owners = append(owners, "all identities together")
		} else {
			owners = append(owners, limit.Identity.String())
		}
	}
	if len(owners) > 0 {
		return fmt.Errorf("%w; the credential has limits for: %s", err, strings.Join(owners, ", "))
	}
	if _, missing := profileOf(ctx, s.credentials, of); errors.Is(missing, credential.ErrNotFound) {
		return missing
	}
	return err
}

var rateKinds = rpc.Enum[warderv1.TradingRateKind, risk.Rate]{
	warderv1.TradingRateKind_TRADING_RATE_KIND_ORDERS_PER_SECOND:     risk.OrdersPerSecond,
	warderv1.TradingRateKind_TRADING_RATE_KIND_ORDERS_PER_MINUTE:     risk.OrdersPerMinute,
	warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_MINUTE:      risk.ValuePerMinute,
	warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_HOUR:        risk.ValuePerHour,
	warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_DAY:         risk.ValuePerDay,
	warderv1.TradingRateKind_TRADING_RATE_KIND_SAME_ORDER_PER_MINUTE: risk.SameOrderPerMinute,
	warderv1.TradingRateKind_TRADING_RATE_KIND_OPEN_EXPOSURE:         risk.OpenExposure,
}

// toLimit converts everything but the bounds of single symbols, which depend on the stored limit.
func toLimit(resource policy.Resource, message *warderv1.TradingLimit) (l risk.Limit, err error) {
	l = risk.Limit{
		Credential: credential.Handle{Namespace: resource.Namespace, Name: resource.Name}, Symbols: message.GetSymbols(), NoMarketOrders: message.GetNoMarketOrders(),
		Currency: message.GetCurrency(), MarginModes: message.GetMarginModes(), NoBorrowing: message.GetNoBorrowing(),
		BySymbol: map[string]risk.SymbolLimit{}, Rates: map[risk.Rate]money.Amount{}, DeadMan: message.GetDeadMan().AsDuration(),
		WithoutQuorum: message.GetWithoutQuorum().AsDuration(), CloseOnLoss: message.GetCloseOnLoss(), AllowSlippage: message.GetAllowSlippage(),
		Dedicated: message.GetDedicatedAccount(), SellInDoubt: message.GetSellInDoubt(), NoFeeExcess: message.GetNoFeeExcess(), CountFills: message.GetCountFills(),
		Observe: message.GetObserve(),
	}
	for _, kind := range message.GetMarkets() {
		l.Markets = append(l.Markets, trade.MarketKind(kind))
	}
	if l.Identity, err = rpc.ToOptionalPrincipal(message.GetIdentity()); err != nil {
		return risk.Limit{}, err
	}
	for _, amount := range []struct {
		name, text string
		to         *money.Amount
	}{
		{"max_order_value", message.GetMaxOrderValue(), &l.MaxValue},
		{"max_price_deviation", message.GetMaxPriceDeviation(), &l.MaxPriceDeviation},
		{"market_order_margin", message.GetMarketOrderMargin(), &l.MarketOrderMargin},
		{"max_cancel_ratio", message.GetMaxCancelRatio(), &l.MaxCancelRatio},
		{"max_position", message.GetMaxPosition(), &l.MaxPosition},
		{"max_daily_loss", message.GetMaxDailyLoss(), &l.MaxDailyLoss},
		{"max_leverage", message.GetMaxLeverage(), &l.MaxLeverage},
	} {
		if *amount.to, err = risk.ParseAmount(amount.text); err != nil {
			return risk.Limit{}, fmt.Errorf("%s: %w", amount.name, err)
		}
	}
	if l.Hours, err = risk.ParseHours(message.GetTradingHours()); err != nil {
		return risk.Limit{}, err
	}
	for _, one := range message.GetRates() {
		rate, err := rateKinds.Parse(one.GetKind())
		if err != nil {
			return risk.Limit{}, err
		}
		if _, isRepeated := l.Rates[rate]; isRepeated {
			return risk.Limit{}, fmt.Errorf("%w: rates has the kind %s twice", rpc.ErrField, rate)
		}
		if l.Rates[rate], err = risk.ParseAmount(one.GetLimit()); err != nil {
			return risk.Limit{}, fmt.Errorf("%s: %w", rate, err)
		}
	}
	return l, nil
}

// fromAmount formats an amount for the API. Zero means unset and becomes "".
func fromAmount(a money.Amount) string {
	if a.IsZero() {
		return ""
	}
	return a.String()
}

func fromLimit(l risk.Limit) *warderv1.TradingLimit {
	message := &warderv1.TradingLimit{
		Namespace: l.Credential.Namespace.String(), Name: l.Credential.Name.String(), Identity: rpc.FromOptionalPrincipal(l.Identity),
		Symbols: l.Symbols, NoMarketOrders: l.NoMarketOrders, TradingHours: l.Hours.String(), MaxOrderValue: fromAmount(l.MaxValue), Revision: l.Revision,
		MaxPriceDeviation: fromAmount(l.MaxPriceDeviation), MarketOrderMargin: fromAmount(l.MarketOrderMargin),
		MaxCancelRatio: fromAmount(l.MaxCancelRatio), OrdersSent: l.Sent.Orders, CancelsSent: l.Sent.Cancels,
		Currency: l.Currency, MaxPosition: fromAmount(l.MaxPosition), MaxDailyLoss: fromAmount(l.MaxDailyLoss), MaxLeverage: fromAmount(l.MaxLeverage),
		MarginModes: l.MarginModes, NoBorrowing: l.NoBorrowing,
		DedicatedAccount: l.Dedicated, SellInDoubt: l.SellInDoubt, NoFeeExcess: l.NoFeeExcess, CountFills: l.CountFills,
		CloseOnLoss: l.CloseOnLoss, AllowSlippage: l.AllowSlippage, Observe: l.Observe,
	}
	if l.DeadMan != 0 {
		message.DeadMan = durationpb.New(l.DeadMan)
	}
	if l.WithoutQuorum != 0 {
		message.WithoutQuorum = durationpb.New(l.WithoutQuorum)
	}
	for _, kind := range l.Markets {
		message.Markets = append(message.Markets, string(kind))
	}
	for _, symbol := range l.Symbols {
		if own, limited := l.BySymbol[symbol]; limited {
			message.SymbolLimits = append(message.SymbolLimits, &warderv1.SymbolLimit{
				Symbol: symbol, MaxQuantity: fromAmount(own.MaxQuantity), MinPrice: fromAmount(own.MinPrice), MaxPrice: fromAmount(own.MaxPrice),
				MaxPosition: fromAmount(own.MaxPosition),
			})
		}
	}
	for _, rate := range risk.Rates() {
		if limit := l.Rates[rate]; !limit.IsZero() {
			one := &warderv1.TradingRate{Kind: rateKinds.Wire(rate), Limit: limit.String()}
			if used, known := l.Used[rate]; known {
				one.Used = used.String()
			}
			message.Rates = append(message.Rates, one)
		}
	}
	return message
}
