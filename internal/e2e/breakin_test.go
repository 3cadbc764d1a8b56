//go:build e2e && root

package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

var leaveOut = flag.String("leave-out", "", "TestBreakIn leaves out the step for this kind of key, and must then fail")

// TestBreakIn follows docs/guides/offboarding.md while a bot, two programs and a device work. What an intruder has kept of a node must be
// accepted until its own step, so no step can be left out. After that step, it must be refused at the first try.
func TestBreakIn(t *testing.T) {
	b := newBreakIn(t)
	stop := b.startUsers()
	defer stop()
	kept := b.takeNode()
	accepts := kept.attempts()
	for _, step := range b.steps() {
		listed, _ := b.exposure()
		for _, kind := range step.kinds {
			if err := accepts[kind](); err != nil {
				t.Errorf("%s: refused before its step: %v", kind, err)
			}
			if kind != "membership" && !slices.Contains(listed[kind], "EXPOSED") && !slices.Contains(listed[kind], "UNKNOWN") {
				t.Errorf("%s: still accepted, but listed as %v", kind, listed[kind])
			}
		}
		if !slices.Contains(step.kinds, *leaveOut) {
			step.take()
		}
		listed, _ = b.exposure()
		for _, kind := range step.kinds {
			refusal := accepts[kind]()
			t.Logf("%s: %v", kind, refusal)
			if refusal == nil || slices.Contains(listed[kind], "EXPOSED") {
				t.Fatalf("%s: after its step, it is listed as %v, and the refusal is: %v", kind, listed[kind], refusal)
			}
		}
	}
	kept.tryLaterBackups()
	if _, err := b.exposure(); err != nil {
		t.Error(err)
	}
	service := client.Service(b.Dial(t, b.Nodes...), warderv1connect.NewInventoryServiceClient)
	inventory, err := service.GetNodeExposure(t.Context(), &warderv1.GetNodeExposureRequest{})
	b.check(err)
	defer inventory.Close()
	for {
		message, err := inventory.Receive()
		if errors.Is(err, io.EOF) {
			return
		}
		b.check(err)
		kind := message.GetKind()
		if attempt := accepts[kind.GetName()]; attempt == nil {
			t.Errorf("%s: this test lacks that kind", kind.GetName())
		} else if err := attempt(); (err == nil) != (kind.GetReplacement() == "") {
			t.Errorf("%s: at the end, the refusal is: %v", kind.GetName(), err)
		}
	}
}

type breakIn struct {
	*testcluster.Cluster
	t        *testing.T
	dir      string
	victim   *testcluster.Node
	hsm      *testcluster.SoftHSM
	s3       *testcluster.S3
	exchange *stubexchange.Server
	postgres *programs.Postgres
	// orders pauses the bot while the exchange's key changes, because the simulated exchange has one key at a time.
	orders sync.Mutex
}

func (b *breakIn) check(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *breakIn) path(name string) string { return filepath.Join(b.dir, name) }

func (b *breakIn) read(path string) []byte {
	b.t.Helper()
	data, err := os.ReadFile(path)
	b.check(err)
	return data
}

func (b *breakIn) try(command string) (string, error) {
	return b.TryRun(strings.Fields(strings.ReplaceAll(command, "$DIR", b.dir))...)
}

// run runs each line as a command, and returns the last output. Other nodes may need a moment to see the previous change.
func (b *breakIn) run(commands string) (out string) {
	b.t.Helper()
	for command := range strings.Lines(commands) {
		testcluster.Eventually(b.t, command, 20*time.Second, func() (err error) {
			out, err = b.try(command)
			return err
		})
	}
	return out
}

// exposure returns the states of each kind. The error means that the exit code is not 0.
func (b *breakIn) exposure(flags ...string) (map[string][]string, error) {
	out, err := b.try("operator exposure " + b.victim.ID + " --format json --ignore-field account_id " + strings.Join(flags, " "))
	var result struct {
		Keys []struct{ Kind, State string }
	}
	_ = json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&result) // before the removal, there is no list
	states := map[string][]string{}
	for _, key := range result.Keys {
		states[key.Kind] = append(states[key.Kind], strings.TrimPrefix(key.State, "EXPOSURE_STATE_"))
	}
	return states, err
}

