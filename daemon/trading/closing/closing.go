// Package closing cancels the orders of bots and closes their positions, without the bots. The profiles have the requests. Start at
// [Closer.Close].
//
// Closing is safe to repeat. An order for futures can only reduce a position, and one for a margin wallet cannot borrow. A sale in a shared
// account is stored in the ledger before it is sent, and gets only the bot's confirmed coins.
//
// An exit is a stop or a take-profit. Closing cancels one only if the market's rules allow the closing order, and the exit is in its way.
// From then on, [exits] follows it until the position is gone, the exit is back, or the owner is told. Each run stores a [plan], which the
// leader takes over if the node dies.
package closing

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/cluster"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/slicesx"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// Config configures a Closer. Every field is required.
type Config struct {
	DB       *kv.DB
	Controls *risk.Controls
	Open     func(context.Context, credential.Handle, gateway.Closer) (*gateway.ClosingAccount, error)
	// Node closes the positions that loss limits ask for, and Finisher those of abandoned plans. Both need IsLeader to report true.
	Node, Finisher gateway.Closer
	IsLeader       func() bool
	Report         func(LostStop) // must not block
	Clock          func() time.Time
	Logger         *slog.Logger
}

// Closer closes positions. It is safe for concurrent use.
type Closer struct {
	cfg  Config
	jobs chan func(context.Context) // for Run
	// turns has a lock for each credential, so that one run does not cancel what another has just placed.
	turns sync.Map
}

// maxJobs is how many jobs can wait for Run to start them.
const maxJobs = 256

// New returns a closer. Call [Closer.Run].
func New(cfg Config) *Closer {
	return &Closer{cfg: cfg, jobs: make(chan func(context.Context), maxJobs)}
}

// Request says what to close.
type Request struct {
	Credential credential.Handle
	// Scope selects the bot and the symbol. If it names both a credential and a symbol, the symbol need not be on the limits' lists.
	Scope  risk.Scope
	DryRun bool
	By     gateway.Closer

	haltedAt time.Time // of the halt under which the run acts
	// isRepeated means that the caller tries again by itself, as a loss limit does.
	isRepeated, isForLoss bool
}

// Outcome says what became of a position.
type Outcome int

// The outcomes.
const (
	Planned Outcome = iota + 1 // only in a dry run
	Closed
	Dust    // what is left is too little for an order
	Unknown // Warder cannot tell whether the position is closed
	Failed
	NotTheBots // the limits do not allow the symbol, so the position stays
)

// Item is a position, or a symbol with open orders.
type Item struct {
	Symbol string // as the broker writes it
	Kind   trade.MarketKind
	Side   string             // buy for a long position, sell for a short one; "" without a position
	Owner  identity.Principal // of spot coins
	// Qty is the size before closing, and Left the size afterwards. Orders of unknown outcome can have changed Left by InDoubt.
	Qty, Left, InDoubt money.Amount
	Orders             int // that were cancelled, or would be
	Outcome            Outcome
	Notes              []string // sentences for people
	isLate             bool     // the exchange does not show a fill yet
}

func (i *Item) notef(format string, args ...any) {
	i.Notes = slicesx.AppendNew(i.Notes, fmt.Sprintf(format, args...))
}

func (i *Item) failf(format string, args ...any) {
	i.Outcome = Failed
	i.notef(format, args...)
}

// Result says what became of one credential's positions.
type Result struct {
	Items []Item
	// Problems are the reasons for which Items may be incomplete.
	Problems []string
	// NotCovered names the kinds of orders and positions at the broker about which the result says nothing.
	NotCovered []string

	noHistory error // why the history cannot rule out a position that the exchange shows late

	heldFor time.Duration // see [gateway.ClosingAccount.HeldFor]
}

// IsComplete reports whether nothing but dust remains. After a dry run, it reports whether nothing is known to fail.
func (r *Result) IsComplete() bool {
	return len(r.Problems) == 0 && !slices.ContainsFunc(r.Items, func(i Item) bool { return i.Outcome == Unknown || i.Outcome == Failed })
}

func (r *Result) isLate() bool {
	return r.noHistory != nil || slices.ContainsFunc(r.Items, func(i Item) bool { return i.isLate })
}

// awaitsOrder reports whether a position only waits for the outcome of an order.
func (r *Result) awaitsOrder() bool {
	return slices.ContainsFunc(r.Items, func(i Item) bool { return i.Outcome == Unknown && i.Orders == 0 })
}

func (r *Result) problemf(format string, args ...any) {
	r.Problems = slicesx.AppendNew(r.Problems, fmt.Sprintf(format, args...))
}

// run is the work on one request.
type run struct {
	*Closer
	Request
	account *gateway.ClosingAccount
	limits  botLimits
	left    []book.LeftPosition // the selected bots' positions that have left their limits
	own     ownPlan
}

