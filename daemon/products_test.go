package daemon_test

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/feed"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/product"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/enrolment"
	"warder/daemon/devices/est"
	"warder/daemon/devices/fleet"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const putExchangeKey = "credential put shop/key --profile binance --field api_key=env:KEY --field secret=env:KEY"

func TestProductsAnswerOnlyWhileTheyAreOn(t *testing.T) {
	rpcs := map[string]string{
		"trading": `AllowanceService BotCheckService BotService BotStatusService BrokerLoginService CloseService ExchangeService JournalService
			LeaseService RiskService SignWithCredential SetCredentialEnvironment CheckCredential`,
		"devices": "ACMEService DelegationService CountDependentDevices DeviceService FirmwareService FleetService",
	}
	routes := map[string][]string{
		"trading": {gateway.Path, gateway.SocketPath, gateway.FIXPath},
		"devices": append(est.Paths(), acme.Path, "/time/a"),
		"others":  {"/authority/ca.pem", "/keys/a/b", "/device-ca/a/b.pem", feed.TrustPath("a"), "/readyz", "/.well-known/warder-login"},
	}
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		key, csr := testnode.NewCSR(t)
		created, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
			Principal: testnode.OperatorNamed("default", "nobody"), Csr: csr,
		})
		testnode.FailOn(t, err)
		nobody := n.Caller(t, testnode.CertificateOf(t, created.GetCertificate().GetChainPem(), key)) // without rights, the walk changes nothing
		bodies := testnode.SampleRequests(t, "default")
		walk := func(off string) {
			advice := []byte("warder operator product " + off + " on")
			for _, procedure := range testnode.Procedures(t, bodies) {
				isOff := slices.ContainsFunc(strings.Split(procedure, "/"), func(part string) bool {
					return slices.Contains(strings.Fields(rpcs[off]), part)
				})
				isOff = isOff && procedure != "LeaseService/ListBrokers" && procedure != "DelegationService/RotateDelegationKey"
				got := n.Post(t, nobody, "/warder.v1."+procedure, bodies[procedure])
				if (got.Reason == "PRODUCT_OFF") != isOff || bytes.Contains(got.Body, advice) != isOff {
					t.Errorf("with %s off, %s answers %s", off, procedure, got.Body)
				}
			}
			for name, paths := range routes {
				for _, path := range paths {
					if got := n.Post(t, nobody, path, ""); bytes.Contains(got.Body, []byte("is turned off")) != (name == off) {
						t.Errorf("with %s off, %s answers %s", off, path, got.Body)
					}
				}
			}
		}
		for name := range rpcs {
			n.CallJSON(t, "ProductService/SetProduct", `{"product":"`+name+`"}`)
			walk(name)
			n.CallJSON(t, "ProductService/SetProduct", `{"product":"`+name+`","on":true}`)
			walk("nothing")
		}
	})
}

func TestProductsInUseStayOn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Fails("operator product secrets off", "unknown product", "trading or devices")
		f.Fails("operator product trading no", "off or on")
		f.Warder(putExchangeKey)
		f.Warder("device ca create shop/ca --custody sealed")
		f.Warder("identity create device:shop/till")
		f.Fails("operator product trading off", "the key shop/key")
		f.Fails("operator product devices off", "the CA shop/ca, the device shop/till")
		f.Warder("limit set shop/key --symbols BTC/USDT")
		f.Warder("export $DIR/stale shop")
		f.Warder("credential delete shop/key --yes")
		f.Warder("device ca delete shop/ca --yes")
		f.Warder("device token shop/till --re-enrol") // it ends with the revocation
		f.Warder("device revoke shop/till --yes")
		f.Warder("device token shop/new --ttl 1m")
		f.Fails("operator product devices off", "has an enrolment token for shop/new", "!till")
		time.Sleep(time.Minute)
		f.Warder("identity create workload:shop/build")
		f.Warder("key create shop/boot --purpose firmware --custody sealed --owner workload:shop/build")
		f.Warder("operator product trading off")
		f.Warder("operator product devices off")
		f.Warder("status", "turned off +devices, trading")
		f.Fails(putExchangeKey, "product trading on")
		f.Fails("identity create device:shop/scale", "product devices on")
		f.Fails("device ca create shop/ca --custody sealed", "product devices on")
		f.Fails("export $DIR/stale shop", "delete shop/limits/")
		f.Fails("apply $DIR/stale --check", "delete shop/limits/")

		f.PutSecret("shop/db")
		f.Warder("identity create workload:shop/web")
		for _, command := range []string{
			"key rotate shop/boot --yes",
			"export $DIR/files", "apply $DIR/files --prune --yes", "diagnose", "upgrade check", "rotation status",
			"identity exposure workload:shop/web",
			"identity revoke workload:shop/web --yes", "policy review", "credential delete shop/db --yes", "alert list",
			"operator rotate authority --yes",
		} {
			if stdout, stderr, _ := f.Try(command, ""); strings.Contains(stdout+stderr, "is turned off") || strings.Contains(stderr, "unknown ") {
				t.Errorf("warder %s: %s%s", command, stdout, stderr)
			}
		}
		f.Warder("operator product trading on")
		f.Warder(putExchangeKey)
	})
}

