package secrets

import (
	"context"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/database"
)

// heldSecrets returns [feature.Parts].HeldSecrets. Only a consumer that reports now counts.
func heldSecrets(consumers *consumer.Tracker) func(context.Context) ([]feature.HeldSecret, error) {
	return func(ctx context.Context) (held []feature.HeldSecret, _ error) {
		holdings, err := consumers.Running(ctx)
		for _, h := range holdings {
			held = append(held, feature.HeldSecret{
				Holder: h.Identity, SignIn: h.SignIn, Secret: h.Secret.Resource(), Action: policy.CredentialReveal,
			})
		}
		return held, err
	}
}

// heldRoles returns [feature.Parts].HeldSecrets for databases. Each active user counts, because it ends with its holder's permit.
func heldRoles(databases *database.Store) func(context.Context) ([]feature.HeldSecret, error) {
	return func(ctx context.Context) (held []feature.HeldSecret, _ error) {
		users, err := databases.Users(ctx, identity.Name{})
		for _, u := range users {
			if u.State == database.Active && !u.Role.IsZero() {
				role := policy.Resource{Type: policy.DatabaseRole, Namespace: u.Database.Namespace, Name: u.Role}
				held = append(held, feature.HeldSecret{Holder: u.Holder, SignIn: u.SignIn, Secret: role, Action: databaseConnect})
			}
		}
		return held, err
	}
}
