package secrets_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

const restartsDB = "--secret shop/db=app --restart"

// kubernetesFixture has an agent that keeps the secret shop/app in a mock of Kubernetes.
type kubernetesFixture struct {
	*sourceFixture
	*mockKubernetes
	agent *program
}

// newKubernetesFixture returns when the workloads have run for a while with the first version.
func newKubernetesFixture(t *testing.T, flags string, workloads ...*mockWorkload) *kubernetesFixture {
	f := &kubernetesFixture{sourceFixture: newSourceFixture(testnode.NewOperatorFixture(t)), mockKubernetes: startMockKubernetes(t)}
	f.startAgent(flags)
	t.Cleanup(func() {
		if f.stopAgent(); t.Failed() {
			t.Log(&f.agent.stderr)
		}
	})
	time.Sleep(8 * time.Second)
	for _, w := range workloads {
		f.add(w)
	}
	time.Sleep(40 * time.Second)
	return f
}

func (f *kubernetesFixture) startAgent(flags string) {
	f.agent = f.start("agent kubernetes --margin 3s --refresh 5s --server " + f.url + " " + flags)
}

func (f *kubernetesFixture) stopAgent() {
	f.agent.stop()
	f.agent.exitCode()
}

func (f *kubernetesFixture) setHost(host string) { f.set("update shop/app", "host", host) }

// within waits until a condition on the mock holds.
func (f *kubernetesFixture) within(limit time.Duration, what string, holds func() bool) {
	f.T.Helper()
	for began, isMet := time.Now(), false; ; time.Sleep(time.Second) {
		if f.do(func() { isMet = holds() }); isMet {
			return
		}
		if time.Since(began) >= limit {
			status, _, _ := f.Try(showRotation, "")
			f.T.Fatalf("not within %s: %s\n%s", limit, what, status)
		}
	}
}

func (f *kubernetesFixture) awaitHost(limit time.Duration, host string) {
	f.T.Helper()
	f.within(limit, "the Secret has the host "+host, func() bool {
		return f.secrets["db"] != nil && string(f.secrets["db"].Data["host"]) == host
	})
}

func (f *kubernetesFixture) expectRestarts(want ...int) {
	f.T.Helper()
	var got []int
	f.do(func() {
		for _, w := range f.workloads {
			got = append(got, len(w.patches))
		}
	})
	if !slices.Equal(got, want) {
		f.T.Fatalf("the workloads have restarted %v times; want %v", got, want)
	}
}

// rotateAtSource starts a rotation, whose old password the source revokes when nothing blocks.
func (f *kubernetesFixture) rotateAtSource() {
	f.serve()
	f.Warder("rotation start shop/app --no-wait")
}

func (f *kubernetesFixture) acceptsFirstPassword() bool {
	f.sourceFixture.mu.Lock()
	defer f.sourceFixture.mu.Unlock()
	return f.passwords[firstPassword]
}

// shortForm keeps only some of a table's cases under -short.
func shortForm[Case any](cases map[string]Case, names ...string) map[string]Case {
	if testing.Short() {
		maps.DeleteFunc(cases, func(name string, _ Case) bool { return !slices.Contains(names, name) })
	}
	return cases
}

//suite:slow
func TestWorkloadsOfASecretRestartOneAtATime(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var workloads []*mockWorkload
		for i := range 5 {
			workloads = append(workloads, &mockWorkload{name: fmt.Sprint("web", i), recreates: true, startup: 5 * time.Second})
		}
		f := newKubernetesFixture(t, restartsDB, workloads...)
		f.setHost("two")
		time.Sleep(6 * time.Second)
		f.Fails(waitForApp, `old +1 +Deployment shop/web4 .*waits for Deployment shop/web0`)
		f.stopAgent()
		f.startAgent(restartsDB)
		f.Warder(waitLong, "consumers: 6")
		f.expectRestarts(1, 1, 1, 1, 1)
		for i, w := range workloads[1:] {
			if gap := w.patches[0].Sub(workloads[i].patches[0]); gap < w.startup {
				t.Errorf("%s has restarted %s after the one before", w.name, gap)
			}
		}
	})
}

