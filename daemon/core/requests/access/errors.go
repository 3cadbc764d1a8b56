package access

import (
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// The reasons for which the pipeline refuses a request.
var (
	ErrUnauthenticated = problem.Public(problem.Unauthenticated, "the request is not authenticated: present a client certificate of this cluster")
	ErrClientID        = problem.Public(problem.Unauthenticated, "the client_id does not fit the credentials")
	ErrSocketOnly      = problem.Public(problem.Unauthenticated, "this method is served on the node's local socket only",
		problem.Hint("run the command on the node's machine, as root or the daemon's user, with --socket"))
	ErrNotOnSocket = problem.Public(problem.Unauthenticated, "this method is not served on the local socket",
		problem.Hint("send the request to the node's API address, with a client certificate"))
	ErrTokenNeeded     = problem.Public(problem.TokenScope, "workloads and devices need a token for this method: get one with TokenService.IssueToken")
	ErrTokenScope      = problem.Public(problem.TokenScope, "the token's grants do not cover this action on this resource")
	ErrTokenNotAllowed = problem.Public(problem.TokenScope, "no token covers this method: it needs a client certificate",
		problem.Hint("send the request without the token, with the certificate alone"))
	ErrForeign = problem.Public(problem.NamespaceForeign, "the resource and the caller are in different namespaces",
		problem.Hint("use a resource of your own namespace; an operator of system can share a secret with warder secret allow"))
	ErrDenied        = problem.Public(problem.PermissionDenied, "no policy permits this request")
	ErrRights        = problem.Public(problem.RightsNotHeld, "refused: this would give the identity rights that you do not have and may not grant")
	ErrOverOperators = problem.Public(problem.RightsNotHeld, "refused: only operators may manage operators, and only identities of namespace system may manage identities of system")
	ErrFact          = problem.Public(problem.InvalidArgument, "invalid request")

	ErrSealed   = problem.Public(problem.Sealed, "the node is sealed")
	ErrStale    = problem.Public(problem.Stale, "this node may be out of date, because it has lost contact with the cluster's leader")
	ErrClock    = problem.Public(problem.Stale, "this node's clock is wrong or not yet confirmed by a majority, so the node serves only the reads, cancellations and exits of bots")
	ErrNotReady = problem.Public(problem.Stale, "this node has not loaded the identities, policies and token keys, so it cannot authorize requests")
	// ErrNotMigrated is of the kind Stale, so that clients try another node.
	ErrNotMigrated = problem.Public(problem.Stale,
		"this node waits to migrate the data of an older cluster, and serves only what the upgrade needs",
		problem.Hint("warder status says what the migration waits for"))
	ErrAudit = problem.Private(problem.AuditUnavailable, "the audit log cannot be written, so this node refuses every request")
)

// Refusal is the error for a request that was refused, after the refusal was recorded.
type Refusal struct {
	Cause error
	// Policies are the ids of the policies that decided. It is empty unless the caller is an operator.
	Policies []string
	// UnknownCaller means that the caller was not identified. Such refusals share one audit record.
	UnknownCaller bool
	// Caller is zero for an unknown caller.
	Caller identity.Principal
}

func (r *Refusal) Error() string { return r.Cause.Error() }

// Unwrap returns the cause.
func (r *Refusal) Unwrap() error { return r.Cause }
