//go:build e2e

package e2e_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/testcluster"
	"warder/internal/version"
)

// upgradeFromFirstRelease goes from 0.1.0 to this source under a hold, back, and forward for good. A limit, a policy and leases that
// 0.1.0 has stored decide about orders at every step.
func upgradeFromFirstRelease(t *testing.T) {
	old, next := buildFirstRelease(t), thisRelease()
	c, _ := startTradingCluster(t, "127.0.0.1", testcluster.Options{
		RoundTrip: "150ms", SnapshotEntries: 512, Prepare: func(_ testing.TB, _ int, n *testcluster.Node) { n.Program = old.path },
	})
	bots := storeOldRules(t, c, old)
	wantOldRulesDecide(t, bots)
	u := rollingUpgrade{Cluster: c, old: old, next: next, load: startLimitLoad(t, c)}
	defer u.load.stopAndReport()

	plan := next.awaitCheckPasses(t, c)
	t.Logf("the plan:\n%s", plan)
	wantPhrases(t, plan, old.release+" -> "+next.release, "NOT reversible) switches on", "first run warder upgrade hold "+old.release)
	notices := []string{
		"not bound by --max-order-value", "entries in ETHBTC are refused", "SOL/USDT also allows SOLUSDT",
		"--identity workload:trading/bto applies to nobody", `"BTCUSDT,ETHUSDT" (news) stops nothing`,
	}
	wantPhrases(t, plan, notices...)

	next.run(t, c, 0, "credential", "list")
	next.run(t, c, 2, "credential", "list", "--all-namespaces")
	old.run(t, c, 0, "upgrade", "hold", old.release)
	u.installOnAll(t, next)
	wantOldRulesDecide(t, bots)
	positionLimit := []string{"limit", "set", "trading/binance", "--symbols", "BTCUSDT", "--max-position", "5000"}
	wantPhrases(t, next.run(t, c, 2, positionLimit...), version.AccountLimits)
	emptyField := []string{"credential", "put", "shop/app", "--profile", "static", "--field", "empty=@" + os.DevNull}
	wantPhrases(t, next.run(t, c, 2, emptyField...), version.LargeCredentials)
	deviceCA := []string{"device", "ca", "create", "plant/devices"}
	wantPhrases(t, next.run(t, c, 2, deviceCA...), "feature "+version.Devices)
	next.run(t, c, 0, "device", "token", "plant/meter")
	next.run(t, c, 0, "key", "create", "plant/boot", "--purpose", "firmware", "--owner", "device:plant/meter")
	next.run(t, c, 0, "key", "sign", "plant/boot", os.DevNull, "--linearizable")
	old.awaitCheckPasses(t, c)
	u.installOnAll(t, old)
	old.run(t, c, 0, "key", "sign", "plant/boot", os.DevNull)
	wantOldRulesDecide(t, bots)

	u.installOnAll(t, next)
	next.run(t, c, 0, "upgrade", "finish", "--yes")
	u.awaitFeatures(t, version.Current().FeatureNames())
	next.run(t, c, 0, emptyField...)
	next.run(t, c, 0, deviceCA...)
	u.finish(t, next)
	wantOldRulesDecide(t, bots)
	wantPhrases(t, next.run(t, c, 2, "upgrade", "hold", old.release), "cannot be switched off")
	wantPhrases(t, old.run(t, c, 2, "upgrade", "check"), "cannot be switched off")
	wantPhrases(t, next.awaitCheckPasses(t, c), notices...)
	diagnosis, _ := c.TryRun("diagnose") // a busy machine can cause faults
	t.Logf("the diagnosis:\n%s", diagnosis)
	wantPhrases(t, diagnosis, append(notices, `policy trading/rules, line 2: context.side is never "BUY"`)...)

	// The remedies end the notices.
	next.run(t, c, 0, "limit", "set", "trading/binance", "--symbols", "BTCUSDT,ETHUSDT", "--without-quorum", "1h", "--sell-in-doubt")
	next.run(t, c, 0, "limit", "delete", "trading/binance", "--identity", "workload:trading/bto", "--yes")
	next.run(t, c, 0, "resume", "--symbol", "BTCUSDTETHUSDT")
	testcluster.Eventually(t, "the notices have ended", time.Minute, func() error {
		if plan := next.awaitCheckPasses(t, c); strings.Contains(plan, "limit trading/") || strings.Contains(plan, "stops nothing") {
			return fmt.Errorf("the plan is:\n%s", plan)
		}
		return nil
	})
	next.run(t, c, 0, positionLimit...)
}

// storeOldRules stores rules that only release 0.1.0 accepts, and returns a bot with a lease at each node.
func storeOldRules(t *testing.T, c *testcluster.Cluster, old releaseProgram) (bots []*trader) {
	t.Helper()
	policy := filepath.Join(t.TempDir(), "rules.cedar")
	err := os.WriteFile(policy, []byte(`forbid (principal, action == Action::"credential.use", resource) when { context has symbol && context.symbol == "ETHUSDT" };
forbid (principal, action == Action::"credential.use", resource) when { context has side && context.side == "BUY" };`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	old.run(t, c, 0, "policy", "put", "trading/rules", policy)
	old.run(t, c, 0, "limit", "set", "trading/binance", "--symbols", "BTCUSDT,ETHUSDT,ETHBTC,SOL/USDT", "--max-order-value", "100")
	old.run(t, c, 0, "limit", "set", "trading/binance", "--identity", "workload:trading/bto", "--orders-per-second", "5")
	old.run(t, c, 0, "halt", "--symbol", "BTCUSDT,ETHUSDT", "--reason", "news")
	for _, n := range c.Nodes {
		bots = append(bots, newTrader(t, c, "bot-"+n.ID, n))
	}
	return bots
}

func wantOldRulesDecide(t *testing.T, bots []*trader) {
	t.Helper()
	for _, bot := range bots {
		testcluster.Eventually(t, "an order within the limit passes", time.Minute, func() error { return bot.buyCoins(t, "BTCUSDT", "0.001") })
		testcluster.Eventually(t, "the limit refuses a large order", time.Minute, func() error {
			return wantRefusal(t, bot.buyCoins(t, "BTCUSDT", "1"), "at most 100")
		})
		testcluster.Eventually(t, "the policy refuses its symbol", time.Minute, func() error {
			return wantRefusal(t, bot.buyCoins(t, "ETHUSDT", "0.001"), "no policy permits")
		})
	}
}

// wantRefusal fails the test if an order has passed. Another reason, such as that of a busy node, is only an error.
func wantRefusal(t *testing.T, result error, reason string) error {
	t.Helper()
	if result == nil {
		t.Fatalf("an order passed; want the refusal %q", reason)
	}
	return checkRefused(result, reason)
}

// buyCoins sends an order to buy at 50,000.
func (b *trader) buyCoins(t *testing.T, symbol, quantity string) error {
	params := fmt.Sprintf("symbol=%s&side=BUY&type=LIMIT&timeInForce=GTC&quantity=%s&price=50000&timestamp=%d", symbol, quantity, time.Now().UnixMilli())
	mac := hmac.New(sha256.New, []byte(b.secret))
	mac.Write([]byte(params))
	response, err := b.SendToBroker(t.Context(), client.BrokerRequest{
		Method: http.MethodPost, URL: "https://api.binance.com/api/v3/order?" + params + "&signature=" + hex.EncodeToString(mac.Sum(nil)),
		Header: http.Header{"X-Mbx-Apikey": {b.key}}, Lease: b.key,
	})
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("%w: %s", errRefused, body)
	}
	return err
}
