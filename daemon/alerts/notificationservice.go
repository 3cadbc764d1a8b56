package alerts

import (
	"cmp"
	"context"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets"
	"warder/daemon/trading/exchangekey"
)

var (
	notifyRead  = declare("notify.read", "list the receivers of notifications", identity.Operator)
	notifyWrite = declare("notify.write", "add, test or remove a receiver, which learns the namespace's alerts, halts and pending approvals", identity.Operator)
)

type notificationService struct {
	notifier    *notify.Notifier
	sender      channel.Sender
	credentials *exchangekey.Store
}

func newNotificationService(notifier *notify.Notifier, sender channel.Sender, credentials *exchangekey.Store) *rpc.Service {
	s := notificationService{notifier, sender, credentials}
	return rpc.NewService[warderv1connect.NotificationServiceHandler](warderv1connect.RegisterNotificationServiceHandler, s, rpc.Rows{
		"PutReceiver": {
			Action: notifyWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.putReceiverTarget,
			Judge: judgePutReceiver, JudgedFields: 5, Asks: access.Asks{access.MayNeedElsewhere: {policy.CredentialReveal}},
		},
		"ListReceivers": {
			Action: notifyRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {notifyRead}},
		},
		"DeleteReceiver": {
			Action: notifyWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: receiverTarget,
			Judge: judgeDeleteReceiver, JudgedFields: 2,
		},
		"TestReceiver": {
			Action: notifyWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: receiverTarget,
			Judge: access.Neutral, JudgedFields: 2,
		},
	})
}

// receiverTarget resolves a request to its namespace. The target's object is the receiver's name.
func receiverTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.NamespaceTarget(ctx, caller, message)
	if err == nil {
		target.Object, err = identity.ParseName(message.(interface{ GetName() string }).GetName())
	}
	return target, err
}

// putReceiverTarget also demands the right to reveal the credential, because the receiver gets its secrets.
func (s notificationService) putReceiverTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := receiverTarget(ctx, caller, message)
	if err != nil {
		return target, err
	}
	request := message.(*warderv1.PutReceiverRequest)
	r := notify.Receiver{Namespace: target.Resource.Namespace, Name: target.Object.(identity.Name), Type: request.GetType(), Events: request.GetEvents()}
	r.Credential, err = identity.ParseName(request.GetCredential())
	r.Commands.As = identity.Creator{Principal: caller.Principal, Epoch: caller.Epoch}
	target.Object = r
	if caller.IsProviderOnly() && slices.Contains(r.Events, notify.Command) {
		target.Check = func(access.Caller) error { return errChatWithoutProvider }
	}
	target.Also = &access.Permission{Action: policy.CredentialReveal, Resource: policy.Resource{Type: policy.Credential, Namespace: r.Namespace, Name: r.Credential}}
	if err == nil {
		target.Also.Context, err = secrets.VaultPathContext(ctx, s.credentials.Store, target.Also.Resource, 0)
	}
	return target, err
}

func fromReceiver(r *notify.Receiver) *warderv1.Receiver {
	events := r.AllEvents()
	if r.TakesCommands() {
		events = append(slices.Clone(events), notify.Command)
	}
	return &warderv1.Receiver{
		Namespace: r.Namespace.String(), Name: r.Name.String(), Type: r.Type, Credential: r.Credential.String(), Events: events,
		LastSentAt: rpc.Timestamp(r.LastSent), Failure: r.Failure,
		LastFailure: r.History.LastFailure, LastFailedAt: rpc.Timestamp(r.History.LastFailed), Lost: r.History.Lost,
	}
}

func (s notificationService) PutReceiver(ctx context.Context, _ *warderv1.PutReceiverRequest) (*warderv1.PutReceiverResponse, error) {
	r, err := s.notifier.Put(ctx, rpc.AuthorizedObject[notify.Receiver](ctx), s.sender.CheckAddress)
	if err != nil {
		return nil, err
	}
	return &warderv1.PutReceiverResponse{Receiver: fromReceiver(&r)}, nil
}

func mayReadReceivers(ctx context.Context, namespace identity.Name) bool {
	return rpc.Permits(ctx, notifyRead, policy.Resource{Type: policy.Namespace, Namespace: namespace})
}

func (s notificationService) ListReceivers(ctx context.Context, request *warderv1.ListReceiversRequest) (*warderv1.ListReceiversResponse, error) {
	own := rpc.AuthorizedResource(ctx).Namespace
	searched := own
	if request.GetAllNamespaces() {
		searched = identity.Name{}
	}
	all, err := s.notifier.List(ctx, searched)
	all = slices.DeleteFunc(all, func(r notify.Receiver) bool { return r.Namespace != own && !mayReadReceivers(ctx, r.Namespace) })
	response := &warderv1.ListReceiversResponse{}
	for i := range all {
		waiting, err := s.notifier.Waiting(ctx, &all[i])
		if err != nil {
			return nil, err
		}
		message := fromReceiver(&all[i])
		message.Failure = cmp.Or(s.notifier.Problem(ctx, &all[i]), all[i].CommandsTrouble().Warning())
		message.Waiting = uint32(waiting) //nolint:gosec // a receiver has few messages
		response.Receivers = append(response.Receivers, message)
	}
	return response, err
}

func (s notificationService) DeleteReceiver(ctx context.Context, _ *warderv1.DeleteReceiverRequest) (*warderv1.DeleteReceiverResponse, error) {
	return &warderv1.DeleteReceiverResponse{}, s.notifier.Delete(ctx, rpc.AuthorizedResource(ctx).Namespace, rpc.AuthorizedObject[identity.Name](ctx))
}

func (s notificationService) TestReceiver(ctx context.Context, _ *warderv1.TestReceiverRequest) (*warderv1.TestReceiverResponse, error) {
	rpc.Release(ctx) // the receiver may be slow
	return &warderv1.TestReceiverResponse{}, s.notifier.Test(ctx, rpc.AuthorizedResource(ctx).Namespace, rpc.AuthorizedObject[identity.Name](ctx), rpc.CallerOf(ctx).Principal)
}
