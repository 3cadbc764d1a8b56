// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

func TestCompareNamespacesAndPromoteAField(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := programFixture{testnode.NewOperatorFixture(t)}
		f.set("put staging/app --profile static", "URL", "hunter-staging", "FLAG", "hunter-on", "SAME", "hunter")
		f.set("put prod/app --profile static", "URL", "hunter-prod", "OLD", "hunter", "SAME", "hunter")
		f.set("put staging/mail --profile static", "KEY", "hunter", "HOST", "hunter")
		f.Warder("credential put prod/main --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check")
		viewer := identityIn(f.Fixture, "operator:system/ann", "")
		f.Warder("policy grant operator:system/ann viewer --namespace staging")
		f.Fails("secret diff staging/ prod/"+viewer, "list the secrets of prod")
		f.Warder("policy grant operator:system/ann viewer --namespace prod")

		f.WantExit(3, "secret diff staging/ prod/"+viewer,
			"app +FLAG +only in staging", "app +OLD +only in prod", "mail +- +only in staging", "!URL")
		f.WantExit(2, "secret diff staging/ prod/ --values"+viewer, "PERMISSION_DENIED")
		f.WantExit(3, "secret diff staging/ prod/ --values", "app +URL +differs", "!SAME", "!hunter", "!main")
		f.WantExit(3, "secret diff staging/ prod/ --format json", `"result": "only-in-first"`)
		f.Warder("secret diff prod/ prod/", "add --values")
		f.Fails("secret diff staging prod", "warder secret diff staging/ prod/")
		f.Fails("secret diff staging/ prod/app", "end both names with a slash")
		f.Fails("secret diff stagin/ prod/", "stagin has no secret")

		f.Warder("secret copy staging/app prod/app --field FLAG", "copied fields +FLAG", "restore prod/app --version 1", "!hunter")
		f.Warder("secret get prod/app", "FLAG +hunter-on", "URL +hunter-prod", "OLD +hunter")
		f.Warder("secret copy staging/app prod/app --field FLAG", "unchanged +its version 2")
		f.Fails("secret copy staging/app prod/app --field URL --field hunter", "choose from FLAG, SAME, URL", "!hunter")
		f.Warder("secret copy staging/app prod/app --field URL --format json", `"outcome": "updated"`)
		f.Fails("secret copy staging/app prod/ap --field URL", "prod/ap does not exist")
		f.WantExit(3, "secret diff staging/ prod/ --values", "mail .*only in staging", "!URL", "!FLAG")
	})
}

func TestAServiceOverridesSharedDefaults(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.set("put shop/shared --profile static", "DB_USER", "shared", "LEVEL", "info", "HOST", "shared")
		f.set("put shop/own --profile static", "host", "own")
		const flags = "--env-from shop/app --env-defaults shop/shared --env HOST=shop/own:host"
		p := f.start("exec "+flags+" --restart --stop-timeout 100ms -- sh -c", `echo "$DB_USER $LEVEL $HOST"; exec sleep 120`)
		p.await(&p.stdout, "^ann info own\n")
		f.set("update shop/shared", "db_password", "new", "LEVEL", "debug") // it is no collision with db.password
		p.await(&p.stdout, "ann debug own\n")
		f.Warder("secret update shop/app --remove DB_USER --stop-programs")
		p.await(&p.stdout, "shared debug own\n")
		f.Warder("policy delete shop/web --yes")
		p.expectEnd(2, "PERMISSION_DENIED")

		f.set("put shop/second --profile static", "LEVEL", "warn")
		f.Fails("exec --env-defaults shop/shared --env-defaults shop/second -- true", "would both set the variable LEVEL")
		f.set("update shop/second", "LD_PRELOAD", "a.so")
		f.Fails("exec --env-defaults shop/second -- true", "chooses the program's code")
	})
}
