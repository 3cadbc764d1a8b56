package authorization

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
)

// ReviewerFunc returns a reviewer that knows what policies can name. After an error, the reviewer lacks some credentials.
type ReviewerFunc func(context.Context) (*policy.Reviewer, error)

type policyService struct {
	policies   *policy.Store
	identities *registry.Registry
	reviewer   ReviewerFunc
	held       HeldSecretsFunc
}

// NewPolicyService returns warder.v1.PolicyService.
func NewPolicyService(policies *policy.Store, identities *registry.Registry, reviewer ReviewerFunc, held HeldSecretsFunc) *rpc.Service {
	s := policyService{policies, identities, reviewer, held}
	return rpc.NewService[warderv1connect.PolicyServiceHandler](warderv1connect.RegisterPolicyServiceHandler, s, rpc.Rows{
		"PutPolicy": {
			Action: policy.PolicyWrite, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: s.putTarget,
			Judge: judgePutPolicy, JudgedFields: 4,
			BeforeMigration: true,
		},
		"GetPolicy": {
			Action: policy.PolicyRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read,
			Resolve:         rpc.TargetByName(policy.Policy),
			BeforeMigration: true,
		},
		"ListPolicies": {
			Action: policy.PolicyRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks:            access.Asks{access.Shows: {policy.PolicyRead}},
			BeforeMigration: true,
		},
		"DeletePolicy": {
			Action: policy.PolicyWrite, Callers: access.Registered | access.Local, Limit: ratelimit.Admin,
			Resolve: rpc.TargetByName(policy.Policy), Judge: judgeDeletePolicy, JudgedFields: 4,
			BeforeMigration: true,
		},
		"TestPolicy": {
			Action: policy.PolicyTest, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: policyTestTarget,
			Asks: access.Asks{access.Shows: {policy.PolicyRead}},
		},
		"TestCall": {
			Action: policy.PolicyTest, Callers: access.Registered, Limit: ratelimit.Read, Resolve: callTestTarget,
			Asks: access.Asks{access.Needs: {policy.CredentialRead}},
		},
		"GetPolicySchema": {Action: policy.PolicyRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: rpc.OwnNamespaceTarget},
		"ListOwnActions": {
			Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.OperatorTarget,
		},
	}).ForWorkloads("PutPolicy", "GetPolicy", "ListPolicies", "DeletePolicy", "GetPolicySchema").WithSteps(rpc.NewStep(s.PutPolicy), rpc.NewStep(s.DeletePolicy))
}

func (s policyService) PutPolicy(ctx context.Context, _ *warderv1.PutPolicyRequest) (*warderv1.PutPolicyResponse, error) {
	answers, err := s.write(ctx, nil, rpc.GrantOf(ctx))
	if err != nil {
		return nil, err
	}
	at := rpc.AuthorizedResource(ctx)
	stored, err := s.policies.Get(ctx, at.Namespace, at.Name)
	answers[0].Policy = fromPolicy(stored)
	return answers[0], kv.WrapPostCommitReadError(err)
}

// putTarget resolves a request to store a policy.
func (s policyService) putTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Policy, message)
	return access.Target{Resource: resource, Try: func(ctx context.Context, tx *kv.Tx) error {
		if err := s.policies.Write(kvwrite.Rehearse(ctx, tx), policyWriteOf(resource, message)); !errors.Is(err, kvwrite.ErrRehearsed) {
			return err
		}
		return nil
	}}, err
}

// policyWriteOf returns what a request to store or delete a policy writes.
func policyWriteOf(at policy.Resource, request any) policy.Write {
	write := policy.Write{ID: at.Name, Namespace: at.Namespace}
	switch request := request.(type) {
	case *warderv1.PutPolicyRequest:
		write.Text, write.Expected = request.GetText(), request.ExpectedRevision
	case *warderv1.DeletePolicyRequest:
		write.Deletes, write.Expected = true, request.ExpectedRevision
	case *warderv1.PutGrantRequest:
		g, _ := toGrant(request.GetGrant()) // its resolver has checked it
		return policy.WriteOf(g)
	case *warderv1.EndGrantRequest:
		write.Deletes = true
	}
	return write
}

// invalidPolicies has a [policy.WriteError] for each invalid policy of one transaction.
type invalidPolicies []error

func (e invalidPolicies) Error() string { return e[0].Error() }

func (e invalidPolicies) Unwrap() error { return e[0] }

