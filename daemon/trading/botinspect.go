package trading

import (
	"context"
	"fmt"
	"maps"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
)

func (s botService) ListBots(ctx context.Context, _ *warderv1.ListBotsRequest) (*warderv1.ListBotsResponse, error) {
	policies := s.policies.Latest(ctx)
	directory, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (*bot.Directory, error) { return bot.ReadDirectory(tx, policies) })
	if err != nil {
		return nil, err
	}
	bots := directory.List(s.identities, rpc.AuthorizedResource(ctx).Namespace)
	return &warderv1.ListBotsResponse{Bots: rpc.ConvertAll(bots, func(b bot.Added) *warderv1.Bot {
		return &warderv1.Bot{
			Name: b.Principal.Name.String(), Credential: b.Credential.String(), Policy: b.PolicyName.String(), SharesCredential: b.SharesCredential,
		}
	})}, nil
}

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
	b := &bot.Stored{Identity: who, Credential: of, Profile: profile, Policies: s.policies}
	response := &warderv1.InspectBotResponse{Nodes: uint32(len(s.controls.Rules.Outage().Members(ctx)))} //nolint:gosec // a few nodes
	for _, class := range slices.Sorted(maps.Keys(exchange.EndpointClasses)) {
		if c := exchange.EndpointClasses[class]; b.CouldPermitClass(policy.CredentialUse, c) || b.CouldPermitClass(policy.CredentialSign, c) {
			response.Classes = append(response.Classes, class)
		}
	}
	if response.TakesStakes = profile.TakesStakes(); response.TakesStakes {
		response.MayUseRealMoney = s.policies.Current().CouldPermitRealMoney(b.PolicyRequest(policy.CredentialUse, of), profile.Name)
	}
	response.Bounds, response.OwnersCoins = fromAtRisk(s.controls.Reports.AtRisk(of, principal, profile))
	response.MayReveal = b.CouldPermit(policy.CredentialReveal, of)
	response.OtherUsers = rpc.ConvertAll(b.OtherUsers(s.identities), rpc.FromPrincipal)
	for _, h := range s.controls.Halts.All() {
		if h.Scope.Includes(of, profile.Name, principal) {
			response.Halts = append(response.Halts, fromHalt(h))
		}
	}
	if err := s.addOtherCredentials(ctx, response, b); err != nil {
		return nil, err
	}
	if err := b.LoadLimits(ctx, s.controls); err != nil {
		return nil, err
	}
	response.Controls = bot.Controls(profile, b.Markets())
	return response, nil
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

// addOtherCredentials adds the other credentials that the bot could use, and those with the same key.
func (s botService) addOtherCredentials(ctx context.Context, response *warderv1.InspectBotResponse, b *bot.Stored) error {
	all, err := s.credentials.List(ctx, b.Credential.Namespace)
	if err != nil {
		return err
	}
	for _, other := range all {
		if other.Handle != b.Credential && b.CouldUse(other.Handle) {
			response.OtherCredentials = append(response.OtherCredentials, other.Handle.String())
		}
	}
	duplicates, err := s.credentials.Duplicates(ctx, b.Credential)
	for _, other := range duplicates {
		name := ""
		if rpc.Permits(ctx, policy.CredentialRead, other.Resource()) {
			name = other.String()
		}
		response.SameKey = append(response.SameKey, name)
	}
	return err
}
