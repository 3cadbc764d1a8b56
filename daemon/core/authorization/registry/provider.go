package registry

import (
	"fmt"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// This file has the people who sign in only at an identity provider: those whom an issuer has created, and those whose issuer demands it.

var (
	// ErrOnlyAtProvider refuses another way to sign in.
	ErrOnlyAtProvider = problem.Public(problem.Unauthenticated, "this operator signs in only at the identity provider",
		problem.Hint("run warder login, without --totp and --security-key"))
	// ErrNoCertificate refuses to bind a key.
	ErrNoCertificate = problem.Public(problem.IllegalState, "this operator signs in only at the identity provider, and gets no certificate",
		problem.Hint("for access that does not depend on the provider, register an operator with another name, and do not link it"))
)

// IsCreated reports whether an issuer has created the identity at its first sign-in.
func (i Identity) IsCreated() bool { return i.CreatedBy != "" }

// IsProviderOnly reports whether the identity signs in only at an identity provider.
func (i Identity) IsProviderOnly() bool { return i.IsCreated() || len(i.OnlyAt) > 0 }

// Admits reports whether the identity may use a way to sign in.
func (i Identity) Admits(signIn identity.SignIn) bool {
	switch {
	case i.IsCreated():
		return signIn.IsCreated
	case len(i.OnlyAt) > 0:
		return signIn.Method == identity.MethodOIDC && slices.Contains(i.OnlyAt, signIn.Issuer)
	}
	return true
}

// CreatePersonTx registers an operator for an issuer. It returns ErrExists if the name is taken.
func (r *Registry) CreatePersonTx(tx *kv.Tx, p identity.Principal, issuer string) error {
	created, err := r.CreateTx(tx, p, nil)
	if err != nil {
		return err
	}
	created.CreatedBy = issuer
	return put(tx, created)
}

// ChangeOperatorsTx is [Registry.ChangeTx] for many operators. It asks the guard once, about all changes together.
func (r *Registry) ChangeOperatorsTx(tx *kv.Tx, operators []identity.Principal, change func(*Identity)) error {
	anyOfSystem := LocalSocketPrincipal()
	return r.guard(tx, anyOfSystem, func() error {
		for _, p := range operators {
			if err := r.changeUnguarded(tx, p, change); err != nil {
				return fmt.Errorf("change %s: %w", p, err)
			}
		}
		return nil
	})
}

// RequireProvider lets the operator sign in only at an issuer, and at others that demand the same. It ends the operator's certificates.
func (i *Identity) RequireProvider(issuer string) {
	i.OnlyAt, i.Keys = slicesx.AppendNew(slices.Clone(i.OnlyAt), issuer), nil
}

// ReleaseFromProvider ends an issuer's demand. The operator's factors then sign in again.
func (i *Identity) ReleaseFromProvider(issuer string) {
	i.OnlyAt = slices.DeleteFunc(slices.Clone(i.OnlyAt), func(other string) bool { return other == issuer })
}

// LoseProvider is ReleaseFromProvider for an operator whose link goes. Removing a link must not open another way to sign in, so the
// operator is revoked, which ends its factors.
func (i *Identity) LoseProvider(issuer string) {
	if i.ReleaseFromProvider(issuer); !i.IsProviderOnly() {
		i.Revoke()
	}
}
