//go:build e2e

package e2e_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
)

// startTradingCluster starts a cluster that reaches exchanges only through the stub, with the credential trading/binance.
// The stub listens on the given IP address. The lines of options.Config are added to those for a software token and the stub.
func startTradingCluster(t *testing.T, stubHost string, options testcluster.Options) (*testcluster.Cluster, *stubexchange.Server) {
	t.Helper()
	real := stubexchange.Key{ID: "real-key", Secret: "cmVhbC1zZWNyZXQ="}
	exchange, err := stubexchange.New(real)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", stubHost+":0")
	if err != nil {
		t.Fatal(err)
	}
	proxy := &httptest.Server{Listener: listener, Config: &http.Server{Handler: exchange}}
	proxy.Start()
	t.Cleanup(proxy.Close)
	authority := filepath.Join(t.TempDir(), "exchange.pem")
	if err := os.WriteFile(authority, exchange.CA(), 0o600); err != nil {
		t.Fatal(err)
	}
	moreConfig := options.Config
	options.Config = func(t testing.TB, n *testcluster.Node) string {
		lines := fmt.Sprintf("dev: true\nbrokers:\n  proxy: %s\n  ca_file: %s\n", strings.TrimPrefix(proxy.URL, "http://"), authority)
		if moreConfig != nil {
			lines += moreConfig(t, n)
		}
		return lines
	}
	cluster := testcluster.New(t, options)
	ctx := client.Linearizable(t.Context())
	_, err = cluster.Client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{
		Namespace: "trading", Name: "bots", Text: `permit (principal is Workload, action == Action::"credential.use", resource is Credential);`,
	})
	if err == nil {
		_, err = cluster.Client.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{
			Namespace: "trading", Name: "binance", Profile: "binance",
			Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(real.ID)}, {Name: "secret", Value: []byte(real.Secret)}},
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return cluster, exchange
}

// trader is a bot that sends its orders to one node.
type trader struct {
	*client.Client
	key, secret string
}

func newTrader(t *testing.T, cluster *testcluster.Cluster, name string, node *testcluster.Node) *trader {
	t.Helper()
	certificate := cluster.CreateWorkload(t, "trading", name)
	bot := &trader{Client: cluster.DialAs(t, certificate, node)}
	var lease *warderv1.CreateLeaseResponse
	testcluster.Eventually(t, "the node knows the new identity", time.Minute, func() (err error) {
		lease, err = bot.Leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: "trading", Name: "binance", Ttl: durationpb.New(time.Hour)})
		return err
	})
	for _, field := range lease.GetFields() {
		switch field.GetName() {
		case "api_key":
			bot.key = string(field.GetValue())
		case "secret":
			bot.secret = string(field.GetValue())
		}
	}
	return bot
}

// errRefused means that the node refused an order.
var errRefused = errors.New("the order was refused")

// signedOrderURL returns the URL of an order with a value of 50 and a unique name.
func signedOrderURL(secret string) string {
	params := fmt.Sprintf("symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=50000&newClientOrderId=%d&timestamp=%d", rand.Uint64(), time.Now().UnixMilli())
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(params))
	return "https://api.binance.com/api/v3/order?" + params + "&signature=" + hex.EncodeToString(mac.Sum(nil))
}

// buy sends one order.
func (b *trader) buy(t *testing.T) error {
	response, err := b.SendToBroker(t.Context(), client.BrokerRequest{
		Method: http.MethodPost, URL: signedOrderURL(b.secret),
		Header: http.Header{"X-Mbx-Apikey": {b.key}}, Lease: b.key,
	})
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%w: %s", errRefused, body)
	}
	return nil
}

// checkRefused returns an error unless an order was refused for the expected reason.
func checkRefused(result error, reason string) error {
	switch {
	case result == nil:
		return errors.New("an order was accepted")
	case !strings.Contains(result.Error(), reason):
		return fmt.Errorf("an order was refused for another reason: %w", result)
	}
	return nil
}

