package secrets_test

import (
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testnode"
)

const (
	exposureOfBob = "identity exposure operator:shop/bob"
	disableBob    = "identity disable operator:shop/bob --yes"
)

// addBob adds an operator who may do everything in shop, and returns the flag with which commands act as him.
func addBob(f *testnode.Fixture) string {
	bob := identityIn(f, "operator:shop/bob", "")
	f.Pipe(`permit (principal == Operator::"shop/bob", action, resource);`, "policy put shop/bob -")
	return bob
}

//suite:slow
func TestExposureFollowsEachField(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		bob := addBob(f)
		change := func(command string) { time.Sleep(time.Second); f.Warder(command) }
		f.Warder("secret put shop/db --field a=env:KEY --generate b")
		f.Warder("secret put shop/bystander --generate a")
		f.Warder("secret get shop/bystander")
		f.Warder("secret show shop/bystander" + bob)
		f.Warder("secret get shop/db" + bob)
		f.Fails("secret get shop/missing"+bob, "NOT_FOUND")
		f.WantExit(2, exposureOfBob, "exposed +identity +shop/bob", "exposed +secret +shop/db:a", "!bystander", "!missing", "!not covered")
		f.Warder(disableBob)

		change("secret update shop/db --generate b --generate c")
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/db:a", "replaced +secret +shop/db:b", "!db:c", "!revoked", "!identity +shop")
		change("secret rotate shop/db --field a=env:KEY --generate b --grace 0s --yes") // the same value again
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/db:a", "--not-secret")
		f.Fails("secret annotate shop/db --not-secret A", `no field "A"`)
		f.Warder("secret annotate shop/db --not-secret a,c")
		change("secret update shop/db --generate c --owner ann")
		f.Warder(exposureOfBob, "not-secret +secret +shop/db:a", "replaced +secret +shop/db:b")
		f.Warder("secret annotate shop/db --not-secret=")
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/db:a")
		change("secret update shop/db --generate a")
		f.Warder(exposureOfBob, "replaced +secret +shop/db:a")
		change("credential rollback shop/db")
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/db:a", "replaced +secret +shop/db:b")
		change("secret restore shop/db --version 1")
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/db:b")
		change("secret delete shop/db --yes")
		f.Warder(exposureOfBob, "deleted +secret +shop/db:a")
		change("secret restore shop/db")
		f.WantExit(2, exposureOfBob+" --format json", `"part": +"b",\s+"state": +"EXPOSURE_STATE_EXPOSED"`)
		change("secret delete shop/db --destroy --yes")
		change("secret put shop/db --generate a")
		f.WantExit(2, exposureOfBob, "unknown +secret +shop/db .*stored again")
		f.Fails("identity exposure operator:shop/nobody", "NOT_FOUND")
	})
}

//suite:slow
func TestAStolenValueThatIsStoredAgainIsNeverCalledReplaced(t *testing.T) {
	const other, again = "secret update NAME --generate a", "secret update NAME --field a=env:KEY"
	const destroy = "secret destroy NAME 1 --yes --keep-copies"
	cases := map[string]struct {
		commands []string
		want     string
	}{
		"still-there":     {[]string{other, again}, "exposed"},
		"destroyed-later": {[]string{other, again, destroy}, "unknown"},
		"destroyed-first": {[]string{other, destroy, again}, "unknown"},
		"replaced":        {[]string{other, destroy}, "replaced"},
		"other-field":     {[]string{other, destroy, "secret update NAME --generate b"}, "replaced"},
		"kept":            {[]string{"secret update NAME --generate b", other, other}, "replaced"},
		"replaced-twice":  {[]string{"secret update NAME --generate b", other, other, destroy}, "unknown"},
	}
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		bob := addBob(f)
		for name := range cases {
			f.Warder("secret put shop/" + name + " --field a=env:KEY")
			f.Warder("secret get shop/" + name + bob)
		}
		f.Warder(disableBob)
		var rows []string
		for name, c := range cases {
			for _, command := range c.commands {
				time.Sleep(time.Second)
				f.Warder(strings.Replace(command, "NAME", "shop/"+name, 1))
			}
			rows = append(rows, c.want+" +secret +shop/"+name+":a")
		}
		f.WantExit(2, exposureOfBob, rows...)
	})
}

