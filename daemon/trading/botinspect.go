package trading

import (
	"context"
	"fmt"
	"maps"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/daemon/exchange"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
)

func (s botService) InspectBot(ctx context.Context, request *warderv1.InspectBotRequest) (*warderv1.InspectBotResponse, error) {
	resource, err := rpc.NamedResource(policy.Credential, request)
	if err != nil {
		return nil, err
	}
	principal, err := rpc.ToPrincipal(request.GetIdentity())
	if err != nil {
		return nil, err
	}
	if principal.Namespace != resource.Namespace {
		return nil, fmt.Errorf("%w: the identity must be in the credential's namespace", rpc.ErrField)
	}
	who, err := s.identities.Get(principal)
	if err != nil {
		return nil, err
	}
	of := credential.Handle{Namespace: resource.Namespace, Name: resource.Name}
	profile, err := profileOf(ctx, s.credentials, of)
	if err != nil {
		return nil, err
	}
	response := &warderv1.InspectBotResponse{Nodes: uint32(len(s.controls.Outage().Members(ctx)))}
	for _, class := range slices.Sorted(maps.Keys(exchange.EndpointClasses)) {
		if slices.ContainsFunc([]policy.Action{policy.CredentialUse, policy.CredentialSign}, func(action policy.Action) bool {
			return s.policies.Current().CouldPermitClass(policyRequest(who, action, of), profile.Name, string(exchange.EndpointClasses[class]))
		}) {
			response.Classes = append(response.Classes, class)
		}
	}
	if response.TakesStakes = profile.TakesStakes(); response.TakesStakes {
		response.MayUseRealMoney = s.policies.Current().CouldPermitRealMoney(policyRequest(who, policy.CredentialUse, of), profile.Name)
	}
	response.Bounds, response.OwnersCoins = fromAtRisk(s.controls.AtRisk(of, principal, profile))
	response.MayReveal = s.couldPermit(who, of, policy.CredentialReveal)
	response.OtherUsers = rpc.ConvertAll(s.otherUsers(of, principal), rpc.FromPrincipal)
	for _, h := range s.controls.Halts() {
		if h.Scope.Includes(of, profile.Name, principal) {
			response.Halts = append(response.Halts, fromHalt(h))
		}
	}
	if err := s.addOtherCredentials(ctx, response, of, who); err != nil {
		return nil, err
	}
	return response, s.addControls(ctx, response, of, profile, principal)
}

func fromAtRisk(r risk.AtRisk) (*warderv1.BotBounds, *warderv1.OwnersCoinsAtRisk) {
	bounds := &warderv1.BotBounds{
		Currency: r.Currency, Position: fromAmount(r.Position), Turnover: fromAmount(r.Turnover), DailyLoss: fromAmount(r.DailyLoss),
		Drawdown: fromAmount(r.Drawdown), EntriesAfterLoss: fromAmount(r.EntriesAfterLoss), BadPrices: fromAmount(r.BadPrices),
		MaxEquity: fromAmount(r.Equity), MaxPriceDeviation: fromAmount(r.Collar),
		AllMarketEntriesUnbounded: slices.Contains(r.UnboundedMarketEntries, risk.AllSymbols),
	}
	if !bounds.GetAllMarketEntriesUnbounded() {
		bounds.UnboundedMarketEntries = r.UnboundedMarketEntries
	}
	return bounds, &warderv1.OwnersCoinsAtRisk{
		Unbounded: r.IsUnbounded, Total: fromAmount(r.Total), PerDay: fromAmount(r.PerDay), Currency: r.Currency,
		UsesTurnover: r.UsesTurnover, UsesCredit: r.UsesCredit, ArrivingCoins: r.ArrivingCoins, PerSeparatedNode: fromAmount(r.PerSeparatedNode),
		CommandsForDoubt: rpc.ConvertAll(r.RefusingDoubt, func(l *risk.Limit) string { return l.SetCommand() + " --sell-in-doubt" }),
	}
}

func policyRequest(who registry.Identity, action policy.Action, on credential.Handle) policy.Request {
	return policy.Request{Principal: who.Principal, Groups: who.Groups, Action: action, Resource: on.Resource()}
}

// couldPermit reports whether a policy could permit one of the actions.
func (s botService) couldPermit(who registry.Identity, on credential.Handle, actions ...policy.Action) bool {
	return slices.ContainsFunc(actions, func(action policy.Action) bool {
		return s.policies.Current().CouldPermit(policyRequest(who, action, on))
	})
}

func (s botService) couldUse(who registry.Identity, on credential.Handle) bool {
	return s.couldPermit(who, on, policy.CredentialUse, policy.CredentialSign, policy.CredentialReveal)
}

// otherUsers returns the identities that could use a credential, without its administrators and without removed bots.
func (s botService) otherUsers(of credential.Handle, except identity.Principal) (users []identity.Principal) {
	for _, namespace := range slices.Compact([]identity.Name{of.Namespace, policy.SystemNamespace()}) {
		for _, other := range s.identities.List(namespace, 0) {
			isRemoved := other.State != registry.Enabled && len(other.Keys) == 0
			isAdministrator := other.Principal.Kind == identity.Operator && s.couldPermit(other, of, policy.CredentialDelete)
			if other.Principal != except && !isRemoved && !isAdministrator && s.couldUse(other, of) {
				users = append(users, other.Principal)
			}
		}
	}
	return users
}

// addOtherCredentials adds the other credentials that the bot could use, and those with the same key.
func (s botService) addOtherCredentials(ctx context.Context, response *warderv1.InspectBotResponse, of credential.Handle, who registry.Identity) error {
	all, err := s.credentials.List(ctx, of.Namespace)
	if err != nil {
		return err
	}
	for _, other := range all {
		if other.Handle != of && s.couldUse(who, other.Handle) {
			response.OtherCredentials = append(response.OtherCredentials, other.Handle.String())
		}
	}
	duplicates, err := s.credentials.Duplicates(ctx, of)
	for _, other := range duplicates {
		name := ""
		if rpc.Permits(ctx, policy.CredentialRead, other.Resource()) {
			name = other.String()
		}
		response.SameKey = append(response.SameKey, name)
	}
	return err
}

// addControls adds the controls that work in the markets that the bot's limits allow.
func (s botService) addControls(ctx context.Context, response *warderv1.InspectBotResponse, of credential.Handle, profile *broker.Profile, who identity.Principal) error {
	limits, err := s.controls.Limits(ctx, of.Namespace)
	var markets []trade.MarketKind
	for _, l := range limits { // an identity's limit comes after the credential's
		if l.Credential == of && (l.Identity == who || l.Identity == identity.Principal{}) && len(l.Markets) > 0 {
			markets = l.Markets
		}
	}
	response.Controls = bot.Controls(profile, markets)
	return err
}
