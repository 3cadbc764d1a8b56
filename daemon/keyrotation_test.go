package daemon_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/stubexchange"
)

// newRotationFixture starts a node with an adjustable clock and simulated exchanges. The files key, secret and wrong are for --field.
func newRotationFixture(t *testing.T, setUp ...func(*stubexchange.Server)) (*backupFixture, *stubexchange.Server) {
	t.Parallel()
	exchange, err := stubexchange.New(realKey)
	failOn(t, err)
	for _, change := range setUp {
		change(exchange)
	}
	proxy := httptest.NewServer(exchange)
	t.Cleanup(proxy.Close)
	f := &backupFixture{t: t, dir: t.TempDir(), node: newTestNode(t, "one")}
	for name, text := range map[string]string{"ca.pem": string(exchange.CA()), "key": realKey.ID, "secret": realKey.Secret, "wrong": "wrongSecretThatNobodyHasIssued00"} {
		f.writeFile(name, []byte(text))
	}
	f.node.cfg.Brokers.Proxy, f.node.cfg.Brokers.CAFile = proxy.Listener.Addr().String(), filepath.Join(f.dir, "ca.pem")
	f.node.clock = func() time.Time { return time.Now().Add(time.Duration(f.clockOffset.Load())) }
	f.run = f.node.launch(t)
	f.node.socketClient(t)
	f.warder("operator init --socket $SOCKET")
	return f, exchange
}

// says runs a command that may fail, and matches all its output.
func (f *backupFixture) says(command string, patterns ...string) {
	f.t.Helper()
	stdout, stderr, _ := f.try(command, "")
	f.match(command, stdout+stderr, patterns)
}

func (f *backupFixture) awaitOutput(command, pattern string) {
	f.t.Helper()
	eventually(f.t, command+" shows "+pattern, func() error {
		if stdout, stderr, _ := f.try(command, ""); !regexp.MustCompile(pattern).MatchString(stdout) {
			return errors.New(stdout + stderr)
		}
		return nil
	})
}

func TestRotationKeepsTheOldKeyUnlessTheNewOneWorks(t *testing.T) {
	f, exchange := newRotationFixture(t)
	f.warder("credential put main --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret")
	f.warder("rotation check main", `may withdraw +no`, `permissions +SpotTrade, AccountTransfer`, `addresses +any`, `expires +the exchange names no end`)

	for _, command := range []string{"rotate main --field api_key=@$DIR/key", "update main"} {
		f.fails("credential "+command+" --field secret=@$DIR/wrong --grace 0s", "the old one stays active", "api.bybit.com", "--no-check")
	}
	f.warder("credential show main --reveal", realKey.Secret)
	if out := f.warder("rotation status", `ok +credential default/main +1 `, `failed +credential default/main +1 +the rotation at`); strings.Contains(out, "wrongSecret") {
		t.Errorf("the status has the refused secret:\n%s", out)
	}

	next := stubexchange.Key{ID: realKey.ID, Secret: "theNextSecretThatTheExchangeKnows"}
	exchange.ReplaceKey(next)
	f.fails("rotation check main", "has failed its check")
	f.writeFile("next", []byte(next.Secret+"\n"))
	for name, value := range map[string]string{
		"wallet_permissions": "Withdraw", "ips": "192.0.2.1 192.0.2.2", "expiredAt": time.Now().Add(72 * time.Hour).UTC().Format(time.RFC3339),
	} {
		exchange.Account("bybit").Set(name, value)
	}
	f.says("credential update main --field secret=@$DIR/next", `active version +2`, "default/main may withdraw", "default/main expires at")
	f.warder("rotation check main", `addresses +192.0.2.1, 192.0.2.2`)
	f.says("diagnose", "default/main may withdraw", "default/main expires at")
	f.says("status", "default/main expires at")
	if out := f.warder("rotation status", `due +credential default/main +2 `); strings.Contains(out, "failed") {
		t.Errorf("the failures of version 1 remain:\n%s", out)
	}
	f.warder("rotation status --namespace other", "no key that")

	f.warder("credential update main --field secret=@$DIR/wrong --no-check", `active version +3`)
	f.warder("rotation status", `new +credential default/main +3 +not checked yet`)
	f.says("credential put bad --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/wrong", `active version +1`, "has failed its check")
	f.warder("credential put luno --profile luno --field api_key=@$DIR/key --field secret=@$DIR/secret")
	f.says("credential update luno --field secret=@$DIR/wrong", `active version +2`, "the new key was not tried")
}

