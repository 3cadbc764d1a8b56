package book

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/trading/risk/timing"
	"warder/internal/remedy"
	"warder/internal/slicesx"
)

const maxNotices = 20

// notice tells the owner for a day of something that has happened in the account without the bots.
type notice struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
	// Missing is the asset that the balance lacks, if the notice is about that.
	Missing string `json:"missing,omitempty"`
}

// notify adds a notice, unless the book has it.
func (b *Book) notify(now time.Time, format string, args ...any) {
	b.addNotice(notice{At: now, Text: fmt.Sprintf(format, args...)})
}

func (b *Book) addNotice(added notice) {
	b.Notices = slices.DeleteFunc(b.Notices, func(n notice) bool { return added.At.Sub(n.At) > timing.Day })
	if !slices.ContainsFunc(b.Notices, func(n notice) bool { return n.Text == added.Text }) {
		b.Notices = append(b.Notices[max(0, len(b.Notices)+1-maxNotices):], added)
		b.News.Notices = append(b.News.Notices, added.Text)
	}
}

// Topic says what a [Question] is about.
type Topic int

// The topics.
const (
	Oversold   Topic = iota // a bot has sold more than its coins, so its entries are refused
	InDoubt                 // Warder cannot find out which coins a bot has
	LostBudget              // the bots have lost their budget, and no drawdown stops them
	HighEquity              // the equity is near its limit, or above it
)

// Question is a state of the account that only its owner can end. Its Problem stays the same while the state does.
type Question struct {
	attention.Condition
	Topic  Topic
	Owner  identity.Principal // zero for all bots
	Symbol string             // set if the topic is Oversold
}

// UnknownCoinsError means that an operator must assign a bot's coins of a symbol.
type UnknownCoinsError struct {
	Owner        identity.Principal
	Symbol, Text string
}

func (e UnknownCoinsError) Error() string { return e.Text }

// Questions returns what the owner must decide.
func (b *Book) Questions(r *Rules) (all []Question) {
	ask := func(topic Topic, owner identity.Principal, advice, format string, args ...any) {
		all = append(all, Question{Condition: attention.New(advice, format, args...), Topic: topic, Owner: owner})
	}
	for _, c := range b.Coins {
		switch {
		case !c.Oversold.IsZero():
			ask(Oversold, c.Owner, b.askForCoins(c, remedy.Quantity), "%s has sold %s more of %s than its confirmed coins, so its entries are refused", c.Owner, c.Oversold, c.Symbol)
			all[len(all)-1].Symbol = c.Symbol
		case !c.Doubted.IsZero():
			ask(InDoubt, c.Owner, b.askForCoins(c, remedy.Quantity), "an order that Warder does not know may have sold the coins of %s in %s, so a further sale may take yours", c.Owner, c.Symbol)
		case r.Dust.Less(c.Unconfirmed):
			ask(InDoubt, c.Owner, b.askForCoins(c, remedy.Quantity), "Warder cannot find out how an order of %s for %s has ended, so it counts as a position", c.Owner, c.Symbol)
		}
	}
	for _, name := range b.Restore.Unassigned {
		problem, advice := b.askForBuyer(name)
		ask(InDoubt, identity.Principal{}, advice, "%s", problem)
	}
	if r.MaxDrawdown.IsZero() && !r.Budget.IsZero() && !b.Total.Drawdown().Less(r.Budget) {
		ask(LostBudget, identity.Principal{}, fmt.Sprintf(`to stop them, run "%s"`, remedy.SetLimit(b.Credential.String(), "", "--max-drawdown", r.Budget.String())),
			"the bots have lost their budget of %s since their peak, and no drawdown stops them", r.Budget)
	}
	return all
}

func (b *Book) askForCoins(c *coins, quantity string) string {
	return fmt.Sprintf(`check the account, and run "%s" with what the bot still has`, remedy.Assign(b.Credential.String(), c.Owner.String(), c.Symbol, quantity))
}

// Messages returns what stops entries, the questions, and then the recent notices.
func (b *Book) Messages(r *Rules, now time.Time) (texts []string) {
	var stopping []string
	for _, c := range where(b.Coins, func(c *coins) bool { return c.Stopped != "" }) {
		texts, stopping = append(texts, b.describeStop(c)), append(stopping, c.Stopped)
	}
	texts = append(texts, slicesx.Map(b.Questions(r), Question.Warning)...)
	for _, n := range where(b.Notices, func(n notice) bool { return now.Sub(n.At) <= timing.Day && !slices.Contains(stopping, n.Text) }) {
		texts = append(texts, n.At.UTC().Format(time.RFC3339)+": "+n.Text)
	}
	return texts
}

func (b *Book) describeStop(c *coins) string {
	return fmt.Sprintf("%s, so entries in %s are refused: %s", c.Stopped, c.Symbol, b.askForCoins(c, c.Qty.String()))
}

// Stopped says why entries in a spot symbol are refused, or returns nil.
func (b *Book) Stopped(name string) error {
	if c := slicesx.First(b.Coins, func(c *coins) bool { return c.Stopped != "" && IsSamePair(c.Symbol, name) }); c != nil {
		return UnknownCoinsError{Owner: c.Owner, Symbol: c.Symbol, Text: b.describeStop(c)}
	}
	if len(b.Restore.Unassigned) > 0 {
		return b.unknownPurchase(b.Restore.Unassigned[0])
	}
	return nil
}

// MissingCoins is a notice about cash, or coins of the bots, that the balance lacks.
type MissingCoins struct {
	At          time.Time // in UTC
	Asset, Text string
}

// MissingCoins returns these notices.
func (b *Book) MissingCoins() (all []MissingCoins) {
	for _, n := range b.Notices {
		if n.Missing != "" {
			all = append(all, MissingCoins{n.At.UTC(), n.Missing, n.Text})
		}
	}
	return all
}
