package secrets_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

const (
	asWeb           = " --context $DIR/web/context.yaml"
	keyOfAnExchange = " --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check"
)

// addWriter adds a workload that may change secrets and see their metadata, and returns the flag with which commands act as it.
func addWriter(f *testnode.Fixture) string {
	writer := identityIn(f, "workload:shop/writer", "")
	f.Pipe(`permit (principal == Workload::"shop/writer", action in [Action::"credential.rotate", Action::"credential.read"], resource);
		forbid (principal == Workload::"shop/writer", action == Action::"credential.reveal", resource);`, "policy put shop/writer -")
	return writer
}

//suite:slow
func TestRotationConfirmsNoGuessInAnotherField(t *testing.T) {
	for _, guess := range []string{firstPassword, "wrong-password"} {
		testnode.Subtest(t, guess, func(t *testing.T) {
			f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
			writer := addWriter(f.Fixture)
			f.Warder("rotation source shop/app --off")
			f.Pipe(guess, "secret update shop/app --field note=-"+writer)
			f.set("update shop/app", "url", "redis://:"+firstPassword+"@one")
			f.Warder("secret delete shop/app --yes")
			f.Warder("secret restore shop/app")
			f.Warder("rotation source shop/app --program --overlap 3s")
			f.Fails("rotation start shop/app --timeout 8s"+writer, "field note, which may contain", "field url, which contains", "!field host")

			f.Pipe(guess, "secret update shop/app --field note=-"+writer)
			time.Sleep(2 * time.Second)
			f.Warder("secret update shop/app --field level=env:KEY --remove url" + writer)
			time.Sleep(5 * time.Second)
			f.Warder(showRotation+writer, "field note, which may contain", "!field level", "!field url")
			f.set("update shop/app", "note", "from a reader")
			f.Await(showRotation, "rotation +done")
			f.Warder("rotation start shop/app --timeout 20s", "rotation +done")
		})
	}
}

func TestRotationSearchesAWritersFieldsForARandomPassword(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		update := "secret update shop/app --field note=-" + addWriter(f.Fixture)
		f.Warder("rotation start shop/app", "rotation +done")
		f.Pipe("a note that is longer than each password of Warder", update)
		f.Warder("rotation start shop/app --timeout 20s", "rotation +done")
		f.Pipe("redis://:"+f.Warder("secret get shop/app password")+"@one", update)
		f.Fails("rotation start shop/app --timeout 8s", "field note, which contains")
		f.Pipe("a note without the password", update)
		f.Await(showRotation, "rotation +done")
	})
}

func TestRotationSearchesNoFieldForAGuess(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.Warder("rotation source shop/app --off")
		f.set("update shop/app", "token", "begins-with-this")
		f.Pipe("begins-with", "secret update shop/app --field password=-"+addWriter(f.Fixture))
		f.Warder("rotation source shop/app --program")
		f.Fails("rotation start shop/app --timeout 8s", "field token, which may contain", "!which contains")
	})
}

func TestExposureComparesValuesOnlyForTheirReaders(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const hidden = "exposed +secret +shop/db:secret .*credential.reveal"
		f := testnode.NewOperatorFixture(t)
		bob, ann := addBob(f), identityIn(f, "operator:shop/ann", "")
		auditor := identityIn(f, "operator:shop/auditor", "")
		f.Pipe("right", "secret put shop/db --field secret=-"+bob)
		f.Pipe("right", "credential put shop/key --profile binance --field api_key=env:KEY --field secret=- --no-check"+bob)
		f.Warder(disableBob)
		f.Pipe(`permit (principal, action == Action::"policy.review", resource);
			permit (principal == Operator::"shop/ann", action, resource);
			@approvals("1") forbid (principal, action == Action::"credential.reveal", resource);`, "policy put shop/review - --socket $SOCKET")
		for _, guess := range []string{"right", "wrong"} {
			time.Sleep(time.Second)
			f.Pipe(guess, "secret update shop/db --field secret=-"+ann)
			f.Pipe(guess, "credential update shop/key --field secret=- --no-check"+ann)
			for _, caller := range []string{ann, auditor} {
				f.WantExit(2, exposureOfBob+caller, hidden, "exposed +secret +shop/key:secret .*credential.reveal", "!replaced")
			}
		}
		f.WantExit(2, exposureOfBob, "replaced +secret +shop/db:secret", "replaced +secret +shop/key:secret")

		_, refusal, _ := f.Try("secret get shop/db"+ann, "")
		f.Warder("approval approve --yes " + testnode.PendingHash(t, refusal))
		f.Warder("secret get shop/db" + ann)
		time.Sleep(6 * time.Second) // the node stores the read
		f.WantExit(2, exposureOfBob+ann, "replaced +secret +shop/db:secret", "exposed +secret +shop/key:secret")
		f.Pipe("another", "secret update shop/db --field secret=-"+ann)
		f.WantExit(2, exposureOfBob+ann, hidden)
	})
}

