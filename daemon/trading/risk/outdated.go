package risk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/remedy"
	"warder/internal/version"
	"warder/keystore/kv"
)

// This file finds the limits with which release 0.9.0 guessed at fills, and writes the step that ends that.

// Outdated returns a condition for each limit that has credit, or the turnover of one budget a day. isShown filters them by credential.
func (s *LimitStore) Outdated(
	ctx context.Context, profileIn func(*kv.Tx, credential.Handle) (*broker.Profile, error),
	isShown func(context.Context, credential.Handle) bool,
) (found []attention.Condition, err error) {
	err = s.db.View(ctx, func(tx *kv.Tx) error {
		canChange, err := upgrade.Enabled(tx, version.Release0100)
		if err != nil {
			return err
		}
		for _, l := range s.rules.last().limits {
			if !l.SellInDoubt && !l.hasDailyBudget() {
				continue
			}
			p, err := profileIn(tx, l.Credential)
			if err != nil { // a limit outlives its credential
				continue
			}
			shared := s.rules.last().limits[limitScope{credential: l.Credential}]
			if !l.isOutdated(p, shared) {
				continue
			}
			account, err := ledger.BookIn(tx, l.Credential)
			if err != nil && !errors.Is(err, kv.ErrNotFound) {
				return err
			}
			c := l.outdatedCondition(p, shared, account)
			if !canChange {
				c.Remedy = "upgrade all nodes, and run `warder upgrade finish`; then, " + c.Remedy
			}
			c.IsShownTo = func(ctx context.Context) bool { return isShown(ctx, l.Credential) }
			found = append(found, c)
		}
		return nil
	})
	slices.SortFunc(found, func(a, b attention.Condition) int { return strings.Compare(a.Subject, b.Subject) })
	return found, err
}

// hasDailyBudget reports whether the limit has the amounts that "warder bot add" derived where it could set no position limit.
func (l *Limit) hasDailyBudget() bool {
	if l.limitsPositions() || !l.CountFills {
		return false
	}
	return !l.MaxValue.IsZero() && l.MaxValue == l.Rates[ValuePerDay]
}

// isOutdated reports whether the limit needs the step. shared is the credential's limit, or nil.
func (l *Limit) isOutdated(p *broker.Profile, shared *Limit) bool {
	return p.SupportsTrading() && (l.hasDailyBudget() || l.hasCredit(p, shared))
}

// outdatedCondition names the step. shared and account can be nil.
func (l *Limit) outdatedCondition(p *broker.Profile, shared *Limit, account *book.Book) attention.Condition {
	c := attention.Condition{
		Kind: attention.LimitOutdated, Subject: l.limitScope().String(), Namespace: l.Credential.Namespace,
		Title:   fmt.Sprintf("the limit of %s needs a step", l.Credential),
		Problem: fmt.Sprintf("the limit of %s is from before 0.10.0, and can refuse ordinary orders at %s", l.limitScope(), p.Title),
	}
	isDedicated := shared != nil && shared.Dedicated
	switch {
	case !l.canCountCoins(p):
		c.Remedy = "if its bots may use the whole account, run `" + strings.Join(l.dedicatingCommands(p, isDedicated), "`, and `") + "`"
	case isDedicated || account == nil:
		c.Remedy = "run `" + l.countingCommand() + "`"
	default:
		c.Remedy = l.assigningSteps(account) + "run `" + l.countingCommand() + "`"
	}
	return c
}

// canCountCoins reports whether a position limit can cover all that the limit's bots trade. Release 0.9.0 stored no markets for most of
// these limits, but gave only spot bots SellInDoubt.
func (l *Limit) canCountCoins(p *broker.Profile) bool {
	if !l.SellInDoubt || !slices.Contains(PositionMarkets(p), trade.Spot) {
		return false
	}
	isContract := func(name string) bool { return symbol.ParseEntry(name).IsContract }
	return !slices.ContainsFunc(l.Symbols, isContract) && (len(l.Markets) == 0 || Limits{l}.AllowOnlySpot())
}

func (l *Limit) dedicatingCommands(p *broker.Profile, isDedicated bool) (commands []string) {
	var flags []string
	switch {
	case isDedicated:
	case l.Identity == identity.Principal{}:
		flags = append(flags, "--dedicated-account")
	default:
		commands = append(commands, l.DedicateCommand())
	}
	if isCountedSince0100(p) && len(l.Markets) == 0 { // spot alone would need a position limit
		flags = append(flags, "--markets spot,futures")
	}
	flags = append(flags, "--value-per-day none --max-order-value none --sell-in-doubt=false --count-fills=false")
	if l.hasLowestPrices() {
		flags = append(flags, "--lowest-price none")
	}
	return append(commands, l.SetCommand()+" "+strings.Join(flags, " "))
}

