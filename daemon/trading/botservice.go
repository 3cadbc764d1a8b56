package trading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/sameaccount"
	"warder/daemon/trading/selector"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

type botService struct {
	orders      *gateway.Path
	controls    *risk.Controls
	credentials *exchangekey.Store
	policies    *policy.Store
	identities  *registry.Registry
	leadership  Leadership
	watcher     Watcher
	accounts    *sameaccount.Finder
	db          *kv.DB
	authority   *pki.Authority
	clock       func() time.Time
}

// NewBotService returns warder.v1.BotService.
func NewBotService(
	n *feature.Node, orders *gateway.Path, controls *risk.Controls, credentials *exchangekey.Store,
	leadership Leadership, watcher Watcher, accounts *sameaccount.Finder,
) *rpc.Service {
	s := botService{orders, controls, credentials, n.Policies, n.Identities, leadership, watcher, accounts, n.DB, n.Authority, n.Clock}
	return rpc.NewService[warderv1connect.BotServiceHandler](warderv1connect.RegisterBotServiceHandler, s, rpc.Rows{
		"AddBot": s.addBotRow(),
		"PlanBot": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Write, NeedsToken: true, Resolve: s.planBotTarget,
			Asks: access.Asks{access.MayNeed: {policy.CredentialWrite}, access.Shows: {policy.CredentialRead, policy.LimitRead, "notify.read"}},
		},
		"ListBots": {Action: policy.PolicyRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
		"InspectBot": {
			Action: policy.PolicyRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {policy.CredentialRead, policy.LimitRead}},
		},
	}).ForWorkloads("ListBots")
}

// planBotTarget lets only callers who could store a key make the node send one to a broker. The request itself changes nothing, so it does
// not need the approvals of credential.write.
func (s botService) planBotTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.PlanBotRequest)
	resource, err := rpc.NamedResource(policy.Credential, request)
	return access.Target{Resource: resource, Check: func(caller access.Caller) error {
		if (len(request.GetFields()) > 0 || request.GetWithoutKey()) && !s.policies.Current().CouldPermit(caller.PolicyRequest(policy.CredentialWrite, resource, nil)) {
			return fmt.Errorf("%w: checking a new key needs the action %s", access.ErrDenied, policy.CredentialWrite)
		}
		return nil
	}}, err
}

