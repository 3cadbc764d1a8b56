package secrets

import (
	"cmp"
	"context"

	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/policy"
	"warder/daemon/core/review"
	"warder/daemon/core/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/signingkey"
)

// reviewSource tells "warder policy review" about credentials and keys.
func (s Stores) reviewSource(consumers *consumer.Tracker) review.Source {
	return review.Source{List: s.listForReview, Facts: s.factsForReview, Reads: func(ctx context.Context) ([]review.Read, error) {
		reads, err := consumers.Readers(ctx)
		return rpc.ConvertAll(reads, func(r consumer.Reader) review.Read {
			return review.Read{Credential: r.Credential.Resource(), Reader: r.Identity, Time: r.Time}
		}), err
	}}
}

func (s Stores) listForReview(ctx context.Context, namespace identity.Name) (all []review.Secret, _ error) {
	credentials, err := s.Credentials.List(ctx, namespace)
	for _, c := range credentials {
		secret := review.Secret{Resource: policy.Resource{Type: policy.Credential, Namespace: namespace, Name: c.Handle.Name}, Created: c.Active().Created}
		if c.Profile == "static" {
			secret.Cannot = []policy.Action{policy.CredentialSign, policy.CredentialUse}
		}
		all = append(all, secret)
	}
	keys, keysErr := s.Keys.List(ctx, namespace)
	for _, k := range keys {
		active, _ := k.Active()
		secret := review.Secret{Resource: policy.Resource{Type: policy.Key, Namespace: namespace, Name: k.Name}, Created: active.Created}
		secret.Cannot = []policy.Action{policy.KeyEncrypt, policy.KeyDecrypt, policy.KeyRewrap}
		switch k.Spec.Purpose {
		case signingkey.PurposeEncryption:
			secret.Cannot, secret.KeepBecause = []policy.Action{policy.KeySign}, "data that it has encrypted is lost without it"
		case signingkey.PurposeFirmware:
			secret.KeepBecause = "devices that trust it get no update without it"
		default:
		}
		all = append(all, secret)
	}
	return all, cmp.Or(err, keysErr)
}

func (s Stores) factsForReview(ctx context.Context, of policy.Resource) (facts review.Facts, err error) {
	switch of.Type {
	case policy.Credential:
		var path string
		path, err = s.Credentials.VaultPath(ctx, credential.Handle{Namespace: of.Namespace, Name: of.Name}, 0)
		facts = func(identity.Principal) map[string]any { return map[string]any{policy.VaultPathAttribute: path} }
	case policy.Key:
		var key signingkey.Key
		key, err = s.Keys.Get(ctx, of.Namespace, of.Name)
		facts = func(who identity.Principal) map[string]any {
			return keyPolicyContext(key.Spec, access.Caller{Identity: registry.Identity{Principal: who}})
		}
	default:
	}
	return facts, err
}

func (s databaseService) listForReview(ctx context.Context, namespace identity.Name) ([]review.Secret, error) {
	roles, err := s.store.Roles(ctx, namespace)
	return rpc.ConvertAll(roles, func(r database.Role) review.Secret {
		return review.Secret{Resource: policy.Resource{Type: policy.DatabaseRole, Namespace: namespace, Name: r.Name}}
	}), err
}
