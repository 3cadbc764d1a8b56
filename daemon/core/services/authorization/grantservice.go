// SPDX-License-Identifier: Apache-2.0

package authorization

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

var errNoGrant = problem.Public(problem.NotFound, "grant not found",
	problem.Hint("see warder policy grants and warder secret readers; a role for a part needs its --path or --prefix"))

type grantService struct {
	policyService
	node *feature.Node
}

// newGrantService returns warder.v1.GrantService.
func newGrantService(policies policyService, n *feature.Node) *rpc.Service {
	s := grantService{policies, n}
	asOwner := access.Asks{access.Prepares: {policy.GrantWrite, policy.PolicyWrite}}
	return rpc.NewService[warderv1connect.GrantServiceHandler](warderv1connect.RegisterGrantServiceHandler, s, rpc.Rows{
		"PutGrant": {
			Action: policy.PolicyWrite, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: s.putGrantTarget,
			Judge: judgePutGrant, JudgedFields: 10, Asks: asOwner,
		},
		"EndGrant": {
			Action: policy.PolicyWrite, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: s.endGrantTarget,
			Judge: judgeEndGrant, JudgedFields: 8, Asks: asOwner,
		},
		"ListGrants": {
			Action: policy.PolicyRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: s.listGrantsTarget,
			Asks: access.Asks{access.Prepares: {policy.GrantRead}, access.Shows: {policy.PolicyRead}},
		},
		"PreviewGrant": {Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.OperatorTarget},
	}).ForWorkloads("PutGrant", "EndGrant", "ListGrants")
}

func toGrant(message *warderv1.RoleGrant) (g grant.Grant, err error) {
	g.Role, g.Secret, g.Path, g.Prefix = grant.Role(message.GetRole()), message.GetSecret(), message.GetPath(), message.GetPrefix()
	if message.GetEndsAt() != nil {
		g.End = time.Unix(message.GetEndsAt().GetSeconds(), 0).UTC()
		if g.End.Unix() <= 0 { // the zero time would mean no end
			return g, fmt.Errorf("%w: its end is in the past", grant.ErrInvalid)
		}
	}
	if g.Who, err = grant.ParseWho(message.GetWho()); err != nil {
		return g, err
	}
	if g.Namespace, err = identity.ParseName(message.GetNamespace()); err != nil {
		return g, err
	}
	return g, g.Check()
}

// grantToStore converts a request's grant, and ties it to the teams of its person's last sign-in.
func (s grantService) grantToStore(message *warderv1.RoleGrant) (grant.Grant, error) {
	g, err := toGrant(message)
	if known := s.granteeOf(g); g.NeedsTeams(known.IsCreated()) {
		g = g.ForTeams(known.SeenGroups)
	}
	return g, err
}

// granteeOf returns the grant's identity, or the zero value for a group and for a missing one.
func (s grantService) granteeOf(g grant.Grant) registry.Identity {
	principal, _ := g.Who.Principal()
	known, _ := s.identities.Lookup(principal)
	return known
}

func fromGrant(g *grant.Grant) *warderv1.RoleGrant {
	if g == nil {
		return nil
	}
	return &warderv1.RoleGrant{
		Who: g.Who.String(), Role: string(g.Role), Namespace: g.Namespace.String(),
		Secret: g.Secret, Path: g.Path, Prefix: g.Prefix, EndsAt: rpc.Timestamp(g.End),
	}
}

func policyOfGrant(g grant.Grant, name identity.Name) policy.Resource {
	return policy.Resource{Type: policy.Policy, Namespace: g.PolicyNamespace(), Name: name}
}

// grantTarget resolves a change of a grant to its policy. For an owner, it resolves it to the namespace, and returns the owner's grants.
func (s grantService) grantTarget(
	ctx context.Context, caller access.Caller, g grant.Grant, name identity.Name,
) (target access.Target, owned []grant.Grant) {
	target = access.Target{Resource: policyOfGrant(g, name), Object: g}
	owned = caller.AsOwner(s.policies.Latest(ctx), &target, policy.PolicyWrite, policy.GrantWrite, g.Namespace)
	return target, owned
}