//suite:slow
func TestSecretReturnsAfterABadValue(t *testing.T) {
	for name, first := range shortForm(map[string]mockWorkload{
		"crash loop":    {},
		"never ready":   {hangs: true},
		"Recreate":      {recreates: true, hangs: true},
		"StatefulSet":   {kind: "StatefulSet"},
		"no probe":      {lacksProbe: true, startup: 14 * time.Second},
		"one pod fails": {hasBrokenPod: true, recreates: true},
	}, "crash loop", "Recreate", "no probe") {
		testnode.Subtest(t, name, func(t *testing.T) {
			first.name = "first"
			other := &mockWorkload{name: "other", kind: "StatefulSet", hasBrokenPod: first.hasBrokenPod}
			f := newKubernetesFixture(t, restartsDB, &first, other)
			f.setHost("bad")
			f.awaitHost(time.Second, "bad")
			f.awaitHost(150*time.Second, "one")
			f.Fails(waitForApp, `shop/first: pod first-`)

			time.Sleep(4 * time.Second) // the margin
			f.do(func() { other.pods = other.pods[:1] })
			f.within(time.Minute, "all pods have the last good value", func() bool {
				isDown := func(p *mockPod) bool { return p.host != "one" || (p.ordinal == 1 && !p.isReady) }
				return !slices.ContainsFunc(slices.Concat(first.pods, other.pods), isDown)
			})
			time.Sleep(40 * time.Second)
			f.stopAgent()
			f.startAgent(restartsDB)
			time.Sleep(10 * time.Second)
			f.awaitHost(0, "one")
			f.Fails(waitLong, "has failed with version 2", `failed +2 .*shop/first: pod first-`)
			f.within(0, "the other workload has not restarted", func() bool { return len(other.patches) == 0 })
		})
	}
}

func TestBadValueThatOnlyAReplacedPodHasTried(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		web := &mockWorkload{name: "web", kind: "Rollout"}
		f := newKubernetesFixture(t, "--secret shop/db=app --watch-pods", web)
		f.setHost("bad")
		f.awaitHost(time.Second, "bad")
		f.do(func() { web.pods = web.pods[:1] })
		f.awaitHost(time.Minute, "one")
		f.within(time.Minute, "both pods work", func() bool { return web.readyPods() == 2 })
		f.Fails(waitLong, `failed +2 .*Rollout shop/web`)

		f.Warder("secret restore shop/app --version 1")
		f.Warder(waitLong, "active version: 3") // the pods have those values already
	})
}

//suite:slow
func TestGoodValueFollowsABadOne(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		first, other := &mockWorkload{name: "first", recreates: true}, &mockWorkload{name: "other", kind: "StatefulSet"}
		f := newKubernetesFixture(t, restartsDB, first, other)
		f.setHost("bad")
		time.Sleep(15 * time.Second)
		f.setHost("bad again") // the first workload is down now, and has still worked before
		f.awaitHost(2*time.Minute, "bad again")
		f.awaitHost(2*time.Minute, "one")
		f.within(0, "the other workload has not restarted", func() bool { return len(other.patches) == 0 })
		f.setHost("two")
		f.Warder(waitLong, "active version: 4")
		f.within(0, "all pods work", func() bool { return first.readyPods()+other.readyPods() == 4 })
	})
}

func TestWorkloadThatLosesNoPodTriesFirst(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newKubernetesFixture(t, restartsDB,
			&mockWorkload{name: "a", recreates: true}, &mockWorkload{name: "b", lacksProbe: true}, &mockWorkload{name: "c"})
		f.setHost("bad")
		f.awaitHost(time.Second, "bad")
		f.awaitHost(time.Minute, "one")
		f.expectRestarts(0, 0, 1)
	})
}

