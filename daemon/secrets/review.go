package secrets

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/signingkey"
	"warder/keystore"
)

// reviewSource tells "warder policy review" about credentials and keys.
func (s Stores) reviewSource(n *feature.Node, consumers *consumer.Tracker, exchanges Exchanges) review.Source {
	facts := func(ctx context.Context, of policy.Resource) (review.Facts, error) {
		return s.factsForReview(ctx, of, n.Clock())
	}
	readers := func(ctx context.Context, selects func(identity.Principal) bool) ([]review.Read, error) {
		reads, err := consumers.Readers(ctx, selects)
		return rpc.ConvertAll(reads, func(r consumer.Reader) review.Read {
			return review.Read{Credential: r.Credential.Resource(), Reader: r.Identity, Time: r.Time}
		}), err
	}
	return review.Source{
		List: s.listForReview, Facts: facts, Reads: readers, Exposure: exposedSecrets{n, s.Credentials, consumers, exchanges}.list,
	}
}

func (s Stores) listForReview(ctx context.Context, namespace identity.Name) (all []review.Secret, _ error) {
	credentials, err := s.Credentials.List(ctx, namespace)
	if err != nil {
		return nil, err
	}
	for _, c := range credentials {
		secret := review.Secret{Resource: policy.Resource{Type: policy.Credential, Namespace: namespace, Name: c.Handle.Name}, Created: c.Active().Created}
		if c.Profile == "static" {
			secret.Cannot = []policy.Action{policy.CredentialSign, policy.CredentialUse}
		}
		all = append(all, secret)
	}
	keys, err := s.Keys.List(ctx, namespace)
	if err != nil {
		return nil, err
	}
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
	return all, nil
}

func (s Stores) factsForReview(ctx context.Context, of policy.Resource, now time.Time) (facts review.Facts, err error) {
	switch of.Type {
	case policy.Credential:
		var paths []map[string]any
		paths, err = s.readablePaths(ctx, credential.Handle{Namespace: of.Namespace, Name: of.Name}, now)
		facts = func(identity.Principal) []map[string]any { return paths }
	case policy.Key:
		var key signingkey.Key
		key, err = s.Keys.Get(ctx, of.Namespace, of.Name)
		facts = func(who identity.Principal) []map[string]any {
			return []map[string]any{keyPolicyContext(key.Spec, access.Caller{Principal: who})}
		}
	default:
	}
	return facts, err
}

// readablePaths returns the context of each distinct path among the active version and those in their grace period.
func (s Stores) readablePaths(ctx context.Context, h credential.Handle, now time.Time) (all []map[string]any, _ error) {
	stored, _ := s.Credentials.Get(ctx, h) // a deleted secret has only its last path, and VaultPath returns other errors
	numbers, seen := []uint32{0}, map[string]bool{}
	for _, v := range stored.Versions {
		if v.State == keystore.Retired && (v.Ends.IsZero() || now.Before(v.Ends)) {
			numbers = append(numbers, v.Number)
		}
	}
	for _, number := range numbers {
		path, err := s.Credentials.VaultPath(ctx, h, number)
		if err != nil {
			return nil, err
		}
		if !seen[path] {
			seen[path] = true
			all = append(all, map[string]any{policy.VaultPathAttribute: path})
		}
	}
	return all, nil
}

func (s databaseService) holdings(ctx context.Context) (all []review.Holding, _ error) {
	users, err := s.store.Users(ctx, identity.Name{})
	for _, u := range users {
		if u.State == database.Active || u.State == database.Ending {
			role := policy.Resource{Type: policy.DatabaseRole, Namespace: u.Database.Namespace, Name: u.Role}
			all = append(all, review.Holding{
				Holder: u.Holder, Action: databaseConnect, Resource: role, Issued: u.Created, Kind: "database user", Part: u.Name,
				NeedsToken: true,
				Next:       fmt.Sprintf("warder database revoke %s/%s --user %s", role.Namespace, role.Name, u.Name),
			})
		}
	}
	return all, err
}

func (s databaseService) listForReview(ctx context.Context, namespace identity.Name) ([]review.Secret, error) {
	roles, err := s.store.Roles(ctx, namespace)
	return rpc.ConvertAll(roles, func(r database.Role) review.Secret {
		return review.Secret{Resource: policy.Resource{Type: policy.DatabaseRole, Namespace: namespace, Name: r.Name}}
	}), err
}

func (s sourceService) listForReview(ctx context.Context, namespace identity.Name) (all []review.Secret, _ error) {
	sources, err := s.store.List(ctx)
	for _, r := range sources {
		if r.Secret.Namespace == namespace && !r.Settings.Role.IsZero() {
			role := policy.Resource{Type: policy.DatabaseRole, Namespace: namespace, Name: r.Settings.Role}
			all = append(all, review.Secret{Resource: role, KeepBecause: "it is the source of " + r.Secret.String()})
		}
	}
	return all, err
}
