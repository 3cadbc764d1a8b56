package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/keystore/kv"
)

// Judge says what a request would do. It runs after [Operation.Resolve] and before the policies, and reads stored state only through tx. It
// must not fail because an object is missing or a request is invalid: the handler says that. On a sealed node, tx is nil.
type Judge func(ctx context.Context, tx *kv.Tx, change *Change) error

// Change is a request that writes, with what its [Judge] has found.
type Change struct {
	Caller  Caller
	Target  Target
	Message any

	Effects effect.List
	// Replaced has a digest of each stored thing that the request replaces: see [Change.Replaces].
	Replaced []string
	// Needs are further actions that the effects need, like [Target.Also].
	Needs []Permission
	// ApproverNeeds are rights that each approver must have, because the request lends them to a workload.
	ApproverNeeds []Right
	// Requires is what the request needs whatever the policies say, and RequiresBecause explains a missing second factor.
	Requires        policy.Requirements
	RequiresBecause string
	// Silences are the receivers in the target's namespace whose present address may get no further message.
	Silences []identity.Name
	// IsDryRun means that the request itself asks to change nothing. So it needs no approvals, and no factor of its own.
	IsDryRun bool
	// CutsOff has the identities that may be unable to sign in afterwards.
	CutsOff []identity.Principal
	// EndsSignIn reports whether the request ends the sessions that those identities have begun in some way. It is nil if all go on.
	EndsSignIn func(identity.SignInSource) bool
	// SamePerson has the further identities of the person whom the request disables or revokes.
	SamePerson []identity.Principal
	// IsRestricted means that the resource is restricted, or becomes so: see [Facts].
	IsRestricted bool
	// IsPlan means that the request has steps, which must not loosen more than Effects say. They need not meet Waives.
	IsPlan bool
	Waives policy.Requirements

	grant *Grant
}

// Right is an action on a resource, whatever the context.
type Right struct {
	Action   policy.Action
	Resource policy.Resource
}

// Add adds effects. Those without a subject are about the target's resource. Their texts may quote what is stored, so the caller
// gets them only if it may read the resource.
func (c *Change) Add(effects ...effect.Effect) {
	c.AddQuoting(c.grant.operation.Action.Reader(), effects...)
}

// AddQuoting is [Change.Add] for texts that quote what another action reads, or nothing stored if reader is empty.
func (c *Change) AddQuoting(reader policy.Action, effects ...effect.Effect) {
	for _, e := range effects {
		if !c.grant.mayRead(reader) {
			e.HiddenWithout = string(reader)
		}
		e.Subject = cmp.Or(e.Subject, DescribeResource(c.Target.Resource))
		e.Namespace = cmp.Or(e.Namespace, c.Target.Resource.Namespace)
		c.Effects = append(c.Effects, e)
	}
}

// Replaces notes the stored settings that the request overwrites or deletes. An approval or a factor covers the request only while they stay
// the same. They must have no secret, and nothing that changes by use or with time.
func (c *Change) Replaces(settings ...any) {
	text, _ := json.Marshal(settings) // they were stored as JSON
	c.Replaced = append(c.Replaced, fmt.Sprintf("%s %x", DescribeResource(c.Target.Resource), sha256.Sum256(text)))
}

// Replacing returns a [Judge] that calls [Change.Replaces] with what read returns about the request's resource, and then another judge.
func Replacing[Settings any](read func(tx *kv.Tx, namespace, name identity.Name) (Settings, error), judge Judge) Judge {
	return func(ctx context.Context, tx *kv.Tx, change *Change) error {
		stored, _ := read(tx, change.Target.Resource.Namespace, change.Target.Resource.Name) // it may be missing or damaged
		change.Replaces(stored)
		return judge(ctx, tx, change)
	}
}

// DescribeResource names a resource for people, such as "credential trading/main".
func DescribeResource(r policy.Resource) string {
	if r.Type == policy.Cluster {
		return "the cluster"
	}
	return strings.TrimSuffix(fmt.Sprintf("%s %s/%s", ResourceTypeName(r.Type), r.Namespace, r.Name), "/")
}

// Neutral is the [Judge] of a change that neither loosens nor interrupts.
func Neutral(context.Context, *kv.Tx, *Change) error { return nil }

// Always returns the [Judge] of a change whose effects are always the same. They are the request's purpose, so they count as typed.
func Always(effects ...effect.Effect) Judge {
	return func(_ context.Context, _ *kv.Tx, change *Change) error {
		for _, e := range effects {
			change.AddQuoting("", e.AsTyped())
		}
		return nil
	}
}

// Loosens returns the [Judge] of a change that always loosens.
func Loosens(text string) Judge { return Always(effect.Loosens("%s", text)) }