func TestFailedValueIsTriedAgainOnlyOnRequest(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		web := &mockWorkload{name: "web"}
		f := newKubernetesFixture(t, restartsDB, web)
		f.setHost("bad")
		f.Fails(waitLong, "has failed with version 2")
		f.ClockOffset.Add(int64(11 * time.Minute))
		second := f.start("agent kubernetes --margin 3s --server " + f.url + " " + restartsDB) // as during a rolling update of the agent
		time.Sleep(5 * time.Second)
		second.stop()
		second.expectEnd(0, "starts with version 1")
		f.Warder("rotation forget shop/app failed")
		f.awaitHost(10*time.Second, "bad")
		f.Fails(waitLong, "has failed with version 2")
		f.awaitHost(0, "one")
	})
}

func TestWorkloadWithoutAProbeIsUntested(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newKubernetesFixture(t, restartsDB, &mockWorkload{name: "web", lacksProbe: true})
		f.setHost("two")
		time.Sleep(70 * time.Second)
		f.Warder(waitForApp, "untested programs: 1", "readiness probe")
	})
}

//suite:slow
func TestSlowWorkloadIsNotBlamed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newKubernetesFixture(t, restartsDB, &mockWorkload{name: "slow", recreates: true, startup: 150 * time.Second})
		time.Sleep(2 * time.Minute)
		f.setHost("two")
		f.Warder("rotation wait shop/app --timeout 4m")
	})
}

//suite:slow
func TestWorkloadThatWasDownDoesNotBlameTheValue(t *testing.T) {
	for name, down := range shortForm(map[string]mockWorkload{
		"crash loop":  {isBroken: true},
		"no probe":    {isBroken: true, lacksProbe: true},
		"never ready": {isBroken: true, hangs: true, recreates: true},
		"one pod":     {hasBrokenPod: true, recreates: true},
		"never ran":   {lacksNodes: true},
	}, "crash loop", "never ran") {
		testnode.Subtest(t, name, func(t *testing.T) {
			down.name = "down"
			f := newKubernetesFixture(t, restartsDB, &down, &mockWorkload{name: "web"})
			time.Sleep(2 * time.Minute) // a crash loop has long pauses by then
			f.rotateAtSource()
			f.Warder("rotation wait shop/app --timeout 90s", "active version: 2")
			f.within(10*time.Second, "the old password is revoked", func() bool { return !f.acceptsFirstPassword() })
		})
	}
}

func TestWorkloadThatIsDownAloneNeedsAnotherTest(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newKubernetesFixture(t, restartsDB, &mockWorkload{name: "down", isBroken: true, recreates: true})
		f.setHost("two")
		f.Fails("rotation wait shop/app --timeout 20s", "may still be in use", "!failed")
		f.rotateAtSource()
		f.within(time.Minute, "the old password is revoked", func() bool { return !f.acceptsFirstPassword() })
	})
}

//suite:slow
func TestWorkloadThatWasDownDoesNotBlockACancellation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newKubernetesFixture(t, restartsDB, &mockWorkload{name: "down", isBroken: true}, &mockWorkload{name: "web"})
		f.serve()
		f.Warder("rotation start shop/app --timeout 3m") // the first password cannot come back
		password := strings.TrimSpace(f.Warder("secret get shop/app password"))
		f.Warder("rotation source shop/app --overlap 40s")
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "current +3")
		f.awaitSwitch()
		f.Warder("rotation cancel shop/app --timeout 3m")
		f.expectWorking(password)
	})
}

func TestWorkloadsGoOnAfterAFailureWithoutAWayBack(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		first := &mockWorkload{name: "first"}
		f := newKubernetesFixture(t, restartsDB, first, &mockWorkload{name: "other"})
		f.setHost("two")
		f.Warder("secret destroy shop/app 1 --yes")
		f.do(func() { first.hangs, first.startup = true, time.Hour })
		time.Sleep(90 * time.Second)
		f.awaitHost(0, "two")
		f.expectRestarts(1, 1)
		f.Fails(waitForApp, `failed +2 .*shop/first`)
	})
}