func TestAStolenValueInAnotherFieldIsNeverCalledGone(t *testing.T) {
	cases := map[string]struct {
		commands []string
		want     string
	}{
		"renamed":      {[]string{"rotate NAME --field b=env:KEY --replace"}, "unknown"},
		"kept-beside":  {[]string{"update NAME --generate a --field b=env:KEY"}, "unknown"},
		"copied-first": {[]string{"update NAME --field b=env:KEY", "update NAME --generate a", "destroy NAME 2 --yes"}, "unknown"},
		"copy-gone":    {[]string{"update NAME --generate a --field b=env:KEY", "update NAME --generate b"}, "replaced"},
		"other-value":  {[]string{"rotate NAME --generate b --replace"}, "deleted"},
	}
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		bob := addBob(f)
		for name := range cases {
			f.Warder("secret put shop/" + name + " --field a=env:KEY")
			f.Warder("secret get shop/" + name + bob)
		}
		f.Warder(disableBob)
		var rows []string
		for name, c := range cases {
			for _, command := range append(c.commands, "destroy NAME 1 --yes") {
				time.Sleep(time.Second)
				f.Warder("secret " + strings.Replace(command, "NAME", "shop/"+name, 1))
			}
			rows = append(rows, c.want+" +secret +shop/"+name+":a")
		}
		f.WantExit(2, exposureOfBob, rows...)
	})
}

//suite:slow
func TestExposureCountsWhatWasStoredAndOnlyTheVersionThatWasRead(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		bob := addBob(f)
		f.Warder("secret put shop/own --generate a" + bob)
		f.Pipe("first", "credential put shop/key --profile binance --field api_key=env:KEY --field secret=- --no-check"+bob)
		f.Warder("identity create workload:shop/job --out $DIR/job" + bob)
		f.Warder("secret put shop/db --generate a")
		time.Sleep(time.Second)
		f.Warder("secret rotate shop/db --generate a")
		f.Warder("secret get shop/db --version 1" + bob)
		f.Warder("lease create shop/key" + bob)
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/own:a", "exposed +secret +shop/key:secret", "replaced +secret +shop/db:a",
			"exposed +lease +shop/key", "exposed +identity +shop/job")
		f.Warder(disableBob)
		f.Pipe("second", "credential update shop/key --field secret=- --no-check")
		f.WantExit(2, exposureOfBob, "replaced +secret +shop/key:secret", "exposed +secret +shop/key:api_key", "!lease")
	})
}

func TestAnSSHCertificateIsExposedUntilItExpires(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		addSSHSigner(f)
		sshCertificate(f, "--user deploy --ttl 1m")
		f.Fails(certify+" --user root", "PERMISSION_DENIED")
		f.Warder("identity disable workload:shop/web --yes")
		f.WantExit(2, "identity exposure workload:shop/web", "exposed +SSH certificate +shop/servers:deploy", "!root")
		time.Sleep(61 * time.Second)
		f.Warder("identity exposure workload:shop/web", "found nothing")
	})
}

func TestExposureShowsOnlyWhatItsCallerMayKnow(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		bob, ann := addBob(f), identityIn(f, "operator:shop/ann", "")
		f.Warder("secret put shop/db --field a=env:KEY" + bob)
		f.Warder(disableBob)
		f.Fails(exposureOfBob+ann, "policy.review")
		f.Pipe(`permit (principal, action in [Action::"policy.review", Action::"credential.rotate"], resource);`, "policy put shop/ann -")
		for _, guess := range []string{"key", "wrong"} {
			time.Sleep(time.Second)
			f.Pipe(guess, "secret rotate shop/db --field a=-"+ann)
			f.WantExit(2, exposureOfBob+ann, "exposed +secret +shop/db:a .*you need credential.reveal")
		}

		web := identityIn(f, "workload:shop/web", "")
		f.Warder("secret put billing/api --generate a")
		f.Pipe(`permit (principal is Workload, action, resource);`, "policy put shop/web -")
		f.Warder("secret allow billing/api workload:shop/web")
		f.Warder("secret get billing/api" + web)
		f.WantExit(2, "identity exposure workload:shop/web", "billing/api:a")
		f.WantExit(2, "identity exposure workload:shop/web"+ann, "!billing", "not covered: .*other namespaces")
	})
}

//suite:slow
func TestExposureAddsUpNodesAndNamesASilentOne(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		bob := addBob(f.Fixture)
		f.Warder("secret put shop/db --generate a")
		for _, n := range f.Nodes {
			f.Warder("secret get shop/db --linearizable --endpoint https://" + n.Config.API.Listen[0] + bob)
			f.WantExit(2, exposureOfBob, "exposed +secret +shop/db:a", "!replaced", "3 nodes")
			time.Sleep(time.Second)
			f.Warder("secret rotate shop/db --generate a")
		}
		f.Warder(disableBob)
		f.Warder(exposureOfBob, "replaced")
		f.Check(f.Runs[f.Nodes[2]].End())
		f.WantExit(2, exposureOfBob, "not covered: node three", "may be incomplete")
	})
}

