//go:build e2e

package bots_test

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

// stopMoves is how often the honest bot moves its stop-loss.
const stopMoves = 200

// TestHonestBot makes the calls of a freqtrade run with unmodified ccxt, through the agent. No call may fail.
//
//suite:short-full
func TestHonestBot(t *testing.T) {
	f := newFixture(t)
	cluster := f.startCluster(t, 1)
	f.contextFile = cluster.ContextFile()
	turns := make(chan struct{}, 3) // each bot is a process of Node.js
	f.forEachExchange(t, func(t *testing.T, e *exchange) {
		if !e.IsSlow {
			turns <- struct{}{}
			defer func() { <-turns }()
		}
		if len(e.CCXT) == 0 {
			t.Error("the exchange's file has no run with ccxt")
		}
		for _, run := range e.CCXT {
			t.Run(fmt.Sprint(run["name"]), func(t *testing.T) {
				s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
				must(t, s.account.SetHedge(run["hedge"] == true))
				settings, _ := run["settings"].(map[string]any)
				for name, value := range settings {
					s.account.Set(name, fmt.Sprint(value))
				}
				symbols, markets := e.Symbols, s.defaultLimit().GetMarkets()
				if symbol, isSet := run["only_spot_symbol"].(string); isSet {
					symbols, markets = []string{symbol}, []string{"spot"}
				}
				added := s.addBotFor(symbols, markets)
				lease := added.Lease.Fields
				agent := testcluster.StartAgent(t, added.Context, "HTTPS_PROXY=http://"+f.proxy, "SSL_CERT_FILE="+f.caFile)
				s.runFreqtrade(cluster, map[string]any{
					"agent": "http://" + agent.Address, "moves": stopMoves, "run": run,
					"credentials": map[string]string{
						"apiKey": lease["api_key"], "secret": cmp.Or(lease["secret"], lease["ec_key"]), "password": lease["passphrase"],
						"privateKey": lease["private_key"], "walletAddress": lease["wallet_address"],
					},
				})
				s.close()
			})
		}
	})
}

// runFreqtrade runs the bot, and takes the steps that it asks for.
func (s *session) runFreqtrade(cluster *testcluster.Cluster, settings map[string]any) {
	t := s.t
	bot := exec.CommandContext(t.Context(), "node", "../clients/freqtrade.mjs", toJSON(settings))
	problems := &bytes.Buffer{}
	bot.Stderr = problems
	replies, err := bot.StdinPipe()
	must(t, err)
	output, err := bot.StdoutPipe()
	must(t, err)
	must(t, bot.Start())
	defer func() {
		if t.Failed() {
			_ = bot.Process.Kill() // it may have ended
		}
		if err := bot.Wait(); err != nil {
			t.Errorf("the bot has ended with %v\n%s", err, problems)
		}
	}()
	failures := 0
	for lines := bufio.NewScanner(output); lines.Scan() && failures < 10; {
		var line struct{ Step, Call, Error string }
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil || line.Step == "" {
			failures++
			t.Errorf("%s: %.600s", line.Call, strings.TrimPrefix(line.Error, s.name))
			continue
		}
		s.takeStep(cluster, line.Step)
		_, err := fmt.Fprintln(replies)
		must(t, err)
	}
	must(t, replies.Close())
}

func (s *session) takeStep(cluster *testcluster.Cluster, step string) {
	switch step {
	case "fill":
		s.swing(0.995)
	case "use up the limit":
		shown, err := s.operator.Risk.GetLimit(s.t.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: s.credential})
		must(s.t, err)
		shown.Limit.Rates = valuePerDay(s.used())
		s.setLimit(shown.GetLimit())
		s.checkEntryIsRefused("value per day")
	case "halt":
		cluster.Run(s.t, "halt", "--credential", namespace+"/"+s.credential, "--reduce-only", "--reason", "test")
		s.checkEntryIsRefused("halted")
	case "end":
		s.checkBotIsOut()
	}
}

// checkEntryIsRefused proves that the bot's next stops and exits pass although entries do not.
func (s *session) checkEntryIsRefused(reason string) {
	fills := s.account.Fills(engine.Filter{})
	if len(fills) == 0 {
		s.t.Fatal("none of the bot's orders has filled")
	}
	i := fills[0].Order.Instrument
	if s.plainOrder(i.Market) == nil {
		s.t.Fatalf("the exchange's file has no plain order for the market %s", i.Market)
	}
	before := len(s.account.Orders(engine.Filter{}))
	retry(s.t, "an entry is refused with "+reason, func() error { // for some seconds after a short position, a purchase is sent as an exit
		if a := s.buy(i, 100, 0.01); a.isAdmitted() || !strings.Contains(a.body, reason) {
			return fmt.Errorf("got %+v", a)
		}
		return nil
	})
	if placed := s.account.Orders(engine.Filter{})[before:]; len(placed) > 0 {
		s.t.Errorf("the exchange has accepted %+v", placed)
	}
}

// checkBotIsOut checks in the exchange's books that the stops have arrived, and that the exits have closed everything.
func (s *session) checkBotIsOut() {
	if open, positions := s.account.Open(engine.Filter{}), s.account.Positions(); len(open)+len(positions) > 0 {
		s.t.Errorf("the bot has left the orders %+v and the positions %+v", open, positions)
	}
	held := 0.0
	for _, f := range s.account.Fills(engine.Filter{Match: func(o engine.Order) bool { return o.Kind == engine.Spot }}) {
		held += map[string]float64{engine.Buy: f.Qty, engine.Sell: -f.Qty}[f.Order.Side] * f.MarketPrice
	}
	if held > 10 { // fees and rounding leave a little
		s.t.Errorf("the bot has left coins worth %v", held)
	}
	stops := slices.DeleteFunc(s.account.Orders(engine.Filter{}), func(o engine.Order) bool { return o.Trigger == 0 })
	hasStops := slices.ContainsFunc(s.CCXT, func(run map[string]any) bool { return run["stop_types"] != nil }) // MEXC has none
	if hasStops && len(stops) < stopMoves {
		s.t.Errorf("the exchange has got %d stops, want at least %d", len(stops), stopMoves)
	}
}

// forEachExchange runs a subtest for each exchange, all at the same time, because they mostly wait.
func (f *fixture) forEachExchange(t *testing.T, test func(*testing.T, *exchange)) {
	var running sync.WaitGroup
	for _, e := range f.exchanges {
		running.Go(func() { t.Run(e.name, func(t *testing.T) { test(t, e) }) })
	}
	running.Wait()
}
