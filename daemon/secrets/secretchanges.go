package secrets

import (
	"bytes"
	"context"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/effect"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file has the judges that tell what can be undone from what is final.

var (
	destroysSecret  = effect.Interrupts("destroys a secret, which running programs can no longer read").Destroy()
	destroysVersion = effect.Interrupts("destroys an earlier version of a secret; the active one stays")
	delaysReminders = effect.Loosens("delays or ends the reminders that the secret expires")
)

// withHistory returns a judge for a change of one credential. Nothing counts as kept if its records are damaged.
func withHistory(clock func() time.Time, judge func(*credential.History, *access.Change)) access.Judge {
	return access.Replacing(credentialSettings, func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		at := change.Target.Resource
		history, err := credential.ReadHistory(tx, credential.Handle{Namespace: at.Namespace, Name: at.Name}, clock())
		if err != nil {
			history = &credential.History{}
		}
		change.IsAboutKey = history.Exists() && history.Profile != credential.Static
		judge(history, change)
		return nil
	})
}

func judgeDeletion(history *credential.History, change *access.Change) {
	if history.KeepsDeleted() && !change.Message.(*warderv1.DeleteCredentialRequest).GetDestroy() {
		change.AddQuoting("", effect.Interrupts("deletes a secret, which running programs can no longer read; it can be restored"))
		return
	}
	last, _ := history.Find(credential.Selector{}) // an approval must not cover a secret that was stored and deleted since
	change.Replaces(last.ID)
	change.AddQuoting("", destroysSecret)
}

// judgeDestruction does not count a replaced version as final if it would end with its grace period anyway. It may have leaked.
func judgeDestruction(history *credential.History, change *access.Change) {
	version, _ := history.Find(selectorOf(change.Message)) // the handler returns the error
	change.Replaces(version.ID)
	wouldStay := func(v credential.PastVersion) bool {
		return v.State != keystore.Retired || v.IsHeld() || v.Until.After(v.Ends)
	}
	e := destroysSecret
	if history.ActiveVersion() != 0 && version.State != keystore.Active {
		e = destroysVersion
	}
	e.Destroys = history.ActiveVersion() == 0 || wouldStay(version) || slices.ContainsFunc(history.CopiesOf(version.Version), wouldStay)
	change.AddQuoting("", e)
}

// judgeReplacement finds the new versions that get around the recovery window. That includes those for which there is no place:
// otherwise a stolen key could fill the room, and destroy each later value.
func judgeReplacement(history *credential.History, change *access.Change) {
	request, _ := change.Message.(*warderv1.RotateCredentialRequest)
	switch {
	case history.Window == 0, history.Profile != credential.Static, history.ActiveVersion() == 0:
	case request.GetGrace() != nil && request.GetGrace().AsDuration() == 0:
		change.AddQuoting("", effect.Interrupts("destroys the value that it replaces at once").Destroy())
	case !history.KeepsReplaced():
		const format = "keeps the value that it replaces only for the next %d changes, because %d versions are kept already; " +
			"warder secret destroy makes room, and %s ends reads without destroying it"
		remedy := "warder identity revoke"
		if history.KeepsDeleted() {
			remedy = "warder secret delete"
		}
		change.AddQuoting("", effect.Interrupts(format, credential.MaxExtras, credential.MaxKept, remedy).Destroy())
	}
}

func judgeRestore(history *credential.History, change *access.Change) {
	source, _ := history.Find(selectorOf(change.Message)) // the handler returns the error
	change.Replaces(source.ID)
	change.AddQuoting("", effect.Loosens("brings back an earlier value with its path in Vault, if any; today's readers can read it"))
	if history.Exists() {
		change.Needs = append(change.Needs, access.Permission{Action: policy.CredentialRotate, Resource: change.Target.Resource})
		judgeReplacement(history, change)
	}
}

func judgeAnnotation(history *credential.History, change *access.Change) {
	before, after := history.Active().Expires, toMetadata(change.Message.(*warderv1.AnnotateSecretRequest).GetMetadata()).Expires
	change.Replaces(before, history.Labels)
	if after != nil && credential.DelaysExpiry(before, *after) {
		change.AddQuoting("", delaysReminders)
	}
}

// judgeKeptExpiry judges a new version that keeps fields as [judgeAnnotation] judges the version that has them.
func judgeKeptExpiry(clock func() time.Time) access.Judge {
	return func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		request := change.Message.(*warderv1.RotateCredentialRequest)
		if !request.GetKeepOtherFields() {
			return nil
		}
		next := credential.Change{
			Values: credential.Values{}, Keep: true, Remove: request.GetRemoveFields(), From: request.GetKeepFromVersion(),
			Metadata: toMetadata(request.GetMetadata()),
		}
		defer next.Values.Wipe()
		for _, field := range request.GetFields() {
			next.Values[field.GetName()] = keystore.NewSecret(bytes.Clone(field.GetValue()))
		}
		at := change.Target.Resource
		if credential.DelaysKeptExpiry(tx, credential.Handle{Namespace: at.Namespace, Name: at.Name}, next, clock()) {
			change.AddQuoting("", delaysReminders)
		}
		return nil
	}
}

func judgeWindow(_ context.Context, tx *kv.Tx, change *access.Change) error {
	before, _, err := credential.RecoveryWindow(tx)
	change.Replaces(before)
	switch after := change.Message.(*warderv1.SetRecoveryWindowRequest).GetWindow().AsDuration(); {
	case after < before:
		const format = "shortens the recovery window from %s to %s, and destroys the secrets that were deleted or replaced earlier"
		change.AddQuoting("", effect.Loosens(format, before, after).Destroy())
	case after > before:
		change.AddQuoting("", effect.Loosens("keeps deleted and replaced secrets for %s instead of %s", after, before).AsTyped())
	}
	return err
}