// TestTradingLimitHoldsWhileNodesDie cuts off the leader by suspending its process.
func TestTradingLimitHoldsWhileNodesDie(t *testing.T) {
	t.Parallel()
	cluster, exchange := startTradingCluster(t, "127.0.0.1", testcluster.Options{})
	tradeDuringFaults(t, cluster, exchange, func(leader *testcluster.Node, _ *trader) (repair func()) {
		leader.Pause()
		return leader.Resume
	})
}

// tradeDuringFaults lets 64 bots send orders to three nodes at the same time. The exchange answers slowly. The leader is cut off until the others
// have gone on without it, and each node is killed once. The exchange must never get more orders than the limit allows, and none twice. Then
// trading is halted at one node, and the others must refuse orders too. cutOff also gets one of the leader's bots.
func tradeDuringFaults(t *testing.T, cluster *testcluster.Cluster, exchange *stubexchange.Server, cutOff func(*testcluster.Node, *trader) (repair func())) {
	random := seedtest.Rand(t)
	exchange.Intercept = func(*stubexchange.Request) bool {
		time.Sleep(time.Duration(random.IntN(50)) * time.Millisecond) // the exchange is slow
		return true
	}
	const most = 1000 // orders, each with a value of 50
	begin := time.Now().UTC().YearDay()
	cluster.Run(t, "limit", "set", "trading/binance", "--symbols", "BTCUSDT", "--value-per-day", fmt.Sprint(most*50))
	var trading sync.WaitGroup
	var bots []*trader
	stop := make(chan struct{})
	pace := time.NewTicker(20 * time.Millisecond) // so that the limit is not used up before the last fault
	defer pace.Stop()
	for i := range 64 {
		bot := newTrader(t, cluster, fmt.Sprintf("bot-%d", i), cluster.Nodes[i%len(cluster.Nodes)])
		bots = append(bots, bot)
	}
	for _, bot := range bots {
		trading.Go(func() {
			for {
				select {
				case <-stop:
					return
				case <-pace.C:
					_ = bot.buy(t) // the exchange counts the orders that succeed
				}
			}
		})
	}
	waitForOrders := func(wanted int) {
		t.Helper()
		testcluster.Eventually(t, "bots trade", time.Minute, func() error {
			if sent := len(exchange.Orders()); sent < wanted {
				return fmt.Errorf("%d orders", sent)
			}
			return nil
		})
	}
	waitForOrders(most / 20)
	leader := cluster.Leader(t)
	repair := cutOff(leader, bots[slices.Index(cluster.Nodes, leader)])
	waitForOrders(most / 5)
	repair()
	cluster.WaitReady(t, leader)
	for i, node := range cluster.Nodes {
		waitForOrders((i + 4) * most / 20)
		node.Kill()
		node.Start(t)
		cluster.WaitReady(t, node)
	}
	t.Logf("the exchange got %d orders during the faults", len(exchange.Orders()))
	pace.Reset(time.Microsecond)
	testcluster.Eventually(t, "the limit is used up", time.Minute, func() error {
		for _, bot := range bots[:len(cluster.Nodes)] {
			if err := checkRefused(bot.buy(t), "trading limit"); err != nil {
				return err
			}
		}
		return nil
	})
	close(stop)
	trading.Wait()
	sent := len(exchange.Orders())
	t.Logf("the exchange got %d orders; the limit is %d", sent, most)
	if sent > most && time.Now().UTC().YearDay() == begin {
		t.Errorf("the exchange got %d orders, but the limit is %d", sent, most)
	}
	executed := map[string]bool{}
	for _, order := range exchange.Orders() {
		if executed[order.ClientID] {
			t.Errorf("the exchange got the order %s twice", order.ClientID)
		}
		executed[order.ClientID] = true
	}

	cluster.Run(t, "limit", "delete", "trading/binance", "--yes")
	cluster.Run(t, "halt", "--credential", "trading/binance", "--reason", "test")
	halted := time.Now()
	for _, bot := range bots[:len(cluster.Nodes)] {
		testcluster.Eventually(t, "every node refuses orders", time.Minute, func() error {
			if err := checkRefused(bot.buy(t), "halted"); err != nil {
				return err
			}
			return nil
		})
	}
	t.Logf("all nodes refused orders %s after the halt", time.Since(halted).Round(time.Millisecond))
}
