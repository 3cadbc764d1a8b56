package secrets_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/testnode"
)

const withFields = "exec --restart --env host=app:host --env password=app:password "

func rolloutTest(t *testing.T, run func(*testing.T, programFixture)) {
	testnode.Test(t, func(t *testing.T) { run(t, newRolloutFixture(testnode.NewOperatorFixture(t))) })
}

// tryHost stores a host, and returns the server that has taken it first.
func (f programFixture) tryHost(servers []*server, host string) *server {
	f.set("update shop/app --grace 10s", "host", host)
	time.Sleep(2 * time.Second)
	return servers[slices.IndexFunc(servers, func(s *server) bool { return s.last().host == host })]
}

//suite:slow
func TestGroupStopsAfterTwoQuietExits(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(3, underExec)
		time.Sleep(10 * time.Second)
		f.set("update shop/app", "host", "crash-quietly")
		time.Sleep(25 * time.Second)
		expectHosts(t, servers, "one", "one", "one crash-quietly ended")
		f.Fails(waitLong, "down +2 .*exit code 0", "old +1 .*two programs are down")
		expectHosts(t, servers, "one", "one crash-quietly ended", "one crash-quietly ended")
		f.Says("status", "two programs of one group are down", "rotation forget shop/app down")
	})
}

func TestSecondQuietExitIsAFailure(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(3, underExec+withReady)
		f.tryHost(servers, "crash-quietly")
		f.Fails(waitLong, "failed +2 .*exit code 0")
		expectHosts(t, servers, "one", "one", "one crash-quietly one crash-quietly one")
	})
}

func TestTrialFailsWithAFreshStart(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(2, underExec+withReady)
		first := f.tryHost(servers, "sick")
		first.link.Cut()
		first.stop()
		servers = append(slices.DeleteFunc(servers, func(s *server) bool { return s == first }), f.startServers(1, underExec+withReady)...)
		time.Sleep(40 * time.Second)
		f.Fails(waitLong, "restore shop/app --version 1")
		expectHosts(t, servers, "one", "sick")
	})
}

//suite:slow
func TestTrialIgnoresUnusedFields(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.set("update shop/app", "note", "a")
		servers := f.startServers(3, withFields+withReady+"--spread 5s")
		f.tryHost(servers, "sick")
		for _, note := range []string{"during the trial", "after it"} {
			f.set("update shop/app --grace 0s --with-sharing-versions", "note", note)
			time.Sleep(35 * time.Second)
			f.Fails(waitLong, "restore shop/app --version 2")
			expectHosts(t, servers, "one", "one", "one sick one")
		}
	})
}

func TestTrialOutlastsTheDestructionOfAnotherSecret(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.set("put shop/other --profile static", "password", "a")
		servers := f.startServers(2, "exec --restart --env host=app:host --env password=other:password --spread 5s "+withReady)
		f.tryHost(servers, "sick")
		f.set("update shop/other --grace 0s", "password", "b")
		time.Sleep(8 * time.Second)
		expectHosts(t, servers, "one one", "one sick sick")
		time.Sleep(30 * time.Second)
		expectHosts(t, servers, "one one", "one sick sick one")
	})
}

func TestTrialReturnsAfterALostReport(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(1, underExec+withReady)
		first := f.tryHost(servers, "sick")
		first.link.Cut()
		time.Sleep(time.Until(first.last().at.Add(17 * time.Second)))
		first.link.Repair()
		time.Sleep(5 * time.Second)
		expectHosts(t, servers, "one sick one")
	})
}

func TestTrialIsAwaitedDuringAnOutage(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(2, underExec+"--spread 5s")
		f.tryHost(servers, "crash")
		for _, s := range servers {
			s.link.Cut()
		}
		time.Sleep(time.Minute)
		expectHosts(t, servers, "one", "one crash one")
	})
}

func TestTrialNeedsTheFieldsOfAllFiles(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(1, underAgent)
		f.set("update shop/app --remove password --stop-programs", "host", "two")
		f.Fails("rotation wait shop/app --timeout 10s", "old +1")
		expectHosts(t, servers, "one")
	})
}

//suite:slow
func TestTrialNeedsOnlyTheFirstVariables(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(1, underExec)
		f.set("update shop/app", "host", "two", "added", "a")
		f.Warder(waitLong)
		f.Warder("secret restore shop/app --version 1 --stop-programs") // the program has got the added field
		f.Warder(waitLong)
		expectHosts(t, servers, "one two one")
	})
}

func TestTrialOfASecondTypoWaits(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(3, underExec+withReady+"--spread 20s")
		f.tryHost(servers, "sick")
		time.Sleep(6 * time.Second)
		f.set("update shop/app", "host", "sick-too")
		for range 45 {
			if time.Sleep(time.Second); len(slices.DeleteFunc(slices.Clone(servers), (*server).works)) > 1 {
				t.Fatal("two servers are down")
			}
		}
		f.Fails(waitLong, "failed with version 3", "restore shop/app --version 1")
	})
}

