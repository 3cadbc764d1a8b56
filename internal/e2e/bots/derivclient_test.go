//go:build e2e

package bots_test

import (
	"bufio"
	"os/exec"
	"testing"
)

// TestDerivClient trades with unmodified @deriv/deriv-api, through the agent.
//
//suite:short-full
func TestDerivClient(t *testing.T) {
	u := newDerivUser(t)
	for _, api := range []string{"legacy", "current"} {
		t.Run(api, func(t *testing.T) {
			b := (&user{u.fixture, t, u.dir, u.env}).addDerivBot(api, "api_key", "")
			first := len(b.stub.Orders())
			bot := exec.CommandContext(t.Context(), "node", "../clients/deriv.mjs", api, b.agent.Addr().String(), b.token)
			runProgram(t, bot, func(string, *bufio.Reader) { b.checkCanaries(b.agent) })
			b.checkExecuted(first, "buy R_100 10 DOT1", "buy R_100 20 DOT1", "sell R_100 10 DOT1")
		})
	}
}
