package secrets_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

// server is a simulated program under the real exec or agent. It ends at its start if the field "host" begins with "crash", and never
// becomes ready if it begins with "sick".
type server struct {
	stderr            outputFile
	link              *memnet.Link
	stop              func()
	hasEnded, isHardy atomic.Bool   // a hardy one works with any value
	isPicky           atomic.Bool   // it works only with firstPassword
	hasFullDisk       atomic.Bool   // it ends at its start with any value
	startTime         time.Duration // until it is ready, or ends because of its value
	needs             string        // it works only with this host, unless that is empty
	checksFiles       bool          // its reload command fails unless it would work
	failingReloads    atomic.Int32  // so many reloads fail in any case

	mu     sync.Mutex
	starts []serverStart
}

type serverStart struct {
	host, password string
	at             time.Time
}

const (
	underExec  = "exec --env-from app --restart "
	underAgent = "agent secrets --file $OWN/host=app:host --file $OWN/password=app:password --reload :>/dev/null "
	withReady  = "--ready true --ready-timeout 15s "
)

func (f programFixture) startServers(count int, command string, traits ...func(*server)) (servers []*server) {
	for range count {
		s, own := &server{stderr: newOutputFile(f.T), link: memnet.NewLink(f.T)}, f.T.TempDir()
		for _, give := range traits {
			give(s)
		}
		prefix := own + "/"
		if strings.Contains(command, "/own-") {
			prefix = f.Dir + "/own-"
		}
		ctx, cancel := context.WithCancel(f.T.Context())
		variables := map[string]string{"OWN": own, "WARDER_CONTEXT": filepath.Join(f.Dir, "web", "context.yaml")}
		env := cli.Env{
			Network: memnet.Of(f.T), Stdout: s.stderr.file, Stderr: s.stderr.file, Getenv: func(name string) string { return variables[name] },
			WaitForProgram: func(process *exec.Cmd) error { return s.simulate(ctx, process, prefix) },
		}
		env.Args, env.Network.DialFunc = strings.Fields(os.Expand(command, env.Getenv)), s.link.Dial
		if env.Args[0] == "exec" {
			env.Args = append(env.Args, "--", "sleep", "600")
		}
		var running sync.WaitGroup
		running.Go(func() { cli.Run(ctx, env); s.hasEnded.Store(true) })
		s.stop = func() { cancel(); running.Wait() }
		f.T.Cleanup(func() {
			s.stop()
			s.link.Cut()
			if f.T.Failed() {
				f.T.Logf("%s: %v\n%s", command, s.hosts(), &s.stderr)
			}
		})
		servers = append(servers, s)
	}
	time.Sleep(2 * time.Second)
	return servers
}

// simulate gives a real process the behaviour of the server, its reload command or its probe, in virtual time.
func (s *server) simulate(ctx context.Context, process *exec.Cmd, prefix string) error {
	switch process.Args[len(process.Args)-1] {
	case "true":
		if err := process.Wait(); err != nil || s.isReady() {
			return err
		}
		return errors.New("not ready")
	case ":>/dev/null":
		s.begin(func(name string) string { text, _ := os.ReadFile(prefix + name); return string(text) })
		err := process.Wait()
		if s.failingReloads.Add(-1) >= 0 || (s.checksFiles && !s.works()) {
			return errors.New("the files are rejected")
		}
		return err
	}
	s.begin(func(name string) (value string) {
		for _, variable := range process.Env {
			if text, found := strings.CutPrefix(variable, name+"="); found {
				value = text
			}
		}
		return value
	})
	crashes := !s.works() && !strings.HasPrefix(s.last().host, "sick")
	for ctx.Err() == nil && (!crashes || time.Since(s.last().at) < max(s.startTime, 3*time.Second)) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", process.Process.Pid))
		if !strings.Contains(string(status), "ShdPnd:\t0000000000000000") || strings.Contains(string(status), "zombie") {
			break // it has got a signal
		}
		time.Sleep(250 * time.Millisecond)
	}
	if s.last().host == "crash-quietly" {
		process.Process.Kill()
		process.Wait()
		success := exec.Command("true")
		defer func() { process.ProcessState = success.ProcessState }()
		return success.Run()
	}
	process.Process.Kill()
	return process.Wait()
}

func (s *server) begin(field func(string) string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.starts = append(s.starts, serverStart{field("host"), field("password"), time.Now()})
}

func (s *server) last() serverStart {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.starts) == 0 {
		return serverStart{}
	}
	return s.starts[len(s.starts)-1]
}

