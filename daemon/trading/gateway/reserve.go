package gateway

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"warder/api/verify"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
)

// checkRateLimit returns an error if the broker's rate limit has no room for the request, not even for the exits that it may have.
func (o *order) checkRateLimit() error {
	budgets, now := o.cfg.Brokers.budgets, time.Now()
	o.charge.mayHoldPosition = o.charge.priority == readPriority && o.cfg.Risk.Accounts.MayHoldPosition(o.credential)
	err := budgets.check(&o.charge, now)
	if err == nil || o.charge.priority != orderPriority || len(o.call.Orders()) == 0 {
		return err
	}
	asExit := o.charge
	if asExit.priority = exitPriority; budgets.check(&asExit, now) != nil {
		return err
	}
	o.noRoom = err
	return nil
}

// reserveAnyForm asks the trading limits. If they refuse the request, it asks again for a form in which they can see more of what it does.
func (o *order) reserveAnyForm(ctx context.Context, caller access.Caller) (risk.Reservation, error) {
	if o.charge.priority == exitPriority {
		ctx = market.ForExit(ctx)
	}
	ctx = ledger.WithExitDeadline(ctx)
	reservation, err := o.reserveCall(ctx, caller)
	if err == nil || ctx.Err() != nil {
		return reservation, err
	}
	if o.call.SellsForMoney() {
		return o.reserveInCoins(ctx, caller, err)
	}
	named, ok := o.call.WithOrderIDs(func(change *trade.OrderFacts, clientID string) string {
		return o.cfg.Risk.Accounts.FindOrder(ctx, o.credential, change, clientID)
	}, o.symbols(ctx))
	if ok && o.permits(caller, named.Call) {
		o.call = named
		if reservation, err = o.reserveCall(ctx, caller); err == nil {
			return reservation, nil
		}
	}
	return o.reserveAmendedEntry(ctx, caller, err)
}

// reserveAmendedEntry asks the limits about the futures entry that results from an amendment, if they have refused the amendment itself.
func (o *order) reserveAmendedEntry(ctx context.Context, caller access.Caller, refusal error) (risk.Reservation, error) {
	isByRule := errors.Is(refusal, risk.ErrLimit) || errors.Is(refusal, risk.ErrHalted)
	_, isPassing := errors.AsType[risk.PassingError](refusal)
	if !o.call.CanRestate() || !isByRule || isPassing {
		return risk.Reservation{}, refusal
	}
	result, addsRisk, ok := o.cfg.Risk.Accounts.Reader(o.credential).AmendedEntry(ctx, &o.call.Orders()[0])
	if !ok {
		return risk.Reservation{}, refusal
	}
	restated, ok := o.call.Restated(&result, o.symbols(ctx))
	if !ok || !o.permits(caller, restated.Call) {
		return risk.Reservation{}, refusal
	}
	if !addsRisk { // it is no exit either, so it counts like a harmless setting
		result = trade.OrderFacts{Symbol: result.Symbol, Kind: result.Kind, Effect: trade.Setting}
	}
	request := o.riskRequest(caller, restated.Call)
	o.call, request.Orders = restated, []trade.OrderFacts{result}
	return o.cfg.Risk.Admission.Reserve(ctx, request)
}

// reserveCall asks the trading limits once. If they admit the request only with the broker's flag for exits, the call gets that flag.
// A market order gets a limit price if they ask for one.
func (o *order) reserveCall(ctx context.Context, caller access.Caller) (risk.Reservation, error) {
	request, flagged := o.requestWithFlag(ctx, caller)
	if o.noRoom != nil && request.WithExitFlag == nil {
		return risk.Reservation{}, o.noRoom
	}
	request.EntryRefusal = o.noRoom
	reservation, err := o.cfg.Risk.Admission.Reserve(ctx, request)
	if reservation.NeedsExitFlag() {
		o.call, o.charge = *flagged, o.cfg.Brokers.budgets.chargeFor(o.credential, flagged.Call)
	}
	if err != nil {
		return reservation, err
	}
	err = reservation.BoundEntries(ctx, func(index int, bound risk.PriceBound) error { return o.boundPrice(ctx, index, bound) })
	if err != nil {
		reservation.Settle(o.cfg.Clock(), risk.Settlement{})
		return risk.Reservation{}, err
	}
	return reservation, nil
}

