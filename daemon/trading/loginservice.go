package trading

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets"
	"warder/daemon/trading/brokerlogin"
)

type loginService struct{ keeper *brokerlogin.Keeper }

// NewBrokerLoginService returns warder.v1.BrokerLoginService. A login decides which account a credential trades in, so it counts as a rotation.
func NewBrokerLoginService(keeper *brokerlogin.Keeper, policies *policy.Store) *rpc.Service {
	change := func(judge access.Judge, fields int) access.Operation {
		return access.Operation{
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: judge, JudgedFields: fields,
		}
	}
	s := loginService{keeper}
	return rpc.NewService[warderv1connect.BrokerLoginServiceHandler](warderv1connect.RegisterBrokerLoginServiceHandler, s, rpc.Rows{
		"BeginBrokerLogin": change(beginsLogin, 3), "EndBrokerLogin": change(endsLogin, 2),
		"FinishBrokerLogin": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Write, NeedsToken: true,
			Resolve: finishLoginTarget(policies), Asks: access.Asks{access.NeedsScope: {policy.CredentialRotate}},
		},
		"ListBrokerLogins": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {policy.CredentialRead}},
		},
	})
}

// finishLoginTarget does not ask for the approvals of credential.rotate again, because a code expires within seconds. The request's state proves
// that the same caller was permitted to begin the login.
func finishLoginTarget(policies *policy.Store) rpc.TargetResolver {
	return func(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
		target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
		resource := target.Resource
		target.Check = func(caller access.Caller) error {
			if !policies.Current().CouldPermit(caller.PolicyRequest(policy.CredentialRotate, resource, nil)) {
				return fmt.Errorf("%w: a login needs the action %s", access.ErrDenied, policy.CredentialRotate)
			}
			return nil
		}
		return target, err
	}
}

func (s loginService) BeginBrokerLogin(ctx context.Context, request *warderv1.BeginBrokerLoginRequest) (*warderv1.BeginBrokerLoginResponse, error) {
	rpc.Release(ctx) // the broker may be slow
	authorization, err := s.keeper.Begin(ctx, secrets.AuthorizedCredential(ctx), rpc.CallerOf(ctx).Principal.String(), request.GetRedirectUrl())
	if err != nil {
		return nil, err
	}
	if authorization != nil {
		return &warderv1.BeginBrokerLoginResponse{AuthorizationUrl: authorization.URL, RedirectUrl: authorization.RedirectURL, State: authorization.State}, nil
	}
	logins, err := s.loginsOfCredential(ctx)
	return &warderv1.BeginBrokerLoginResponse{Logins: logins}, err
}

func (s loginService) FinishBrokerLogin(ctx context.Context, request *warderv1.FinishBrokerLoginRequest) (*warderv1.FinishBrokerLoginResponse, error) {
	rpc.Release(ctx)
	if err := s.keeper.Finish(ctx, secrets.AuthorizedCredential(ctx), rpc.CallerOf(ctx).Principal.String(), request.GetRedirectUrl(), request.GetState(), request.GetCode()); err != nil {
		return nil, err
	}
	logins, err := s.loginsOfCredential(ctx)
	return &warderv1.FinishBrokerLoginResponse{Logins: logins}, err
}

func (s loginService) EndBrokerLogin(ctx context.Context, _ *warderv1.EndBrokerLoginRequest) (*warderv1.EndBrokerLoginResponse, error) {
	hadLogin, err := s.keeper.End(ctx, secrets.AuthorizedCredential(ctx))
	if err != nil {
		return nil, err
	}
	logins, err := s.loginsOfCredential(ctx)
	return &warderv1.EndBrokerLoginResponse{HadLogin: hadLogin, Logins: logins}, err
}

func (s loginService) ListBrokerLogins(ctx context.Context, _ *warderv1.ListBrokerLoginsRequest) (*warderv1.ListBrokerLoginsResponse, error) {
	if !rpc.ListsKeys(ctx) {
		return &warderv1.ListBrokerLoginsResponse{}, nil
	}
	namespace := rpc.AuthorizedResource(ctx).Namespace
	logins, err := s.list(ctx, func(one brokerlogin.Status) bool { return one.Credential.Namespace == namespace })
	return &warderv1.ListBrokerLoginsResponse{Logins: logins}, err
}

func (s loginService) loginsOfCredential(ctx context.Context) ([]*warderv1.BrokerLogin, error) {
	return s.list(ctx, func(one brokerlogin.Status) bool { return one.Credential == secrets.AuthorizedCredential(ctx) })
}

var states = map[brokerlogin.State]warderv1.BrokerLoginState{
	brokerlogin.Working:   warderv1.BrokerLoginState_BROKER_LOGIN_STATE_WORKING,
	brokerlogin.Unused:    warderv1.BrokerLoginState_BROKER_LOGIN_STATE_UNUSED,
	brokerlogin.Ending:    warderv1.BrokerLoginState_BROKER_LOGIN_STATE_ENDING,
	brokerlogin.Failing:   warderv1.BrokerLoginState_BROKER_LOGIN_STATE_FAILING,
	brokerlogin.LoggedOut: warderv1.BrokerLoginState_BROKER_LOGIN_STATE_NEEDS_PERSON,
}

func (s loginService) list(ctx context.Context, matches func(brokerlogin.Status) bool) (logins []*warderv1.BrokerLogin, err error) {
	all, err := s.keeper.List(ctx)
	for _, one := range all {
		if matches(one) {
			logins = append(logins, &warderv1.BrokerLogin{
				Namespace: one.Credential.Namespace.String(), Name: one.Credential.Name.String(), Profile: one.Profile, Recipe: one.Recipe, Host: one.Host,
				Grant: string(one.Grant), State: states[one.State], Warning: one.Trouble.Warning(),
				BeganAt: rpc.Timestamp(one.Began), RenewedAt: rpc.Timestamp(one.Renewed), TokenExpiresAt: rpc.Timestamp(one.Expires), EndsAt: rpc.Timestamp(one.Ends),
			})
		}
	}
	return logins, err
}
