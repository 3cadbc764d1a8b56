package kubernetes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// readersOf returns the workloads that run pods with a Secret, or should. Those that the agent can restart come first.
func readersOf(secret Name, all []*Workload) []*Workload {
	var restartable, others []*Workload
	for _, w := range all {
		if w.wantsPods(secret) {
			restartable = append(restartable, w)
		} else if slices.ContainsFunc(w.pods, func(p *pod) bool { return p.reads(secret.Name) != never }) {
			others = append(others, w)
		}
	}
	byName := func(a, b *Workload) int { return strings.Compare(a.String(), b.String()) }
	slices.SortFunc(restartable, byName)
	slices.SortFunc(others, byName)
	return append(restartable, others...)
}

// wantsPods reports whether a restart would bring new pods with the Secret.
func (w *Workload) wantsPods(secret Name) bool {
	return w.Reads(secret) && w.rolled.Spec.Replicas+w.rolled.Status.DesiredNumberScheduled > 0
}

// activePods returns the pods that refer to a Secret, and are not terminating.
func (w *Workload) activePods(secret Name) []*pod {
	return slices.DeleteFunc(slices.Clone(w.pods), func(p *pod) bool { return p.isTerminating() || p.reads(secret.Name) == never })
}

func (w *Workload) deadline() time.Duration {
	return cmp.Or(time.Duration(w.rolled.Spec.ProgressDeadlineSeconds)*time.Second, progressDeadline)
}

// reader is one workload's part in the rollout of one Secret.
type reader struct {
	*Workload
	*change
	before   standing
	isTested bool // it has worked before, so it must work with the new values

	// Each active pod is in one of these.
	working, unready, unstarted []*pod
	// outdated has the active pods that need a restart.
	outdated []*pod
}

func (c *change) newReader(w *Workload) *reader {
	r := &reader{Workload: w, change: c}
	before, isKnown := c.rollout.Before[w.String()]
	r.before = before
	for _, p := range w.activePods(c.Name) {
		switch {
		case p.hasNeverRun(w.listedAt):
			r.unstarted = append(r.unstarted, p)
			continue
		case p.works(w.listedAt):
			r.working = append(r.working, p)
		default:
			r.unready = append(r.unready, p)
		}
		if p.reads(c.Name.Name) != continually && !r.hasAllValues(p) {
			r.outdated = append(r.outdated, p)
		}
	}
	// A workload can begin to work while it waits for its restart.
	if (!isKnown || before.IsDown) && slices.ContainsFunc(r.outdated, r.isWorking) {
		r.before, isKnown = standingOf(r.outdated, w.listedAt), true
		c.rollout.note(w, r.before)
	}
	r.isTested = !r.before.IsDown && (isKnown || r.isRestarted()) // release 0.7.0 has stored no health with its restarts
	return r
}

func (r *reader) isWorking(p *pod) bool { return p.works(r.listedAt) }

// readTimes counts all containers, because one can pass a value to another. In a pod that has failed before the change,
// those others may never start again, and then only the Secret's own readers count.
func (r *reader) readTimes(p *pod) []time.Time {
	if !r.isWorking(p) && (r.before.IsDown || r.before.Failing > 0) {
		return p.readTimes(r.Name.Name, p.readers(r.Name.Name), r.listedAt)
	}
	return p.readTimes(r.Name.Name, p.statuses(), r.listedAt)
}

// hasValues reports whether a pod certainly has a credential's last values. The margin also covers the differences between clocks.
func (r *reader) hasValues(p *pod, h history) bool {
	return !slices.ContainsFunc(r.readTimes(p), func(at time.Time) bool { return !h.hadLastValues(at.Add(-r.margin), at.Add(r.margin)) })
}

// hasNoValues reports whether a pod of a workload that was down waits for its next start, at which it reads the Secret again.
func (r *reader) hasNoValues(p *pod) bool {
	readers := p.readers(r.Name.Name)
	if !r.before.IsDown || p.reads(r.Name.Name) == atPodStart || len(readers) == 0 {
		return false
	}
	return !slices.ContainsFunc(readers, func(c containerStatus) bool { return !c.isBetweenCrashes() })
}

func (r *reader) hasAllValues(p *pod) bool {
	for _, h := range r.histories {
		if !r.hasValues(p, h) {
			return false
		}
	}
	return true
}

func (r *reader) isRestarted() bool {
	return !r.rolled.Spec.Template.restartedAt().Before(r.settledAt())
}

// isStalled reports whether the rollout of the restart has passed its deadline. An earlier one was about other values.
func (r *reader) isStalled() bool {
	if !r.isRestarted() || r.rolled.Status.ObservedGeneration < r.rolled.Metadata.Generation {
		return false
	}
	if r.kind == "Deployment" {
		return r.rolled.Status.Conditions.find("Progressing").Reason == "ProgressDeadlineExceeded"
	}
	return slices.ContainsFunc(r.unstarted, func(p *pod) bool { return r.listedAt.Sub(p.createdAt()) > progressDeadline })
}

// patience is how long a pod may run without being ready: three times as long as before the change.
func (r *reader) patience() time.Duration {
	if r.before.Start == 0 {
		return r.deadline()
	}
	return min(max(3*time.Duration(r.before.Start)*time.Second, minPatience), r.deadline())
}

