package ledger

import (
	"slices"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/secrets/credential"
)

const (
	// symbolsPerAccount is how many symbols cost about as much of a rate limit as the rest of a reading.
	symbolsPerAccount = 4
	// accountsPerPattern is how many accounts cost about as much as one whose readings list the orders of all symbols.
	accountsPerPattern = 4
	// loadLife is for how long after its last reading an account slows down the readings of others.
	loadLife = 5 * time.Minute
)

// load is what the readings of an account take from a rate limit that the node's accounts share.
type load struct {
	profile  string
	accounts int // an account with many symbols counts several times
	read     time.Time
}

// nextInterval notes that this node reads the account, and returns the time until its next reading.
func (b *book) nextInterval(profile *broker.Profile, needs *Needs) time.Duration {
	own, accounts := &load{profile.Name, 1 + max(0, len(needs.Filter.Symbols)-1)/symbolsPerAccount, b.cfg.Clock()}, 0
	if slices.ContainsFunc(needs.Filter.Symbols, symbol.IsPattern) {
		own.accounts = max(own.accounts, accountsPerPattern)
	}
	b.readingLoad.Store(own)
	for _, other := range b.allBooks() {
		if l := other.readingLoad.Load(); l != nil && l.profile == own.profile && own.read.Sub(l.read).Abs() < loadLife {
			accounts += l.accounts
		}
	}
	return profile.Account.ReadingIntervalAmong(accounts)
}

// Pace is the time between two readings of each part of an account, while its bots trade.
type Pace struct{ Orders, Balances, Flows, Modes time.Duration }

// Pace returns how often this node reads an account. Positions and the equity are read with the orders.
func (l *Ledger) Pace(of credential.Handle, profile *broker.Profile) Pace {
	interval := max(l.book(of).current().Reading.Interval, profile.Account.ReadingInterval())
	pace := Pace{Orders: interval, Balances: max(interval, balancesLife), Flows: slowInterval(interval), Modes: slowInterval(interval)}
	if interval <= cheapInterval {
		pace.Flows = interval
	}
	return pace
}

// slowInterval returns for how long readings rely on what rarely changes: the account's modes, and its deposits and withdrawals.
func slowInterval(readings time.Duration) time.Duration {
	return min(max(10*readings, time.Minute), 5*time.Minute)
}
