package secrets_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

const officeHours = "mon-fri 09:00-16:00 Europe/Berlin"

func utc(text string) time.Time {
	at, _ := time.Parse(time.DateTime, text) // a zero time fails the test
	return at
}

// jumpTo sets the node's clock, and lets it work for some seconds.
func (f programFixture) jumpTo(at string) {
	f.ClockOffset.Store(int64(time.Until(utc(at))))
	time.Sleep(12 * time.Second)
}

// setWindow runs "rotation schedule" with an argument that has spaces.
func (f programFixture) setWindow(every, window string, wantCode int, patterns ...string) {
	f.T.Helper()
	args := []string{"rotation", "schedule", "shop/app", "--every", every, "--window", window}
	variables := map[string]string{"HOME": f.Dir, "WARDER_ENDPOINT": "https://" + f.Node.Config.API.Advertise}
	var output strings.Builder
	code := cli.Run(f.T.Context(), cli.Env{
		Network: memnet.Of(f.T), Args: args, Stdout: &output, Stderr: &output,
		Getenv: func(name string) string { return variables[name] },
	})
	if code != wantCode {
		f.T.Fatalf("%q: exit code %d\n%s", args, code, &output)
	}
	f.Match(window, output.String(), patterns)
}

// Berlin's summer time ends on Sunday, 25 October 2026.
func TestWindowHoldsAcrossSummerTime(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(utc("2026-10-21 18:00:00")))
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.Warder("rotation source shop/app --overlap 10m")
		f.setWindow("1d", "Monday-Friday 9:00-16:00 Europe/Berlin", 0, officeHours, "next at 2026-10-23T07:00:00Z")
		f.jumpTo("2026-10-23 06:59:00")
		f.Warder(showRotation, "not rotated yet; next at 2026-10-23T07:00:00Z")
		f.jumpTo("2026-10-23 13:55:00")
		f.Warder(showRotation, "the end of the overlap", "active version: 2")

		for _, closed := range []string{"2026-10-23 14:06:00", "2026-10-25 10:00:00", "2026-10-26 07:59:00"} {
			f.jumpTo(closed)
			f.Warder(showRotation, "waits for +the schedule's window, which opens at 2026-10-26T08:00:00Z", "!next step")
			f.Warder("status", "!shop/app")
		}
		f.expectWorking(firstPassword, f.Warder("secret get shop/app password"))
		f.jumpTo("2026-10-26 08:00:00")
		f.Await(showRotation, "rotation +done at 2026-10-26T08:00")
		f.expectWorking(f.Warder("secret get shop/app password"))
	})
}

//suite:slow
func TestOnlyAScheduleKeepsToItsWindow(t *testing.T) {
	testnode.Test(t, func(t *testing.T) { // it is Wednesday, 17:00 in Berlin
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.setWindow("1d", officeHours, 0)
		f.Warder("rotation start shop/app", "rotation +done")

		f.Warder("rotation source shop/app --overlap 10m")
		f.jumpTo("2026-06-05 13:55:00")
		f.jumpTo("2026-06-05 14:10:00")
		f.Warder(showRotation, "the schedule's window")
		f.Fails("rotation start shop/app", "is outside its window", "--window ''")
		f.Warder("rotation finish shop/app --yes", "rotation +done")

		f.Warder("rotation source shop/app --revoke-after 1h")
		f.jumpTo("2026-06-08 13:55:00")
		f.jumpTo("2026-06-08 14:50:00")
		f.Warder(showRotation, "the schedule's window")
		f.jumpTo("2026-06-08 14:56:00")
		f.Await(showRotation, "rotation +done at 2026-06-08T14:56")
	})
}

func TestLateAgentWaitsForTheWindow(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.setWindow("1d", officeHours, 0)
		f.jumpTo("2026-06-05 13:55:00")
		f.jumpTo("2026-06-05 20:00:00")
		f.serve()
		time.Sleep(5 * time.Second)
		f.Warder(showRotation, "creating a new value, when the schedule's window opens at 2026-06-08T07:00:00Z", "!next step")
		f.expectWorking(firstPassword)
		f.jumpTo("2026-06-08 07:00:00")
		f.Await(showRotation, "rotation +done")
	})
}

