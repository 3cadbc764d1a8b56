package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/authorization"
	"warder/daemon/exchange/money"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/market"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/sameaccount"
	"warder/keystore/kv"
)

// botAdder stores one authorized [addition]. It asks the exchange first, and then writes everything in one transaction.
type botAdder struct {
	botService
	*addition
	client account.Client
	values credential.Values // of a new key

	mu      sync.RWMutex
	account gateway.Account // guarded by mu; it has a new key until the request ends

	limit   *risk.Limit // nil if it is stored
	adopted []*bot.OpenOrder
	key     *registry.Key // nil if the request has no csr
}

func (s botService) AddBot(ctx context.Context, request *warderv1.AddBotRequest) (_ *warderv1.AddBotResponse, err error) {
	b := &botAdder{botService: s, addition: rpc.AuthorizedObject[*addition](ctx)}
	if len(b.steps) == 0 { // the bot is complete, and no step has checked that the caller may write
		return &warderv1.AddBotResponse{}, nil
	}
	defer b.wipeKey()
	rpc.Release(ctx) // the exchange may be slow
	if err := b.openAccount(ctx); err != nil {
		return nil, err
	}
	response := &warderv1.AddBotResponse{}
	if len(request.GetCsr()) > 0 {
		if response.Certificate, err = b.issueCertificate(ctx); err != nil {
			return nil, err
		}
	}
	if b.setLimit != nil {
		if err := b.checkLimitAtExchange(ctx); err != nil {
			return nil, err
		}
	}
	brought, err := b.findCoinsAndOrders(ctx)
	if err != nil {
		return nil, err
	}
	if err := b.store(ctx, brought); err != nil {
		return nil, err
	}
	if err := errors.Join(s.identities.Reload(ctx), s.policies.Reload(ctx), s.controls.Rules.Reload(ctx)); err != nil {
		return nil, kv.WrapPostCommitReadError(err)
	}
	if len(b.adopted) > 0 {
		response.Warnings = bot.ConfirmAdoption(ctx, s.controls, b.Handle(), b.Principal, b.adopted)
		response.Orders = fromOpenOrders(slices.DeleteFunc(b.adopted, func(o *bot.OpenOrder) bool { return !o.IsAdopted }))
	}
	return response, nil
}

func (b *botAdder) openAccount(ctx context.Context) (err error) {
	b.account = gateway.Account{Credential: b.Handle(), Profile: b.profile}
	if !b.hasNewKey() {
		b.client, err = b.orders.Account(ctx, b.Handle())
		return err
	}
	if b.values, err = secrets.ToCredentialValues(b.request.GetFields()); err != nil {
		return err
	}
	if err := (exchangekey.Format{Profile: b.profile}).Extract(b.values); err != nil {
		return err
	}
	if b.account.Key, err = exchangekey.Parse(b.profile, b.values); err != nil {
		return err
	}
	environment := b.profile.DefaultEnvironment()
	if name := b.request.GetEnvironment(); name != "" {
		environment, err = b.profile.Environment(name)
	}
	b.client = b.orders.Client(b.account, environment)
	return err
}

func (b *botAdder) source(context.Context) (reader.Source, error) { return b.client, nil }

func (b *botAdder) wipeKey() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.account.Key != nil {
		b.account.Key.Wipe()
	}
	b.account.Key = nil
	b.values.Wipe()
}

// fetchWithKey reads prices. The node keeps them fresh after the request, and then signs with the stored credential.
func (b *botAdder) fetchWithKey(ctx context.Context, url string) ([]byte, time.Time, error) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.account.Key == nil {
		return b.orders.FetchWithKey(ctx, b.Handle(), url)
	}
	return b.orders.FetchAs(ctx, b.account, url)
}

// issueCertificate returns a certificate that is useless until the transaction has bound its key.
func (b *botAdder) issueCertificate(ctx context.Context) (*warderv1.Certificate, error) {
	ttl := pki.DefaultTTL
	if stated := b.request.GetTtl(); stated != nil {
		ttl = stated.AsDuration()
	}
	certificate, key, err := authorization.IssueCertificate(ctx, b.authority, b.request.GetCsr(), b.Principal, ttl)
	if err != nil {
		return nil, err
	}
	hasOtherKey := b.former.State == registry.Enabled && len(b.former.Keys) > 0 && !b.former.HasKey(key.Hash)
	if hasOtherKey {
		return nil, fmt.Errorf("%w: %s exists already, with another key", errBotName, b.Principal)
	}
	b.key = &key
	return certificate, nil
}

// checkLimitAtExchange makes the checks of SetLimit, with a key that need not be stored.
func (b *botAdder) checkLimitAtExchange(ctx context.Context) error {
	limit, err := toLimit(b.Handle().Resource(), b.setLimit.GetLimit())
	if err != nil {
		return err
	}
	none := &risk.Limit{}
	if limit, err = fitLimit(ctx, b.controls, limit, b.setLimit, none, b.profile); err != nil {
		return err
	}
	if err := risk.CheckEquityIsReadAt(ctx, &limit, none, b.profile, b.source); err != nil {
		return err
	}
	if _, err := b.accounts.CheckLimit(ctx, limit, b.profile, sameaccount.IdentifyNewKey(b.client, b.values)); err != nil {
		return err
	}
	b.limit = &limit
	left := b.controls.Limits.LeftPositions(new(limit.WithPairs()), none) // they keep their exits
	return b.controls.Accounts.Ledger().Leave(ctx, b.Handle(), left)
}

