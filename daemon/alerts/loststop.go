package alerts

import (
	"fmt"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/trading/closing"
	"warder/internal/remedy"
)

// SawLostStop implements [trading.Watcher].
func (w *Observer) SawLostStop(s closing.LostStop) {
	now, retry := w.clock(), "The node does not try again."
	exit := "stop"
	if s.IsTakeProfit {
		exit = "take-profit order"
	}
	if s.IsRetried {
		retry = "The node keeps trying for some minutes, unless you resume."
	}
	w.queue(detect.Finding{
		Kind: detect.LostStop, Identity: nameOf(s.Owner), Credential: s.Credential.String(), Symbol: s.Symbol, Time: now,
		Summary: fmt.Sprintf(`A position in %s of %s may have no %s: closing has sent its cancellation, and has not seen it back by %s. `+
			`%s Check the account, and run "%s".`,
			s.Symbol, s.Credential, exit, now.UTC().Format(time.RFC3339), retry, remedy.Close(remedy.ScopeOf(s.Credential.String(), nameOf(s.Owner)).In(s.Symbol))),
	})
}
