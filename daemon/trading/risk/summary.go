package risk

import (
	"errors"
	"strings"

	"warder/daemon/core/identity"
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

// Summarize says in a few words which halt or limits led to a result of [Controls.Reserve]. It returns "" if none did.
func Summarize(used Reservation, err error) string {
	if refusal, ok := errors.AsType[refusalError](err); ok {
		return refusal.summary
	}
	const flagged = "sent with the exchange's flag for exits"
	if used.NeedsExitFlag() && !used.countsFills() {
		return strings.TrimSuffix(flagged+", "+used.summarizeLimits(), ", ")
	}
	if used.admission == nil || !used.countsFills() {
		return used.summarizeLimits()
	}
	var value money.Amount
	for i := range used.orders {
		if o := &used.orders[i]; o.Effect == trade.Increases {
			value = value.Add(o.Notional)
		}
	}
	if used.NeedsExitFlag() { // the note is short, and after a crash the node needs the value of a batch's entries
		return flagged + countsMarker + value.String()
	}
	return used.summarizeLimits() + countsMarker + value.String()
}

func (r Reservation) summarizeLimits() string {
	if r.admission == nil || len(r.limits) == 0 || r.counts.Orders == 0 {
		return ""
	}
	names := slicesx.Map(r.limits, func(l *Limit) string { return l.shortName() + map[bool]string{true: " (not enforced)"}[l.Observe] })
	if r.cfg.Outage.IsSeparated() && !r.NeedsQuorum() {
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
