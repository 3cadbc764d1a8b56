package policy

import (
	"fmt"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// placeholderOperatorName stands for an operator that is not registered yet, when checking who could register one.
const placeholderOperatorName = "newcomer"

// adminCapabilities says which tasks at least one active operator can do: write every policy of [System], and manage the operators of
// [System]. An operator who can write the policies can regain every other right. Different operators may do the two tasks.
type adminCapabilities struct{ canWritePolicies, canManageOperators bool }

// PreventAdminLockout is a [registry.Guard]. It refuses a change to an operator of [System] that would leave the cluster
// without an administrator.
func (s *Store) PreventAdminLockout(tx *kv.Tx, p identity.Principal, change func() error) error {
	if p.Kind != identity.Operator {
		return change()
	}
	return s.preventAdminLockout(tx, p.Namespace, change)
}

// preventAdminLockout runs change, which changes a policy or an operator of the namespace, as part of tx. It returns
// [ErrLastAdministrator] if the cluster had an administrator before the change and would have none after it. The
// transaction commits only if nothing that it read has changed, so two administrators cannot remove each other at the same
// time. If the cluster already has no administrator, every change is allowed, because the change may repair the cluster.
func (s *Store) preventAdminLockout(tx *kv.Tx, namespace identity.Name, change func() error) error {
	if namespace.String() != System { // no other namespace binds an administrator
		return change()
	}
	// A sign-in depends on an issuer or a device that can disappear.
	// So sign-ins count as access only if no administrator has an ordinary certificate.
	proof, asCaller := "a valid certificate", withCertificate
	before, err := s.currentAdminCapabilities(tx, asCaller)
	if err == nil && !before.canWritePolicies {
		proof, asCaller = "a valid certificate or a recent sign-in", withCertificateOrSignIn
		before, err = s.currentAdminCapabilities(tx, asCaller)
	}
	if err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	after, err := s.currentAdminCapabilities(tx, asCaller)
	switch {
	case err != nil:
		return err
	case before.canWritePolicies && !after.canWritePolicies:
		return fmt.Errorf("%w: no active operator of %s with %s could write every policy of %s", ErrLastAdministrator, System, proof, System)
	case before.canManageOperators && !after.canManageOperators:
		return fmt.Errorf("%w: no active operator of %s with %s would remain able to register other operators and issue their certificates", ErrLastAdministrator, System, proof)
	}
	return nil
}

// withCertificate returns the operator as a caller if it has an unexpired ordinary certificate.
func withCertificate(operator registry.Identity) []Subject {
	if newest, ok := operator.NewestKey(); !ok || newest.Ends.Before(time.Now()) {
		return nil
	}
	return []Subject{{Principal: operator.Principal, Groups: operator.Groups}}
}

// maxRecentSignInAge is how long a sign-in counts as evidence that its operator can still sign in.
const maxRecentSignInAge = 30 * 24 * time.Hour

// withCertificateOrSignIn returns a Subject for each way in which the operator can authenticate.
// The ways are an ordinary certificate, and a repetition of the operator's last sign-in if that was recent.
func withCertificateOrSignIn(operator registry.Identity) []Subject {
	callers := withCertificate(operator)
	if last := operator.LastSignIn; last != nil && time.Since(last.Time) < maxRecentSignInAge && operator.Admits(*last) {
		callers = append(callers, Subject{Principal: operator.Principal, Groups: operator.Groups, SignIn: SignInAt(*last, last.Time)})
	}
	return callers
}

// currentAdminCapabilities returns the tasks that some operator of System may do. asCaller returns the ways in which an operator has access.
func (s *Store) currentAdminCapabilities(tx *kv.Tx, asCaller func(registry.Identity) []Subject) (tasks adminCapabilities, err error) {
	stored, err := readAll(tx, kv.K(keyPrefix, System))
	if err != nil {
		return tasks, err
	}
	operators, err := registry.ListTx(tx, systemNamespace, identity.Operator)
	if err != nil {
		return tasks, err
	}
	set := Compile(s.Current(), stored).Permanent()
	for _, operator := range operators {
		if operator.State != registry.Enabled {
			continue
		}
		for _, caller := range asCaller(operator) {
			tasks.canWritePolicies = tasks.canWritePolicies || set.canWriteAllPolicies(caller, operators, stored)
			tasks.canManageOperators = tasks.canManageOperators || set.canManageOperators(caller, operators)
		}
		if tasks.canWritePolicies && tasks.canManageOperators {
			break
		}
	}
	return tasks, nil
}

// canWriteAllPolicies reports whether the policies allow the operator to write each of the stored policies. It returns false if there are none.
func (s *Set) canWriteAllPolicies(operator Subject, operators []registry.Identity, stored []Stored) bool {
	for _, one := range stored {
		if !s.allows(operator, operators, PolicyWrite, Resource{Type: Policy, Namespace: one.Namespace, Name: one.ID}, nil) {
			return false
		}
	}
	return len(stored) > 0
}

// canManageOperators reports whether the policies allow the operator to register another operator, and to issue a certificate for it.
func (s *Set) canManageOperators(operator Subject, operators []registry.Identity) bool {
	newOperator := Resource{Type: Identity, Namespace: operator.Principal.Namespace, Name: identity.MustName(placeholderOperatorName)}
	for _, action := range []Action{IdentityCreate, IdentityUpdate, IdentitySetGroups, IdentityIssueCertificate} {
		if !s.allows(operator, operators, action, newOperator, map[string]any{"kind": identity.Operator.String()}) {
			return false
		}
	}
	return true
}

// allows reports whether the policies let the operator perform the action on the resource.
// If they demand approvals, enough of the other operators must be able to approve. For second factors, see [RequirementsToStore].
func (s *Set) allows(operator Subject, operators []registry.Identity, action Action, on Resource, context map[string]any) bool {
	decision := s.decideFor(operator, action, on, context)
	for _, demand := range decision.Requirements.Approvals {
		if s.countApprovers(demand, operators, operator.Principal) < demand.Count {
			return false
		}
	}
	return !decision.Denied()
}

func (s *Set) decideFor(operator Subject, action Action, on Resource, context map[string]any) Decision {
	return s.Decide(Request{Principal: operator.Principal, Groups: operator.Groups, SignIn: operator.SignIn, Action: action, Resource: on, Context: context})
}
