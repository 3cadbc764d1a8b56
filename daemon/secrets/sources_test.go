package secrets_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
	"warder/internal/wait"
)

const (
	firstPassword = "first-password"
	showRotation  = "rotation status shop/app"
	asRotator     = " --context $DIR/rotator/context.yaml"
)

// sourceFixture has the secret shop/app, whose source is a service in memory.
type sourceFixture struct {
	programFixture
	mu        sync.Mutex
	passwords map[string]bool
	ignores   string // a step for which the service only claims success
}

func newSourceFixture(base *testnode.Fixture) *sourceFixture {
	f := &sourceFixture{programFixture: programFixture{base}, passwords: map[string]bool{firstPassword: true}}
	f.Warder("identity create workload:shop/web --out $DIR/web")
	f.Warder("identity create workload:shop/rotator --out $DIR/rotator")
	f.permit()
	f.Pipe(`permit (principal == Workload::"shop/rotator", action == Action::"rotation.run", resource);`, "policy put shop/rotator -")
	f.set("put shop/app --profile static", "host", "one", "password", firstPassword)
	f.Warder("rotation source shop/app --program --overlap 3s", "not rotated yet")
	return f
}

func (f *sourceFixture) dial(folder string) *client.Client {
	c, err := client.Dial(f.configOf(folder))
	f.Check(err)
	f.T.Cleanup(func() { c.Close() })
	return c
}

var claimOfApp = &warderv1.ClaimRotationStepRequest{Namespace: "shop", Name: "app", Timeout: durationpb.New(time.Second)}

// serve runs the steps until the test ends.
func (f *sourceFixture) serve() *sourceFixture {
	c := f.dial("rotator")
	var running sync.WaitGroup
	f.T.Cleanup(running.Wait)
	running.Go(func() {
		for ctx := f.T.Context(); wait.Sleep(ctx, 100*time.Millisecond) == nil; {
			if next, _ := c.Sources.WaitForRotationStep(ctx, &warderv1.WaitForRotationStepRequest{Namespace: "shop", Name: "app"}); next.GetDue() {
				f.takeStep(ctx, c)
			}
		}
	})
	return f
}

func (f *sourceFixture) takeStep(ctx context.Context, c *client.Client) {
	step, _ := c.Sources.ClaimRotationStep(ctx, claimOfApp)
	password := step.GetPassword()
	for _, field := range step.GetValue() {
		password = string(field.GetValue())
	}
	f.mu.Lock()
	switch step.GetStep() {
	case f.ignores:
	case "create":
		if step.GetRemoveOrphans() {
			maps.DeleteFunc(f.passwords, func(other string, _ bool) bool { return other != string(step.GetActive()[1].GetValue()) })
		}
		f.passwords[password] = true
	case "revoke":
		delete(f.passwords, password)
	}
	report := &warderv1.ReportRotationStepRequest{Namespace: "shop", Name: "app", Attempt: step.GetAttempt(), Accepted: f.passwords[password]}
	f.mu.Unlock()
	for range 2 { // as after a lost response
		_, _ = c.Sources.ReportRotationStep(ctx, report)
	}
}

func (f *sourceFixture) ignore(step string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ignores = step
}

func (f *sourceFixture) expectWorking(want ...string) {
	f.T.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if got := slices.Sorted(maps.Keys(f.passwords)); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		f.T.Fatalf("the service accepts %q; want %q", got, want)
	}
}

func (p *goProgram) field(t *testing.T, name string) string {
	t.Helper()
	secret, err := p.Get("shop/app")
	testnode.FailOn(t, err)
	return secret.Fields[name]
}

// startStuck starts a program that keeps its first value.
func (f programFixture) startStuck() *goProgram {
	config := holding("shop/app")
	config.Consumer = &client.ConsumerConfig{Program: "stuck", KeepsFirstValues: true}
	return f.startGo("web", config)
}

//suite:slow
func TestOldValueIsRevokedAfterItsLastConsumer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		web, stuck := f.startGo("web", holding("shop/app")), f.startStuck()
		f.Warder("credential show shop/app --reveal") // a person does not block
		f.Fails("rotation start shop/app --timeout 15s", `goes on.*waiting for stuck on .*: old, version 1`)
		f.Fails("rotation start shop/app", "is running")
		f.Warder("rotation status", "waiting +source shop/app .*stuck")
		f.expectWorking(firstPassword, web.field(t, "password"))
		stuck.halt()
		stuck.Close()
		f.Await(showRotation, "rotation +done")
		f.expectWorking(web.field(t, "password"))
		f.Fails("credential show shop/app --reveal --version 1", "destroyed")
		f.Fails("secret restore shop/app --version 1", "destroyed")
		f.Fails("rotation cancel shop/app", "no old value")

		f.startStuck()
		f.Warder(readAsWeb)
		f.Fails("rotation start shop/app --timeout 10s", "stuck", "workload:shop/web: unknown")
		f.Warder("rotation finish shop/app --yes", "rotation +done")
		f.Warder("rotation start shop/app", "rotation +done") // the consumers of a revoked value do not block
		f.startStuck()
		f.Warder("rotation start shop/app --revoke-after 5s", "rotation +done")
		f.expectWorking(web.field(t, "password"))
		f.startStuck()
		f.Fails("rotation start shop/app --timeout 15s", "stuck") // that limit was for one rotation
		f.Warder("audit search --format json --action rotation.run", "ClaimRotationStep", "!"+web.field(t, "password"), "!"+firstPassword)
	})
}