// Interrupts returns the [Judge] of a change that always interrupts.
func Interrupts(text string) Judge { return Always(effect.Interrupts("%s", text)) }

// Destroys returns the [Judge] of a change that always destroys something for good. Its action needs [policy.ActionSpec.MayDestroy].
func Destroys(text string) Judge { return Always(effect.Interrupts("%s", text).Destroy()) }

// Both returns a [Judge] that calls two others.
func Both(first, second Judge) Judge {
	return func(ctx context.Context, tx *kv.Tx, change *Change) error {
		if err := first(ctx, tx, change); err != nil {
			return err
		}
		return second(ctx, tx, change)
	}
}

// judgeIn judges a request against the state that a transaction sees. Without a Judge, an operation loosens if its action may.
func (g *Grant) judgeIn(ctx context.Context, tx *kv.Tx) (*Change, error) {
	o, change := g.operation, &Change{Caller: g.Caller(), Target: g.target, Message: g.request.Message, grant: g}
	if o.Judge != nil {
		return change, Both(o.Judge, noteRevocations)(ctx, tx, change)
	}
	if o.Action.MayLoosen() {
		change.AddQuoting("", effect.Loosens("uses the action %s", o.Action))
	}
	return change, nil
}

// noteRevocations ends the approvals of a request that controls an identity when that identity is revoked or disabled.
// It notes nothing for an identity that never was. Nodes of the last release compute the same hash.
func noteRevocations(_ context.Context, tx *kv.Tx, change *Change) error {
	if change.Target.Control == nil {
		return nil
	}
	if known, _ := registry.GetTx(tx, change.Target.Control.Identity); known.Epoch > 1 { // the handler returns the error
		change.Replaces(known.Epoch)
	}
	return nil
}

// isChange reports whether requests of the operation are judged.
func (o *Operation) isChange() bool { return o.Judge != nil || o.Action.MayLoosen() }

// judge finds the effects of a request. It reads nothing for a caller who may not make such a change in any case.
func (p *Pipeline) judge(ctx context.Context, g *Grant) (err error) {
	o := g.operation
	if !o.isChange() || p.deniesAnyChange(g) {
		return nil
	}
	judgeIn := func(tx *kv.Tx) (err error) {
		g.change, err = g.judgeIn(ctx, tx)
		return err
	}
	if o.WhileSealed {
		return judgeIn(nil)
	}
	if g.rehearsal != nil {
		return judgeIn(g.rehearsal.Tx)
	}
	// On a node that lags, the change could look milder than it is, and would then conflict. A new credential is not worth the wait.
	if o.Action.MayLoosen() && o.Action != policy.CredentialWrite && !g.caller.Local() {
		if err := p.Barrier(ctx); err != nil {
			return err
		}
	}
	if err := p.DB.View(ctx, judgeIn); err != nil && !g.caller.Local() { // a damaged record must not prevent root's repair
		return err
	}
	return nil
}

func (p *Pipeline) deniesAnyChange(g *Grant) bool {
	if g.caller.kind != Registered || g.operation.Open {
		return false
	}
	asked := g.caller.PolicyRequest(g.operation.Action, g.target.Resource, g.target.Context)
	return checkScope(g.policySet(), &g.caller, g.operation.Action, g.target.Resource) != nil || deniesEither(g.policySet(), asked)
}

// deniesEither reports whether policies deny a request whatever its effects are.
func deniesEither(policies *policy.Set, asked policy.Request) bool {
	denies := func(loosens, destroys bool) bool {
		asked.Loosens, asked.Destroys = &loosens, &destroys
		return policies.Decide(asked).Denied()
	}
	return denies(false, false) && denies(true, false) && (!asked.Action.Spec().MayDestroy || denies(false, true) && denies(true, true))
}

// loosens reports whether the node has judged that the request loosens.
func (g *Grant) loosens() bool { return g.Effects().Loosens() }

// policyRequest asks about the request's own action, or about a further one that it needs.
func (g *Grant) policyRequest(needed Permission) policy.Request {
	asked := g.caller.PolicyRequest(needed.Action, needed.Resource, needed.Context)
	asked.Approves = g.target.Approves
	if g.stored != nil && needed.Resource == g.target.Resource {
		asked.IsAboutKey, asked.IsLookedUp = g.stored.IsRestricted, true
	}
	if g.change != nil && needed.Resource == g.target.Resource {
		asked.IsAboutKey = g.change.IsRestricted
	}
	if g.change != nil && (needed.Action == g.operation.Action || needed.Action.MayLoosen()) {
		asked.Loosens, asked.Destroys = new(g.loosens()), new(g.Effects().Destroys())
	}
	return asked
}

// Effects returns what the request does. It is empty for a request that only reads.
func (g *Grant) Effects() effect.List {
	if g.change == nil {
		return nil
	}
	return g.change.Effects
}

