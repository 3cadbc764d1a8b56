package book

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
	"warder/internal/remedy"
	"warder/internal/slicesx"
)

// Restore describes the purchases that a book from a backup may lack. Its lists are never changed in place.
type Restore struct {
	// From and Until enclose these purchases. Both are zero once the exchange's history must have shown them.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	Found []string  `json:"found,omitempty"` // the symbol and ID of each, so that the owner is asked once
	// Unassigned are the symbols of the purchases whose owner is unknown. Spot entries wait until an operator assigns coins in each.
	Unassigned []string `json:"unassigned,omitempty"`
	// Lacked is the time whose orders the latest restored backup has lacked. It outlasts From and Until, as an open stop does.
	Lacked period `json:"lacked,omitzero"`
}

type period struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
}

// SearchSinceBackup makes the next readings look for the purchases since the book's last reading. Call it for a book from a backup.
func (b *Book) SearchSinceBackup(now time.Time) {
	if b.Reading.Began.IsZero() {
		b.Restore.Lacked = period{now, now} // its beginning is unknown
		return
	}
	if b.Restore.From.IsZero() {
		b.Restore.From = b.Reading.Began.Add(-timing.Idle) // a node can have published a purchase after the backup
	}
	b.Restore.Until = now
	b.Restore.Lacked = period{b.Restore.From, now}
}

// errLacksResult halts a dedicated account. In a shared one, entries wait until the coins are assigned.
var errLacksResult = problem.Internal("the bots have traded since the restored backup, and the loss limits lack what they have lost there")

// findPurchasesSinceBackup notes the unknown purchases in a whole snapshot. In a dedicated account, the balances show their coins,
// but not their result.
func (b *Book) findPurchasesSinceBackup(s *Snapshot) {
	r := &b.Restore
	if r.From.IsZero() {
		return
	}
	hasOpenBid := false
	for _, o := range slices.Concat(s.Orders.openSpot(), s.SinceBackup) {
		name := o.Symbol + " " + o.ID
		if !b.lacksPurchase(&o) || slices.Contains(r.Found, name) {
			continue
		}
		if s.Rules.IsDedicated {
			r.Found, b.News.lacksResult = append(slices.Clip(r.Found), name), true
			continue
		}
		r.Unassigned = slicesx.AppendNew(slices.Clip(r.Unassigned), o.Symbol)
		if o.Ended {
			r.Found = append(slices.Clip(r.Found), name)
		} else { // no assignment can include what it will fill
			hasOpenBid = true
		}
	}
	if hasOpenBid || s.Began.Sub(r.Until) < s.Orders.Validity+s.Lag {
		return
	}
	if len(s.SinceBackup)+len(b.Coins) > 0 && r.Until.Sub(r.From) > timing.History {
		b.notify(s.Began, "the restored backup is older than the history of orders, so the bots may have coins that Warder does not count")
	}
	*r = Restore{Unassigned: r.Unassigned, Lacked: r.Lacked}
}

// lacksPurchase reports whether a listed order is a purchase between the backup and its restore that has bought coins, or still can.
func (b *Book) lacksPurchase(o *trade.ListedOrder) bool {
	if o.Side != Buy || (o.Ended && o.Filled.IsZero()) {
		return false
	}
	if o.Created.Before(b.Restore.From) || !o.Created.Before(b.Restore.Until) {
		return false
	}
	return !b.Knows(o.Symbol, o.ID)
}

// UnknownPurchases says for each selected symbol that Warder does not know which coins the bots have, and names the next step.
func (b *Book) UnknownPurchases(selects func(symbol string) bool) []error {
	return slicesx.Map(where(b.Restore.Unassigned, selects), b.unknownPurchase)
}

func (b *Book) unknownPurchase(name string) error {
	problem, advice := b.askForBuyer(name)
	return UnknownCoinsError{Owner: b.likelyBuyer(name), Symbol: name, Text: problem + ": " + advice}
}

func (b *Book) likelyBuyer(name string) identity.Principal {
	bots := where(b.Coins, func(c *coins) bool { return !c.isCommon() })
	if len(bots) == 0 { // as "warder bot add" names it
		return identity.Principal{Kind: identity.Workload, Namespace: b.Credential.Namespace, Name: b.Credential.Name}
	}
	return withFirst(bots, func(c *coins) bool { return IsSamePair(c.Symbol, name) })[0].Owner
}

// askForBuyer returns the problem and the remedy for a symbol of Restore.Unassigned.
func (b *Book) askForBuyer(name string) (problem, advice string) {
	return fmt.Sprintf("somebody has ordered %s since the restored backup, so spot entries wait; the loss limits lack that result", name),
		fmt.Sprintf(`run "%s" with what the bot has, and with --orders for its open orders; cancel a bid that is no bot's`,
			remedy.Assign(b.Credential.String(), b.likelyBuyer(name).String(), name, remedy.Quantity))
}
