package secrets_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testnode"
)

// lockFixture has the secret shop/app, which has been rotated once at a real server.
type lockFixture struct {
	programFixture
	notified testnode.NotifiedFixture
	server   *programs.Postgres
}

func newLockFixture(t *testing.T) lockFixture {
	var f lockFixture
	f.programFixture, f.notified, f.server = newDatabaseFixture(t)
	f.permit()
	f.Warder("secret put shop/app --generate note")
	f.Warder("rotation source shop/app --database app --overlap 1s --field username,password")
	f.Warder("rotation start shop/app")
	return f
}

// probedProgram is a Go program whose probe logs in at the database.
type probedProgram struct {
	*goProgram
	kept     atomic.Pointer[client.Secret] // the value that it uses although its store has a later one, or nil
	probes   atomic.Int64
	failures atomic.Int64
	// fault, if set, runs before each probe, and may fail it.
	fault atomic.Pointer[func(context.Context) error]
	stop  func()
}

func (f lockFixture) startProbed(name string) *probedProgram {
	config := client.SecretStoreConfig{Names: []string{"shop/app"}, Consumer: &client.ConsumerConfig{Program: name}}
	p := &probedProgram{goProgram: f.startGo("web", config)}
	ctx, cancel := context.WithCancel(f.T.Context())
	var running sync.WaitGroup
	running.Go(func() {
		p.RunProbes(ctx, func(ctx context.Context) error {
			p.probes.Add(1)
			if fault := p.fault.Load(); fault != nil {
				if err := (*fault)(ctx); err != nil {
					return err
				}
			}
			err := f.logIn(p.value())
			if err != nil {
				p.failures.Add(1)
			}
			return err
		})
	})
	p.stop = sync.OnceFunc(func() { cancel(); running.Wait(); p.halt(); p.Close() })
	f.T.Cleanup(p.stop)
	time.Sleep(time.Second)
	return p
}

func (p *probedProgram) value() client.Secret {
	if kept := p.kept.Load(); kept != nil {
		return *kept
	}
	secret, _ := p.Get("shop/app") // without a value, the login fails
	return secret
}

// ignoreReloads returns the value that the program keeps from now on.
func (p *probedProgram) ignoreReloads() client.Secret {
	value := p.value()
	p.kept.Store(&value)
	return value
}

func (p *probedProgram) setFault(fault func(context.Context) error) { p.fault.Store(&fault) }

func (f lockFixture) logIn(value client.Secret) error {
	session, err := f.server.Connect(value.Fields["username"], value.Fields["password"], "postgres")
	if err == nil {
		session.Close()
	}
	return err
}

func (f lockFixture) expectLogin(value client.Secret, works bool) {
	f.T.Helper()
	if err := f.logIn(value); (err == nil) != works {
		f.T.Fatalf("the login %s must work: %t; got %v", value.Fields["username"], works, err)
	}
}

// hangWhileLocked makes a probe hang while a login is refused. The result waits for that moment.
func (f lockFixture) hangWhileLocked(p *probedProgram, old client.Secret) (awaitLock func()) {
	isLocked := make(chan struct{}, 1)
	p.setFault(func(ctx context.Context) error {
		if f.logIn(old) != nil {
			isLocked <- struct{}{}
			<-ctx.Done()
		}
		return ctx.Err()
	})
	return func() {
		select {
		case <-isLocked:
		case <-time.After(3 * time.Minute):
			f.T.Fatalf("the login is not locked:\n%s", f.Warder(showRotation))
		}
	}
}

// locks counts the tests in the server's log. A revocation locks too, but only a test unlocks.
func (f lockFixture) locks() int { return strings.Count(f.server.Log(f.T), "\" LOGIN\n") }

// The checks share a server, because its start costs more than they do.
//
//suite:slow
func TestLockTests(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		web := f.startProbed("web")
		for _, check := range []func(lockFixture, *probedProgram){
			checkHealthyProgramsOnlyRunTheirProbes, checkIgnoredReloadKeepsItsLogin, checkFinishSkipsTheLock,
			checkUnclearResultIsRetried, checkReplicaThatIsDownIsLeftOut, checkEachWayOutUnlocks,
		} {
			check(f, web)
		}
	})
}