func TestRevocationThatIsLateWaitsForTheNextWindow(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.setWindow("1d", officeHours, 0)
		f.jumpTo("2026-06-05 13:50:00")
		rotator := f.dial("rotator")
		testnode.Eventually(t, "the revocation is the next step", func() error {
			if status := f.Warder(showRotation); !strings.Contains(status, "revoking the inactive value") {
				f.takeStep(t.Context(), rotator)
				return errors.New(status)
			}
			return nil
		})

		f.jumpTo("2026-06-05 20:00:00")
		f.serve()
		time.Sleep(5 * time.Second)
		f.expectWorking(firstPassword, f.Warder("secret get shop/app password"))
		f.jumpTo("2026-06-08 07:00:00")
		f.Await(showRotation, "rotation +done")
	})
}

func TestWindowsInCommandsAndFiles(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.Warder("export $DIR/config shop")
		write := func(settings string) {
			f.Check(os.WriteFile(filepath.Join(f.Dir, "config/shop/sources/app.yaml"), []byte(settings), 0o600))
		}
		const apply = "apply $DIR/config --yes --accept-risks"
		for window, cause := range map[string]string{
			"mon-fri 09:00-16:00":              "days, times and time zone are needed",
			"weekdays 09:00-16:00 UTC":         "the days must be of",
			"mon-fri 9am-4pm UTC":              "the times must be between",
			"mon-fri 09:00-16:00 Europe/Bonne": "the time zone must be a name",
			"mon-fri 9-16 UTC":                 "have minutes",
			"mon,wed 09:00-16:00 UTC":          "one day or one range",
		} {
			f.setWindow("30d", window, 2, window, cause, "like mon-fri")
			write("every: 30d\nwindow: " + window + "\n")
			f.Fails(apply, "app.yaml", "window", cause)
		}
		f.setWindow("30d", "mon-fri 09:00-16:00 localtime", 2, "the time zone must be a name")
		write("window: " + officeHours + "\n")
		f.Fails(apply, "a window needs a schedule")
		f.Warder(showRotation, "!schedule")

		write("every: 30d\nwindow: Mon - Fri 9:00-16:00 Europe/Berlin\nignore_silent_after: 1d\n")
		f.Warder(apply, "source shop/app")
		f.Warder(apply, "!source shop/app")
		f.Warder("rotation source shop/app --overlap 1m")
		f.Says("rotation schedule shop/app --every 20d", officeHours, "ignore silent +after 1d", "!can stall")
		f.Warder("export $DIR/again shop")
		f.Match("the file", f.ReadFile("again/shop/sources/app.yaml"), []string{officeHours, "ignore_silent_after: 1d"})

		f.setWindow("20d", "", 0)
		f.Warder("rotation source shop/app --ignore-silent-after 0s", "!window", "!ignore silent")
		f.setWindow("20d", officeHours, 0, "can stall this schedule", "--ignore-silent-after")
		f.Warder("rotation schedule shop/app --off", "!window")
	})
}

func TestRotationsOfANamespaceStartAMinuteApart(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := programFixture{testnode.NewOperatorFixture(t)}
		periods := map[string]string{"shop/a": "1d", "shop/b": "1d", "shop/c": "1d", "shop/often": "23h", "bank/a": "1d"}
		for name, every := range periods {
			f.Warder("secret put " + name + " --generate password")
			f.Warder("rotation source " + name + " --program")
			f.Warder("rotation schedule " + name + " --every " + every)
		}
		f.ClockOffset.Add(int64(25 * time.Hour))
		for _, c := range []struct {
			after   time.Duration
			started int
		}{{3 * time.Second, 3}, {55 * time.Second, 3}, {6 * time.Second, 4}, {55 * time.Second, 4}, {6 * time.Second, 5}} {
			time.Sleep(c.after)
			status := f.Warder("rotation status", "creating +source bank/a", "creating +source shop/often", "!failed")
			if got := strings.Count(status, "creating a new value"); got != c.started {
				t.Fatalf("%d rotations have started, want %d:\n%s", got, c.started, status)
			}
		}
	})
}

// kill ends a program without a last report.
func (p *goProgram) kill() {
	p.link.Cut()
	p.halt()
}

// passTime moves the node's clock forward, and lets the running programs report.
func (f programFixture) passTime(d time.Duration) {
	f.ClockOffset.Add(int64(d))
	time.Sleep(40 * time.Second)
}