//suite:slow
func TestWorkloadThatFailsWithBothValuesIsOnlyDown(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		first := &mockWorkload{name: "first", recreates: true}
		f := newKubernetesFixture(t, restartsDB, first, &mockWorkload{name: "web"})
		f.rotateAtSource()
		f.within(time.Minute, "a restart", func() bool {
			first.isBroken = len(first.patches) > 0
			return first.isBroken
		})
		f.within(8*time.Minute, "the old password is revoked", func() bool { return !f.acceptsFirstPassword() })
		f.Warder(showRotation, `Deployment shop/first .*was down`, "!failed")
	})
}

//suite:slow
func TestRotationSaysWhyAWorkloadKeepsItsOldValue(t *testing.T) {
	for want, test := range map[string]struct {
		workload mockWorkload
		change   func(*mockKubernetes, *mockWorkload) // in each second
		restarts int
	}{
		"kubectl argo rollouts restart web": {workload: mockWorkload{kind: "Rollout"}},
		"cannot restart a CloneSet":         {workload: mockWorkload{kind: "CloneSet"}},
		"partition is 1":                    {workload: mockWorkload{kind: "StatefulSet", partition: 1}, restarts: 1},
		"partition is 2":                    {workload: mockWorkload{kind: "StatefulSet", partition: 2}},
		"cannot be scheduled":               {change: func(_ *mockKubernetes, w *mockWorkload) { w.lacksNodes = true }, restarts: 1},
		"restart was undone":                {change: func(_ *mockKubernetes, w *mockWorkload) { w.restartedAt = "" }, restarts: 1},
		"restart has failed.*forbidden":     {change: func(k *mockKubernetes, _ *mockWorkload) { k.forbidden = []string{"PATCH web"} }},
	} {
		testnode.Subtest(t, want, func(t *testing.T) {
			web := &test.workload
			web.name = "web"
			f := newKubernetesFixture(t, restartsDB, web)
			f.setHost("two")
			for second := range 40 {
				if test.change != nil {
					f.do(func() { test.change(f.mockKubernetes, web) })
				}
				if second%15 == 14 {
					f.stopAgent()
					f.startAgent(restartsDB)
				}
				time.Sleep(time.Second)
			}
			f.Fails(waitForApp, `old +1 +\w+ shop/web .*`+want, "!failed +2", "!no agent updates")
			f.expectRestarts(test.restarts)
		})
	}
}

//suite:slow
func TestRotationWaitsForASecretThatTheAgentCannotVerify(t *testing.T) {
	for want, spoil := range map[string]func(k *mockKubernetes, earlier *mockSecret){
		"does not belong to": func(k *mockKubernetes, earlier *mockSecret) {
			earlier.Metadata.Labels = nil
			k.secrets["db"] = earlier
		},
		`403: "db" is forbidden`: func(k *mockKubernetes, earlier *mockSecret) {
			k.secrets["db"], k.forbidden = earlier, []string{"PUT db"}
		},
		`403: "secrets" is forbidden`: func(k *mockKubernetes, _ *mockSecret) {
			delete(k.secrets, "db")
			k.forbidden = []string{"POST secrets"}
		},
		`403: "pods" is forbidden`: func(k *mockKubernetes, _ *mockSecret) { k.forbidden = []string{"GET pods"} },
	} {
		testnode.Subtest(t, want, func(t *testing.T) {
			f := newKubernetesFixture(t, restartsDB, &mockWorkload{name: "web"})
			var earlier *mockSecret
			f.do(func() { earlier = f.secrets["db"] })
			labels := maps.Clone(earlier.Metadata.Labels)
			f.Warder("rotation source shop/app --overlap 40s")
			f.rotateAtSource()
			f.awaitSwitch()
			f.do(func() { spoil(f.mockKubernetes, earlier) })
			time.Sleep(50 * time.Second)
			f.Warder(showRotation, `unknown +\d +Secret shop/db .*`+want)
			if !f.acceptsFirstPassword() {
				t.Fatal("the old password is revoked")
			}
			f.do(func() { f.forbidden, earlier.Metadata.Labels = nil, labels })
			f.within(time.Minute, "the old password is revoked", func() bool { return !f.acceptsFirstPassword() })
		})
	}
}

func TestStatusSaysThatTheRoleLacksASecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newKubernetesFixture(t, restartsDB, &mockWorkload{name: "web"})
		f.stopAgent()
		f.do(func() { f.forbidden = []string{"GET new"} })
		f.startAgent(restartsDB + " --secret shop/new=app")
		time.Sleep(time.Second)
		f.Fails(waitForApp, `unknown +\d +Secret shop/new .*"new" is forbidden`)
		f.setHost("two")
		f.Fails("rotation wait shop/app --timeout 30s", `Secret shop/new .*"new" is forbidden`, "!not proven")
		f.do(func() { f.forbidden = nil })
		f.Warder(waitLong, "consumers: 2")

		f.stopAgent()
		f.startAgent(restartsDB + " --key shop/new:host=app:host")
		time.Sleep(time.Second)
		f.Warder("secret update shop/app --remove host --stop-programs")
		f.Fails("rotation wait shop/app --timeout 5s", `unknown +\d +Secret shop/new .*has no field host`)
	})
}

//suite:slow
func TestStatusAndForgetNameASecretThatNoAgentKeeps(t *testing.T) {
	for name, flags := range map[string]string{
		"same credential":    restartsDB + " --secret shop/dropped=app",
		"another credential": "--secret shop/db=other --restart --secret shop/dropped=app",
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newKubernetesFixture(t, restartsDB)
			f.set("put shop/other --profile static", "host", "one")
			f.stopAgent()
			f.startAgent(flags)
			f.add(&mockWorkload{name: "worker", secret: "dropped"})
			time.Sleep(30 * time.Second)
			f.stopAgent()
			f.startAgent(strings.TrimSuffix(flags, " --secret shop/dropped=app"))
			f.setHost("two")
			const named = `Secret shop/dropped .*no agent updates it`
			f.Fails("rotation wait shop/app --timeout 20s", `unknown +\d +`+named, "Deployment shop/worker")
			if name == "same credential" {
				f.Warder(showRotation, "!Secret shop/db")
			}
			f.Fails("rotation forget shop/app unknown", `revoke .*Secret shop/dropped`)
			f.Warder("rotation forget shop/app unknown --yes")
			f.Warder("rotation wait shop/app --timeout 1m")
		})
	}
}

// An agent of release 0.7.0 has noted only its writes in the Secret, and has restarted all workloads at once.
//
//suite:slow
func TestWorkloadsThatAnAgentOfRelease070HasRestarted(t *testing.T) {
	for host, want := range map[string]string{"two": "no program uses", "bad": `failed +2 .*shop/first`} {
		testnode.Subtest(t, host, func(t *testing.T) {
			f := newKubernetesFixture(t, restartsDB, &mockWorkload{name: "first"}, &mockWorkload{name: "other", recreates: true})
			f.stopAgent()
			f.setHost(host)
			f.do(func() {
				written := `{"shop/app":[{"version":1,"at":%q},{"version":2,"at":%q}]}`
				annotations := f.secrets["db"].Metadata.Annotations
				annotations["warder/written"] = fmt.Sprintf(written, kubernetesTime(time.Now().Add(-time.Minute)), kubernetesTime(time.Now()))
				delete(annotations, "warder/rollout")
				f.secrets["db"].Data["host"] = []byte(host)
			})
			time.Sleep(3 * time.Second)
			f.do(func() {
				for _, w := range f.workloads {
					w.restartedAt = kubernetesTime(time.Now())
				}
			})
			f.startAgent(restartsDB)
			time.Sleep(45 * time.Second)
			f.Says(waitForApp, want)
			if host == "two" {
				f.expectRestarts(0, 0)
			}
		})
	}
}

//suite:slow
func TestWorkloadWithTwoSecretsRestartsOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		web := &mockWorkload{name: "web", second: "more"}
		f := newKubernetesFixture(t, restartsDB+" --secret shop/more=app", web)
		f.setHost("two")
		f.Warder(waitLong, "consumers: 2")
		f.expectRestarts(1)
		time.Sleep(time.Minute)
		f.do(func() { f.lists = 0 })
		time.Sleep(time.Minute)
		f.within(0, "an idle agent lists once in each --refresh", func() bool { return f.lists <= 30 })
	})
}
