package vaultendpoint_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func TestRenewalsExtendATokenUpToItsMaximum(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		const replace = "issuer add web --preset approle --identity workload:shop/web --replace --ttl 1m"
		f.Fails(replace+" --ttl 2m --max-ttl 1m", "max_ttl is shorter")
		f.Warder(replace+" --max-ttl 3m", "max ttl +3m")
		r := f.start(mounts)
		token, idle := r.logIn(web), r.logIn(web)
		child := r.tokenFrom(token, `POST auth/token/create {"ttl":"100s"}`)
		r.expect(token, lookUpSelf, `"creation_ttl":60,`, `"explicit_max_ttl":0,`, `"ttl":60,`, "!period")
		r.expect(r.tokenFrom(idle, "POST auth/token/create"), renewSelf+` {"increment":150}`, `"lease_duration":60,`)

		time.Sleep(50 * time.Second)
		r.expect(token, renewSelf, `"client_token":"`+token+`"`, `"lease_duration":60,`, `"warnings":null`)
		time.Sleep(20 * time.Second) // the certificates of both sessions have expired
		r.expect(idle, renewSelf, badToken)
		r.expect(token, readDB, "^200")
		r.expect(child, lookUpSelf, `"ttl":30,`)
		r.expect(token, lookUpSelf, `"ttl":40,`)
		r.expect(token, renewSelf+` {"increment":5}`, `"lease_duration":5,`)
		r.expect(token, renewSelf+` {"increment":"soon"}`, "^400")
		r.expect(token, renewSelf+` {"increment":"9000h"}`, `"lease_duration":110,`, "capped")

		// A higher maximum is only for new sessions.
		f.Warder(replace+" --periodic --no-child-tokens", "periodic +true")
		r.expect(token, renewSelf, `"lease_duration":60,`)
		time.Sleep(55 * time.Second)
		r.expect(token, renewSelf, `"lease_duration":55,`)
		r.expect(child, readDB, badToken)

		periodic, lapsed := r.logIn(f.addSecretID("web", " --ttl 150s")), r.logIn(web)
		r.expect(periodic, "POST auth/token/create", "^403 .*no_child_tokens")
		r.expect(periodic, lookUpSelf, `"period":60,`)
		for _, left := range []string{"60", "50"} {
			time.Sleep(50 * time.Second)
			r.expect(periodic, renewSelf+` {"increment":"1h"}`, `"lease_duration":`+left+",")
		}
		r.expect(token, readDB, badToken)
		r.expect(lapsed, readDB, badToken)
		time.Sleep(49 * time.Second)
		r.expect(periodic, readDB, "^200")
		time.Sleep(2 * time.Second) // its secret ID has expired
		r.expect(periodic, renewSelf, badToken)
	})
}

// A restore brings a session back, unless a later backup knows that it has ended. Dropping the authority ends it, as after a break-in.
//
//suite:slow
func TestAPeriodicTokenEndsWithARestoreAndWithItsAuthority(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := withEndpointIdentity(testnode.NewBackupFixture(t))
		web := f.newShop()
		f.Warder("issuer add web --preset approle --identity workload:shop/web --replace --ttl 20h --periodic")
		r := f.start(mounts)
		kept, revoked := r.logIn(web), r.logIn(web)
		before := f.BackUp("", "")
		later := r.logIn(web)
		r.expect(revoked, "PUT auth/token/revoke-self", "^204")
		f.BackUp("", "")
		r.stop()
		f.LoseDisk()
		f.Says("backup restore --original-is-gone " + before + " --socket $SOCKET --from $DIR/backups --yes --undo-revocations")
		f.Await("issuer secret-id list shop/web", web.accessor)
		r = f.start(mounts)
		r.expect(revoked, renewSelf, badToken)
		r.expect(later, renewSelf, badToken)
		r.expect(kept, renewSelf, "^200")
		r.stop()

		f.Warder("operator rotate authority --yes")
		f.Warder("identity renew")
		f.Warder("identity renew --context $DIR/edge/context.yaml")
		f.Warder("operator rotate authority --drop-old --yes")
		r = f.start(mounts)
		r.expect(kept, renewSelf, badToken)

		token := r.logIn(web) // it outlasts the 24 hours of the longest certificate
		for range 2 {
			f.ClockOffset.Add(int64(19 * time.Hour))
			r.expect(token, renewSelf, `"lease_duration":72000,`)
		}
		r.expect(token, readDB, "^200")
	})
}

func TestNoRouteClaimsToRevokeAChildTokenAlone(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		r := f.start(mounts)
		parent := r.logIn(web)
		child := r.tokenFrom(parent, "POST auth/token/create")
		r.expect(child, "POST auth/token/revoke-self", "^405 .*ends with its ttl, or with its parent")
		for _, route := range []string{"revoke", "revoke-orphan", "revoke-accessor"} {
			r.expect(parent, "POST auth/token/"+route+` {"token":"`+child+`"}`, "^405")
		}
		r.expect(child, readDB, "^200")
		r.expect(parent, "POST auth/token/revoke-self", "^204")
		r.expect(child, readDB, badToken)
	})
}
