package trading

import (
	"context"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/loss"
	"warder/internal/slicesx"
)

func (s riskService) GetAccount(ctx context.Context, request *warderv1.GetAccountRequest) (*warderv1.GetAccountResponse, error) {
	of := secrets.AuthorizedCredential(ctx)
	profile, err := profileOf(ctx, s.credentials, of)
	if err != nil {
		return nil, err
	}
	rpc.Release(ctx) // the broker may be slow
	refresh := request.GetRefresh() && profile.Account.ListsOpenOrders()
	readsEquity := request.GetEquityFor() != nil && len(profile.Account.Equity) > 0
	if (refresh || readsEquity) && s.leadership.isForLeader(profile) {
		return nil, s.leadership.notLeaderError(ctx, profile.Title)
	}
	status, err := s.controls.Accounts.Ledger().Status(ctx, of, refresh)
	if err != nil {
		return nil, err
	}
	interval := max(status.Interval, profile.Account.ReadingInterval())
	response := &warderv1.GetAccountResponse{ReadAt: rpc.Timestamp(status.ReadAt), ReadingIntervalSeconds: int64(interval / time.Second)}
	if status.Unread != nil {
		response.RefreshError = strings.ToValidUTF8(status.Unread.Error(), "?")
	}
	if !status.LossSince.IsZero() {
		response.Loss, response.LossSince = status.Loss.String(), rpc.Timestamp(status.LossSince)
		response.Drawdown, response.Result, response.Peak = status.Drawdown.String(), status.Result.String(), status.Peak.String()
	}
	if request.GetWithLossHistory() {
		samples, err := s.controls.Reports.WholeLossHistory(ctx, of, &status)
		if err != nil {
			return nil, err
		}
		response.LossHistory = rpc.ConvertAll(samples, fromSample)
	}
	response.Positions, response.SpotPositionsOfBots = rpc.ConvertAll(status.Positions, fromPosition), rpc.ConvertAll(status.OfBots, fromPosition)
	response.Coins, response.Notices = rpc.ConvertAll(status.Coins, fromCoins), status.Notices
	response.UnassignedSymbols = s.controls.Accounts.Ledger().Book(of).Restore.Unassigned
	response.ReviewGaps = bot.ReviewGaps(profile, bot.CountAccounts(ctx, s.controls, s.credentials, profile))
	if read := s.controls.Accounts.Ledger().Book(of).Reading; read.Collateral.Unread != "" {
		response.Equity = &warderv1.AccountEquity{Error: read.Collateral.Unread}
	} else if !read.Collateral.Value.IsZero() {
		response.Equity = &warderv1.AccountEquity{Value: read.Collateral.Value.String(), ReadAt: rpc.Timestamp(read.Began)}
	}
	who, err := rpc.ToOptionalPrincipal(request.GetEquityFor())
	if who != (identity.Principal{}) {
		response.Equity = bot.ReadEquity(ctx, profile, s.controls.Rules.EnforcedLimits(of, who),
			func(ctx context.Context) (reader.Source, error) {
				return s.controls.Accounts.Reader(of).Open(ctx)
			})
		response.WorstCase = s.worstCase(of, who, profile, response.GetEquity())
	}
	return response, err
}

// worstCase returns what a bot can lose. An identity that does not exist has no groups.
func (s riskService) worstCase(
	of credential.Handle, who identity.Principal, profile *broker.Profile, equity *warderv1.AccountEquity,
) *warderv1.WorstCase {
	stored := bot.Stored{Credential: of, Profile: profile, Policies: s.policies}
	stored.Identity, _ = s.selectors.Identities.Get(who)
	stored.Principal = who
	exposure := bot.Exposure{
		Credential: of, Profile: profile, Rights: stored.Rights(), Equity: equity,
		Limits: s.controls.Rules.EnforcedLimits(of, who), Bounds: s.controls.Reports.AtRisk(of, who, profile),
		Observing: slicesx.First(s.controls.Rules.ObservingLimits(), func(l *risk.Limit) bool {
			return l.Credential == of && (l.Identity == who || l.Identity == identity.Principal{})
		}),
	}
	worst := exposure.WorstCase()
	message := &warderv1.WorstCase{
		Currency: worst.Currency, PerDay: worst.PerDay, Summary: worst.Summary, NextStep: worst.NextStep, OtherCoins: worst.OtherCoins,
	}
	if worst.Amount != nil {
		message.Amount = worst.Amount.String()
	}
	return message
}

func fromSample(s loss.Sample) *warderv1.LossSample {
	return &warderv1.LossSample{ReadAt: rpc.Timestamp(s.At), Loss: s.Loss.String()}
}

func fromPosition(p book.Position) *warderv1.AccountPosition {
	return &warderv1.AccountPosition{
		Symbol: p.Symbol, Market: string(p.Kind), Side: p.Side, Identity: rpc.FromOptionalPrincipal(p.Owner),
		Value: p.Value.String(), UnknownOutcomeValue: fromAmount(p.UnknownOutcome),
	}
}

func fromCoins(c book.Coins) *warderv1.OwnCoins {
	return &warderv1.OwnCoins{
		Symbol: c.Symbol, Quantity: c.Qty.String(), Identity: rpc.FromOptionalPrincipal(c.Owner),
		InOpenSales: fromAmount(c.InOpenSales), UnconfirmedValue: fromAmount(c.Unconfirmed), Oversold: fromAmount(c.Oversold),
		Credit: fromAmount(c.Credit), InDoubt: fromAmount(c.InDoubt), UnconfirmedQuantity: fromAmount(c.UnconfirmedQty),
	}
}
