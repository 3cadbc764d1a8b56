package alerts

import (
	"fmt"
	"strings"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/closing"
	"warder/daemon/trading/risk"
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
	if len(s.Orders) > 0 {
		exit = "exit (" + strings.Join(s.Orders[:min(len(s.Orders), 3)], "; ") + ")"
	}
	what := fmt.Sprintf("A position in %s of %s may have no %s: Warder has sent its cancellation, and has not seen it back",
		s.Symbol, s.Credential, exit)
	if s.IsUnfinished && len(s.Orders) == 0 {
		what = fmt.Sprintf("Positions of %s may be open: closing has begun, and has not finished", s.Credential)
	}
	w.queue(detect.Finding{
		Kind: detect.LostStop, Identity: nameOf(s.Owner), Credential: s.Credential.String(), Symbol: s.Symbol, Time: now,
		Summary: fmt.Sprintf(`%s by %s. %s Check the account, and run "%s".`,
			what, now.UTC().Format(time.RFC3339), retry, remedy.Close(remedy.ScopeOf(s.Credential.String(), nameOf(s.Owner)).In(s.Symbol))),
	})
}

// SawStopLostInHalt implements [risk.Watcher].
func (w *Observer) SawStopLostInHalt(of credential.Handle, owner identity.Principal, symbol string, halted risk.Scope) {
	w.queue(detect.Finding{
		Kind: detect.LostStop, Identity: nameOf(owner), Credential: of.String(), Symbol: symbol, Time: w.clock(),
		Summary: fmt.Sprintf(`A position in %s of %s has lost its stop, and a halt refuses a new one. To let the bot place it, run "%s". `+
			`To close the position, run "%s".`,
			symbol, of, remedy.AllowExits(scopeOf(halted)), remedy.Close(remedy.ScopeOf(of.String(), nameOf(owner)).In(symbol))),
	})
}
