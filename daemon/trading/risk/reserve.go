package risk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

// Admitter decides whether a request may be sent to its exchange, and counts it.
type Admitter struct {
	rules      *Rulebook
	accounts   *Accounts
	quotas     *Quotas
	watcher    Watcher      // may be nil
	checkClock func() error // may be nil
	clock      func() time.Time
	logger     *slog.Logger
}

// Request describes a request to a broker. The caller must have checked the policies.
type Request struct {
	Principal  identity.Principal // who sent it
	Credential credential.Handle
	Profile    *broker.Profile // of the credential
	Class      broker.Class
	Effect     trade.Effect       // from [broker.Call.Effect]
	Orders     []trade.OrderFacts // from [broker.Call.Orders]
	Scope      broker.Scope       // from [broker.Call.Scope]
	SetsTimer  bool               // from [broker.Call.SetsTimer]
	Restates   bool               // from [broker.Call.CanRestate]: it amends one order that keeps its ID, and its quantity includes the fills
	IsOwn      bool               // the node has built it for an operator, so no limit restricts what it cancels
	// MentionedIDs is from [broker.Call.MentionedIDs].
	MentionedIDs []string
	// MayOmitPrices, if set, reports whether the policies would also permit the orders as market orders.
	MayOmitPrices func() bool
	// Gate, if set, is the last check of entries. The reservation calls giveBack, unless that is nil, if they are not placed.
	Gate func(ctx context.Context, r *Request, limits []*Limit, entries []trade.OrderFacts) (giveBack func(isSent bool), err error)
	// WithExitFlag, if set, returns the request with the broker's parameter for exits, if the policies permit that too. The caller must send
	// this form if [Reservation.NeedsExitFlag] says so. Orders must not be empty.
	WithExitFlag func() (Request, bool)
	// EntryRefusal, if set, refuses the request unless it passes with that flag. It needs WithExitFlag.
	EntryRefusal error
	Began        time.Time // set for the parts of a batch, which share their waits for prices
	// Arrived is when the node got the request, by [time.Now]. The zero value means now.
	Arrived time.Time
	Window  time.Duration // from [broker.LeasedCall.Window]

	hasExitFlag  bool
	closes       money.Amount      // what exits have left of listed
	listed       money.Amount      // see [formSearch.confirmedQty]
	whyFlagged   error             // its refusal as an entry
	tooLarge     *trade.OrderFacts // see [Accounts.findTooLarge]
	isReversal   bool              // see [reversedPosition]
	skipsReading bool              // as in [ledger.Terms]
	// bookAtArrival is set if the request may close a position.
	bookAtArrival *book.Book
	// isUrgent means that the request may be an exit, so it waits only briefly to pass as an entry.
	isUrgent bool
	// skipsObserving means that the limits that only observe do not apply.
	skipsObserving bool
}

// order is one order of a request. Its Effect is what Warder has proved, with the account's mode and the bot's own coins.
type order struct {
	trade.OrderFacts
	tickets      []*ledger.Ticket
	spent        []*spentQuota     // that count the order
	giveBack     func(isSent bool) // from Request.Gate, or nil
	recent       *recentExit       // or nil
	notOwn       *book.NotOwnError // why a spot sale does not reduce, or nil
	raise        *book.Raise       // set if it amends the bot's own bid, which keeps its ID
	closes       money.Amount      // as in Request
	counted      money.Amount      // the part of an amendment's value that the turnover has from the order's earlier versions
	lowestPrice  money.Amount      // see [admission.noteLowestPrice]
	isProvedSale bool              // it sells only what is the bot's
	// needsNoSymbol lets the order pass the symbols and markets of the limit that is being checked.
	needsNoSymbol bool
	lacksPrice    bool // it would be the amendment of an exit if it stated both the price and the trigger
}

// cancelledID returns the ID of the order that the broker cancels for this one, or "".
func (o *order) cancelledID() string {
	if o.GetsNewID {
		return o.AmendedID
	}
	return o.Replaces
}

// turnover returns what the order adds to a turnover that counts fills.
func (o *order) turnover() money.Amount { return o.Notional.Sub(o.counted) }

// orders returns a copy of the request's orders. If the broker's profile extracted none, it returns one order of which only the effect is known.
func (r *Request) orders() []order {
	orders := make([]order, max(1, len(r.Orders)))
	for i := range orders {
		if i < len(r.Orders) {
			orders[i].OrderFacts, orders[i].closes = r.Orders[i], r.closes
		}
		orders[i].Effect = cmp.Or(orders[i].Effect, r.Effect, trade.Increases)
		orders[i].ChangesAccountMode = orders[i].ChangesAccountMode || r.Scope == broker.ScopeAccount
	}
	return orders
}

