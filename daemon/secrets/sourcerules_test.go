package secrets_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func (f *sourceFixture) expectGauges(waiting, failing int) {
	f.T.Helper()
	for name, want := range map[string]int{"warder_rotations_waiting": waiting, "warder_rotations_failing": failing} {
		if got := f.Node.Metric(f.T, name); got != want {
			f.T.Errorf("%s is %d; want %d", name, got, want)
		}
	}
}

//suite:slow
func TestMetricsCountWaitingAndFailingRotations(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.expectGauges(0, 0)
		f.ignore("create")
		f.Fails("rotation start shop/app --timeout 3m", "refuses the new value")
		f.Await(showRotation, "rotation +failed at")
		f.expectGauges(0, 1)
		f.ignore("")
		f.Warder(readAsWeb)
		f.Fails("rotation start shop/app --timeout 10s", "workload:shop/web")
		f.expectGauges(1, 0)
		f.ClockOffset.Add(int64(25 * time.Hour))
		f.expectGauges(1, 1)
	})
}

//suite:slow
func TestUnusedValueWorksUntilTheOverlapEnds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.Warder("rotation source shop/app --off")
		f.Warder("rotation source shop/app --program") // five minutes
		for range 2 {
			old := f.Warder("secret get shop/app password")
			f.Fails("rotation start shop/app --timeout 5s", "the end of the overlap")
			active := f.Warder("secret get shop/app password")
			f.ClockOffset.Add(int64(4*time.Minute + 30*time.Second))
			time.Sleep(20 * time.Second)
			f.expectWorking(old, active)
			time.Sleep(25 * time.Second)
			f.expectWorking(active)
		}
	})
}

func TestSourceKeepsTheSettingsThatAreLeftOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.Warder("rotation source shop/app --off")
		f.Warder("rotation source shop/app --program --field host,password --overlap 7s --revoke-after 3h")
		f.Warder("rotation schedule shop/app --every 30d")
		f.Warder("rotation source shop/app", "overlap +7s", "revoke after +3h", "every 30d")
		f.Warder("rotation source shop/app --revoke-after 0", "overlap +7s", "!revoke after", "every 30d")
	})
}

func TestWriterCannotTestGuessesOfASourcesField(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		for _, guess := range []string{"wrong", firstPassword} {
			f.WriteFile("guess", []byte(guess))
			for _, command := range []string{"update", "rotate"} {
				f.Fails("credential "+command+" shop/app --field host=env:KEY --field password=@$DIR/guess", "only a rotation can change")
			}
		}
	})
}

func TestSourcesAreShownOnlyWithTheirSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		bob := addBob(f.Fixture)
		f.Pipe(`forbid (principal == Operator::"shop/bob", action, resource == Credential::"shop/hidden");
			// may be missing: Credential::"shop/hidden"`, "policy put shop/hide -")
		f.Pipe(`permit (principal, action == Action::"system.status", resource);`, "policy put system/status -")
		for _, name := range []string{"shop/hidden", "mail/hidden"} {
			f.Warder("secret put " + name + " --generate password")
			f.Warder("rotation source " + name + " --program")
			f.Warder("rotation start " + name + " --no-wait")
		}
		f.Warder("rotation start shop/app --no-wait")
		f.ClockOffset.Add(int64(11 * time.Minute))
		for _, command := range []string{"rotation status", "status"} {
			f.Warder(command, "shop/app", "shop/hidden", "mail/hidden")
			f.Warder(command+bob, "shop/app", "!hidden")
		}
	})
}

//suite:slow
func TestDatabaseSourceNeedsTheRightToItsRole(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, _ := newDatabaseFixture(t)
		bob := identityIn(f.Fixture, "operator:shop/bob", "")
		f.Warder("database role put shop/other --database main --rights-of app")
		f.Warder("secret put shop/app --generate note")
		f.Pipe(`permit (principal == Operator::"shop/bob",
				action in [Action::"rotation.configure", Action::"credential.read", Action::"database.connect"], resource);
			permit (principal == Operator::"shop/bob", action == Action::"database.write", resource == DatabaseRole::"shop/other");`,
			"policy put shop/bob -")
		f.Fails("rotation source shop/app --database app"+bob, "database.write")
		f.Warder("rotation source shop/app --database other --field username,password"+bob, "database role shop/other")
	})
}