// HasJudge reports whether the effects describe the request. Otherwise, they only name its action.
func (g *Grant) HasJudge() bool { return g.operation.Judge != nil }

// Rejudge judges the request again in the transaction that makes the change. It returns [kv.ErrConflict] if the change now loosens in
// another way than was authorized, replaces something else than was approved, or needs another action. Package rpc calls it in each
// transaction of a handler.
func (g *Grant) Rejudge(ctx context.Context, tx *kv.Tx) error {
	if g.change == nil || g.caller.Local() {
		return nil
	}
	if g.change.IsPlan { // its steps have grants of their own
		return nil
	}
	now, err := g.judgeIn(ctx, tx)
	if err != nil {
		return err
	}
	if now.IsRestricted && !g.change.IsRestricted { // another resource has taken the name
		return kv.ErrConflict
	}
	isNewNeed := func(n Permission) bool {
		return !slices.ContainsFunc(g.change.Needs, func(was Permission) bool { return was.Action == n.Action && was.Resource == n.Resource })
	}
	if g.isExceededBy(now) || slices.ContainsFunc(now.Needs, isNewNeed) {
		return kv.ErrConflict
	}
	return nil
}

// isExceededBy reports whether a later judgement has found more than the grant covers.
func (g *Grant) isExceededBy(now *Change) bool {
	isNewEffect := func(e effect.Effect) bool {
		return !slices.ContainsFunc(g.change.Effects, func(was effect.Effect) bool { return was.String() == e.String() })
	}
	isOther := func(digest string) bool { return !slices.Contains(g.change.Replaced, digest) }
	required := cmp.Or(g.plan, g).required
	wasShown := required.FactorForEachChange || len(required.Approvals) > 0
	return slices.ContainsFunc(now.Effects.Loosening(), isNewEffect) || wasShown && slices.ContainsFunc(now.Replaced, isOther) ||
		now.Effects.Destroys() && !g.change.Effects.Destroys()
}

// News returns the change that receivers should learn of, or nil. The steps of a plan have none, because the plan has all their effects.
func (g *Grant) News() *Change {
	if g.change == nil || g.plan != nil || !g.loosens() {
		return nil
	}
	return g.change
}

// ErrNoDryRun means that a method neither changes nor reveals anything that a policy decides about.
var ErrNoDryRun = problem.Public(problem.InvalidArgument, "this method has no dry run")

// Verdict is the result of a dry run.
type Verdict struct {
	Resource policy.Resource
	Effects  effect.List
	Required policy.Requirements
	// Change identifies the request for [Confirmations], if it needs a factor of its own.
	Change string
}

// DryRun judges and authorizes a valid request of an authenticated caller. It changes nothing, and writes no audit record. It returns the
// second factor and the approvals that the request needs, instead of demanding them.
func (p *Pipeline) DryRun(ctx context.Context, operation *Operation, caller Caller, request *Request) (Verdict, error) {
	switch {
	case !operation.isChange() && !operation.Action.Reveals(), operation.Open:
		return Verdict{}, ErrNoDryRun
	case operation.Callers&caller.kind == 0 && caller.Local():
		return Verdict{}, ErrNotOnSocket
	case operation.Callers&caller.kind == 0:
		return Verdict{}, ErrSocketOnly
	}
	g := &Grant{pipeline: p, operation: operation, request: request, caller: caller, isDryRun: true}
	if err := p.resolveAndAuthorize(ctx, g); err != nil {
		return Verdict{}, err
	}
	verdict := Verdict{Resource: g.target.Resource, Effects: g.Effects(), Required: g.required}
	if g.required.FactorForEachChange && operation.Confirmations != nil {
		verdict.Change = operation.Confirmations.IdentifyChange(g.approvalRequest())
	}
	return verdict, nil
}

// DryRunAs is [Pipeline.DryRun] for any request of a registered identity that has not sent it.
func (p *Pipeline) DryRunAs(ctx context.Context, operation *Operation, caller Caller, request *Request) (Verdict, error) {
	if operation.Callers&Registered == 0 {
		return Verdict{}, ErrNoDryRun
	}
	if operation.Open { // it is about the caller's own session, which does not exist
		return Verdict{}, nil
	}
	caller.kind, caller.authenticated = Registered, p.Clock()
	caller.SignIn.Time = caller.authenticated
	g := &Grant{pipeline: p, operation: operation, request: request, caller: caller, isDryRun: true}
	if err := p.resolveAndAuthorize(ctx, g); err != nil {
		return Verdict{}, err
	}
	if !g.required.IsZero() || g.required.FactorForEachChange {
		return Verdict{}, fmt.Errorf("%w without an approval or a second factor", ErrDenied)
	}
	return Verdict{Resource: g.target.Resource}, nil
}
