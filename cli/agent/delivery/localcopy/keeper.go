package localcopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/internal/wait"
)

// maxPeriod is the longest time for which a node lets a request wait.
const maxPeriod = 25 * time.Second

// Config describes the program whose values a [Keeper] keeps.
type Config struct {
	Program  string
	HasProbe bool
	// Refresh is the longest time between two confirmations.
	Refresh time.Duration
}

// Keeper keeps a copy up to date while its command runs. Of the commands that share a file, one keeps it at a time.
type Keeper struct {
	file   *File
	source *delivery.Source
	period time.Duration

	mu       sync.Mutex // guards the next two
	passes   passes
	endRound context.CancelFunc

	// One goroutine at a time uses the rest.
	consumer consumer
	isCutOff bool   // the last request has got no response
	warning  string // the last one

	good        rollout.Values // what the file should have, unless it is barred
	whyNone     string
	bar         error // why the cluster does not allow good at the moment
	confirmedAt time.Time
	maxAge      time.Duration // a longer one than the file had applies only after a confirmation

	stored    rollout.Values // what the file has
	mayExist  bool           // also a file that cannot be used
	writtenAt time.Time
	hasNews   bool // this run has changed the file's versions, and has not reported that
}

// Keep keeps the copy up to date with what observe gets. Call stop before the source is closed. A nil file keeps nothing.
func (f *File) Keep(ctx context.Context, source *delivery.Source, config Config) (observe func(delivery.State), stop func()) {
	if f == nil {
		return func(delivery.State) {}, func() {}
	}
	k := &Keeper{
		file: f, source: source, period: min(config.Refresh, maxPeriod), isCutOff: f.isUsed,
		passes: passes{hasProbe: config.HasProbe},
		consumer: consumer{
			service: source.Consumers, store: source.Store, program: "copy for " + config.Program, maxAge: f.maxAge,
		},
		endRound: func() {},
	}
	k.takeFile() // before the first call of Observe, so that a pass with the file's values is no news
	// A signal is for the program, which may go on.
	ctx = context.WithoutCancel(ctx)
	keeping, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { k.run(keeping) })
	return k.Observe, func() {
		cancel()
		running.Wait()
		k.finish(ctx)
	}
}

// Observe tells the keeper what the program does. It does not wait.
func (k *Keeper) Observe(state delivery.State) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.passes.observe(state) {
		k.endRound()
	}
}

// finish brings the file and the cluster up to date, and waits at most [delivery.CallTimeout] for the cluster.
func (k *Keeper) finish(ctx context.Context) {
	if !k.takeFile() {
		return
	}
	defer k.file.unlock()
	k.store()
	if !k.isCutOff {
		ctx, cancel := context.WithTimeout(ctx, delivery.CallTimeout)
		defer cancel()
		k.exchange(ctx, 0)
	}
	k.writtenAt = time.Time{}
	k.store()
	if k.hasNews { // the command's own consumer must then count for the copy
		k.source.LeavesValues.Store(true)
	}
}

// run begins a round in each period, and when the program's state changes.
func (k *Keeper) run(ctx context.Context) {
	for ctx.Err() == nil {
		round, endRound := context.WithCancel(ctx)
		k.mu.Lock()
		k.endRound = endRound
		k.mu.Unlock()
		next := time.Now().Add(k.period)
		if k.takeFile() {
			k.store()
			k.exchange(round, k.period)
		}
		_ = wait.Sleep(round, time.Until(next)) // the loop checks ctx
		endRound()
	}
}

// takeFile reports whether this command keeps the file. When it begins to, it continues with what the file has.
func (k *Keeper) takeFile() bool {
	if k.file.lock.Locked() {
		return true
	}
	isLocked, err := k.file.tryLock()
	if err != nil {
		k.warnf("the copy %s cannot be written: %s", k.file.Path, err)
		return false
	}
	if !isLocked {
		k.warnf("another command keeps the copy %s, so this one leaves it alone until that ends", k.file.Path)
		return false
	}
	h, c, err := k.file.read()
	k.consumer.continueFrom(h)
	k.mayExist = !errors.Is(err, errMissing)
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil {
		k.passes.whyNone = cmp.Or(k.passes.whyNone, err.Error())
		return true
	}
	k.stored, k.good = c.values(), c.values()
	k.confirmedAt, k.maxAge = c.confirmedAt(), min(c.MaxAge, k.file.maxAge)
	if k.passes.good == nil && k.passes.whyNone == "" {
		k.passes.good = k.good
	}
	return true
}

