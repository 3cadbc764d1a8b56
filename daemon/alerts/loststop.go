package alerts

import (
	"fmt"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/trading/closing"
	"warder/daemon/trading/risk"
)

// SawLostStop implements [trading.Watcher].
func (w *Observer) SawLostStop(s closing.LostStop) {
	now, retry := w.clock(), "The node does not try again."
	if s.IsRetried {
		retry = "The node keeps trying for some minutes."
	}
	owner, _ := s.Owner.MarshalText() // it never fails
	w.queue(detect.Finding{
		Kind: detect.LostStop, Identity: string(owner), Credential: s.Credential.String(), Symbol: s.Symbol, Time: now,
		Summary: fmt.Sprintf(`A position in %s of %s may have no stop: closing has cancelled it, and could not put it back by %s. %s Check the account, and run "%s%s".`,
			s.Symbol, s.Credential, now.UTC().Format(time.RFC3339), retry, closeCommand(s.Owner, s.Credential), flagsOf(risk.Scope{Symbol: s.Symbol})),
	})
}
