package access

import (
	"context"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/ratelimit"
	"warder/keystore/kv"
)

// CallerKind classifies callers by how they authenticate. The kinds are bits, because an operation can accept several.
type CallerKind uint8

// The kinds of callers.
const (
	// Registered callers are registered identities. Policies decide what they may do.
	Registered CallerKind = 1 << iota
	// Local callers are root and the daemon's user, over the node's Unix socket. Policies do not apply to them, because a sealed
	// node cannot read its policies.
	Local
	// Admitted callers have no certificate yet. Their request contains a proof, such as a single-use token or an issuer's token.
	Admitted
)

// Operation is something that callers can ask a node to do.
type Operation struct {
	Name    string // for the audit log, such as "warder.v1.KeyService/GetKey"
	Callers CallerKind
	// Product, if set, names the product with which the operation is turned off.
	Product string
	StaysOn bool // although its service belongs to a product that is off
	// Action is the action that policies permit or forbid. It is empty if no policy decides about the operation.
	Action policy.Action
	// ShownAs is what people see instead of the action of a plan, which has none.
	ShownAs policy.Action
	// Open operations are available to every registered identity, without a policy. They refuse tokens, because no grant can cover them.
	Open bool
	// NeedsToken means that workloads and devices must also present a token that covers the action.
	NeedsToken bool
	// InlineTokenFor, if set, lets a request ask for its own token. It is the type of the resource that the message names.
	InlineTokenFor policy.ResourceType
	// IssuesTokens marks the one operation whose rules also decide about inline tokens.
	IssuesTokens bool
	// ForWorkloads opens the operation to workloads although its action needs a special permit: see [policy.Action.NeedsWorkloadPermit].
	ForWorkloads bool
	// IsLongPoll means that the handler waits for a change, and reveals nothing that a recorded request has not returned before. Only its
	// refusals have audit records. It has no deadline, and its context ends when the node stops.
	IsLongPoll bool
	// WhileSealed means that a sealed node serves the operation too.
	WhileSealed bool
	// BeforeMigration means that a node serves the operation before it has migrated an older cluster, because operators need it to get
	// there, or to repair their access. WhileSealed includes that.
	BeforeMigration bool
	// WithWrongClock means that a node whose clock is wrong decides about the operation too. Its handler must call [Pipeline.CheckClock]
	// for every request that can wait.
	WithWrongClock bool
	Limit          ratelimit.Class
	// WithoutQuorum, if set, reports whether the node serves an authenticated caller although it may be out of date, and nobody may have
	// confirmed its clock. The last known identities and policies then decide.
	WithoutQuorum func(context.Context, Caller) bool
	// LimitByAddress applies the rate limit of the caller's address before authentication. Set it if authentication is expensive.
	LimitByAddress bool
	// EvidenceInMessage returns the token or proof in a request's message. Set this field if Callers == Admitted.
	EvidenceInMessage func(message any) Evidence
	// ThroughEndpoint means that an endpoint sends the proof in the message, with its own client certificate.
	ThroughEndpoint bool
	// Resolve finds the resource that a request acts on. It runs before authorization and changes nothing.
	Resolve func(ctx context.Context, caller Caller, message any) (Target, error)
	// Judge says what kind of change a request is. Every operation that writes has one. Its audit record then has the whole request.
	Judge Judge
	// JudgedFields is how many fields of an RPC's request the Judge knows, with those of nested messages. A node does not start if the
	// request has more, so a new field cannot pass as harmless before somebody has considered it.
	JudgedFields int
	// Asks lists what a request asks the policies besides Action, so that a review knows which permits it needs.
	Asks Asks
	// ControlsIdentity means that Resolve can set [Target.Control].
	ControlsIdentity bool
	// OmitsUnreadFacts means that the context has the resource's stored facts only while a policy reads them. An audit record may then
	// lack them, so a review uses today's.
	OmitsUnreadFacts bool
	// OnAsk, if set, learns of each action about which a handler, Resolve or Judge asks the policies for the caller.
	OnAsk func(policy.Action)
	// Approvals stores the requests for which policies demand approvals. If it is nil, such requests are denied.
	Approvals Approvals
	// Confirmations has the changes for which callers have shown a second factor. If it is nil, requests that need one are denied.
	Confirmations Confirmations
}

// HasRequiredFields reports whether the operation sets every field that the pipeline needs to authorize it.
func (o *Operation) HasRequiredFields() bool {
	needsAction := o.Callers&Registered != 0 && !o.Open
	return o.Name != "" && o.Callers != 0 && o.Limit != 0 && o.Resolve != nil &&
		needsAction == (o.Action != "") && (o.Callers == Admitted) == (o.EvidenceInMessage != nil)
}

