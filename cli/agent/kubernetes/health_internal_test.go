package kubernetes

import (
	"slices"
	"testing"
	"time"
)

var podCreation = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func podSecond(second int) time.Time { return podCreation.Add(time.Duration(second) * time.Second) }

func waitingFor(reason string) (c containerStatus) {
	c.State.Waiting.Reason = reason
	return c
}

func runningFrom(second, restarts int) containerStatus {
	c := containerStatus{RestartCount: restarts}
	c.State.Running.StartedAt = podSecond(second)
	return c
}

func exitedWith(code, restarts int) containerStatus {
	c := containerStatus{RestartCount: restarts}
	c.State.Terminated.StartedAt, c.State.Terminated.ExitCode = podSecond(1), code
	return c
}

func scheduledPod(containers ...containerStatus) *pod {
	p := &pod{}
	p.Metadata.CreationTimestamp, p.Spec.NodeName, p.Status.ContainerStatuses = podCreation, "node", containers
	return p
}

func withCondition(p *pod, kind, status string, second int) *pod {
	p.Status.Conditions = append(p.Status.Conditions, condition{Type: kind, Status: status, LastTransitionTime: podSecond(second)})
	return p
}

func withInit(restartPolicy string, status containerStatus) *pod {
	p := scheduledPod(waitingFor(initsAreFirst))
	p.Spec.InitContainers = []container{{Name: "another", RestartPolicy: "Always"}, {Name: "init", RestartPolicy: restartPolicy}}
	status.Name = "init"
	p.Status.InitContainerStatuses = []containerStatus{status}
	return p
}