// followPasses takes the program's latest good values.
func (k *Keeper) followPasses() {
	k.mu.Lock()
	good, whyNone := k.passes.good, k.passes.whyNone
	k.mu.Unlock()
	k.whyNone = whyNone
	if sameVersions(good, k.good) {
		return
	}
	k.good, k.bar, k.confirmedAt, k.maxAge = good, nil, time.Now(), k.file.maxAge
	for name := range good {
		if confirmedAt := k.source.Store.ConfirmedAt(name); confirmedAt.Before(k.confirmedAt) {
			k.confirmedAt = confirmedAt
		}
	}
}

// store writes or deletes the file. What fails is tried again in the next round.
func (k *Keeper) store() {
	k.followPasses()
	switch isSame := sameVersions(k.good, k.stored); {
	case k.bar != nil:
		k.deleteFile(delivery.Describe(k.bar))
	case k.good == nil:
		k.deleteFile(k.whyNone)
	case isSame && time.Since(k.writtenAt) < min(k.file.maxAge/10, time.Minute): // only its age has changed
	default:
		k.writeFile(isSame)
	}
}

func (k *Keeper) writeFile(isSame bool) {
	err := k.file.write(k.consumer.header, contents{
		Secrets: toSecrets(k.good), MaxAge: k.maxAge, WrittenAt: time.Now(), Age: ageSince(k.confirmedAt),
	})
	if err == nil {
		k.stored, k.mayExist, k.writtenAt, k.warning = k.good, true, time.Now(), ""
		k.hasNews = k.hasNews || !isSame
		return
	}
	k.warnf("the copy %s cannot be written: %s", k.file.Path, withoutPath(err))
	if !isSame { // nothing would notice that its values are revoked
		k.deleteFile("it has earlier values, and cannot be replaced")
	}
}

// withoutPath drops the name of a temporary file, which would make each warning a new one.
func withoutPath(err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return failed.Err
	}
	return err
}

func (k *Keeper) deleteFile(why string) {
	if k.mayExist && k.file.Delete(why) {
		k.stored, k.mayExist, k.hasNews = nil, false, false
	}
}

// exchange reports the file's versions, waits for the cluster's word on the good ones, and acts on that.
func (k *Keeper) exchange(ctx context.Context, timeout time.Duration) {
	err := k.report(ctx)
	if err == nil && k.good != nil {
		err = k.confirm(ctx, timeout)
	}
	_, hasEnded := errors.AsType[endedError](err)
	switch {
	case hasEnded, client.IsRefusal(err):
		k.bar = err
	case ctx.Err() != nil:
		return
	case err != nil && !delivery.IsOutage(err) && !errors.Is(err, errUnreported):
		k.warnf("the copy %s is not confirmed, so it will expire: %s", k.file.Path, delivery.Describe(err))
	}
	k.store()
	if k.isCutOff = delivery.IsOutage(err); !k.isCutOff {
		_ = k.report(ctx) // the next round repeats it
	}
}

func (k *Keeper) report(ctx context.Context) error {
	err := k.consumer.report(ctx, k.stored)
	k.hasNews = k.hasNews && err != nil
	return err
}

func (k *Keeper) confirm(ctx context.Context, timeout time.Duration) error {
	confirmedAt, err := k.consumer.confirm(ctx, k.good, timeout)
	if err == nil {
		k.confirmedAt, k.maxAge, k.bar = confirmedAt, k.file.maxAge, nil
	}
	return err
}

// warnf does not repeat the last warning.
func (k *Keeper) warnf(format string, args ...any) {
	if warning := fmt.Sprintf(format, args...); warning != k.warning {
		k.source.Notice(warning)
		k.warning = warning
	}
}
