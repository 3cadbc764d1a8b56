package kubernetes

import (
	"cmp"
	"slices"
	"time"
)

// State says whether a workload has switched to the values in a Secret. A greater one is worse.
type State int

// The states of a workload.
const (
	Unused State = iota
	Current
	Unknown
	Old
	Failed
)

// Use is a workload's use of one credential's values in a Secret.
type Use struct {
	State   State
	Version uint32
	Detail  string
}

// Worse returns the use with the worse state, or else u.
func (u Use) Worse(other Use) Use {
	if other.State > u.State {
		return other
	}
	return u
}

// change is the latest change of a kept Secret.
//
//	                   the write          settled
//	a pod's start: ── old ──┼── unknown ─────┼── current, once it is ready ──►
//	                        └─ the margin ───┘
type change struct {
	keptSecret
	margin time.Duration
}

func (c *change) settledAt() time.Time { return c.rollout.Written.Add(c.margin) }

// versionAt returns the oldest version that a kubelet may hand out at a time, or 0 if that is unknown.
func (c *change) versionAt(h history, at time.Time) uint32 { return h.versionAt(at.Add(-c.margin)) }

// Review is the state of a Secret's rollout at one list of workloads. These are its rules:
//
//   - After the margin, one workload restarts at a time, and each only once. The safest goes first, and those that were down go last.
//   - A workload has failed if more of its pods fail with the new values than have failed before.
//   - If it also fails after the Secret has returned, it counts as down from then on.
//   - A workload that was down, and a pod that has never run, block only while they may have an old value.
type Review struct {
	SettledAt time.Time // when all kubelets have the values
	// Due has the workloads that need a restart, unless another is switching. Restart only the first for which that succeeds.
	Due []*Workload
	// Failure names a workload that has worked before, and says how it fails now. It is empty if there is none.
	Failure string
	// HasPassed means that all workloads that have worked before now work with the values.
	HasPassed bool
	// IsDown means that no workload can test the values, because all were down before.
	IsDown bool
	// IsBusy means that a pod is trying the values, so the next list should come soon.
	IsBusy bool

	change    *change
	listedAt  time.Time
	readers   []*reader
	failures  map[*reader]string
	switching *reader // or nil
}

// Review judges the workloads of a Secret after a successful [Client.Keep] with HasReaders. [Client.SaveNotes] stores its findings.
// For the margin after a write, a kubelet may still hand out earlier values.
func (c *Client) Review(secret Name, workloads []*Workload, listedAt time.Time, margin time.Duration) *Review {
	change := &change{c.kept[secret], margin}
	v := &Review{SettledAt: change.settledAt(), change: change, listedAt: listedAt, failures: map[*reader]string{}}
	isSettled := !listedAt.Before(v.SettledAt)
	for _, w := range readersOf(secret, workloads) {
		v.add(change.newReader(w))
	}
	if isSettled && v.switching == nil {
		v.Due = v.dueWorkloads()
	}
	haveAllPassed := isSettled && !slices.ContainsFunc(v.readers, func(r *reader) bool { return r.isTested && !r.hasPassed() })
	switch {
	case v.Failure != "":
		change.rollout.Passed = time.Time{}
	case !haveAllPassed || !change.rollout.Passed.IsZero():
	case v.areAllDown():
		v.IsDown = true
	default:
		change.rollout.Passed = listedAt.UTC()
	}
	v.HasPassed = !change.rollout.Passed.IsZero()
	return v
}

func (v *Review) add(r *reader) {
	v.readers = append(v.readers, r)
	if failure := r.failure(); failure != "" {
		v.failures[r], v.Failure = failure, cmp.Or(v.Failure, r.String()+": "+failure)
		if r.rollout.IsReturn {
			r.rollout.note(r.Workload, standingOf(r.activePods(r.Name), r.listedAt))
		}
	} else if r.isSwitching() {
		v.switching, v.IsBusy = r, true
	} else if r.isTested && r.rollout.isOpen(r.listedAt) {
		v.IsBusy = v.IsBusy || !r.excusesUnreadyPods()
	}
}

