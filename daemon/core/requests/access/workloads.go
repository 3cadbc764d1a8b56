package access

import (
	"fmt"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// checkWorkload refuses what no policy and no approval can let a workload do. Package policy has the other rules for workloads.
func (g *Grant) checkWorkload() error {
	switch {
	case !g.operation.Action.NeedsWorkloadPermit(g.caller.Principal.Kind):
	case !g.operation.ForWorkloads:
		return fmt.Errorf("%w: only operators may call this method", ErrDenied)
	case g.change != nil && len(g.change.Silences) > 0:
		return fmt.Errorf("%w: only operators may change the credential of a receiver", ErrDenied)
	}
	return nil
}

// workloadDenial returns the error for a request that the policies deny. A workload may have a permit that seems to cover the action, and
// does not.
func workloadDenial(policies *policy.Set, asked policy.Request) error {
	if !asked.Action.NeedsWorkloadPermit(asked.Principal.Kind) {
		return ErrDenied
	}
	if asked.Context["kind"] == identity.Operator.String() {
		return fmt.Errorf("%w: a workload never changes an operator, so an administrator must do that", ErrDenied)
	}
	if policies.CouldPermit(asked) { // a condition or a forbid is the cause
		return ErrDenied
	}
	since := "0.4.0"
	if asked.Action == policy.CredentialDelete {
		since = "0.9.0"
	}
	return fmt.Errorf("%w: a workload needs a permit that names Workload and the action, stored by release %s or later; "+
		"it never applies to %s or to another namespace", ErrDenied, since, policy.System)
}
