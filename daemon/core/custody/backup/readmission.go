package backup

import (
	"context"
	"fmt"
	"maps"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/keystore/kv"
)

var errReadmitsNobody = problem.Public(problem.InvalidArgument, "the restore would readmit nobody",
	problem.Hint("to see whose revocations the restore keeps, run the command with --dry-run and without that flag"))

// Identities answers a restore's questions about the identities in a state.
type Identities struct {
	// Check returns an error unless an identity is registered.
	Check func(*kv.Tx, identity.Principal) error
	// EndedOnlyBy returns the restored identities that one caller has revoked or disabled in another state, and nobody else.
	EndedOnlyBy func(restored, other *kv.Tx, by identity.Principal) ([]identity.Principal, error)
}

// readmission says whose revocations a restore undoes.
type readmission struct {
	named      map[identity.Principal]bool
	revokedBy  identity.Principal // zero if the request names no operator
	hasVictims bool               // a backup has an identity that only revokedBy has revoked
}

func (c *comparison) parseReadmission(ctx context.Context) (r readmission, err error) {
	r.named = map[identity.Principal]bool{}
	for _, text := range c.request.GetReadmit() {
		who, err := identity.ParsePrincipal(text)
		if err != nil {
			return r, fmt.Errorf("--readmit: %w", err)
		}
		if err := c.restored.db.View(ctx, func(tx *kv.Tx) error { return c.cfg.Identities.Check(tx, who) }); err != nil {
			return r, fmt.Errorf("%w for --readmit: in the restored backup, %v", errReadmitsNobody, err) //nolint:errorlint // one kind
		}
		r.named[who] = true
	}
	if text := c.request.GetReadmitRevokedBy(); text != "" {
		if r.revokedBy, err = identity.ParsePrincipal(text); err != nil {
			return r, fmt.Errorf("--readmit-revoked-by: %w", err)
		}
	}
	return r, nil
}

// resolve returns the identities whose revocations in another state the restore undoes.
func (r *readmission) resolve(identities Identities, restored, other *kv.Tx) (map[identity.Principal]bool, error) {
	if r.revokedBy == (identity.Principal{}) {
		return maps.Clone(r.named), nil
	}
	victims, err := identities.EndedOnlyBy(restored, other, r.revokedBy)
	all := maps.Clone(r.named)
	for _, victim := range victims {
		all[victim], r.hasVictims = true, true
	}
	return all, err
}

// checkUsed refuses an operator who has revoked nobody, because the name is probably misspelt.
func (r *readmission) checkUsed() error {
	if r.revokedBy == (identity.Principal{}) || r.hasVictims {
		return nil
	}
	return fmt.Errorf("%w for --readmit-revoked-by: no other backup has an identity that only %s has revoked", errReadmitsNobody, r.revokedBy)
}
