package session

import (
	"warder/cli/agent/host"
)

// Host returns what an agent needs of the session.
func (sess *Session) Host() *host.Host {
	return &host.Host{
		Printer:        &sess.Printer,
		Reader:         &sess.Reader,
		Network:        sess.Env.Network,
		RunShell:       sess.RunShell,
		RunProgram:     sess.RunProgram,
		WaitForProgram: sess.Env.WaitForProgram,
		OwnsProcess:    sess.Env.Exit != nil,
		HandleSignals:  sess.HandleSignals,
		NotifyReady:    func() { sess.notifySystemd("READY=1") },
	}
}
