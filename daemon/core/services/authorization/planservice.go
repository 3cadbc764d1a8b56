package authorization

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// maxPlan is the largest request with a plan, in bytes.
const maxPlan = 2 << 20

type planService struct{ policyService }

// NewPlanService returns warder.v1.PlanService.
func NewPlanService(policies *policy.Store, identities *registry.Registry, reviewer ReviewerFunc, held HeldSecretsFunc) *rpc.Service {
	s := planService{policyService{policies, identities, reviewer, held}}
	// No policy decides about a plan as a whole. Its judge authorizes each step by the step's own row.
	row := access.Operation{Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: planTarget, Judge: s.judgePlan}
	reads := []policy.Action{policy.PolicyRead, policy.IdentityRead, policy.IssuerRead, policy.LimitRead, "device.read", "signer.read"}
	reads = append(reads, policy.CredentialRead)
	row.Asks = access.Asks{access.MayNeedElsewhere: reads}
	check := row // its steps leave no records of their own
	check.Asks = access.Asks{access.MayNeedElsewhere: append([]policy.Action{
		policy.PolicyWrite, policy.IdentityCreate, policy.IdentityUpdate, policy.IdentitySetGroups, policy.IssuerAdd, policy.IssuerRemove,
		policy.LimitWrite, "device.configure", "signer.write", "rotation.configure", "database.write", policy.CredentialRotate,
		"database-role.write", policy.CredentialWrite, policy.PlanCheck,
	}, reads...)}
	return rpc.NewService[warderv1connect.PlanServiceHandler](warderv1connect.RegisterPlanServiceHandler, s, rpc.Rows{
		"CheckPlan": check, "ApplyPlan": row,
	}).WithLargeRequests(maxPlan, "CheckPlan", "ApplyPlan")
}

// plan is the object of a request to PlanService.
type plan struct {
	requests   []proto.Message
	namespaces []identity.Name
	isDryRun   bool
	isPlanners bool                // see [planService.deployerFor]
	isOfJob    bool                // a workload applies or checks it
	deployer   *warderv1.Principal // nil unless isPlanners
	results    []stepResult        // from the rehearsal
}

// planTarget resolves a plan to the namespace of its steps, or to that of its caller if they have several.
func planTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	p := &plan{}
	for i, step := range message.(interface{ GetSteps() []*warderv1.PlanStep }).GetSteps() {
		m := step.ProtoReflect()
		request := m.Get(m.WhichOneof(m.Descriptor().Oneofs().Get(0))).Message().Interface()
		namespace, err := identity.ParseName(namespaceOf(request))
		if len(step.GetCreateIdentity().GetCsr()) > 0 {
			err = fmt.Errorf("%w: a plan issues no certificate, so csr must be empty", rpc.ErrField)
		}
		if err != nil {
			return access.Target{}, stepError{err, i}
		}
		p.requests = append(p.requests, request)
		p.namespaces = slicesx.AppendNew(p.namespaces, namespace)
	}
	target := access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: caller.Principal.Namespace}, Object: p}
	if len(p.namespaces) == 1 {
		target.Resource.Namespace = p.namespaces[0]
	}
	_, p.isDryRun = message.(*warderv1.CheckPlanRequest)
	if p.isDryRun {
		target.Shown = &warderv1.CheckPlanRequest{} // the audit log need not have what is not done
	}
	return target, nil
}

// namespaceOf returns the namespace that a step changes.
func namespaceOf(request proto.Message) string {
	switch request := request.(type) {
	case interface{ GetNamespace() string }:
		return request.GetNamespace()
	case *warderv1.SetLimitRequest:
		return request.GetLimit().GetNamespace()
	case *warderv1.PutDeviceProfileRequest:
		return request.GetProfile().GetNamespace()
	}
	return request.(interface{ GetPrincipal() *warderv1.Principal }).GetPrincipal().GetNamespace()
}