func (s *server) hosts() (hosts []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, start := range s.starts {
		hosts = append(hosts, start.host)
	}
	return hosts
}

func (s *server) works() bool {
	last := s.last()
	isBad := strings.HasPrefix(last.host, "crash") || strings.HasPrefix(last.host, "sick") ||
		s.isPicky.Load() && last.password != firstPassword
	if s.hasFullDisk.Load() || (s.needs != "" && s.needs != last.host) {
		return false
	}
	return !s.hasEnded.Load() && (!isBad || s.isHardy.Load())
}

func (s *server) isReady() bool { return s.works() && time.Since(s.last().at) >= s.startTime }

// expectHosts checks the values with which the servers have started, in any order of the servers.
func expectHosts(t *testing.T, servers []*server, want ...string) {
	t.Helper()
	var got []string
	for _, s := range servers {
		got = append(got, strings.Join(s.hosts(), " "))
		if s.hasEnded.Load() {
			got[len(got)-1] += " ended"
		}
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Fatalf("the servers have had %q, want %q", got, want)
	}
}

func newRolloutFixture(base *testnode.Fixture) programFixture {
	f := programFixture{base}
	f.Warder("identity create workload:shop/web --out $DIR/web")
	f.permit()
	f.set("put shop/app --profile static", "host", "one", "password", firstPassword)
	return f
}

func newNotifiedFixture(t *testing.T) testnode.NotifiedFixture {
	notified := testnode.NotifiedFixture{Fixture: testnode.NewBackupFixture(t), Receivers: stubreceiver.New(t)}
	notified.Node.Config.Notify.PrivateNetworks = []string{"127.0.0.1/32"}
	notified.Restart(0)
	notified.AddReceiver("shop/team", "slack")
	return notified
}

const waitLong = "rotation wait shop/app --timeout 3m"

//suite:slow
func TestBadValueReachesOnlyOneReplica(t *testing.T) {
	for name, c := range map[string]struct{ command, bad string }{
		"exit":         {underExec, "crash"},
		"short spread": {underExec + "--spread 2s", "crash"},
		"not ready":    {underExec + withReady, "sick"},
		"files":        {underAgent + withReady, "sick"},
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newRolloutFixture(testnode.NewOperatorFixture(t))
			servers := f.startServers(4, c.command)
			f.set("update shop/app --grace 10s", "host", c.bad)
			f.Fails(waitLong, "has failed with version 2", `failed +2 `, "secret restore shop/app --version 1")
			time.Sleep(70 * time.Second)
			expectHosts(t, servers, "one", "one", "one", "one "+c.bad+" one")
			f.Warder("secret restore shop/app --version 1")
			f.Warder(waitLong)
			f.set("update shop/app", "host", "two")
			f.Warder(waitLong)
			expectHosts(t, servers, "one two", "one two", "one two", "one "+c.bad+" one two")
		})
	}
}

//suite:slow
func TestProofShiftsTheLaterTurns(t *testing.T) {
	for spread, want := range map[string][]float64{
		"1m": {0, 12, 24, 36, 106}, "20s": {0, 10, 14, 18, 89}, "5s": {0, 10, 11, 12, 83}, "0s": {0, 0, 0, 0, 70},
	} {
		testnode.Subtest(t, spread, func(t *testing.T) {
			f := newRolloutFixture(testnode.NewOperatorFixture(t))
			servers := f.startServers(4, underExec+"--spread "+spread)
			began := time.Now()
			f.set("update shop/app", "host", "two")
			f.Warder(waitLong)
			got := []float64{time.Since(began).Seconds()}
			for _, s := range servers {
				got = append(got, s.last().at.Sub(began).Seconds())
			}
			slices.Sort(got)
			if !slices.EqualFunc(got, want, func(got, want float64) bool { return want <= got && got < want+2 }) {
				t.Errorf("the restarts and the all-clear came after %v seconds, want %v", got, want)
			}
		})
	}
}

func TestLostFirstReplicaDelaysTheOthersOnlyForAWhile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		servers := f.startServers(2, underExec+"--spread 5s")
		f.set("update shop/app", "host", "two")
		time.Sleep(3 * time.Second)
		servers[slices.IndexFunc(servers, func(s *server) bool { return s.last().host == "two" })].link.Cut()
		time.Sleep(15 * time.Second)
		expectHosts(t, servers, "one", "one two")
		time.Sleep(15 * time.Second)
		expectHosts(t, servers, "one two", "one two")
	})
}