// write stores and deletes the policies of granted requests in one transaction. It returns the warnings and the coverage of each.
// within is the plan of which they are steps, or nil.
func (s policyService) write(ctx context.Context, within *plan, grants ...*access.Grant) ([]*warderv1.PutPolicyResponse, error) {
	writes, answers := make([]policy.Write, len(grants)), make([]*warderv1.PutPolicyResponse, len(grants))
	newReviewer := sync.OnceValues(func() (*policy.Reviewer, error) {
		_ = s.identities.Reload(ctx) // another node may have just created one; after an error, the node refuses all requests
		reviewer, err := s.reviewer(ctx)
		if within != nil {
			within.describeTo(reviewer)
		}
		return reviewer, err
	})
	var invalid invalidPolicies
	for i, grant := range grants {
		writes[i], answers[i] = policyWriteOf(grant.Resource(), grant.Message()), &warderv1.PutPolicyResponse{}
		writes[i].IsStep = within != nil
		if writes[i].Deletes {
			continue
		}
		reviewer, credentialsErr := newReviewer() // a damaged credential must not keep operators from changing policies
		reviewer.Stored, reviewer.IsIncomplete = s.policies.Current(), credentialsErr != nil
		if within == nil {
			reviewer.Planned = []policy.Resource{grant.Resource()}
		}
		warnings, coverage, err := reviewer.Check(writes[i].Document)
		if err == nil && within == nil {
			err = s.checkTokens(writes[i])
		}
		if err != nil {
			invalid = append(invalid, policy.WriteError{Err: err, Index: i})
		}
		if credentialsErr != nil {
			answers[i].Warnings = []string{"the node cannot list the credentials, so what it says about them may be wrong; run warder diagnose"}
		}
		answers[i].Warnings, answers[i].Coverage = append(answers[i].Warnings, rpc.ConvertAll(warnings, policy.Problem.String)...), coverage
	}
	if len(invalid) > 0 {
		return nil, invalid
	}
	if caller := grants[0].Caller(); !caller.Local() {
		if err := s.policies.CheckGuarded(ctx, writes); err != nil {
			return nil, err
		}
	}
	if err := s.policies.Write(requiringFormats(ctx, writes...), writes...); err != nil {
		return nil, err
	}
	for i, write := range writes {
		bypassing, err := s.policies.BypassingActions(ctx, write.Document)
		if err != nil {
			return nil, kv.WrapPostCommitReadError(err)
		}
		for _, action := range bypassing {
			answers[i].Warnings = append(answers[i].Warnings,
				fmt.Sprintf("an operator can use the action %s to avoid this policy's requirements: demand the same for that action", action))
		}
	}
	return answers, nil
}

func (s policyService) GetPolicy(ctx context.Context, _ *warderv1.GetPolicyRequest) (*warderv1.GetPolicyResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	stored, err := s.policies.Get(ctx, at.Namespace, at.Name)
	return &warderv1.GetPolicyResponse{Policy: fromPolicy(stored)}, err
}

func (s policyService) ListPolicies(ctx context.Context, request *warderv1.ListPoliciesRequest) (*warderv1.ListPoliciesResponse, error) {
	all, err := s.policies.List(ctx, rpc.AuthorizedResource(ctx).Namespace)
	if err != nil {
		return nil, err
	}
	some, next, err := rpc.Paginate(all, request.GetPageSize(), request.GetPageToken(), func(p policy.Stored) string { return p.ID.String() })
	if err != nil {
		return nil, err
	}
	answer := &warderv1.ListPoliciesResponse{NextPageToken: next}
	for _, stored := range some {
		listed := fromPolicy(stored)
		listed.Text = ""
		answer.Policies = append(answer.Policies, listed)
	}
	if request.GetPageToken() == "" && request.GetWithOtherNamespaces() {
		answer.OtherNamespaces, err = rpc.OtherNamespaces(ctx, policy.PolicyRead, s.policies.Namespaces)
	}
	return answer, err
}

func (s policyService) DeletePolicy(ctx context.Context, _ *warderv1.DeletePolicyRequest) (*warderv1.DeletePolicyResponse, error) {
	_, err := s.write(ctx, nil, rpc.GrantOf(ctx))
	return &warderv1.DeletePolicyResponse{}, err
}

