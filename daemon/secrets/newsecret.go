package secrets

import (
	"context"
	"errors"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file lets a folder describe a new service's database login, although files hold no secrets. A single command creates no secret,
// because its name may be a typing error that nobody has reviewed.

// createsSecret reports whether a request is a step of a plan that gives a database role to a secret that does not exist.
func createsSecret(ctx context.Context, tx *kv.Tx, secret policy.Resource, settings rotation.Settings) bool {
	if !rpc.IsStep(ctx) || settings.Role.IsZero() {
		return false
	}
	_, err := credential.Read(tx, credential.Handle{Namespace: secret.Namespace, Name: secret.Name})
	return errors.Is(err, credential.ErrNotFound)
}

func judgeNewSecret(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	if secret := change.Target.Resource; createsSecret(ctx, tx, secret, change.Target.Object.(rotation.Settings)) {
		change.Add(effect.Loosens("creates the secret, and its first login"))
		change.Needs = append(change.Needs, access.Permission{Action: policy.CredentialWrite, Resource: secret})
	}
	return nil
}

// createMissing returns the [rotation.CreateFunc] of a request.
// Until its first rotation, the secret has no user, and a password that works nowhere.
func (s sourceService) createMissing(ctx context.Context) rotation.CreateFunc {
	return func(tx *kv.Tx) (bool, error) {
		if !createsSecret(ctx, tx, rpc.AuthorizedResource(ctx), rpc.AuthorizedObject[rotation.Settings](ctx)) {
			return false, nil
		}
		values := credential.Values{"password": keystore.NewSecret([]byte(rotation.NewPlaceholder()))}
		return true, s.credentials.CreateSecretTx(tx, AuthorizedCredential(ctx), values, s.store.Clock())
	}
}
