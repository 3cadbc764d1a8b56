package kubernetes

import "time"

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

// progressDeadline applies to StatefulSets and DaemonSets, which have none. It is a Deployment's default.
const progressDeadline = 10 * time.Minute

// Copy is one credential's values in one Secret.
//
//	                   the write          settled
//	a pod's start: ── old ──┼── unknown ─────┼── current, once it is ready ──►
//	                        └─ the margin ───┘
type Copy struct {
	UID     string // of the Secret
	secret  Name
	history history
	margin  time.Duration
}

// Copy describes a Secret after a successful [Client.Keep]; before one, it has no UID.
// For the margin after a write, a kubelet may still hand out earlier values.
func (c *Client) Copy(secret Name, credential string, margin time.Duration) Copy {
	return Copy{c.kept[secret].uid, secret, c.kept[secret].histories[credential], margin}
}

// SettledAt returns when all kubelets have the values.
func (c Copy) SettledAt() time.Time { return c.history.last().At.Add(c.margin) }

// VersionAt returns the oldest version that a kubelet may hand out at a time, or 0 if that is unknown.
func (c Copy) VersionAt(at time.Time) uint32 { return c.history.versionAt(at.Add(-c.margin)) }

// Use is a workload's use of a copy.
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

// UseBy returns the state of a workload's worst pod, and whether it is time for a restart.
func (c Copy) UseBy(w *Workload) (use Use, needsRestart bool) {
	var hasOutdated, hasWorking bool
	settled := c.SettledAt()
	for _, p := range w.pods {
		if when := p.reads(c.secret.Name); when != never {
			readAt := p.readAt(when, w.listedAt)
			use = use.Worse(c.useByPod(p, readAt))
			hasOutdated = hasOutdated || readAt.Before(settled) && !p.isTerminating() && when != continually
			hasWorking = hasWorking || p.isReady() && !p.isTerminating()
		}
	}
	spec, status := w.rolled.Spec, w.rolled.Status
	if spec.Template.reads(c.secret.Name) == never || spec.Replicas+status.DesiredNumberScheduled == 0 {
		return use, false
	}
	if !hasWorking || status.AvailableReplicas+status.NumberAvailable == 0 { // as between the old and the new pods of "Recreate"
		use = use.Worse(Use{Unknown, c.VersionAt(w.listedAt), "it has no available pod"})
	}
	switch {
	case hasOutdated && spec.Paused:
		use.Detail += "; the Deployment is paused"
	case hasOutdated && spec.UpdateStrategy.Type == "OnDelete":
		use.Detail += "; the strategy is OnDelete, so delete the pod"
	case (hasOutdated || !hasWorking) && w.hasStalledSince(settled):
		use.State, use.Detail = Failed, "its rollout has passed its deadline"
	default:
		needsRestart = hasOutdated && !w.listedAt.Before(settled) && spec.Template.restartedAt().Before(settled)
	}
	return use, needsRestart
}

func (c Copy) useByPod(p *pod, readAt time.Time) Use {
	version, name := c.VersionAt(readAt), "pod "+p.Metadata.Name
	switch {
	case readAt.Before(c.SettledAt()) && p.isTerminating():
		return Use{Old, version, name + " has not ended yet"}
	case readAt.Before(c.history.last().At):
		return Use{Old, version, name + " is older than the change"}
	case readAt.Before(c.SettledAt()):
		return Use{Unknown, version, name + " may have got an old value from its kubelet"}
	case !p.isReady() && !p.isTerminating():
		return Use{Unknown, version, name + " is not ready"}
	}
	return Use{State: Current, Version: version}
}

// hasStalledSince reports whether a rollout that began after a time has passed its deadline. An earlier one was about other values.
func (w *Workload) hasStalledSince(settled time.Time) bool {
	if w.rolled.Spec.Template.restartedAt().Before(settled) || w.rolled.Status.ObservedGeneration < w.rolled.Metadata.Generation {
		return false
	}
	if w.kind == "Deployment" {
		return w.rolled.Status.Conditions.find("Progressing").Reason == "ProgressDeadlineExceeded"
	}
	for _, p := range w.pods {
		since := later(p.Metadata.CreationTimestamp, p.Status.Conditions.find("Ready").LastTransitionTime)
		if !p.isReady() && w.listedAt.Sub(later(since, w.rolled.Spec.Template.restartedAt())) > progressDeadline {
			return true
		}
	}
	return false
}
