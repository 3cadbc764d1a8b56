package trading_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

func TestRotationKeepsTheOldKeyUnlessTheNewOneWorks(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, exchange := testnode.NewRotationFixture(t)
		f.Warder("credential put main --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret")
		f.Warder("rotation check main", `may withdraw +no`, `permissions +SpotTrade, AccountTransfer`, `addresses +any`, `expires +the exchange names no end`)

		for _, command := range []string{"rotate main --field api_key=@$DIR/key", "update main"} {
			f.Fails("credential "+command+" --field secret=@$DIR/wrong --grace 0s", "the old one stays active", "api.bybit.com", "--no-check")
		}
		f.Warder("credential show main --reveal", testnode.RealKey.Secret)
		if out := f.Warder("rotation status", `ok +credential default/main +1 `, `failed +credential default/main +1 +the rotation at`); strings.Contains(out, "wrongSecret") {
			t.Errorf("the status has the refused secret:\n%s", out)
		}

		next := stubexchange.Key{ID: testnode.RealKey.ID, Secret: "theNextSecretThatTheExchangeKnows"}
		exchange.ReplaceKey(next)
		f.Fails("rotation check main", "has failed its check")
		f.WriteFile("next", []byte(next.Secret+"\n"))
		for name, value := range map[string]string{
			"wallet_permissions": "Withdraw", "ips": "192.0.2.1 192.0.2.2", "expiredAt": time.Now().Add(72 * time.Hour).UTC().Format(time.RFC3339),
		} {
			exchange.Account("bybit").Set(name, value)
		}
		f.Says("credential update main --field secret=@$DIR/next", `active version +2`, "default/main may withdraw", "default/main expires at")
		f.Warder("rotation check main", `addresses +192.0.2.1, 192.0.2.2`)
		f.Says("diagnose", "default/main may withdraw", "default/main expires at")
		f.Says("status", "default/main expires at")
		if out := f.Warder("rotation status", `due +credential default/main +2 `); strings.Contains(out, "failed") {
			t.Errorf("the failures of version 1 remain:\n%s", out)
		}
		f.Warder("rotation status --namespace other", "no key that")

		f.Warder("credential update main --field secret=@$DIR/wrong --no-check", `active version +3`)
		f.Warder("rotation status", `new +credential default/main +3 +not checked yet`)
		f.Says("credential put bad --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/wrong", `active version +1`, "has failed its check")
		f.Warder("credential put luno --profile luno --field api_key=@$DIR/key --field secret=@$DIR/secret")
		f.Says("credential update luno --field secret=@$DIR/wrong", `active version +2`, "the new key was not tried")
	})
}

func TestRotationWithoutAClearAnswer(t *testing.T) {
	answers := map[string]*stubexchange.Response{
		"no connection": nil,
		"no answer":     nil,
		"server error":  {Status: http.StatusBadGateway, Body: map[string]any{"retCode": 10003}},
		"rate limit":    {Status: http.StatusOK, Body: map[string]any{"retCode": 10006}},
	}
	for name, answer := range answers {
		testnode.Subtest(t, name, func(t *testing.T) {
			var isDown atomic.Bool
			f, _ := testnode.NewRotationFixture(t, func(exchange *stubexchange.Server) {
				exchange.Intercept = func(*stubexchange.Request) bool {
					if isDown.Load() && name == "no answer" {
						<-t.Context().Done()
					}
					return !isDown.Load() || answer != nil
				}
				exchange.Answer = func(*stubexchange.Request) *stubexchange.Response {
					return map[bool]*stubexchange.Response{true: answer}[isDown.Load()]
				}
			})
			f.Warder("credential put main --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret")
			isDown.Store(true)
			rotate := "credential rotate main --field api_key=@$DIR/key --field secret=@$DIR/wrong"
			f.Fails(rotate+" --require-check", "the old one stays active")
			f.Fails(rotate, "no clear answer", "if the old key has leaked, add --no-check")
			f.Fails("credential update main --field secret=@$DIR/wrong", "the old one stays active")
			f.Warder("credential show main --reveal", testnode.RealKey.Secret)

			f.Warder(rotate+" --no-check", `active version +2`)
			f.Fails("rotation check main", "no clear answer about the key")
			f.Fails("credential rollback main", "--no-check")
			f.Warder("credential rollback main --no-check", `active version +3`)
			f.Warder("credential show main --reveal", testnode.RealKey.Secret)
		})
	}
}