// admission is the state of one request, from its checks until it is settled.
type admission struct {
	admitter *Admitter
	rules    *Rulebook
	accounts *Accounts
	quotas   *Quotas

	request Request
	orders  []order
	limits  []*Limit // that apply to the request
	spent   []*spentQuota
	counts  Counts

	observation Observation
}

func (d *Admitter) newAdmission(r Request) *admission {
	return &admission{admitter: d, rules: d.rules, accounts: d.accounts, quotas: d.quotas, request: r}
}

// Reservation is what a request has used of the limits. The zero value has used nothing.
type Reservation struct{ admission *admission }

// Join returns one reservation for parts of a batch that trade, in the order in which they are sent. Settle it in their place.
func Join(parts []Reservation) Reservation {
	all := *parts[0].admission
	for _, part := range parts[1:] {
		all.orders, all.spent = slices.Concat(all.orders, part.admission.orders), slices.Concat(all.spent, part.admission.spent)
		if all.request.tooLarge == nil {
			all.request.tooLarge, all.request.whyFlagged = part.admission.request.tooLarge, part.admission.request.whyFlagged
		}
		all.counts.Orders, all.request.hasExitFlag = int64(len(all.orders)), all.request.hasExitFlag || part.admission.request.hasExitFlag
	}
	return Reservation{&all}
}

// Reserve decides whether a request may be sent now, and counts it. Reads and cancellations pass, unless they set a dead-man
// switch's timer, stop something outside a limit, or cancel a stop under a full halt.
// A halt stops all others, and limits apply to those that trade. One refused order refuses the request, so ask for each
// part of a batch. The error wraps [ErrHalted] or [ErrLimit], or else the node cannot decide. Without an error, call [Reservation.Settle].
//
// Reserve can wait for the cluster, for a price, and for a reading of the account. Most orders wait for none of them.
func (d *Admitter) Reserve(ctx context.Context, r Request) (Reservation, error) {
	if err := d.rules.checkTimerRequest(ctx, &r); err != nil {
		return Reservation{}, err
	}
	ctx, r.Arrived = ledger.WithExitDeadline(ctx), cmp.Or(r.Arrived, time.Now())
	switch {
	case r.Class == broker.ClassRead:
		return Reservation{}, nil
	case r.Class == broker.ClassCancel || r.Effect == trade.Stops:
		return d.reserveStop(ctx, r)
	case slices.ContainsFunc(d.rules.last().limitsFor(&r), func(l *Limit) bool { return l.Observe }):
		return d.reserveObserving(ctx, r)
	}
	return d.reserveEntryOrExit(ctx, r)
}

func (d *Admitter) reserveStop(ctx context.Context, r Request) (Reservation, error) {
	a := d.newAdmission(r)
	a.limits, a.counts.Cancels = d.rules.last().limitsFor(&r), int64(max(1, len(r.Orders)))
	if r.IsOwn {
		d.accounts.Reader(r.Credential).ForgetStops("") // the operator's command reports what becomes of them
		return Reservation{a}, nil
	}
	if err := d.checkKeepsStops(ctx, &r); err != nil {
		return Reservation{}, err
	}
	if len(a.limits) == 0 {
		return Reservation{a}, nil
	}
	stopped, what := r.Orders, "cancel orders"
	if r.Scope == broker.ScopeStrategy {
		stopped, what = d.accounts.Reader(r.Credential).Strategies(ctx, r.Orders), "stop a strategy"
	}
	for _, o := range stopped {
		for _, l := range a.limits {
			if err := d.checkStop(ctx, &r, l, o); err != nil && l.IsEnforced() {
				return Reservation{}, err
			} else if err != nil {
				a.observation.WouldRefuse = "it would " + what + " that the limit does not cover"
			}
		}
	}
	return Reservation{a}, nil
}

func (d *Admitter) reserve(ctx context.Context, r Request) (Reservation, error) {
	for {
		a := d.newAdmission(r)
		a.orders = r.orders()
		err := a.admit(ctx)
		if err == nil {
			err = a.checkOwnClock()
		}
		if err == nil {
			err = a.checkNotOvertaken()
		}
		if err == nil {
			d.accounts.exits.note(a)
			return Reservation{a}, nil
		}
		if a.settle(time.Time{}, Settlement{}); !errors.Is(err, errLimitChanged) {
			return Reservation{}, a.explainRefusal(err)
		}
	}
}

