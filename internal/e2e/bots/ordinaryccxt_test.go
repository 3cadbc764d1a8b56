//go:build e2e

package bots_test

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"warder/daemon/exchange/symbol"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

// TestCCXTStrategiesEndAsTheirTwins runs the strategies of ../clients/strategies.mjs with unmodified ccxt at each exchange that has a file
// in testdata: through Warder with the defaults of "bot add", and directly. In an account that holds exactly the budget, all exits and 199
// of 200 entries must end as the twin's do, with the same limit price. In a shared account, they must be filled alike.
func TestCCXTStrategiesEndAsTheirTwins(t *testing.T) {
	f := newFixture(t)
	f.contextFile = f.startCluster(t, 1).ContextFile()
	turns := make(chan struct{}, 3) // each pair of bots is a process of Node.js
	var mu sync.Mutex
	var total twinTally
	f.forEachExchange(t, func(t *testing.T, e *exchange) {
		turns <- struct{}{}
		defer func() { <-turns }()
		for _, run := range firstRunOfEachMarket(e) {
			for _, account := range []ccxtAccount{{"exact", budget, 0}, {"shared", 20 * budget, 10}} {
				t.Run(fmt.Sprint(run["name"], "-", account.name), func(t *testing.T) {
					direct, guarded := f.runStrategies(t, e, run, account)
					mu.Lock()
					defer mu.Unlock()
					total.compareToTheEnd(t, direct, guarded)
					if account.cash == budget {
						wantSameOrders(t, direct[len(direct)-1].orders, guarded[len(guarded)-1].orders)
					}
				})
			}
		}
	})
	t.Logf("%d exits and %d entries were compared, and %d entries differ", total.exits, total.entries, total.otherEntries)
	if total.otherEntries > total.entries/200 || total.entries == 0 {
		t.Errorf("%d of %d entries were not filled as the twin's", total.otherEntries, total.entries)
	}
}

// compareToTheEnd counts all orders of a run, also those after the first difference. It relies on both bots getting the same prices
// whatever they send. Each entry of the twin needs an order of the bot with the same side and fill, and no exit may be refused.
func (total *twinTally) compareToTheEnd(t *testing.T, direct, guarded []orderStep) {
	var untilDifference twinTally
	untilDifference.compare(t, direct, guarded)
	twins, unmatched := direct[len(direct)-1].orders, slices.Clone(guarded[len(guarded)-1].orders)
	otherEntries := 0
	for _, step := range direct[:len(direct)-1] {
		if !step.what.isEntry() {
			total.exits++
			continue
		}
		total.entries++
		want := twins[len(step.orders)-1]
		if at := slices.IndexFunc(unmatched, func(o engine.Order) bool { return o.Side == want.Side && o.Filled == want.Filled }); at >= 0 {
			unmatched = slices.Delete(unmatched, at, at+1)
		} else {
			otherEntries++
			t.Logf("the twin has %s, and the bot has no such entry", describeFill(want))
		}
	}
	total.otherEntries += max(otherEntries, untilDifference.otherEntries)
	refusedBefore := 0
	for _, step := range guarded {
		for _, refusal := range step.refused[refusedBefore:] {
			if !step.what.isEntry() {
				t.Errorf("the %s has failed: %.600s", step.what, refusal)
			}
		}
		refusedBefore = len(step.refused)
	}
}

// ccxtAccount is what an account holds at the start. The coins are the owner's.
type ccxtAccount struct {
	name        string
	cash, coins float64
}

func pairOfRun(run map[string]any) symbol.Pair { return symbol.Parse(fmt.Sprint(run["symbol"])) }

func firstRunOfEachMarket(e *exchange) (runs []map[string]any) {
	for _, run := range e.CCXT {
		isOfSameMarket := func(other map[string]any) bool { return pairOfRun(other).IsContract == pairOfRun(run).IsContract }
		if !slices.ContainsFunc(runs, isOfSameMarket) {
			runs = append(runs, run)
		}
	}
	return runs
}

// wantSameOrders checks that orders with equal fills are also equal in what a bot reads of them.
func wantSameOrders(t *testing.T, direct, guarded []engine.Order) {
	if _, _, differs := firstOtherFill(direct, guarded); differs { // the tally has that
		return
	}
	for i, want := range direct {
		if got := guarded[i]; got.Price != want.Price || got.Status != want.Status || got.Cost != want.Cost {
			t.Errorf("the twin has %s, and the bot %s; their states are %v and %v", describeFill(want), describeFill(got), want.Status, got.Status)
		}
	}
}

// ccxtBot is the exchange's side of one bot in strategies.mjs.
type ccxtBot struct {
	stub     *stubexchange.Server
	account  *engine.Account
	steps    []orderStep
	failures []string
}

func (b *ccxtBot) prepare(t *testing.T, run map[string]any, start ccxtAccount) {
	pair := pairOfRun(run)
	b.account.SetStrict()
	b.account.SetQuotes(0.9998, 1.0002)
	must(t, b.account.SetHedge(run["hedge"] == true))
	settings, _ := run["settings"].(map[string]any)
	for name, value := range settings {
		b.account.Set(name, fmt.Sprint(value))
	}
	for _, i := range b.account.Instruments() {
		for _, balance := range b.account.Balances(i.Wallet) {
			b.account.SetBalance(i.Wallet, balance.Asset, 0)
		}
		b.account.SetBalance(i.Wallet, pair.Quote, start.cash)
		if !pair.IsContract {
			b.account.SetBalance(i.Wallet, pair.Base, start.coins)
		}
	}
}