func (s botService) PlanBot(ctx context.Context, request *warderv1.PlanBotRequest) (*warderv1.PlanBotResponse, error) {
	values, err := secrets.ToCredentialValues(request.GetFields())
	if err != nil {
		return nil, err
	}
	defer values.Wipe()
	of, environment, err := s.accountToCheck(ctx, request, values)
	if err != nil {
		return nil, err
	}
	wanted, err := toBotRequest(request)
	if err != nil {
		return nil, err
	}
	splitting, stop := context.WithTimeout(ctx, selector.MaxSymbolSearch)
	defer stop()
	wanted.Symbols = bot.SplitSymbols(splitting, s.orders.Client(of, environment).ForClosing(splitting, s.orders.SendPublic), wanted.Symbols)
	limit, notes, err := bot.DefaultLimit(of.Profile, wanted)
	if err != nil {
		return nil, err
	}
	bot.AddDefaults(of.Profile, &limit, "without_quorum", "allow_slippage", "bound_market_entries")
	if stated := request.GetWithoutQuorum(); stated != nil {
		limit.WithoutQuorum = stated.AsDuration()
	}
	if limit.MaxDrawdown, err = risk.ParseAmount(request.GetMaxDrawdown()); err != nil {
		return nil, fmt.Errorf("max_drawdown: %w", err)
	}
	if limit.MaxEquity, err = risk.ParseAmount(request.GetMaxEquity()); err != nil {
		return nil, fmt.Errorf("max_equity: %w", err)
	}
	limit.NoRepeats, limit.NoAccountModes = request.GetNoRepeats(), request.GetNoAccountModes()
	if limit.ApproveAbove, err = risk.ParseAmount(request.GetApproveAbove()); err != nil {
		return nil, fmt.Errorf("approve_above: %w", err)
	}
	if err := limit.FitTo(of.Profile); err != nil {
		return nil, err
	}
	limit.Credential, limit.Currency = of.Credential, limit.CurrencyAt(of.Profile)
	stored := risk.PointersTo(s.controls.Rules.LimitsOf(of.Credential))
	if err := bot.CheckDedicated(of.Profile, &limit, stored); err != nil {
		return nil, err
	}
	if err := s.controls.Limits.CheckFormat(ctx, &limit, &risk.Limit{}, of.Profile); err != nil {
		return nil, err
	}
	notes = append(notes, limit.MissingExits(of.Profile, append(stored, &limit))...)
	response := &warderv1.PlanBotResponse{Limit: fromLimit(limit), Warnings: notes}
	if proposed := bot.WithDrawdown(limit, wanted.Budget); proposed != nil {
		response.ProposedMaxDrawdown = proposed.MaxDrawdown.String()
	}
	adopted, err := toAdoptedCoins(request.GetAdopt(), of.Profile, limit)
	if err != nil {
		return nil, err
	}
	if request.GetWithoutKey() {
		rpc.Release(ctx) // the broker may be slow
		return response, bot.CheckSymbolsWithoutKey(ctx, bot.Site{Credential: of.Credential, Profile: of.Profile, Environment: environment, Fetch: s.orders.Fetch}, limit.Symbols, limit.Markets)
	}
	if of.Key != nil {
		defer of.Key.Wipe()
		if response.IsStored, err = s.credentials.Has(ctx, of.Credential, of.Profile, values); err != nil {
			return nil, err
		}
		response.Warnings = append(response.Warnings, Exchanges{Store: s.credentials}.DuplicateKeyWarnings(ctx,
			credential.Credential{Handle: of.Credential, Profile: of.Profile.Name, ProfileVersion: of.Profile.Version}, values)...)
	}
	if len(of.Profile.Account.Key) > 0 && s.leadership.isForLeader(of.Profile) {
		return nil, s.leadership.notLeaderError(ctx, of.Profile.Title)
	}
	rpc.Release(ctx) // the broker may be slow
	if err := s.checkAtBroker(ctx, of, environment, limit, request, values, response); err != nil {
		return nil, err
	}
	response.Warnings = append(response.Warnings, rpc.ConvertAll(s.watcher.WarnIfUnheard(ctx, of.Credential.Namespace), attention.Condition.Warning)...)
	if len(adopted) > 0 && len(response.GetBalances()) == 0 {
		response.Warnings = append(response.Warnings, fmt.Sprintf("Warder could not compare the adopted coins with the account's balance at %s; check the quantities there, "+
			`and correct a wrong one with "warder limit assign %s"`, of.Profile.Title, of.Credential))
	}
	if err := s.checkAdoptedCoins(of, wanted.Identity, adopted, response.GetBalances()); err != nil {
		return nil, err
	}
	return response, s.checkSharedLimit(ctx, bot.Site{Profile: of.Profile, Environment: cmp.Or(environment, of.Profile.DefaultEnvironment())}, limit)
}

// checkSharedLimit refuses an identity's limit with symbols or markets that the credential's limit does not allow. The error shows that
// limit, so callers who may not read it get no check.
func (s botService) checkSharedLimit(ctx context.Context, site bot.Site, own risk.Limit) error {
	if own.Identity == (identity.Principal{}) || !rpc.Permits(ctx, policy.LimitRead, own.Credential.Resource()) {
		return nil
	}
	limits, err := s.controls.Limits.List(ctx, own.Credential.Namespace)
	at := slices.IndexFunc(limits, func(l risk.Limit) bool { return l.Credential == own.Credential && l.Identity == identity.Principal{} })
	if err != nil || at < 0 {
		return err
	}
	return bot.CheckSharedLimit(site, limits[at], own)
}

