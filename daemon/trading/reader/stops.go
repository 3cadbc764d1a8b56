package reader

import (
	"context"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

// missingStopsLife is for how long a reader remembers a stop that the exchange no longer lists.
const missingStopsLife = 2 * time.Minute

// Stop is an order that waits for a trigger.
type Stop struct {
	trade.OrderFacts
	ID     string
	Sender identity.Principal // zero if this node has not sent it
	// MissingSince is when a list first lacked the stop. It is zero while the stop rests, as far as this node knows.
	MissingSince time.Time
}

// IsResting reports whether the last list has had the stop, or no list has been read since it was placed.
func (s *Stop) IsResting() bool { return s.MissingSince.IsZero() }

func (s *Stop) is(id, name string) bool { return s.ID == id && isSamePair(s.Symbol, name) }

func hasTrigger(o *trade.OrderFacts) bool { return o.Trigger != "" || len(o.Alternatives) > 0 }

// NoteStop remembers an order that the exchange has accepted, if it is a stop.
func (r *Reader) NoteStop(sender identity.Principal, o *trade.OrderFacts, id string) {
	if id == "" || !hasTrigger(o) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addStop(Stop{OrderFacts: *o, ID: id, Sender: sender})
}

// addStop and noteListedStops need mu.
func (r *Reader) addStop(stop Stop) {
	if !slices.ContainsFunc(r.stops, func(known Stop) bool { return known.is(stop.ID, stop.Symbol) }) {
		r.stops = append(r.stops[max(0, len(r.stops)+1-keptEntries):], stop)
	}
}

func (r *Reader) noteListedStops(f account.Filter, open []trade.ListedOrder) {
	now := r.cfg.Clock()
	for i := range open {
		if o := &open[i]; o.ID != "" && hasTrigger(&o.OrderFacts) {
			r.addStop(Stop{OrderFacts: o.OrderFacts, ID: o.ID})
		}
	}
	for i := range r.stops {
		stop := &r.stops[i]
		isAsked := f.Selects(stop.Symbol, stop.Kind) && (len(f.Lists) == 0 || slices.Contains(f.Lists, stop.List))
		switch {
		case slices.ContainsFunc(open, func(o trade.ListedOrder) bool { return stop.is(o.ID, o.Symbol) }):
			stop.MissingSince = time.Time{}
		case isAsked && stop.List != "" && stop.IsResting():
			stop.MissingSince = now
		}
	}
	r.stops = slices.DeleteFunc(r.stops, func(s Stop) bool { return !s.IsResting() && now.Sub(s.MissingSince) > missingStopsLife })
}

// Stops returns the stops that this node has sent or seen, with those that have lately gone missing.
func (r *Reader) Stops() []Stop {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.stops)
}

// ForgetStops drops the stops of a symbol, or all of them if name is "".
func (r *Reader) ForgetStops(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stops = slices.DeleteFunc(r.stops, func(s Stop) bool { return name == "" || isSamePair(s.Symbol, name) })
}

// RefreshStops lists the open orders of a symbol for [Reader.Stops], unless it has done that within maxAge. It reports whether the
// exchange has answered.
func (r *Reader) RefreshStops(ctx context.Context, name string, maxAge time.Duration) bool {
	return r.askForExit(ctx, "stops in "+name, maxAge, true, func(ctx context.Context, opened Account) error {
		_, err := opened.OpenOrders(ctx, account.Filter{Symbols: []string{name}})
		return err
	})
}

// LookUpStop returns the state of a stop, or the zero value if the exchange does not state it as soon as an exit needs it.
func (r *Reader) LookUpStop(ctx context.Context, stop *Stop) (state trade.ListedOrder) {
	r.askForExit(ctx, "", 0, true, func(ctx context.Context, opened Account) (err error) {
		state, err = opened.LookUp(ctx, stop.List, stop.Symbol, stop.ID)
		return err
	})
	return state
}
