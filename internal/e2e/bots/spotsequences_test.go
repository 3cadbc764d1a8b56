//go:build e2e

package bots_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"testing"

	"warder/daemon/exchange/symbol"
	"warder/internal/testkit/testcluster"
)

// TestSpotSequencesWithCCXT runs ../clients/spotsequences.mjs with the defaults of "bot add", at exchanges where ccxt amends orders.
func TestSpotSequencesWithCCXT(t *testing.T) {
	f := newFixture(t)
	f.contextFile = f.startCluster(t, 1).ContextFile()
	isLeftOut := func(e *exchange) bool { return !slices.Contains([]string{"bitvavo", "coinbase", "cryptocom"}, e.name) }
	f.exchanges = slices.DeleteFunc(slices.Clone(f.exchanges), isLeftOut)
	f.forEachExchange(t, func(t *testing.T, e *exchange) {
		s, run := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{}), e.CCXT[0]
		defer s.close()
		s.account.SetStrict()
		settings, _ := run["settings"].(map[string]any)
		for name, value := range settings {
			s.account.Set(name, fmt.Sprint(value))
		}
		name := fmt.Sprint(run["symbol"])
		added := s.addBotFor([]string{name}, []string{"spot"})
		lease := added.Lease.Fields
		agent := testcluster.StartAgent(t, added.Context, "HTTPS_PROXY=http://"+f.proxy, "SSL_CERT_FILE="+f.caFile)
		script := exec.CommandContext(t.Context(), "node", "../clients/spotsequences.mjs", toJSON(map[string]any{
			"agent": "http://" + agent.Address, "run": run, "price": s.stub.Market().AssetPrice(symbol.Parse(name).Base),
			"credentials": map[string]string{"apiKey": lease["api_key"], "secret": cmp.Or(lease["secret"], lease["ec_key"])},
		}))
		if output, err := script.CombinedOutput(); err != nil {
			t.Errorf("the bot has ended with %v\n%s", err, output)
		}
	})
}
