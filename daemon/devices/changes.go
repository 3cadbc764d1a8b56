package devices

import (
	"context"
	"errors"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/fleet"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// This file has the judges of the rows of devices.

var deletesProfile = access.Replacing(profileSettings, access.Interrupts("nobody can get or renew a certificate with the profile"))

func profileSettings(tx *kv.Tx, namespace, name identity.Name) (ca.Profile, error) {
	stored, err := ca.GetProfile(tx, namespace, name)
	stored.ChallengeKey, stored.Order = "", 0
	return stored, err
}

// judgeLockouts names the servers and devices that could renew with a profile, and cannot with its next settings.
func (s caService) judgeLockouts(_ context.Context, tx *kv.Tx, change *access.Change) error {
	at, is := change.Target.Resource, change.Message.(*warderv1.PutDeviceProfileRequest).GetProfile()
	was, err := ca.GetProfile(tx, at.Namespace, at.Name)
	if err != nil {
		return nil //nolint:nilerr // nobody renews with a missing or damaged profile
	}
	var stopped []identity.Principal
	if was.ACME && !is.GetAcme() {
		if stopped, err = acme.UsersOfProfile(tx, at.Namespace, at.Name); err != nil {
			return err
		}
	}
	if grace := is.GetRenewAfterExpiry().AsDuration(); grace < was.RenewAfterExpiry {
		late, err := s.devices.LockedOutBy(tx, was, grace)
		if err != nil {
			return err
		}
		stopped = append(stopped, late...)
	}
	if len(stopped) > 0 {
		names := effect.NameSome(slicesx.Map(stopped, identity.Principal.String))
		change.Add(effect.Interrupts("stops the renewals of %s", names).StopPrograms())
	}
	return nil
}

func judgePutProfile(_ context.Context, tx *kv.Tx, change *access.Change) error {
	at, is := change.Target.Resource, change.Message.(*warderv1.PutDeviceProfileRequest).GetProfile()
	what, holders := "sets which devices may enrol, and what their certificates allow", "devices"
	if is.GetServices() != nil {
		what, holders = "sets which certificates services can get", "services"
	}
	change.AddQuoting("", effect.Loosens("%s", what).AsTyped())
	was, err := ca.GetProfile(tx, at.Namespace, at.Name)
	if errors.Is(err, ca.ErrNoProfile) {
		return nil
	} else if err != nil {
		return err
	}
	if was.CA.String() != is.GetCa() {
		const text = "moves the %s from the CA %s to %s, which their servers must trust"
		change.Add(effect.Interrupts(text, holders, was.CA, is.GetCa()).ToAccept())
	}
	if change.Message.(*warderv1.PutDeviceProfileRequest).GetMoveServersNow() {
		change.Add(effect.Interrupts("moves servers to the CA %s at once, so devices refuse them until they have renewed", is.GetCa()).ToAccept())
	}
	if was.ACME && !is.GetAcme() {
		change.Add(effect.Interrupts("switches ACME off, so servers can no longer renew or revoke their certificates").ToAccept())
	}
	if is.GetRenewAfterExpiry().AsDuration() < was.RenewAfterExpiry {
		change.Add(effect.Interrupts("shortens renew_after_expiry, also for devices that are away now").ToAccept())
	}
	return nil
}

// judgeToken finds no loosening in a station's routine token, for which the target has no Control. The import and the station's permit have loosened.
func judgeToken(_ context.Context, _ *kv.Tx, change *access.Change) error {
	if change.Target.Control != nil {
		change.AddQuoting("", effect.Loosens("lets the token's holder enrol as the device").AsTyped())
	}
	options := change.Target.Object.(invitation).options
	if options.RevokeEarlier || options.DropGroups {
		change.Add(effect.Interrupts("ends the device's unused tokens"))
	}
	if options.DropGroups {
		device := change.Target.Resource
		device.Type = policy.Identity
		change.Add(effect.Interrupts("removes the device from the groups that are not from its profile"))
		change.Needs = append(change.Needs, access.Permission{
			Action: policy.IdentitySetGroups, Resource: device, Context: map[string]any{"kind": identity.Device.String()},
		})
	}
	return nil
}

func judgeImport(_ context.Context, _ *kv.Tx, change *access.Change) error {
	change.IsDryRun = change.Message.(*warderv1.ImportDevicesRequest).GetDryRun()
	if !change.IsDryRun {
		change.AddQuoting("", effect.Loosens("lists devices, which may then enrol with their profiles").AsTyped())
	}
	return nil
}

func judgeState(_ context.Context, _ *kv.Tx, change *access.Change) error {
	request := change.Message.(*warderv1.SetDeviceStateRequest)
	state := states[request.GetState()]
	switch state {
	case fleet.Suspended, fleet.Revoked:
		change.Add(effect.Interrupts("cuts the device off: it is %s", state))
	case fleet.Pending:
		change.AddQuoting("", effect.Loosens("lets another device take this one's place").AsTyped(),
			effect.Interrupts("cuts the present device off"))
	default:
		change.AddQuoting("", effect.Loosens("ends the device's suspension").AsTyped())
		return nil
	}
	if state != fleet.Suspended && !request.GetKeepReadings() {
		change.Add(effect.Interrupts("voids the device's readings"))
	}
	return nil
}