//suite:slow
func TestCancelledRotationWaitsForTheWayBack(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.Fails("rotation start shop/app --timeout 8s", "no agent has taken this step")
		f.Warder("rotation schedule shop/app --every 10d")
		f.ClockOffset.Add(int64(48 * time.Hour))
		f.Await("rotation cancel shop/app", "rotation +cancelled at 2026-06-05.*next at 2026-06-13")
		f.serve()
		web := f.startGo("web", holding("shop/app"))
		f.startStuck()
		f.Fails("rotation start shop/app --timeout 5s", "stuck")
		second := f.startStuck()
		f.set("update shop/app", "host", "two")
		for range 2 {
			f.Fails("rotation cancel shop/app --timeout 6s", "old, version 2", "!version 1")
		}
		f.expectWorking(web.field(t, "password"), second.field(t, "password"))
		second.halt()
		second.Close()
		f.Await(showRotation, "rotation +cancelled at")
		f.expectWorking(firstPassword)
		f.Warder("credential show shop/app --reveal", "two", firstPassword)
		f.Fails("rotation start shop/app --timeout 10s", "old, version 1") // its value was never revoked
		f.Fails("secret destroy shop/app 4 --yes", "nothing is changed", "the running rotation")
		f.Warder("secret destroy shop/app 4 --yes --keep-copies", "version 4 is destroyed", "the running rotation")
		f.Fails("rotation cancel shop/app", "no old value")
	})
}

func TestDeadValuesHaveAWayOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		web := f.startGo("web", holding("shop/app"))
		f.Warder("rotation source shop/app --overlap 1h")
		f.Fails("rotation start shop/app --timeout 5s", "the end of the overlap")
		f.mu.Lock()
		clear(f.passwords)
		f.mu.Unlock()
		f.Fails("rotation cancel shop/app --timeout 10s", "refuses the old value")
		f.Warder(showRotation, "active version: 2")
		f.Fails("rotation finish shop/app --yes --timeout 10s", "refuses the active value")
		f.Warder("rotation start shop/app --revoke-after 1s", "rotation +done")
		f.expectWorking(web.field(t, "password"))
	})
}

func TestValueFromBeforeTheSourceIsNoOrphanWhileItIsUsed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		web := f.startGo("web", holding("shop/app"))
		f.startStuck()
		f.Fails("rotation start shop/app --timeout 5s", "stuck")
		second := web.field(t, "password")
		f.Fails("rotation source shop/app --off", "the source is removed")
		f.Warder("rotation source shop/app --program")
		f.Fails("rotation start shop/app --timeout 5s", "stuck")
		f.expectWorking(firstPassword, second, web.field(t, "password"))
	})
}

//suite:slow
func TestFailedAndWaitingRotationsAreReported(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		notified := newNotifiedFixture(t)
		f := newSourceFixture(notified.Fixture).serve()
		f.ignore("create")
		f.Fails("rotation start shop/app --timeout 3m", "refuses the new value; the old value stays active")
		f.Await(showRotation, `(?s)rotation +failed at.*active version: 1`)
		f.Fails(waitForApp, "rotation failed at")
		f.Warder("status", "rotation of shop/app needs attention")
		notified.Await("slack", "refuses the new value")

		f.ignore("revoke")
		f.Fails("rotation start shop/app --timeout 20s", "still accepts the revoked value")
		f.Fails("rotation cancel shop/app", "no old value")
		f.ignore("")
		f.Await(showRotation, "rotation +done")
		f.Warder("status", "!shop/app")

		f.Warder(readAsWeb)
		f.Warder("rotation schedule shop/app --every 1m --format json", "workload:shop/web cannot report", "60s")
		time.Sleep(45 * time.Second)
		f.Warder(showRotation, "rotation +done.*next at")
		f.Await(showRotation, "waits for +workload:shop/web")
		f.ClockOffset.Add(int64(25 * time.Hour))
		notified.Await("slack", "workload:shop/web: unknown")
	})
}

