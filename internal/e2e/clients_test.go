//go:build e2e

package e2e_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

// ccxtExchanges are the exchanges on which ccxt trades. ccxt and Warder use the same names for them.
var ccxtExchanges = []string{"alpaca", "binance", "bitget", "bitstamp", "bybit", "coinbase", "gate", "htx", "kraken", "kucoin", "okx"}

// account is an exchange with a key, in the form that trade.mjs and trade.go read.
type account struct {
	Exchange string `json:"exchange"`
	APIKey   string `json:"apiKey"`
	Secret   string `json:"secret"`
	Password string `json:"password,omitempty"`
}

// callResult is the result of a library's call.
type callResult struct {
	Exchange string `json:"exchange"`
	Call     string `json:"call"`
	Error    string `json:"error"`   // empty if the call succeeded
	Type     string `json:"type"`    // of the error
	Retried  bool   `json:"retried"` // bots repeat calls with such an error
}

// tradingFixture is a cluster whose nodes reach brokers only through stub exchanges, with an agent for one bot.
type tradingFixture struct {
	cluster   *testcluster.Cluster
	exchanges *stubexchange.Server
	proxy     string   // address of the exchanges' HTTP proxy
	ca        string   // file with the exchanges' CA certificate
	context   string   // the bot's context file
	egress    []string // variables with which a program reaches the exchanges
}

const tradingPolicy = `permit (principal in Group::"trading/bots", action == Action::"credential.use", resource is Credential)
when { ["read", "cancel"].contains(context.class) || context.class == "trade" && context has notional && context.notional <= 10000000000 };`

func newTradingFixture(t *testing.T) *tradingFixture {
	t.Helper()
	f := &tradingFixture{}
	key := f.startExchanges(t)
	f.exchanges.Market().SetAssetPrice("BTC", 60000) // the orders stay open until the bots cancel them
	f.cluster = testcluster.New(t, testcluster.Options{Config: func(testing.TB, *testcluster.Node) string {
		return fmt.Sprintf("dev: true\nbrokers:\n  proxy: %s\n  ca_file: %s\n", f.proxy, f.ca)
	}})
	ctx := client.Linearizable(t.Context())
	if _, err := f.cluster.Client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: "trading", Name: "bots", Text: tradingPolicy}); err != nil {
		t.Fatal(err)
	}
	for _, exchange := range ccxtExchanges {
		_, err := f.cluster.Client.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{
			Namespace: "trading", Name: exchange, Profile: exchange, Fields: credentialFields(exchange, key),
		})
		if err != nil {
			t.Fatalf("store the credential for %s: %v", exchange, err)
		}
	}
	f.cluster.Run(t, "identity", "create", "workload:trading/bot", "--group", "bots", "--out", filepath.Join(f.cluster.Dir, "bot"))
	f.context = filepath.Join(f.cluster.Dir, "bot", "context.yaml")
	return f
}

// startExchanges starts the stub exchanges and returns the real key.
func (f *tradingFixture) startExchanges(t *testing.T) stubexchange.Key {
	t.Helper()
	key, err := stubexchange.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	if f.exchanges, err = stubexchange.New(key); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(f.exchanges)
	t.Cleanup(server.Close)
	f.proxy, f.ca = strings.TrimPrefix(server.URL, "http://"), filepath.Join(t.TempDir(), "exchanges.pem")
	if err := os.WriteFile(f.ca, f.exchanges.CA(), 0o600); err != nil {
		t.Fatal(err)
	}
	f.egress = []string{"HTTPS_PROXY=" + server.URL, "SSL_CERT_FILE=" + f.ca}
	return key
}

func credentialFields(exchange string, key stubexchange.Key) []*warderv1.SecretField {
	secret := "secret"
	if exchange == "coinbase" {
		secret = "ed25519_seed"
	}
	fields := []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}, {Name: secret, Value: []byte(key.Secret)}}
	if slices.Contains([]string{"bitget", "kucoin", "okx"}, exchange) {
		fields = append(fields, &warderv1.SecretField{Name: "passphrase", Value: []byte(key.Passphrase)})
	}
	return fields
}

// lease creates a lease as the bot, and returns it as an account at the exchange.
func (f *tradingFixture) lease(t *testing.T, exchange string, flags ...string) account {
	t.Helper()
	a := account{Exchange: exchange}
	for name, value := range f.cluster.CreateLease(t, f.context, "trading/"+exchange, flags...) {
		switch name {
		case "api_key":
			a.APIKey = value
		case "passphrase":
			a.Password = value
		default:
			a.Secret = value
		}
	}
	return a
}

// trade runs a bot and returns the results of its calls.
func trade(t *testing.T, bot *exec.Cmd, accounts []account) []callResult {
	t.Helper()
	input, err := json.Marshal(accounts)
	if err != nil {
		t.Fatal(err)
	}
	problems := &bytes.Buffer{}
	bot.Stdin, bot.Stderr = bytes.NewReader(input), problems
	output, err := bot.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s\n%s", bot, err, output, problems)
	}
	var results []callResult
	for lines := bufio.NewScanner(bytes.NewReader(output)); lines.Scan(); {
		var result callResult
		if err := json.Unmarshal(lines.Bytes(), &result); err != nil {
			t.Fatalf("%s printed %s", bot, lines.Text())
		}
		results = append(results, result)
	}
	return results
}