func TestDeletingASecretNeedsTheRightsToItsSource(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		bob := addBob(f.Fixture)
		f.PutSecret("shop/plain")
		f.Warder("rotation schedule shop/app --every 30d")
		for range 2 {
			f.Fails("secret delete shop/app --yes"+bob, "also needs rotation.configure")
			f.Fails("secret delete shop/app --destroy --yes"+bob, "also needs rotation.configure")
			f.Says("secret delete shop/app --yes", "ends the secret's rotations")
			f.Fails("secret restore shop/app"+bob, "also needs rotation.configure")
			f.Warder("secret restore shop/app")
			f.Warder("rotation start shop/app", "rotation +done", "every 30d", "overlap +3s")
			f.expectWorking(f.Warder("secret get shop/app password"))
		}
		f.Pipe(`permit (principal, action == Action::"rotation.configure", resource);
			@approvals("1") forbid (principal, action, resource) when { context.loosens };`, "policy put shop/protect -")
		f.Fails("secret delete shop/app --yes"+bob, "APPROVAL_REQUIRED")
		f.Warder("secret delete shop/plain --yes" + bob)

		f.Warder("secret delete shop/app --yes")
		f.PutSecret("shop/app")
		f.Fails("rotation start shop/app", "has no source")
		_, refusal, _ := f.Try("secret restore shop/app", "")
		_, version, _ := strings.Cut(refusal, "name version ")
		f.Warder("secret restore shop/app --version " + strings.Fields(version)[0])
		f.Warder(showRotation, "every 30d")
	})
}

func TestDeletionConfirmsNoValueFromABackup(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewBackupFixture(t))
		f.Restore(f.BackUp("", "full"))
		f.Await("secret delete shop/app --yes", "restore")
		f.Warder("secret restore shop/app")
		f.Fails("secret get shop/app --timeout 1s", "from a backup")
		f.serve().Await("secret get shop/app --timeout 1s", firstPassword)
	})
}

func TestDestroyingAHeldVersionIsFinal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.Warder("secret recovery-window 0 --yes")
		f.set("update shop/app", "host", "two")
		f.set("update shop/app", "host", "three")
		f.Warder("secret update shop/app --from-version 2")
		bob := addBob(f.Fixture)
		f.Pipe(`@approvals("1") forbid (principal, action, resource) when { context.destroys };`, "policy put shop/protect -")
		f.Warder("secret destroy shop/app 1 --yes" + bob) // it would end in an hour anyway
		f.startStuck()
		f.Fails("rotation start shop/app --timeout 5s", "stuck")
		f.Fails("secret destroy shop/app 4 --yes"+bob, "APPROVAL_REQUIRED")
		f.Fails("secret destroy shop/app 3 --yes"+bob, "APPROVAL_REQUIRED") // the held version has its password

		f.Fails("secret destroy shop/app 4 --yes --with-sharing-versions", "live on in: the running rotation")
		f.Warder("secret destroy shop/app 4 --yes --with-sharing-versions --keep-copies", "also destroyed +version 2 3",
			"still in +the running rotation")
		f.Warder("rotation finish shop/app --yes", "rotation +done")
		f.expectWorking(f.Warder("secret get shop/app password"))
	})
}

//suite:slow
func TestDestroyedPasswordFromBeforeTheSourceIsGone(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		server.SQL(t, "postgres", "CREATE ROLE legacy LOGIN PASSWORD 'legacy' IN ROLE app")
		f.set("put shop/app --profile static", "username", "legacy", "password", "legacy")
		f.Warder("rotation source shop/app --database app --overlap 1s")
		f.WantExit(unfinished, "rotation start shop/app")
		f.Warder("secret destroy shop/app 1 --yes", "!warning")
		server.SQL(t, "postgres", "ALTER ROLE legacy PASSWORD 'changed'") // so that the server logs an attempt
		f.Warder("rotation source shop/app", "earlier login +legacy")
		f.Match("the server's log", server.Log(t), []string{`!failed for user "legacy"`})
		server.SQL(t, "postgres", "DROP ROLE legacy")
		f.Warder("rotation source shop/app", "!earlier login", "!warning")
	})
}

