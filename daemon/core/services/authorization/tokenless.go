package authorization

import (
	"iter"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
)

// This file refuses a new permit that its workloads could not use, because no permit gives them a token.

// checkTokens checks a policy that is stored by itself.
func (s policyService) checkTokens(write policy.Write) error {
	before := s.policies.Current()
	return before.After(write).CheckTokens(write.Document, before, subjectsOf(s.identities.All()))
}

// findTokenlessPermits checks the policies of a plan after its last step, because any step may give the token.
func (r *rehearsal) findTokenlessPermits(results []stepResult) error {
	identities := map[identity.Name][]registry.Identity{} // by namespace
	for i, request := range r.plan.requests {
		if _, isPolicy := request.(*warderv1.PutPolicyRequest); !isPolicy || results[i].problem != nil {
			continue
		}
		doc := policyWriteOf(resourceStoredBy(request), request).Document
		if _, isListed := identities[doc.Namespace]; !isListed {
			all, err := r.operatorsAndWorkloads(doc.Namespace)
			if err != nil {
				return err
			}
			identities[doc.Namespace] = all
		}
		results[i].problem = r.Policies.CheckTokens(doc, r.losses.original, subjectsOf(slices.Values(identities[doc.Namespace])))
	}
	return nil
}

func (r *rehearsal) operatorsAndWorkloads(namespace identity.Name) ([]registry.Identity, error) {
	operators, err := registry.ListTx(r.Tx, namespace, identity.Operator)
	if err != nil {
		return nil, err
	}
	workloads, err := registry.ListTx(r.Tx, namespace, identity.Workload)
	return append(operators, workloads...), err
}

func subjectsOf(identities iter.Seq[registry.Identity]) iter.Seq[policy.Subject] {
	return func(yield func(policy.Subject) bool) {
		for known := range identities {
			if !yield(policy.Subject{Principal: known.Principal, Groups: known.Groups}) {
				return
			}
		}
	}
}
