//go:build e2e

package bots_test

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"testing"

	"warder/internal/testkit/stubexchange/engine"
)

// TestCCXTPro watches and trades with unmodified ccxt pro, through the agent. With -short, it makes only the runs for CI.
//
//suite:short
func TestCCXTPro(t *testing.T) {
	f := newFixture(t)
	f.startNode(t)
	for _, e := range f.withSockets {
		for _, run := range e.sockets.CCXT {
			if testing.Short() && run["ci"] != true {
				continue
			}
			t.Run(fmt.Sprint(e.name, "/", run["name"]), func(t *testing.T) {
				s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
				settings, _ := run["settings"].(map[string]any)
				for name, value := range settings {
					s.account.Set(name, fmt.Sprint(value))
				}
				s.setLimit(s.socketLimit())
				s.runCCXTPro(run)
				s.close()
			})
		}
	}
}

func (s *session) runCCXTPro(run map[string]any) {
	t, agent, lease := s.t, s.startAgent(), map[string]string{}
	for name, value := range s.leaseFields {
		lease[name] = string(value)
	}
	bot := exec.CommandContext(t.Context(), "node", "../clients/ccxtpro.mjs", toJSON(map[string]any{"agent": agent.Addr().String(), "lease": lease, "run": run}))
	s.runSocketBot(bot, agent)
}

// runSocketBot runs a bot that trades over WebSockets, and checks what it has got and what the exchange has executed.
func (s *session) runSocketBot(bot *exec.Cmd, agent *recordingAgent) {
	t := s.t
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("unknown to the exchange: %+v", s.stub.UnknownRequests())
		}
	})
	runProgram(t, bot, func(line string, _ *bufio.Reader) {
		t.Log(line)
		s.checkCanaries(agent)
	})
	fills := s.account.Fills(engine.Filter{})
	if open := s.account.Open(engine.Filter{}); len(fills) == 0 || len(open) > 0 {
		t.Errorf("the exchange has %d fills and the open orders %+v", len(fills), open)
	}
	for _, f := range fills {
		if f.Value > budget {
			t.Errorf("the refused order was executed: %+v", f)
		}
	}
}
