package risk

import (
	"errors"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/slicesx"
)

// refusalError is a refusal by a halt or a limit, with a short form for the audit log.
type refusalError struct {
	error
	summary string
}

func (e refusalError) Unwrap() error { return e.error }

// Summarize says in a few words which halt or limits led to a result of [Admitter.Reserve]. It returns "" if none did.
func Summarize(used Reservation, err error) string {
	if refusal, ok := errors.AsType[refusalError](err); ok {
		return refusal.summary
	}
	const flagged = "sent with the exchange's flag for exits"
	value, counts := used.Turnover()
	if used.NeedsExitFlag() && !counts {
		return strings.TrimSuffix(flagged+", "+used.summarizeLimits(), ", ")
	}
	if !counts {
		return used.summarizeLimits()
	}
	if used.NeedsExitFlag() { // the note is short
		return flagged + countsMarker + value.String()
	}
	return used.summarizeLimits() + countsMarker + value.String()
}

// Turnover returns the value of the request's entries, if a limit's turnover counts fills. The audit record needs it for a crash.
func (r Reservation) Turnover() (value money.Amount, counts bool) {
	if r.admission == nil || !r.admission.countsFills() {
		return value, false
	}
	for i := range r.admission.orders {
		if o := &r.admission.orders[i]; o.Effect == trade.Increases {
			value = value.Add(o.Notional)
		}
	}
	return value, true
}

func (r Reservation) summarizeLimits() string {
	if r.admission == nil || len(r.admission.limits) == 0 || r.admission.counts.Orders == 0 {
		return ""
	}
	names := slicesx.Map(r.admission.limits, func(l *Limit) string {
		return l.shortName() + map[bool]string{true: " (not enforced)"}[l.Observe]
	})
	if r.admission.rules.outage.IsSeparated() && !r.NeedsQuorum() {
		return "without quorum, within " + strings.Join(names, " and ")
	}
	if r.IsInDoubt() {
		return "sells coins in doubt, within " + strings.Join(names, " and ")
	}
	return "within " + strings.Join(names, " and ")
}

// shortName says whether the limit is the credential's or the identity's, for the audit log.
func (l *Limit) shortName() string {
	if l.Identity == (identity.Principal{}) {
		return "the credential's limit"
	}
	return "the identity's limit"
}
