package risk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// accountNeeds returns what the limits need to know about each credential's account.
func accountNeeds(limits map[limitScope]*Limit) map[credential.Handle]*snapshot.Needs {
	all, needsAllKinds := map[credential.Handle]*snapshot.Needs{}, map[credential.Handle]bool{}
	for _, l := range limits {
		if !l.needsReading() {
			continue
		}
		needs := all[l.Credential]
		if needs == nil {
			needs = &snapshot.Needs{}
			all[l.Credential] = needs
		}
		needs.Filter.Symbols, needs.Filter.Kinds = sortedSet(needs.Filter.Symbols, l.Symbols), sortedSet(needs.Filter.Kinds, l.Markets)
		needs.Positions, needs.Margin = needs.Positions || l.limitsPositions(), money.Max(needs.Margin, l.MarketMargin())
		needsAllKinds[l.Credential] = needsAllKinds[l.Credential] || len(l.Markets) == 0
		for _, bound := range []money.Amount{l.MaxPosition, l.MaxDailyLoss, l.MaxDrawdown} {
			if dust := bound.Div(hundred, money.Down); !dust.IsZero() {
				needs.Dust = money.Min(dust, cmp.Or(needs.Dust, dust))
			}
		}
		needs.IsEnforced = needs.IsEnforced || l.IsEnforced()
		if l.limitsLoss() {
			needs.MaxLoss, needs.MaxDrawdown = l.MaxDailyLoss, l.MaxDrawdown
			needs.LossFilter = account.Filter{Symbols: sortedSet(l.Symbols), Kinds: sortedSet(l.Markets)}
			needs.ObservesLoss, needs.Budget, needs.Closes = l.Observe, l.MaxPosition, l.CloseOnLoss
		}
	}
	spending := map[identity.Name]money.Amount{} // several credentials of a namespace can have keys of one account
	for _, l := range limits {
		spending[l.Credential.Namespace] = spending[l.Credential.Namespace].Add(l.MaxPosition).Add(l.MaxDailyLoss)
		if needs := all[l.Credential]; needs != nil && l.Dedicated {
			needs.IsDedicated = true
		}
	}
	for of, needs := range all {
		if needsAllKinds[of] {
			needs.Filter.Kinds = nil
		}
		if l := limits[limitScope{credential: of}]; l != nil && !l.MaxPosition.IsZero() && !l.MaxDailyLoss.IsZero() && slices.Equal(l.Markets, []trade.MarketKind{trade.Spot}) {
			needs.MaxSpending = spending[of.Namespace]
		}
		needs.SetScope()
	}
	for _, l := range limits {
		if !l.MaxEquity.IsZero() {
			needs := cmp.Or(all[l.Credential], &snapshot.Needs{})
			all[l.Credential], needs.Collateral = needs, true
			needs.SetScope()
		}
	}
	return all
}

