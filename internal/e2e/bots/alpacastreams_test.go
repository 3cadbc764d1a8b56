//go:build e2e

package bots_test

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestAlpacasGoClient reads market data in MessagePack, and trade updates as server-sent events, through the agent.
func TestAlpacasGoClient(t *testing.T) {
	program := filepath.Join(t.TempDir(), "bot")
	if output, err := exec.Command("go", "build", "-C", "../clients", "-o", program, "./alpacastreams").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	f := newFixture(t)
	f.startNode(t)
	s := f.newSessionWithSockets(t, "alpaca")
	agent := s.startAgent()
	bot := exec.CommandContext(t.Context(), program, agent.Addr().String())
	bot.Env = append(os.Environ(), "APCA_API_KEY_ID="+string(s.leaseFields["api_key"]), "APCA_API_SECRET_KEY="+string(s.leaseFields["secret"]))
	runProgram(t, bot, func(line string, rest *bufio.Reader) {
		if line != "AAPL 200 BTC/USD 50000 fill BTC/USD\n" {
			t.Fatalf("the bot has printed %q", line)
		}
		s.checkCanaries(agent)

		// The client connects again only after an error, so a stream that Warder ends must not look complete.
		s.close()
		if line, _ := rest.ReadString('\n'); !strings.HasSuffix(line, "have ended: unexpected EOF\n") {
			t.Errorf("after the credential was deleted, the bot has printed %q", line)
		}
	})
}
