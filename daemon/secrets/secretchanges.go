package secrets

import (
	"bytes"
	"context"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/requests/access"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file has the judges that tell what can be undone from what is final.

var (
	destroysSecret  = effect.Interrupts("destroys a secret, which running programs can no longer read").Destroy()
	destroysVersion = effect.Interrupts("destroys an earlier version of a secret, and the others with its values; the active one stays")
	delaysReminders = effect.Loosens("delays or ends the reminders that the secret expires")
)

// historyReader is [credential.ReadHistory] or [credential.ReadPresent].
type historyReader func(*kv.Tx, credential.Handle, time.Time) (*credential.History, error)

// withHistory returns a judge for a change of one credential. Nothing counts as kept if its records are damaged.
func withHistory(clock func() time.Time, judge func(*credential.History, *access.Change)) access.Judge {
	return judgeBy(credential.ReadHistory, clock, judge)
}

// withPresent is [withHistory] with only the newest version, for a write that must cost the same however many there are.
func withPresent(clock func() time.Time, judge func(*credential.History, *access.Change)) access.Judge {
	return judgeBy(credential.ReadPresent, clock, judge)
}

func judgeBy(read historyReader, clock func() time.Time, judge func(*credential.History, *access.Change)) access.Judge {
	return access.Replacing(credentialSettings, func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		at := change.Target.Resource
		history, err := read(tx, credential.Handle{Namespace: at.Namespace, Name: at.Name}, clock())
		if err != nil {
			history = &credential.History{}
		}
		change.IsRestricted = history.Exists() && history.Profile != credential.Static
		judge(history, change)
		return nil
	})
}

func judgeDeletion(clock func() time.Time) access.Judge {
	undoable := withPresent(clock, func(history *credential.History, change *access.Change) {
		isMissingInVault := !history.Exists() && conditionOf(change.Message).Path != "" // the condition then refuses the request
		if history.Keeps() || isMissingInVault {
			change.AddQuoting("", effect.Interrupts("deletes a secret, which running programs can no longer read; it can be restored"))
		} else {
			change.AddQuoting("", destroysSecret)
		}
	})
	final := withHistory(clock, func(history *credential.History, change *access.Change) {
		last, _ := history.Find(credential.Selector{}) // an approval must not cover a secret that was stored and deleted since
		change.Replaces(last.ID)
		change.AddQuoting("", destroysSecret)
	})
	return func(ctx context.Context, tx *kv.Tx, change *access.Change) error {
		if change.Message.(*warderv1.DeleteCredentialRequest).GetDestroy() {
			return final(ctx, tx, change)
		}
		return undoable(ctx, tx, change)
	}
}

// judgeDestruction does not count a replaced version as final if it would end with its grace period anyway. It may have leaked.
func judgeDestruction(history *credential.History, change *access.Change) {
	version, _ := history.Find(selectorOf(change.Message)) // the handler returns the error
	change.Replaces(version.ID)
	wouldStay := version.State != keystore.Retired || history.Keeps()
	e := destroysSecret
	if history.ActiveVersion() != 0 && version.State != keystore.Active {
		e = destroysVersion
	}
	e.Destroys = history.ActiveVersion() == 0 || wouldStay || slices.ContainsFunc(history.All(), credential.PastVersion.IsHeld)
	change.AddQuoting("", e)
}

// judgeReplacement finds the new versions that get around the recovery window.
func judgeReplacement(history *credential.History, change *access.Change) {
	if history.Keeps() && destroysReplaced(change.Message.(*warderv1.RotateCredentialRequest)) {
		change.AddQuoting("", effect.Interrupts("destroys the value that it replaces at once").Destroy())
	}
}

func destroysReplaced(request *warderv1.RotateCredentialRequest) bool {
	return request.GetGrace() != nil && request.GetGrace().AsDuration() == 0
}

func judgeRestore(history *credential.History, change *access.Change) {
	source, _ := history.Find(selectorOf(change.Message)) // the handler returns the error
	change.Replaces(source.ID)
	change.AddQuoting("", effect.Loosens("brings back an earlier value with its path in Vault, if any; today's readers can read it").AsTyped())
	if history.Exists() {
		change.Needs = append(change.Needs, access.Permission{Action: policy.CredentialRotate, Resource: change.Target.Resource})
	}
}

func judgeAnnotation(history *credential.History, change *access.Change) {
	request := change.Message.(*warderv1.AnnotateSecretRequest)
	before, after := history.Active().Expires, toMetadata(request.GetMetadata()).Expires
	change.Replaces(before, history.Labels)
	if fields := request.GetNotSecret(); fields != "" {
		change.AddQuoting("", effect.Loosens("lets identity exposure pass without a new value for %s", fields).AsTyped())
	}
	if after != nil && credential.DelaysExpiry(before, *after) {
		change.AddQuoting("", delaysReminders)
	}
}

// judgeKeptExpiry judges a new version that keeps fields as [judgeAnnotation] judges the version that has them.
func judgeKeptExpiry(clock func() time.Time) access.Judge {
	return func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		request := change.Message.(*warderv1.RotateCredentialRequest)
		if !request.GetKeepOtherFields() && len(request.GetVaultPatch()) == 0 {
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
		h := credential.Handle{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name}
		if patch := request.GetVaultPatch(); len(patch) > 0 {
			next.VaultPatch = patch
			next, _ = next.WithVaultPatch(tx, h) // the handler returns the error
			defer next.Values.Wipe()
		}
		if credential.DelaysKeptExpiry(tx, h, next, clock()) {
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
