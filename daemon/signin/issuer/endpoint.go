package issuer

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file verifies the proofs that workloads give to an endpoint.

var errSecretIDRefused = problem.Public(problem.Unauthenticated, "the role ID or the secret ID was refused",
	problem.Hint("an operator can see more with: warder issuer show NAME"))

// Login is a verified proof for a session that an endpoint holds.
type Login struct {
	Identity registry.Identity
	SignIn   identity.SignIn
	// TTL is how long the session lasts without a renewal, and Limit is the latest end that renewals can give it.
	TTL   time.Duration
	Limit time.Time
	AtEndpoint
	// SecretID is the hash of an AppRole's secret ID, for [Store.RenewedEnd].
	SecretID string
	// Redeem must be committed with the session.
	Redeem func(*kv.Tx) error
}

// VerifyWorkloadToken is [Store.VerifyToken] for a workload that says who it is. role is empty, or the name of the issuer or the workload.
func (s *Store) VerifyWorkloadToken(ctx context.Context, id ID, token, role string, csr []byte) (*Login, error) {
	presented, err := newAttempt(token, csr)
	if err != nil {
		return nil, err
	}
	v, err := s.verify(ctx, id, attempt{proof: token, key: presented.key, isAtEndpoint: true})
	if err != nil {
		return nil, err
	}
	who := v.Identity.Principal
	if who.Kind != identity.Workload {
		return nil, s.noteRefusal(v.issuer, refusef("%s is no workload, so it cannot sign in through an endpoint", who))
	}
	if !slices.Contains([]string{"", id.Name.String(), who.Name.String()}, role) {
		return nil, s.noteRefusal(v.issuer, refusef("the token is that of %s, but the login has the role %.63q", who, role))
	}
	login := v.issuer.newLogin(v.Identity, v.SignIn)
	login.Redeem = v.Redeem
	return login, nil
}

func (i *Issuer) newLogin(who registry.Identity, signIn identity.SignIn) *Login {
	return &Login{Identity: who, SignIn: signIn, TTL: i.TTL, Limit: signIn.Time.Add(i.maxAge()), AtEndpoint: i.AtEndpoint}
}

// checkAudienceAtEndpoint demands one of the link's audiences, or else the issuer's. As in Vault, the token may have further ones.
func (v *Verified) checkAudienceAtEndpoint() error {
	wanted := v.link.Audiences
	if len(wanted) == 0 {
		wanted = []string{v.issuer.Audience}
	}
	audiences := v.claims.values("aud")
	if !slices.ContainsFunc(audiences, func(audience string) bool { return slices.Contains(wanted, audience) }) {
		return refusef("the token of %q has the audience %q; want one of %q", v.SignIn.Subject, audiences, wanted)
	}
	return nil
}

// VerifySecretID checks an AppRole's login. Its errors do not say what was wrong.
func (s *Store) VerifySecretID(ctx context.Context, namespace identity.Name, roleID, secret string) (*Login, error) {
	key, now := secretIDKey(namespace, hashSecretID(roleID, secret)), s.cfg.Clock().UTC()
	read := func(tx *kv.Tx) (*Login, error) { return s.redeemSecretID(tx, key, now) } // View discards the changes
	login, err := kvread.View(ctx, s.cfg.DB, read)
	if errors.Is(err, errSecretIDRefused) { // another node may have stored it a moment ago; for a revocation, Redeem is enough
		if err := s.cfg.DB.Barrier(ctx); err != nil {
			return nil, err
		}
		login, err = kvread.View(ctx, s.cfg.DB, read)
	}
	if err != nil {
		return nil, err
	}
	login.Redeem = func(tx *kv.Tx) error {
		current, err := read(tx)
		if err == nil && current.SignIn.Subject != login.SignIn.Subject {
			return errChanged
		}
		return err
	}
	return login, nil
}

func (s *Store) redeemSecretID(tx *kv.Tx, key kv.Key, now time.Time) (*Login, error) {
	found, err := kvread.Require[SecretID](tx, key, errSecretIDRefused)
	if err != nil {
		return nil, err
	}
	role, err := found.issuerTx(tx)
	if err != nil {
		return nil, err
	}
	if role == nil || role.Removing || found.Revoking {
		return nil, errSecretIDRefused
	}
	if found.HasExpired(now) {
		_ = s.noteRefusal(role, refusef("the secret ID %s has expired", found.Accessor))
		return nil, errSecretIDRefused
	}
	known, err := registry.EnabledTx(tx, found.Identity)
	if errors.Is(err, registry.ErrEpoch) {
		_ = s.noteRefusal(role, refusef("the identity %s is disabled", found.Identity))
		return nil, errSecretIDRefused
	}
	if err != nil {
		return nil, err
	}
	if now.Sub(found.Used) >= useWriteInterval {
		found.Used = now
		if err := kvjson.Put(tx, key, found); err != nil {
			return nil, err
		}
	}
	signIn := identity.SignIn{Method: identity.MethodAppRole, Issuer: role.ID.String(), Subject: found.Accessor, Time: now}
	login := role.newLogin(known, signIn)
	login.SecretID = found.Hash
	if found.HasExpired(login.Limit) {
		login.Limit = found.Expires
	}
	return login, nil
}
