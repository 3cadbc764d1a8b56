package trading

import (
	"context"
	"fmt"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/remedy"
)

// resetPeak makes the present result of a scope's credential its peak.
func (s riskService) resetPeak(ctx context.Context, scope risk.Scope) error {
	of := credential.Handle{Namespace: scope.Namespace, Name: scope.Credential}
	if scope.Credential.IsZero() || scope != (risk.Scope{Namespace: of.Namespace, Credential: of.Name}) {
		return fmt.Errorf("%w: a peak belongs to one credential, so --reset-peak needs --credential with its full name, and no symbol, exchange or identity", rpc.ErrField)
	}
	if _, err := profileOf(ctx, s.credentials, of); err != nil {
		return err
	}
	return s.controls.Accounts.Ledger().ResetPeak(ctx, of)
}

// drawdownWarnings names the credentials of a resumed scope whose entries the drawdown still stops.
func (s riskService) drawdownWarnings(ctx context.Context, scope risk.Scope) (warnings []string) {
	scope.Identity = identity.Principal{} // the drawdown stops every identity
	for _, d := range s.controls.Reports.Drawdowns() {
		own := s.selectors.WithBroker(ctx, risk.Scope{Namespace: d.Credential.Namespace, Credential: d.Credential.Name})
		if !d.Now.Less(d.Max) && scope.Overlaps(own) && rpc.Sees(ctx, d.Credential.Namespace) {
			warnings = append(warnings, fmt.Sprintf("the drawdown of %s is %s, and still at its limit of %s, so entries stay refused and Warder halts it again; "+
				"to count from the present result, run: %s", d.Credential, d.Now, d.Max, remedy.ResetPeak(d.Credential.String())))
		}
	}
	return warnings
}

// highestDrawdownRatio is a metric. No label may have a credential's name, so it shows the one that is nearest to its limit.
func (t *Trading) highestDrawdownRatio() (highest float64) {
	for _, d := range t.Risk.Reports.Drawdowns() {
		highest = max(highest, d.Now.Float64()/d.Max.Float64())
	}
	return highest
}
