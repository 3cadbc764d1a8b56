package risk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// A full halt refuses new stops. So it also refuses to cancel those that protect a position, and reports the ones that vanish all the same.

// stopCheckInterval is how often a node lists the stops under a full halt. It also gives the positions time to show a stop's fill.
const stopCheckInterval = 20 * time.Second

// fullHaltsOf returns the halts that refuse a sender's exits, in some symbols at least.
func (s *rules) fullHaltsOf(of credential.Handle, profile *broker.Profile, sender identity.Principal) []Halt {
	return slices.DeleteFunc(slices.Clone(s.halts), func(h Halt) bool { return h.ReduceOnly || !h.Scope.Includes(of, profile.Name, sender) })
}

// checkKeepsStops refuses a cancellation that names the resting stop of an open position, if Warder would refuse the next stop:
// because of a halt, or because a restored book lacks the coins.
func (d *Admitter) checkKeepsStops(ctx context.Context, r *Request) error {
	halts := d.rules.last().fullHaltsOf(r.Credential, r.Profile, r.Principal)
	known := d.accounts.ledger.Book(r.Credential)
	lacksCoins := len(known.Restore.Unassigned) > 0
	if len(r.MentionedIDs) == 0 || (len(halts) == 0 && !lacksCoins) {
		return nil
	}
	account := d.accounts.Reader(r.Credential)
	for _, o := range r.Orders {
		if o.Symbol != "" && (lacksCoins || d.accounts.MayHoldPosition(r.Credential)) { // another node may have placed the stop
			account.RefreshStops(ctx, o.Symbol, timing.Idle)
		}
	}
	for _, stop := range account.Stops() {
		if !r.names(&stop) {
			continue
		}
		unknown := known.UnknownPurchases(func(name string) bool { return book.IsSamePair(name, stop.Symbol) })
		if len(unknown) > 0 && stop.Kind == trade.Spot && stop.Side == book.Sell {
			return fmt.Errorf("%w: the stop %s could not be replaced, because %w", ErrLimit, stop.ID, unknown[0])
		}
		at := slices.IndexFunc(halts, func(h Halt) bool { return h.Scope.HasSymbol(stop.Symbol) })
		if at < 0 {
			continue
		}
		if account.LookUpStop(ctx, &stop).Ended || !d.accounts.hasPositionFor(ctx, r.Credential, &stop) {
			continue
		}
		return halts[at].refusal("the stop %s protects a position in %s, and could not be replaced; cancel other orders without it",
			stop.ID, stop.Symbol)
	}
	return nil
}

// names reports whether a cancellation has a stop's ID or client ID. At some exchanges, each symbol has its own IDs.
func (r *Request) names(stop *reader.Stop) bool {
	mayBeInSymbol := func(o trade.OrderFacts) bool { return traded{stop.Symbol, stop.Kind}.mayInclude(&o) }
	if len(r.Orders) > 0 && !slices.ContainsFunc(r.Orders, mayBeInSymbol) {
		return false
	}
	return slices.ContainsFunc(r.MentionedIDs, func(id string) bool { return id == stop.ID || trade.IsSameClientID(id, stop.ClientID) })
}

// hasPositionFor reports whether a stop would close a position, as far as this node can find out.
func (a *Accounts) hasPositionFor(ctx context.Context, of credential.Handle, stop *reader.Stop) bool {
	switch stop.Kind {
	case trade.Futures:
		account, side := a.Reader(of), trade.OppositeSide(stop.Side)
		isFresh := account.RefreshPositions(ctx, stop.Symbol, true)
		if stop.IsHedged {
			return stop.Effect == trade.Reduces && account.Lists(stop.Symbol, side)
		}
		addsToPosition := isFresh && account.Lists(stop.Symbol, stop.Side)
		return !addsToPosition && a.Holds(of, stop.Symbol, side, isFresh)
	case trade.Spot:
		return stop.Side == book.Sell && !a.ledger.Known(of).HasSoldOut(stop.Symbol, stop.Qty)
	default:
		return stop.Effect == trade.Reduces
	}
}

// watchStops reports the positions that lose their last stop under a full halt, until ctx ends.
func (d *Admitter) watchStops(ctx context.Context) {
	if d.watcher == nil {
		return
	}
	checks := time.Tick(stopCheckInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-checks:
		}
		if !slices.ContainsFunc(d.rules.last().halts, func(h Halt) bool { return !h.ReduceOnly }) {
			continue
		}
		for _, of := range d.accounts.readers.Credentials() {
			d.reportLostStops(ctx, of)
		}
	}
}

func (d *Admitter) reportLostStops(ctx context.Context, of credential.Handle) {
	account := d.accounts.Reader(of)
	opened, err := account.Open(ctx)
	if err != nil {
		return
	}
	haltOf := func(stop *reader.Stop) *Halt {
		for _, h := range d.rules.last().halts {
			sender := stop.Sender
			if h.Scope.Identity.Namespace == of.Namespace { // a stop of an unknown sender may be that bot's
				sender = cmp.Or(sender, h.Scope.Identity)
			}
			isInScope := h.Scope.Includes(of, opened.Profile.Name, sender)
			if isInScope && !h.ReduceOnly && h.Scope.HasSymbol(stop.Symbol) {
				return &h
			}
		}
		return nil
	}
	var listed []string
	for _, stop := range account.Stops() {
		if haltOf(&stop) != nil && account.RefreshStops(ctx, stop.Symbol, stopCheckInterval/2) {
			listed = slicesx.AppendNew(listed, stop.Symbol)
		}
	}
	for _, name := range listed {
		for _, stop := range d.lostStopsIn(ctx, of, name) {
			if h := haltOf(&stop); h != nil {
				d.watcher.SawStopLostInHalt(of, stop.Sender, name, h.Scope)
				account.ForgetStops(name)
				break
			}
		}
	}
}

// lostStopsIn returns the stops of a symbol that have ended before they fired, and have left a position without another one.
func (d *Admitter) lostStopsIn(ctx context.Context, of credential.Handle, name string) (lost []reader.Stop) {
	account := d.accounts.Reader(of)
	all := slices.DeleteFunc(account.Stops(), func(s reader.Stop) bool { return s.Symbol != name })
	for _, stop := range all {
		mayReplaceIt := func(other reader.Stop) bool {
			isLatelyMissing := d.clock().Sub(other.MissingSince) < stopCheckInterval // a list can lag
			mayRest := other.IsResting() || isLatelyMissing
			return other.Kind == stop.Kind && other.Side == stop.Side && mayRest
		}
		if slices.ContainsFunc(all, mayReplaceIt) || !d.accounts.hasPositionFor(ctx, of, &stop) {
			continue
		}
		if state := account.LookUpStop(ctx, &stop); state.Filled.IsZero() && state.Successor == "" {
			lost = append(lost, stop)
		}
	}
	return lost
}