// The node has asked the exchange for its symbols, and keeps the limit of the deleted key.
func TestProductOffReachesNoExchangeAndRunsNoJob(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var connections, runs atomic.Int64
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Node: testnode.New(t, "one")}
		proxy := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { connections.Add(1); http.NotFound(w, r) }))
		f.Node.Config.Brokers.Proxy = proxy.Listener.Addr().String()
		f.Node.Features = []daemon.Feature{{
			Name: "job", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(n *feature.Node) feature.Parts {
				count := feature.Job{Every: time.Second, Run: func(context.Context) error { runs.Add(1); return nil }}
				return n.OfProduct("trading", feature.Parts{Jobs: []feature.Job{count}})
			},
		}}
		f.Node.Launch(t)
		f.Node.SocketClient(t)
		f.Warder("operator init --socket $SOCKET")
		f.Warder(putExchangeKey)
		f.Warder("limit set shop/key --symbols BTC/USDT")
		f.Warder("credential delete shop/key --yes")
		f.Warder("operator product trading off")
		if runs.Store(0); connections.Swap(0) == 0 {
			t.Fatal("the test no longer sees the node's connections")
		}
		f.Fails(putExchangeKey, "PRODUCT_OFF")
		f.Says("diagnose")
		time.Sleep(6 * time.Minute)
		if connections.Load()+runs.Load() != 0 {
			t.Errorf("got %d connections and %d runs of a job; want none", connections.Load(), runs.Load())
		}
		f.Warder("operator product trading on")
		if time.Sleep(5 * time.Second); runs.Load() == 0 {
			t.Error("the job has not run again")
		}
	})
}

func TestProductsStayOffAfterARestartAndARestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := &testnode.Fixture{T: t, Dir: t.TempDir()}
		f.StartEmptyNode("one")
		f.Fails("operator init --socket $SOCKET --without device", "unknown product")
		f.Warder("operator init --socket $SOCKET --without devices")
		f.SetUpRecovery("shares")
		before := f.BackUp("", "full")
		f.Warder("operator product trading off")
		after := f.BackUp("--full", "full")
		f.Check(f.Run.End())
		f.Run = f.Node.Launch(t)
		f.AwaitOutput("status", "turned off +devices, trading")
		f.LoseDisk()
		f.Says("backup restore "+before+" --dry-run --socket $SOCKET --from $DIR/backups", "product trading.*was turned off")
		f.Restore(after)
		f.AwaitOutput("status", "turned off +devices, trading")
		f.Fails("limit list", "PRODUCT_OFF")
	})
}

func TestProductsStayOffWithANewLeader(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		f.Warder("operator product trading off")
		f.Check(f.Runs[f.Node].End())
		for _, f.Node = range f.Nodes[1:] {
			f.Retry("identity create workload:shop/" + f.Node.Config.Node)
			f.Fails("limit list", "PRODUCT_OFF")
		}
	})
}

func TestProductOffStillInformsVerifiers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const fetch = "feed trust -n system --out $DIR/trust"
		f.Warder("operator product devices off")
		f.Fails(fetch) // it creates no key
		f.Warder("operator product devices on")
		id := strings.Fields(f.Warder("feed token --out $DIR/token"))[1]
		f.Warder("operator product devices off")
		f.Warder("token revoke " + id)
		f.Warder("feed rotate-key --drop-old --yes")
		f.Warder(fetch)
		f.Match(fetch, f.ReadFile("trust"), []string{id})
	})
}

// A request can pass the pipeline just before the product is turned off.
func TestProductOffStopsTransactionsOfDevices(t *testing.T) {
	db, _ := keystoretest.Open(t)
	ctx, device := t.Context(), fleet.Principal(identity.MustName("shop"), identity.MustName("till"))
	testnode.FailOn(t, db.Update(ctx, func(tx *kv.Tx) error {
		return product.Set(tx, product.Devices, false)
	}))
	devices := fleet.New(fleet.Config{DB: db, Tokens: enrolment.NewTokens(db, time.Now), Clock: time.Now})
	_, importErr := devices.Import(ctx, device.Namespace, []fleet.Row{{Name: "till"}}, false)
	_, _, inviteErr := devices.Invite(ctx, identity.Creator{}, enrolment.Token{Device: device}, time.Hour, fleet.InviteOptions{})
	for i, err := range []error{importErr, inviteErr, devices.SetState(ctx, device, fleet.Transition{To: fleet.Pending, ID: "id"})} {
		if err == nil || !strings.Contains(err.Error(), "turned off") {
			t.Errorf("call %d: got %v; want that devices is off", i, err)
		}
	}
}

func TestProductsInARepeatedSetup(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w := newWorkstation(t)
		w.run(false, "unknown product", "setup a --without device")
		w.start("a")
		for range 2 {
			if out := w.run(true, "", "setup a --without trading"); strings.Contains(out, "--without") {
				t.Error(out)
			}
		}
		w.run(false, "warder operator product devices off", "setup a --without trading,devices")
	})
}

func TestProductOffIsNoNewsInAChat(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newChatFixture(t, "trading")
		f.Warder("credential delete trading/key --yes")
		f.Warder("credential delete other/key --yes")
		f.Warder("operator product trading off")
		say(f, "/status", "Open alerts: 0", "!unknown")
	})
}
