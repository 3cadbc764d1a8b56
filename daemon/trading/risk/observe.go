package risk

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// Observation is what the limits that only observe have found out about a request. An amount that is not known is 0.
type Observation struct {
	WouldRefuse string       // why they would refuse or change the request, or ""
	Value       money.Amount // of the entries
	Position    money.Amount // on the entries' side, with them
	Loss        money.Amount // of the day; 0 for a gain
	// OtherCurrency is that of Value, if it is not the limit's. Position and Loss are then 0.
	OtherCurrency string
}

// Observation returns what the limits that only observe have found out. It is zero if no such limit applies.
func (r Reservation) Observation() Observation {
	if r.admission == nil {
		return Observation{}
	}
	return r.admission.observation
}

// IsEnforced reports whether the limit refuses what it forbids.
func (l *Limit) IsEnforced() bool { return !l.Observe }

// NotEnforcedWarning says that the limit only observes, and names the command that ends that.
func (l *Limit) NotEnforcedWarning() string {
	return "the limit of " + l.limitScope().String() + " is not enforced, and only records what it would refuse; to enforce it, run: " + l.SetCommand() + " --observe=false"
}

// reserveObserving tries a request under all its limits. If they would refuse or change it, the limits that only observe are left out. So
// such a limit never refuses what would pass without it.
func (d *Admitter) reserveObserving(ctx context.Context, r Request) (Reservation, error) {
	brief, cancel := context.WithTimeout(ctx, timing.Observation)
	defer cancel()
	var wouldRefuse string
	reserved, err := d.reserveEntryOrExit(brief, r)
	switch refusal, isRefusal := errors.AsType[refusalError](err); {
	case isRefusal:
		_, wouldRefuse, _ = strings.Cut(refusal.summary, ": ")
		wouldRefuse = cmp.Or(wouldRefuse, refusal.summary)
	case err != nil && brief.Err() != nil:
		wouldRefuse = "the order would have waited for more than " + timing.Observation.String() + " for a price, a reading or the cluster"
	case err != nil:
		wouldRefuse = err.Error()
	case reserved.NeedsExitFlag():
		reserved.Settle(time.Time{}, Settlement{})
		wouldRefuse = "the order would pass only with the exchange's flag for exits"
	}
	if neededFlag := reserved.NeedsExitFlag(); wouldRefuse != "" {
		r.skipsObserving = true
		if reserved, err = d.reserveEntryOrExit(ctx, r); err != nil {
			return Reservation{}, err
		}
		if neededFlag && reserved.NeedsExitFlag() { // a halt or another limit needs the flag
			wouldRefuse = ""
		}
	}
	reserved.admission.observation = reserved.admission.measure(brief)
	reserved.admission.observation.WouldRefuse = wouldRefuse
	return reserved, nil
}

// measure returns the amounts from which "warder limit suggest" proposes a limit.
func (a *admission) measure(ctx context.Context) (seen Observation) {
	of, side := a.request.Credential, ""
	limits := a.rules.last().limitsFor(&Request{Credential: of, Principal: a.request.Principal})
	for i := range a.orders {
		o := &a.orders[i]
		if a.request.Class != broker.ClassTrade || o.Effect != trade.Increases || o.Kind == trade.Spot && o.Side == "sell" {
			continue
		}
		if value, err := a.accounts.market.Value(a.accounts.withKey(ctx, of), o.OrderFacts, defaultMarketOrderMargin); err == nil {
			seen.Value, side = seen.Value.Add(value), o.Side
		}
		quote := a.request.Profile.QuoteCurrency(o.Symbol)
		if slices.ContainsFunc(limits, func(l *Limit) bool { return symbol.AreOtherCurrencies(l.CurrencyAt(a.request.Profile), quote) }) {
			seen.OtherCurrency = quote
		}
	}
	if seen.OtherCurrency != "" || a.rules.last().needs[of] == nil { // without needs, nobody reads the account
		return seen
	}
	known := a.accounts.ledger.Book(of)
	exposures, loss := known.Exposures(), known.Day.Loss
	seen.Loss, seen.Position = money.Max(loss, money.Amount{}), seen.Value
	shared := a.rules.last().limits[limitScope{credential: of}]
	for _, e := range exposures {
		isOthers := e.Kind == trade.Spot && e.Owner != a.request.Principal && e.Owner != identity.Principal{}
		if e.Side == side && (!isOthers || shared != nil && shared.Observe) {
			seen.Position = seen.Position.Add(e.Value)
		}
	}
	return seen
}
