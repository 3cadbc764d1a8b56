package secrets_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func startingIn(d time.Duration) func(*server) { return func(s *server) { s.startTime = d } }

// passTimeInSteps moves the node's clock on in steps, between which its jobs run.
func (f programFixture) passTimeInSteps(steps int, each time.Duration) {
	for range steps {
		f.ClockOffset.Add(int64(each))
		time.Sleep(11 * time.Second)
	}
}

// watch fails unless at least so many servers are ready in each second.
func watch(t *testing.T, servers []*server, atLeast, seconds int) {
	t.Helper()
	for second := range seconds {
		time.Sleep(time.Second)
		if ready := slices.DeleteFunc(slices.Clone(servers), func(s *server) bool { return !s.isReady() }); len(ready) < atLeast {
			t.Fatalf("after %d s, %d servers are ready", second+1, len(ready))
		}
	}
}

// asOwnIdentity creates an identity, and returns the flag for it.
func (f programFixture) asOwnIdentity(name string) string {
	f.Warder("identity create workload:shop/" + name + " --out $DIR/" + name)
	return fmt.Sprintf("--context %s/%s/context.yaml ", f.Dir, name)
}

//suite:slow
func TestStartInAStoppedGroupGetsTheLastGoodVersion(t *testing.T) {
	for grace, late := range map[string]string{"": "one", "--grace 1h": "crash ended"} {
		testnode.Subtest(t, grace, func(t *testing.T) {
			f := newRolloutFixture(testnode.NewOperatorFixture(t))
			f.startServers(1, underExec)
			f.set("update shop/app "+grace, "host", "crash")
			f.Fails(waitLong, "has failed")
			deployed := f.startServers(1, underExec+f.asOwnIdentity("other"))
			expectHosts(t, deployed, "one")
			deployed[0].stop()

			f.passTimeInSteps(2, 45*time.Minute)
			f.startServers(1, underExec) // it may be the retry
			afterGrace := f.startServers(1, underExec)
			bystander := f.startServers(1, "exec --env-from app ")
			time.Sleep(3 * time.Second)
			expectHosts(t, afterGrace, late)
			expectHosts(t, bystander, "crash ended")
		})
	}
}

func TestSlowFailureWithoutAProbeLeavesAReplica(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(3, underExec, startingIn(14*time.Second))
		f.set("update shop/app", "host", "crash")
		f.Fails(waitLong, "has failed with version 2")
		time.Sleep(20 * time.Second)
		expectHosts(t, servers, "one", "one crash ended", "one crash ended")
		expectHosts(t, f.startServers(1, underExec), "one")
		f.Fails(waitForApp, "has failed with version 2")
	})
}

//suite:slow
func TestSlowReplicasWithProbesSwitchOneAtATime(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(3, underExec+"--ready true ", startingIn(20*time.Second))
		time.Sleep(20 * time.Second)
		f.set("update shop/app", "host", "two")
		watch(t, servers, 2, 126)
		f.Warder(waitForApp, "!untested")
		expectHosts(t, servers, "one two", "one two", "one two")
	})
}

//suite:slow
func TestGroupSpansIdentitiesAndSurvivesAWorkerOfTheSameName(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		var web []*server
		for _, name := range []string{"a", "b", "c"} {
			web = append(web, f.startServers(1, underExec+withReady+f.asOwnIdentity(name))...)
		}
		f.startServers(2, underExec, func(s *server) { s.isHardy.Store(true) })
		f.set("update shop/app", "host", "sick")
		watch(t, web, 2, 70)
		f.Fails(waitForApp, "has failed with version 2")
	})
}

//suite:slow
func TestProgramThatIsOnlyDownBlocksNoRotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		tool := f.startServers(1, underExec)
		tool[0].hasFullDisk.Store(true)
		f.Warder("rotation start shop/app")
		expectHosts(t, tool, "one one one ended")
		f.Warder(waitForApp, "down .*works elsewhere")
		f.Warder("rotation start shop/app")
	})
}

func TestJobThatEndsAfterItsRestartBlocksUntilAnotherHasPassed(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.startServers(1, underExec+"--program job")
		time.Sleep(10 * time.Second)
		f.set("update shop/app", "host", "crash-quietly")
		f.Fails("rotation wait shop/app --timeout 10s", "down +2 +job", "rotation forget shop/app down", "!has failed")
		f.startServers(1, underExec, func(s *server) { s.isHardy.Store(true) })
		f.Warder(waitLong)
	})
}

func TestMemberThatEndsFreesItsPlace(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		const command = underExec + "--ready true "
		f.tryHost(f.startServers(1, command), "sick").stop()
		f.Fails(waitForApp, "stopped before it was ready")
		again := f.startServers(1, command)
		f.set("update shop/app", "host", "two")
		time.Sleep(15 * time.Second)
		expectHosts(t, again, "sick two")
	})
}