// countingCommand gives the limit the amounts that "warder bot add" now derives from its budget.
func (l *Limit) countingCommand() string {
	command := l.SetCommand() + " --max-position AMOUNT"
	if budget := stricter(l.MaxValue, l.Rates[ValuePerDay]); !budget.IsZero() {
		order, turnover := AmountsFor(budget)
		command = fmt.Sprintf("%s --max-position %s --max-order-value %s --value-per-day %s",
			l.SetCommand(), budget, order, money.Max(turnover, l.Rates[ValuePerDay]))
	}
	if len(l.Markets) == 0 {
		command += " --markets spot"
	}
	if l.hasLowestPrices() {
		command += " --lowest-price none"
	}
	return command
}

// assigningSteps turns the credit of the limit's bots into coins. It comes first, because credit does not count under a position limit.
func (l *Limit) assigningSteps(account *book.Book) (steps string) {
	for _, at := range account.CreditHolders() {
		if l.Identity != (identity.Principal{}) && l.Identity != at.Owner {
			continue
		}
		steps += fmt.Sprintf("run `%s` with the coins that the bot holds; then ",
			remedy.Assign(l.Credential.String(), at.Owner.String(), at.Symbol, remedy.Quantity))
	}
	return steps
}

// CheckCoinsAreAssigned refuses a limit that begins to count coins while its bots hold some on credit, because these would lose their exit.
// previous is the limit that it replaces, or the zero value.
func (s *LimitStore) CheckCoinsAreAssigned(ctx context.Context, l, previous *Limit, others Limits) error {
	beginsToCount := l.needsReading() && !previous.needsReading()
	if !beginsToCount || slices.Concat(others, Limits{l}).AreDedicated() {
		return nil
	}
	account, err := kvwrite.View(ctx, s.db, func(tx *kv.Tx) (*book.Book, error) { return ledger.BookIn(tx, l.Credential) })
	if errors.Is(err, kv.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if steps := l.assigningSteps(account); steps != "" {
		return invalid("a bot could not sell what it has ordered while Warder saw no fills; first %srepeat this command", steps)
	}
	if previous.hasDailyBudget() {
		return l.checkAssignedValue(account)
	}
	return nil
}

// checkAssignedValue refuses a first position limit if its bots have got more than twice that. Their quantity is then probably mistyped,
// and they could sell the owner's coins.
func (l *Limit) checkAssignedValue(account *book.Book) error {
	held := account.Used(book.Bound{Covers: func(at book.Slot) bool {
		return at.Owner != identity.Principal{} && cmp.Or(l.Identity, at.Owner) == at.Owner
	}})
	if l.MaxPosition.IsZero() || !l.MaxPosition.Add(l.MaxPosition).Less(held) {
		return nil
	}
	return invalid("the assigned coins and bids are worth %s, more than twice --max-position; "+
		"correct the quantity with `warder limit assign %s`, or choose a higher limit", held.Round(2, money.Up), l.Credential)
}

// AmountsFor returns the largest order and the daily turnover that suit a position limit. A market order can cost more than its value.
func AmountsFor(position money.Amount) (order, turnover money.Amount) {
	return position.Add(position.Div(money.Int(10), money.Down)), position.Mul(money.Int(20))
}

// CheckFormat refuses a limit under which a node of release 0.9.0 would refuse exits, while the cluster can have such a node.
// previous is the limit that it replaces, or the zero value.
func (s *LimitStore) CheckFormat(ctx context.Context, l, previous *Limit, p *broker.Profile) error {
	what := l.newIn0100(p)
	if what == "" || what == previous.newIn0100(p) {
		return nil
	}
	return s.db.View(ctx, func(tx *kv.Tx) error { return upgrade.Require(tx, version.Release0100, what+" at "+p.Title) })
}

// newIn0100 names a setting that release 0.9.0 does not support at a broker, or returns "".
func (l *Limit) newIn0100(p *broker.Profile) string {
	switch {
	case isCountedSince0100(p) && l.needsReading():
		return "a limit on positions or losses"
	case isCountedSince0100(p) && !l.Rates[OpenExposure].IsZero():
		return "--open-exposure"
	case Limits{l}.AreGuarded() && !p.SpotNeedsCoins, l.Dedicated && isCountedSince0100(p):
		return "--dedicated-account"
	case len(l.Markets) > 0 && !p.Supports(broker.ControlMarkets):
		return "--markets"
	}
	return ""
}
