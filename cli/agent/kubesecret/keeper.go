package kubesecret

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/cli/agent/delivery"
	"warder/cli/agent/kubernetes"
	"warder/internal/wait"
)

// Keeper carries out the orders of all Secrets, in rounds. It is not safe for concurrent use.
type Keeper struct {
	source   *delivery.Source
	config   Config
	targets  []*target
	ordered  chan struct{} // has room for one element
	nextLook time.Duration // after the last round
}

// target is one Secret of a [Keeper].
type target struct {
	*Secret
	ordered chan struct{} // the keeper's

	mu     sync.Mutex // guards the next two
	link   delivery.Link
	latest *delivery.Order

	lacksProbe atomic.Bool // pods work with the Secret, and none has a probe

	// The other fields belong to the keeper's rounds.
	order   delivery.Order
	written delivery.Values // the last that the Secret was seen to have
	problem string          // why this round has not verified the Secret or its readers
	review  *kubernetes.Review
	// refusals says why the restarts of this round have failed.
	refusals map[*kubernetes.Workload]string
	sent     result
}

// New returns a keeper whose orders come from a source.
func New(source *delivery.Source, config Config) *Keeper {
	k := &Keeper{source: source, config: config, ordered: make(chan struct{}, 1), nextLook: time.Hour}
	for _, secret := range config.Secrets {
		k.targets = append(k.targets, &target{Secret: secret, ordered: k.ordered})
	}
	return k
}

// Deliver makes the source send orders for each Secret, until stop is called. [Keeper.Update] carries them out.
func (k *Keeper) Deliver(ctx context.Context) (stop func()) {
	const restartTime = 15 * time.Minute // after it, a return that has no result counts as a failure of the new value
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, t := range k.targets {
		options := delivery.Options{
			IsMember: k.config.WatchesPods, HasProbe: true, LacksProbe: t.lacksProbe.Load, OutlastsCommand: true,
			Program: delivery.Shorten(secretKind + t.Name.String()), Limit: k.config.Margin + restartTime, DeclaresUse: true,
		}
		running.Go(func() { _ = k.source.Deliver(ctx, options, t) }) // a target has no error of its own
	}
	return func() { cancel(); running.Wait() }
}

// Run passes the orders to the keeper.
func (t *target) Run(ctx context.Context, link delivery.Link) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case order, isOpen := <-link.Orders:
			if !isOpen {
				return nil
			}
			t.mu.Lock()
			t.link, t.latest = link, &order
			t.mu.Unlock()
			wait.Wake(t.ordered)
		}
	}
}

func (t *target) takeOrder() (exists bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.latest != nil {
		t.order = *t.latest
	}
	return t.latest != nil
}

// Update waits until a round is due, and then writes or deletes each Secret as its order demands. It returns how many lack their
// values. What fails is tried again in the next round. The error says why there is none: ctx has ended, or the source is abandoned.
func (k *Keeper) Update(ctx context.Context) (failed int, _ error) {
	if err := k.awaitOrders(ctx); err != nil {
		return 0, err
	}
	for _, t := range k.targets {
		t.problem, t.review, t.refusals = "", nil, nil // two lists of pods need not be in memory together
	}
	lists := map[string]*list{}
	for _, t := range k.targets {
		if namespace := t.Name.Namespace; lists[namespace] == nil {
			lists[namespace] = k.list(ctx, namespace)
		}
		if !k.write(ctx, t, lists[t.Name.Namespace]) {
			failed++
		}
	}
	if k.config.WatchesPods {
		k.followReaders(ctx, lists)
	}
	if slices.ContainsFunc(k.targets, func(t *target) bool { return t.order.End == nil }) {
		return failed, ctx.Err()
	}
	return failed, k.source.WhyAbandoned()
}

func (k *Keeper) awaitOrders(ctx context.Context) error {
	const gathering = 20 * time.Millisecond // the orders of one round of reads come one by one
	for {
		select {
		case <-k.ordered:
		case <-time.After(k.nextLook):
		case <-ctx.Done():
		}
		if err := wait.Sleep(ctx, gathering); err != nil {
			return err
		}
		select {
		case <-k.ordered:
		default:
		}
		if !slices.ContainsFunc(k.targets, func(t *target) bool { return !t.takeOrder() }) {
			return nil
		}
	}
}

// write reports whether the Secret has its values.
func (k *Keeper) write(ctx context.Context, t *target, before *list) bool {
	content, err := t.content(t.order.Values)
	changed := false
	if err == nil {
		content.HasReaders, content.Workloads = k.config.WatchesPods, before.workloads
		changed, err = k.config.API.Keep(ctx, content, k.config.MayRecreate)
	}
	switch {
	case err == nil:
		t.written = t.order.Values
		k.source.KeepsUsers.Store(true)
		if changed {
			k.source.Noticef("wrote Secret %s", t.Name)
		}
		return true
	case delivery.IsWithdrawn(err) && k.remove(ctx, t.Secret, err):
	case ctx.Err() == nil:
		k.source.Noticef("Secret %s is not written: %s%s", t.Name, delivery.Describe(err), advice(err))
	}
	t.problem = "it is not written: " + delivery.Describe(err)
	return false
}

func advice(err error) string {
	if foreign, ok := errors.AsType[*kubernetes.ForeignError](err); ok {
		return "; choose another name, or hand it over: " + foreign.HandOver()
	} else if errors.Is(err, kubernetes.ErrNeedsRecreation) {
		return "; --recreate does that"
	}
	return ""
}

// remove reports whether it has deleted the Secret.
func (k *Keeper) remove(ctx context.Context, secret *Secret, why error) bool {
	existed, err := k.config.API.Remove(ctx, secret.Name, secret.sources())
	if _, isForeign := errors.AsType[*kubernetes.ForeignError](err); existed {
		k.source.Noticef("deleted Secret %s: %s", secret.Name, delivery.Describe(why))
	} else if err != nil && !isForeign {
		k.source.Noticef("Secret %s may still have a secret that may no longer be used: %s", secret.Name, err)
	}
	return existed
}
