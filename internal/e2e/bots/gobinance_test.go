//go:build e2e

package bots_test

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// TestGoBinance trades over the WebSocket API and watches the user streams with unmodified go-binance, through the agent.
func TestGoBinance(t *testing.T) {
	program := filepath.Join(t.TempDir(), "bot")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./binancesockets")
	build.Dir = "../clients"
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the bot: %v\n%s", err, output)
	}
	f := newFixture(t)
	f.startNode(t)
	b := newSourceBot(t, f, "binance", environment{}, nil)
	agent := b.agent.Addr().String()
	bot := exec.CommandContext(t.Context(), program, agent)
	// With the proxy, a URL that the bot does not set leads to the agent too.
	bot.Env = []string{"API_KEY=" + b.apiKey, "API_SECRET=" + string(b.leaseFields["secret"]), "HTTPS_PROXY=http://" + agent}
	b.runSocketBot(bot, b.agent)
	b.close()
}