func TestRejectedFileReturns(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		nginx := f.startServers(1, underAgent, func(s *server) { s.checksFiles = true })[0]
		nginx.failingReloads.Store(1)
		f.set("update shop/app", "host", "two")
		f.Warder(waitLong)
		expectHosts(t, []*server{nginx}, "one two two")
		f.set("update shop/app", "host", "sick")
		f.Fails(waitLong, "failed +3 .*the reload command has failed")
		if host := nginx.last().host; host != "two" {
			t.Errorf("the file has %q", host)
		}
	})
}

func TestDeployThatNeedsTheFailedVersionGetsIt(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		const command = underExec + "--ready true --ready-timeout 3s "
		before := f.startServers(1, command, func(s *server) { s.needs = "one" })
		f.set("update shop/app", "host", "two")
		f.Fails(waitLong, "has failed")
		before[0].stop()
		after := f.startServers(1, command, func(s *server) { s.needs = "two" })
		for range 2 { // its supervisor
			time.Sleep(2 * time.Second)
			if after[len(after)-1].hasEnded.Load() {
				after = append(after, f.startServers(1, command, func(s *server) { s.needs = "two" })...)
			}
		}
		time.Sleep(65 * time.Second)
		f.Warder(waitForApp)
		if !after[len(after)-1].works() {
			t.Error("the new release does not work")
		}
	})
}

//suite:slow
func TestFailureCountsOnlyWhileItsIdentityMayRead(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		picky := f.startServers(1, underExec+f.asOwnIdentity("picky"))
		f.set("update shop/app", "host", "crash")
		f.Fails(waitLong, "has failed")
		picky[0].stop()
		others := f.startServers(1, underExec+"--refresh 5s", func(s *server) { s.isHardy.Store(true) })
		time.Sleep(15 * time.Second)
		expectHosts(t, others, "one")
		f.Warder("identity disable workload:shop/picky --yes")
		f.Warder(waitLong)
		expectHosts(t, others, "one crash")
	})
}

func TestStartThatNeedsANewFieldGetsTheActiveVersion(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.startServers(1, underExec+"--program web")
		f.set("update shop/app", "host", "crash", "port", "443")
		f.Fails(waitLong, "has failed")
		for _, command := range []string{underExec + "--env PORT=app:port ", underAgent + "--file $OWN/port=app:port "} {
			expectHosts(t, f.startServers(1, command+"--program web", func(s *server) { s.isHardy.Store(true) }), "crash")
		}
	})
}

func TestCrashInTheFirstMinuteBringsTheLastGoodVersionBack(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		slow := startingIn(30 * time.Second)
		f.startServers(1, underExec, slow)
		f.set("update shop/app", "host", "crash")
		f.awaitSwitch()
		f.Warder(showRotation, "untested programs: 1", "--ready")
		time.Sleep(25 * time.Second)
		f.Fails(waitForApp, "has failed with version 2", "restore shop/app --version 1")
		expectHosts(t, f.startServers(1, underExec, slow), "one")
	})
}

// After a minute and the all-clear, the owner may have revoked the old value.
//
//suite:slow
func TestOldValueStaysAwayAMinuteAfterTheLastMemberHasPassedAndLeft(t *testing.T) {
	for pause, want := range map[time.Duration]string{10 * time.Second: "two one", 65 * time.Second: "two"} {
		testnode.Subtest(t, pause.String(), func(t *testing.T) {
			f := newRolloutFixture(testnode.NewOperatorFixture(t))
			first := f.startServers(1, underExec+withReady)
			time.Sleep(65 * time.Second)
			f.set("update shop/app", "host", "two")
			f.awaitSwitch()
			first[0].stop()
			time.Sleep(pause)
			f.Warder(waitForApp)

			slow := f.startServers(1, underExec+withReady, startingIn(time.Minute))
			time.Sleep(20 * time.Second)
			expectHosts(t, slow, want)
		})
	}
}

//suite:slow
func TestRestartsAfterTheSwitchDoNotKeepTheOldValueAsTheWayBack(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		const command = underExec + withReady + "--spread 5s "
		servers := f.startServers(2, command)
		time.Sleep(65 * time.Second)
		f.set("update shop/app", "host", "two")
		f.awaitSwitch()
		time.Sleep(45 * time.Second)
		servers[0].stop()
		f.startServers(1, command)
		time.Sleep(16 * time.Second)
		f.Warder(waitForApp)

		servers[1].stop()
		slow := f.startServers(1, command, startingIn(time.Minute))
		time.Sleep(20 * time.Second)
		expectHosts(t, slow, "two")
	})
}