func TestWhenAPodHasFailed(t *testing.T) {
	const crashes, cannotStart, isLate = "is in a crash loop", "cannot start: " + configError, "has not become ready in 1m0s"
	for name, c := range map[string]struct {
		pod        *pod
		since, now int
		want       string
	}{
		"a config error for 29 seconds":     {scheduledPod(waitingFor(configError)), -100, 29, ""},
		"a config error for 30 seconds":     {scheduledPod(waitingFor(configError)), -100, 30, cannotStart},
		"a config error, with new values":   {scheduledPod(waitingFor(configError)), 100, 129, ""},
		"a crash loop for 29 seconds":       {scheduledPod(waitingFor(crashLoop)), 0, 29, ""},
		"a crash loop for 30 seconds":       {scheduledPod(waitingFor(crashLoop)), 0, 30, crashes},
		"the first crash":                   {scheduledPod(exitedWith(1, 0)), 0, 40, ""},
		"the second crash":                  {scheduledPod(exitedWith(1, 1)), 0, 40, crashes},
		"a second exit without an error":    {scheduledPod(exitedWith(0, 1)), 0, 40, ""},
		"unready for a minute":              {scheduledPod(runningFrom(10, 0)), 0, 70, ""},
		"unready for longer":                {scheduledPod(runningFrom(10, 0)), 0, 71, isLate},
		"unready, with new values":          {scheduledPod(runningFrom(10, 0)), 20, 71, ""},
		"a container that started late":     {scheduledPod(runningFrom(10, 0), runningFrom(50, 0)), 0, 71, ""},
		"a restart gains no time":           {scheduledPod(runningFrom(10, 0), runningFrom(50, 1)), 0, 71, isLate},
		"it was ready until a moment ago":   {withCondition(scheduledPod(runningFrom(10, 0)), "Ready", "False", 60), 0, 71, ""},
		"ready":                             {withCondition(scheduledPod(runningFrom(10, 0)), "Ready", "True", 11), 0, 900, ""},
		"a missing image is not our fault":  {scheduledPod(waitingFor("ErrImagePull")), 0, 900, ""},
		"a missing node is not our fault":   {withCondition(scheduledPod(), "PodScheduled", "False", 0), 0, 900, ""},
		"an init container that never ends": {withInit("", runningFrom(1, 0)), 0, 900, isLate},
	} {
		if got := c.pod.fault(podSecond(c.since), podSecond(c.now), time.Minute); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWhenAPodHasCertainlyGotNoValues(t *testing.T) {
	unscheduled := scheduledPod()
	unscheduled.Spec.NodeName = ""
	for name, c := range map[string]struct {
		pod  *pod
		now  int
		want bool
	}{
		"it has started":                {scheduledPod(runningFrom(1, 0), waitingFor(configError)), 900, false},
		"it is ready":                   {withCondition(scheduledPod(), "Ready", "True", 1), 900, false},
		"it has no node":                {unscheduled, 1, true},
		"a config error":                {scheduledPod(waitingFor(configError)), 1, true},
		"no image":                      {scheduledPod(waitingFor("ErrImagePull")), 1, true},
		"no status yet":                 {scheduledPod(), 1, false},
		"being created for ten minutes": {scheduledPod(waitingFor(beingCreated)), 600, false},
		"being created for longer":      {scheduledPod(waitingFor(beingCreated)), 601, true},
		"its init is being created":     {withInit("", waitingFor(initsAreFirst)), 1, false},
	} {
		if got := c.pod.hasNeverRun(podSecond(c.now)); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestWhenAnInitContainerLetsTheNextOneStart(t *testing.T) {
	started := runningFrom(1, 0)
	started.Started = true
	for name, c := range map[string]struct {
		pod  *pod
		want bool
	}{
		"it has succeeded":           {withInit("", exitedWith(0, 0)), true},
		"it has failed":              {withInit("", exitedWith(1, 0)), false},
		"it still runs":              {withInit("", started), false},
		"a sidecar that has started": {withInit("Always", started), true},
		"a sidecar that is starting": {withInit("Always", runningFrom(1, 0)), false},
	} {
		if got := c.pod.isCreatingNextContainer(); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestAReadyPodNeedsAProbeOrAMinuteWithoutACrash(t *testing.T) {
	probe := &struct{}{}
	for name, c := range map[string]struct {
		ready         string
		container     container
		lastExit, now int
		want          bool
	}{
		"no crash":                 {"True", container{}, 0, 1, true},
		"unready":                  {"False", container{ReadinessProbe: probe}, 0, 100, false},
		"59 seconds after a crash": {"True", container{}, 1, 59, false},
		"a minute after a crash":   {"True", container{}, 1, 60, true},
		"a readiness probe":        {"True", container{ReadinessProbe: probe}, 1, 1, true},
		"a startup probe":          {"True", container{StartupProbe: probe}, 1, 1, true},
	} {
		status := runningFrom(0, 1)
		status.LastState.Terminated.ExitCode = c.lastExit
		p := withCondition(scheduledPod(status), "Ready", c.ready, 0)
		p.Spec.Containers = []container{c.container}
		if got := p.works(podSecond(c.now)); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestWhenAPodCanHaveReadAMountedSecret(t *testing.T) {
	mount := func(subPath string) container {
		return container{VolumeMounts: []struct{ Name, SubPath, SubPathExpr string }{{Name: "v", SubPath: subPath}}}
	}
	const created, started, now = 0, 10, 100
	for name, c := range map[string]struct {
		change func(*pod)
		want   int
	}{
		"it reads the files again":  {func(*pod) {}, now},
		"it rereads another Secret": {func(p *pod) { p.Metadata.Annotations.Rereads = "other" }, started},
		"it is not ready":           {func(p *pod) { p.Status.Conditions = nil }, started},
		"it is terminating":         {func(p *pod) { p.Metadata.DeletionTimestamp = podSecond(90) }, started},
		"one mount has a subPath":   {func(p *pod) { p.Spec.Containers = []container{mount("key"), mount("")} }, created},
		"a driver has logged in":    {func(p *pod) { p.Spec.Volumes[0].hasFiles = false }, created},
		"it has no status yet":      {func(p *pod) { p.Status.Conditions, p.Status.ContainerStatuses = nil, nil }, created},
	} {
		p := withCondition(scheduledPod(runningFrom(started, 0)), "Ready", "True", started)
		p.Metadata.Annotations.Rereads = "other, db"
		p.Spec.Containers, p.Spec.Volumes = []container{mount("")}, []volume{{name: "v", secrets: []string{"db"}, hasFiles: true}}
		c.change(p)
		times := p.readTimes("db", p.statuses(), podSecond(now))
		if got := slices.MinFunc(times, time.Time.Compare); !got.Equal(podSecond(c.want)) {
			t.Errorf("%s: the earliest read is after %v, want %d seconds", name, got.Sub(podCreation), c.want)
		}
	}
}