func (a *admission) admit(ctx context.Context) error {
	current, err := a.rules.forSender(ctx, a.request.Credential, a.request.Principal)
	if err != nil {
		return err
	}
	if a.request.Class != broker.ClassTrade {
		if err := current.checkHalts(&a.request, a.orders); err != nil {
			return err
		}
		return current.checkLoan(&a.request)
	}
	a.limits, a.counts.Orders = current.limitsFor(&a.request), int64(len(a.orders))
	if len(a.limits) > 0 || current.stale != nil || a.isThrottled() || slices.ContainsFunc(current.halts, func(h Halt) bool { return h.concerns(&a.request) }) {
		if err := a.proveEffects(ctx, current); err != nil {
			return err
		}
		if err := current.checkHalts(&a.request, a.orders); err != nil {
			return err
		}
		if err := a.checkThrottle(); err != nil {
			return err
		}
		if err := a.applyLimits(ctx, current); err != nil {
			return err
		}
		if err := a.checkHalts(ctx); err != nil { // trading may have been halted while the request waited
			return err
		}
	}
	a.followSpotOrders()
	return nil
}

// CheckTestOrder returns an error if a halt of the sender or of a bot stops the bot's test order. No limit counts that order: it must not
// take a part of what the running bot may use.
func (d *Admitter) CheckTestOrder(ctx context.Context, r Request, bot identity.Principal) error {
	current, err := d.rules.current(ctx)
	if err != nil {
		return err
	}
	ofBot := r
	ofBot.Principal = bot
	if err := current.checkHalts(&r, r.orders()); err != nil {
		return err
	}
	return current.checkHalts(&ofBot, r.orders())
}

// checkLoan refuses a transfer that borrows, if a limit forbids borrowing. No other part of a limit applies to transfers.
func (s *rules) checkLoan(r *Request) error {
	for _, l := range s.limitsFor(r) {
		if l.NoBorrowing && slices.ContainsFunc(r.Orders, func(o trade.OrderFacts) bool { return o.Borrows }) {
			return l.exceededError("borrowing is not allowed")
		}
	}
	return nil
}

// applyLimits checks the orders, and counts them. The checks that cost least come first.
func (a *admission) applyLimits(ctx context.Context, current *rules) error {
	if len(a.limits) == 0 {
		return nil
	}
	now := a.admitter.clock()
	entries, err := a.checkOrders(ctx, now)
	if err != nil {
		return err
	}
	for _, l := range a.limits {
		if err := a.quotas.exits.count(l, len(a.orders)-len(entries), a.request.Principal, now); err != nil {
			return err
		}
	}
	if len(entries) == 0 {
		return nil
	}
	inTime, cancel := a.request.whileValid(ctx, timing.Sending)
	defer cancel()
	err = a.countEntries(inTime, current, entries, now)
	if err != nil && errors.Is(context.Cause(inTime), errExpiring) {
		return PassingError{errExpiring}
	}
	return err
}

// checkOrders applies the parts of the limits that do not depend on other orders, and returns the entries. It counts nothing.
func (a *admission) checkOrders(ctx context.Context, now time.Time) (entries []trade.OrderFacts, err error) {
	for i := range a.orders {
		o := &a.orders[i]
		a.dropUncheckablePrices(o)
		for _, l := range a.limits {
			o.needsNoSymbol = a.amendsByID(l, o) || a.closesLeftPosition(ctx, l, o)
			if err := l.checkOrder(o, a.request.Profile, now); err != nil {
				return nil, err
			}
		}
	}
	return a.checkPricesAndValues(ctx)
}

// whileValid returns a context that ends some time before the exchange would refuse the request's timestamp.
func (r *Request) whileValid(ctx context.Context, margin time.Duration) (context.Context, context.CancelFunc) {
	if r.Window == 0 {
		return ctx, func() {}
	}
	return context.WithDeadlineCause(ctx, r.Arrived.Add(max(r.Window, timing.ShortestWindow)-margin), errExpiring)
}

// countEntries applies the parts of the limits that only concern entries. They can wait for the exchange and the cluster.
func (a *admission) countEntries(ctx context.Context, current *rules, entries []trade.OrderFacts, now time.Time) (err error) {
	needs := current.needs[a.request.Credential]
	for _, l := range a.limits {
		if err := a.checkAllowsEntries(ctx, l, needs, now); err != nil {
			return err
		}
	}
	if err := a.accounts.ledger.MergeLocalSales(ctx, a.request.Credential); err != nil {
		return err
	}
	if err := a.enterPositions(ctx, needs); err != nil {
		return err
	}
	a.creditPurchases(ctx)
	a.orders[0].counted = money.Max(a.orders[0].counted, a.quotas.resting.overlap(&a.request, &a.orders[0]))
	a.spent, err = a.quotas.spendQuota(ctx, a.limits, entries, a.orders[0].counted)
	var giveBack func(bool)
	if err == nil && a.request.Gate != nil {
		giveBack, err = a.request.Gate(ctx, &a.request, a.limits, entries)
	}
	for i := range a.orders {
		a.orders[i].spent, a.orders[i].giveBack = a.spent, giveBack
	}
	if err != nil || a.orders[0].raise == nil {
		return err
	}
	return a.storeRaise(ctx, &a.orders[0])
}