func TestRotationWithoutAClearAnswer(t *testing.T) {
	answers := map[string]*stubexchange.Response{
		"no connection": nil,
		"no answer":     nil,
		"server error":  {Status: http.StatusBadGateway, Body: map[string]any{"retCode": 10003}},
		"rate limit":    {Status: http.StatusOK, Body: map[string]any{"retCode": 10006}},
	}
	for name, answer := range answers {
		t.Run(name, func(t *testing.T) {
			if name == "no answer" && testing.Short() {
				t.Skip("the node waits 8 seconds for each check")
			}
			var isDown atomic.Bool
			f, _ := newRotationFixture(t, func(exchange *stubexchange.Server) {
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
			f.warder("credential put main --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret")
			isDown.Store(true)
			rotate := "credential rotate main --field api_key=@$DIR/key --field secret=@$DIR/wrong"
			f.fails(rotate+" --require-check", "the old one stays active")
			stdout, stderr, code := f.try(rotate+" --format json", "")
			if code != 0 {
				t.Fatalf("the rotation has failed: %s", stderr)
			}
			f.match(rotate, stdout, []string{`"keyUnproven": true`, `"activeVersion": 2`})
			f.match(rotate, stderr, []string{"active but unproven", "warder credential update default/main --from-version 1"})
			f.fails("rotation check main", "no clear answer about the key")

			isDown.Store(false)
			f.clockOffset.Store(int64(6 * 24 * time.Hour))
			f.warder("credential update default/main --from-version 1 --no-check", `active version +3`)
			f.warder("credential show main --reveal", realKey.Secret)
			f.clockOffset.Store(int64(8 * 24 * time.Hour))
			f.fails("credential update default/main --from-version 1 --no-check", "destroyed")
		})
	}
}

// A key that has leaked must not come back because the exchange was down during its rotation.
func TestUnprovenRotationKeepsTheGracePeriodThatWasAskedFor(t *testing.T) {
	var isDown atomic.Bool
	f, _ := newRotationFixture(t, func(exchange *stubexchange.Server) {
		exchange.Intercept = func(*stubexchange.Request) bool { return !isDown.Load() }
	})
	f.warder("credential put main --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret")
	isDown.Store(true)
	f.says("credential update main --field secret=@$DIR/wrong --grace 0s", "active but unproven", "the old key is destroyed")
	f.fails("credential update main --from-version 1 --no-check", "destroyed")

	f.says("credential update main --field secret=@$DIR/secret --grace 1h", "active but unproven", "--from-version 2")
	f.clockOffset.Store(int64(2 * time.Hour))
	f.fails("credential update main --from-version 2 --no-check", "destroyed")
}

func TestReturnToAnOldKeyInAnOutageDoesNotAdviseTheBadOne(t *testing.T) {
	var isDown atomic.Bool
	f, _ := newRotationFixture(t, func(exchange *stubexchange.Server) {
		exchange.Intercept = func(*stubexchange.Request) bool { return !isDown.Load() }
	})
	f.warder("credential put main --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret")
	isDown.Store(true)
	f.warder("credential update main --field secret=@$DIR/wrong")
	_, stderr, code := f.try("credential update main --from-version 1", "")
	if code != 0 || !strings.Contains(stderr, "the key of version 1 is active again") || strings.Contains(stderr, "--from-version 2") {
		t.Errorf("the exit code is %d, with: %s", code, stderr)
	}
}

func TestRotationFailsOnlyIfTheKeysEnvironmentRejectsIt(t *testing.T) {
	var isDemoDown atomic.Bool
	f, _ := newRotationFixture(t, func(exchange *stubexchange.Server) {
		exchange.SetEnvironment("bybit", "demo")
		exchange.Intercept = func(r *stubexchange.Request) bool { return !isDemoDown.Load() || r.Host != "api-demo.bybit.com" }
	})
	for name, flag := range map[string]string{"checked": "", "unchecked": " --no-check"} {
		isDemoDown.Store(name == "unchecked")
		f.warder("credential put " + name + " --profile bybit --field api_key=@$DIR/key --field secret=@$DIR/secret" + flag)
		isDemoDown.Store(false)
		f.fails("credential update "+name+" --field secret=@$DIR/wrong", "has rejected the key")
		isDemoDown.Store(true)
		f.warder("credential update "+name+" --field secret=@$DIR/secret --format json", `"keyUnproven": true`)
	}
}

func TestRequiredCheckNeedsAnExchangeThatAccepts(t *testing.T) {
	f, _ := newRotationFixture(t)
	for _, profile := range []string{"bybit", "luno", "static"} {
		f.warder("credential put " + profile + " --profile " + profile + " --field api_key=@$DIR/key --field secret=@$DIR/secret")
	}
	update := " --field secret=@$DIR/secret --format json"
	f.warder("credential update bybit --require-check --grace 0s"+update, `!"keyUnproven": true`, "DESTROYED")
	f.fails("credential update bybit --require-check --no-check"+update, "no-check")
	f.fails("credential update luno --require-check"+update, "no harmless request")
	f.fails("credential update static --require-check"+update, "no harmless request")
	f.warder("credential update luno"+update, `"keyUnproven": true`)
	f.warder("credential update static"+update, `!"keyUnproven": true`)
}

func TestKeysAreCheckedAndRotatedAsTimePasses(t *testing.T) {
	f, exchange := newRotationFixture(t)
	f.warder("credential put main --profile kraken --field api_key=@$DIR/key --field secret=@$DIR/secret")
	f.warder("rotation status", `ok +credential default/main`)
	for _, name := range []string{"daily", "weekly", "stopped"} {
		f.warder("key create " + name + " --algorithm ed25519 --custody sealed --purpose telemetry --owner device:meter")
		f.warder("rotation schedule "+name+" --every 1d", "next at")
	}
	f.warder("rotation schedule weekly --every 7d")
	f.warder("rotation schedule stopped --off", `schedule +none`)
	f.fails("rotation schedule stopped --off", "has no schedule")
	f.fails("rotation schedule daily --every 1h", "between a day and ten years")
	f.fails("rotation schedule daily", "either --every or --off")
	f.fails("rotation schedule missing --every 1d", "NOT_FOUND")

	exchange.Account("kraken").Set("may_withdraw", "yes")
	f.clockOffset.Store(int64(25 * time.Hour))
	f.awaitOutput("rotation status", `(?s)unsafe +credential default/main.*ok +key default/daily +2 .*ok +key default/weekly +1 `)
	f.warder("key show stopped", `active version +1`)
	if records := f.warder("audit search --action key.rotate --format json"); strings.Count(records, "automatic/RotateKey") != 1 {
		t.Errorf("want one record of an automatic rotation:\n%s", records)
	}
}

func TestReadersOfOldVersionsAreListed(t *testing.T) {
	f, _ := newRotationFixture(t)
	storeReads := func() { f.clockOffset.Add(int64(6 * time.Second)) }
	f.warder("credential put db --profile static --field password=@$DIR/secret")
	f.warder("credential show db --reveal")
	f.warder("credential rotate db --field password=@$DIR/wrong")
	storeReads()
	f.awaitOutput("rotation status", `old +credential default/db +1 +operator:system/admin read it`)

	f.warder("credential show db --reveal")
	storeReads()
	f.awaitOutput("rotation status", "no reader of an old version")

	f.warder("credential delete db --yes")
	f.warder("credential put db --profile static --field password=@$DIR/secret")
	for range 2 {
		f.warder("credential rotate db --field password=@$DIR/wrong")
	}
	f.warder("rotation status", "no reader of an old version") // version 2 of the deleted credential was read, not this one
}