func (s grantService) putGrantTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.PutGrantRequest)
	g, err := s.grantToStore(request.GetGrant())
	if err != nil {
		return access.Target{}, err
	}
	target, owned := s.grantTarget(ctx, caller, g, g.PolicyName())
	if owned != nil {
		avoided, refusal := s.checkOwnerMayGive(ctx, caller, owned, g)
		target.Avoided, target.Check = avoided, func(access.Caller) error { return refusal }
	}
	target.Try = func(ctx context.Context, tx *kv.Tx) error {
		if _, err := s.storeGrant(kvwrite.Rehearse(ctx, tx), caller, request); !errors.Is(err, kvwrite.ErrRehearsed) {
			return err
		}
		return nil
	}
	return target, nil
}

func judgePutGrant(_ context.Context, tx *kv.Tx, change *access.Change) error {
	g := change.Target.Object.(grant.Grant)
	stored, exists, err := policy.FindTx(tx, g.PolicyNamespace(), g.PolicyName())
	change.Replaces(stored.Text)
	switch {
	case err != nil:
		return err
	case exists && stored.Grant == nil:
		change.Add(effect.Loosens("replaces an edited policy with the grant, which can permit more or forbid less").GiveAccess())
		change.Needs = append(change.Needs, access.Permission{Action: policy.PolicyWrite, Resource: policyOfGrant(g, stored.ID)})
	case stored.Text != g.Text(), stored.HasDormantPermits():
		change.AddQuoting("", effect.Loosens("gives %s %s", g.Who, g.Access()).AsTyped().GiveAccess())
	}
	return nil
}

func (s grantService) PutGrant(ctx context.Context, request *warderv1.PutGrantRequest) (*warderv1.PutGrantResponse, error) {
	response, err := s.storeGrant(ctx, rpc.CallerOf(ctx), request)
	if err != nil {
		return nil, err
	}
	g := rpc.AuthorizedObject[grant.Grant](ctx)
	stored, err := s.policies.Get(ctx, g.PolicyNamespace(), g.PolicyName())
	response.Policy = fromPolicy(stored)
	return response, kv.WrapPostCommitReadError(err)
}

// storeGrant checks and stores the grant of an authorized request.
func (s grantService) storeGrant(
	ctx context.Context, caller access.Caller, request *warderv1.PutGrantRequest,
) (*warderv1.PutGrantResponse, error) {
	_ = s.identities.Reload(ctx)               // another node may have just created one; after an error, the node refuses all requests
	g, _ := s.grantToStore(request.GetGrant()) // putGrantTarget has checked it
	write := policy.WriteOf(g)
	reviewer, credentialsErr := s.reviewer(ctx) // a damaged credential must not keep operators from granting
	reviewer.Stored, reviewer.IsIncomplete = s.policies.Latest(ctx), credentialsErr != nil
	if needsSecret := g.Secret != "" && !request.GetSecretMayBeMissing(); needsSecret && credentialsErr == nil {
		if err := checkSecretExists(reviewer, g); err != nil {
			return nil, err
		}
	}
	if err := s.checkHasEffect(ctx, caller, g); err != nil {
		return nil, err
	}
	if err := s.checkKeepsTime(ctx, g); err != nil {
		return nil, err
	}
	if g.IsPattern() && !request.GetMayOverlap() {
		if err := s.checkStandsApart(reviewer, g); err != nil {
			return nil, err
		}
	}
	warnings, coverage, err := reviewer.Check(write.Document)
	if err != nil {
		return nil, withoutPositions(err)
	}
	response := &warderv1.PutGrantResponse{Coverage: coverage, Warnings: describeProblems(warnings)}
	return response, s.policies.Write(requiringFormats(ctx, write), write)
}

// describeProblems leaves out the positions, because the caller has not seen the policy's text.
func describeProblems(all []policy.Problem) (texts []string) {
	for _, p := range all {
		texts = slicesx.AppendNew(texts, strings.TrimSuffix(p.Message+" ("+p.Hint+")", " ()"))
	}
	return texts
}

func withoutPositions(err error) error {
	if invalid, isInvalid := errors.AsType[*policy.InvalidError](err); isInvalid {
		return fmt.Errorf("%w: %s", grant.ErrInvalid, strings.Join(describeProblems(invalid.Problems), "; "))
	}
	return err
}

