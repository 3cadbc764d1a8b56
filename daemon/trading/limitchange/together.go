package limitchange

import (
	"cmp"
	"slices"

	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/limitfield"
)

// A request meets the credential's limit and that of its bot. Most settings only refuse. This file compares those with which a limit gives
// something, also a new limit or one that only observes.

// together yields the limits that a request can meet, before and after the change.
func (c Change) together(yield func(was, is risk.Limits) bool) {
	isShared := c.After.Identity == identity.Principal{}
	var partners []risk.Limits
	for _, other := range c.Others {
		if isShared || other.Identity == (identity.Principal{}) {
			partners = append(partners, risk.Limits{other})
		}
	}
	if isShared || len(partners) == 0 {
		partners = append(partners, nil)
	}
	for _, partner := range partners {
		was := partner
		if !c.IsNew {
			was = append(risk.Limits{c.Before}, partner...)
		}
		if !yield(was, append(risk.Limits{c.After}, partner...)) {
			return
		}
	}
}

func (c Change) forSomeBot(isTrue func(was, is risk.Limits) bool) bool {
	for was, is := range c.together {
		if isTrue(was, is) {
			return true
		}
	}
	return false
}

func (r *report) compareTogether() {
	give := func(text string) {
		e := effect.Loosens("%s", text)
		e.Announced = !r.IsNew || len(r.Others) > 0 // the first limit of a credential is no news
		r.effects = append(r.effects, e)
	}
	if r.forSomeBot(opensSalesInDoubt) {
		give("sets sell-in-doubt, which lets a bot sell coins that may not be its own")
	}
	if r.forSomeBot(func(was, is risk.Limits) bool { return was.TimeWithoutQuorum() < is.TimeWithoutQuorum() }) {
		give("lets a node without quorum serve a bot for longer, although it may have missed a halt or a revocation")
	}
	if r.forSomeBot(raisesBids) {
		give("can raise what a market order may cost, which the market order margin sets")
	}
	if r.forSomeBot(r.forgetsOversale) {
		r.add(effect.Loosens("admits the entries of a bot that has sold more than its own coins").WhileTrading())
	}
}

func enforced(all risk.Limits) risk.Limits {
	return slices.DeleteFunc(slices.Clone(all), func(l *risk.Limit) bool { return l.Observe })
}

// doubt says how much a bot may sell of coins that may not be its own. The zero value allows nothing.
type doubt struct {
	position, turnover money.Amount // the turnover bounds it only where no position does
	trustsBalance      bool
}

func doubtUnder(all risk.Limits) (d doubt) {
	if deciding := enforced(all); len(deciding) > 0 {
		all = deciding
	}
	if !all.AllowDoubt() {
		return d
	}
	lower := func(a, b money.Amount) money.Amount { return money.Min(cmp.Or(a, b), cmp.Or(b, a)) }
	for _, l := range all {
		d.position, d.turnover = lower(d.position, l.MaxPosition), lower(d.turnover, l.Rates[risk.ValuePerDay])
	}
	if !d.position.IsZero() {
		d.turnover, d.trustsBalance = money.Amount{}, slices.ContainsFunc(all, func(l *risk.Limit) bool { return l.NoBorrowing })
	}
	return d
}

// opensSalesInDoubt reports whether sell-in-doubt begins to have an effect, or a further one. A higher bound has a sentence of its own.
func opensSalesInDoubt(was, is risk.Limits) bool {
	before, after := doubtUnder(was), doubtUnder(is)
	isOtherLimit := len(enforced(was)) == 0 && len(enforced(is)) > 0 && len(is) > 1
	return after != doubt{} && (before == doubt{} || isOtherLimit || before.position.IsZero() != after.position.IsZero() ||
		after.trustsBalance && !before.trustsBalance)
}

// raisesBids reports whether a market order may cost more above its value at the last price.
func raisesBids(was, is risk.Limits) bool {
	before, after := bidMargins(was), bidMargins(is)
	return slices.ContainsFunc(before, func(margin money.Amount) bool { return slices.ContainsFunc(after, margin.Less) })
}

// bidMargins returns each margin that can bound the cost of a market entry.
func bidMargins(all risk.Limits) (margins []money.Amount) {
	if margin := enforced(all).ValuingMargin(); !margin.IsZero() {
		return []money.Amount{margin}
	}
	for _, l := range enforced(all) {
		if l.BoundMarketEntries {
			margins = append(margins, l.MarketMargin())
		}
	}
	return margins
}

// forgetsOversale reports whether a bot has sold too much, and no limit will look for that.
func (c Change) forgetsOversale(was, is risk.Limits) bool {
	looks := func(all risk.Limits) bool {
		return all.AllowDoubt() || slices.ContainsFunc(all, func(l *risk.Limit) bool { return l.Has(limitfield.Reading) })
	}
	return c.Book != nil && looks(enforced(was)) && (!looks(enforced(is)) || !looks(is)) &&
		slices.ContainsFunc(c.Book.Questions(&book.Rules{}), func(q book.Question) bool { return q.Topic == book.Oversold })
}

// wasIdle reports whether the limit has only observed, and has not let a sale pass that a halt or a lost quorum would stop.
func (c Change) wasIdle() bool {
	return c.Before.Observe && !c.forSomeBot(func(was, is risk.Limits) bool {
		return len(enforced(was)) == 0 && doubtUnder(is) != doubt{}
	})
}
