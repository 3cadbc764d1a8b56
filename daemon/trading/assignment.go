package trading

import (
	"context"
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

// This file gives a bot coins, with the open orders that belong to them.

func (s riskService) AssignCoins(ctx context.Context, request *warderv1.AssignCoinsRequest) (*warderv1.AssignCoinsResponse, error) {
	of, owner := secrets.AuthorizedCredential(ctx), rpc.AuthorizedObject[identity.Principal](ctx)
	profile, err := profileOf(ctx, s.credentials, of)
	if err != nil {
		return nil, err
	}
	if err := s.selectors.CheckIdentity(ctx, owner, of.Namespace); err != nil {
		return nil, err
	}
	quantity, err := risk.ParseAmount(request.GetQuantity())
	if err != nil {
		return nil, fmt.Errorf("quantity: %w", err)
	}
	slot := book.Slot{Owner: owner, Symbol: request.GetSymbol()}
	orders, err := s.ordersWithCoins(ctx, profile, slot, quantity, request.GetOrders())
	if err != nil {
		return nil, err
	}
	done, err := s.assign(ctx, profile, slot, quantity)
	if err != nil {
		return nil, err
	}
	response := &warderv1.AssignCoinsResponse{Coins: fromCoins(done.Coins), PreviousQuantity: done.Before.String()}
	if len(orders) == 0 {
		return response, nil
	}
	if _, response.Warnings, err = s.adopt(ctx, of, owner, slices.Clone(orders)); err != nil {
		return nil, fmt.Errorf("the coins are assigned, but not the orders, so repeat the command: %w", err)
	}
	response.Orders = fromOpenOrders(orders) // the client looks for the others in the audit logs of all nodes
	coins, _ := s.controls.Accounts.Ledger().Book(of).CoinsOf(owner, done.Coins.Symbol)
	response.Coins = fromCoins(coins)
	return response, nil
}

// ordersWithCoins returns a symbol's open orders that no other bot is known to have, and marks those that the bot gets.
// Warder has not followed the orders of a bot on credit, so an assignment that ends credit must decide about them.
func (s riskService) ordersWithCoins(
	ctx context.Context, profile *broker.Profile, slot book.Slot, qty money.Amount, words []string,
) ([]*bot.OpenOrder, error) {
	of := secrets.AuthorizedCredential(ctx)
	limits, known := limitsOfBot(s.controls, of, slot.Owner), s.controls.Accounts.Ledger().Book(of)
	endsCredit := hasOwnCoins(profile, slot) && known.HasCredit(slot) && !bot.IsDedicated(limits)
	switch {
	case len(words) == 0 && !endsCredit:
		return nil, nil
	case !hasOwnCoins(profile, slot):
		return nil, bot.NotFollowed(profile)
	case s.leadership.isForLeader(profile):
		return nil, s.leadership.notLeaderError(ctx, profile.Title)
	}
	rpc.Release(ctx) // the exchange may be slow
	orders, err := bot.SelectOrders(ctx, s.controls, of, slot.Owner, limits, nil, nil)
	if err != nil {
		return nil, err
	}
	known = s.controls.Accounts.Ledger().Book(of)
	orders = slices.DeleteFunc(orders, func(o *bot.OpenOrder) bool { return !book.IsSamePair(o.Symbol, slot.Symbol) })
	return orders, bot.SelectWithCoins(orders, words, known, slot, qty, bot.IsDedicated(limits))
}

func hasOwnCoins(profile *broker.Profile, slot book.Slot) bool {
	return profile.Account.FollowsSpot() && !symbol.Parse(slot.Symbol).IsContract
}

// limitsOfBot returns the bot's own limit and that of the credential.
func limitsOfBot(controls *risk.Controls, of credential.Handle, owner identity.Principal) []risk.Limit {
	return slices.DeleteFunc(controls.Rules.LimitsOf(of), func(l risk.Limit) bool {
		return l.Identity != owner && l.Identity != identity.Principal{}
	})
}

// adopt gives a bot the marked orders, and returns those that it has got.
func (s riskService) adopt(
	ctx context.Context, of credential.Handle, owner identity.Principal, orders []*bot.OpenOrder,
) (adopted []*warderv1.OpenSpotOrder, warnings []string, _ error) {
	isLeft := func(o *bot.OpenOrder) bool { return !o.IsAdopted }
	warnings = bot.WarnOfUnfollowed(orders)
	orders = slices.DeleteFunc(orders, isLeft)
	if err := bot.AdoptOrders(ctx, s.controls, of, owner, orders); err != nil {
		return nil, nil, err
	}
	warnings = append(warnings, bot.ConfirmAdoption(ctx, s.controls, of, owner, orders)...)
	return fromOpenOrders(slices.DeleteFunc(orders, isLeft)), warnings, nil
}

func (s riskService) assign(ctx context.Context, profile *broker.Profile, slot book.Slot, qty money.Amount) (ledger.Assignment, error) {
	of, books := secrets.AuthorizedCredential(ctx), s.controls.Accounts.Ledger()
	lowest := s.controls.Rules.EnforcedLimits(of, slot.Owner).LowestPrice(slot.Symbol, "")
	if !lowest.IsZero() && !hasOwnCoins(profile, slot) {
		return books.AssignCredit(ctx, of, slot, book.Credit{Coins: qty, Price: lowest})
	}
	if own, _ := books.Book(of).CoinsOf(slot.Owner, slot.Symbol); own.Qty.Less(qty) { // taking coins away must always work
		open := func(ctx context.Context) (reader.Source, error) { return s.controls.Accounts.Reader(of).Open(ctx) }
		if err := checkBalance(ctx, open, profile, slot, qty); err != nil {
			return ledger.Assignment{}, err
		}
	}
	return books.Assign(ctx, of, slot.Owner, slot.Symbol, qty)
}

// checkBalance refuses more coins than the account has, because a mistyped quantity lets a bot sell all of the owner's.
// An exchange that does not answer must not keep a bot from its exit.
func checkBalance(
	ctx context.Context, open func(context.Context) (reader.Source, error), profile *broker.Profile, slot book.Slot, qty money.Amount,
) error {
	ctx, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	asset := profile.AssetIn(slot.Symbol, []string{slot.Symbol})
	var funds map[string]trade.Balance
	source, unread := open(ctx)
	if unread == nil {
		funds, unread = source.Funds(ctx, []string{asset})
	}
	if unread == nil && funds[asset].Amount.Less(qty) {
		return fmt.Errorf("%w: cannot assign %s %s, because the account has only %s", rpc.ErrField, qty, asset, funds[asset].Amount)
	}
	return nil
}