func TestOperatorConfirmsARestoredValue(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const confirm = "rotation confirm shop/app --no-wait"
		f := newSourceFixture(testnode.NewBackupFixture(t))
		f.Warder("secret put shop/bystander --generate password")
		f.Warder("rotation source shop/bystander --program")
		f.Fails(confirm, "waits for no confirmation")
		f.Restore(f.BackUp("", "full"))
		f.Await(showRotation, "warder rotation confirm shop/app")
		f.Fails("secret get shop/app --timeout 1s", "from a backup")
		f.Warder(confirm, "restored", "running programs keep any later value")
		f.Warder("secret get shop/app --timeout 1s", firstPassword)
		f.Fails("secret get shop/bystander --timeout 1s", "from a backup")
		f.Warder(confirm, "!running programs keep")
		f.Fails(confirm, "waits for no confirmation")
		f.Warder("rotation confirm shop/bystander --no-wait", "running programs keep any later value")
		f.Warder("rotation start shop/bystander --no-wait", "creating a new value")
	})
}

func TestRestoreListsChangedSources(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		for _, name := range []string{"changed", "removed", "bystander"} {
			f.Warder("secret put shop/" + name + " --generate password")
			f.Warder("rotation source shop/" + name + " --program")
		}
		f.Warder("secret put shop/added --generate password")
		old := f.BackUp("", "full")
		f.Warder("rotation schedule shop/changed --every 30d")
		f.Warder("rotation source shop/removed --off")
		f.Warder("rotation source shop/added --program")
		f.Warder("rotation start shop/added --no-wait")
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Fails("backup restore --original-is-gone "+old+" --socket $SOCKET --from $DIR/backups --yes", "!bystander",
			"source of shop/changed was changed", "source of shop/removed was changed or removed", "source of shop/added was set")
	})
}

//suite:slow
func TestFailedRotationOfAnAdministratorIsReportedAndRepeated(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		const failure = "administrator of database shop/main has failed"
		f, notified, server := newDatabaseFixture(t)
		server.SQL(t, "postgres", "ALTER ROLE warder NOLOGIN")
		f.Warder("rotation schedule shop/main --database --every 30d")
		notified.Await("slack", failure)
		server.SQL(t, "postgres", "ALTER ROLE warder LOGIN")
		time.Sleep(40 * time.Second) // the next round is too early
		f.Warder("status", failure)
		f.Warder("rotation status", "failed +database shop/main")
		f.ClockOffset.Add(int64(time.Hour))
		f.Await("rotation status", "ok +database shop/main")
		f.Warder("status", "!"+failure)
		if _, err := server.Connect("warder", testnode.CanarySecret, "postgres"); err == nil {
			t.Error("the administrator's first password still works")
		}
	})
}

func TestStaticCredentialsFollowARotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const path = "database/static-creds/"
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.set("update shop/app", "username", "ann")
		f.Warder("secret put shop/nameless --generate password")
		call := f.serveVaultTools("--refresh 1s --vault-database " + path + "web=app --vault-database " + path + "nameless=nameless")
		const login = `^200 .*"data":{"last_vault_rotation":"2[^"]+Z","password":"([^"]+)","rotation_period":60,"ttl":60,"username":"ann"}`
		f.expectWorking(call("GET "+path+"web", login))
		call("GET "+path+"app", "^400 .*unknown role")
		call("GET "+path+"nameless", "^400 .*no field username")
		call("POST "+path+"web {}", "^405")
		call(`PUT sys/leases/renew {"lease_id":"`+path+`web/ann"}`, "^400 .*lease not found")
		f.Warder("audit search --decision deny", "!database.connect")                       // the secret is no database role
		f.Fails("rotation start shop/app --timeout 20s", "waiting for .*workload:shop/web") // a client of Vault cannot report
		f.expectWorking(firstPassword, call("GET "+path+"web", login))
	})
}

//suite:slow
func TestExposureOfAnAgentIncludesTheValueThatItWasToCreate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.Pipe(`permit (principal == Workload::"shop/web", action == Action::"rotation.run", resource);`, "policy put shop/second -")
		f.Warder("rotation start shop/app --no-wait")
		step, err := f.dial("web").Sources.ClaimRotationStep(t.Context(), claimOfApp)
		f.Check(err)
		f.serve().Await(showRotation, "rotation +done")
		f.expectWorking(step.GetPassword())
		f.WantExit(2, "identity exposure workload:shop/web", "exposed +secret +shop/app:password")
	})
}

func TestRoleOfASourceKeepsItsRights(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		server.SQL(t, "postgres", "CREATE ROLE other", "GRANT other TO warder WITH ADMIN OPTION")
		f.Warder("secret put shop/login --generate note")
		f.Warder("rotation source shop/login --database app --field username,password")
		const move = "database role put shop/app --database main --rights-of other"
		f.Fails(move, "the role is a source")
		f.Warder("rotation source shop/login --off")
		f.Warder(move)
	})
}
