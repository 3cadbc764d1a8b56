package secrets

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/internal/vaultorigin"
	"warder/keystore/kv"
)

// This file has what the writes of CredentialService need for secrets with a path in Vault.

// newSecretTarget resolves a request to store a credential. Policies see the path in its fields.
func (s credentialService) newSecretTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
	var origin vaultorigin.Origin
	for _, field := range message.(*warderv1.PutCredentialRequest).GetFields() {
		if field.GetName() == vaultorigin.Field {
			origin = vaultorigin.Of(map[string]string{vaultorigin.Field: string(field.GetValue())})
		}
	}
	if origin.Mount != "" {
		target.Context = map[string]any{policy.VaultPathAttribute: origin.FullPath()}
		target.Check = func(caller access.Caller) error { return s.checkPart(ctx, caller, target.Resource, origin.FullPath()) }
	}
	condition := conditionOf(message)
	if err != nil || condition.Path == "" {
		return target, err
	}
	if condition.Path != origin.FullPath() || message.(*warderv1.PutCredentialRequest).GetProfile() != credential.Static {
		return access.Target{}, fmt.Errorf("%w: if_vault needs the profile static, and its path in %s", rpc.ErrField, vaultorigin.Field)
	}
	return s.vaultWriteTarget(ctx, target.Resource, origin, condition)
}

// vaultWriteTarget resolves a write to a path that may be new. As in Vault, a path with only metadata or deleted versions is not new, and
// needs the right to update. The object says whether that is so.
func (s credentialService) vaultWriteTarget(
	ctx context.Context, secret policy.Resource, origin vaultorigin.Origin, condition credential.VaultCondition,
) (access.Target, error) {
	h := credential.Handle{Namespace: secret.Namespace, Name: secret.Name}
	isUpdate, err := s.credentials.HasVaultPath(ctx, h.Namespace, origin)
	target := access.Target{Resource: secret, Context: credential.ContextOfPath(origin.FullPath()), Object: isUpdate}
	target.Action = policy.CredentialWrite
	if isUpdate {
		target.Action = policy.CredentialRotate
	}
	target.Check = func(caller access.Caller) error {
		if err := s.credentials.View(ctx, func(tx *kv.Tx) error { return condition.CheckNew(tx, h, origin) }); err != nil {
			return err
		}
		return s.checkPart(ctx, caller, secret, origin.FullPath())
	}
	return target, err
}

// putForVault serves a PutCredential with if_vault.
func (s credentialService) putForVault(
	ctx context.Context, condition credential.VaultCondition, first credential.Change,
) (*warderv1.PutCredentialResponse, error) {
	write := credential.VaultWrite{Condition: condition, IsUpdate: rpc.AuthorizedObject[bool](ctx)}
	first.ContinuesPath = true
	stored, origin, err := s.credentials.CreateForVault(ctx, AuthorizedCredential(ctx), write, first, s.clock())
	return &warderv1.PutCredentialResponse{
		Credential: s.fromCredential(ctx, stored), VaultOffset: origin.Offset(), VaultLabels: fromVaultLabels(origin.CustomMetadata),
	}, err
}

var errOtherPart = problem.Public(problem.PermissionDenied, "the secret would also be in a part that is not yours",
	problem.Hint("choose another name and path, or ask an administrator for a role in both parts"))

// checkPart refuses a name in somebody else's prefix, and a path in somebody else's folder, unless the name has that path already.
func (s credentialService) checkPart(ctx context.Context, caller access.Caller, secret policy.Resource, path string) error {
	if !s.policies.Current().EntersOtherPart(caller.PolicyRequest(policy.CredentialWrite, secret, credential.ContextOfPath(path))) {
		return nil
	}
	last, err := s.credentials.VaultPath(ctx, credential.Handle{Namespace: secret.Namespace, Name: secret.Name}, 0)
	if err == nil && last != path {
		return errOtherPart
	}
	return err
}

func conditionOf(message any) credential.VaultCondition {
	condition := message.(interface {
		GetIfVault() *warderv1.VaultCondition
	}).GetIfVault()
	_, isDeletion := message.(*warderv1.DeleteCredentialRequest)
	return credential.VaultCondition{Path: condition.GetPath(), Versions: condition.GetVersions(), IsWrite: !isDeletion}
}

// conditionalTarget resolves a change of a credential. If the request has a condition, policies see its path, and nobody is asked to
// approve a request that does not meet it.
func (s credentialService) conditionalTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
	if condition := conditionOf(message); condition.Path != "" {
		h := credential.Handle{Namespace: target.Resource.Namespace, Name: target.Resource.Name}
		target.Context = map[string]any{policy.VaultPathAttribute: condition.Path}
		target.Check = func(access.Caller) error {
			return s.credentials.View(ctx, func(tx *kv.Tx) error { return condition.Check(tx, h) })
		}
	}
	return target, err
}

// restoreTarget resolves a request to restore a version. Policies see its path, and whether that differs from the secret's last one.
func (s secretService) restoreTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
	if err != nil {
		return target, err
	}
	h := credential.Handle{Namespace: target.Resource.Namespace, Name: target.Resource.Name}
	err = s.node.DB.View(ctx, func(tx *kv.Tx) error {
		history, err := credential.ReadHistory(tx, h, s.clock())
		if err != nil {
			return err
		}
		restored := history.RestoredPath(tx, selectorOf(message))
		last, _, _ := credential.VaultPathIn(tx, h, 0) // a restore can replace a damaged value, which has no path
		if restored+last != "" {
			target.Context = map[string]any{policy.RestoredPathAttribute: restored, policy.MovesAttribute: restored != last}
		}
		return nil
	})
	return target, err
}

// withCondition returns a context whose transactions check the request's condition.
func withCondition(ctx context.Context, message any) context.Context {
	return kv.WithCheck(ctx, func(tx *kv.Tx) error { return conditionOf(message).Check(tx, AuthorizedCredential(ctx)) })
}

// continueOrigin adapts the change of a request with if_vault, so that it keeps the active version's origin. It returns that origin.
func (s credentialService) continueOrigin(
	ctx context.Context, request *warderv1.RotateCredentialRequest, change *credential.Change,
) (vaultorigin.Origin, error) {
	origin, err := s.credentials.OriginFor(ctx, AuthorizedCredential(ctx), change.Values)
	if err != nil {
		return origin, err
	}
	if len(request.GetVaultPatch()) == 0 {
		return origin, change.Values.SetOrigin(origin)
	}
	if len(change.Values) > 0 || change.Keep {
		return origin, fmt.Errorf("%w: vault_patch replaces fields and keep_other_fields", rpc.ErrField)
	}
	mayRead, _ := mayReveal(ctx, s.credentials, AuthorizedCredential(ctx), 0)
	change.VaultPatch, change.CannotRead = request.GetVaultPatch(), !mayRead
	return origin, nil
}

// succeedOrigin lets a new secret continue the numbers of a deleted one, and returns what Vault's clients see added to a version's number.
func (s credentialService) succeedOrigin(ctx context.Context, values credential.Values) (offset int64, _ error) {
	given := values.Origin()
	if given.Mount == "" {
		return 0, nil
	}
	origin, err := s.credentials.FirstOrigin(ctx, AuthorizedCredential(ctx), given)
	if err != nil {
		return 0, err
	}
	if origin.Offset() == given.Offset() && origin.RequiresCAS == given.RequiresCAS {
		return given.Offset(), nil
	}
	return origin.Offset(), values.SetOrigin(origin)
}
