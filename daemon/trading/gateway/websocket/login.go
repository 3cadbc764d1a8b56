package websocket

import (
	"context"
	"time"

	"github.com/coder/websocket"

	"warder/daemon/exchange/wsstream"
	"warder/internal/wait"
)

const (
	// noteTimeout is how long the broker's answer to a login waits until the cluster has stored it.
	noteTimeout = 2 * time.Second
	// readyTimeout is how long a bot's first message waits until the broker is ready for it.
	readyTimeout = 5 * time.Second
)

// awaitLoginAnswer is called for the connection's first login, which has a valid lease. If the bot has sent other messages before, a refusal
// can be the answer to those.
func (c *connection) awaitLoginAnswer() {
	c.awaitsAcceptance.Store(true)
	c.awaitsRefusal.Store(!c.hasSent.Load())
}

// noteLogin notes the answer to that login, so that "warder status" can say that a session has ended.
func (c *connection) noteLogin(answer wsstream.LoginAnswer) {
	if answer == wsstream.LoginUnanswered {
		return
	}
	if isAwaited := c.awaitsRefusal.Swap(false); answer == wsstream.LoginRefused && !isAwaited || answer == wsstream.LoginAccepted && !c.awaitsAcceptance.Swap(false) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), noteTimeout)
	defer cancel()
	if err := c.Session.NoteLogin(ctx, answer == wsstream.LoginRefused); err != nil {
		c.cfg.Logger.Warn("cannot store the exchange's answer to a login", "credential", c.Session.Credential, "error", err)
	}
}

// noteClosing notes that the broker's side has ended. A broken connection, or a server that restarts, says nothing about the session.
func (c *connection) noteClosing(err error) {
	status := websocket.CloseStatus(err)
	isDeliberate := status == websocket.StatusNormalClosure || status == websocket.StatusNoStatusRcvd || status == websocket.StatusPolicyViolation
	if isDeliberate && !c.IsCutOff.Load() && c.stream.RefusesLoginByClosing() {
		c.noteLogin(wsstream.LoginRefused)
	}
}

// waitUntilReady holds back the bot's first message until the broker takes messages. The bot cannot do that: it has seen the handshake
// of the agent's own connection.
func (c *connection) waitUntilReady() {
	if c.hasWaitedForReady || c.ready == nil {
		return
	}
	c.hasWaitedForReady = true
	select {
	case <-c.ready:
	case <-c.brokerClosed:
	case <-time.After(readyTimeout):
	}
}

func (c *connection) noteReady() {
	wait.Wake(c.ready)
}
