package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/internal/remedy"
	"warder/internal/slicesx"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file decides what a request to add a bot stores, and who may send it. The request is a plan: each part is judged and authorized as
// the single request for that part would be. botadd.go stores the parts.

var (
	errBotName = problem.Public(problem.AlreadyExists, "the bot's name is taken",
		problem.Hint("nothing was changed; choose another name"))
	errBotForbidden = problem.Public(problem.IllegalState, "the bot could not trade",
		problem.Hint("nothing was changed; find the forbid with warder policy list, and exempt the group "+bot.Group.String()))
	modelGroup    = identity.MustName(remedy.ModelGroup)
	actionsOfBots = []policy.Action{
		policy.PolicyRead, policy.IdentityRead, policy.CredentialRead, policy.LimitRead,
		policy.CredentialWrite, policy.IdentityCreate, policy.IdentitySetGroups, policy.IdentityRevoke,
		policy.IdentityUpdate, policy.IdentityIssueCertificate, policy.LimitWrite, policy.PolicyWrite,
	}
)

func (s botService) addBotRow() access.Operation {
	return access.Operation{
		Callers: access.Registered, Open: true, ShownAs: "bot add", Limit: ratelimit.Admin, Resolve: additionTarget, Judge: s.judgeAddition,
		Asks: access.Asks{access.MayNeedElsewhere: actionsOfBots},
	}
}

// addition is the object of a request to add a bot.
type addition struct {
	bot.Record
	request  *warderv1.AddBotRequest
	setLimit *warderv1.SetLimitRequest // nil if the limit is stored

	// The judge sets these fields.
	profile   *broker.Profile
	former    registry.Identity // the workload as it is stored; its revision is 0 if it is new
	groups    []identity.Name
	policy    policy.Document
	hasPolicy bool
	steps     []proto.Message
}

func (a *addition) hasNewKey() bool { return len(a.request.GetFields()) > 0 }

func (a *addition) isNewWorkload() bool { return a.former.Revision == 0 }

// limitOwner returns the identity for which the bot's limit is stored. It is zero for all users of the credential.
func (a *addition) limitOwner() identity.Principal {
	if a.SharesCredential {
		return a.Principal
	}
	return identity.Principal{}
}

func additionTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.AddBotRequest)
	resource, err := rpc.NamedResource(policy.Identity, request)
	if err != nil {
		return access.Target{}, err
	}
	a := &addition{request: request}
	a.Principal, a.Credential = identity.Principal{Kind: identity.Workload, Namespace: resource.Namespace, Name: resource.Name}, resource.Name
	if a.SharesCredential = request.GetSharedCredential() != ""; a.SharesCredential {
		if a.Credential, err = identity.ParseName(request.GetSharedCredential()); err != nil {
			return access.Target{}, err
		}
	}
	if a.SharesCredential && a.hasNewKey() {
		return access.Target{}, fmt.Errorf("%w: a bot with shared_credential cannot have fields", rpc.ErrField)
	}
	if request.GetLimit().GetDeadMan() != nil {
		return access.Target{}, fmt.Errorf("%w: set the dead-man switch after the bot is added", rpc.ErrField)
	}
	if limit := proto.CloneOf(request.GetLimit()); limit != nil {
		limit.Namespace, limit.Name, limit.Identity = request.GetNamespace(), a.Credential.String(), rpc.FromOptionalPrincipal(a.limitOwner())
		a.setLimit = &warderv1.SetLimitRequest{Limit: limit, ExpectedRevision: new(uint64)}
	}
	return access.Target{Resource: resource, Object: a}, nil
}

// judgeAddition rehearses the steps. The request does and needs what all of them do and need.
func (s botService) judgeAddition(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	a := change.Target.Object.(*addition)
	if err := a.checkReader(ctx, change); err != nil {
		return err
	}
	rehearsal := &access.Rehearsal{Tx: tx, Policies: s.policies.Latest(ctx)}
	if err := s.findCredential(ctx, tx, a); err != nil {
		return err
	}
	if err := a.findWorkload(tx, rehearsal.Policies); err != nil {
		return err
	}
	if err := a.checkLimit(tx); err != nil {
		return err
	}
	if err := a.checkForbids(rehearsal.Policies); err != nil {
		return err
	}
	a.steps, change.IsPlan = a.listSteps(), true
	for _, step := range a.steps {
		if _, isCertificate := step.(*warderv1.IssueCertificateRequest); isCertificate { // its holder gets the rights of the complete bot
			if err := s.rehearseRights(rehearsal, a); err != nil {
				return err
			}
		}
		rehearsed, err := rpc.RehearseStep(ctx, rehearsal, change.Caller, step)
		if err != nil {
			return err
		}
		grant := rpc.GrantOf(rehearsed)
		change.Effects, change.Replaced = append(change.Effects, grant.Change().Effects...), append(change.Replaced, grant.Change().Replaced...)
		change.Requires = change.Requires.And(grant.Required())
		change.ApproverNeeds = slicesx.AppendNew(change.ApproverNeeds, grant.Change().ApproverNeeds...)
	}
	return nil
}

