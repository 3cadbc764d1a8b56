package devices

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/fleet"
	"warder/keystore/kv"
)

type fleetService struct {
	db      *kv.DB
	devices *fleet.Store
	clock   func() time.Time
	lister  *rpc.Lister
}

func newFleetService(db *kv.DB, devices *fleet.Store, clock func() time.Time) *rpc.Service {
	s := fleetService{db, devices, clock, rpc.NewLister()}
	return rpc.NewService[warderv1connect.FleetServiceHandler](warderv1connect.RegisterFleetServiceHandler, s, rpc.Rows{
		"ImportDevices": {
			Action: deviceImport, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.NamespaceTarget,
			Judge: judgeImport, JudgedFields: 8,
		},
		"GetDevice": {Action: deviceRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByName(policy.Device)},
		"ListDevices": {
			Action: deviceRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {deviceRead}},
		},
		"SetDeviceState": {
			Action: deviceSetState, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.stateTarget,
			Judge: access.Replacing(fleet.StandingIn, judgeState), JudgedFields: 5, ControlsIdentity: true,
			Asks: access.Asks{access.MayNeedElsewhere: {deviceSetState}},
		},
		"DeleteDevice": {
			Action: deviceSetState, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.deletionTarget,
			Judge: access.Replacing(fleet.StandingIn, access.Loosens("forgets the device, and frees its name")), JudgedFields: 2,
			ControlsIdentity: true, Asks: access.Asks{access.MayNeedElsewhere: {deviceSetState}},
		},
	})
}

var states = rpc.Enum[warderv1.DeviceState, fleet.State]{
	warderv1.DeviceState_DEVICE_STATE_PENDING: fleet.Pending, warderv1.DeviceState_DEVICE_STATE_ACTIVE: fleet.Active, warderv1.DeviceState_DEVICE_STATE_EXPIRED: fleet.Expired,
	warderv1.DeviceState_DEVICE_STATE_SUSPENDED: fleet.Suspended, warderv1.DeviceState_DEVICE_STATE_REVOKED: fleet.Revoked,
}

func (s fleetService) ImportDevices(ctx context.Context, request *warderv1.ImportDevicesRequest) (*warderv1.ImportDevicesResponse, error) {
	var rows []fleet.Row
	for _, entry := range request.GetEntries() {
		rows = append(rows, fleet.Row{Name: entry.GetName(), ID: entry.GetId(), Model: entry.GetModel(), Profile: entry.GetProfile(), Labels: entry.GetLabels()})
	}
	outcomes, err := s.devices.Import(ctx, rpc.AuthorizedResource(ctx).Namespace, rows, request.GetDryRun())
	response := &warderv1.ImportDevicesResponse{}
	for _, outcome := range outcomes {
		result := &warderv1.ImportedDevice{Name: outcome.Name.String(), Outcome: warderv1.ImportOutcome_IMPORT_OUTCOME_UNCHANGED}
		switch {
		case outcome.Refusal != nil:
			result.Outcome, result.Problem = warderv1.ImportOutcome_IMPORT_OUTCOME_REFUSED, outcome.Refusal.Error()
		case outcome.Created:
			result.Outcome = warderv1.ImportOutcome_IMPORT_OUTCOME_CREATED
		case outcome.Changed:
			result.Outcome = warderv1.ImportOutcome_IMPORT_OUTCOME_UPDATED
		}
		response.Results = append(response.Results, result)
	}
	return response, err
}

func fromStatus(d fleet.Status) *warderv1.Device {
	return &warderv1.Device{
		Namespace: d.Principal.Namespace.String(), Name: d.Principal.Name.String(), Id: d.ID, Model: d.Model, Labels: d.Labels, Profile: d.Profile.String(),
		LastContact: rpc.Timestamp(d.Contact), CertificateNotAfter: rpc.Timestamp(d.NotAfter), CertificateSerial: d.Latest.Serial, State: states.Wire(d.State),
		HasEnrolled: d.HasEnrolled, AdmittedBy: d.AdmittedBy, Problem: describeProblem(d), MayHaveReadings: d.MayHaveReadings,
	}
}

func describeProblem(d fleet.Status) string {
	if d.LostCA.IsZero() {
		return ""
	}
	const format = "the servers of its profile refuse it, because a restore or a change of profile has lost its CA %s: " +
		"run warder identity renew on the device"
	return fmt.Sprintf(format, d.LostCA)
}