//suite:slow
func TestDestroyedValueNeverComesBack(t *testing.T) {
	for _, grace := range []string{"0s", "1s", "1h"} {
		testnode.Subtest(t, grace, func(t *testing.T) {
			f := newRolloutFixture(testnode.NewOperatorFixture(t))
			servers, first := f.startServers(2, underExec), "one crash ended"
			f.set("update shop/app --grace "+grace, "host", "crash")
			if grace != "0s" {
				time.Sleep(20 * time.Second)
				f.Warder("secret destroy shop/app 1 --yes")
				first = "one crash one crash ended"
			}
			time.Sleep(10 * time.Second)
			expectHosts(t, servers, first, "one crash ended")
			f.Fails(waitLong, "has failed with version 2", "exit code 137")
			f.Warder("rotation forget shop/app failed", "forgotten +2")
			f.Warder(waitForApp)
		})
	}
}

//suite:slow
func TestOnlyTheSameProgramClearsAFailure(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		web := f.startServers(1, underExec+withReady+"--program web")[0]
		f.set("update shop/app", "host", "sick")
		f.Fails(waitLong, "failed +2 +web on")
		f.Warder("rotation forget shop/app failed")
		f.Fails(waitLong, "failed +2 +web on")
		time.Sleep(time.Second)
		expectHosts(t, []*server{web}, "one sick one sick one")
		web.stop()
		f.startServers(1, underExec+"--program worker")
		servers := f.startServers(1, underExec+withReady+"--program web")
		time.Sleep(10 * time.Minute)
		f.Fails(waitLong, "failed +2 +web on")
		retry := f.startServers(1, underExec+withReady+"--program web")[0]
		retry.isHardy.Store(true)
		servers[0].isHardy.Store(true)
		time.Sleep(2 * time.Minute)
		f.Warder(waitLong)
		expectHosts(t, append(servers, retry), "one sick", "sick")
	})
}

func TestTrialsNeedThePresentRightToRead(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		p := f.startStuck()
		held, err := p.GetTagged("shop/app")
		f.Check(err)
		ask := func(tag []byte) error {
			_, err := p.ReportTrial(t.Context(), &warderv1.ReportTrialRequest{
				Secrets: []*warderv1.TriedSecret{{Name: "shop/app", Tag: tag, PreviousTag: held.Tag}},
			})
			return err
		}
		withoutTag := ask(nil)
		f.Warder("policy delete shop/web --yes")
		if err := ask(held.Tag); withoutTag == nil || !errors.Is(err, client.ErrPermissionDenied) {
			t.Errorf("without a tag: %v; without the right: %v", withoutTag, err)
		}
		f.permit()
		f.Check(ask(held.Tag))
	})
}

//suite:slow
func TestFailureRevokesNothingAndKeepsTheDeadline(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		notified := newNotifiedFixture(t)
		f := newSourceFixture(notified.Fixture).serve()
		servers := f.startServers(1, underExec)
		servers[0].isPicky.Store(true)
		f.Fails("rotation start shop/app", "has failed with version 2", "rotation cancel shop/app")
		f.Warder("rotation status", "failed +source shop/app")
		notified.Await("slack", "rotation cancel shop/app")
		f.Warder("rotation cancel shop/app")
		f.expectWorking(firstPassword)
		expectHosts(t, servers, "one one one")

		f.Fails("rotation start shop/app --revoke-after 1m", "will still be revoked at")
		notified.Await("slack", "will still be revoked at")
		time.Sleep(70 * time.Second)
		f.expectWorking(servers[0].last().password)
		f.Fails(waitLong, "rotation +done", "has failed")
	})
}

func TestWaitCountsAFieldWithTheOldPassword(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.set("update shop/app", "url", "redis://:"+firstPassword+"@one")
		f.Warder("rotation start shop/app --no-wait")
		f.Fails("rotation wait shop/app --timeout 10s", "the field url")
		f.Warder("rotation finish shop/app --yes")
		f.set("update shop/app", "host", "two")
		f.Fails(waitForApp, "the field url")
		f.set("update shop/app", "url", "redis://one")
		f.Warder(waitForApp)
	})
}

func TestRemovedFieldDoesNotKeepADestroyedPassword(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		servers := append(f.startServers(1, underExec), f.startServers(1, "exec --restart --env host=app:host --env password=app:password")...)
		f.Warder("credential update shop/app --remove host --grace 5s --stop-programs")
		f.WantExit(2, "secret update shop/app --generate note --grace 0s --keep-copies", "ended +no value") // nor one of version 1
		time.Sleep(40 * time.Second)
		expectHosts(t, servers, "one", "one")
		f.set("update shop/app --grace 0s --with-sharing-versions", "password", "second")
		f.Warder(waitLong)
		expectHosts(t, servers, "one ", "one ")
	})
}