//suite:slow
func TestScheduleGoesOnPastSilentConsumers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		notified := newNotifiedFixture(t)
		f := newSourceFixture(notified.Fixture).serve()
		web := f.startGo("web", client.SecretStoreConfig{Names: []string{"shop/app"}, MaxAge: client.Forever})
		machine := holding("shop/app")
		machine.Consumer = &client.ConsumerConfig{Program: "machine", Confirms: true, Destination: "files"}
		f.startGo("web", machine).kill()
		f.startStuck().kill() // a developer's exec
		f.Warder(readAsWeb)   // a cron job
		f.Warder("rotation source shop/app --ignore-silent-after 2d")
		f.Warder("rotation schedule shop/app --every 5d")
		f.passTime(5 * 24 * time.Hour)

		f.passTime(47 * time.Hour)
		f.Warder(showRotation, "machine on .*, at most until", "stuck on .*, at most until", "shop/web: unknown.*, at most until", "!next step")
		f.expectWorking(firstPassword, web.field(t, "password"))
		f.passTime(time.Hour)
		f.Await(showRotation, "rotation +done")
		f.expectWorking(web.field(t, "password"))
		f.Warder(showRotation, "warning +the last rotation has stopped waiting for workload:shop/web: unknown.*(machine.*stuck|stuck.*machine)")
		notified.Await("slack", "stopped waiting for silent consumers")
		messages := notified.Receivers.Messages("slack", "shop/app")
		if len(messages) != 1 || !strings.Contains(fmt.Sprint(messages), "machine on") {
			t.Errorf("want one message that names the consumers, got %v", messages)
		}
	})
}

func TestWaitThatOutlastsItsRemedyIsAnnouncedAgain(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	testnode.Test(t, func(t *testing.T) {
		notified := newNotifiedFixture(t)
		f := newSourceFixture(notified.Fixture).serve()
		machine := holding("shop/app")
		machine.Consumer = &client.ConsumerConfig{Program: "machine", Confirms: true, Destination: "files"}
		f.startGo("web", machine).kill()
		f.startStuck()
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waits for +stuck")
		wantMessages := func(count int) {
			t.Helper()
			time.Sleep(time.Minute)
			if messages := notified.Receivers.Messages("slack", "has waited for more than a day"); len(messages) != count {
				t.Fatalf("want %d messages, got %v", count, messages)
			}
		}
		f.passTime(23 * time.Hour)
		f.passTime(2 * time.Hour)
		wantMessages(1)

		f.Warder("rotation forget shop/app silent --yes", "forgotten +1")
		wantMessages(1)
		f.passTime(23 * time.Hour)
		f.passTime(2 * time.Hour)
		wantMessages(2)
	})
}

//suite:slow
func TestWaitIsAnnouncedAgainWhenItNeedsAnotherStep(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		notified := newNotifiedFixture(t)
		f := newSourceFixture(notified.Fixture).serve()
		laptop := f.startStuck()
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waits for +stuck")
		f.passTime(12 * time.Hour)
		laptop.kill()
		f.passTime(time.Hour)
		f.passTime(12 * time.Hour)
		notified.Await("slack", "rotation forget shop/app silent")
		f.passTime(13 * time.Hour)
		f.Await(showRotation, "rotation forget shop/app unknown")
		notified.Await("slack", "rotation forget shop/app unknown")
	})
}

//suite:slow
func TestDeadlineForSilenceOverridesNothingElse(t *testing.T) {
	leaveFiles := func(f *sourceFixture) {
		f.start("agent secrets --once --reload true --file $DIR/password=app:password").expectEnd(0, "")
	}
	for name, c := range map[string]struct {
		prepare func(*sourceFixture)
		blocker string
	}{
		"old": {func(f *sourceFixture) { f.startStuck() }, "stuck on .*: old"},
		"failed and gone": {func(f *sourceFixture) {
			server := f.startServers(1, underAgent+withReady+"--spread 0s")[0]
			server.isPicky.Store(true)
			time.AfterFunc(time.Minute, server.link.Cut)
		}, ": failed"},
		"files":  {leaveFiles, "agent secrets on .*: unknown"},
		"copies": {func(f *sourceFixture) { f.Check(f.reportCopies("agent", "secret")) }, `agent\): (silent|unknown)`},
		"files without a reload": {func(f *sourceFixture) {
			f.start("agent secrets --once --file $DIR/password=app:password").expectEnd(0, "")
		}, "workload:shop/web: unknown"},
		"files of a swept agent": {func(f *sourceFixture) {
			leaveFiles(f)
			f.ClockOffset.Add(int64(29 * 24 * time.Hour))
		}, "workload:shop/web: unknown"},
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
			f.Warder("identity create operator:shop/ann --ttl 60d --out $DIR/ann") // her certificate outlasts a sweep
			f.Pipe(`permit (principal == Operator::"shop/ann", action, resource);`, "policy put shop/ann -")
			c.prepare(f)
			f.Warder("rotation source shop/app --ignore-silent-after 1h")
			f.Warder("rotation start shop/app --no-wait")
			time.Sleep(time.Minute)
			active := f.Warder("secret get shop/app password")
			for range 3 {
				f.passTime(9 * time.Hour)
			}
			f.Warder(showRotation+" --context $DIR/ann/context.yaml", "waits for .*"+c.blocker, "next step")
			f.expectWorking(firstPassword, active)
		})
	}
}

