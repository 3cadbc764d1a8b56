package delivery

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery/rollout"
)

// Options say how a target takes part in rollouts.
type Options struct {
	// IsMember, HasProbe, PassesByRunning, Spread and Found are as in [rollout.Config].
	IsMember, HasProbe, PassesByRunning bool
	Spread                              time.Duration
	Found                               rollout.Values
	// Program names the target's group. The default is the name of the store's consumer.
	Program string
	// Limit is how long one test takes at most. The group then stops waiting for it.
	Limit time.Duration
	// LacksProbe, if set, reports whether HasProbe does not hold just now. Any goroutine may call it.
	LacksProbe func() bool
	// OutlastsCommand means that the program keeps running when the command ends, so a start of the command tests nothing.
	OutlastsCommand bool
	// DeclaresUse means that the target tells the store itself which versions are in use.
	DeclaresUse bool
	// Observe, if set, gets the program's state after each event. It must not wait.
	Observe func(State)
}

// State is where a program is in its life, and which values it was given.
type State struct {
	Phase rollout.Phase
	Values
	// HasDoubts means that it may have others.
	HasDoubts bool
}

// runner is the one goroutine that owns a machine. Calls to the cluster and the target's results come back to it as events.
type runner struct {
	source  *Source
	options Options
	target  Target
	machine *rollout.Machine
	cluster *cluster

	steps   chan func() // what other goroutines want it to do
	calls   sync.WaitGroup
	orders  chan Order
	isEnded bool // orders is closed

	withdrawn map[string]error
	doubts    map[string]string
	declared  rollout.Values
}

// Deliver keeps a target's values up to date, until the target ends. The source must be running.
func (s *Source) Deliver(ctx context.Context, options Options, target Target) error {
	r := &runner{
		source: s, options: options, target: target, cluster: newCluster(s, options, target),
		steps: make(chan func()), orders: make(chan Order, 1), declared: rollout.Values{},
	}
	r.machine = rollout.New(rollout.Config{
		IsMember: options.IsMember, HasProbe: options.HasProbe, PassesByRunning: options.PassesByRunning,
		Spread: options.Spread, Found: options.Found, Compare: r.compare,
	})
	// The target may still send results after ctx has ended.
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	var err error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		err = target.Run(ctx, r.link(running))
	}()
	r.run(running, ended)
	stop()
	r.calls.Wait()
	r.leave(context.WithoutCancel(ctx))
	return err
}

func (r *runner) run(ctx context.Context, ended <-chan struct{}) {
	rounds := r.source.Rounds()
	r.beginRound(ctx)
	for {
		var alarm <-chan time.Time
		if at := r.machine.WakeAt(); !at.IsZero() {
			alarm = time.After(time.Until(at))
		}
		select {
		case <-rounds:
			r.beginRound(ctx)
		case <-alarm:
			r.step(ctx, rollout.Tick{})
		case do := <-r.steps:
			do()
		case <-ended:
			return
		}
	}
}

// post lets the runner's goroutine do something, unless it has ended.
func (r *runner) post(ctx context.Context, do func()) {
	select {
	case r.steps <- do:
	case <-ctx.Done():
	}
}

func (r *runner) link(ctx context.Context) Link {
	send := func(attempt uint64, result rollout.Event) {
		r.post(ctx, func() {
			if current, _ := r.machine.Given(); current == attempt {
				r.step(ctx, result)
			}
		})
	}
	doubt := func(reasons map[string]string) {
		r.post(ctx, func() {
			r.doubts = reasons
			r.declareUse()
		})
	}
	return Link{Orders: r.orders, Send: send, Doubt: doubt}
}

func (r *runner) compare(current, next rollout.Values) (differs bool, err error) {
	return r.target.Compare(Values{current, r.withdrawn}, Values{next, r.withdrawn})
}

func (r *runner) beginRound(ctx context.Context) {
	latest := r.source.Latest(slices.Collect(maps.Keys(r.target.Secrets())))
	read := rollout.Read{Latest: latest.Versions, Lifetimes: map[string]time.Duration{}}
	_, given := r.machine.Given()
	for name, user := range given {
		if client.IsDatabaseUser(name) { // the store knows that without a request
			read.Lifetimes[name] = r.source.Store.UsableFor(ctx, name, user.Version)
		}
	}
	r.withdrawn = latest.Withdrawn
	if actions := r.step(ctx, read); !actions.Give {
		r.sendOrder()
	}
}

func (r *runner) step(ctx context.Context, event rollout.Event) rollout.Actions {
	actions := r.machine.Step(event, time.Now())
	for _, notice := range actions.Notices {
		r.source.Notice(notice)
	}
	r.declareUse()
	if r.options.Observe != nil {
		_, given := r.machine.Given()
		r.options.Observe(State{Phase: r.machine.Phase(), Values: Values{given, r.withdrawn}, HasDoubts: len(r.doubts) > 0})
	}
	if actions.Give {
		r.sendOrder()
	}
	if actions.Report != nil {
		r.call(ctx, func() rollout.Event { return r.cluster.report(ctx, actions.Report) })
	}
	if actions.TakeTurn > 0 {
		r.call(ctx, func() rollout.Event { return r.cluster.takeTurn(ctx, actions.TakeTurn) })
	}
	if r.machine.HasEnded() && !r.isEnded {
		r.dropOrder()
		close(r.orders)
		r.isEnded = true
	}
	return actions
}

func (r *runner) call(ctx context.Context, request func() rollout.Event) {
	r.calls.Go(func() {
		answer := request()
		r.post(ctx, func() { r.step(ctx, answer) })
	})
}

func (r *runner) sendOrder() {
	attempt, given := r.machine.Given()
	if attempt == 0 || r.isEnded {
		return
	}
	r.dropOrder()
	r.orders <- Order{
		Values: Values{given, r.withdrawn}, Attempt: attempt, End: r.source.WhyAbandoned(),
		HasNoWayBack: r.machine.HasNoWayBack(), Cleared: r.machine.Cleared(),
	}
}

func (r *runner) dropOrder() {
	select {
	case <-r.orders:
	default:
	}
}

// declareUse tells the store the oldest versions that the program may use. A doubt keeps the version that was declared before.
func (r *runner) declareUse() {
	if r.options.DeclaresUse {
		return
	}
	_, given := r.machine.Given()
	for name := range given {
		if _, isDoubted := r.doubts[name]; !isDoubted {
			oldest, isPending := r.machine.Use(name)
			r.declared[name] = oldest
			held := &warderv1.HeldSecret{Name: name, Tag: oldest.Tag, Pending: isPending}
			if lacks := r.machine.Lacks(name); lacks != nil && !isPending {
				held.Detail = Shorten(publicCause(lacks))
			}
			r.source.Store.DeclareUse(held)
		}
	}
	for name, reason := range r.doubts {
		r.source.Store.DeclareUse(&warderv1.HeldSecret{Name: name, Tag: r.declared[name].Tag, Pending: true, Detail: Shorten(reason)})
	}
}

// leave tells the group how the member has ended, which frees its place.
func (r *runner) leave(ctx context.Context) {
	r.machine.Step(rollout.Stopped{}, time.Now())
	if attempt, _ := r.machine.Given(); attempt == 0 || !r.options.IsMember {
		return
	}
	last := r.machine.Report()
	answer := r.cluster.report(ctx, last)
	if last.Rejection != nil && !last.Rejection.IsOfStart {
		r.source.hasUnreportedFailure.Store(answer.HasFailed || answer.KeepsNoFailures)
	}
}