func (b *breakIn) rotateUntilRevoked(kind string, flags ...string) {
	testcluster.Eventually(b.t, "the replacement of "+kind, 2*time.Minute, func() error {
		if listed, err := b.exposure(flags...); len(listed[kind]) == 0 || slices.Contains(listed[kind], "EXPOSED") {
			return errors.Join(errors.New("not yet"), err)
		}
		return nil
	})
}

func (b *breakIn) storeExchangeKey(key stubexchange.Key) {
	for name, value := range map[string]string{"key": key.ID, "secret": key.Secret, "user": key.Passphrase} {
		b.check(os.WriteFile(b.path(name), []byte(value), 0o600))
	}
}

const (
	breakInBinance = " --field api_key=@$DIR/key --field secret=@$DIR/secret"
	breakInIG      = " --field api_key=@$DIR/key --field password=@$DIR/secret --field username=@$DIR/user --field account_id=env:ACCOUNT"
	breakInShares  = "recovery setup --threshold 2 --holder a --holder b --exclude-hsm-keys --yes --out $DIR/"
)

func newBreakIn(t *testing.T) *breakIn {
	exchange, err := stubexchange.New(stubexchange.Key{ID: "first-key", Secret: "Zmlyc3Qtc2VjcmV0", Passphrase: "first-user"})
	b := &breakIn{
		t: t, dir: t.TempDir(), hsm: testcluster.NewSoftHSMWithoutProxy(t), s3: testcluster.StartS3(t), exchange: exchange,
		postgres: testnode.StartDatabase(t),
	}
	b.check(err)
	exchange.SetPrice("BTCUSDT", "50000")
	proxy := httptest.NewServer(exchange)
	t.Cleanup(proxy.Close)
	b.check(os.WriteFile(b.path("exchange.pem"), exchange.CA(), 0o600))
	b.check(os.WriteFile(b.path("use.cedar"), []byte(`permit (principal, action in [Action::"token.issue", Action::"key.sign",
		Action::"credential.reveal", Action::"device.renew"], resource);`), 0o600))
	b.storeExchangeKey(exchange.Key())
	b.Cluster = testcluster.New(t, testcluster.Options{RoundTrip: "150ms", Config: func(t testing.TB, n *testcluster.Node) string {
		return b.hsm.Config(t, n) + b.s3.Config() + "databases:\n  private_networks: [127.0.0.0/8]\n" +
			fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\n", proxy.Listener.Addr(), b.path("exchange.pem"))
	}})
	b.victim, b.Env = b.Nodes[2], []string{"PASSWORD=" + testnode.CanarySecret, "ACCOUNT=" + stubexchange.AccountID("ig")}
	b.postgres.SQL(t, "postgres", "CREATE ROLE legacy LOGIN PASSWORD '"+testnode.CanarySecret+"'")
	b.run(breakInShares + `shares --socket ` + b.Nodes[0].Socket() + `
		bot add trading/grid --exchange binance --symbols BTC/USDT --budget 50000 --out $DIR/bot` + breakInBinance + `
		credential put trading/ig --profile ig` + breakInIG + `
		credential login trading/ig
		policy put shop/use $DIR/use.cedar
		identity create workload:shop/web --out $DIR/web
		identity create workload:shop/server --out $DIR/server
		database put shop/main --dbname postgres --admin warder --password env:PASSWORD --tls disable --address ` + b.postgres.Address + `
		database rotate shop/main
		database role put shop/app --database main --rights-of app
		secret put shop/legacy --field password=env:PASSWORD
		secret put shop/db --generate username
		rotation source shop/db --database shop/app --overlap 1s
		rotation start shop/db
		signer put shop/servers --ssh
		device ca create shop/first --custody sealed
		device profile put shop/meters --issuer first
		device profile put shop/servers --issuer first --acme`)
	token := regexp.MustCompile(`\S{40,}`).FindString(b.run("device token shop/meter --profile meters"))
	b.check(os.WriteFile(b.path("token"), []byte(token), 0o600))
	var endpoints []string
	for _, n := range b.Nodes {
		endpoints = append(endpoints, n.Endpoint())
	}
	b.run(`device enrol --enrolment-token @$DIR/token --out $DIR/meter --endpoint ` + strings.Join(endpoints, ",") + `
		key create shop/meter --custody sealed --owner device:shop/meter
		feed trust --namespace shop --out $DIR/trust.json
		backup create
		backup schedule --every 1h`)
	return b
}

