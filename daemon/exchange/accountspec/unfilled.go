package accountspec

import (
	"errors"

	"warder/daemon/exchange/syntax"
)

// UnfilledSpec says how Warder finds out what a spot order has left unfilled, at a broker whose orders it does not follow.
type UnfilledSpec struct {
	Market       string           `yaml:"market"`
	Order        orderExpressions `yaml:"order"`
	Lookup       Query            `yaml:"lookup"`
	Recent       *Query           `yaml:"recent"` // all orders of a symbol since a time, also the open ones
	CancelAnswer *placementSpec   `yaml:"cancel_answer"`

	list OrderListSpec
}

// CreditList is the name of [UnfilledSpec.List]. Stored orders on credit have it.
const CreditList = "(unfilled)"

// UnfilledList returns the name with which lookups select Unfilled, or "" if the profile lacks that.
func (a *Spec) UnfilledList() string {
	if a.Unfilled == nil {
		return ""
	}
	return CreditList
}

// FollowedLists returns the names of the lists in which Warder can look up an order.
func (a *Spec) FollowedLists() (names []string) {
	for i := range a.Orders {
		if len(a.Orders[i].Lookup) > 0 {
			names = append(names, a.Orders[i].Name)
		}
	}
	return names
}

// List returns the requests as a list that has only lookups. Spec.Orders lacks it.
func (s *UnfilledSpec) List() *OrderListSpec { return &s.list }

func (s *UnfilledSpec) compile(sc *accountScope) error {
	if s.Order.ID.Source == "" || s.Order.Filled.Source == "" || s.Order.Ended.Source == "" || sc.profile.Account.FollowsSpot() {
		return errors.New("order needs id, filled and ended, and no list of orders may have a lookup")
	}
	errs := []error{sc.profile.checkMarketNames(s.Market), syntax.Within("order", s.Order.compile(sc))}
	s.list = OrderListSpec{
		Name: CreditList, Market: s.Market, Lookup: []Query{s.Lookup}, Recent: s.Recent, CancelAnswer: s.CancelAnswer, profile: sc.profile,
	}
	compile := func(name string, q *Query, expects answerShape, placeholders ...string) {
		errs = append(errs, syntax.Within(name, q.compile(sc, expects, placeholders...), q.Order.compile(sc)))
		q.Order.inherit(&s.Order)
	}
	compile("lookup", &s.list.Lookup[0], listOrObject, "symbol", "id")
	if s.Recent != nil {
		compile("recent", s.Recent, listOfRows, "symbol", "since_ms", "since_s", "since_iso")
	}
	if s.CancelAnswer != nil {
		errs = append(errs, syntax.Within("cancel_answer", s.CancelAnswer.compile(sc, &s.Order)))
	}
	return errors.Join(errs...)
}
