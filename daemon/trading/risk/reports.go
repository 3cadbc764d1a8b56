package risk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/keystore/kv"
)

// Reports answers questions about limits and accounts together. It changes nothing.
type Reports struct {
	db       *kv.DB
	rules    *Rulebook
	accounts *Accounts
	clock    func() time.Time
}

// Drawdown is how far a credential's result is below its peak, and the enforced limit for that.
type Drawdown struct {
	Credential credential.Handle
	Now, Max   money.Amount
}

// Drawdowns returns the drawdowns that limits bound, as this node knows them, sorted by credential.
func (r *Reports) Drawdowns() (all []Drawdown) {
	for _, l := range r.rules.last().limits {
		if !l.MaxDrawdown.IsZero() && l.IsEnforced() {
			all = append(all, Drawdown{l.Credential, r.accounts.ledger.Book(l.Credential).Total.Drawdown(), l.MaxDrawdown})
		}
	}
	slices.SortFunc(all, func(a, b Drawdown) int { return cmp.Compare(a.Credential.String(), b.Credential.String()) })
	return all
}

// EquityExcess says that the equity of the last reading stops a bot's entries. It returns the zero value if it does not.
func (r *Reports) EquityExcess(of credential.Handle, who identity.Principal) (excess attention.Condition) {
	limits := r.rules.EnforcedLimits(of, who)
	for _, l := range limits {
		if excess.Problem == "" && !l.MaxEquity.IsZero() && !limits.AllowOnlySpot() {
			excess = l.equityExcess(r.accounts.ledger.Book(of).Reading.Collateral.Value)
		}
	}
	return excess
}

// Questions returns what the owners of all accounts must decide: the questions of the books, and each equity above 90 % of its limit.
func (r *Reports) Questions() map[credential.Handle][]book.Question {
	all := r.accounts.ledger.Questions()
	for _, l := range r.rules.last().limits {
		if l.MaxEquity.IsZero() || l.Observe {
			continue
		}
		held, q := r.accounts.ledger.Book(l.Credential).Reading.Collateral.Value, book.Question{Topic: book.HighEquity}
		state := "is near the limit of %s dollars for %s, above which entries in futures and margin stop"
		if l.MaxEquity.Less(held) {
			state = "is above the limit of %s dollars for %s, so entries in futures and margin stop, and open positions can lose all of it"
		}
		q.Problem = fmt.Sprintf("the equity "+state, l.MaxEquity, l.limitScope())
		q.Remedy = "move money out of the account, or raise --max-equity"
		if l.MaxEquity.Mul(money.Int(90)).Less(held.Mul(hundred)) {
			all[l.Credential] = append(all[l.Credential], q)
		}
	}
	return all
}

// BotsWithoutQuorum returns how many limits state a time without quorum, and the longest one. isKnown is false while the limits are
// unreadable.
func (r *Reports) BotsWithoutQuorum() (count int, longest time.Duration, isKnown bool) {
	current := r.rules.last()
	for _, l := range current.limits {
		if l.WithoutQuorum != 0 {
			count, longest = count+1, max(longest, l.WithoutQuorum)
		}
	}
	return count, longest, current.err == nil
}

// WarnOfUnreached returns a warning for each node that may go on passing exits, because it lacks the changes that this node has. It asks
// the members, unless the caller names the nodes.
func (r *Reports) WarnOfUnreached(ctx context.Context, nodes ...string) (warnings []string) {
	var longest time.Duration
	for _, t := range r.rules.TimesWithoutQuorum() {
		longest = max(longest, t)
	}
	if longest == 0 || r.rules.outage == nil {
		return nil
	}
	text := "node %s may not learn of this"
	if len(nodes) == 0 {
		text, nodes = "node %s was not reached", r.rules.outage.Unreached(ctx)
	}
	deadline := r.clock().Add(longest).UTC().Format(time.RFC3339)
	for _, node := range nodes {
		warnings = append(warnings, fmt.Sprintf(text+"; if it runs, it can pass the reads, cancellations and exits of bots until %s; "+
			"to end that, stop it, or run `warder halt --socket` as root there", node, deadline))
	}
	return warnings
}
