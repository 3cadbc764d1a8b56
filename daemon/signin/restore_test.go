package signin_test

import (
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

const getStatus = "/warder.v1.SystemService/GetStatus"

func planRestore(id string) string {
	return "backup restore --original-is-gone " + id + " --socket $SOCKET --from $DIR/backups --yes"
}

//suite:slow
func TestRestoreKeepsPeopleAndWorkloadsOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		for _, name := range []string{"disabled", "reissued", "untouched"} {
			f.Warder("identity create operator:system/" + name + " --group admins --out $DIR/" + name)
		}
		f.Warder("identity create workload:shop/bot --out $DIR/bot")
		backup := f.BackUp("", "full")
		f.Warder("identity disable operator:system/disabled --yes")
		f.Warder("identity revoke operator:system/reissued --yes")
		f.Warder("identity issue operator:system/reissued --out $DIR/second")
		f.Warder("identity revoke workload:shop/bot --yes")
		f.Warder("identity create workload:shop/late --group readers")
		f.Warder("identity disable workload:shop/late --yes")
		f.BackUp("", "incremental")

		for _, flags := range []string{"", " --undo-revocations", " --undo-revocations --readmit-devices"} {
			f.LoseDisk()
			f.Warder(planRestore(backup)+flags, "!undoes", "!untouched", "keeps +identity operator:system/disabled was disabled",
				"no key +operator:system/reissued: .* run warder operator certificate reissued --out reissued",
				"no key +workload:shop/bot: .* run warder identity issue workload:shop/bot --out bot", "!no key +operator:system/disabled")
			f.Retry("identity renew" + contextOf("untouched"))
			for _, name := range []string{"disabled", "reissued", "second", "bot"} {
				f.Fails("identity renew" + contextOf(name))
			}
			f.Warder("identity show workload:shop/late", "disabled", "!readers")
		}
		f.Warder("operator certificate reissued --socket $SOCKET --out $DIR/third")
		f.Warder("identity issue workload:shop/bot --out $DIR/new-bot")
		f.Warder("identity enable operator:system/disabled")
		for _, name := range []string{"third", "new-bot", "disabled"} {
			f.Warder("identity renew" + contextOf(name))
		}
	})
}

//suite:slow
func TestRestoreReadmitsOnlyWhomItIsToldTo(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		for _, name := range []string{"mallory", "victim", "mistake", "leaver", "both"} {
			f.Warder("identity create operator:system/" + name + " --group admins --out $DIR/" + name)
		}
		backup := f.BackUp("", "full")
		for _, name := range []string{"mistake", "leaver", "both"} {
			f.Warder("identity revoke --yes operator:system/" + name)
		}
		for _, change := range []string{"revoke victim", "disable victim", "disable both", "revoke mallory"} {
			f.Warder("identity " + strings.Replace(change, " ", " --yes operator:system/", 1) + contextOf("mallory"))
		}
		f.BackUp("", "incremental")

		f.LoseDisk()
		f.Fails(planRestore(backup)+" --readmit operator:system/mistak", "readmit nobody", "system/mistak")
		f.Fails(planRestore(backup)+" --readmit-revoked-by operator:system/malory", "readmit nobody", "system/malory")
		restore := planRestore(backup) + " --readmit operator:system/mistake --readmit-revoked-by operator:system/mallory"
		f.Fails(restore, "--undo-revocations", "undoes +identity operator:system/victim", "undoes +identity operator:system/mistake")
		f.Warder(restore + " --undo-revocations")
		f.Retry("identity renew" + contextOf("victim"))
		f.Warder("identity renew" + contextOf("mistake"))
		for _, name := range []string{"mallory", "leaver", "both"} {
			f.Fails("identity renew" + contextOf(name))
		}
	})
}

//suite:slow
func TestRestoreKeepsFactorsAndSessionsEnded(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, _ := testnode.NewProviderFixture(t)
		f.SetUpRecovery("shares")
		f.Warder("identity create operator:system/ann --group admins")
		withoutKey := f.BackUp("", "full")
		touch := f.Node.AddSecurityKey(t, "ann")
		session, err := signInWithKey(t, f.Node, touch)
		f.Check(err)
		withKey := f.BackUp("", "incremental")

		t.Log("A later backup lacks the key, but only because its history has never had it.")
		f.Restore(withoutKey)
		f.BackUp("", "full")
		f.LoseDisk()
		f.Warder(planRestore(withKey)+" --undo-revocations", "!keeps")
		f.Retry("status")
		f.Node.CheckReason(t, "the session", session, getStatus, `{}`, "")

		f.Warder("factor reset operator:system/ann --yes")
		f.BackUp("", "full")
		f.LoseDisk()
		f.Warder(planRestore(withKey), "keeps +factor .* of operator:system/ann was removed", "keeps +session of operator:system/ann")
		f.Retry("status")
		f.Node.CheckReason(t, "the session", session, getStatus, `{}`, "SESSION_ENDED")
		if _, err := signInWithKey(t, f.Node, touch); err == nil {
			t.Error("the removed key signs in")
		}
	})
}

//suite:slow
func TestRestoreKeepsLaterPeopleOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		f.Warder("identity create operator:system/unlinked --group admins")
		f.Warder("issuer link sso operator:system/unlinked unlinked@example.com")
		f.SetUpRecovery("shares")
		backup := f.BackUp("", "full")
		f.Warder("issuer unlink sso operator:system/unlinked --yes")
		f.MustSignIn(stub, claimsOf("created", "shop-devs"))
		f.Warder("identity disable operator:people/created --yes")
		f.Warder("identity create operator:system/linked")
		f.Warder("issuer link sso operator:system/linked linked@example.com")
		f.Warder("identity disable operator:system/linked --yes")
		f.BackUp("", "incremental")

		f.Restore(backup)
		f.Retry("status")
		f.Warder("issuer show sso", "!unlinked@")
		f.MustSignIn(stub, claimsOf("newcomer", "shop-devs"))
		for _, name := range []string{"created", "linked"} {
			wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf(name, "shop-devs"))), "refused")
		}
	})
}

func TestRestoreNamesWhoLosesAccess(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("identity create workload:shop/bot")
		f.Warder("identity disable workload:shop/bot --yes")
		backup := f.BackUp("", "full")
		f.Warder("identity enable workload:shop/bot")
		f.Warder("identity create operator:system/zoe --group admins --out $DIR/zoe")
		f.Warder("identity create operator:system/auditor --out $DIR/auditor")
		f.BackUp("", "incremental")

		f.LoseDisk()
		f.Warder(planRestore(backup)+" --undo-revocations", "undoes +identity workload:shop/bot was enabled",
			"no key +operator:system/zoe: .* run warder operator certificate zoe --out zoe", "!auditor")
		f.Retry("operator certificate zoe --socket $SOCKET --out $DIR/second")
		f.Warder("identity list" + contextOf("second"))
	})
}