func TestRestoredDatabaseSourceRevokesItsLogin(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		bob := addBob(f.Fixture)
		f.Pipe(`permit (principal, action == Action::"rotation.configure", resource);
			forbid (principal, action == Action::"database.write", resource);`, "policy put shop/sources -")
		f.Warder("secret put shop/app --generate note")
		f.Warder("rotation source shop/app --database app --overlap 1s --field username,password")
		f.Warder("rotation start shop/app")
		f.Warder("secret delete shop/app --yes" + bob)
		f.Fails("secret restore shop/app"+bob, "also needs database.write")
		f.Warder("secret restore shop/app")
		f.Warder("rotation start shop/app", "rotation +done", "!earlier login")
		working := server.SQL(t, "postgres", "SELECT rolname FROM pg_roles WHERE rolcanlogin AND rolname ~ '^wr_'")
		f.Warder("secret get shop/app username", "^"+working+"$")

		f.Warder("secret delete shop/app --yes")
		f.Warder("database role delete shop/app --yes")
		f.Fails("secret restore shop/app", "source cannot come back", "--partial")
		f.Warder("secret restore shop/app --partial", "not restored +its source")
		f.Fails("rotation start shop/app", "has no source")
	})
}

//suite:slow
func TestSharingCoversOnlyPlainSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		ann := identityIn(f, "operator:shop/ann", "")
		f.Pipe(`@share("read") permit (principal == Operator::"shop/ann", action in [Action::"credential.reveal", Action::"credential.read"],
			resource == Credential::"mail/db");`, "policy put system/by-hand -")
		for _, name := range []string{"mail/db", "vendor/db", "system/db", "shop/db"} {
			f.PutSecret(name)
			if name != "mail/db" {
				f.Warder("secret allow " + name + " operator:shop/ann")
			}
			f.Warder("secret get " + name + ann)
			f.Warder("secret delete " + name + " --yes")
			f.Warder("credential put " + name + keyOfAnExchange)
			f.Fails("credential show --reveal "+name+ann, "NAMESPACE_FOREIGN|PERMISSION_DENIED")
			f.Fails("credential show "+name+ann, "NAMESPACE_FOREIGN|PERMISSION_DENIED")
			f.Warder("secret readers "+name, "!shop/ann")
			f.Warder("policy review credential:"+name, "shop/ann +credential.reveal +no")
			f.Warder("credential delete " + name + " --yes")
			f.Warder("secret restore " + name)
			f.Warder("secret get "+name+ann, testnode.CanarySecret)
		}
	})
}

func TestAllowGivesTokensOnlyForItsSecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const issue, grant = "token issue" + asWeb + " --ttl ", " --grant credential.reveal=credential:shop/"
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create workload:shop/web --out $DIR/web")
		for _, name := range []string{"shop/one", "shop/two", "shop/other"} {
			f.PutSecret(name)
		}
		f.Pipe(`permit (principal, action == Action::"token.issue", resource) when { context.ttl <= 300 };`, "policy put shop/tokens -")
		f.Pipe(`permit (principal, action == Action::"credential.reveal", resource == Credential::"shop/other");`, "policy put shop/other -")
		f.Warder("secret allow shop/one workload:shop/web")
		f.Warder("secret allow shop/two workload:shop/web")
		f.Warder(issue + "1h" + grant + "one" + grant + "two")
		f.Warder(issue + "5m" + grant + "other")
		for _, grants := range []string{"other", "one" + grant + "other", "other" + grant + "one", "missing"} {
			f.Fails(issue+"1h"+grant+grants, "PERMISSION_DENIED")
		}
		f.Warder("policy replay --delete shop/tokens", "token.issue")

		f.Warder("policy delete shop/tokens --yes")
		f.Fails("secret get shop/other"+asWeb, "PERMISSION_DENIED")
		f.Warder("secret get shop/one" + asWeb)
	})
}

// reviewOfLast returns the command that reviews a period by the node's clock.
func (f programFixture) reviewOfLast(period time.Duration) string {
	return "policy review --namespace shop --since " + time.Now().Add(time.Duration(f.ClockOffset.Load())-period).UTC().Format(time.RFC3339)
}