// checkTrades checks the results of a bot that trades through Warder. All calls must succeed, except the order that the policy forbids. Each
// exchange must have received one order with the bot's price.
func (f *tradingFixture) checkTrades(t *testing.T, accounts []account, price string, results []callResult) {
	t.Helper()
	refused := 0
	for _, r := range results {
		switch {
		case r.Call != "large order" && r.Error != "":
			t.Errorf("%s, %s: %s: %s", r.Exchange, r.Call, r.Type, r.Error)
		case r.Call == "large order" && (r.Retried || !strings.Contains(r.Error, "no policy permits this request")):
			t.Errorf("%s, %s: got %+v, want a refusal by Warder that bots do not repeat", r.Exchange, r.Call, r)
		case r.Call == "large order":
			refused++
		}
	}
	if refused != len(accounts) {
		t.Errorf("%d large orders were refused, want %d", refused, len(accounts))
	}
	want := make([]string, 0, len(accounts))
	for _, a := range accounts {
		want = append(want, a.Exchange+" buy 0.001")
	}
	if finished := f.finishedOrders(price); !slices.Equal(finished, want) {
		t.Errorf("the exchanges have finished\n%q, want\n%q", finished, want)
	}
}

// finishedOrders returns the orders with a price that were executed or canceled, sorted by exchange. An exchange without books executes
// each order at once.
func (f *tradingFixture) finishedOrders(price string) (orders []string) {
	isCanceled := func(o engine.Order) bool { return o.Status == engine.Canceled && engine.Format(o.Price) == price }
	for _, exchange := range ccxtExchanges {
		if books := f.exchanges.Account(exchange); books != nil {
			for _, o := range books.Orders(engine.Filter{Match: isCanceled}) {
				orders = append(orders, exchange+" "+o.Side+" "+engine.Format(o.Qty))
			}
		}
	}
	for _, o := range f.exchanges.Orders() {
		if o.Price == price {
			orders = append(orders, o.Exchange+" "+o.Side+" "+o.Quantity)
		}
	}
	slices.Sort(orders)
	return orders
}

// clientsDir contains the bots. "make deps-clients" installs their libraries.
const clientsDir = "clients"

// ccxtBot returns a bot that trades with ccxt at this price.
func ccxtBot(price, entryPoint, address, ca string) *exec.Cmd {
	bot := exec.Command("node", filepath.Join(clientsDir, "trade.mjs"), price, entryPoint, address)
	bot.Env = append(os.Environ(), "NODE_EXTRA_CA_CERTS="+ca)
	return bot
}

// buildGoClient builds a program that uses other projects' Go libraries. "." is the bot.
func buildGoClient(t *testing.T, dir string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "bot")
	build := exec.Command("go", "build", "-o", program, dir)
	build.Dir = clientsDir
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", dir, err, output)
	}
	return program
}

// TestTradingClients trades with unchanged client libraries. They have leases instead of API keys, and reach the exchanges through the agent.
// All bots trade at the same time, and each has its own price.
func TestTradingClients(t *testing.T) {
	t.Parallel()
	f := newTradingFixture(t)
	var accounts []account
	for _, exchange := range ccxtExchanges {
		accounts = append(accounts, f.lease(t, exchange))
	}
	of := func(exchange string) []account { return accounts[slices.Index(ccxtExchanges, exchange):][:1] }
	running := testcluster.StartAgent(t, f.context, f.egress...)
	agent, ca := "http://"+running.Address, running.CAFile
	ed25519 := []account{f.lease(t, "binance", "--key-type", "ed25519"), f.lease(t, "coinbase", "--key-type", "ed25519")}
	goBot := buildGoClient(t, ".")
	for _, bot := range []struct {
		name, price string
		accounts    []account
		command     *exec.Cmd
	}{
		{"ccxt/proxyUrl", "50001", accounts, ccxtBot("50001", "proxyUrl", agent, ca)},
		{"ccxt/baseUrl", "50002", accounts, ccxtBot("50002", "baseUrl", agent, ca)},
		{"ccxt/httpsProxy", "50003", accounts, ccxtBot("50003", "httpsProxy", agent, ca)},
		{"go-binance", "50004", of("binance"), f.agentRun(t, goBot, "50004")},
		{"alpaca-trade-api-go", "50005", of("alpaca"), exec.Command("env", "APCA_API_BASE_URL="+agent+"/x/api.alpaca.markets", goBot, "50005")},
		{"ccxt/Ed25519", "50006", ed25519, ccxtBot("50006", "proxyUrl", agent, ca)},
		{"go-binance/Ed25519", "50007", ed25519[:1], f.agentRun(t, goBot, "50007")},
	} {
		t.Run(bot.name, func(t *testing.T) {
			t.Parallel()
			f.checkTrades(t, bot.accounts, bot.price, trade(t, bot.command, bot.accounts))
		})
	}
}

// agentRun returns the command "warder agent run" with a bot.
func (f *tradingFixture) agentRun(t *testing.T, bot ...string) *exec.Cmd {
	command := exec.Command(os.Getenv(testcluster.BinaryEnv), append([]string{"agent", "run", "--context", f.context, "--dir", t.TempDir(), "--"}, bot...)...)
	command.Env = append(os.Environ(), f.egress...)
	return command
}

// TestExchangesVerifySignatures trades directly with the stub exchanges, with a wrong secret. If they accepted it, the other test would prove
// nothing.
func TestExchangesVerifySignatures(t *testing.T) {
	t.Parallel()
	f := &tradingFixture{}
	key := f.startExchanges(t)
	wrong, err := stubexchange.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	var accounts []account
	for _, exchange := range ccxtExchanges {
		accounts = append(accounts, account{exchange, key.ID, wrong.Secret, key.Passphrase})
	}
	refused := 0
	for _, r := range trade(t, ccxtBot("50000", "httpsProxy", "http://"+f.proxy, f.ca), accounts) {
		if r.Call == "small order" && r.Error != "" && !r.Retried {
			refused++
		}
	}
	if orders := f.exchanges.Orders(); refused != len(accounts) || len(orders) > 0 {
		t.Errorf("%d of %d exchanges refused the order; executed were %v", refused, len(accounts), orders)
	}
}