func checkHealthyProgramsOnlyRunTheirProbes(f lockFixture, web *probedProgram) {
	before, _ := f.Node.AuditCounts(f.T)
	time.Sleep(time.Minute)
	const reread = 2 // its random moment may have come
	if after, _ := f.Node.AuditCounts(f.T); after > before+reread || web.probes.Load() > 0 {
		f.T.Errorf("an idle program has caused %d records and %d probes", after-before, web.probes.Load())
	}
	old := web.value()
	f.Warder("rotation start shop/app", "rotation +done", "!warning")
	f.expectLogin(old, false)
	if web.probes.Load() != 2 || web.failures.Load() != 0 || f.locks() != 1 {
		f.T.Errorf("%d probes, %d failures and %d locks", web.probes.Load(), web.failures.Load(), f.locks())
	}
}

func checkIgnoredReloadKeepsItsLogin(f lockFixture, _ *probedProgram) {
	preloaded, locks := f.startProbed("preloaded"), f.locks()
	old := preloaded.ignoreReloads()
	f.Fails("rotation start shop/app", "still uses the old login", "used by preloaded on", "!web on", "next: restart the program")
	f.expectLogin(old, true)
	f.Fails(waitForApp, "still uses the old login")
	f.notified.Await("slack", "a program still uses the old login of shop/app (preloaded on")
	f.passTime(23 * time.Hour)
	f.passTime(2 * time.Hour)
	status := f.Warder(showRotation, "waits for +a restart of what still uses the old login: preloaded on")
	if messages := f.notified.Receivers.Messages("slack", "shop/app"); len(messages) != 1 || f.locks() != locks+1 {
		f.T.Errorf("want one lock and one message, got %d and %v", f.locks()-locks, messages)
	}

	_, id, _ := strings.Cut(status, "workload:shop/web, ")
	id, _, _ = strings.Cut(id, ")")
	f.Warder("rotation forget shop/app " + id) // too early
	f.Fails(waitForApp, "!no program uses an old version")
	time.Sleep(30 * time.Second)
	f.Warder(showRotation, "waits for +a restart of")
	f.expectLogin(old, true)

	preloaded.kept.Store(nil)
	f.Warder("rotation forget shop/app " + id)
	f.Await(showRotation, "rotation +done")
	f.expectLogin(old, false)
	if f.locks() != locks+3 {
		f.T.Errorf("%d locks, want one for each test", f.locks()-locks)
	}

	old = preloaded.ignoreReloads()
	f.Fails("rotation start shop/app", "used by preloaded on")
	f.Warder("rotation source shop/app --overlap 1h") // it delays the next test
	preloaded.stop()
	f.passTime(3 * time.Minute)
	f.Fails(waitForApp, "a lock test that passes")
	f.Warder("rotation source shop/app --overlap 1s")
	f.Await(showRotation, "rotation +done")
	f.expectLogin(old, false)
}

func checkFinishSkipsTheLock(f lockFixture, web *probedProgram) {
	locks, probes := f.locks(), web.probes.Load()
	f.Warder("rotation source shop/app --overlap 1h")
	f.Fails("rotation start shop/app --timeout 5s", "the end of the overlap")
	f.Warder(waitForApp, "only the lock test finds a program that has ignored its reload")
	f.Warder("rotation finish shop/app --yes", "rotation +done")
	f.Warder("rotation start shop/app --revoke-after 2s", "rotation +done")
	f.Warder("rotation source shop/app --overlap 1s")
	f.Warder("identity create operator:shop/bob --out $DIR/bob")
	f.Pipe(`permit (principal == Operator::"shop/bob", action == Action::"credential.reveal", resource);`, "policy put shop/bob -")
	f.Warder("secret get shop/app --context $DIR/bob/context.yaml")
	f.Warder("secret update shop/app --generate note")
	f.Warder("identity disable operator:shop/bob --yes")
	f.Warder("identity exposure operator:shop/bob --rotate")
	f.Await("identity exposure operator:shop/bob", "revoked")
	if f.locks() != locks || web.probes.Load() != probes {
		f.T.Errorf("%d locks and %d probes", f.locks()-locks, web.probes.Load()-probes)
	}
}