// storedForms returns the policies that have a grant's names. Somebody may have edited them.
func storedForms(tx *kv.Tx, g grant.Grant) (forms []policy.Stored, _ error) {
	for _, name := range g.PolicyNames() {
		stored, exists, err := policy.FindTx(tx, g.PolicyNamespace(), name)
		if err != nil {
			return nil, err
		}
		if exists {
			forms = append(forms, stored)
		}
	}
	return forms, nil
}

func (s grantService) readForms(ctx context.Context, g grant.Grant) ([]policy.Stored, error) {
	forms, err := kvread.View(ctx, s.node.DB, func(tx *kv.Tx) ([]policy.Stored, error) { return storedForms(tx, g) })
	if err == nil && len(forms) == 0 {
		err = fmt.Errorf("%w: %s has no grant of %s", errNoGrant, g.Who, g.Access())
	}
	return forms, err
}

func (s grantService) endGrantTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	g, err := toGrant(message.(*warderv1.EndGrantRequest).GetGrant())
	if err != nil {
		return access.Target{}, err
	}
	name := g.PolicyNames()[0]
	forms, missing := s.readForms(ctx, g)
	if missing == nil {
		name = forms[0].ID // a permit may cover only the policies that end
	}
	target, owned := s.grantTarget(ctx, caller, g, name)
	target.Try = func(context.Context, *kv.Tx) error { return missing } // nobody should have to approve that
	if owned != nil {
		target.Check = func(caller access.Caller) error {
			if _, err := s.partsThatInclude(ctx, owned, g); err != nil {
				return err
			}
			return s.checkOwnerMayTake(ctx, caller, owned, forms...)
		}
	}
	return target, nil
}

// judgeEndGrant also judges the deletion of an edited policy that has the grant's name. No owner may delete that.
func judgeEndGrant(_ context.Context, tx *kv.Tx, change *access.Change) error {
	g := change.Target.Object.(grant.Grant)
	forms, err := storedForms(tx, g)
	for _, stored := range forms {
		judgeDeletionOf(stored, change)
		if isByOwner := change.Target.Action == policy.GrantWrite; !isByOwner || stored.Grant == nil {
			change.Needs = append(change.Needs, access.Permission{Action: policy.PolicyWrite, Resource: policyOfGrant(g, stored.ID)})
		}
	}
	return err
}

func (s grantService) EndGrant(ctx context.Context, _ *warderv1.EndGrantRequest) (*warderv1.EndGrantResponse, error) {
	g := rpc.AuthorizedObject[grant.Grant](ctx)
	forms, err := s.readForms(ctx, g)
	if err != nil {
		return nil, err
	}
	response := &warderv1.EndGrantResponse{Action: g.Role.MainAction()}
	var writes []policy.Write
	for _, stored := range forms {
		writes = append(writes, policy.Write{Document: stored.Document, Deletes: true})
		response.Deleted = append(response.Deleted, stored.Namespace.String()+"/"+stored.ID.String())
	}
	if err := s.policies.Write(ctx, writes...); err != nil {
		return nil, err
	}
	response.RemainingPermits = s.remainingPermits(ctx, g)
	return response, nil
}

// remainingPermits returns the permits that give an identity the main action of a grant that has ended.
func (s grantService) remainingPermits(ctx context.Context, g grant.Grant) (permits []string) {
	if g.Who.Kind == grant.Group {
		return nil
	}
	ids := s.permitsOfSample(ctx, g, s.vaultPath(ctx, g.Namespace, g.Secret))
	if len(ids) == 0 && g.IsPattern() {
		ids = s.permitsOfStoredSecrets(ctx, g)
	}
	caller := rpc.CallerOf(ctx)
	for _, id := range ids {
		permits = slicesx.AppendNew(permits, nameOfStatement(caller, id))
	}
	return permits
}