func (s policyService) TestPolicy(ctx context.Context, request *warderv1.TestPolicyRequest) (*warderv1.TestPolicyResponse, error) {
	principal, err := rpc.ToPrincipal(request.GetPrincipal())
	if err != nil {
		return nil, err
	}
	wanted, err := rpc.ToResource(request.GetResource())
	if err != nil {
		return nil, err
	}
	known, exists := s.identities.Lookup(principal) // an unknown identity has no groups
	if exists && known.State != registry.Enabled {
		cause := principal.String() + " is disabled"
		return &warderv1.TestPolicyResponse{Decision: warderv1.Decision_DECISION_DENY, Errors: []string{cause}}, nil
	}
	facts := map[string]any{}
	for _, attribute := range request.GetContext() {
		if !strings.HasPrefix(attribute.GetName(), verify.NotePrefix) { // an audit record has notes beside its facts
			facts[attribute.GetName()] = fromAttribute(attribute)
		}
	}
	take := func(name string) *bool {
		given, isGiven := facts[name].(bool)
		if !isGiven {
			return nil
		}
		delete(facts, name)
		return &given
	}
	policies, asked := s.policies.Current(), policy.Request{
		Principal: principal, Groups: known.Groups, Action: policy.Action(request.GetAction()), Resource: wanted, Context: facts,
		SignIn: toSignInFacts(request.GetSignIn()), Loosens: take(policy.LoosensAttribute), Destroys: take(policy.DestroysAttribute),
	}
	if method := asked.SignIn.Method; method == "" || method == identity.MethodOIDC {
		asked.SignIn.Groups = known.SeenGroups
	}
	asked.SignIn.IsCreated = known.IsCreated()
	if caller := rpc.CallerOf(ctx); caller.Sees(wanted.Namespace) {
		asked = policies.WithStoredPath(asked)
	}
	verdict, findings, err := policies.Explain(asked)
	if err != nil {
		return nil, err
	}
	answer := &warderv1.TestPolicyResponse{
		Decision: warderv1.Decision_DECISION_DENY, Policies: verdict.Policies, Errors: verdict.Errors,
		FactorForEachChange: verdict.Requirements.FactorForEachChange,
		LacksToken:          asked.NeedsToken() && !verdict.Denied() && policies.EstimateToken(asked).Denies(),
		LastMappedGroups:    asked.SignIn.Groups.Strings(),
	}
	if within := verdict.Requirements.SecondFactorWithin; within != 0 {
		answer.SecondFactorWithin = durationpb.New(within)
	}
	answer.Approvals = rpc.ConvertAll(verdict.Requirements.Approvals, fromDemand)
	if verdict.AllowsWith(toSignInFacts(request.GetSignIn())) {
		answer.Decision = warderv1.Decision_DECISION_ALLOW
	}
	readsSystem := rpc.SeesAll(ctx) || rpc.Permits(ctx, policy.PolicyRead, policy.Resource{Type: policy.Namespace, Namespace: policy.SystemNamespace()})
	for _, one := range findings {
		if !readsSystem && strings.HasPrefix(one.Policy, policy.System+"/") { // its text can name what other namespaces have
			if !one.Applies {
				continue
			}
			one.Parts = nil
		}
		answer.Findings = append(answer.Findings, &warderv1.PolicyFinding{Policy: one.Policy, Forbids: one.Forbid, Applies: one.Applies, Requires: one.Requires, Parts: one.Parts})
	}
	return answer, nil
}

func (s policyService) GetPolicySchema(context.Context, *warderv1.GetPolicySchemaRequest) (*warderv1.GetPolicySchemaResponse, error) {
	return &warderv1.GetPolicySchemaResponse{Cedar: policy.Schema()}, nil
}

// ListOwnActions uses no permit, so its row lists none for reviews.
func (s policyService) ListOwnActions(ctx context.Context, _ *warderv1.ListOwnActionsRequest) (*warderv1.ListOwnActionsResponse, error) {
	caller := rpc.CallerOf(ctx)
	subject := policy.Subject{Principal: caller.Principal, Groups: caller.Groups, SignIn: policy.SignInAt(caller.SignIn, time.Time{})}
	return &warderv1.ListOwnActionsResponse{
		Actions: s.policies.Latest(ctx).PossibleActions(subject), ProductsOff: rpc.PipelineOf(ctx).Products.Off(),
	}, nil
}

func fromAttribute(attribute *warderv1.ContextAttribute) any {
	switch value := attribute.GetValue().(type) {
	case *warderv1.ContextAttribute_StringValue:
		return value.StringValue
	case *warderv1.ContextAttribute_IntValue:
		return value.IntValue
	case *warderv1.ContextAttribute_BoolValue:
		return value.BoolValue
	}
	return nil
}

func fromPolicy(stored policy.Stored) *warderv1.Policy {
	return &warderv1.Policy{
		Namespace: stored.Namespace.String(), Name: stored.ID.String(), Text: stored.Text,
		Revision: stored.Revision, UpdatedAt: rpc.Timestamp(stored.Updated), EndsAt: rpc.Timestamp(stored.End()),
		Grant: fromGrant(stored.Grant),
	}
}

// policyTestTarget resolves a policy test to the namespace of the tested resource. The tested principal must be in the caller's
// namespace, because the result reveals the principal's groups.
func policyTestTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.TestPolicyRequest)
	about, err := rpc.ToPrincipal(request.GetPrincipal())
	if err != nil {
		return access.Target{}, err
	}
	if about.Namespace != caller.Principal.Namespace && caller.Principal.Namespace != policy.SystemNamespace() {
		return access.Target{}, access.ErrForeign
	}
	name, err := identity.ParseName(cmp.Or(request.GetResource().GetNamespace(), policy.System))
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: name}}, err
}

func toSignInFacts(message *warderv1.SignInFacts) policy.SignIn {
	toAge := func(d *durationpb.Duration) policy.Age { return policy.Age{Seconds: d.GetSeconds(), Known: d != nil} }
	return policy.SignIn{
		Method: message.GetMethod(), Issuer: message.GetIssuer(), Subject: message.GetSubject(), Factors: message.GetFactors(),
		Age: toAge(message.GetAge()), SecondFactorAge: toAge(message.GetSecondFactorAge()),
	}
}