func TestSilenceCountsFromItsStart(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		stuck := f.startStuck()
		f.Warder("rotation source shop/app --ignore-silent-after 1h")
		f.Warder("rotation start shop/app --no-wait")
		time.Sleep(5 * time.Second)
		f.passTime(2 * time.Hour)
		stuck.kill()
		f.passTime(2 * time.Minute)
		f.passTime(57 * time.Minute)
		f.Warder(showRotation, "waits for +stuck on .*: silent, version 1, at most until")
		f.passTime(3 * time.Minute)
		f.Await(showRotation, "rotation +done")
	})
}

func TestAJumpOfTheClockEndsNoWaitForASilentConsumer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.Warder(readAsWeb) // a cron job
		f.Warder("rotation source shop/app --ignore-silent-after 2h")
		f.Warder("rotation start shop/app --no-wait")
		time.Sleep(time.Minute)
		f.Check(f.Run.End())
		f.ClockOffset.Add(int64(5 * time.Hour)) // this is no running time
		f.Run = f.Node.Launch(t)
		f.passTime(time.Hour)
		f.Warder(showRotation, "waits for +workload:shop/web: unknown")
		f.passTime(time.Hour)
		f.passTime(time.Hour)
		f.Await(showRotation, "rotation +done")
	})
}

func TestSecretThatExpiresSoonIsDue(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("secret put shop/later --generate token")
		f.Warder("secret put bank/other --generate token")
		f.Warder("secret annotate shop/app --expires 2026-06-08")
		f.Warder("secret annotate bank/other --expires 2026-06-08")
		f.Warder("secret annotate shop/later --expires 2026-06-19")
		f.Says("rotation status --namespace shop", "due +credential shop/app +1 +expiry date 2026-06-08", "!later", "!bank", "!nothing")

		f.Warder("identity create operator:shop/ann --out $DIR/ann")
		f.Pipe(`permit (principal == Operator::"shop/ann", action, resource);`, "policy put shop/ann -")
		f.Pipe(`permit (principal, action == Action::"system.status", resource);`, "policy put system/status -")
		f.Warder("rotation status --context $DIR/ann/context.yaml", "shop/app", "!bank")
	})
}

func TestRestoredSecretGetsALoginThatWorks(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		f.Warder("secret put shop/app --generate note")
		f.Warder("rotation source shop/app --database app --overlap 1s --field username,password")
		f.Warder("rotation start shop/app")
		var users []string
		restore := func() {
			f.Warder("secret restore shop/app")
			f.Warder("rotation wait shop/app")
			user := f.Warder("secret get shop/app username")
			session, err := server.Connect(user, f.Warder("secret get shop/app password"), "postgres")
			f.Check(err)
			session.Close()
			users = append(users, user)
			f.Await(showRotation, "rotation +(done|restored) at")
		}
		f.Warder("secret delete shop/app --yes")
		restore()
		f.Warder(showRotation, "rotation +restored at")

		f.Warder("secret delete shop/app --yes")
		f.Warder("database revoke shop/app --yes --user " + users[0])
		restore()

		f.Warder("secret delete shop/app --yes")
		server.SQL(t, "postgres", "DROP ROLE "+users[1])
		restore()
		if len(slices.Compact(users)) != 3 {
			t.Errorf("the secret had the logins %v", users)
		}
	})
}

func TestARotationThatAnOutageHasDelayedIsLate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.Warder("rotation schedule shop/app --every 1d")
		f.Warder("rotation status", "ok +source shop/app")
		f.ClockOffset.Store(int64(24*time.Hour + 9*time.Minute))
		f.Warder("rotation status", "!late")
		f.ClockOffset.Store(int64(7 * 24 * time.Hour))
		f.Warder("rotation status", "late +source shop/app.*late since .*warder rotation start shop/app")
	})
}
