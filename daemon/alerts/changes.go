package alerts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// This file has the judges of the rows of alerts.

// judgeAcknowledgement counts each open alert, because a closed one gets no further message and no response.
func judgeAcknowledgement(_ context.Context, tx *kv.Tx, change *access.Change) error {
	a, err := watch.ReadAlert(tx, change.Target.Resource.Namespace, change.Message.(*warderv1.AcknowledgeAlertRequest).GetId())
	switch {
	case errors.Is(err, watch.ErrNotFound):
	case err != nil:
		return err
	case !a.Acknowledged.IsZero():
	case a.Response == watch.Throttle:
		change.Add(effect.Loosens("closes the alert %s (%s), and ends the throttle of %s", a.ID, a.Kind, a.Identity).Announce())
	default:
		change.Add(effect.Loosens("closes the alert %s (%s)", a.ID, a.Kind).AsTyped())
	}
	return nil
}

// selectorOf returns the alerts that a request selects, and a text for them. The handler refuses an invalid identity.
func selectorOf(request interface {
	GetKind() string
	GetIdentity() *warderv1.Principal
},
) (watch.Selector, string) {
	who, _ := rpc.ToOptionalPrincipal(request.GetIdentity())
	text := "alerts of the kind " + request.GetKind()
	if request.GetIdentity() != nil {
		text += " about " + who.String()
	}
	return watch.Selector{Kind: detect.Kind(request.GetKind()), Identity: who}, text
}

func judgeMute(_ context.Context, _ *kv.Tx, change *access.Change) error {
	request := change.Message.(*warderv1.MuteAlertsRequest)
	if duration := request.GetDuration().AsDuration(); duration != 0 {
		_, alerts := selectorOf(request)
		change.Add(effect.Loosens("mutes %s for %s", alerts, duration).AsTyped().Announce())
	}
	return nil
}

func judgeResponse(_ context.Context, tx *kv.Tx, change *access.Change) error {
	request := change.Message.(*warderv1.SetAlertResponseRequest)
	selector, alerts := selectorOf(request)
	settings, err := watch.ReadSettings(tx, change.Target.Resource.Namespace)
	before := settings.ResponseTo(selector)
	change.Replaces(before)
	settings.Rules = slices.DeleteFunc(settings.Rules, func(r watch.Rule) bool { return r.Selector == selector })
	after := cmp.Or(responses[request.GetResponse()], settings.ResponseTo(selector))
	if after.IsWeakerThan(before) {
		change.Add(effect.Loosens("answers %s with %s instead of %s", alerts, after, before).Announce())
	}
	if after == watch.Suspend && before != after {
		change.Add(effect.Interrupts("%s will disable their identity, whose exits then fail", alerts))
	}
	return err
}

func judgeDecoy(_ context.Context, _ *kv.Tx, change *access.Change) error {
	if !change.Message.(*warderv1.SetDecoyRequest).GetDecoy() {
		change.Add(effect.Loosens("makes a decoy an ordinary credential").AsTyped().Announce()) // receivers need not learn the names of decoys
	}
	return nil
}

func judgePutReceiver(_ context.Context, tx *kv.Tx, change *access.Change) error {
	r := change.Target.Object.(notify.Receiver)
	exists, err := noteStoredReceiver(tx, change, r.Name)
	if exists {
		silence(change, r.Name, effect.Loosens("replaces the receiver %s, whose messages may stop or go elsewhere", r.Name))
	} else {
		change.Add(effect.Loosens("adds the receiver %s, which learns what happens in the namespace", r.Name).AsTyped())
	}
	if slices.Contains(r.Events, notify.Command) {
		change.Add(effect.Loosens("lets the chat of %s give commands as %s", r.Name, r.Commands.As.Principal).AsTyped().Announce())
	}
	return err
}

func noteStoredReceiver(tx *kv.Tx, change *access.Change, name identity.Name) (exists bool, _ error) {
	all, err := notify.ListIn(tx, change.Target.Resource.Namespace)
	for _, r := range all {
		if r.Name == name {
			change.Replaces(r.Type, r.Credential, r.Server, r.Bot, r.Events, r.Commands.As)
			return true, err
		}
	}
	return false, err
}

func judgeDeleteReceiver(_ context.Context, tx *kv.Tx, change *access.Change) error {
	_, _ = noteStoredReceiver(tx, change, change.Target.Object.(identity.Name)) // a damaged one must stay removable
	name := change.Target.Object.(identity.Name)
	silence(change, name, effect.Loosens("removes the receiver %s, which gets no further message", name).AsTyped())
	return nil
}

func silence(change *access.Change, receiver identity.Name, e effect.Effect) {
	change.AddQuoting(notifyWrite.Reader(), e.Announce())
	change.Silences = append(change.Silences, receiver)
}

// credentialJudges says what the changes of a credential mean for the receivers that use it.
func credentialJudges(clock func() time.Time) map[string]access.Judge {
	judges := map[string]access.Judge{
		warderv1connect.CredentialServicePutCredentialProcedure:            judgeReceiverCredential, // a receiver outlives its credential
		warderv1connect.CredentialServiceRotateCredentialProcedure:         judgeReceiverCredential,
		warderv1connect.CredentialServiceDestroyCredentialVersionProcedure: judgeReceiverCredential,
		warderv1connect.CredentialServiceDeleteCredentialProcedure:         judgeReceiverCredential,
		warderv1connect.VaultSecretServiceDeleteVaultSecretProcedure:       judgeReceiverCredential,
		warderv1connect.VaultSecretServiceUndeleteVaultSecretProcedure:     judgeReceiverCredential,
		warderv1connect.SecretServiceRestoreSecretProcedure:                judgeReceiverCredential,
		warderv1connect.ExchangeServiceSetCredentialProfileProcedure:       judgeReceiverCredential,
	}
	for procedure, judge := range secrets.ReplacementJudges(clock, judgeStoppedReceivers) {
		judges[procedure] = access.Both(judges[procedure], judge)
	}
	return judges
}

// judgeStoppedReceivers names the receivers that work with a secret's present value, and not with the next one.
func judgeStoppedReceivers(_ context.Context, tx *kv.Tx, change *access.Change, values secrets.Replacement) error {
	at := change.Target.Resource
	all, err := notify.ListIn(tx, at.Namespace)
	for _, r := range all {
		if r.Credential != at.Name || !r.WorksWith(toFields(values.Before)) || r.WorksWith(toFields(values.After)) {
			continue
		}
		const text = "stops all messages to the receiver %[1]s/%[2]s; to move it, store the new address as another secret, and run " +
			"warder notify add %[1]s/%[2]s --type %[3]s --credential NAME; to end it, run warder notify remove %[1]s/%[2]s"
		change.AddQuoting(notifyWrite.Reader(), effect.Interrupts(text, r.Namespace, r.Name, r.Type).StopPrograms())
	}
	return err
}

func judgeReceiverCredential(_ context.Context, tx *kv.Tx, change *access.Change) error {
	at := change.Target.Resource
	if request, ok := change.Message.(*warderv1.DestroyCredentialVersionRequest); ok {
		stored, err := credential.Read(tx, credential.Handle{Namespace: at.Namespace, Name: at.Name})
		if err == nil && stored.ActiveVersion() != request.GetVersion() {
			return nil
		}
	}
	all, err := notify.ListIn(tx, at.Namespace)
	for _, r := range all {
		if r.Credential == at.Name {
			silence(change, r.Name, effect.Loosens("changes the credential of the receiver %s, whose messages may stop", r.Name))
		}
	}
	return err
}