// permitsOfSample returns the permits that give the grant's identity its main action. vaultPath is that of the grant's one secret.
func (s grantService) permitsOfSample(ctx context.Context, g grant.Grant, vaultPath string) []string {
	sample := policy.SampleRequest(s.subjectsOfGrant(g)[0], policy.Action(g.Role.MainAction()), g, vaultPath)
	if decision := s.policies.Latest(ctx).Decide(sample); !decision.Denied() {
		return decision.Policies
	}
	return nil
}

// permitsOfStoredSecrets returns the permits that together cover each secret that a part has now, or nil. They can be written in
// another form, such as for a prefix in place of a path.
func (s grantService) permitsOfStoredSecrets(ctx context.Context, g grant.Grant) (ids []string) {
	reviewer, err := s.reviewer(ctx)
	if err != nil || reviewer.Credentials == nil {
		return nil
	}
	for secret := range reviewer.Credentials(g.Namespace, identity.Name{}) {
		single := g
		single.Part = grant.Part{Secret: secret.Name.String()}
		path := s.vaultPath(ctx, g.Namespace, single.Secret)
		if !g.HasSecret(single.Secret, path) {
			continue
		}
		permits := s.permitsOfSample(ctx, single, path)
		if len(permits) == 0 {
			return nil
		}
		ids = slicesx.AppendNew(ids, permits...)
	}
	return ids
}

// nameOfStatement hides the ID of a statement whose namespace the caller does not see.
func nameOfStatement(caller access.Caller, id string) string {
	namespace, _, _ := strings.Cut(id, "/")
	if caller.Sees(identity.MustName(namespace)) {
		return id
	}
	return "a policy of another namespace"
}

func (s grantService) listGrantsTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.NamespaceTarget(ctx, caller, message)
	if err != nil {
		return target, err
	}
	target.Object = caller.AsOwner(s.policies.Latest(ctx), &target, policy.PolicyRead, policy.GrantRead, target.Resource.Namespace)
	return target, nil
}

func (s grantService) ListGrants(ctx context.Context, request *warderv1.ListGrantsRequest) (*warderv1.ListGrantsResponse, error) {
	policies := s.policies.Latest(ctx)
	if policies.Err() != nil {
		return nil, access.ErrNotReady // and not that there are none
	}
	namespace, owned := rpc.AuthorizedResource(ctx).Namespace, rpc.AuthorizedObject[[]grant.Grant](ctx)
	shown := slices.DeleteFunc(policies.Grants(), func(one policy.Stored) bool {
		if one.Grant.Namespace != namespace {
			return true
		}
		return owned != nil && len(s.including(ctx, owned, *one.Grant)) == 0
	})
	key := func(one policy.Stored) string { return one.Namespace.String() + "/" + one.ID.String() }
	some, next, err := rpc.Paginate(shown, request.GetPageSize(), request.GetPageToken(), key)
	if err != nil {
		return nil, err
	}
	response := &warderv1.ListGrantsResponse{NextPageToken: next}
	for _, stored := range some {
		listed := fromPolicy(stored)
		listed.Text = ""
		response.Policies = append(response.Policies, listed)
	}
	if request.GetPageToken() == "" && request.GetWithOtherNamespaces() {
		response.OtherNamespaces, err = rpc.OtherNamespaces(ctx, policy.PolicyRead, func(context.Context) ([]string, error) {
			return rpc.ConvertAll(policies.Grants(), func(one policy.Stored) string { return one.Grant.Namespace.String() }), nil
		})
	}
	return response, err
}

func (s grantService) PreviewGrant(ctx context.Context, request *warderv1.PreviewGrantRequest) (*warderv1.PreviewGrantResponse, error) {
	g, err := s.grantToStore(request.GetGrant())
	if err != nil {
		return nil, err
	}
	caller := rpc.CallerOf(ctx)
	lacksTeams, namesTeams := g.NeedsTeams(false) && g.WhileIn == "", g.WhileIn != ""
	if lacksTeams || (namesTeams && !caller.Sees(g.Namespace)) {
		return nil, fmt.Errorf("%w: you see no sign-in of %s with a group of %s", errNoMappedGroup, g.Who, g.Namespace)
	}
	return &warderv1.PreviewGrantResponse{Policy: fromPolicy(policy.Stored{Document: policy.WriteOf(g).Document, Grant: &g})}, nil
}
