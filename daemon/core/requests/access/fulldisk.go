package access

import (
	"warder/daemon/core/audit"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// ErrDiskFull means that the node cannot record a request, because the caller has used up its share of the audit log's reserve.
var ErrDiskFull = problem.Public(problem.AuditUnavailable, "the node's disk is full, and the space that it has set aside for such requests of this caller is used up",
	problem.Hint("ask an operator to free disk space"))

// chargeReserve reports whether a decision gets a record of its own, and returns its refusal. While only the audit log's reserve is left,
// refusals are only counted, and each permitted request uses its caller's share.
func (p *Pipeline) chargeReserve(g *Grant, record audit.Record, refused error) (hasRecord bool, _ error) {
	switch {
	case refused != nil && g.caller.Principal == (identity.Principal{}):
		return false, refused
	case !p.Audit.UsesReserve():
		return true, refused
	case refused != nil:
		return false, refused
	}
	share := audit.Share{Urgent: g.caller.Local()}
	if g.target.Upstream.Method != "" && !share.Urgent {
		share = audit.Share{Bot: record.Principal, Urgent: g.target.Priority != Routine}
	}
	if !p.Audit.Charge(share, record) {
		return false, ErrDiskFull
	}
	return true, nil
}
