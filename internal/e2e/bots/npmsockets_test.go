//go:build e2e

package bots_test

import (
	"hash/crc32"
	"os/exec"
	"strings"
	"testing"

	"warder/internal/testkit/stubexchange"
)

// TestNPMClients runs the unmodified npm packages binance and okx-api through the agent. They trade, get an error during a halt, and binance
// notices that a public and a private connection stall.
func TestNPMClients(t *testing.T) {
	f := newFixture(t)
	f.stubs["binance"].Intercept = func(r *stubexchange.Request) bool {
		if strings.Contains(r.Body, `"stall`) {
			<-t.Context().Done()
		}
		return true
	}
	f.startNode(t)
	for name, steps := range map[string][]string{"binance": {"trade", "stall", "halt"}, "okx": {"trade", "halt"}} {
		t.Run(name, func(t *testing.T) {
			b, lease := newSourceBot(t, f, name, environment{}, nil), map[string]string{}
			for field, value := range b.leaseFields {
				lease[field] = string(value)
			}
			for _, step := range steps {
				if step == "halt" {
					relayTest{session: b.session}.run("halt --credential CREDENTIAL --reason test")
				}
				run := map[string]any{
					"agent": b.agent.Addr().String(), "lease": lease, "exchange": name, "step": step, "instIdCode": crc32.ChecksumIEEE([]byte("BTC-USDT")) % 1e6,
				}
				if output, err := exec.CommandContext(t.Context(), "node", "../clients/npmsockets.mjs", toJSON(run)).CombinedOutput(); err != nil {
					t.Errorf("%s: %v\n%s", step, err, output)
				}
			}
			b.close()
		})
	}
}