// Lane returns the request's lane (its pool of concurrency slots). It runs before authentication; local means that the request uses the Unix socket.
func (o *Operation) Lane(local, linearizable bool) ratelimit.Lane {
	if local || o.Limit == ratelimit.Admin {
		return ratelimit.Reserved
	}
	switch o.Action {
	case policy.SystemStatus, policy.ClusterRead, policy.TokenRevoke, policy.CredentialDelete, policy.KeyDestroy:
		return ratelimit.Reserved // operators need these on an overloaded node: to see its state, and to revoke or destroy something
	case policy.KeySign:
		return ratelimit.Hardware
	}
	if o.Limit != ratelimit.Read || linearizable {
		return ratelimit.Cluster
	}
	return ratelimit.Local
}

// Target is the resource that a request is about, with the facts that the policies and the audit log get. A product supplies all of them
// through [Operation.Resolve].
type Target struct {
	Resource policy.Resource
	Context  map[string]any
	// Action, if set, replaces the operation's action for this request.
	Action policy.Action
	// Approves means that the action stands for the right to approve. See [policy.Request].
	Approves bool
	// Parts, if set, are the contexts of the parts of a request, such as the orders of a batch. Policies must then permit each part, and do not
	// see Context. The audit log gets Context, or the context of the part that was refused.
	Parts []map[string]any
	// PartNotes describe each part of a batch to those who read the audit log. Policies do not see them.
	PartNotes []string
	// Notes are further texts for the audit log, by the names that [AuditAttributeKinds] lists. Policies do not see them.
	Notes map[string]string
	// Approval, if set, names the request for approval that the audit record is about.
	Approval *ApprovalNotes
	// Object is what Resolve parsed or read. The handler uses it instead of reading again, so that it acts on exactly what was
	// authorized.
	Object any
	// Shown, if set, replaces the request's message for approvers and the audit log. It lacks the fields that the handler ignores.
	Shown any
	// Control is set if the request would let its caller act as another identity.
	Control *IdentityControl
	// AlsoControls are like Control, for further identities. They count only if Control is set.
	AlsoControls []IdentityControl
	// Also, if set, is a second action that the policies must permit.
	Also      *Permission
	AlsoParts []map[string]any // like Parts, for Also
	// InPlaceOf has the permissions that an owner's role replaces. They need no permit, but their forbids bind the request.
	InPlaceOf []Permission
	// Avoided is what an owner must meet, because her grantee will not have to.
	Avoided policy.Requirements
	// Wanted, if set, returns the permissions that a request for a token asks for. The watcher learns of them if the token is refused.
	Wanted func() []Permission
	// Renewal means that the caller renews its own certificate. The operation is open, but policies can restrict a device's renewal.
	Renewal bool
	// Check, if set, can refuse a request that the policies permit, or that needs no policy. It changes nothing.
	Check func(Caller) error
	// Read is set if the response has stored data. It then supplies Context and Notes.
	Read Read
	// Try, if set, makes the change in a view that discards it. After its error, nobody is asked for an approval.
	Try func(context.Context, *kv.Tx) error
	// MayKnowError, if set, reports whether Resolve's error may be shown to a caller without read permission on the resource.
	MayKnowError func(Caller) bool
	// Priority says whether the node still serves the request when its disk fills up.
	Priority Priority
	// Upstream is set if the node sends or signs a request to another service for the caller.
	Upstream Upstream
}

// Priority ranks requests for a disk that is almost full, or full.
type Priority uint8

// The priorities.
const (
	Routine Priority = iota
	// Important requests with an [Upstream] have a share of the audit log's reserve that the caller's routine requests cannot use up.
	Important
	// Urgent requests stop something, or limit a loss. They are important, and the node never throttles them.
	Urgent
)

// Upstream describes an HTTP request to another service in the audit log. Path is a result of [PathForAudit].
type Upstream struct{ Method, Path string }

// Read is the part of a request that returns stored data. The pipeline calls Facts, asks the policies, and calls Load, all with one
// snapshot of the store. The handler gets what Load has kept only after the decision is in the audit log.
type Read interface {
	// Facts returns what policies must know about the stored data. Its error refuses the request, like that of [Operation.Resolve].
	Facts(tx *kv.Tx) (Facts, error)
	// Load decrypts the data, and keeps it or its error for the handler. It returns the notes that tell the audit log what was read.
	Load(tx *kv.Tx) (notes map[string]string)
	// Abandon is called instead of Load if Facts or the policies refuse the request. After a later refusal, only its context ends.
	Abandon()
}

// Facts are what policies see of a stored resource.
type Facts struct {
	Context map[string]any
	// IsRestricted means that the permits for ordinary resources of this type do not count. An exchange's key is restricted.
	IsRestricted bool
}

// Permission is an action on a resource.
type Permission struct {
	Action   policy.Action
	Resource policy.Resource
	Context  map[string]any
}

// IdentityControl describes a request that would let its caller act as another identity, and so use its rights. Such requests create an
// identity, set its groups, enable it or issue a certificate for it.
type IdentityControl struct {
	Identity   identity.Principal // the identity that the caller could act as
	Groups     []identity.Name    // the groups that the request sets
	SetsGroups bool               // false if the identity keeps its groups
	// AddsSignIn means that the request gives the identity a new way to sign in, for example by adding an issuer.
	AddsSignIn bool
}
