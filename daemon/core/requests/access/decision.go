package access

import (
	"context"

	"warder/api/verify"
)

// Decision is a request that the policies permit, and that is not in the audit log yet. It gives no authority. It lets its holder run further
// checks that can take long, such as trading limits, and record their result with the decision. Call either Grant or Refuse, once.
type Decision struct{ grant *Grant }

// Decide is the first half of [Pipeline.Authorize]. It records a refusal, and returns the same errors. A Decision holds no concurrency slot.
func (p *Pipeline) Decide(ctx context.Context, operation *Operation, request *Request) (Decision, error) {
	grant := &Grant{pipeline: p, operation: operation, request: request, plan: request.Within}
	defer grant.Release()
	if err := p.decideInLane(ctx, grant); err != nil {
		return Decision{}, p.recordDecision(ctx, grant, err)
	}
	return Decision{grant}, nil
}

// Caller returns who sent the request.
func (d Decision) Caller() Caller { return d.grant.caller }

// Recheck is [Grant.Reauthorize] for a decision whose further checks have taken long.
func (d Decision) Recheck(ctx context.Context) error { return d.grant.Reauthorize(ctx) }

// Note adds a note to the audit record. [AuditAttributeKinds] must have the name.
func (d Decision) Note(name, text string) {
	target := &d.grant.target
	if target.Notes == nil {
		target.Notes = map[string]string{}
	}
	target.Notes[name] = EscapeNonASCII(text)
}

// NoteParts replaces the [Target.PartNotes] of a batch, because further checks have changed or refused some parts.
func (d Decision) NoteParts(notes []string) { d.grant.target.PartNotes = notes }

// RecordRefusedParts records that further checks have refused some parts of a granted batch. It does not wait for the disk. On a disk
// that is almost full, the refusal is only counted.
func (g *Grant) RecordRefusedParts(ctx context.Context, refused Target, limits string, cause error) error {
	refused.Resource, refused.Upstream = g.target.Resource, g.target.Upstream
	p, part := g.pipeline, &Grant{operation: g.operation, request: g.request, caller: g.caller, target: refused, limits: limits}
	if p.Audit.IsDiskAlmostFull() || p.Audit.UsesReserve() {
		counted := p.newRecord(&Grant{operation: g.operation, request: g.request})
		counted.Decision, counted.Reason = verify.Deny, p.Reason(cause)
		return p.Audit.CountRefusal(counted)
	}
	record := p.newRecord(part)
	inputs, err := verify.Inputs(part.auditAttributes())
	if err != nil {
		return err
	}
	record.Decision, record.Reason, record.Inputs = verify.Deny, p.Reason(cause), inputs
	return p.Audit.AppendAsync(context.WithoutCancel(ctx), record)
}

// Grant records that the request is allowed. limits says which trading limits have admitted it. The errors are those of [Pipeline.Authorize].
func (d Decision) Grant(ctx context.Context, limits string) (*Grant, error) {
	g := d.grant
	g.limits = limits
	if err := g.pipeline.recordDecision(ctx, g, g.pipeline.recheckNode(g, nil)); err != nil {
		return nil, err
	}
	g.running = true
	return g, nil
}

// Refuse records that a further check has refused the request. limits says which trading limit or halt decided, if any. Refuse returns a
// [Refusal], or an error that wraps [ErrAudit].
func (d Decision) Refuse(ctx context.Context, limits string, cause error) error {
	g, p := d.grant, d.grant.pipeline
	g.limits = limits
	if g.caller.kind == Registered {
		cause = p.attributeRefusal(g, cause)
	}
	return p.recordDecision(ctx, g, p.recheckNode(g, cause))
}
