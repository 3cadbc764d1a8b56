package trading

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/remedy"
)

// confirmSteps asks for one second factor that covers all steps, if a policy demands one for each change.
func (r *botAdder) confirmSteps(ctx context.Context) error {
	if !r.CanAskForFactor() || r.DryRun(r.policyRequest()).GetChange() == "" {
		return nil
	}
	var requests []proto.Message
	add := func(isNeeded bool, request proto.Message) {
		if isNeeded {
			requests = append(requests, request)
		}
	}
	add(r.stored.credential == nil, r.keyRequest())
	add(r.identityRequest() != nil, r.identityRequest())
	add(r.storedLimit() == nil, r.limitRequest())
	add(r.stored.isDisabled(), &warderv1.EnableIdentityRequest{Principal: r.bot.principal()})
	for _, coins := range r.request.GetAdopt() {
		add(true, r.coinsRequest(coins))
	}
	add(len(r.adoptedOrders()) > 0, r.ordersRequest())
	add(r.stored.policy == nil, r.policyRequest())
	if !r.dir.isComplete {
		request, err := r.certificateRequest()
		if err != nil {
			return err
		}
		add(true, request)
	}
	return r.ConfirmTogether(ctx, requests...)
}

// limitRemoval returns a request that loosens as much as any. It is only for dry runs.
func (r *botAdder) limitRemoval() *warderv1.DeleteLimitRequest {
	return &warderv1.DeleteLimitRequest{Namespace: r.bot.namespace, Name: r.bot.credential, Identity: r.plan.GetLimit().GetIdentity()}
}

func (r *botAdder) keyRequest() *warderv1.PutCredentialRequest {
	return &warderv1.PutCredentialRequest{
		Namespace: r.bot.namespace, Name: r.bot.credential, Profile: r.request.GetProfile(), Environment: r.plan.GetEnvironment(), Fields: r.request.GetFields(),
	}
}

// identityRequest returns the request that creates the identity or corrects its groups, or nil if there is nothing to do.
func (r *botAdder) identityRequest() proto.Message {
	groups := []string{remedy.BotGroup}
	if stored := r.stored.identity; stored != nil { // it may be that of a removed bot
		if slices.Contains(stored.GetGroups(), remedy.ModelGroup) == r.options.mcp {
			return nil
		}
		groups = slices.DeleteFunc(slices.Clone(stored.GetGroups()), func(group string) bool { return group == remedy.ModelGroup })
	}
	if r.options.mcp {
		groups = append(groups, remedy.ModelGroup)
	}
	if r.stored.identity != nil {
		return &warderv1.SetIdentityGroupsRequest{Principal: r.bot.principal(), Groups: groups}
	}
	return &warderv1.CreateIdentityRequest{Principal: r.bot.principal(), Groups: groups}
}

func (r *botAdder) limitRequest() *warderv1.SetLimitRequest {
	return &warderv1.SetLimitRequest{Limit: r.plan.GetLimit(), ExpectedRevision: new(uint64)}
}

func (r *botAdder) coinsRequest(coins *warderv1.AdoptedCoins) *warderv1.AssignCoinsRequest {
	return &warderv1.AssignCoinsRequest{
		Namespace: r.bot.namespace, Name: r.bot.credential, Identity: r.bot.principal(), Symbol: coins.GetSymbol(), Quantity: coins.GetQuantity(),
	}
}

func (r *botAdder) ordersRequest() *warderv1.AssignOrdersRequest {
	request := &warderv1.AssignOrdersRequest{Namespace: r.bot.namespace, Name: r.bot.credential, Identity: r.bot.principal()}
	for _, o := range r.adoptedOrders() {
		request.Orders = append(request.Orders, o.GetOrder())
	}
	return request
}

func (r *botAdder) policyRequest() *warderv1.PutPolicyRequest {
	return &warderv1.PutPolicyRequest{Namespace: r.bot.namespace, Name: r.bot.policy(), Text: r.bot.policyText(), ExpectedRevision: new(uint64)}
}

// certificateRequest creates the bot's key at its first call.
func (r *botAdder) certificateRequest() (*warderv1.IssueCertificateRequest, error) {
	if err := r.dir.moveOldFilesAside(); err != nil {
		return nil, err
	}
	r.dir.isOutdated = false
	csr, err := r.dir.certificateRequest(r.bot.name)
	if err != nil {
		return nil, err
	}
	request := &warderv1.IssueCertificateRequest{Principal: r.bot.principal(), Csr: csr.Raw}
	if r.options.mcp {
		request.Ttl = durationpb.New(modelCertificateTTL)
	}
	return request, nil
}
