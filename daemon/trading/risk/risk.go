package risk

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"warder/daemon/core/audit"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/ledger"
	"warder/keystore/kv"
)

// Errors of this package. Errors of the replicated store are returned too.
var (
	ErrHalted   = problem.Public(problem.TradingHalted, "trading is halted")
	ErrLimit    = problem.Public(problem.LimitExceeded, "the order exceeds a trading limit", problem.Fallback)
	ErrInvalid  = problem.Public(problem.InvalidArgument, "invalid halt or limit")
	ErrNotFound = problem.Public(problem.NotFound, "no such halt or limit")
	ErrExists   = problem.Public(problem.AlreadyExists, "the halt exists already")
	ErrTooMany  = problem.Public(problem.LimitReached, "too many halts or limits")
	ErrClock    = problem.Public(problem.Stale, "this node's clock is not exact enough for a trading limit")
)

const (
	haltPrefix  = "trading-halt"
	limitPrefix = "trading-limit"
)

// Config configures Controls.
type Config struct {
	DB *kv.DB
	// Current returns an error if this node may have missed a change. Orders are then refused, except as Outage allows.
	Current func() error
	Outage  *outage.State // may be nil
	// CheckClock returns an error if this node's own clock is wrong. Entries and transfers are then refused. It may be nil.
	CheckClock func() error
	// ClockOffset returns how far this node's clock is ahead of the other nodes' clocks.
	ClockOffset func() time.Duration
	Market      Market
	// FetchWithKey reads prices that a broker shows only to callers with a key. made is when the broker made the answer.
	FetchWithKey func(ctx context.Context, of credential.Handle, url string) (body []byte, made time.Time, err error)
	// OpenAccount returns a reader of a credential's account, and the profile of its broker.
	OpenAccount func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error)
	// Keys tells which account a key belongs to. If it is nil, a new key counts as one of the same account.
	Keys ledger.Keys
	// CheckTimers returns an error if a credential's account cannot have the cancel-all timers.
	CheckTimers func(context.Context, credential.Handle, []accountspec.Timer) error
	// IsLeader reports whether this node reads the accounts on which no bot trades at present.
	IsLeader func() bool
	// Log, if set, is the audit log in which the caller records the results of [Summarize].
	Log     *audit.Log
	Watcher Watcher // may be nil
	Node    string  // this node's name
	Clock   func() time.Time
	Logger  *slog.Logger
}

// Controls enforces the cluster's trading halts and limits on one node. Each part uses only those above it, and is safe for concurrent use.
type Controls struct {
	Rules     *Rulebook
	Halts     *HaltStore
	Accounts  *Accounts
	Quotas    *Quotas
	Limits    *LimitStore
	Reports   *Reports
	Admission *Admitter
}

// New returns the controls that are stored in the database. Call [Controls.Run].
func New(cfg Config) *Controls {
	local := &localHalts{}
	local.all, local.err = outage.Load[Halt](cfg.Outage, localHaltsName)
	resting := &restingOrders{byCredential: map[credential.Handle]*restingAccount{}}

	c := &Controls{}
	c.Rules = newRulebook(&cfg, local, c.adopt)
	c.Halts = &HaltStore{db: cfg.DB, rules: c.Rules, node: cfg.Node, clock: cfg.Clock, logger: cfg.Logger, local: local}
	c.Accounts = newAccounts(&cfg, c.Rules, c.Halts, resting)
	c.Quotas = newQuotas(&cfg, c.Rules, c.Accounts, resting)
	c.Limits = &LimitStore{db: cfg.DB, rules: c.Rules, accounts: c.Accounts, quotas: c.Quotas, checkTimers: cfg.CheckTimers}
	c.Reports = &Reports{db: cfg.DB, rules: c.Rules, accounts: c.Accounts, clock: cfg.Clock}
	c.Admission = &Admitter{
		rules: c.Rules, accounts: c.Accounts, quotas: c.Quotas,
		watcher: cfg.Watcher, checkClock: cfg.CheckClock, clock: cfg.Clock, logger: cfg.Logger,
	}
	return c
}

// adopt makes the parts follow a new copy of the rules.
func (c *Controls) adopt(next *rules) {
	for of := range next.needs {
		c.Accounts.ledger.Watch(of)
	}
	c.Quotas.forgetExcept(next.limits)
}

// Run runs the jobs of all parts. When ctx ends, it gives back this node's reserved quota and returns ctx's error.
func (c *Controls) Run(ctx context.Context) error {
	var jobs sync.WaitGroup
	jobs.Go(func() { c.Rules.run(ctx) })
	jobs.Go(func() { c.Halts.replicateLocalHalts(ctx) })
	jobs.Go(func() { _ = c.Accounts.ledger.Run(ctx) }) // it returns only ctx's error
	jobs.Go(func() { c.Accounts.publishTraded(ctx) })
	jobs.Go(func() { c.Admission.watchStops(ctx) })
	jobs.Go(func() { c.Quotas.runRefills(ctx) })
	jobs.Go(func() { c.Quotas.runRefunds(ctx) })
	jobs.Go(func() { c.Quotas.awaitCrashedQuota(ctx) })
	jobs.Go(func() { c.Quotas.cancels.run(ctx, c.Quotas.clock) })
	jobs.Wait()
	return ctx.Err()
}
