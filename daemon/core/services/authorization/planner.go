// SPDX-License-Identifier: Apache-2.0

package authorization

import (
	"fmt"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
)

// This file lets a planner, such as the job of a pull request, check a plan that only a deployer may apply. The node rehearses it as that
// deployer. Anybody may have written the plan, so the rehearsal opens no connection, and reads no secret's value.

var (
	errNoDeployer = problem.Public(problem.IllegalState, "no workload may apply the plan, so the node cannot rehearse it",
		problem.Hint("an operator must first run warder policy grant WORKLOAD deployer"))
	errSeveralDeployers = problem.Public(problem.IllegalState, "several workloads may apply the plan",
		problem.Hint(`narrow the permit for plan.check to one of them, as in resource == Identity::"shop/ci"`))
)

// deployerFor returns the caller as which the node rehearses a planner's plan. isPlanner is false for every other caller.
func (s planService) deployerFor(caller access.Caller) (deployer access.Caller, isPlanner bool, _ error) {
	policies := s.policies.Current()
	if caller.Principal.Kind != identity.Workload || mayDeploy(policies, caller.Identity) {
		return caller, false, nil
	}
	var deployers []registry.Identity
	for known := range s.identities.All() {
		if !mayCheckAs(policies, caller, known.Principal) {
			continue
		}
		isPlanner = true
		if mayDeploy(policies, known) {
			deployers = append(deployers, known)
		}
	}
	switch {
	case !isPlanner:
		return caller, false, nil
	case len(deployers) == 0:
		return caller, true, errNoDeployer
	case len(deployers) > 1:
		names := rpc.ConvertAll(deployers, func(known registry.Identity) string { return known.Principal.String() })
		return caller, true, fmt.Errorf("%w: %s", errSeveralDeployers, effect.NameSome(names))
	}
	deployer = caller
	deployer.Identity, deployer.SignIn.Issuer, deployer.SignIn.Subject = deployers[0], "", ""
	return deployer, true, nil
}

func mayCheckAs(policies *policy.Set, caller access.Caller, who identity.Principal) bool {
	if who.Kind != identity.Workload || who.Namespace != caller.Principal.Namespace {
		return false
	}
	resource := policy.Resource{Type: policy.Identity, Namespace: who.Namespace, Name: who.Name}
	return policies.Decide(caller.PolicyRequest(policy.PlanCheck, resource, nil)).Allow
}

// mayDeploy reports whether a workload may store a new policy in its namespace.
func mayDeploy(policies *policy.Set, known registry.Identity) bool {
	anyPolicy := policy.Resource{Type: policy.Policy, Namespace: known.Principal.Namespace, Name: identity.MustName("any")}
	asked := policy.Request{Principal: known.Principal, Groups: known.Groups, Action: policy.PolicyWrite, Resource: anyPolicy}
	return known.State == registry.Enabled && policies.CouldPermit(asked)
}