// checkReader refuses a caller who may not read the bot's parts, because the other refusals say which of them exist.
func (a *addition) checkReader(ctx context.Context, change *access.Change) error {
	for _, needed := range []access.Right{
		{Action: policy.PolicyRead, Resource: policy.Resource{Type: policy.Namespace, Namespace: a.Principal.Namespace}},
		{Action: policy.IdentityRead, Resource: change.Target.Resource},
		{Action: policy.CredentialRead, Resource: a.Handle().Resource()},
		{Action: policy.LimitRead, Resource: a.Handle().Resource()},
	} {
		if !rpc.PipelineOf(ctx).Permits(change.Caller, needed.Action, needed.Resource) {
			return fmt.Errorf("%w (%s)", access.ErrDenied, needed.Action)
		}
	}
	return nil
}

// findCredential sets the profile and the policy.
func (s botService) findCredential(ctx context.Context, tx *kv.Tx, a *addition) (err error) {
	a.profile, err = s.credentials.ProfileIn(tx, a.Handle())
	switch {
	case !a.hasNewKey():
	case err == nil:
		return a.Handle().WrapError(keystore.ErrExists)
	case errors.Is(err, credential.ErrNotFound):
		a.profile, err = s.credentials.Profiles().Choose(ctx, a.request.GetProfile())
	}
	adopts := len(a.request.GetAdopt())+len(a.request.GetOrders()) > 0
	switch {
	case err != nil:
		return err
	case !a.profile.SupportsTrading():
		return fmt.Errorf("%w: a bot cannot trade with a credential of the profile %s", rpc.ErrField, a.profile.Name)
	case len(a.request.GetOrders()) > 0 && !a.profile.Account.FollowsSpot():
		return bot.NotFollowed(a.profile)
	case adopts && s.leadership.isForLeader(a.profile): // here, so that no approval is used up
		return s.leadership.notLeaderError(ctx, a.profile.Title)
	}
	a.policy = a.Policy(a.profile.TakesStakes() && !a.request.GetRealMoney())
	return nil
}

// findWorkload refuses a name whose workload or policy belongs to something else, and sets the workload's groups.
func (a *addition) findWorkload(tx *kv.Tx, policies *policy.Set) (err error) {
	if a.former, err = registry.GetTx(tx, a.Principal); err != nil && !errors.Is(err, registry.ErrNotFound) {
		return err
	}
	bots, err := bot.ReadDirectory(tx, policies)
	if err != nil {
		return err
	}
	stored, hasPolicy, err := policy.FindTx(tx, a.policy.Namespace, a.policy.ID)
	if err != nil {
		return err
	}
	_, wasBot := bots.FindEver(&a.former)
	hasCertificate := a.former.State == registry.Enabled && len(a.former.Keys) > 0
	switch {
	case !a.isNewWorkload() && !wasBot:
		return fmt.Errorf(`%w: the identity %s exists, and does not come from "warder bot add"`, errBotName, a.Principal)
	case hasPolicy && stored.Text != a.policy.Text:
		return fmt.Errorf("%w: the policy %s/%s exists, and permits something else, such as another credential or other accounts (demo or real)",
			errBotName, stored.Namespace, stored.ID)
	case hasPolicy && a.former.State == registry.Disabled:
		return fmt.Errorf("%w: %s exists, and is disabled", errBotName, a.Principal)
	case hasPolicy && hasCertificate && len(a.request.GetAdopt())+len(a.request.GetOrders()) > 0:
		return fmt.Errorf("%w: %s exists and may have traded, so it can adopt nothing", errBotName, a.Principal)
	case !hasCertificate && len(a.request.GetCsr()) == 0:
		return fmt.Errorf("%w: csr must not be empty", rpc.ErrField)
	}
	a.hasPolicy, a.groups = hasPolicy, []identity.Name{bot.Group}
	if !a.isNewWorkload() {
		a.groups = slices.DeleteFunc(slices.Clone(a.former.Groups), func(group identity.Name) bool { return group == modelGroup })
	}
	if a.request.GetForModel() {
		a.groups = append(a.groups, modelGroup)
	}
	return nil
}