func checkUnclearResultIsRetried(f lockFixture, _ *probedProgram) {
	fragile := f.startProbed("fragile")
	defer fragile.stop()
	old := fragile.value()
	var hasCrashed atomic.Bool
	fragile.setFault(func(context.Context) error {
		if f.logIn(old) != nil || hasCrashed.Load() {
			hasCrashed.Store(true)
			return errors.New("it has crashed")
		}
		return nil
	})
	f.Fails("rotation start shop/app --timeout 40s", "the next lock test at .*and also afterwards")
	f.Fails(waitForApp, "a lock test that passes")
	fragile.fault.Store(nil)
	f.passTime(57 * time.Minute)
	f.expectLogin(old, true)
	f.passTime(3 * time.Minute)
	f.Await(showRotation, "rotation +done")
}

func checkReplicaThatIsDownIsLeftOut(f lockFixture, _ *probedProgram) {
	down, killed := f.startProbed("web"), f.startProbed("killed")
	defer down.stop()
	down.setFault(func(context.Context) error { return errors.New("it is down") })
	f.Warder("rotation source shop/app --overlap 3s")
	f.Warder("rotation start shop/app --no-wait")
	f.Await(showRotation, "waits for +the end of the overlap")
	time.Sleep(time.Second)
	killed.kill()
	time.Sleep(time.Minute)
	f.Await(showRotation, "a consumer has not answered")
	for range 3 {
		f.passTime(2 * time.Minute)
	}
	f.Await(showRotation, "(?s)rotation +done.*has left out what had failed its probe before: web on")
	f.Warder(showRotation, "no lock test has asked .*: killed on")
	f.Warder("rotation source shop/app --overlap 1s --ignore-silent-after 1s")
}

func checkEachWayOutUnlocks(f lockFixture, web *probedProgram) {
	duringLock := func(name string, disturb func()) {
		old := web.value()
		awaitLock := f.hangWhileLocked(web, old)
		f.Warder("rotation start shop/app --no-wait")
		awaitLock()
		web.fault.Store(nil)
		began := time.Now()
		disturb()
		testnode.Eventually(f.T, name+" unlocks the login", func() error { return f.logIn(old) })
		if took := time.Since(began); took > 15*time.Second {
			f.T.Errorf("%s: the login was locked for %s of virtual time", name, took)
		}
	}
	duringLock("a restart", func() { f.notified.Restart(0) })
	f.Await(showRotation, "the test was interrupted")
	f.passTime(time.Minute)
	f.Await(showRotation, "rotation +done at")

	duringLock("a cancellation", func() { f.Warder("rotation cancel shop/app --no-wait") })
	f.Await(showRotation, "rotation +cancelled at")

	duringLock("the source's removal", func() { f.Warder("rotation source shop/app --off") })
	f.Warder("rotation source shop/app --database app --overlap 1s --ignore-silent-after 1s")
	duringLock("the secret's deletion", func() { f.Warder("secret delete shop/app --yes --stop-programs") })
}

func TestExecAndAgentRunTheirProbesInALockTest(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		f.set("update shop/app", "host", "one")
		servers := slices.Concat(f.startServers(1, underExec+withReady), f.startServers(1, underAgent+withReady))
		f.Warder("rotation source shop/app --overlap 2m")
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "current +4")
		f.Warder(waitLong)
		for _, s := range servers {
			s.isPicky.Store(true)
		}
		time.Sleep(70 * time.Second)
		f.Await(showRotation, "no replica of .* has passed its probe")
		for _, s := range servers {
			f.Match("the output", s.stderr.String(), []string{"--ready has failed in a rotation's lock test"})
			s.isPicky.Store(false)
		}
		f.passTime(time.Hour)
		f.Await(showRotation, "rotation +done")
		if f.locks() != 1 || len(servers[0].hosts()) != 2 {
			t.Errorf("%d locks, and exec has started its program with %v", f.locks(), servers[0].hosts())
		}
	})
}

//suite:slow
func TestAScheduleWarnsOfAProgramWithoutAProbe(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		f.startProbed("web")
		f.Warder("rotation schedule shop/app --every 30d --format json", "!no probe")
		f.set("update shop/app", "host", "one")
		f.startServers(1, underAgent)
		f.Warder("rotation schedule shop/app --every 30d --format json", "a program has no probe.*--ready")
	})
}