func TestOnlyTheKeysEnvironmentCanRejectIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var isDemoDown atomic.Bool
		f, _ := testnode.NewRotationFixture(t, func(exchange *stubexchange.Server) {
			exchange.SetEnvironment("bybit", "demo")
			exchange.Intercept = func(r *stubexchange.Request) bool { return !isDemoDown.Load() || r.Host != "api-demo.bybit.com" }
		})
		for name, flag := range map[string]string{"checked": "", "unchecked": " --no-check"} {
			isDemoDown.Store(name == "unchecked")
			f.Warder("credential put " + name + " --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret" + flag)
			isDemoDown.Store(false)
			f.Fails("credential update "+name+" --field secret=@$DIR/wrong", "has rejected the key")
			isDemoDown.Store(true)
			f.Fails("credential update "+name+" --field secret=@$DIR/secret", "no clear answer", "!has rejected")
		}
	})
}

func TestRequiredCheckNeedsAnExchangeThatAccepts(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := testnode.NewRotationFixture(t)
		for _, profile := range []string{"bybit", "luno", "static"} {
			f.Warder("credential put " + profile + " --profile " + profile + " --field api_key=@$DIR/key --field secret=@$DIR/wrong")
		}
		update := " --field secret=@$DIR/secret --format json"
		f.Warder("credential update bybit --require-check --grace 0s"+update, `!"keyUnproven": true`, "DESTROYED")
		f.Fails("credential update bybit --require-check --no-check"+update, "no-check")
		f.Fails("credential update luno --require-check"+update, "no harmless request")
		f.Fails("credential update static --require-check"+update, "no harmless request")
		f.Warder("credential update luno"+update, `"keyUnproven": true`)
		f.Warder("credential update static"+update, `!"keyUnproven": true`)
	})
}

func TestKeysAreCheckedAndRotatedAsTimePasses(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, exchange := testnode.NewRotationFixture(t)
		f.Warder("credential put main --profile kraken --field api_key=@$DIR/key --field secret=@$DIR/secret")
		f.Warder("rotation status", `ok +credential default/main`)
		for _, name := range []string{"daily", "weekly", "stopped"} {
			f.Warder("key create " + name + " --algorithm ed25519 --custody sealed --purpose telemetry --owner device:meter")
			f.Warder("rotation schedule "+name+" --every 1d", "next at")
		}
		f.Warder("rotation schedule weekly --every 7d")
		f.Warder("rotation schedule stopped --off", `schedule +none`)
		f.Fails("rotation schedule stopped --off", "has no schedule")
		f.Fails("rotation schedule daily --every 1h", "between a day and ten years")
		f.Fails("rotation schedule daily", "either --every or --off")
		f.Fails("rotation schedule missing --every 1d", "NOT_FOUND")

		exchange.Account("kraken").Set("may_withdraw", "yes")
		f.ClockOffset.Store(int64(25 * time.Hour))
		f.AwaitOutput("rotation status", `(?s)unsafe +credential default/main.*ok +key default/daily +2 .*ok +key default/weekly +1 `)
		f.Warder("key show stopped", `active version +1`)
		if records := f.Warder("audit search --action key.rotate --format json"); strings.Count(records, "automatic/RotateKey") != 1 {
			t.Errorf("want one record of an automatic rotation:\n%s", records)
		}
	})
}

func TestReadersOfOldVersionsAreListed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := testnode.NewRotationFixture(t)
		storeReads := func() { f.ClockOffset.Add(int64(6 * time.Second)) }
		f.Warder("credential put db --profile static --field password=@$DIR/secret")
		f.Warder("credential show db --reveal")
		f.Warder("credential rotate db --field password=@$DIR/wrong")
		storeReads()
		f.AwaitOutput("rotation status", `old +credential default/db +1 +operator:system/admin read it`)

		f.Warder("credential show db --reveal")
		storeReads()
		f.AwaitOutput("rotation status", "no reader of an old version")

		f.Warder("credential delete db --yes")
		f.Warder("credential put db --profile static --field password=@$DIR/secret")
		for range 2 {
			f.Warder("credential rotate db --field password=@$DIR/wrong")
		}
		f.Warder("rotation status", "no reader of an old version") // version 2 of the deleted credential was read, not this one
	})
}