func toBotRequest(request *warderv1.PlanBotRequest) (wanted bot.Request, err error) {
	wanted.Symbols, wanted.Dedicated = request.GetSymbols(), request.GetDedicatedAccount()
	wanted.Markets = slicesx.Map(request.GetMarkets(), func(kind string) trade.MarketKind { return trade.MarketKind(kind) })
	if wanted.Budget, err = risk.ParseAmount(request.GetBudget()); err != nil {
		return wanted, fmt.Errorf("budget: %w", err)
	}
	wanted.Identity, err = rpc.ToOptionalPrincipal(request.GetIdentity())
	return wanted, err
}

// accountToCheck returns the account of the request's key, or of the stored credential. The environment is nil if none is stated.
func (s botService) accountToCheck(ctx context.Context, request *warderv1.PlanBotRequest, values credential.Values) (of gateway.Account, in *wire.Environment, err error) {
	of.Credential = secrets.AuthorizedCredential(ctx)
	if len(values) == 0 && !request.GetWithoutKey() {
		var d exchangekey.Destination
		d, err = s.credentials.Destination(ctx, of.Credential)
		of.Profile, in = d.Profile, d.Environment
	} else if of.Profile, err = s.credentials.Profiles().Choose(ctx, request.GetProfile()); err == nil && request.GetEnvironment() != "" {
		in, err = of.Profile.Environment(request.GetEnvironment())
	}
	switch {
	case err != nil:
	case !of.Profile.SupportsTrading():
		err = fmt.Errorf("%w: a bot cannot trade with a credential of the profile %s", rpc.ErrField, of.Profile.Name)
	case len(values) > 0 && !request.GetWithoutKey():
		if err = (exchangekey.Format{Profile: of.Profile}).Extract(values); err == nil {
			of.Key, err = exchangekey.Parse(of.Profile, values)
		}
	}
	return of, in, err
}

// checkAtBroker checks the key, the limit's symbols and the account, and adds the results to the response.
func (s botService) checkAtBroker(ctx context.Context, of gateway.Account, stated *wire.Environment, limit risk.Limit, request *warderv1.PlanBotRequest, values credential.Values, response *warderv1.PlanBotResponse) error {
	environment, rights, err := s.orders.CheckKey(ctx, of, stated)
	switch {
	case errors.Is(err, account.ErrUnsupported):
		response.Key = warderv1.KeyCheck_KEY_CHECK_NOT_SUPPORTED
	case errors.Is(err, accountspec.ErrKeyRejected) && of.Profile.UsesWallet():
		return fmt.Errorf("%w: %s (%s) has not accepted the key: private_key must be the key of an approved API wallet of the address in api_key; "+
			"check both, or approve an API wallet there (%s)", rpc.ErrField, of.Profile.Title, environment.Name, strings.ToValidUTF8(err.Error(), "?"))
	case err != nil:
		return fmt.Errorf("%w: %s (%s) has not accepted the key: %s", rpc.ErrField, of.Profile.Title, environment.Name, strings.ToValidUTF8(err.Error(), "?"))
	case !rights.IsKnown:
		response.Key = warderv1.KeyCheck_KEY_CHECK_RIGHTS_UNKNOWN
	case rights.MayWithdraw:
		response.Key = warderv1.KeyCheck_KEY_CHECK_MAY_WITHDRAW
	default:
		response.Key = warderv1.KeyCheck_KEY_CHECK_CANNOT_WITHDRAW
	}
	if err == nil || stated != nil {
		response.Environment = environment.Name
	}
	if err != nil && of.Profile.NeedsPerson() { // prices need the login too
		response.Warnings = append(response.Warnings, fmt.Sprintf("Warder cannot check the symbols before a person has logged in at %s", of.Profile.Title))
		return nil
	}
	site := bot.Site{
		Credential: of.Credential, Profile: of.Profile, Environment: environment, Fetch: s.orders.Fetch,
		FetchWithKey: func(ctx context.Context, url string) ([]byte, time.Time, error) {
			return s.orders.FetchAs(ctx, of, url)
		},
	}
	unchecked, err := bot.CheckSymbols(ctx, site, limit.Symbols, limit.Markets)
	if len(unchecked) > 0 {
		response.Warnings = append(response.Warnings, fmt.Sprintf("Warder cannot check whether %s has the symbols %s", of.Profile.Title, strings.Join(unchecked, ", ")))
	}
	if err != nil {
		return err
	}
	client := s.orders.Client(of, environment)
	unidentified, err := s.accounts.CheckLimit(ctx, limit, of.Profile, sameaccount.IdentifyNewKey(client, values))
	if err != nil {
		return err
	}
	survey, err := bot.SurveyAccount(ctx, client, limit)
	if err != nil {
		return err
	}
	response.Account, response.Problems, response.Warnings = survey.Facts, survey.Problems, slices.Concat(response.Warnings, unidentified, survey.Warnings)
	s.addBalances(ctx, of, site, limit, survey, request.GetAdopt(), response)
	s.checkEntries(ctx, of, site, limit, request.GetAdopt(), response)
	if err := s.planEquity(ctx, client, limit, response); err != nil {
		return err
	}
	return s.planOpenOrders(ctx, client, limit, survey, request, response)
}

