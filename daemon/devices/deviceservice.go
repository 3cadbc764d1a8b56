package devices

import (
	"context"
	"errors"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/attestation"
	"warder/daemon/devices/enrolment"
	"warder/daemon/devices/fleet"
	"warder/keystore/kv"
)

type deviceService struct {
	fleet     *fleet.Store
	authority *pki.Authority
}

// NewDeviceService returns warder.v1.DeviceService.
func NewDeviceService(devices *fleet.Store, authority *pki.Authority) *rpc.Service {
	s, token := deviceService{devices, authority}, admission.InMessage(identity.Device)
	return rpc.NewService[warderv1connect.DeviceServiceHandler](warderv1connect.RegisterDeviceServiceHandler, s, rpc.Rows{
		"CreateEnrolmentToken": {
			Action: policy.DeviceEnrolmentToken, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.invitationTarget,
			Judge: access.Replacing(fleet.StandingIn, access.Both(judgeToken, judgeTokenProfile)), JudgedFields: 9, ControlsIdentity: true,
			Asks: access.Asks{access.MayNeedElsewhere: {policy.IdentitySetGroups, policy.IdentityIssueCertificate, deviceImport}},
		},
		"RevokeEnrolmentTokens": {
			Action: policy.DeviceEnrolmentToken, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.tokensTarget,
			Judge: access.Interrupts("ends the device's unused tokens"), JudgedFields: 2,
		},
		"EnrolDevice": {Callers: access.Admitted, EvidenceInMessage: token, Limit: ratelimit.Unauthenticated, Resolve: s.enrolmentTarget},
		"ChallengeTPM": {
			Callers: access.Admitted, EvidenceInMessage: token, Limit: ratelimit.Unauthenticated, Resolve: rpc.TargetByCaller(policy.Device),
		},
	}).ForWorkloads("CreateEnrolmentToken", "RevokeEnrolmentTokens")
}

// invitation is the object of a request for an enrolment token.
type invitation struct {
	token      enrolment.Token
	options    fleet.InviteOptions
	keptGroups []identity.Name
}

func (s deviceService) CreateEnrolmentToken(ctx context.Context, request *warderv1.CreateEnrolmentTokenRequest) (*warderv1.CreateEnrolmentTokenResponse, error) {
	invited := rpc.AuthorizedObject[invitation](ctx)
	token := invited.token
	lacksProfile := token.Profile.IsZero() && s.fleet.HasProfiles(ctx, token.Device.Namespace)
	text, expires, err := s.fleet.Invite(ctx, rpc.CallerAsTokenCreator(ctx), token,
		request.GetTtl().AsDuration(), invited.options)
	response := &warderv1.CreateEnrolmentTokenResponse{
		Token: text, ExpiresAt: rpc.Timestamp(expires), LacksProfile: lacksProfile,
		KeptGroups: rpc.ConvertAll(invited.keptGroups, identity.Name.String),
	}
	if request.GetReEnrol() { // the use of the token revokes the device's certificates
		response.Warnings = s.fleet.WarnOfForgotten(ctx, token.Device)
	}
	return response, err
}

// tokensTarget resolves a revocation of enrolment tokens. Policies see the same context as for a token with the inventory's profile.
func (s deviceService) tokensTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Device)(ctx, caller, message)
	if err != nil {
		return target, err
	}
	device, err := s.fleet.Get(ctx, fleet.Principal(target.Resource.Namespace, target.Resource.Name))
	if err != nil && !errors.Is(err, fleet.ErrNotFound) { // only a permitted caller learns that, from the handler
		return target, err
	}
	target.Context = map[string]any{"profile": device.Profile.String(), "listed": !device.Profile.IsZero()}
	return target, nil
}

func (s deviceService) RevokeEnrolmentTokens(
	ctx context.Context, _ *warderv1.RevokeEnrolmentTokensRequest,
) (*warderv1.RevokeEnrolmentTokensResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	return &warderv1.RevokeEnrolmentTokensResponse{}, s.fleet.RevokeTokens(ctx, fleet.Principal(at.Namespace, at.Name))
}

// invitationTarget resolves a request for an enrolment token, which sets the device's groups. A token for a registered device lets its holder
// take that device's place, so it also needs the right to issue certificates for the device.
//
// A workload can hold no right to give groups without an approval. Its permit names this action on purpose, so it covers a routine token.
func (s deviceService) invitationTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.CreateEnrolmentTokenRequest)
	resource, err := rpc.NamedResource(policy.Device, request)
	if err != nil {
		return access.Target{}, err
	}
	token := enrolment.Token{Device: fleet.Principal(resource.Namespace, resource.Name), KeepsReadings: request.GetKeepReadings()}
	if token.Groups, err = rpc.ToNames(request.GetGroups()); err != nil {
		return access.Target{}, err
	}
	if err := token.Profile.UnmarshalText([]byte(request.GetProfile())); err != nil {
		return access.Target{}, err
	}
	options := fleet.InviteOptions{
		ReEnrol: request.GetReEnrol(), RevokeEarlier: request.GetRevokeEarlier(), DropGroups: request.GetDropGroups(),
	}
	planned, refusal := s.fleet.PlanInvitation(ctx, &token, options) // only a permitted caller learns the refusal
	target := access.Target{
		Resource: resource, Object: invitation{token, options, planned.KeptGroups}, Check: func(access.Caller) error { return refusal },
		Context: map[string]any{"profile": token.Profile.String(), "listed": planned.IsListed},
	}
	if !planned.IsRoutine || caller.Principal.Kind != identity.Workload {
		target.Control = &access.IdentityControl{Identity: token.Device, Groups: token.Groups, SetsGroups: true}
	}
	if token.Registered {
		resource.Type = policy.Identity
		target.Also = &access.Permission{Action: policy.IdentityIssueCertificate, Resource: resource, Context: map[string]any{"kind": identity.Device.String()}}
	}
	return target, nil
}

func (s deviceService) EnrolDevice(ctx context.Context, _ *warderv1.EnrolDeviceRequest) (*warderv1.EnrolDeviceResponse, error) {
	issued, err := s.fleet.Enrol(ctx, rpc.AuthorizedObject[fleet.Application](ctx))
	if err != nil {
		return nil, err
	}
	message, err := rpc.FromCertificate(ctx, s.authority, issued)
	if err == nil {
		message.CaCertificatePem, message.DeviceCaPem, err = s.fleet.AnchorsPEM(ctx, rpc.CallerOf(ctx).Principal)
	}
	return &warderv1.EnrolDeviceResponse{Certificate: message, Principal: rpc.FromPrincipal(rpc.CallerOf(ctx).Principal)}, kv.WrapPostCommitReadError(err)
}

func (s deviceService) enrolmentTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.EnrolDeviceRequest)
	return s.fleet.EnrolmentTarget(ctx, fleet.Application{
		Device: caller.Principal, Token: request.GetToken(), CSR: request.GetCsr(), TPM: toTPMKeys(request.GetTpm()), TPMSecret: request.GetTpmSecret(),
	})
}

func (s deviceService) ChallengeTPM(ctx context.Context, request *warderv1.ChallengeTPMRequest) (*warderv1.ChallengeTPMResponse, error) {
	blob, secret, err := s.fleet.ChallengeTPM(ctx, request.GetToken(), toTPMKeys(request.GetTpm()))
	return &warderv1.ChallengeTPMResponse{CredentialBlob: blob, EncryptedSecret: secret}, err
}

func toTPMKeys(message *warderv1.TPMKeys) attestation.Keys {
	return attestation.Keys{Endorsement: message.GetEndorsementCertificate(), Key: message.GetKey()}
}