func TestFailureCountsUntilAMemberHasRunForAMinute(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		slow := startingIn(45 * time.Second)
		first := f.startServers(1, underExec, slow)
		time.Sleep(75 * time.Second)
		f.set("update shop/app", "host", "crash")
		f.awaitSwitch()
		time.Sleep(25 * time.Second)
		first[0].stop()
		deployed := f.startServers(1, underExec, slow)
		time.Sleep(50 * time.Second)
		expectHosts(t, deployed, "crash ended")
		f.Fails(waitForApp, "has failed with version 2", "!secret restore")
	})
}

//suite:slow
func TestFailureOfAMemberThatStaysAwayLastsUntilItIsForgotten(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		const command = underExec + "--spread 0s "
		healthy := f.startServers(1, command, func(s *server) { s.isHardy.Store(true) })
		f.startServers(1, command+f.asOwnIdentity("other"), startingIn(30*time.Second))
		time.Sleep(75 * time.Second)
		f.set("update shop/app", "host", "crash")
		f.awaitSwitch()
		time.Sleep(2 * time.Minute)
		f.Fails(waitForApp, "has failed", "rotation forget shop/app")
		f.Warder("rotation forget shop/app failed")
		f.Warder(waitLong, "secret destroy shop/app")

		healthy[0].stop()
		failing := f.startServers(1, command)
		time.Sleep(5 * time.Second)
		expectHosts(t, append(failing, f.startServers(1, command, func(s *server) { s.isHardy.Store(true) })...), "crash ended", "crash")
	})
}

func TestVersionThatIsReplacedAfterALateFailureIsNoWayBack(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		slow := startingIn(30 * time.Second)
		f.startServers(1, underExec, slow)
		time.Sleep(75 * time.Second)
		f.set("update shop/app", "host", "crash")
		f.awaitSwitch()
		time.Sleep(25 * time.Second)
		f.Fails(waitForApp, "has failed with version 2")
		again := f.startServers(1, underExec, slow)
		time.Sleep(12 * time.Second)
		f.set("update shop/app", "host", "crash-again")
		time.Sleep(2 * time.Second)
		again[0].stop()

		failing := f.startServers(1, underExec)
		time.Sleep(5 * time.Second)
		f.Fails(waitForApp, "has failed with version 3", "!--version 2")
		expectHosts(t, append(failing, f.startServers(1, underExec)...), "crash-again ended", "one")
	})
}

func TestVersionThatAllHavePassedIsTheWayBackAtOnce(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.startServers(1, underExec)
		f.set("update shop/app", "host", "two")
		f.awaitSwitch()
		f.set("update shop/app", "host", "crash")
		f.Fails(waitLong, "restore shop/app --version 2")
		expectHosts(t, f.startServers(1, underExec), "two")
	})
}

func TestValueThatIsDestroyedInATestStaysAwayDuringAnOutage(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(1, underExec+withReady)
		first := f.tryHost(servers, "sick")
		f.Warder("secret destroy shop/app 1 --yes")
		time.Sleep(2 * time.Second)
		first.link.Cut()
		time.Sleep(20 * time.Second)
		first.link.Repair()
		expectHosts(t, servers, "one sick")
		f.Fails(waitLong, "has failed", "!secret restore")
	})
}

//suite:slow
func TestDownMembersOfADisabledIdentityStopNoGroup(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		broken := f.startServers(2, underExec+"--ready true --ready-timeout 2s "+f.asOwnIdentity("broken"), startingIn(time.Hour))
		healthy := f.startServers(1, underExec+withReady)
		f.set("update shop/app", "host", "two")
		time.Sleep(10 * time.Second)
		f.Warder("identity disable workload:shop/broken --yes")
		broken[0].stop()
		broken[1].stop()
		time.Sleep(3 * time.Minute)
		expectHosts(t, healthy, "one two")
		f.Warder(showRotation, "!down")
	})
}

func TestAgentKeepsItsFilesWhileARestartedAgentTests(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		command := strings.ReplaceAll(underAgent, "$OWN/", f.Dir+"/own-") + withReady
		f.startServers(1, command)[0].stop()
		f.tryHost(f.startServers(1, underAgent+withReady), "sick").stop()
		f.startServers(1, underAgent+withReady)
		f.startServers(1, command)
		if got := f.ReadFile("own-host"); got != "one" {
			t.Errorf("the file has %q", got)
		}
	})
}

func TestVersionThatAMemberHasSkippedIsNoWayBack(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(2, underExec+withReady)
		f.set("update shop/app", "host", "two")
		time.Sleep(3 * time.Second)
		servers[slices.IndexFunc(servers, func(s *server) bool { return s.last().host == "two" })].isHardy.Store(true)
		f.set("update shop/app", "host", "sick")
		f.Fails(waitLong, "has failed", "restore shop/app --version 1")
	})
}
