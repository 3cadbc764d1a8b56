package secrets_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

// newCluster returns an empty cluster that has only the fixture's database.
func (f legacyFixture) newCluster() legacyFixture {
	empty := testnode.NotifiedFixture{Fixture: testnode.NewOperatorFixture(f.T)}
	empty.Node.Config.Databases.PrivateNetworks = f.Node.Config.Databases.PrivateNetworks
	empty.Restart(0)
	empty.Pipe(testnode.CanarySecret, putDatabase(f.server))
	f.programFixture = programFixture{empty.Fixture}
	return f
}

func TestExportOfRolesAndSourcesRebuildsACluster(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		f.putLogin()
		f.Warder(setSource)
		f.set("update shop/app", "PGPASSWORD", "of-another-server") // a new source would have to say whether it rotates
		f.server.SQL(f.T, "postgres", "ALTER ROLE app LOGIN")
		time.Sleep(35 * time.Second)
		f.Warder("export $DIR/files shop", "shop/database-roles/app.yaml")
		f.Warder("apply $DIR/files --check", "no changes")
		f.Warder("export $DIR/files shop", "!replaced +shop")
		f.Warder("export $DIR/without shop --database-roles=false", "!database-roles")

		rebuilt, apply := f.newCluster(), "apply "+f.Dir+"/files --yes --accept-risks"
		const role = "files/shop/database-roles/app.yaml"
		f.WriteFile(role, []byte("{database: main, role: app, tls: inherit}"))
		f.Warder("apply $DIR/files --check", "no changes")
		rebuilt.put("password", "old-password")
		rebuilt.Fails(apply+" --dry-run", "allow_login: true")
		rebuilt.Fails(apply, "nothing was changed", "!done:")

		f.Warder("export $DIR/files shop --yes", "replaced +shop/database-roles/app.yaml")
		rebuilt.Fails(apply+" --dry-run", "but no user.*shop/sources/app.yaml.*delete that file")
		rebuilt.set("update shop/app", "username", "legacy", "PGPASSWORD", "of-another-server")
		rebuilt.Warder(apply, "done: create source shop/app")
		rebuilt.Warder(apply, "no changes")
	})
}

func TestStoredSourceThatLeavesItsLoginInAFieldStartsNoRotation(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		const cause = "would leave the present login in the field DATABASE_URL"
		f.putLogin()
		f.Warder(setSource)
		f.set("update shop/app", "DATABASE_URL", f.url) // release 0.8.0 has stored such a source
		f.Fails(startApp+"--no-wait", cause)
		f.Says("upgrade check", "notice +no rotation of shop/app can start")

		f.Warder("secret update shop/app --remove DATABASE_URL")
		f.WantExit(unfinished, startApp)
		f.Warder("rotation schedule shop/app --every 1m")
		user := f.get("username")
		f.set("update shop/app", "DATABASE_URL", "postgres://"+user+":"+f.get("password")+"@"+f.server.Address+"/postgres")
		time.Sleep(2 * time.Minute)
		f.Warder("secret get shop/app username", user)
		f.Says("upgrade check", cause)
		f.Warder("rotation source shop/app --off")
		f.Warder(setSource + "--field DATABASE_URL")
		f.Warder(startApp, "rotation +done")
	})
}