func TestTrialOutlastsAnAgent(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		command := strings.ReplaceAll(underAgent, "$OWN/", f.Dir+"/own-") + withReady
		failed := f.tryHost(f.startServers(1, command), "sick")
		f.Fails(waitLong, "has failed")
		time.Sleep(2 * time.Second)
		failed.stop()
		restarted := f.startServers(1, command)[0]
		expectFile := func(want string) {
			t.Helper()
			time.Sleep(40 * time.Second)
			if got, _ := os.ReadFile(filepath.Join(f.Dir, "own-host")); string(got) != want {
				t.Fatalf("the file has %q, want %q", got, want)
			}
		}
		expectFile("one")
		restarted.isPicky.Store(true)
		f.set("update shop/app", "host", "two", "password", "second")
		expectFile("one")
		f.Fails(waitLong, "failed with version 3", "restore shop/app --version 1")
		f.Warder("secret destroy shop/app 1 --yes --with-sharing-versions")
		expectFile("two")
	})
}

//suite:slow
func TestTrialOfACorrectionKeepsTheTurns(t *testing.T) {
	for _, c := range []struct{ flags, typo string }{{"--spread 1m", "sick"}, {"--spread 20s", "sick"}, {"--spread 10s", "crash"}} {
		testnode.Subtest(t, c.flags, func(t *testing.T) {
			f := newRolloutFixture(testnode.NewOperatorFixture(t))
			servers := f.startServers(4, underExec+c.flags)
			f.set("update shop/app", "host", c.typo)
			time.Sleep(5 * time.Second)
			first := servers[slices.IndexFunc(servers, func(s *server) bool { return len(s.hosts()) > 1 })]
			corrected := time.Now()
			f.set("update shop/app", "host", "two")
			f.Warder(waitLong)
			if c.typo == "sick" && first.last().at.Sub(corrected) > 2*time.Second {
				t.Errorf("%v: the broken server has waited", c)
			}
			slices.SortFunc(servers, func(a, b *server) int { return a.last().at.Compare(b.last().at) })
			for i, s := range servers[1:] {
				if gap := s.last().at.Sub(servers[i].last().at); gap < 750*time.Millisecond {
					t.Errorf("%v: restart %d follows after %s", c, i+2, gap)
				}
			}
		})
	}
}

func TestTrialPassesWithAShortJob(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.tryHost(f.startServers(1, underExec), "crash-quietly")
		f.Warder(waitLong)
	})
}

func TestStartDuringATrialHasAWayBack(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		first := f.startServers(1, underExec+withReady)
		f.tryHost(first, "sick")
		fresh := f.startServers(1, underExec+"--ready true --ready-timeout 3s")
		f.Fails(waitLong, "has failed")
		expectHosts(t, fresh, "sick one")
	})
}

//suite:slow
func TestTrialKeepsOnlyProvenFiles(t *testing.T) {
	for event, want := range map[string]string{"failure": "one", "once": "one", "proof": "one", "empty": "sick", "destroyed": "sick"} {
		testnode.Subtest(t, event, func(t *testing.T) {
			f := newRolloutFixture(testnode.NewOperatorFixture(t))
			command := strings.ReplaceAll(underAgent, "$OWN/", f.Dir+"/own-") + withReady
			f.startServers(1, command)[0].stop()
			if event == "destroyed" {
				f.set("update shop/app --grace 0s", "host", "two")
			}
			first := f.tryHost(f.startServers(1, underAgent+withReady), "sick")
			switch event {
			case "empty":
				f.WriteFile("own-host", nil)
			case "once":
				f.start(command+"--once").expectEnd(1, "no file was written")
			}
			restarted := f.startServers(1, command)
			first.isHardy.Store(event == "proof")
			time.Sleep(70 * time.Second)
			if got, _ := os.ReadFile(filepath.Join(f.Dir, "own-host")); string(got) != want {
				t.Errorf("the file has %q, want %q", got, want)
			}
			if event == "proof" {
				expectHosts(t, restarted, "sick one")
			}
		})
	}
}

func TestTrialTakesNoRestartedServerForAJob(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.startServers(1, underExec)
		time.Sleep(11 * time.Second)
		f.set("update shop/app", "host", "two")
		time.Sleep(4 * time.Second)
		f.set("update shop/app", "host", "crash-quietly")
		f.Fails("rotation wait shop/app --timeout 30s", "down +3 ")
	})
}

// A program that is no member takes a turn, but tests nothing for the group.
//
//suite:slow
func TestTrialInALaterTurnDelaysNobody(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		servers := f.startServers(2, underExec+"--spread 1m")
		turns := client.Service(testnode.Dial(t, f.configOf("web", f.Node)), warderv1connect.NewTurnServiceClient)
		group, began := fmt.Sprintf("%.8x", sha256.Sum256([]byte("[shop/app]"))), time.Now()
		for _, other := range []string{"first", "second"} {
			_, err := turns.TakeTurn(t.Context(), &warderv1.TakeTurnRequest{Group: group, Program: other, Within: durationpb.New(time.Minute)})
			f.Check(err)
		}
		f.set("update shop/app", "host", "two")
		f.Warder(waitLong)
		got := []float64{servers[0].last().at.Sub(began).Seconds(), servers[1].last().at.Sub(began).Seconds(), time.Since(began).Seconds()}
		slices.Sort(got)
		want := []float64{24, 36, 106}
		if !slices.EqualFunc(got, want, func(got, want float64) bool { return want <= got && got < want+2 }) {
			t.Errorf("the restarts and the all-clear came after %v seconds, want %v", got, want)
		}
	})
}
