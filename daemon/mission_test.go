package daemon_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/daemon"
	"warder/hsm"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

// demoFiles has a policy for devices, and firmware images.
const demoFiles = "../internal/tools/demo/"

// TestThreeNodesWithSoftHSMDoTheMainJobs uses real sockets and real time. Each node has a SoftHSM token of its own.
func TestThreeNodesWithSoftHSMDoTheMainJobs(t *testing.T) {
	t.Parallel()
	exchange, err := stubexchange.New(testnode.RealKey)
	testnode.FailOn(t, err)
	f := startWithSoftHSM(t, exchange)

	bot := addBot(f)
	testnode.Case(t, "a bot trades without the key", func() { checkBotTrades(f, bot, exchange) })
	testnode.Case(t, "an operator rotates keys", func() { checkOperatorRotatesKeys(f, bot, exchange) })
	testnode.Case(t, "a device enrols and signs", func() { checkDeviceSigns(f) })
	testnode.Case(t, "firmware is signed", func() { checkFirmwareIsSigned(f) })
	f.Warder("audit verify", "one +proved", "two +proved", "three +proved")
}

func startWithSoftHSM(t *testing.T, exchange *stubexchange.Server) *testnode.Fixture {
	proxy, caFile := memnet.NewServer(t, exchange), filepath.Join(t.TempDir(), "exchanges.pem")
	testnode.FailOn(t, os.WriteFile(caFile, exchange.CA(), 0o600))
	cluster := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) {
		for _, n := range nodes {
			sealWithSoftHSM(t, n)
			n.Config.Brokers.Proxy, n.Config.Brokers.CAFile = proxy.Listener.Addr().String(), caFile
			n.Config.Cluster.RoundTrip, n.Config.Staleness = time.Second, testnode.Timeout // the leader outlasts a stall of the machine
		}
	})
	cluster.ConnectAsOperator()
	return cluster.Fixture
}

func sealWithSoftHSM(t *testing.T, n *testnode.Node) {
	const pin = "123456"
	dir := t.TempDir()
	token, conf := initToken(t, dir, pin)
	testnode.FailOn(t, os.WriteFile(filepath.Join(dir, "pin"), []byte(pin), 0o600))
	token.RootKeyBits = hsm.SmallRSABits // SoftHSM needs seconds to generate a larger key
	n.Config.Dev, n.Config.HSM = false, token
	n.ChangeProgram = func(program *daemon.Program) {
		program.HSMChild = []string{"/usr/bin/env", "SOFTHSM2_CONF=" + conf, os.Args[0], hsmChild}
	}
}

func addBot(f *testnode.Fixture) *testnode.Bot {
	f.WriteFile("key", []byte(testnode.RealKey.ID))
	f.WriteFile("secret", []byte(testnode.RealKey.Secret))
	f.Warder("credential put default/binance --profile binance --field api_key=@$DIR/key --field secret=@$DIR/secret")
	f.Node.Permit(f.T, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	return f.Node.Bot(f.T, "grid")
}

func buy(f *testnode.Fixture, bot *testnode.Bot) testnode.SentTo {
	return bot.Send(f.T, bot.Sign(http.MethodPost, "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=0.001"))
}

func checkBotTrades(f *testnode.Fixture, bot *testnode.Bot, exchange *stubexchange.Server) {
	if bot.Key == testnode.RealKey.ID || bot.Secret == testnode.RealKey.Secret {
		f.T.Error("the bot has the exchange's key")
	}
	if got := buy(f, bot); got.Status != http.StatusOK || len(exchange.Orders()) != 1 {
		f.T.Errorf("an order got %+v, and the exchange has filled %v", got, exchange.Orders())
	}
	f.Warder("halt --reason test")
	if got := buy(f, bot); got.Outcome != gateway.Refused || len(exchange.Orders()) != 1 {
		f.T.Errorf("an order during a halt got %+v, and the exchange has filled %v", got, exchange.Orders())
	}
	f.Warder("resume")
}

func checkOperatorRotatesKeys(f *testnode.Fixture, bot *testnode.Bot, exchange *stubexchange.Server) {
	next := stubexchange.Key{ID: "second-key-known-only-to-nodes", Secret: "secondSecretThatOnlyTheNodesKnow"}
	f.WriteFile("key", []byte(next.ID))
	f.WriteFile("secret", []byte(next.Secret))
	exchange.RotateKey(next)
	f.Warder("credential rotate default/binance --field api_key=@$DIR/key --field secret=@$DIR/secret")
	f.Warder("operator rotate root --yes --timeout 3m", "phase +done")
	if got := buy(f, bot); got.Status != http.StatusOK || len(exchange.Orders()) != 2 {
		f.T.Errorf("an order with the new keys got %+v, and the exchange has filled %v", got, exchange.Orders())
	}
}

func checkDeviceSigns(f *testnode.Fixture) {
	const asDevice = " --context $DIR/meter/context.yaml"
	f.Warder("device ca create plant/devices")
	f.Warder("device profile put plant/meters --issuer devices --group meters")
	f.Warder("policy put plant/meters " + demoFiles + "plant.cedar")
	f.Pipe(f.Warder("device token plant/meter-7 --profile meters"), "device enrol --enrolment-token - --out $DIR/meter")

	f.WriteFile("reading", []byte("42.7 kWh\n"))
	f.Warder("key create plant/meter-7 --custody hsm --owner device:plant/meter-7 --purpose telemetry")
	f.WriteFile("token", []byte(f.Warder("token issue --grant key.sign=key:plant/meter-7 --max-uses 1"+asDevice)))
	const sign = "key sign plant/meter-7 $DIR/reading --out $DIR/reading.sig --token @$DIR/token" + asDevice
	f.Warder(sign)
	f.WriteFile("meter.pem", []byte(f.Warder("key show plant/meter-7 --public")))
	verify := exec.CommandContext(f.T.Context(), "openssl", strings.Fields("dgst -sha256 -verify meter.pem -signature reading.sig reading")...)
	verify.Dir = f.Dir
	if out, err := verify.CombinedOutput(); err != nil {
		f.T.Errorf("openssl does not verify the reading: %v\n%s", err, out)
	}
	f.Check(os.Remove(filepath.Join(f.Dir, "reading.sig")))
	f.Fails(sign, "used up|no uses")
}

func checkFirmwareIsSigned(f *testnode.Fixture) {
	f.Warder("identity create workload:plant/build --out $DIR/build")
	f.Warder("key create plant/boot --purpose firmware --owner workload:plant/build")
	f.Warder("firmware sign plant/boot "+demoFiles+"meter-1.2.bin --out $DIR/signed.bin", "written to")
	f.Warder("firmware list plant/boot", `1\.2`)
	f.Fails("firmware sign plant/boot "+demoFiles+"meter-1.1.bin --out $DIR/older.bin", "the image is a rollback")
}