// planEquity adds what a bot can lose in futures or margin, and proposes a bound that leaves a quarter for profits.
func (s botService) planEquity(ctx context.Context, client account.Client, l risk.Limit, response *warderv1.PlanBotResponse) error {
	if (risk.Limits{&l}).AllowOnlySpot() || len(l.Markets) == 0 && !risk.CanBoundEquity(client.Profile, nil) {
		return nil
	}
	response.Equity = bot.ReadEquity(ctx, client.Profile, risk.Limits{&l}, func(context.Context) (reader.Source, error) { return client, nil })
	switch held, isKnown := money.Parse(response.GetEquity().GetValue()); {
	case l.MaxEquity.IsZero():
		l.MaxEquity = money.Max(held, l.MaxPosition).Mul(money.Int(5)).Div(money.Int(4), money.Up).Round(0, money.Up)
		if isKnown && risk.CanBoundEquity(client.Profile, l.Markets) {
			response.ProposedMaxEquity = fromAmount(l.MaxEquity)
		}
	case !isKnown:
		return fmt.Errorf("%w: --max-equity needs the account's equity: %s", rpc.ErrField, response.GetEquity().GetError())
	case l.MaxEquity.Less(held):
		response.Problems = append(response.Problems, fmt.Sprintf("the account holds %s dollars, which is above --max-equity; move the excess out of it", held))
	}
	return nil
}

// checkEntries warns if the planned limit leaves no room for entries.
func (s botService) checkEntries(ctx context.Context, of gateway.Account, site bot.Site, limit risk.Limit, adopt []*warderv1.AdoptedCoins, response *warderv1.PlanBotResponse) {
	entries := bot.Entries{Site: site, Client: s.orders.Client(of, site.Environment), SendPublic: s.orders.SendPublic, Limits: []risk.Limit{limit}}
	for _, coins := range adopt {
		if qty, err := risk.ParseAmount(coins.GetQuantity()); err == nil && !limit.Dedicated { // addBalances values a dedicated account
			entries.Coins = append(entries.Coins, book.Coins{Owner: limit.Identity, Symbol: coins.GetSymbol(), Qty: qty})
		}
	}
	warnings, noneFits := entries.Check(ctx)
	if response.Warnings = append(response.Warnings, warnings...); noneFits {
		response.Problems = append(response.Problems, "the budget is less than the smallest order of each symbol; see the warnings")
	}
}