// checkAllowsEntries returns an error if a limit refuses the request's entries whatever their value.
func (a *admission) checkAllowsEntries(ctx context.Context, l *Limit, needs *snapshot.Needs, now time.Time) error {
	if err := a.quotas.checkClock(l); err != nil {
		return err
	}
	if err := a.quotas.cancels.check(ctx, l, now); err != nil {
		return err
	}
	if err := a.checkExitsExist(ctx, l); err != nil {
		return err
	}
	return a.checkEquity(ctx, l, needs)
}

func (a *admission) checkHalts(ctx context.Context) error {
	current, err := a.rules.forSender(ctx, a.request.Credential, a.request.Principal)
	if err != nil {
		return err
	}
	return current.checkHalts(&a.request, a.orders)
}

func (s *rules) checkHalts(r *Request, orders []order) error {
	for i := range s.halts {
		if err := s.halts[i].check(r, orders); err != nil {
			return err
		}
	}
	return s.checkStale(r, orders)
}

// Recheck returns an error if trading was halted after the reservation, or if an exit has overtaken a reversal.
// Call it after the request has waited.
func (r Reservation) Recheck(ctx context.Context) error {
	if r.admission == nil {
		return nil
	}
	if len(r.admission.orders) == 0 {
		return r.admission.rules.checkTimerRequest(ctx, &r.admission.request)
	}
	if err := r.admission.checkNotOvertaken(); err != nil {
		return err
	}
	return r.admission.checkHalts(ctx)
}

// IsInDoubt reports whether the request sells coins that the bot does not have for certain.
func (r Reservation) IsInDoubt() bool {
	isInDoubt := func(o order) bool { return slices.ContainsFunc(o.tickets, (*ledger.Ticket).IsInDoubt) }
	return r.admission != nil && slices.ContainsFunc(r.admission.orders, isInDoubt)
}

// CheckSigning decides whether the node may return a signed request to the caller. The caller could send a signed order any number of times, uncounted, so
// orders are not signed while a limit applies. couldTrade means that the signature could be reused for an order.
func (d *Admitter) CheckSigning(ctx context.Context, r Request, couldTrade bool) error {
	const useGateway = "send the request through the gateway instead"
	r.skipsObserving = true
	if r.SetsTimer || r.Class == broker.ClassToken { // a login for a WebSocket can set the timer too
		if err := d.rules.protectTimers(ctx, r.Credential, "it signs no request with which the caller could set it"); err != nil {
			return err
		}
	}
	if couldTrade && (r.Class != broker.ClassTrade || r.Effect == trade.Setting || r.Effect == trade.Stops) {
		r.Class, r.Effect, r.Orders = broker.ClassTrade, trade.Increases, nil
	}
	if r.Class == broker.ClassRead {
		return nil
	} else if r.Class == broker.ClassCancel || r.Effect == trade.Stops {
		_, err := d.reserveStop(ctx, r)
		return err
	}
	current, err := d.rules.current(ctx)
	if err == nil {
		err = current.checkHalts(&r, r.orders())
	}
	switch {
	case err != nil && couldTrade:
		return fmt.Errorf("%w (the signature could be used for an order; %s)", err, useGateway)
	case err != nil:
		return err
	case r.Class != broker.ClassTrade:
		return current.checkLoan(&r)
	}
	if limits := current.limitsFor(&r); len(limits) > 0 {
		return limits[0].exceededError("a signed request could be sent several times as an order; %s", useGateway)
	}
	return nil
}

// CheckCall is [Admitter.CheckSigning] for a parsed request.
func (d *Admitter) CheckCall(ctx context.Context, by identity.Principal, of credential.Handle,
	profile *broker.Profile, call *broker.Call) error {
	r := Request{Principal: by, Credential: of, Profile: profile, Class: call.Class(), Effect: call.Effect(), Orders: call.Orders(), SetsTimer: call.SetsTimer()}
	r.MentionedIDs = call.MentionedIDs()
	isUnchecked := call.Scope() == broker.ScopeStrategy && slices.ContainsFunc(d.rules.last().limitsFor(&r), (*Limit).IsEnforced)
	return d.CheckSigning(ctx, r, isUnchecked || call.ContainsSecret() || call.UnsignedParts()&(broker.PartMethod|broker.PartPath) != 0)
}