// areAllDown reports whether some pods run, and none works.
func (v *Review) areAllDown() (hasPods bool) {
	for _, r := range v.readers {
		if len(r.working) > 0 {
			return false
		}
		hasPods = hasPods || len(r.unready) > 0
	}
	return hasPods
}

// IsUntested reports whether a pod without a probe works with the Secret, and no pod with one does.
func (v *Review) IsUntested() (hasPods bool) {
	for _, r := range v.readers {
		if slices.ContainsFunc(r.working, (*pod).hasProbe) {
			return false
		}
		hasPods = hasPods || len(r.working) > 0
	}
	return hasPods
}

func (v *Review) dueWorkloads() (due []*Workload) {
	byRank := slices.SortedStableFunc(slices.Values(v.readers), func(a, b *reader) int { return cmp.Compare(a.rank(), b.rank()) })
	for _, r := range byRank {
		if len(r.outdated) > 0 && !r.isRestarted() && r.hindrance() == "" {
			due = append(due, r.Workload)
		}
	}
	return due
}

// UnseenUse stands for the pods that no list shows, such as one that a CronJob is about to start.
func (v *Review) UnseenUse(credential string) Use {
	h := v.change.histories[credential]
	if settledAt := h.last().At.Add(v.change.margin); v.listedAt.Before(settledAt) {
		return Use{Unknown, v.change.versionAt(h, v.listedAt), "a new pod may get an old value until " + settledAt.Format(time.RFC3339)}
	}
	return Use{State: Current, Version: h.last().Version}
}

// Uses returns the state of each workload's worst pod. whyNotRestarted explains a workload that only lacks its restart, if it can.
func (v *Review) Uses(credential string, whyNotRestarted func(*Workload) string) map[string]Use {
	uses, h := map[string]Use{}, v.change.histories[credential]
	for _, r := range v.readers {
		use, advice := r.use(h), ""
		switch {
		case v.failures[r] != "" && h.last().At.Equal(r.rollout.Written):
			use.State, use.Detail = Failed, v.failures[r]
		case use.State <= Current:
		case len(r.outdated) > 0 && r.hindrance() != "":
			advice = r.hindrance()
		case len(r.outdated) > 0 && !r.isRestarted():
			advice = cmp.Or(whyNotRestarted(r.Workload), v.whyWaiting())
		case len(r.outdated) > 0 || len(r.unready) == 0:
			advice = r.delay()
		}
		if advice != "" {
			use.Detail += "; " + advice
		}
		uses[r.String()] = use
	}
	return uses
}

func (v *Review) whyWaiting() string {
	switch {
	case v.switching != nil:
		return "its restart waits for " + v.switching.String()
	case v.Failure != "":
		return "the restarts have stopped after a failure"
	}
	return ""
}

// use returns the state of the worst pod with regard to one credential.
func (r *reader) use(h history) (use Use) {
	for _, p := range r.pods {
		if p.reads(r.Name.Name) != never && !p.hasNeverRun(r.listedAt) {
			use = use.Worse(r.useByPod(p, h))
		}
	}
	if r.lacksPods() {
		use = use.Worse(Use{Unknown, r.versionAt(h, r.listedAt), "it has no available pod"})
	}
	switch {
	case use.State != Current:
	case len(r.working) == 0 && r.before.IsDown:
		use.Detail = "it was down before the change, and has not tested the value"
	case slices.ContainsFunc(r.working, func(p *pod) bool { return !p.hasProbe() }):
		use.Detail = "untested: it has no readiness probe"
	}
	return use
}

func (r *reader) useByPod(p *pod, h history) Use {
	name := "pod " + p.Metadata.Name
	if r.hasValues(p, h) || r.hasNoValues(p) {
		if slices.Contains(r.unready, p) && !r.excusesUnreadyPods() {
			return Use{Unknown, h.last().Version, name + " is not ready"}
		}
		return Use{State: Current, Version: h.last().Version}
	}
	readAt := earliest(r.readTimes(p))
	switch version := r.versionAt(h, readAt); {
	case p.isTerminating():
		return Use{Old, version, name + " has not ended yet"}
	case readAt.Before(h.last().At):
		return Use{Old, version, name + " is older than the change"}
	default:
		return Use{Unknown, version, name + " may have got an old value from its kubelet"}
	}
}
