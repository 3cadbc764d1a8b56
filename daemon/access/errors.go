package access

import "errors"

// The reasons for which the pipeline refuses a request.
var (
	ErrUnauthenticated = errors.New("the request is not authenticated: present a client certificate of this cluster")
	ErrClientID        = errors.New("the client_id does not fit the credentials")
	ErrSocketOnly      = errors.New("this method is served on the node's local socket only")
	ErrNotOnSocket     = errors.New("this method is not served on the local socket")
	ErrTokenNeeded     = errors.New("workloads and devices need a token for this method: get one with TokenService.IssueToken")
	ErrTokenScope      = errors.New("the token's grants do not cover this action on this resource")
	ErrTokenNotAllowed = errors.New("no token covers this method: it needs a client certificate")
	ErrForeign         = errors.New("the resource and the caller are in different namespaces")
	ErrDenied          = errors.New("no policy permits this request")
	ErrRights          = errors.New("refused: this would give the identity rights that you do not have and may not grant")
	ErrOverOperators   = errors.New("refused: only operators may manage operators, and only identities of namespace system may manage identities of system")
	ErrFact            = errors.New("invalid request")

	ErrSealed   = errors.New("the node is sealed")
	ErrStale    = errors.New("this node may be out of date, because it has lost contact with the cluster's leader")
	ErrClock    = errors.New("this node's clock is wrong or not yet confirmed by a majority, so the node cannot check expiry times")
	ErrNotReady = errors.New("this node has not loaded the identities, policies and token keys, so it cannot authorize requests")
	ErrAudit    = errors.New("the audit log cannot be written, so this node refuses every request")
)

// Refusal is the error for a request that was refused, after the refusal was recorded.
type Refusal struct {
	Cause error
	// Policies are the ids of the policies that decided. It is empty unless the caller is an operator.
	Policies []string
	// UnknownCaller means that the caller was not identified. Such refusals share one audit record.
	UnknownCaller bool
}

func (r *Refusal) Error() string { return r.Cause.Error() }

// Unwrap returns the cause.
func (r *Refusal) Unwrap() error { return r.Cause }
