package kubernetes

import (
	"slices"
	"time"
)

const (
	// progressDeadline applies to workloads that have none. It is a Deployment's default.
	progressDeadline = 10 * time.Minute
	// crashPatience is how long a new pod may crash. A kubelet starts its container three times meanwhile.
	crashPatience = 30 * time.Second
	// minPatience is the least time that a running pod gets to become ready.
	minPatience = time.Minute
	// provingTime is how long a pod without a probe runs before the next workload restarts. It is ready as soon as it starts.
	provingTime = 30 * time.Second
)

// The reasons of a waiting container that the agent tells apart.
const (
	crashLoop     = "CrashLoopBackOff"
	configError   = "CreateContainerConfigError" // for example, the Secret lacks a key
	beingCreated  = "ContainerCreating"
	initsAreFirst = "PodInitializing"
)

type containerStatus struct {
	Name             string
	RestartCount     int
	Started          bool
	State, LastState struct {
		Waiting             struct{ Reason string }
		Running, Terminated struct {
			StartedAt time.Time
			ExitCode  int
		}
	}
}

// startedAt returns the container's latest start, or zero.
func (c containerStatus) startedAt() time.Time {
	return later(later(c.State.Running.StartedAt, c.State.Terminated.StartedAt), c.LastState.Terminated.StartedAt)
}

// isBetweenCrashes reports whether the container has failed more than once, and waits for its next start.
func (c containerStatus) isBetweenCrashes() bool {
	return c.State.Waiting.Reason == crashLoop || (c.RestartCount > 0 && c.State.Terminated.ExitCode != 0)
}

func (p *pod) hasProbe() bool {
	return slices.ContainsFunc(p.containers(), func(c container) bool { return c.ReadinessProbe != nil || c.StartupProbe != nil })
}

// readinessSince returns when the pod became ready, or unready.
func (p *pod) readinessSince() time.Time {
	return later(p.createdAt(), p.Status.Conditions.find("Ready").LastTransitionTime)
}

// firstStart returns the earliest of its containers' latest starts, or zero if none has started.
func (p *pod) firstStart() time.Time {
	var starts []time.Time
	for _, c := range p.statuses() {
		if !c.startedAt().IsZero() {
			starts = append(starts, c.startedAt())
		}
	}
	if starts == nil {
		return time.Time{}
	}
	return earliest(starts)
}

func (p *pod) hasJustCrashed(now time.Time) bool {
	return slices.ContainsFunc(p.statuses(), func(c containerStatus) bool {
		return c.LastState.Terminated.ExitCode != 0 && now.Sub(c.State.Running.StartedAt) < time.Minute
	})
}

// works does not trust a pod without a probe after a crash, because such a pod is also ready between its crashes.
func (p *pod) works(now time.Time) bool {
	return p.isReady() && (p.hasProbe() || !p.hasJustCrashed(now))
}

func (p *pod) waitsWith(reason string) bool {
	return slices.ContainsFunc(p.statuses(), func(c containerStatus) bool { return c.State.Waiting.Reason == reason })
}

// obstacle says what keeps a container from starting, unless its program or its values may be the cause.
func (p *pod) obstacle() string {
	if p.Status.Conditions.find("PodScheduled").Status == "False" {
		return "cannot be scheduled"
	}
	for _, c := range p.statuses() {
		if reason := c.State.Waiting.Reason; !slices.Contains([]string{"", crashLoop, configError, initsAreFirst}, reason) {
			return "has not started: " + reason
		}
	}
	if p.isCreatingNextContainer() {
		return "has not started: " + initsAreFirst
	}
	return ""
}

// isCreatingNextContainer reports whether the kubelet is preparing a container, for example by pulling its image. In a pod with init
// containers, it gives that the same reason as a container that waits for an earlier one.
func (p *pod) isCreatingNextContainer() bool {
	isWaiting := func(c containerStatus) bool { return c.State.Waiting.Reason == initsAreFirst }
	for _, c := range p.Status.InitContainerStatuses {
		if !p.letsNextStart(c) {
			return isWaiting(c)
		}
	}
	return slices.ContainsFunc(p.Status.ContainerStatuses, isWaiting)
}

// letsNextStart reports whether an init container has succeeded, or is a sidecar that has started.
func (p *pod) letsNextStart(status containerStatus) bool {
	isSidecar := func(c container) bool { return c.Name == status.Name && c.RestartPolicy == "Always" }
	if slices.ContainsFunc(p.Spec.InitContainers, isSidecar) {
		return status.Started
	}
	ended := status.State.Terminated
	return !ended.StartedAt.IsZero() && ended.ExitCode == 0
}

// runningSince returns when the pod's last container has started for the first time, as far as the status shows.
func (p *pod) runningSince() time.Time {
	since := p.firstStart()
	for _, c := range p.statuses() {
		if c.RestartCount == 0 {
			since = later(since, c.startedAt())
		}
	}
	return since
}

// hasNeverRun reports whether the pod has certainly got no values. A container that is being created may run, because the status lags.
func (p *pod) hasNeverRun(now time.Time) bool {
	switch {
	case p.isReady() || !p.firstStart().IsZero():
		return false
	case p.Spec.NodeName == "" || p.waitsWith(configError):
		return true
	case p.obstacle() == "", p.waitsWith(beingCreated), p.isCreatingNextContainer():
		return now.Sub(p.createdAt()) > progressDeadline
	}
	return true
}

// fault says how the pod has failed since a time, or is empty. patience is how long it may run without being ready.
func (p *pod) fault(since, now time.Time, patience time.Duration) string {
	mayStillCrash := now.Sub(later(since, p.createdAt())) < crashPatience
	switch {
	case p.isReady() || p.obstacle() != "":
		return ""
	case slices.ContainsFunc(p.statuses(), containerStatus.isBetweenCrashes) && !mayStillCrash:
		return "is in a crash loop"
	case p.waitsWith(configError) && !mayStillCrash:
		return "cannot start: " + configError
	case now.Sub(later(later(since, p.runningSince()), p.readinessSince())) > patience:
		return "has not become ready in " + patience.String()
	}
	return ""
}
