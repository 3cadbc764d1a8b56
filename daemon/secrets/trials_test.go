package secrets_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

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

func TestTrialEndsWithAQuietExit(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(2, underExec)
		f.tryHost(servers, "crash-quietly")
		time.Sleep(40 * time.Second)
		f.Fails(waitLong, "exit code 0")
		expectHosts(t, servers, "one", "one crash-quietly ended")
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

func TestTrialIgnoresUnusedFields(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		f.set("update shop/app", "note", "a")
		servers := f.startServers(3, withFields+withReady+"--spread 5s")
		f.tryHost(servers, "sick")
		for _, note := range []string{"during the trial", "after it"} {
			f.set("update shop/app --grace 0s", "note", note)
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
		f.set("update shop/app --remove password", "host", "two")
		f.Fails("rotation wait shop/app --timeout 10s", "old +1")
		expectHosts(t, servers, "one")
	})
}

func TestTrialNeedsOnlyTheFirstVariables(t *testing.T) {
	rolloutTest(t, func(t *testing.T, f programFixture) {
		servers := f.startServers(1, underExec)
		f.set("update shop/app", "host", "two", "added", "a")
		f.Warder(waitLong)
		f.Warder("secret restore shop/app --version 1")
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
		failed := f.tryHost(f.startServers(1, underAgent+withReady), "sick")
		f.Fails(waitLong, "has failed")
		failed.stop()
		f.WriteFile("host", []byte("one"))
		f.WriteFile("password", []byte(firstPassword))
		restarted := f.startServers(1, strings.ReplaceAll(underAgent, "$OWN", f.Dir)+withReady)[0]
		expectFile := func(want string) {
			t.Helper()
			time.Sleep(40 * time.Second)
			if got, _ := os.ReadFile(filepath.Join(f.Dir, "host")); string(got) != want {
				t.Fatalf("the file has %q, want %q", got, want)
			}
		}
		expectFile("one")
		restarted.isPicky.Store(true)
		f.set("update shop/app", "host", "two")
		expectFile("one")
		f.Fails(waitLong, "failed with version 3", "restore shop/app --version 1")
		f.Warder("secret destroy shop/app 1 --yes")
		expectFile("two")
	})
}