// startUsers starts a bot, a program under "warder exec", a program with the Go client, and a device. Each failed request is an error.
func (b *breakIn) startUsers() (stop func()) {
	t, botContext := b.t, b.path("bot/context.yaml")
	bot := &stopBot{
		lease: b.CreateLease(t, botContext, "trading/grid"),
		agent: testcluster.StartAgent(t, botContext, "HTTPS_PROXY=http://"+testcluster.FreeAddress(t), "NO_PROXY=127.0.0.1").Address,
	}
	testcluster.Eventually(t, "the bot's first order", time.Minute, func() error { return bot.order("side=BUY&type=MARKET&quantity=0.001") })

	config := client.Config{
		CAFile: b.path("web/ca.pem"), Certificate: client.CertificateFiles(b.path("web/certificate.pem"), b.path("web/key.pem")),
	}
	for _, n := range slices.Backward(b.Nodes) {
		config.Endpoints = append(config.Endpoints, n.Endpoint())
	}
	issuer, err := client.Dial(config)
	b.check(err)
	t.Cleanup(issuer.Close)
	config.Token = client.NewTokenSource(issuer, []*warderv1.Grant{
		testcluster.Grant("credential.reveal", "credential", "shop", "page"),
	}, time.Hour).Token
	reader, err := client.Dial(config)
	b.check(err)
	t.Cleanup(reader.Close)
	b.run("secret put shop/page --field account_id=env:ACCOUNT")

	var queries bytes.Buffer
	program := exec.Command(os.Getenv(testcluster.BinaryEnv), "exec", "--context", b.path("web/context.yaml"), "--restart", "--spread", "0s",
		"--env", "PGUSER=shop/db:username", "--env", "PGPASSWORD=shop/db:password", "--", "sh", "-c",
		`trap exit TERM; while :; do "$0" "$1" -Atc 'SELECT session_user' || [ $? -gt 128 ] || echo FAILED; sleep 0.5; done`,
		filepath.Join(b.postgres.Bin, "psql"), "postgres://"+b.postgres.Address+"/postgres")
	program.Stdout, program.Stderr = &queries, &queries
	b.check(program.Start())

	var users sync.WaitGroup
	var isStopped atomic.Bool
	for name, request := range map[string]func() error{
		"the bot": func() error {
			b.orders.Lock()
			defer b.orders.Unlock()
			return bot.order("side=BUY&type=MARKET&quantity=0.0002")
		},
		"the Go program": func() error { _, err := reader.ReadCredential(t.Context(), "shop/page"); return err },
		"the device": func() error {
			_, err := b.try("key sign shop/meter $DIR/use.cedar --context $DIR/meter/context.yaml")
			return err
		},
	} {
		users.Go(func() {
			count := 0
			for pace := time.Tick(time.Second); !isStopped.Load(); count++ {
				<-pace
				if err := request(); err != nil {
					t.Errorf("a request of %s has failed: %v", name, err)
				}
			}
			t.Logf("%s has sent %d requests", name, count)
		})
	}
	return func() {
		isStopped.Store(true)
		users.Wait()
		b.check(program.Process.Signal(syscall.SIGTERM))
		_ = program.Wait() // the signal has ended it
		logins := slices.Compact(regexp.MustCompile(`(?m)^\w+_\w+$`).FindAllString(queries.String(), -1))
		if strings.Contains(queries.String(), "FAILED") || len(logins) != 2 {
			t.Errorf("want queries with two logins, and no failure:\n%s", slices.Compact(strings.SplitAfter(queries.String(), "\n")))
		}
	}
}

type breakInStep struct {
	kinds []string
	take  func()
}

func (b *breakIn) restartNodes(whileStopped func(*testcluster.Node)) {
	for _, n := range b.Nodes {
		n.Stop()
		whileStopped(n)
		n.Start(b.t)
		b.WaitReady(b.t, n)
	}
}