// requestWithFlag returns the request for the limits. If they ask for its form with the broker's flag for exits, flagged gets that call.
func (o *order) requestWithFlag(ctx context.Context, caller access.Caller) (request risk.Request, flagged *broker.LeasedCall) {
	request = o.riskRequest(caller, o.call.Call)
	if !o.call.HasExitFlag() || len(request.Orders) == 0 {
		return request, nil
	}
	flagged = new(broker.LeasedCall)
	request.WithExitFlag = func() (_ risk.Request, ok bool) {
		if *flagged, ok = o.call.WithExitFlag(); ok && flagged.LacksSymbols() {
			var err error
			flagged.Call, err = flagged.WithSymbols(o.symbols(ctx))
			ok = err == nil
		}
		if !ok || !o.permits(caller, flagged.Call) {
			return risk.Request{}, false
		}
		return o.riskRequest(caller, flagged.Call), true
	}
	return request, flagged
}

// symbols returns the lookup for the IDs of symbols in the environment that the request goes to.
func (o *order) symbols(ctx context.Context) trade.SymbolLookup {
	return func(key trade.ListedSymbol) (trade.ListedSymbol, error) {
		e := o.destination.Environment
		if reached := o.call.Environments(); e == nil && len(reached) > 0 {
			e = reached[0]
		}
		return o.symbolLookup(ctx, o.profile, cmp.Or(e, o.accountEnvironment()))(key)
	}
}

func (o *order) riskRequest(caller access.Caller, call *broker.Call) risk.Request {
	return risk.Request{
		Principal: caller.Principal, Credential: o.credential, Profile: o.profile,
		Class: call.Class(), Effect: call.Effect(), Orders: call.Orders(), SetsTimer: call.SetsTimer(), Began: o.batchBegan,
		MayOmitPrices: func() bool { return o.permits(caller, call, "price", "notional") }, Gate: o.passGate,
		Scope: call.Scope(), IsOwn: o.entry == o.own, Restates: call.CanRestate(), Arrived: o.arrived, Window: o.window,
		MentionedIDs: call.MentionedIDs(),
	}
}

// permits reports whether the policies would permit each order of a call without some of its facts, and without a further approval.
func (o *order) permits(caller access.Caller, call *broker.Call, without ...string) bool {
	o.decision.NoteCheck()
	contexts := call.BatchPolicyContexts()
	if len(contexts) == 0 {
		contexts = append(contexts, call.PolicyContext())
	}
	return !slices.ContainsFunc(contexts, func(facts map[string]any) bool {
		for _, name := range without {
			delete(facts, name)
		}
		asked := caller.PolicyRequest(policy.CredentialUse, o.credential.Resource(), facts)
		return !o.cfg.Access.Policies.Current().Decide(asked).AllowsWith(asked.SignIn)
	})
}

// noteObservation adds to the audit record what the limits that only observe have found out.
func noteObservation(decision access.Decision, seen risk.Observation) {
	if seen == (risk.Observation{}) {
		return
	}
	decision.Note(verify.NoteWouldRefuse, seen.WouldRefuse)
	for name, amount := range map[string]money.Amount{verify.NoteValue: seen.Value, verify.NotePosition: seen.Position, verify.NoteLoss: seen.Loss} {
		if !amount.IsZero() {
			decision.Note(name, amount.String())
		}
	}
	if seen.OtherCurrency != "" {
		decision.Note(verify.NoteValue, seen.Value.String()+" "+seen.OtherCurrency)
	}
}