// judgePlan rehearses a plan. The plan does and needs what all its steps do and need.
func (s planService) judgePlan(ctx context.Context, tx *kv.Tx, change *access.Change) (err error) {
	p := change.Target.Object.(*plan)
	caller := change.Caller
	p.isOfJob = caller.Principal.Kind == identity.Workload
	if p.isDryRun {
		if caller, p.isPlanners, err = s.deployerFor(caller); err != nil {
			return err
		}
	}
	if p.isPlanners {
		p.deployer = rpc.FromPrincipal(caller.Principal)
	}
	if p.results, err = s.rehearse(ctx, tx, caller, p); err != nil || p.isDryRun {
		return err
	}
	change.IsPlan = true
	for i, result := range p.results {
		if result.problem != nil {
			return stepError{result.problem, i}
		}
		change.Effects, change.Replaced = append(change.Effects, result.effects...), append(change.Replaced, result.replaced...)
		change.Requires, change.Waives = change.Requires.And(result.required), change.Waives.And(result.waived)
		change.ApproverNeeds = slicesx.AppendNew(change.ApproverNeeds, result.approverNeeds...)
		if result.because != "" {
			change.RequiresBecause = result.because
		}
	}
	return nil
}

func (s planService) CheckPlan(
	ctx context.Context, _ *warderv1.CheckPlanRequest, stream warderv1connect.PlanServiceCheckPlanServerStream,
) error {
	p := rpc.AuthorizedObject[*plan](ctx)
	if len(p.results) == 0 {
		return stream.Send(&warderv1.CheckPlanResponse{Deployer: p.deployer})
	}
	for i, result := range p.results {
		response := &warderv1.CheckPlanResponse{
			Step: uint32(i), Effects: rpc.FromEffects(result.effects), //nolint:gosec // at most 1,000
			Approvals: rpc.ConvertAll(result.required.Approvals, fromDemand), NeedsSecondFactor: result.required.SecondFactorWithin != 0,
			Unchecked: result.unchecked, Deployer: p.deployer,
		}
		if result.problem != nil {
			kind, _ := problem.KindOf(result.problem)
			response.Error = &warderv1.ErrorInfo{Hint: kind.Hint}
			response.Error.Reason, response.Problem = rpc.PublicReasonAndMessage(result.problem)
		}
		if err := stream.Send(response); err != nil {
			return err
		}
	}
	return nil
}

func (s planService) ApplyPlan(
	ctx context.Context, _ *warderv1.ApplyPlanRequest, stream warderv1connect.PlanServiceApplyPlanServerStream,
) error {
	requests, done := rpc.AuthorizedObject[*plan](ctx).requests, 0
	return rpc.Announcing(ctx, func() (err error) {
		for err == nil && done < len(requests) {
			var warnings [][]string
			warnings, err = s.run(ctx, requests[done:done+countTogether(requests[done:])])
			if err != nil {
				err = stepError{err, done + indexOfWrite(err)}
			}
			for _, some := range warnings {
				if err == nil {
					err = kv.WrapPostCommitReadError(stream.Send(&warderv1.ApplyPlanResponse{Step: uint32(done), Warnings: some})) //nolint:gosec // at most 1,000
				}
				done++
			}
		}
		if err != nil && done > 0 {
			return rpc.PartlyDone(err)
		}
		return err
	})
}

// countTogether returns how many of the first requests are one transaction: all policies that follow each other, or one other request.
func countTogether(requests []proto.Message) (n int) {
	for n < len(requests) && isAboutPolicy(requests[n]) {
		n++
	}
	return max(n, 1)
}

func isAboutPolicy(request proto.Message) bool {
	switch request.(type) {
	case *warderv1.PutPolicyRequest, *warderv1.DeletePolicyRequest:
		return true
	}
	return false
}