func TestExposureEndsALoginAndItsSession(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		bob, early := addBob(f.Fixture), identityIn(f.Fixture, "operator:system/early", "--group admins")
		f.Pipe(testnode.CanarySecret, putDatabase(server)+early)
		server.SQL(t, "postgres", "CREATE ROLE legacy LOGIN PASSWORD 'legacy' IN ROLE app")
		f.WriteFile("legacy", []byte("legacy"))
		f.Pipe("legacy", "secret put shop/db --field username=- --field password=@$DIR/legacy"+early)
		f.Warder("secret put shop/other --generate note")
		f.Warder("secret put shop/stripe --generate key")
		time.Sleep(time.Second)
		logIn := func(secret, as string) func() (programs.Session, error) {
			f.Warder("rotation source " + secret + " --database app --overlap 1s --field username,password")
			f.Says("rotation start "+secret, "rotation +(done|rotated) at")
			user, password := f.Warder("secret get "+secret+" username"+as), f.Warder("secret get "+secret+" password"+as)
			return func() (programs.Session, error) { return server.Connect(user, password, "postgres") }
		}
		asBob, asBystander := logIn("shop/db", bob), logIn("shop/other", "")
		session, err := asBob()
		f.Check(err)
		defer session.Close()
		f.Warder("secret get shop/stripe" + bob)
		f.WantExit(2, exposureOfBob+" --rotate", "first disable", "exposed +secret +shop/db:password")
		f.Warder(disableBob)
		for range 2 {
			f.WantExit(2, exposureOfBob+" --rotate",
				"revoked +secret +shop/db:password", "exposed +secret +shop/stripe:key", "!shop/db:legacy", "!shop/other")
		}
		f.Warder("secret show shop/db", "active version +3")
		if _, err := session.Query("SELECT 1"); err == nil {
			t.Error("the session is still open")
		}
		if again, err := asBob(); err == nil {
			again.Close()
			t.Error("the password still works")
		}
		session, err = asBystander()
		f.Check(err)
		session.Close()
		f.Warder("secret update shop/stripe --generate key")
		f.Warder(exposureOfBob)

		f.WantExit(2, "identity exposure operator:system/early", "exposed +earlier login +shop/db:legacy", "exposed +database admin", "!revoked")
		f.Warder("database rotate shop/main")
		f.WantExit(2, "identity exposure operator:system/early", "replaced +database admin")
		_, user := f.openSession(server)
		f.WantExit(2, "identity exposure workload:shop/web", "exposed +database user +shop/app:"+user)
	})
}

//suite:slow
func TestExposureRevokesBothValuesOfAWaitingRotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		bob := addBob(f.Fixture)
		f.startStuck()
		f.Warder("secret get shop/app" + bob)
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waiting until")
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/app:password")
		second := f.Warder("secret get shop/app password" + bob)
		f.Warder(disableBob)
		f.Fails(exposureOfBob+" --revoke-after 2s", "add --rotate")
		f.WantExit(2, exposureOfBob+" --rotate --revoke-after 2s", "revoked +secret +shop/app:password", "exposed +secret +shop/app:host")
		f.expectWorking(f.Warder("secret get shop/app password", "!"+second))
		f.WantExit(2, "identity exposure workload:shop/rotator", "exposed +secret +shop/app:password")
	})
}

//suite:slow
func TestExposureAfterRotationsThatDoNotEnd(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const isExposed = "exposed +secret +shop/app:password"
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.Warder("secret get shop/app" + addBob(f.Fixture))
		f.Warder(disableBob)
		f.ignore("create")
		f.WantExit(2, exposureOfBob+" --rotate", isExposed, "the source refuses the new value")
		f.Await(showRotation, "failed at")
		f.ignore("none")
		stuck := f.startStuck()
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waiting until")
		f.Warder("rotation cancel shop/app --no-wait")
		f.Await(showRotation, "cancelled, and now waiting")
		f.WantExit(2, exposureOfBob, isExposed)
		f.Fails("rotation source shop/app --off", "the source is removed")
		f.WantExit(2, exposureOfBob, isExposed)

		f.Warder("rotation source shop/app --program")
		f.Warder("rotation start shop/app --no-wait")
		f.Await(showRotation, "waiting until")
		f.Fails("rotation source shop/app --off", "the source is removed")
		stuck.halt()
		stuck.Close()
		f.WantExit(2, exposureOfBob, "replaced +secret +shop/app:password", "!revoked")
	})
}