// findCoinsAndOrders reads what has become of the orders that the bot adopts.
func (b *botAdder) findCoinsAndOrders(ctx context.Context) (ledger.NewBot, error) {
	limits := limitsOfBot(b.controls, b.Handle(), b.Principal)
	if b.limit != nil {
		limits = append(limits, b.limit.WithPairs())
	}
	brought := ledger.NewBot{Owner: b.Principal, Account: reader.Account{Source: b.client, Profile: b.profile}}
	brought.IsDedicated = bot.IsDedicated(limits)
	for i := range limits {
		brought.Margin = money.Max(brought.Margin, limits[i].MarketMargin())
	}
	for _, stated := range b.request.GetAdopt() {
		coins := ledger.BroughtCoins{Symbol: stated.GetSymbol()}
		var err error
		if coins.Qty, err = risk.ParseAmount(stated.GetQuantity()); err != nil {
			return brought, fmt.Errorf("the quantity to adopt: %w", err)
		}
		slot := book.Slot{Owner: b.Principal, Symbol: coins.Symbol}
		if err := checkBalance(ctx, b.source, b.profile, slot, coins.Qty); err != nil {
			return brought, err
		}
		if !hasOwnCoins(b.profile, slot) {
			coins.CreditPrice = b.controls.Rules.EnforcedLimits(b.Handle(), b.Principal).LowestPrice(coins.Symbol, "")
		}
		brought.Coins = append(brought.Coins, coins)
	}
	seen, err := toSeenOrders(b.request.GetOrders(), brought.IsDedicated)
	if err != nil {
		return brought, err
	}
	if len(seen) > 0 {
		if b.adopted, err = bot.SelectOrdersAt(ctx, b.controls, b.client, b.profile, b.Handle(), b.Principal, limits, seen, nil); err != nil {
			return brought, err
		}
	}
	b.adopted = slices.DeleteFunc(b.adopted, func(o *bot.OpenOrder) bool { return !o.IsAdopted })
	brought.Orders = rpc.ConvertAll(b.adopted, (*bot.OpenOrder).ForBook)
	brought.CheckOrders = func(known *book.Book) error {
		return bot.CheckAdoption(known, b.Handle(), b.Principal, b.adopted, brought.IsDedicated)
	}
	return brought, nil
}

// store authorizes and records each step against the present state, and then makes all of them in one transaction.
func (b *botAdder) store(ctx context.Context, brought ledger.NewBot) error {
	ctx, _, err := rpc.AuthorizeTogether(ctx, b.steps)
	if err != nil {
		return err
	}
	caller := rpc.CallerOf(ctx).Principal
	transact := func(storeKey func(*kv.Tx) error) error {
		withKey := market.WithSignedFetch(ctx, b.Handle(), b.fetchWithKey)
		return b.controls.Accounts.Ledger().AddBot(withKey, b.Handle(), brought, func(tx *kv.Tx) error {
			if err := storeKey(tx); err != nil {
				return err
			}
			if err := b.storeWorkload(tx, b.identities.By(caller)); err != nil {
				return err
			}
			return b.storeRules(tx)
		})
	}
	if b.hasNewKey() {
		first := credential.Change{Values: b.values, By: caller}
		return b.credentials.CreateWith(ctx, b.Handle(), b.request.GetProfile(), b.request.GetEnvironment(), first, b.clock(), transact)
	}
	return transact(func(tx *kv.Tx) error {
		_, err := credential.Read(tx, b.Handle()) // somebody may have deleted it
		return err
	})
}

// storeWorkload reuses the identity of a removed bot, because identities cannot be deleted.
func (b *botAdder) storeWorkload(tx *kv.Tx, identities *registry.Registry) error {
	tx.ExpectRevision(registry.RecordKey(b.Principal), b.former.Revision)
	if err := b.storeGroups(tx, b.addition); err != nil {
		return err
	}
	if b.former.State == registry.Disabled {
		if err := identities.ChangeTx(tx, b.Principal, (*registry.Identity).Revoke); err != nil { // an operator may only have disabled it
			return err
		}
		if err := identities.SetStateTx(tx, b.Principal, registry.Enabled); err != nil {
			return err
		}
	}
	if b.key == nil {
		return nil
	}
	return identities.ChangeTx(tx, b.Principal, func(i *registry.Identity) { i.BindKey(*b.key, identities.SteadyClock()) })
}

// storeRules stores the limit, the policy and the record.
func (b *botAdder) storeRules(tx *kv.Tx) error {
	if err := b.checkLimit(tx); err != nil {
		return err
	}
	if b.limit != nil {
		if err := risk.CreateLimitTx(tx, *b.limit); err != nil {
			return err
		}
	}
	if !b.hasPolicy {
		if err := b.policies.CreateTx(tx, b.policy); err != nil {
			return err
		}
	}
	return b.Put(tx)
}
