package files

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"syscall"
	"time"

	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/internal/failure"
	"warder/internal/wait"
)

// A reload that fails is repeated for a while before it counts. At first, the program may not have started yet.
const (
	reloadPatience      = rollout.PassTime
	firstReloadPatience = time.Minute
)

// Limit returns how long the group waits for a reload and its test. It does not wait for a slower reload.
func Limit(probe delivery.Probe) time.Duration { return time.Minute + probe.Limit(reloadPatience) }

// reloader is the part of a [Keeper] that reloads and probes the program. One such step runs at a time, beside the keeper's
// loop, which can therefore delete a file meanwhile.
type reloader struct {
	link delivery.Link

	needsReload    bool           // the files have changed since the last reload began
	loaded         rollout.Values // the versions in the files at the last reload that has succeeded
	reloadDoubt    string         // why the last reload has failed
	isReady        bool           // the runner knows that the program works with the files
	hasFailed      bool           // it knows that this attempt has failed
	wasInterrupted bool           // an earlier run has not seen the program take its files
	awaitsRound    bool           // before the next reload

	step       *step // or nil
	stepResult chan error
}

// step is a running reload or probe.
type step struct {
	isReload bool
	versions rollout.Values // in the files at its start
	// outdate ends the step as soon as no reload command is running, and abort ends it at once.
	outdate, abort context.CancelFunc
	isOutdated     bool
}

func (k *Keeper) beginAttempt() {
	k.isReady, k.hasFailed = false, false
	k.outdateStep()
}

func (k *Keeper) noteChange() {
	k.needsReload, k.isReady = true, false
	k.outdateStep()
}

func (k *Keeper) outdateStep() {
	if k.step != nil {
		k.step.isOutdated = true
		k.step.outdate()
	}
}

func (k *Keeper) abortStep() {
	if k.step != nil {
		k.step.abort()
		_ = <-k.stepResult //nolint:staticcheck // the result of an aborted step says nothing
		k.needsReload, k.step = k.needsReload || k.step.isReload, nil
	}
}

// proceed tells the runner what the program has, and begins the next step.
func (k *Keeper) proceed(ctx context.Context) {
	k.needsReload = k.needsReload && k.Reload != ""
	if isReloading := k.step != nil && k.step.isReload; !k.needsReload && !isReloading {
		k.loaded = k.written
	}
	doubts := k.order.ChangedSince(k.loaded, k.reloadDoubt)
	maps.Copy(doubts, k.failures)
	k.link.Doubt(doubts)
	switch {
	case k.step != nil, k.awaitsRound:
	case k.needsReload:
		k.needsReload = false
		patience := k.patience()
		k.beginStep(ctx, true, func(running, current context.Context) error { return k.reloadPatiently(running, current, patience) })
	case !k.isReady && k.Probe.Target != "":
		k.beginStep(ctx, false, func(_, current context.Context) error { return k.Probe.Await(current, k.Host) })
	default:
		k.noteReady()
	}
}

func (k *Keeper) patience() time.Duration {
	switch {
	case k.hasFailed:
		return 0
	case k.order.Attempt == 1 && !k.wasInterrupted:
		return firstReloadPatience
	}
	return reloadPatience
}

func (k *Keeper) beginStep(ctx context.Context, isReload bool, run func(running, current context.Context) error) {
	running, abort := context.WithCancel(ctx)
	current, outdate := context.WithCancel(running)
	result := make(chan error, 1)
	k.step, k.stepResult = &step{isReload: isReload, versions: k.written, outdate: outdate, abort: abort}, result
	go func() { result <- run(running, current) }()
}

func (k *Keeper) finishStep(ctx context.Context, err error) {
	step := k.step
	step.abort()
	k.step = nil
	switch {
	case step.isReload && err == nil:
		k.loaded, k.reloadDoubt = step.versions, ""
	case step.isOutdated, ctx.Err() != nil:
		k.needsReload = k.needsReload || step.isReload
	case step.isReload:
		k.noteFailedReload(err)
	case err != nil:
		k.Notice(notReady(err).Error())
		k.noteFailure(k.Probe.NotReady())
	default:
		k.noteReady()
	}
}

func (k *Keeper) noteFailedReload(err error) {
	k.needsReload, k.awaitsRound = true, true
	if errors.Is(err, syscall.ECONNREFUSED) { // a program that is not running has rejected nothing
		k.reloadDoubt = "nothing listens at the URL of --reload; start the program, or correct that flag"
		return
	}
	k.reloadDoubt = "the reload command has failed; see the agent's log"
	k.noteFailure("the reload command has failed")
}

func (k *Keeper) noteFailure(cause string) {
	k.hasFailed = true
	k.link.Send(k.order.Attempt, rollout.Failed{Cause: cause})
}

// noteReady is repeated in each round, because the files may have got a later version with the same values.
func (k *Keeper) noteReady() {
	k.isReady, k.hasFailed = true, false
	k.link.Send(k.order.Attempt, rollout.Ready{})
	k.disk.removeReloadMark()
	if k.Probe.Target != "" && len(k.failures) == 0 {
		k.disk.writeProven(k.written)
	}
}

// reloadPatiently repeats the reload with growing pauses, until it succeeds or the patience is over.
func (k *Keeper) reloadPatiently(running, current context.Context, patience time.Duration) error {
	end := time.Now().Add(patience)
	backoff := wait.Backoff{First: time.Second, Max: patience}
	for pause := backoff.First; ; pause = backoff.Next(pause) {
		err := k.reload(running)
		if err == nil {
			return nil
		}
		k.Notice(err.Error())
		left := time.Until(end)
		if left <= 0 || errors.Is(err, syscall.ECONNREFUSED) || wait.Sleep(current, min(pause, left)) != nil {
			return err
		}
	}
}

func (k *Keeper) reload(ctx context.Context) error {
	err := delivery.RunOrRequest(ctx, k.Host, http.MethodPost, k.Reload)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return failure.New("the files are up to date; start the program, or correct --reload", "--reload %q waits: %w", k.Reload, err)
	} else if err != nil {
		return failure.New("the files are up to date; correct the --reload command", "--reload command %q failed: %w", k.Reload, err)
	}
	return nil
}

func notReady(err error) error {
	return failure.New("check the program", "--ready has not succeeded: %w", err)
}

func (k *Keeper) reloadIfNeeded(ctx context.Context) error {
	if !k.needsReload || k.Reload == "" {
		return nil
	}
	return k.reload(ctx)
}

// reloadOnce is all that --once does after it has written the files.
func (k *Keeper) reloadOnce(ctx context.Context) error {
	if err := k.reloadIfNeeded(ctx); err != nil {
		return err
	}
	if k.needsReload && k.Probe.Target != "" {
		if err := k.Probe.Await(ctx, k.Host); err != nil {
			return notReady(err)
		}
	}
	k.noteReady()
	return nil
}