// runStrategies runs the strategies directly and through Warder, and returns the steps of both bots.
func (f *fixture) runStrategies(t *testing.T, e *exchange, run map[string]any, start ccxtAccount) (direct, guarded []orderStep) {
	s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
	defer s.close()
	twinStub, err := stubexchange.New(s.key)
	must(t, err)
	pair := pairOfRun(run)
	s.stub.Market().SetAssetPrice(pair.Base, twinStub.Market().AssetPrice(pair.Base)) // an earlier run has moved it
	bots := []*ccxtBot{{stub: twinStub, account: twinStub.Account(e.name)}, {stub: s.stub, account: s.account}}
	for _, b := range bots {
		b.prepare(t, run, start)
	}
	market := map[bool]string{false: "spot", true: "futures"}[pair.IsContract]
	added := s.addBotFor([]string{fmt.Sprint(run["symbol"])}, []string{market})
	agent := testcluster.StartAgent(t, added.Context, "HTTPS_PROXY=http://"+f.proxy, "SSL_CERT_FILE="+f.caFile)
	pause, _ := run["pause"].(int)
	runScript(t, bots, pair, map[string]any{"budget": budget, "run": run, "bots": []map[string]any{
		{"proxy": startPlainProxy(t, twinStub), "credentials": ccxtCredentials(s.realFields()), "pause": 0},
		{"proxy": "http://" + agent.Address, "credentials": ccxtCredentials(added.Lease.Fields), "pause": max(pause, 100)},
	}})
	for _, b := range bots {
		b.noteStep(exiting) // shows the fills after the last order
	}
	if len(bots[0].failures) > 0 {
		t.Fatalf("without Warder, these calls fail: %q", bots[0].failures)
	}
	for _, failure := range bots[1].failures {
		report := t.Errorf
		if strings.HasPrefix(failure, "createOrder") { // the tally decides about it
			report = t.Logf
		}
		report("through Warder: %.600s", failure)
	}
	if len(bots[1].steps) < len(bots[0].steps) { // after a difference, the bots send other orders
		bots[1].steps = append(bots[1].steps, slices.Repeat(bots[1].steps[len(bots[1].steps)-1:], len(bots[0].steps))...)
	}
	return bots[0].steps, bots[1].steps
}

func (b *ccxtBot) noteStep(what action) {
	b.steps = append(b.steps, orderStep{what: what, orders: b.account.Orders(engine.Filter{}), refused: b.failures})
}

// realFields returns the account's key under the names that a lease has for its fields.
func (s *session) realFields() map[string]string {
	if address, privateKey := s.key.Wallet(); s.profile.UsesWallet() {
		return map[string]string{"wallet_address": address, "private_key": privateKey}
	}
	return map[string]string{"api_key": s.key.ID, "secret": s.key.Secret, "passphrase": s.key.Passphrase}
}

func ccxtCredentials(fields map[string]string) map[string]string {
	return map[string]string{
		"apiKey": fields["api_key"], "secret": cmp.Or(fields["secret"], fields["ec_key"]), "password": fields["passphrase"],
		"privateKey": fields["private_key"], "walletAddress": fields["wallet_address"],
	}
}

// startPlainProxy returns a proxyUrl for ccxt that leads straight to a simulated exchange. ccxt appends the request's escaped URL to it.
func startPlainProxy(t *testing.T, stub *stubexchange.Server) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, err := http.NewRequestWithContext(r.Context(), r.Method, strings.TrimPrefix(r.URL.Path, "/"), r.Body)
		var response *http.Response
		if err == nil {
			request.Header = r.Header
			response, err = stub.RoundTrip(request)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer response.Body.Close()
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.StatusCode)
		_, _ = io.Copy(w, response.Body) // the bot reports a broken answer
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// runScript runs strategies.mjs, and notes what its bots report.
func runScript(t *testing.T, bots []*ccxtBot, pair symbol.Pair, settings map[string]any) {
	script := exec.CommandContext(t.Context(), "node", "../clients/strategies.mjs", toJSON(settings))
	problems := &bytes.Buffer{}
	script.Stderr = problems
	replies, err := script.StdinPipe()
	must(t, err)
	output, err := script.StdoutPipe()
	must(t, err)
	must(t, script.Start())
	for lines := bufio.NewScanner(output); lines.Scan(); {
		var line struct {
			Bot          int
			Order, Error string
			Factor       float64
		}
		must(t, json.Unmarshal(lines.Bytes(), &line))
		b := bots[line.Bot]
		market := b.stub.Market()
		switch {
		case line.Error != "":
			b.failures = append(b.failures, line.Error)
		case line.Order != "":
			b.noteStep(map[string]action{"entry": entering, "exit": exiting, "stop": stopping}[line.Order])
		default:
			market.SetAssetPrice(pair.Base, math.Round(line.Factor*market.AssetPrice(pair.Base)))
		}
		_, err := fmt.Fprintln(replies, market.AssetPrice(pair.Base)/market.AssetPrice(pair.Quote))
		must(t, err)
	}
	if err := script.Wait(); err != nil {
		t.Fatalf("the bots have ended with %v, after the failures %.400q and %.400q\n%s", err, bots[0].failures, bots[1].failures, problems)
	}
}
