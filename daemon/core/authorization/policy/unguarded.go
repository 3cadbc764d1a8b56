package policy

import (
	"context"
	"fmt"
	"slices"

	"github.com/cedar-policy/cedar-go"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvwrite"
	"warder/internal/protection"
	"warder/keystore/kv"
)

// ErrUnguarded means that a policy promises that nobody reads a secret alone, while one person could delete that policy.
var ErrUnguarded = problem.Public(problem.InvalidArgument, "the policy demands approvals for secrets, but one person could delete it",
	problem.Hint(`first run warder policy protect --approvals NUMBER, or let the policy demand approvals for Action::"policy.write" too`))

// CheckGuarded returns [ErrUnguarded] for a write that begins to demand approvals of all operators for reading a secret, while one of them
// could change that policy without approvals. A stored policy with such a demand stays, and can be edited.
func (s *Store) CheckGuarded(ctx context.Context, writes []Write) error {
	before := s.Current()
	for i, w := range writes {
		if w.Deletes || before.documents[documentKey{w.Namespace, w.ID}].guardsSecrets() {
			continue
		}
		if compiled, _ := compileDocument(w.Document); !compiled.guardsSecrets() { // Write refuses an invalid one
			continue
		}
		operators, err := kvwrite.View(ctx, s.db, func(tx *kv.Tx) ([]registry.Identity, error) {
			return registry.ListTx(tx, w.Namespace, identity.Operator)
		})
		if err != nil {
			return err
		}
		after := before.After(writes...)
		for _, operator := range operators {
			if after.writesAlone(operator, Resource{Type: Policy, Namespace: w.Namespace, Name: w.ID}) {
				return w.failed(fmt.Errorf("%w: %s needs no approval for %s", ErrUnguarded, operator.Principal, PolicyWrite), i)
			}
		}
	}
	return nil
}

func (s *Set) writesAlone(operator registry.Identity, on Resource) bool {
	decision := s.decideFor(Subject{Principal: operator.Principal, Groups: operator.Groups}, PolicyWrite, on, nil)
	return operator.State == registry.Enabled && !decision.Denied() && len(decision.Requirements.Approvals) == 0
}

// guardsSecrets reports whether a statement demands approvals of all operators for an action that reveals. d may be nil.
func (d *compiledDocument) guardsSecrets() bool {
	return d != nil && slices.ContainsFunc(d.statements, func(s statement) bool {
		return len(s.requirements.Approvals) > 0 && s.bindsAllOperators() && s.coversRevealing()
	})
}

func (s statement) bindsAllOperators() bool {
	anyOperator := Subject{Principal: identity.Principal{Kind: identity.Operator}}
	return s.scope.entity.IsZero() && !s.mentions.principal && s.coversPrincipal(anyOperator)
}

func (s statement) coversRevealing() bool {
	tree := s.tree()
	if protection.Mentions(tree, DestroysAttribute) && !protection.Mentions(tree, revealsAttribute) {
		return false
	}
	only := scopeType(tree.Resource)
	for action, spec := range actionSpecs() {
		fitsResource := only == "" || slices.Contains(spec.Resources, only)
		if spec.Reveals && fitsResource && s.coversAction(cedar.NewEntityUID("Action", cedar.String(action))) {
			return true
		}
	}
	return false
}
