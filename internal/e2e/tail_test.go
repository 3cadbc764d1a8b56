//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// runningTail is a command that follows the audit logs.
type runningTail struct {
	output string // the file with its stdout and stderr
	code   chan int
}

func startTail(t *testing.T, c *testcluster.Cluster, args ...string) runningTail {
	t.Helper()
	tail := runningTail{filepath.Join(t.TempDir(), "output"), make(chan int, 1)}
	file, err := os.Create(tail.output)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	command := thisRelease().command(t, c)
	command.Args, command.Stdout, command.Stderr = append(command.Args, args...), file, file
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = command.Wait() // the exit code says how it has ended
		tail.code <- command.ProcessState.ExitCode()
	}()
	return tail
}

func (r runningTail) text() string {
	text, _ := os.ReadFile(r.output) // startTail has created the file
	return string(text)
}

func (r runningTail) await(t *testing.T, phrase string) {
	t.Helper()
	testcluster.Eventually(t, "the command prints "+phrase, time.Minute, func() error {
		if text := r.text(); !strings.Contains(text, phrase) {
			return fmt.Errorf("its output is:\n%s", text)
		}
		return nil
	})
}

func (r runningTail) wantFailure(t *testing.T, phrase string) {
	t.Helper()
	select {
	case code := <-r.code:
		if code == 0 || !strings.Contains(r.text(), phrase) {
			t.Errorf("exit code %d; want an error with %q:\n%s", code, phrase, r.text())
		}
	case <-time.After(2 * time.Minute):
		t.Fatalf("the command still runs; want an error with %q:\n%s", phrase, r.text())
	}
}

func TestTailsNeverRunOnInSilence(t *testing.T) {
	t.Parallel()
	c, _ := startTradingCluster(t, "127.0.0.1", testcluster.Options{RoundTrip: "150ms"})
	dying := c.Nodes[2]
	here, there := newTrader(t, c, "here", c.Nodes[0]), newTrader(t, c, "there", dying)
	buy := func(bot *trader, quantity string) {
		testcluster.Eventually(t, "an order passes", time.Minute, func() error { return bot.buyCoins(t, "BTCUSDT", quantity) })
	}
	watcher := filepath.Join(t.TempDir(), "watcher")
	c.Run(t, "identity", "create", "operator:system/watcher", "--group", "admins", "--out", watcher)
	asWatcher := "--context=" + filepath.Join(watcher, "context.yaml")
	buy(there, "0.001")
	orders, audit := startTail(t, c, "orders", "tail", asWatcher), startTail(t, c, "audit", "tail", "-f", "--endpoint", dying.Endpoint())
	orders.await(t, "buy 0.001 BTCUSDT at 50000  accepted: answered 200")
	audit.await(t, "credential.use")

	dying.Kill()
	audit.wantFailure(t, "--from ")
	orders.await(t, "node "+dying.ID+" does not answer")
	late := startTail(t, c, "orders", "tail", "--timeout", "10s")
	late.await(t, "node "+dying.ID+" does not answer")
	buy(here, "0.002")
	orders.await(t, "buy 0.002 BTCUSDT at 50000  accepted: answered 200")
	dying.Start(t)
	buy(there, "0.003")
	for _, tail := range []runningTail{orders, late} {
		tail.await(t, "buy 0.003 BTCUSDT at 50000  accepted: answered 200")
		tail.await(t, "node "+dying.ID+" answers again")
	}
	if count := strings.Count(orders.text(), "buy 0.001 BTCUSDT at 50000  accepted: answered 200"); count != 1 {
		t.Errorf("the first order was printed %d times:\n%s", count, orders.text())
	}

	audit = startTail(t, c, "audit", "tail", "-f", asWatcher, "--endpoint", c.Nodes[1].Endpoint())
	audit.await(t, "audit.read")
	c.Run(t, "identity", "revoke", "operator:system/watcher", "--yes")
	orders.wantFailure(t, "CERTIFICATE_WRONG_KEY")
	audit.wantFailure(t, "CERTIFICATE_WRONG_KEY")

	for _, n := range c.Nodes {
		n.Kill()
	}
	late.wantFailure(t, "warder orders search --since ")
}
