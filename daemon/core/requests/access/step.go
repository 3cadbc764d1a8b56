package access

import (
	"context"
	"errors"

	"warder/api/verify"
)

// stepSuffix is added to an operation's name in the records of its steps.
const stepSuffix = "/step"

// RecordStep writes a further audit record for a granted request, for something that the node does on its behalf. The record has the
// step's resource, its upstream request, and its context. No policy decides about it.
func (g *Grant) RecordStep(ctx context.Context, step Target) (err error) {
	record := g.pipeline.newRecord(&Grant{operation: g.operation, request: g.request, caller: g.caller, target: step})
	if record.Method += stepSuffix; step.Context["outcome"] != nil {
		record.Method += outcomeSuffix
	}
	if record.Inputs, err = verify.Inputs(step.Facts()); err == nil {
		_, err = g.pipeline.Audit.Append(context.WithoutCancel(ctx), record)
	}
	if err != nil {
		return errors.Join(ErrAudit, err)
	}
	return nil
}

// Facts returns the target's context as the audit log stores it.
func (t Target) Facts() map[string]any { return asAudited(t.Context) }