// run authorizes and makes the requests of one transaction, and returns the warnings for each.
func (s planService) run(ctx context.Context, requests []proto.Message) (warnings [][]string, _ error) {
	if !isAboutPolicy(requests[0]) {
		step, err := rpc.AuthorizeStep(ctx, requests[0])
		if err != nil {
			return nil, err
		}
		response, err := rpc.RunStep(step)
		if err != nil {
			return nil, err
		}
		if warner, ok := response.(interface{ GetWarnings() []string }); ok {
			return [][]string{warner.GetWarnings()}, nil
		}
		return [][]string{nil}, nil
	}
	ctx, grants, err := rpc.AuthorizeTogether(ctx, requests)
	if err != nil {
		return nil, policy.WriteError{Err: err, Index: len(grants)}
	}
	responses, err := s.write(ctx, rpc.AuthorizedObject[*plan](ctx), grants...)
	return rpc.ConvertAll(responses, (*warderv1.PutPolicyResponse).GetWarnings), err
}

// indexOfWrite returns which request of a transaction an error is about. It is the first if the error is about all.
func indexOfWrite(err error) int {
	failed, _ := errors.AsType[policy.WriteError](err)
	return failed.Index
}

// stepError tells the caller which step an error is about.
type stepError struct {
	error
	index int
}

func (e stepError) Unwrap() error { return e.error }

// AddDetails implements [problem.Detailer].
func (e stepError) AddDetails(info *warderv1.ErrorInfo) {
	if inner, ok := errors.AsType[problem.Detailer](e.error); ok {
		inner.AddDetails(info)
	}
	info.Field = fmt.Sprintf("steps[%d]", e.index)
}

// describeTo tells a reviewer of policies what the plan's steps store.
func (p *plan) describeTo(reviewer *policy.Reviewer) {
	reviewer.IsPlan, reviewer.IsStrict = true, p.isOfJob
	reviewer.Planned, reviewer.PlannedPeople, reviewer.PlannedPolicies = nil, nil, nil
	for _, request := range p.requests {
		stored := resourceStoredBy(request)
		reviewer.Planned = append(reviewer.Planned, stored)
		switch request := request.(type) {
		case *warderv1.CreateIdentityRequest:
			if who, err := rpc.ToPrincipal(request.GetPrincipal()); err == nil { // the step reports an invalid name
				reviewer.ExpectIdentity(who)
			}
			reviewer.ExpectGroups(request.GetPrincipal().GetNamespace(), request.GetGroups())
		case *warderv1.SetIdentityGroupsRequest:
			reviewer.ExpectGroups(request.GetPrincipal().GetNamespace(), request.GetGroups())
		case *warderv1.AddIssuerRequest:
			reviewer.PlannedPeople = append(reviewer.PlannedPeople, request.GetSettings().GetPeopleNamespace())
		case *warderv1.PutPolicyRequest:
			reviewer.PlannedPolicies = append(reviewer.PlannedPolicies, policyWriteOf(stored, request).Document)
		}
	}
}

// resourceStoredBy returns the resource that a step may create. For other steps, it has only the namespace.
func resourceStoredBy(request proto.Message) policy.Resource {
	var kind policy.ResourceType
	switch typed := request.(type) {
	case *warderv1.PutPolicyRequest:
		kind = policy.Policy
	case *warderv1.AddIssuerRequest:
		kind = policy.Issuer
	case *warderv1.PutSignerRequest:
		kind = policy.Signer
	case *warderv1.PutDatabaseRoleRequest:
		kind = policy.DatabaseRole
	case *warderv1.PutSourceRequest:
		kind = policy.Credential
	case *warderv1.PutDeviceProfileRequest:
		kind, request = policy.DeviceProfile, typed.GetProfile()
	default:
		namespace, _ := identity.ParseName(namespaceOf(request)) // planTarget has parsed it
		return policy.Resource{Namespace: namespace}
	}
	resource, _ := rpc.NamedResource(kind, request) // the step reports an invalid name
	return resource
}