func (s fleetService) GetDevice(ctx context.Context, _ *warderv1.GetDeviceRequest) (*warderv1.GetDeviceResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	found, err := s.devices.Get(ctx, fleet.Principal(at.Namespace, at.Name))
	return &warderv1.GetDeviceResponse{Device: fromStatus(found)}, err
}

func (s fleetService) ListDevices(ctx context.Context, request *warderv1.ListDevicesRequest) (*warderv1.ListDevicesResponse, error) {
	namespace := rpc.AuthorizedResource(ctx).Namespace
	filter := fleet.Filter{Labels: request.GetLabels(), State: states[request.GetState()], ID: request.GetId(), Search: request.GetSearch()}
	filter.AdmittedBy = strings.ToLower(request.GetAdmittedBy())
	texts, next, err := s.lister.Page(fmt.Sprintf("%s %q", namespace, filter), request.GetPageSize(), request.GetPageToken(), func() ([]string, error) {
		return s.devices.Names(ctx, namespace, filter)
	})
	if err != nil {
		return nil, err
	}
	names, _ := rpc.ToNames(texts) // the names of stored devices
	found, err := s.devices.GetAll(ctx, namespace, names)
	response := &warderv1.ListDevicesResponse{Devices: rpc.ConvertAll(found, fromStatus), NextPageToken: next}
	namesOthers := len(found) == 0 || (request.GetPageToken() == "" && request.GetWithOtherNamespaces())
	if err == nil && namesOthers {
		response.OtherNamespaces, err = rpc.OtherNamespaces(ctx, deviceRead, s.devices.Namespaces)
	}
	return response, err
}

// stateTarget resolves a change of a device's state. Resuming and replacing a device let somebody act as that device.
func (s fleetService) stateTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Device)(ctx, caller, message)
	state := states[message.(*warderv1.SetDeviceStateRequest).GetState()]
	if target.Context = map[string]any{"state": string(state)}; state == fleet.Active || state == fleet.Pending {
		target.Control = &access.IdentityControl{Identity: fleet.Principal(target.Resource.Namespace, target.Resource.Name)}
	}
	if err == nil && state == fleet.Pending {
		s.needResume(ctx, &target)
	}
	return target, err
}

func (s fleetService) SetDeviceState(ctx context.Context, request *warderv1.SetDeviceStateRequest) (*warderv1.SetDeviceStateResponse, error) {
	at, state := rpc.AuthorizedResource(ctx), states[request.GetState()]
	device := fleet.Principal(at.Namespace, at.Name)
	transition := fleet.Transition{
		To: state, ID: request.GetId(), MayResume: mayResume(ctx, state), KeepsReadings: request.GetKeepReadings(),
		By: rpc.CallerOf(ctx).Principal,
	}
	if err := s.devices.SetState(ctx, device, transition); err != nil {
		return nil, err
	}
	found, err := s.devices.Get(ctx, fleet.Principal(at.Namespace, at.Name))
	if err != nil {
		return nil, kv.WrapPostCommitReadError(err)
	}
	response := &warderv1.SetDeviceStateResponse{Device: fromStatus(found)}
	if state == fleet.Active {
		return response, nil
	}
	response.Warnings = s.devices.WarnOfForgotten(ctx, device)
	err = s.db.View(ctx, func(tx *kv.Tx) error {
		end, err := fleet.ForgottenCertificateEnd(tx, device.Namespace)
		response.MissedCertificateExpiresAt = rpc.Timestamp(end)
		return errors.Join(err, s.describeTokens(tx, transition, response))
	})
	return response, kv.WrapPostCommitReadError(err)
}

// describeTokens says in the response if a transition may have missed some of the device's delegated tokens.
func (s fleetService) describeTokens(tx *kv.Tx, t fleet.Transition, response *warderv1.SetDeviceStateResponse) error {
	if t.KeepsReadings {
		return nil
	}
	until, err := delegation.UnlistableUntil(tx, s.clock())
	response.MissedTokensExpireAt = rpc.Timestamp(until)
	return err
}

func (s fleetService) deletionTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Device)(ctx, caller, message)
	target.Context = map[string]any{"state": "deleted"}
	if err == nil {
		s.needResume(ctx, &target)
	}
	return target, err
}

func (s fleetService) DeleteDevice(ctx context.Context, _ *warderv1.DeleteDeviceRequest) (*warderv1.DeleteDeviceResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	device := fleet.Principal(at.Namespace, at.Name)
	if err := s.devices.Delete(ctx, device, needsResume(ctx)); err != nil {
		return nil, err
	}
	return &warderv1.DeleteDeviceResponse{Warnings: s.devices.WarnOfForgotten(ctx, device)}, nil
}
