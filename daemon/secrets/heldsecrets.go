package secrets

import (
	"context"
	"errors"
	"sync"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/recentuse"
	"warder/keystore/kv"
)

// runningPrograms knows which programs hold a secret: those that report now, and those that have read it at an endpoint within a day.
type runningPrograms struct {
	node      *feature.Node
	consumers *consumer.Tracker
}

// program is one reader of a secret.
type program struct {
	feature.HeldSecret
	fields    []string       // that it uses; none means all
	vaultPath string         // by which it asks for the secret, or empty
	uses      []consumer.Use // all that it reports
}

// holding returns the programs that hold a secret, or any secret if only is zero. It does not fill in their Facts.
func (r runningPrograms) holding(ctx context.Context, only credential.Handle) (all []program, _ error) {
	add := func(held feature.HeldSecret, p program) {
		p.HeldSecret = held
		p.Action = policy.CredentialReveal
		all = append(all, p)
	}
	reported, reportsErr := r.consumers.Running(ctx, only)
	for _, h := range reported {
		held := feature.HeldSecret{Holder: h.Identity, SignIn: h.SignIn, Program: h.Program, Secret: h.Secret.Resource()}
		add(held, program{fields: h.Fields, uses: h.Uses})
	}
	served, servedErr := kvread.View(ctx, r.node.DB, func(tx *kv.Tx) ([]recentuse.Use, error) {
		return r.consumers.Unreported.Of(tx, only.Resource())
	})
	for _, u := range served {
		add(feature.HeldSecret{
			Holder: u.Identity, SignIn: u.SignIn, Program: "at an endpoint", Secret: u.Resource(),
			Endpoint: u.Endpoint, EndpointSignIn: u.EndpointSignIn,
		}, program{vaultPath: u.VaultPath})
	}
	return all, errors.Join(reportsErr, servedErr)
}

// heldSecrets is [feature.Parts].HeldSecrets.
func (r runningPrograms) heldSecrets(ctx context.Context) (held []feature.HeldSecret, _ error) {
	programs, err := r.holding(ctx, credential.Handle{})
	paths := map[credential.Handle]func() string{} // a change concerns few programs, and a path costs a decryption
	for _, p := range programs {
		h := credential.Handle{Namespace: p.Secret.Namespace, Name: p.Secret.Name}
		active, activeErr := r.consumers.Versions.Active(ctx, h)
		if activeErr != nil || active.Number == 0 { // the program has lost it already
			continue
		}
		if paths[h] == nil {
			paths[h] = sync.OnceValue(func() string { return r.pathOf(ctx, h) })
		}
		if p.vaultPath != "" && p.vaultPath != paths[h]() {
			continue
		}
		p.Facts = func() access.Facts {
			return access.Facts{Context: credential.ContextOfPath(paths[h]()), IsRestricted: active.IsKey}
		}
		held = append(held, p.HeldSecret)
	}
	return held, err
}

// pathOf returns a secret's path in Vault. A damaged secret has none.
func (r runningPrograms) pathOf(ctx context.Context, h credential.Handle) string {
	path, _ := kvread.View(ctx, r.node.DB, func(tx *kv.Tx) (string, error) {
		path, _, err := credential.VaultPathIn(tx, h, 0)
		return path, err
	})
	return path
}

// recentUse describes a caller's request for [recentuse.Log.Note].
func recentUse(caller access.Caller, of policy.Resource) recentuse.Use {
	signIn := caller.SignIn.Source(caller.NotAfter())
	return recentuse.Use{
		Identity: caller.Principal, SignIn: signIn, Type: of.Type, Namespace: of.Namespace, Name: of.Name,
		Endpoint: caller.SignIn.Endpoint, EndpointSignIn: caller.EndpointSignIn,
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