//suite:slow
func TestReviewCountsWhatIsStillValid(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		session, _ := f.openSession(server)
		defer session.Close()
		f.Warder("database role put shop/rotated --database main --rights-of app")
		f.Warder("secret put shop/login --generate note")
		f.Warder("rotation source shop/login --database rotated --field username,password")
		f.Pipe(`permit (principal is Workload, action == Action::"token.issue", resource);`, "policy put shop/tokens -")
		f.Pipe(`permit (principal is Workload, action == Action::"database.connect", resource);`, "policy put shop/web -")
		f.ClockOffset.Add(int64(2 * time.Minute))
		f.Warder(f.reviewOfLast(time.Second), "!shop/app", "!workload +shop/web",
			"!shop/tokens", "shop/rotated +it is the source of")
	})
}

func TestReviewCountsALeaseUntilItExpires(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := &sourceFixture{programFixture: programFixture{testnode.NewOperatorFixture(t)}}
		f.Warder("identity create workload:shop/web --out $DIR/web")
		f.Warder("credential put shop/key" + keyOfAnExchange)
		f.Warder("credential put shop/idle" + keyOfAnExchange)
		f.Pipe(`permit (principal is Workload, action == Action::"credential.use", resource);`, "policy put shop/use -")
		leases, ttl := f.dial("web").Leases, durationpb.New(10*time.Minute)
		lease, err := leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: "shop", Name: "key", Ttl: ttl})
		f.Check(err)
		f.ClockOffset.Add(int64(8 * time.Minute))
		f.Warder(f.reviewOfLast(time.Second), "shop/idle", "!shop/key", "!shop/web", "!shop/use")
		_, err = leases.RenewLease(t.Context(), &warderv1.RenewLeaseRequest{Lease: string(lease.GetFields()[0].GetValue()), Ttl: ttl})
		f.Check(err)
		f.ClockOffset.Add(int64(8 * time.Minute))
		for _, period := range []time.Duration{time.Second, 10 * time.Minute} {
			f.Warder(f.reviewOfLast(period), "shop/idle", "!shop/key", "!shop/web", "!shop/use")
		}
		f.ClockOffset.Add(int64(3 * time.Minute))
		f.Warder(f.reviewOfLast(time.Second), "shop/key", "shop/web", "shop/use", "!KEEP")
	})
}

func TestWriterNeitherReadsNorRedirectsASecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		writer := addWriter(f.Fixture)
		f.Pipe(`permit (principal, action == Action::"token.issue", resource);
			permit (principal == Workload::"shop/rotator", action == Action::"credential.reveal", resource);`, "policy put shop/web -")
		f.Warder("rotation start shop/app --format json"+writer, "!"+firstPassword, "!-w1")
		for _, command := range []string{"secret get shop/app", "rotation source shop/app --off", "secret delete shop/app --yes"} {
			f.Fails(command+writer, "PERMISSION_DENIED")
		}
	})
}

func TestRotatorAndConsumerDoNotControlTheRotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.startStuck()
		f.Fails("rotation start shop/app --timeout 8s", "stuck")
		for _, caller := range []string{asRotator, asWeb} {
			for _, command := range []string{
				"rotation start shop/app", "rotation finish shop/app --yes", "rotation cancel shop/app", "rotation source shop/app --off",
				"rotation forget shop/app unknown", "secret update shop/app --generate host",
			} {
				f.Fails(command+caller, "PERMISSION_DENIED")
			}
		}
		f.expectWorking(firstPassword, f.Warder("secret get shop/app password"))
	})
}

func TestNoIdentityReportsForAnother(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		reportUse(t, n, 1, putAndHold(t, n, "one"))
		other := n.Dial(t, n.Workload(t, "default", "other"))
		_, err := other.Consumers.ReportUse(t.Context(), &warderv1.ReportUseRequest{Consumer: "job", Sequence: 2, Ended: true})
		testnode.FailOn(t, err)
		expectJob(t, n, "one", "CONSUMER_STATE_CURRENT")
	})
}

func TestDeletionDuringARotationGivesNoFalseSuccess(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.set("update shop/app", "url", "redis://:"+firstPassword+"@one")
		bob := addBob(f.Fixture)
		f.Warder("secret get shop/app password" + bob)
		f.Fails("rotation start shop/app --timeout 8s", "field url, which contains")
		f.Warder("secret delete shop/app --yes")
		f.Warder("secret restore shop/app")
		f.Warder("secret get shop/app password" + bob)
		f.Warder(disableBob)
		f.Fails("rotation wait shop/app --timeout 8s", "url")
		f.Warder("secret update shop/app --remove url")
		f.Says(exposureOfBob+" --rotate", "replaced +secret +shop/app:password") // nothing has revoked the first password
	})
}