//suite:slow
func TestRestoreMovesNoProgramBack(t *testing.T) {
	for name, accept := range map[string]string{
		"no source": "credential update shop/app --field note=env:KEY", "source": "rotation confirm shop/app --no-wait",
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newSourceFixture(testnode.NewBackupFixture(t)).serve()
			if name == "no source" {
				f.Warder("rotation source shop/app --off")
			}
			backup := f.BackUp("", "full")
			f.set("update shop/app", "host", "two")
			servers := append(f.startServers(1, underExec+"--refresh 5s --max-age 40s"), f.startServers(1, underAgent)...)
			f.Restore(backup)
			time.Sleep(time.Minute)
			f.Warder("rotation forget --restore")
			f.Fails("rotation wait shop/app --timeout 35s", "from before a deletion or a restore")
			expectHosts(t, servers, "two", "two")
			f.Warder(accept)
			f.Warder(waitLong)
			expectHosts(t, servers, "two one", "two one")
		})
	}
}

// To the cluster, a cut link looks like a command that has got SIGSTOP.
//
//suite:slow
func TestExpiryIsAnnouncedUnlessThereIsNone(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		notified := newNotifiedFixture(t)
		f := newSourceFixture(notified.Fixture).serve()
		f.startServers(1, underExec+"--max-age 31s --program brief")[0].link.Cut()
		lasting := f.startServers(1, underExec+"--max-age never --program lasting")
		lasting[0].link.Cut()
		time.Sleep(130 * time.Second)
		f.ClockOffset.Add(int64(48 * time.Hour))
		time.Sleep(70 * time.Second)
		f.Fails("rotation start shop/app --timeout 10s", "lasting on .* silent", "!brief")
		expectHosts(t, lasting, "one")
		lasting[0].link.Repair()
		time.Sleep(time.Minute)
		f.Await(showRotation, "rotation +done.*only expired")
		f.Says(waitForApp, "only expired.*brief on")
		notified.Await("slack", "brief on")
		f.Warder("policy delete shop/web --yes")
		time.Sleep(2 * time.Second)
		expectHosts(t, lasting, "one one ended")
	})
}

func TestKilledAgentsReplacementTakesOver(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		command := strings.ReplaceAll(underAgent, "$OWN", f.Dir)
		killed := f.startServers(1, command)[0]
		killed.link.Cut()
		killed.stop()
		f.startServers(1, command)
		f.set("update shop/app", "host", "two")
		f.Warder(waitLong, "consumers: 1")
	})
}

func TestFullHistoryIsNamedAtOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("filling a history takes ten seconds")
	}
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		command := "credential update shop/app"
		for i := range 200 { // long names fill the history sooner
			command += fmt.Sprintf(" --field z%062d=env:KEY", i)
		}
		for code := 0; code == 0; command = "credential update shop/app --field host=env:KEY" {
			_, _, code = f.Try(command, "")
		}
		f.Fails("rotation start shop/app --timeout 5s", "maximum number of versions")
		f.Match("the log", f.Node.Output.String(), []string{"rotation.*maximum number of versions"})
		f.Warder("secret destroy shop/app 2 --yes")
		f.Await(showRotation, "rotation +done")
	})
}

func TestExposureLastsWhileProgramsNeedTheValue(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		f.Warder("identity create workload:shop/leaked --out $DIR/leaked")
		f.Warder(strings.Replace(readAsWeb, "web", "leaked", 1))
		stuck := f.startStuck()
		f.set("update shop/app", "host", "two", "password", "second")
		f.WantExit(2, "identity exposure workload:shop/leaked", "exposed .*app:password.*rotation wait")
		stuck.halt()
		stuck.Close()
		f.Says("identity exposure workload:shop/leaked", "replaced .*app:password")
	})
}

func TestFlagsOfProofsAreChecked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newRolloutFixture(testnode.NewOperatorFixture(t))
		for command, want := range map[string]string{
			"exec --env-from app --ready true -- true":             "requires --restart",
			underExec + "--ready http:// -- true":                  "needs a command or a URL",
			underExec + "--ready-timeout 5s -- true":               "needs a command or a URL",
			underExec + "--ready true --ready-timeout 0s -- true":  "out of range",
			"agent secrets --file $DIR/host=app:host --ready true": "requires --reload",
		} {
			f.start(command).expectEnd(1, want)
		}
	})
}