//suite:slow
func TestOnlyRotationsChangeTheSourcesFields(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.set("update shop/app", "url", "redis://:first%2Dpassword@one")
		f.Fails("rotation start shop/app --timeout 10s", "the field url, which contains the replaced password")
		for _, command := range []string{
			"credential update shop/app --field password=@$DIR/field-password", "credential update shop/app --remove password",
			"credential rotate shop/app --field host=@$DIR/field-host --replace",
		} {
			f.Fails(command, "only a rotation can change")
		}
		f.Fails("rotation source shop/app --field host", "first remove it")
		f.Warder("rotation source shop/app --revoke-after 3h", "overlap +3s")
		f.Warder("rotation schedule shop/app --every 30d")
		f.Warder("export $DIR/config shop", "sources/app.yaml")
		f.ClockOffset.Add(int64(2 * time.Hour))
		f.Await("credential show shop/app --reveal --version 2", firstPassword)
		f.Fails("rotation source shop/app --off", "the source is removed, but another value of the unfinished rotation may still work")
		f.set("update shop/app", "password", "by-hand")
		f.Fails("rotation source shop/app --program --field token", "must have the fields")
		f.Warder("export $DIR/without shop")
		f.Warder("apply $DIR/config --yes --accept-risks", "source shop/app")
		f.Warder("apply $DIR/without --yes --prune", "source shop/app: it has no file, but stays")
		f.Warder(showRotation, "every 30d", "revoke after +3h", "overlap +3s")
		f.Warder("secret delete shop/app --yes --format json", "still works")
		f.Warder("secret restore shop/app")
		f.Warder(showRotation, "every 30d", "revoke after +3h", "overlap +3s")
	})
}

func TestStepsNeedBothActionsAndHaveOneOwner(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		web, rotator := f.dial("web"), f.dial("rotator")
		f.Pipe(`permit (principal == Workload::"shop/web", action, resource);`, "policy put shop/web -")
		f.Warder("rotation start shop/app --no-wait")
		f.Fails("rotation source shop/app --off --context $DIR/web/context.yaml", "no policy permits")
		for _, c := range []*client.Client{web, rotator} {
			if _, err := c.Sources.ClaimRotationStep(t.Context(), claimOfApp); client.Reason(err) != warderv1.Reason_REASON_PERMISSION_DENIED {
				t.Errorf("a claim with one of the two actions: %v", err)
			}
		}
		f.permit()
		var steps []*warderv1.ClaimRotationStepResponse
		for range 10 {
			step, err := rotator.Sources.ClaimRotationStep(t.Context(), claimOfApp)
			f.Check(err)
			if step.GetStep() != "" {
				steps = append(steps, step)
			}
			time.Sleep(time.Second)
		}
		if len(steps) != 2 || steps[0].GetPassword() != steps[1].GetPassword() || steps[0].GetRotation() != steps[1].GetRotation() {
			t.Fatalf("want one step, and its repetition after the claim has ended; got %v", steps)
		}
		for i, state := range []string{"creating.*reported no result", "testing"} {
			_, err := rotator.Sources.ReportRotationStep(t.Context(),
				&warderv1.ReportRotationStepRequest{Namespace: "shop", Name: "app", Attempt: steps[i].GetAttempt()})
			f.Check(err)
			f.Warder(showRotation, "rotation +"+state)
		}
	})
}

//suite:slow
func TestRestoredValueIsNotServedUntilItWorks(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewBackupFixture(t)).serve()
		web, backup := f.startGo("web", holding("shop/app")), f.BackUp("", "full")
		f.Warder("rotation start shop/app")
		second := web.field(t, "password")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone "+backup+" --socket $SOCKET --from $DIR/backups --yes", "reads of each fail until its source")
		f.Await(showRotation, "refuses the active value")
		f.Fails("credential show shop/app --reveal --timeout 1s", "from a backup")
		f.Fails("credential update shop/app --remove host --timeout 1s", "from a backup")
		f.Fails("rotation source shop/app --off", "from a backup")
		time.Sleep(40 * time.Second)
		f.expectWorking(web.field(t, "password"))
		f.Fails("rotation start shop/app --timeout 70s", "forget --restore")
		f.Fails("rotation cancel shop/app", "no old value")
		f.expectWorking(second, web.field(t, "password"))
		f.Warder("rotation forget --restore")
		f.Await(showRotation, "rotation +done")
		f.Warder("rotation start shop/app")
		f.expectWorking(web.field(t, "password"))

		f.Restore(f.BackUp("", "full"))
		f.Await("credential show shop/app --reveal", web.field(t, "password"))
	})
}

