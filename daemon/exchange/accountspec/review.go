package accountspec

import (
	"slices"
	"time"
)

const (
	// ReviewRound is the shortest time between two reviews of an account.
	ReviewRound = 90 * time.Second
	// MaxReviewTurn is the largest [ReviewPace.Turn].
	MaxReviewTurn = 16
	// A broker's rate limit is scarce if it allows a reading only every scarceInterval.
	scarceInterval = 30 * time.Second
	// crowdedInterval is the time between readings from which the accounts that share a rate limit crowd it.
	crowdedInterval = 20 * time.Second
)

// ReviewPace says in which rounds an account is reviewed for what did not come through Warder.
type ReviewPace struct {
	// Stride is the number of rounds between two reviews.
	Stride int
	// Turn is the number of rounds between two reviews that also read the costly lists: see [OrderListSpec.OpenInSymbol].
	Turn int
	// IsCrowded means that the list of transfers is a costly one too.
	IsCrowded bool
}

// ReviewPaceAmong returns the pace for a number of accounts at the broker. Reviews slow down with the readings, because both share the rate limit.
func (a *Spec) ReviewPaceAmong(accounts int) ReviewPace {
	own, shared := a.ReadingInterval(), a.ReadingIntervalAmong(accounts)
	switch {
	case shared >= 2*scarceInterval:
		return ReviewPace{Stride: 8, Turn: MaxReviewTurn}
	case own >= scarceInterval:
		return ReviewPace{Stride: 4, Turn: 8}
	}
	return ReviewPace{Stride: 1, Turn: min(max(2*accounts, 3), MaxReviewTurn), IsCrowded: shared > own && shared >= crowdedInterval}
}

// ListsEndedOrders reports whether a review can find an order that is no longer open.
func (a *Spec) ListsEndedOrders() bool {
	return slices.ContainsFunc(a.Orders, func(l OrderListSpec) bool { return len(l.History) > 0 })
}

// ListsOutflows reports whether a review can find any withdrawals or transfers.
func (a *Spec) ListsOutflows() bool {
	return len(a.Withdrawals) > 0 || slices.ContainsFunc(a.Equity, func(e EquitySpec) bool {
		return slices.ContainsFunc(e.Flows, func(f FlowSpec) bool { return f.HasOutflows() })
	})
}

// HasUndatedOutflows reports whether the exchange lists some withdrawals or transfers without their time.
func (a *Spec) HasUndatedOutflows() bool {
	isUndated := func(f FlowSpec) bool { return f.HasOutflows() && f.Time.Source == "" && f.Booked.Source == "" }
	return slices.ContainsFunc(a.Withdrawals, isUndated) || slices.ContainsFunc(a.Equity, func(e EquitySpec) bool { return slices.ContainsFunc(e.Flows, isUndated) })
}

// HasCostlyLists reports whether the open orders of all symbols cost much more of the rate limit than those of some.
func (a *Spec) HasCostlyLists() bool {
	return slices.ContainsFunc(a.Orders, func(l OrderListSpec) bool { return l.OpenInSymbol != nil })
}
