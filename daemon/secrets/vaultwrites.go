package secrets

import (
	"context"
	"encoding/json"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/internal/vaultorigin"
	"warder/keystore"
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
	return target, err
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
	return credential.VaultCondition{Path: condition.GetPath(), Versions: condition.GetVersions()}
}

// conditionalTarget resolves a change of a credential. If the request has a condition, policies see its path, and nobody is asked to
// approve a request that does not meet it.
func (s credentialService) conditionalTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
	if condition := conditionOf(message); condition.Path != "" {
		h := credential.Handle{Namespace: target.Resource.Namespace, Name: target.Resource.Name}
		target.Context = map[string]any{policy.VaultPathAttribute: condition.Path}
		target.Check = func(access.Caller) error {
			return s.credentials.ReadEntry(ctx, h, func(tx *kv.Tx, _ keystore.Entry) error { return condition.Check(tx, h) })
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

// continueOrigin gives the values the active version's origin, and returns what Vault's clients see added to a version's number.
func (s credentialService) continueOrigin(
	ctx context.Context, values credential.Values, condition credential.VaultCondition,
) (offset int64, _ error) {
	origin, err := s.credentials.OriginFor(ctx, AuthorizedCredential(ctx), values)
	if err != nil {
		return 0, err
	}
	if origin.RequiresCAS && len(condition.Versions) == 0 {
		return 0, credential.ErrNoVaultVersion
	}
	record, err := json.Marshal(origin)
	values[vaultorigin.Field] = keystore.NewSecret(record)
	return origin.Offset(), err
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
	record, err := json.Marshal(origin)
	values[vaultorigin.Field] = keystore.NewSecret(record)
	return origin.Offset(), err
}
