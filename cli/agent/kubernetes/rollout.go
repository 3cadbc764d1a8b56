package kubernetes

import (
	"slices"
	"time"
)

const (
	rolloutAnnotation = "warder/rollout"
	// maxStandings keeps the annotations far below their limit of 256 KiB.
	maxStandings = 400
	// afterPass is how long a failure still counts after all workloads have worked. It covers two exits after a minute each.
	afterPass = 3 * time.Minute
)

// rollout is what the agent knows about the latest change of a Secret. It is an annotation, so it survives the agent's restart.
type rollout struct {
	// Written is as in the Secret's history. If they differ, this annotation is about an earlier change.
	Written time.Time `json:"written"`
	// IsReturn means that the change has brought back an earlier version.
	IsReturn bool `json:"return,omitempty"`
	// FollowsPass means that the workloads had worked with the replaced values. So these cannot explain a failure within the margin.
	FollowsPass bool `json:"follows_pass,omitempty"`
	// Before has the workloads' health before the change. Only a workload that it names can fail.
	Before    map[string]standing  `json:"before,omitempty"`
	Restarted map[string]time.Time `json:"restarted,omitempty"`
	Passed    time.Time            `json:"passed,omitzero"`
}

// standing is how well a workload has worked. The zero value is a healthy one.
type standing struct {
	IsDown bool `json:"down,omitempty"`
	// Failing is the number of pods that had failed, while others worked.
	Failing int `json:"failing,omitempty"`
	// Start is how many seconds its quickest pod needed to become ready, rounded up. It is 0 if that is unknown.
	Start int `json:"start,omitempty"`
}

// standingOf judges some pods of one workload.
func standingOf(pods []*pod, now time.Time) (s standing) {
	var starts []int
	for _, p := range pods {
		switch {
		case p.works(now):
			starts = append(starts, int(p.readinessSince().Sub(p.firstStart()).Seconds())+1)
		case p.hasNeverRun(now):
		case p.hasJustCrashed(now) || p.fault(time.Time{}, now, minPatience) != "":
			s.Failing++
		}
	}
	if starts == nil {
		return standing{IsDown: true}
	}
	s.Start = min(max(slices.Min(starts), 1), int(time.Hour.Seconds()))
	return s
}

// excuses reports whether a workload is no worse than before, if so many of its pods work, and so many do not.
func (s standing) excuses(working, failing int) bool {
	if s.IsDown || failing == 0 {
		return true
	}
	return working > 0 && failing <= s.Failing
}

// nextRollout returns the rollout of next. Another version begins a new one, even if the values stay.
func (k keptSecret) nextRollout(next keptSecret) *rollout {
	previous := k.rollout
	if previous == nil || !previous.Written.Equal(k.writtenAt()) {
		previous = &rollout{Written: k.writtenAt()}
	}
	r := &rollout{Written: next.writtenAt(), FollowsPass: !previous.Passed.IsZero()}
	hasChanged := !r.Written.Equal(previous.Written)
	if !hasChanged {
		r.Restarted = previous.Restarted
	}
	for credential, h := range k.histories {
		if version, stays := next.Versions[credential]; stays && version != h.last().Version {
			hasChanged = true
			r.IsReturn = r.IsReturn || version < h.last().Version
		}
	}
	if !hasChanged {
		return previous
	}
	for _, w := range readersOf(next.Name, next.Workloads) {
		r.note(w, standingOf(w.activePods(next.Name), w.listedAt))
	}
	if !r.FollowsPass { // the replaced values may be why a workload is down
		for name, s := range previous.Before {
			if !s.IsDown {
				r.noteByName(name, s)
			}
		}
	}
	return r
}

func (r *rollout) note(w *Workload, s standing) { r.noteByName(w.String(), s) }

func (r *rollout) noteByName(name string, s standing) {
	if r.Before == nil {
		r.Before = map[string]standing{}
	}
	if _, isKnown := r.Before[name]; isKnown || len(r.Before) < maxStandings {
		r.Before[name] = s
	}
}

func (r *rollout) noteRestart(w *Workload) {
	if r.Restarted == nil {
		r.Restarted = map[string]time.Time{}
	}
	r.Restarted[w.String()] = time.Now().UTC()
}

// isOpen reports whether a failure can still be due to the change.
func (r *rollout) isOpen(now time.Time) bool {
	return r.Passed.IsZero() || now.Sub(r.Passed) < afterPass
}