// failure says how the workload has failed with the Secret's values, or is empty.
func (r *reader) failure() string {
	if !r.isTested || !r.rollout.isOpen(r.listedAt) {
		return ""
	}
	since := r.settledAt()
	if r.rollout.FollowsPass {
		since = r.rollout.Written
	}
	var faults []string
	for _, p := range slices.Concat(r.unready, r.unstarted) {
		// A pod that cannot start tries again with each value. So does one that rereads its files.
		hasTried := p.waitsWith(configError) || p.reads(r.Name.Name) == continually
		if !hasTried && earliest(p.readTimes(r.Name.Name, p.readers(r.Name.Name), r.listedAt)).Before(since) {
			continue
		}
		if fault := p.fault(since, r.listedAt, r.patience()); fault != "" {
			faults = append(faults, "pod "+p.Metadata.Name+" "+fault)
		}
	}
	if r.before.excuses(len(r.working), len(faults)) {
		return ""
	}
	return faults[0]
}

func (r *reader) excusesUnreadyPods() bool { return r.before.excuses(len(r.working), len(r.unready)) }

// lacksPods reports whether the workload has no available pod, as between the old and the new pods of "Recreate".
func (r *reader) lacksPods() bool {
	if !r.wantsPods(r.Name) || r.before.IsDown {
		return false
	}
	if !r.isTested && len(r.unstarted) > 0 { // it is new, and has not run yet
		return false
	}
	return len(r.working) == 0 || r.rolled.Status.AvailableReplicas+r.rolled.Status.NumberAvailable == 0
}

// hasPassed reports whether the workload works with the Secret's values, as well as before.
func (r *reader) hasPassed() bool {
	return len(r.outdated) == 0 && r.excusesUnreadyPods() && !r.lacksPods()
}

// isSwitching reports whether the other workloads must wait for this one's restart.
func (r *reader) isSwitching() bool {
	switch {
	case !r.isTested || !r.isRestarted():
		return false
	case r.lacksPods() || !r.excusesUnreadyPods():
		return true
	case len(r.outdated) > 0:
		return r.hindrance() == "" && !r.isStalled()
	}
	return slices.ContainsFunc(r.working, func(p *pod) bool {
		return !p.hasProbe() && r.listedAt.Sub(p.readinessSince()) < provingTime
	})
}

// hindrance says why no restart by the agent replaces the outdated pods, or is empty.
func (r *reader) hindrance() string {
	strategy := r.rolled.Spec.UpdateStrategy
	isPartitioned := func(p *pod) bool {
		ordinal, _ := strconv.Atoi(strings.TrimPrefix(p.Metadata.Name, r.name.Name+"-")) // only a StatefulSet has a partition
		return ordinal < strategy.RollingUpdate.Partition
	}
	switch {
	case !r.wantsPods(r.Name):
		return r.adviceForKind()
	case r.rolled.Spec.Paused:
		return "the Deployment is paused"
	case strategy.Type == "OnDelete":
		return "the strategy is OnDelete, so delete the pod"
	case !slices.ContainsFunc(r.outdated, func(p *pod) bool { return !isPartitioned(p) }):
		return fmt.Sprintf("the partition is %d, so lower it or delete the pod", strategy.RollingUpdate.Partition)
	case !r.isRestarted() && !r.rollout.Restarted[r.String()].Before(r.settledAt()):
		return "its restart was undone: something has removed warder/restarted-at, so restart it yourself"
	case r.isRestarted() && r.kind == "StatefulSet" && !r.allOutdatedPodsWork():
		return "a StatefulSet does not replace an unready pod, so delete that"
	}
	return ""
}

func (r *reader) allOutdatedPodsWork() bool {
	return !slices.ContainsFunc(r.outdated, func(p *pod) bool { return !r.isWorking(p) })
}

func (r *reader) adviceForKind() string {
	switch r.kind {
	case "Pod":
		return "delete the pod"
	case "Job":
		return "wait until the Job ends"
	case "Rollout":
		return "run kubectl argo rollouts restart " + r.name.Name
	case "Deployment", "StatefulSet", "DaemonSet":
		return "its workload no longer wants it; wait, or delete the pod"
	}
	return "the agent cannot restart a " + r.kind + ", so restart it yourself"
}

// delay says what a rollout waits for, or is empty.
func (r *reader) delay() string {
	for _, p := range slices.Concat(r.unstarted, r.unready) {
		if obstacle := p.obstacle(); obstacle != "" {
			return "pod " + p.Metadata.Name + " " + obstacle
		}
	}
	switch refusal := r.rolled.Status.Conditions.find("ReplicaFailure"); {
	case refusal.Status == "True":
		return "Kubernetes refuses its new pods: " + refusal.Reason
	case r.before.IsDown:
		return "it was down before the change, so delete its old pods"
	case r.isStalled():
		return "its rollout has passed its deadline"
	case len(r.unready) > 0:
		return "pod " + r.unready[0].Metadata.Name + " is not ready"
	}
	return ""
}

// rank orders the restarts. A smaller one is earlier.
func (r *reader) rank() int {
	const needsRepair, losesNoPod, other, wasDown = 0, 1, 2, 3
	switch {
	case !r.isTested:
		return wasDown
	case r.rollout.IsReturn && !r.allOutdatedPodsWork():
		return needsRepair
	case r.kind == "Deployment" && r.rolled.Spec.Strategy.Type != "Recreate" && r.rolled.Spec.Template.hasProbe():
		return losesNoPod
	}
	return other
}
