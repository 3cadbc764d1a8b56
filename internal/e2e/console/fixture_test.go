//go:build e2e

package console_test

import (
	"bufio"
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m)) }

// canary is the value of every secret. The browser fails if it receives it.
const canary = "canary-7f3a9c51d2e84b06"

type fixture struct {
	*testcluster.Cluster
	t        *testing.T
	exchange *stubexchange.Server
}

// newFixture starts three nodes that reach exchanges only through a simulator on loopback.
func newFixture(t *testing.T) *fixture { return newFixtureWithNodes(t, 3) }

func newFixtureWithNodes(t *testing.T, nodes int) *fixture {
	exchange, err := stubexchange.New(stubexchange.Key{ID: canary + "-id", Secret: canary})
	check(t, err)
	proxy := httptest.NewServer(exchange)
	t.Cleanup(proxy.Close)
	authority := writeFile(t, string(exchange.CA()))
	backups := filepath.Join(t.TempDir(), hostile)
	check(t, os.Mkdir(backups, 0o700))
	hsm := testcluster.NewSoftHSMWithoutProxy(t)
	hsm.LabelSuffix = hostileLabel
	config := func(t testing.TB, n *testcluster.Node) string {
		token := "dev: true\n"
		if n.ID == "n3" {
			token = hsm.Config(t, n)
		}
		return token + fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\nbackup:\n  destination: %q\n", proxy.Listener.Addr(), authority, backups)
	}
	cluster := testcluster.New(t, testcluster.Options{Nodes: nodes, RoundTrip: "200ms", Config: config})
	cluster.Env = []string{"API_KEY=" + canary + "-id", "SECRET=" + canary}
	return &fixture{cluster, t, exchange}
}

// inBrowser runs a subtest with its own browser, which has the first operator's console open.
func (f *fixture) inBrowser(name string, test func(scene)) {
	f.t.Run(name, func(t *testing.T) {
		s := scene{&fixture{f.Cluster, t, f.exchange}, startBrowser(t)}
		s.openAs(s.ContextFile())
		test(s)
	})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// run runs a command as the first operator. Only the words of the command are split.
func (f *fixture) run(command string, args ...string) string {
	f.t.Helper()
	return f.Run(f.t, slices.Concat(strings.Fields(command), args, []string{"--linearizable", "--timeout", "2m"})...)
}

// expect fails unless the output of a command contains a text.
func (f *fixture) expect(command, text string) {
	f.t.Helper()
	if output := f.run(command); !strings.Contains(output, text) {
		f.t.Fatalf("warder %s: want %q, got:\n%s", command, text, output)
	}
}

// issue returns a context file with a new certificate for an identity.
func (f *fixture) issue(identity string) string {
	dir := f.t.TempDir()
	f.run("identity issue "+identity, "--out", dir)
	return filepath.Join(dir, "context.yaml")
}

// start starts a program, and ends it with the test.
func start(t *testing.T, command *exec.Cmd) *bufio.Reader {
	output, err := command.StdoutPipe()
	check(t, err)
	var log bytes.Buffer
	if command.Stderr == nil {
		command.Stderr = &log
	} else {
		command.Stderr = command.Stdout
	}
	check(t, command.Start())
	t.Cleanup(func() {
		command.Process.Signal(os.Interrupt)
		if command.Wait(); t.Failed() {
			t.Logf("%s:\n%s", command, &log)
		}
	})
	return bufio.NewReader(output)
}

// startConsole returns the console's process and its address.
func startConsole(t *testing.T, context, browser string) (*exec.Cmd, string) {
	command := exec.Command(os.Getenv(testcluster.BinaryEnv), "console", "--context", context, "--namespace", "trading")
	command.Env = append(os.Environ(), "BROWSER="+browser)
	address, err := start(t, command).ReadString('\n')
	check(t, err)
	return command, strings.TrimSpace(address)
}

// startBrowser returns a function that runs one step of console.mjs, and returns the step's result.
func startBrowser(t *testing.T) func(step string, args ...string) string {
	command := exec.Command("node", "../clients/console.mjs", "/usr/bin/chromium-headless-shell", canary)
	input, err := command.StdinPipe()
	check(t, err)
	results := json.NewDecoder(start(t, command))
	return func(step string, args ...string) string {
		t.Helper()
		check(t, json.NewEncoder(input).Encode(append([]string{step}, args...)))
		var answer struct{ Result, Error string }
		if err := results.Decode(&answer); err != nil {
			answer.Error = err.Error()
		}
		if answer.Error != "" {
			t.Fatalf("the browser has failed at the step %s: %s", step, answer.Error)
		}
		return answer.Result
	}
}

// bot sends orders to Binance through one node.
type bot struct {
	t           *testing.T
	client      *client.Client
	lease       map[string]string
	certificate *tls.Certificate
}

func (f *fixture) addBot(name string, node int, flags string) *bot {
	dir := filepath.Join(f.t.TempDir(), "bot")
	f.run("bot add trading/" + name + " --symbols BTC/USDT --out " + dir + " " + flags)
	certificate, err := tls.LoadX509KeyPair(filepath.Join(dir, "certificate.pem"), filepath.Join(dir, "key.pem"))
	check(f.t, err)
	lease := f.CreateLease(f.t, filepath.Join(dir, "context.yaml"), "trading/grid", "--linearizable")
	return &bot{f.t, f.DialAs(f.t, &certificate, f.Nodes[node]), lease, &certificate}
}

// buy sends an order, and returns the answer.
func (b *bot) buy(symbol, quantity string) string {
	return b.send(http.MethodPost, "/api/v3/order",
		fmt.Sprintf("symbol=%s&side=BUY&type=LIMIT&timeInForce=GTC&quantity=%s&price=50000&newClientOrderId=%s", url.QueryEscape(symbol), quantity, rand.Text()))
}

// send signs a request, and returns the answer.
func (b *bot) send(method, path, query string) string {
	query += fmt.Sprintf("&timestamp=%d", time.Now().UnixMilli())
	mac := hmac.New(sha256.New, []byte(b.lease["secret"]))
	mac.Write([]byte(query))
	response, err := b.client.SendToBroker(b.t.Context(), client.BrokerRequest{
		Method: method, URL: "https://api.binance.com" + path + "?" + query + "&signature=" + hex.EncodeToString(mac.Sum(nil)),
		Header: http.Header{"X-Mbx-Apikey": {b.lease["api_key"]}}, Lease: b.lease["api_key"],
	})
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// expect repeats an order until its answer contains a text, because a change takes a moment to reach the bot's node.
func (b *bot) expect(quantity, text string) {
	b.t.Helper()
	testcluster.Eventually(b.t, "an order's answer contains "+text, time.Minute, func() error {
		if answer := b.buy("BTCUSDT", quantity); !strings.Contains(answer, text) {
			return fmt.Errorf("the answer is %s", answer)
		}
		return nil
	})
}
