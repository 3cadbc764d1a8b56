package gateway

import (
	"context"
	"slices"

	"warder/api/verify"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
)

// checkRateLimit returns an error if the broker's rate limit has no room for the request, not even with the broker's flag for exits.
func (o *order) checkRateLimit() error {
	budgets, now := o.cfg.Brokers.budgets, o.cfg.Clock()
	o.charge.mayHoldPosition = o.charge.priority == readPriority && o.cfg.Risk.MayHoldPosition(o.credential)
	err := budgets.check(&o.charge, now)
	if err == nil || o.charge.priority != orderPriority || !o.call.HasExitFlag() || len(o.call.Orders()) == 0 {
		return err
	}
	asExit := o.charge
	if asExit.priority = exitPriority; budgets.check(&asExit, now) != nil {
		return err
	}
	o.noRoom = err
	return nil
}

// reserve asks the trading limits. If they refuse a request that names exits by their client IDs, it asks again with the broker's IDs.
func (o *order) reserve(ctx context.Context, caller access.Caller) (risk.Reservation, error) {
	if o.testsFor != (identity.Principal{}) {
		return risk.Reservation{}, o.cfg.Risk.CheckTestOrder(ctx, o.riskRequest(caller, o.call.Call), o.testsFor)
	}
	if o.charge.priority == exitPriority {
		ctx = market.ForExit(ctx)
	}
	reservation, err := o.reserveCall(ctx, caller)
	if err == nil || ctx.Err() != nil {
		return reservation, err
	}
	named, ok := o.call.WithOrderIDs(func(change *trade.OrderFacts, clientID string) string {
		return o.cfg.Risk.FindExit(ctx, o.credential, change, clientID)
	})
	if !ok || !o.permits(caller, named.Call) {
		return reservation, err
	}
	o.call = named
	return o.reserveCall(ctx, caller)
}

// reserveCall asks the trading limits once. If they admit the request only with the broker's flag for exits, the call gets that flag.
// A market order gets a limit price if they ask for one.
func (o *order) reserveCall(ctx context.Context, caller access.Caller) (risk.Reservation, error) {
	request := o.riskRequest(caller, o.call.Call)
	request.EntryRefusal = o.noRoom
	var flagged broker.LeasedCall
	if o.call.HasExitFlag() && len(request.Orders) > 0 {
		request.WithExitFlag = func() (_ risk.Request, ok bool) {
			if flagged, ok = o.call.WithExitFlag(); ok && flagged.LacksSymbols() {
				var err error
				flagged.Call, err = o.withSymbols(ctx, o.profile, o.destination.Environment, flagged.Call)
				ok = err == nil
			}
			if !ok || !o.permits(caller, flagged.Call) {
				return risk.Request{}, false
			}
			return o.riskRequest(caller, flagged.Call), true
		}
	}
	reservation, err := o.cfg.Risk.Reserve(ctx, request)
	if reservation.NeedsExitFlag() {
		o.call, o.charge = flagged, o.cfg.Brokers.budgets.chargeFor(o.credential, flagged.Call)
	}
	if err != nil {
		return reservation, err
	}
	err = reservation.BoundEntries(ctx, func(index int, highest money.Amount) error { return o.boundPrice(ctx, index, highest) })
	if err != nil {
		reservation.Settle(o.cfg.Clock(), risk.Settlement{})
		return risk.Reservation{}, err
	}
	return reservation, nil
}

func (o *order) riskRequest(caller access.Caller, call *broker.Call) risk.Request {
	return risk.Request{
		Principal: caller.Principal, Credential: o.credential, Profile: o.profile,
		Class: call.Class(), Effect: call.Effect(), Orders: call.Orders(), SetsTimer: call.SetsTimer(),
		MayOmitPrices: func() bool { return o.permits(caller, call, "price", "notional") },
	}
}

// permits reports whether the policies would permit each order of a call without some of its facts, and without a further approval.
func (o *order) permits(caller access.Caller, call *broker.Call, without ...string) bool {
	contexts := call.BatchPolicyContexts()
	if len(contexts) == 0 {
		contexts = append(contexts, call.PolicyContext())
	}
	return !slices.ContainsFunc(contexts, func(facts map[string]any) bool {
		for _, name := range without {
			delete(facts, name)
		}
		asked := caller.PolicyRequest(policy.CredentialUse, resourceOf(o.credential), facts)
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