func sortedSet[T ~string](lists ...[]T) []T {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// canFollow reports whether Warder can find out how much of a spot order is filled, and whether nothing else is bought or sold because of it.
func (o *order) canFollow(p *broker.Profile) bool {
	for i := range o.Alternatives { // an OCO sale needs its coins only once
		if other := &o.Alternatives[i]; i > 0 || o.Side != "sell" || other.Side != o.Side || other.Qty != o.Qty || p.Account.OCO(o.List) == nil {
			return false
		}
	}
	return o.Side != "" && !o.Amends && len(o.Attached) == 0 && p.Account.FollowsOrders(o.List)
}

func (a *admission) ledgerOrder(o *order, side string) ledger.Order {
	entry := ledger.Order{Credential: a.request.Credential, Owner: a.request.Principal, Facts: &o.OrderFacts, Side: side, IsLimited: slices.ContainsFunc(a.limits, (*Limit).needsReading)}
	if o.countsAsCoins() && o.Kind != trade.Spot {
		coins := o.OrderFacts
		coins.Kind, entry.Facts = trade.Spot, &coins
	}
	if o.raise != nil { // the book has the rest of the bid's value
		added := o.OrderFacts
		added.Notional, entry.Facts = o.raise.Added(), &added
	}
	entry.NeedsExit, entry.UnfilledList = a.needsExit(o), a.request.Profile.Account.UnfilledList()
	entry.MayBeRepeated = a.request.Profile.Account.RepeatsOrders && o.ClientID != ""
	if len(o.Alternatives) > 0 && o.canFollow(a.request.Profile) {
		entry.HasTwoIDs = a.request.Profile.Account.OCO(o.List).SecondID != ""
	}
	return entry
}

// followSpotOrders makes the spot orders that no position limit has counted change the bot's own coins too. So the bot can sell what it has
// bought also under a later limit or halt.
// It follows the exits from limited positions in other markets too, because their fills offset those of entries.
func (a *admission) followSpotOrders() {
	for i := range a.orders {
		switch o := &a.orders[i]; {
		case o.Kind != trade.Spot && o.Effect == trade.Reduces && len(o.tickets) == 0 && slices.ContainsFunc(a.limits, (*Limit).limitsPositions):
			o.tickets = append(o.tickets, a.accounts.ledger.FollowExit(a.ledgerOrder(o, o.Side)))
		case o.Kind != trade.Spot || o.Effect == trade.Setting || len(o.tickets) > 0 || o.Amends:
		case o.canFollow(a.request.Profile) && o.Effect == trade.Increases:
			o.tickets = append(o.tickets, a.accounts.ledger.Follow(a.ledgerOrder(o, o.Side)))
		case (o.Side == "sell" || o.Effect == trade.Reduces) && o.Market != nil && a.request.Profile.Account.FollowsMarket(o.Market.Name):
			o.tickets = append(o.tickets, a.accounts.ledger.WriteOff(a.ledgerOrder(o, "sell")))
		}
	}
}

// enterPositions counts the entries against the position limits, if a fresh reading of the account allows entries.
func (a *admission) enterPositions(ctx context.Context, needs *snapshot.Needs) error {
	at := slices.IndexFunc(a.limits, (*Limit).needsReading)
	if at < 0 && allowDoubt(a.limits) {
		return a.checkOversold(a.limits[0])
	} else if at < 0 {
		return nil
	}
	if offset := a.quotas.clockOffset().Abs(); offset > timing.NodeOffset {
		return fmt.Errorf("%w: it differs by %s from the other nodes' clocks, which is too much for a limit on positions or losses", ErrClock, offset.Round(time.Millisecond))
	}
	if needs.ObservesLoss && a.request.skipsObserving { // another limit needs the reading, but not the loss in it
		enforced := *needs
		enforced.MaxLoss, enforced.MaxDrawdown, needs = money.Amount{}, money.Amount{}, &enforced
	}
	if err := a.accounts.ledger.AdmitEntries(ctx, a.request.Credential, needs); err != nil {
		return a.limits[at].explainReading(err)
	}
	if err := a.checkOversold(a.limits[at]); err != nil {
		return err
	}
	for i := range a.orders {
		if o := &a.orders[i]; o.Effect == trade.Increases && o.Kind == trade.Spot {
			if why := a.accounts.ledger.Book(a.request.Credential).Stopped(o.Symbol); why != nil {
				return a.limits[at].exceededError("%w", why)
			}
		}
	}
	if !slices.ContainsFunc(a.limits, (*Limit).limitsPositions) {
		return nil
	}
	var revision uint64
	for _, l := range a.limits {
		revision = revision<<32 ^ l.Revision
	}
	for i := range a.orders {
		o := &a.orders[i]
		addsNothing := o.raise != nil && o.raise.Added().IsZero()
		if o.Effect != trade.Increases || addsNothing {
			continue
		}
		terms := ledger.Terms{Needs: needs, Revision: revision, Replaces: o.Replaces, Closes: o.closes, SkipsReading: a.request.skipsReading}
		terms.Arrived, terms.IsAlone = a.request.Arrived, len(a.orders) == 1 && a.request.Began.IsZero()
		terms.Slippage = o.opening(o.Slippage)
		holdsUpNoExit := terms.IsAlone && !a.request.isUrgent
		terms.CanWait = holdsUpNoExit && !o.Amends && a.limits[at].IsEnforced()
		if o.Amends && !o.GetsNewID && o.raise == nil { // otherwise the old order's fills come on top
			terms.Replaces = o.AmendedID
		}
		for _, side := range snapshot.Sides(o.Side) {
			bounds := func() []positionBound { return positionBounds(a.limits, o.Symbol, o.Kind, side) }
			terms.Bounds = func() []book.Bound {
				return slicesx.Map(bounds(), func(b positionBound) book.Bound { return b.Bound })
			}
			ticket, err := a.accounts.ledger.Enter(ctx, a.ledgerOrder(o, side), terms)
			if exceeded, ok := errors.AsType[*ledger.ExceededError](err); ok {
				return a.positionRefusal(o, bounds()[exceeded.Index], exceeded.Used)
			} else if err != nil {
				return a.limits[at].explainReading(err)
			}
			o.tickets = append(o.tickets, ticket)
		}
	}
	return nil
}

// positionRefusal says why an entry does not fit into a bound, and what the bot can do.
func (a *admission) positionRefusal(o *order, b positionBound, used money.Amount) error {
	known, room := a.accounts.ledger.Book(a.request.Credential), b.Max.Sub(used)
	unknown, until := known.Unknown(b.Bound, snapshot.TimesAt(a.request.Profile))
	needed, advice := o.ExpectedValue(), ""
	if o.raise != nil {
		needed = o.raise.Added()
	}
	switch {
	case unknown.Sign() > 0 && !room.Add(unknown).Less(needed):
		wait := (max(0, until.Sub(a.admitter.clock())) + known.Reading.Interval).Round(time.Second)
		advice = fmt.Sprintf("; %s is in orders of unknown outcome; unless the exchange lists them, try again in %s", unknown, wait)
	case !b.Max.Less(needed) || !o.closes.IsZero():
		advice = "; try again after an order or a position has ended"
	}
	err := b.limit.exceededError("%s: at most %s, of which %s is held, ordered or reserved, and the request needs %s%s",
		b.name, b.Max, used, needed, advice)
	return noRoomError{UsedUpError{err}}
}

// noRoomError is a refusal by a position limit.
type noRoomError struct{ error }

func (e noRoomError) Unwrap() error { return e.error }

// explainReading turns an error of the ledger into a refusal. It returns errors of the cluster unchanged.
func (l *Limit) explainReading(err error) error {
	if breach, ok := errors.AsType[*loss.Error](err); ok {
		what := map[bool]string{false: "the daily loss", true: "the drawdown"}[breach.IsDrawdown]
		return l.exceededError("%s may be at most %s, and is %s; only orders that reduce a position are allowed", what, breach.Max, breach.Loss)
	}
	if errors.Is(err, book.ErrUnread) || errors.Is(err, book.ErrTooManyOrders) {
		return l.exceededError("only orders that reduce a position are allowed at present: %w", err)
	}
	return err
}

type positionBound struct {
	book.Bound
	limit *Limit
	name  string // for messages
}

// positionBounds returns the position limits that count one side of a symbol.
func positionBounds(limits []*Limit, name string, kind trade.MarketKind, side string) (bounds []positionBound) {
	direction := map[string]string{"buy": "long", "sell": "short"}[side]
	isDedicated := slices.ContainsFunc(limits, func(l *Limit) bool { return l.Dedicated })
	for _, l := range limits {
		own, _ := l.find(name, kind)
		for _, only := range []string{"", own} {
			highest, title := l.MaxPosition, "all "+direction+" positions"
			if only != "" {
				highest, title = l.BySymbol[only].MaxPosition, "the "+direction+" position in "+only
			}
			covers := func(slot book.Slot) bool {
				entry, isListed := l.find(slot.Symbol, slot.Kind)
				// A broker does not say which bot holds a position in futures, so it counts for each of them.
				isOwn := l.Identity == (identity.Principal{}) || slot.Kind != trade.Spot || slot.Owner == l.Identity ||
					isDedicated && slot.Owner == (identity.Principal{})
				return slot.Side == side && isListed && isOwn && l.allowsMarket(slot.Kind) && (only == "" || entry == only)
			}
			if !highest.IsZero() {
				bounds = append(bounds, positionBound{book.Bound{Max: highest, Covers: covers}, l, title})
			}
		}
	}
	return bounds
}