func (b *breakIn) steps() []breakInStep {
	commands := func(lines string) func() { return func() { b.run(lines) } }
	const renewCallers = "identity renew --context $DIR/bot/context.yaml\nidentity renew --context $DIR/web/context.yaml"
	const renewDevice = "identity renew --context $DIR/meter/context.yaml"
	return []breakInStep{
		{[]string{"membership"}, func() {
			b.run("backup schedule --off")
			b.run("operator remove --yes " + b.victim.ID + " --endpoint " + b.Nodes[0].Endpoint())
			b.victim.Stop()
			b.UntrackNode(b.victim)
			b.Join(b.t, b.Add(b.t))
		}},
		{[]string{"backup credentials", "node configuration"}, func() {
			b.s3.ReplaceKey(b.t)
			b.restartNodes(func(n *testcluster.Node) { b.hsm.ChangePIN(b.t, n, "another-pin") })
		}},
		{[]string{"recovery and backup keys", "data keys"}, func() {
			late := b.Others(b.victim)[1]
			late.Stop() // so that the backup of the set-up comes before the data rotation
			b.run(breakInShares + "new-shares --socket " + b.Nodes[0].Socket() + "\nbackup schedule --every 1h --socket " + b.Nodes[0].Socket())
			late.Start(b.t)
			b.WaitReady(b.t, late)
			b.rotateUntilRevoked("data keys")
		}},
		{[]string{"token keys"}, func() { b.rotateUntilRevoked("token keys", "--rotate") }},
		{[]string{"identities and policies"}, commands("identity revoke operator:system/intruder --yes")},
		{[]string{"certificate authority"}, commands(renewCallers + "\noperator rotate authority --drop-old --yes")},
		{[]string{"copies of ca.pem"}, commands(renewCallers)},
		{[]string{"absent devices"}, commands(renewDevice)},
		{[]string{"earlier keyrings"}, func() {
			b.run("backup create")
			b.restartNodes(func(*testcluster.Node) {})
			b.rotateUntilRevoked("earlier keyrings")
		}},
		{[]string{"deleted secrets and keys"}, func() {
			b.run("secret delete shop/legacy --yes")
			b.postgres.SQL(b.t, "postgres", "DROP ROLE legacy")
		}},
		{[]string{"broker login"}, func() {
			b.exchange.Logins("ig").EndAccessTokens()
			b.run("credential logout trading/ig --yes")
		}},
		{[]string{"secret", "database administrator"}, func() {
			b.rotateUntilRevoked("database administrator", "--rotate")
			b.run("rotation forget --node " + b.victim.ID)
			testcluster.Eventually(b.t, "the old login is revoked", time.Minute, func() error {
				out, err := b.try("operator exposure " + b.victim.ID)
				if regexp.MustCompile(`revoked +secret +shop/db:password`).MatchString(out) {
					return nil
				}
				return err
			})
			b.orders.Lock()
			defer b.orders.Unlock()
			b.exchange.RotateKey(stubexchange.Key{ID: "second-key", Secret: "c2Vjb25kLXNlY3JldA==", Passphrase: "second-user"})
			b.storeExchangeKey(b.exchange.Key())
			b.run("credential rotate trading/grid" + breakInBinance + "\ncredential rotate trading/ig" + breakInIG)
		}},
		{[]string{"database user"}, commands("database revoke shop/app --yes")},
		{[]string{"key"}, commands("key rotate shop/meter\nkey destroy shop/meter 1 --yes")},
		{[]string{"signer's key"}, func() {
			b.run("signer drop shop/servers --yes " + regexp.MustCompile(`\b[0-9a-f]{16}\b`).FindString(b.run("signer list -n shop")))
			b.run("signer activate shop/servers " + regexp.MustCompile(`\b[0-9a-f]{16}\b`).FindString(b.run("signer rotate shop/servers")))
		}},
		{[]string{"device CA"}, func() {
			b.run("device ca create shop/second\ndevice ca rotate shop/first --to second --servers-now --yes")
			if _, err := b.try("device ca delete shop/first --stolen --yes"); err == nil {
				b.t.Error("the CA was deleted before its device had renewed")
			}
			b.run(renewDevice + "\ndevice ca delete shop/first --stolen --yes")
		}},
		{[]string{"enrolment token"}, commands("device token shop/spare-1 --profile meters --revoke-earlier")},
		{[]string{"delegation key"}, commands("feed rotate-key --drop-old --yes")},
		{[]string{"ACME binding"}, commands("identity revoke workload:shop/server --yes")},
		{[]string{"authenticator app"}, commands("factor remove operator:system/alice phone --yes")},
	}
}