func TestFaultyProgramLeavesTheOldValue(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.start("agent rotate shop/app -- true").expectEnd(2, "no policy permits")
		for script, failure := range map[string]string{
			`cat >&2; exit 3`:                       "exit status 3",
			`echo '{"accepted":true}'; exit 4`:      "exit status 4",
			`cat`:                                   "its output of [0-9]+ bytes is not",
			`echo '{}'`:                             `lacks "accepted"`,
			`echo '{"value":{"token":"x"}}'`:        "exactly these fields: password",
			`echo '{"value":{"password":""}}'`:      "that is empty",
			`jq '{value: (.active | {password})}' `: "has not changed the field password",
		} {
			agent := f.start("agent rotate shop/app --step-timeout 10m"+asRotator+" -- sh -c", script)
			f.Warder("rotation start shop/app --no-wait")
			f.Await(showRotation, fmt.Sprintf("(?s)%s.*active version: 1", failure))
			agent.stop()
			agent.expectEnd(0, "")
			testnode.NoCanary(t, "the agent's output", []byte(agent.stderr.String()), firstPassword, "-w1")
			f.Says("rotation source shop/app --off", "the source is removed|has no source any more")
			f.Warder("rotation source shop/app --program")
		}
	})
}

//suite:slow
func TestTwoLoginsTakeTurns(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		f.permit()
		server.SQL(t, "postgres", "CREATE ROLE legacy LOGIN PASSWORD 'legacy' IN ROLE app")
		f.set("put shop/app --profile static", "username", "legacy", "password", "legacy")
		f.Fails("rotation source shop/app --database app --field nonsense", "sets no field nonsense")
		f.Warder("rotation source shop/app --database app --overlap 1s --field DATABASE_URL", "earlier login +legacy")
		f.Fails("database role delete shop/app --yes", "the role is a source")
		web := f.startGo("web", holding("shop/app"))
		expectLogins := func(want string) {
			t.Helper()
			session, err := server.Connect(web.field(t, "username"), web.field(t, "password"), "postgres")
			f.Check(err)
			session.Close()
			if got := server.SQL(t, "postgres", "SELECT count(*) FROM pg_roles WHERE rolcanlogin AND rolname ~ '^(wr_|legacy)'"); got != want {
				t.Fatalf("%s logins work; want %s", got, want)
			}
			testnode.NoCanary(t, "the server's log", []byte(server.Log(t)), web.field(t, "password"))
		}
		stuck := f.startStuck()
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waits for +stuck")
		f.Warder("rotation source shop/app", "earlier login")
		server.SQL(t, "postgres", "ALTER ROLE legacy PASSWORD 'changed'")
		f.Fails("rotation cancel shop/app", "refuses the old value")
		stuck.halt()
		stuck.Close()
		f.Await(showRotation, "rotation +done")
		expectLogins("2")
		f.Warder("credential show shop/app --reveal --version 1", "legacy") // Warder has not revoked it
		f.Warder("rotation source shop/app", "!earlier login")
		backup := f.BackUp("", "full")
		session, err := server.Connect(web.field(t, "username"), web.field(t, "password"), "postgres")
		f.Check(err)
		defer session.Close()
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "open sessions of the login wr_app_.*_a")
		f.Fails(waitForApp, "open sessions of the login")
		expectLogins("3")
		f.Warder("rotation finish shop/app --yes", "rotation +done")
		expectLogins("2")
		if _, err := session.Query("SELECT 1"); err == nil {
			t.Error("the revoked login still has its session")
		}

		inUse, password := web.field(t, "username"), web.field(t, "password")
		server.Stop()
		f.Restore(backup)
		f.Warder("rotation confirm shop/app --no-wait")
		f.Warder("secret get shop/app --timeout 1s", "!"+password)
		f.Fails("rotation confirm shop/app --no-wait", "Warder cannot test this one")
		f.Fails("rotation finish shop/app --yes", "no rotation waits")
		f.Fails("secret update shop/app --generate note --timeout 1s", "from a backup")
		f.Fails("rotation source shop/app --off", "from a backup")
		time.Sleep(time.Minute)
		if web.field(t, "password") != password {
			t.Fatal("a running program has taken the untested password of the backup")
		}
		server.Start(t)
		f.Fails("rotation confirm shop/app --no-wait", "the source refuses this value")
		f.Await(showRotation, "refuses the active value")
		f.Fails("rotation start shop/app --timeout 70s", "forget --restore")
		session, err = server.Connect(inUse, password, "postgres")
		f.Check(err)
		session.Close()
		f.Warder("rotation forget --restore")
		f.Await(showRotation, "rotation +done")
		expectLogins("2")

		f.Warder("rotation schedule shop/main --database --every 30d", "every 30d")
		f.Await("rotation status", "ok +database shop/main")
		if _, err := server.Connect("warder", testnode.CanarySecret, "postgres"); err == nil {
			t.Error("the administrator's first password still works")
		}
	})
}
