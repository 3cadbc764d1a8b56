package secrets_test

import (
	"testing"
	"time"
)

func (f legacyFixture) expectLogin(user, password string, want bool) {
	f.T.Helper()
	session, err := f.server.Connect(user, password, "postgres")
	if err == nil {
		session.Close()
	}
	if works := err == nil; works != want {
		f.T.Errorf("the login %s works: %t, want %t (%v)", user, works, want, err)
	}
}

//suite:slow
func TestLeakThroughACopyEndsOnlyWithTheLogin(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		user, password := f.copyOwnLogin()
		f.Warder("secret copy shop/app shop/kept")
		f.Warder("secret delete shop/kept --yes")
		f.Warder("secret restore shop/kept", "!revoked")
		f.Warder("secret delete shop/kept --yes")
		f.Warder("secret copy shop/app shop/back")
		f.Warder("secret update shop/back --generate password")
		f.Warder("credential rollback shop/back")
		f.Warder("secret update shop/back --generate password")
		f.Warder("secret get shop/copy" + addBob(f.Fixture))
		f.Warder(disableBob)
		f.Warder("secret delete shop/copy --destroy --keep-copies --yes")
		f.WantExit(2, exposureOfBob, "exposed +copied login +shop/app:"+user+" .*add --rotate")
		f.WantExit(0, exposureOfBob+" --rotate")
		f.expectLogin(user, password, false)

		f.Says("secret restore shop/kept", "login "+user+" is revoked")
		f.Fails("credential rollback shop/back", "nothing was changed.*login "+user+" is revoked", "--partial")
		f.Warder("secret get shop/back password", "!"+password)
		f.Warder("secret restore shop/back --version 3 --partial")
		f.Warder("secret get shop/back password", password)
	})
}

//suite:slow
func TestLoginOfADeletedSecretEndsWithItsLastCopy(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		user, password := f.copyOwnLogin()
		f.Warder("secret copy shop/app other/copy")
		f.Warder("secret get shop/copy" + addBob(f.Fixture))
		f.Warder(disableBob)
		f.destroy()
		f.Warder("secret rotate shop/copy --generate username,password,note --grace 0s --keep-copies --yes")
		time.Sleep(time.Minute)
		f.expectLogin(user, password, true)
		f.WantExit(2, exposureOfBob, "exposed +copied login .*warder database revoke shop/app --user "+user)

		f.Warder("secret delete other/copy --yes")
		time.Sleep(time.Minute)
		f.expectLogin(user, password, false)
		f.Says(exposureOfBob, "!copied login")
	})
}

//suite:slow
func TestLeakThroughACopyWithItsOwnSourceRotatesTheOriginal(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		user, password := f.copyOwnLogin()
		f.Warder("secret get shop/copy" + addBob(f.Fixture))
		f.Warder(disableBob)
		f.Warder("rotation source shop/copy --database app --overlap 1s")
		f.WantExit(unfinished, "rotation start shop/copy")
		f.WantExit(2, exposureOfBob, "exposed +copied login +shop/app:"+user+" .*add --rotate", "!earlier login")
		f.Try(exposureOfBob+" --rotate", "")
		f.expectLogin(user, password, false)
		f.expectLogin(f.get("username"), f.get("password"), true)
		time.Sleep(35 * time.Second) // until the leader has seen that the copy's earlier login has ended
		f.WantExit(2, exposureOfBob, "exposed +secret +shop/copy:note", "!(copied|earlier) login")
	})
}
