package secrets_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
	"warder/internal/wait"
)

// The consumer ends without leaving anything, like an agent with --ephemeral, but its program goes on.
//
//suite:slow
func TestLockTestWaitsForTheSuccessorOfAConsumer(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		first := f.startProbed("preloaded")
		old := first.ignoreReloads()
		f.Fails("rotation start shop/app", "used by preloaded on")
		first.stop()
		time.Sleep(20 * time.Second)
		f.expectLogin(old, true)

		second := f.startProbed("preloaded")
		second.kept.Store(&old)
		time.Sleep(20 * time.Second)
		f.Await(showRotation, "waits for +a restart of")
		f.expectLogin(old, true)
		if f.locks() != 2 {
			t.Errorf("%d locks, want one for each consumer", f.locks())
		}
	})
}

func TestLockTestWaitsForAStoppedAgent(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		stopped := f.startProbed("stopped")
		old := stopped.value()
		f.Warder("rotation source shop/app --overlap 20s")
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waits for +the end of the overlap")
		time.Sleep(5 * time.Second)
		stopped.halt()
		stopped.Detach()
		for range 3 {
			f.passTime(2 * time.Minute)
		}
		f.expectLogin(old, true)
		_, id, _ := strings.Cut(f.Warder(showRotation, "waits for +a lock test of stopped on"), "workload:shop/web, ")
		id, _, _ = strings.Cut(id, ")")
		f.Warder("rotation forget shop/app " + id)
		f.Await(showRotation, "rotation +done")
	})
}

//suite:slow
func TestProgramWithASlowProbeKeepsItsLogin(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		f.startProbed("web")
		slow := f.startProbed("slow")
		old := slow.ignoreReloads()
		slow.setFault(func(ctx context.Context) error { return wait.Sleep(ctx, 6*time.Second) })
		f.Fails("rotation start shop/app --timeout 50s", "no replica of slow has passed its probe in five seconds")
		f.expectLogin(old, true)
	})
}

//suite:slow
func TestNoLockWhileTheRevocationWouldBeRefused(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		f.startProbed("preloaded").ignoreReloads()
		f.Warder("rotation source shop/app --overlap 10s")
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waits for +the end of the overlap")
		active := f.Warder("secret get shop/app username")
		f.server.SQL(t, "postgres", "ALTER ROLE "+active+" NOLOGIN")
		time.Sleep(15 * time.Second)
		f.Await(showRotation, "waits for .*refuses the active login")
		if f.locks() != 0 {
			t.Errorf("%d locks", f.locks())
		}
	})
}

func TestLockTestNamesAPoolThatKeepsTheSessionOfItsProbe(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		f.startProbed("web")
		pool := f.startProbed("pool")
		old := pool.ignoreReloads()
		pool.setFault(func(context.Context) error {
			session, err := f.server.Connect(old.Fields["username"], old.Fields["password"], "postgres")
			if err == nil {
				t.Cleanup(func() { session.Close() })
			}
			return err
		})
		f.Fails("rotation start shop/app --timeout 50s", "used by pool on", "!web on")
		f.Fails(waitForApp, "still uses the old login")
		f.expectLogin(old, true)
	})
}

//suite:slow
func TestRoleOutlastsALeftLock(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		web := f.startProbed("web")
		old := web.value()
		awaitLock := f.hangWhileLocked(web, old)
		f.Warder("rotation start shop/app --no-wait")
		awaitLock()
		f.notified.Restart(0) // so that the unlocking is a second late
		f.Warder("rotation source shop/app --off")
		f.Await("database role delete shop/app --yes", "dropped")
		f.expectLogin(old, true)
	})
}

//suite:slow
func TestStatusNamesALoginThatStaysLocked(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		web := f.startProbed("web")
		old := web.value()
		awaitLock := f.hangWhileLocked(web, old)
		f.Warder("rotation start shop/app --no-wait")
		awaitLock()
		f.Node.Config.Databases.PrivateNetworks = nil // the node can no longer reach the server
		f.notified.Restart(0)
		f.Warder("rotation source shop/app --off")
		time.Sleep(5 * time.Second)
		stdout, stderr, _ := f.Try("status", "")
		f.Match("the status", stdout+stderr, []string{"cannot unlock the login .*" + old.Fields["username"]})
	})
}