// Close cancels the selected orders and closes the selected positions. The caller must have halted their entries. When ctx ends, Close
// starts nothing new. But once it has cancelled a stop, it goes on until the position is closed or the stop is back.
func (c *Closer) Close(ctx context.Context, request Request) (result Result) {
	ctx, r := market.ForExit(cluster.UsingNow(ctx)), &run{Closer: c, Request: request}
	if !request.DryRun {
		end, err := c.takeTurn(ctx, request.Credential)
		if err != nil {
			return Result{Problems: []string{"the node is already closing positions of this credential"}}
		}
		defer end()
	}
	if err := r.openAccount(ctx); err != nil {
		c.cfg.Logger.ErrorContext(ctx, "cannot close positions", "credential", request.Credential, "error", err)
		return Result{Problems: []string{"the node cannot read the credential or its limits; its log has the cause"}}
	}
	profile := r.account.Profile
	if len(profile.Account.Closing.Orders) == 0 {
		return Result{Problems: []string{"Warder cannot close positions at " + profile.Title + "; close them there"}}
	}
	if !request.DryRun {
		defer r.begin(ctx)(&result)
	}
	var positions, coins Result
	var both sync.WaitGroup
	both.Go(func() { positions = r.closePositions(ctx) })
	both.Go(func() { coins = r.sellCoins(ctx) })
	both.Wait()
	c.cfg.Controls.Accounts.Ledger().NoteChange(request.Credential)
	result = positions
	result.Items, result.Problems = append(result.Items, coins.Items...), append(result.Problems, coins.Problems...)
	result.heldFor = r.account.HeldFor()
	r.noteUncovered(&result)
	return result
}

func (r *run) openAccount(ctx context.Context) (err error) {
	r.left = filter(r.cfg.Controls.Accounts.Ledger().LeftPositions(ctx, r.Credential), func(p book.LeftPosition) bool {
		return p.Owner == identity.Principal{} || p.Owner == cmp.Or(r.Scope.Identity, p.Owner)
	})
	if r.limits, err = r.cfg.Controls.Rules.LimitsOfBots(r.Credential, r.Scope.Identity); err == nil {
		r.account, err = r.cfg.Open(ctx, r.Credential, r.By)
	}
	return err
}

// start hands a job to Run, and reports whether there was room for it.
func (c *Closer) start(job func(context.Context)) bool {
	select {
	case c.jobs <- job:
		return true
	default:
		return false
	}
}

func (c *Closer) takeTurn(ctx context.Context, of credential.Handle) (end func(), err error) {
	stored, _ := c.turns.LoadOrStore(of, make(chan struct{}, 1))
	turn := stored.(chan struct{})
	if err := wait.Turn(ctx, turn); err != nil {
		return nil, err
	}
	return func() { <-turn }, nil
}

// selects reports whether a position or an order for futures or margin is to be closed.
func (r *run) selects(symbol string, kind trade.MarketKind) bool {
	if !r.Scope.HasSymbol(symbol) {
		return false
	}
	isNamed := r.Scope.Symbol != "" && !r.Scope.Credential.IsZero()
	isLeft := slices.ContainsFunc(r.left, func(p book.LeftPosition) bool { return p.Kind == kind && book.IsSamePair(p.Symbol, symbol) })
	return isNamed || isLeft || r.limits.allowSymbol(symbol, kind)
}

// symbols returns the symbols in which the bots can have positions, or nil if a bot may trade all.
func (r *run) symbols() []string {
	symbols := r.limits.symbols()
	if symbols == nil {
		return nil
	}
	return append(symbols, slicesx.Map(r.left, func(p book.LeftPosition) string { return p.Symbol })...)
}

// closesWallets reports whether the coins in margin wallets count as positions. They may be the owner's, so an operator must have named the market.
func (r *run) closesWallets() bool { return r.limits.nameMarket(trade.Margin) }

func (r *run) readsPositions(market string) bool {
	return r.account.ReadsPositions(market, r.closesWallets())
}

// noteUncovered names the markets in which the bots may have positions that Warder cannot see. That is a problem if a limit names a kind of
// market in which it sees none.
func (r *run) noteUncovered(result *Result) {
	p := r.account.Profile
	for _, kind := range trade.MarketKinds() {
		var unread []string
		isAnyRead := false
		for _, name := range slices.Sorted(maps.Keys(p.Markets)) {
			switch {
			case p.Markets[name].Kind != kind || !r.limits.allowMarket(kind):
			case r.readsPositions(name) || kind == trade.Spot && p.Account.FollowsMarket(name):
				isAnyRead = true
			default:
				unread = append(unread, name)
			}
		}
		if !isAnyRead && r.limits.nameMarket(kind) {
			result.problemf("Warder cannot close positions in the market %s at %s; close them there", kind, p.Title)
		} else if len(unread) > 0 {
			result.NotCovered = append(result.NotCovered, "positions in the markets "+strings.Join(unread, ", "))
		}
	}
	result.NotCovered = append(result.NotCovered, p.Account.NotCovered...)
}

// lastSteps is the time for the steps that follow the cancellation of a stop.
const lastSteps = 45 * time.Second

// detach returns a context for work that must end in order although the caller has gone.
func detach(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), lastSteps)
}

// pause waits before the next attempt, for longer after each one. It reports false if ctx has ended.
func pause(ctx context.Context, attempt int) bool {
	return sleep(ctx, wait.Backoff{First: 100 * time.Millisecond, Max: 2 * time.Second}.Delay(attempt))
}

func sleep(ctx context.Context, d time.Duration) bool { return wait.Sleep(ctx, d) == nil }

// isRefused reports whether the broker has certainly not placed an order.
func isRefused(s risk.Settlement) bool { return !s.IsSent || s.Rejected }

func positive(n money.Amount) money.Amount { return money.Max(money.Amount{}, n) }

// maxAtOnce is for how many positions closing sends requests at the same time.
const maxAtOnce = 8

// forEach calls do for several positions at a time, and waits for all.
func forEach[T any](all []T, do func(T)) {
	var calls errgroup.Group
	calls.SetLimit(maxAtOnce)
	for _, one := range all {
		calls.Go(func() error { do(one); return nil })
	}
	_ = calls.Wait() // no call fails
}

// filter returns the elements that keep selects, in a new slice.
func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}