// checkForbids refuses a new bot that could not trade, even with its own policy.
func (a *addition) checkForbids(policies *policy.Set) error {
	if a.hasPolicy {
		return nil
	}
	added := bot.Stored{Principal: a.Principal, Groups: a.groups, Credential: a.Handle(), Profile: a.profile}
	if class := added.DeniedClass(policies.After(policy.Write{Document: a.policy})); class != "" {
		return fmt.Errorf("%w: a forbid would deny %s all requests to %s", errBotForbidden, a.Principal, class)
	}
	return nil
}

// checkLimit makes sure that the bot gets exactly one limit, and replaces none.
func (a *addition) checkLimit(tx *kv.Tx) error {
	limits, err := risk.LimitsIn(tx, a.Handle())
	switch _, isStored := findLimit(limits, a.limitOwner()); {
	case err != nil:
		return err
	case isStored && a.setLimit != nil:
		return fmt.Errorf("%w: %s has another limit already", errBotName, a.Handle())
	case !isStored && a.setLimit == nil:
		return fmt.Errorf("%w: limit must not be absent", rpc.ErrField)
	}
	return nil
}

// listSteps returns the single requests that would store the missing parts.
func (a *addition) listSteps() (steps []proto.Message) {
	r, who := a.request, rpc.FromPrincipal(a.Principal)
	namespace, name, groups := r.GetNamespace(), a.Credential.String(), rpc.ConvertAll(a.groups, identity.Name.String)
	if a.hasNewKey() {
		steps = append(steps, &warderv1.PutCredentialRequest{
			Namespace: namespace, Name: name, Profile: r.GetProfile(), Environment: r.GetEnvironment(), Fields: r.GetFields(),
		})
	}
	if a.isNewWorkload() {
		steps = append(steps, &warderv1.CreateIdentityRequest{Principal: who, Groups: groups})
	} else if slices.Contains(a.former.Groups, modelGroup) != r.GetForModel() {
		steps = append(steps, &warderv1.SetIdentityGroupsRequest{Principal: who, Groups: groups})
	}
	if a.setLimit != nil {
		steps = append(steps, a.setLimit)
	}
	if a.former.State == registry.Disabled {
		steps = append(steps, &warderv1.RevokeIdentityRequest{Principal: who}, &warderv1.EnableIdentityRequest{Principal: who})
	}
	for _, coins := range r.GetAdopt() {
		steps = append(steps, &warderv1.AssignCoinsRequest{
			Namespace: namespace, Name: name, Identity: who, Symbol: coins.GetSymbol(), Quantity: coins.GetQuantity(),
		})
	}
	if len(r.GetOrders()) > 0 {
		steps = append(steps, &warderv1.AssignOrdersRequest{Namespace: namespace, Name: name, Identity: who, Orders: r.GetOrders()})
	}
	if !a.hasPolicy {
		steps = append(steps, &warderv1.PutPolicyRequest{
			Namespace: namespace, Name: a.policy.ID.String(), Text: a.policy.Text, ExpectedRevision: new(uint64),
		})
	}
	if len(r.GetCsr()) > 0 {
		steps = append(steps, &warderv1.IssueCertificateRequest{Principal: who, Csr: r.GetCsr(), Ttl: r.GetTtl()})
	}
	return steps
}

// rehearseRights gives the bot its groups and its policy in a rehearsal. It changes no epoch, because the judges of the steps must find
// the same when they run again before the real transaction.
func (s botService) rehearseRights(in *access.Rehearsal, a *addition) error {
	if !a.hasPolicy {
		in.Policies = in.Policies.After(policy.Write{Document: a.policy})
	}
	return s.storeGroups(in.Tx, a)
}

func (s botService) storeGroups(tx *kv.Tx, a *addition) error {
	if !a.isNewWorkload() {
		return s.identities.ChangeTx(tx, a.Principal, func(i *registry.Identity) { i.Groups = a.groups })
	}
	_, err := s.identities.CreateTx(tx, a.Principal, a.groups)
	return err
}
