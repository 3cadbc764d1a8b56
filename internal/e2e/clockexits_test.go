//go:build e2e

package e2e_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// readAccount returns an error unless the exchange has accepted a read. The bot's clock is right.
func (b *trader) readAccount(t *testing.T) error {
	params, mac := fmt.Sprint("timestamp=", time.Now().UnixMilli()), hmac.New(sha256.New, []byte(b.secret))
	mac.Write([]byte(params))
	response, err := b.SendToBroker(t.Context(), client.BrokerRequest{
		Method: http.MethodGet, URL: fmt.Sprintf("https://api.binance.com/api/v3/account?%s&signature=%x", params, mac.Sum(nil)),
		Header: http.Header{"X-Mbx-Apikey": {b.key}}, Lease: b.key,
	})
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusOK {
		return fmt.Errorf("%w: %s", errRefused, body)
	}
	return nil
}

// A wrong clock neither ends a lease early nor prolongs it, also after a restart without quorum.
func TestLeasesExpireInTimeWithAWrongClock(t *testing.T) {
	t.Parallel()
	cluster, _ := startTradingCluster(t, "127.0.0.1", testcluster.Options{Prepare: testcluster.UseAdjustableClock})
	cluster.Run(t, "limit", "set", "trading/binance", "--orders-per-minute", "1000", "--without-quorum", "1h")
	node := cluster.Leader(t)
	bot := newTrader(t, cluster, "bot", node)
	brief := &trader{Client: bot.Client}
	lease, err := bot.Leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: "trading", Name: "binance", Ttl: durationpb.New(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	for _, field := range lease.GetFields() {
		*map[string]*string{"api_key": &brief.key, "secret": &brief.secret}[field.GetName()] = string(field.GetValue())
	}
	testcluster.Eventually(t, "the short lease works", time.Minute, func() error { return brief.readAccount(t) })
	check := func(when string) {
		t.Helper()
		testcluster.Eventually(t, when+": the bot reads", time.Minute, func() error { return bot.readAccount(t) })
		if bot.buy(t) == nil {
			t.Errorf("%s: an entry has passed", when)
		}
	}

	node.SetClockOffset(t, 3*time.Hour)
	waitForClockProblem(t, cluster, node)
	check("three hours ahead")
	node.Kill()
	node.Start(t)
	check("after a start with that clock")

	testcluster.Sleep(t, 3*time.Second) // the node stores its last contact
	for _, other := range cluster.Others(node) {
		other.Kill()
	}
	node.Kill()
	node.SetClockOffset(t, -3*time.Hour)
	node.Start(t)
	check("three hours behind, after a start without quorum")
	// A node without quorum does not say why it refuses a lease, because another node may accept it.
	testcluster.Eventually(t, "the short lease expires", 2*time.Minute, func() error { return checkRefused(brief.readAccount(t), "out of date") })
	check("at the end")
}
